"""Published results: the same bytes for everybody, and safe to open."""

import csv
import io
import json
from hashlib import sha256
from html.parser import HTMLParser

import pytest
import rfc8785

from quorate_counting import Answer, Question, count, pack
from quorate_counting.definition import Definition
from quorate_counting.formats import BallotSet, Candidate, write_abif
from quorate_counting.publishing.export import write_csv, write_json, write_page
from quorate_counting.publishing.publication import Publication
from quorate_counting.registry import METHODS
from quorate_counting.rules import Headcount

NASTY = "<script src=//evil.example>alert(1)</script>"
NAMES = (NASTY, '=HYPERLINK("http://evil.example")', "Cyn & \u00c9ve")
ANSWERS: dict[str, list[Answer]] = {
    "choosing": [(1,), (2,), ()],
    "ranking": [((1,), (0,)), ((2,), (0,)), ((2,), (1,), (0,))],
    "scoring": [(1, 0, 1), (0, 1, 1), (1, -1, 1)],
}


def question(method: str) -> Question:
    grades = ("poor", "fair", "good") if METHODS[method].scale == "grades" else ()
    most = 1 if METHODS[method].kind == "choosing" else 3
    return Question(method.removesuffix("/1"), f"{NASTY}?", NAMES, method, max=most, grades=grades)


@pytest.fixture(scope="module")
def published() -> Publication:
    questions = tuple(map(question, sorted(METHODS)))
    results = list[dict[str, object]]()
    for each in questions:
        profile = {pack(each, answer): 1 for answer in ANSWERS[each.kind]}
        results.append(count(each, profile, b"lot").as_json(each))
    content = rfc8785.dumps({"definition": "x", "questions": results, "voted": 3})  # type: ignore[dict-item]
    definition = Definition(NASTY, questions, ("staff",), 2**50)
    return Publication.read("board", definition, content, committed=True)


class Page(HTMLParser):
    """The elements of a page, and what in them leads elsewhere."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.elements = set[str]()
        self.links = list[str]()
        self.feed(page)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.elements.add(tag)
        self.links += [name for name, _ in attrs if name in {"src", "href", "srcset", "action"}]


def test_a_result_page_has_no_scripts_or_external_resources_for_any_names(
    published: Publication,
) -> None:
    text = write_page(published).decode()
    page = Page(text)
    assert not page.elements & {"script", "link", "img", "iframe", "object", "base", "form"}
    assert page.links == []
    assert "url(" not in text
    assert "@import" not in text
    assert published.digest in text
    assert text.count("<h2><bdi") == text.count("<h3>") == len(METHODS)  # outcomes, and figures


def test_the_csv_has_all_columns_in_each_row_and_no_formula(published: Publication) -> None:
    rows = list(csv.DictReader(io.StringIO(write_csv(published).decode("utf-8-sig"))))
    assert not [cell for row in rows for cell in row.values() if cell.startswith(("=", "+", "@"))]
    [elected] = [row for row in rows if (row["question"], row["elected"]) == ("plurality", "1")]
    assert (elected["what"], elected["amount"]) == ("votes", "1")
    assert {row["round"] for row in rows if row["question"] == "irv"} >= {"", "1"}


def test_the_json_export_has_the_result_that_its_digest_covers(published: Publication) -> None:
    document = json.loads(write_json(published))
    assert sha256(rfc8785.dumps(document["result"])).hexdigest() == document["digest"]


def test_a_result_of_another_definition_is_refused(published: Publication) -> None:
    other = Definition("x", published.definition.questions[:1], ("staff",), 2**50)
    with pytest.raises(ValueError, match="zip"):
        Publication.read("board", other, published.content, committed=True)


def test_a_casting_vote_decides_the_result_and_leaves_the_committed_bytes() -> None:
    motion = Question.from_json({"id": "m", "text": "?", "method": "motion", "casting_vote": True})
    tied = count(motion, {b"\0": 2, b"\1": 2}, b"").as_json(motion)
    totals = {"electorate": {"voters": 9, "weight": 12}, "voted": 4, "voted_weight": 5}
    content = json.dumps({"questions": [tied], **totals}).encode()
    definition = Definition("x", (motion,), ("staff",), 2**50)
    found = Publication.read("x", definition, content, committed=True, casting_votes={"m": True})
    assert (found.results[0].decision, found.results[0].casting_vote) == ("adopted", "yes")
    assert (found.content, found.electorate, found.voted_weight) == (content, Headcount(9, 12), 5)


def test_a_tie_stays_unbroken_if_only_the_counts_are_known() -> None:
    lunch = Definition.of_one_choice("lunch", ["soup", "pizza"], ["staff"], 1)
    [(_, result)] = Publication.from_counts("lunch", lunch, [2, 2]).counted
    assert result.elected == ()
    assert [tie.by for tie in result.ties] == ["none"]
    [(_, result)] = Publication.from_counts("lunch", lunch, [1, 2]).counted
    assert result.elected == (1,)


@pytest.mark.parametrize(
    ("method", "ballots"),
    [
        ("approval/1", ["1:", "1:c1/1=c3/1"]),
        ("plurality/1", ["1:", "1:c1/1=c3/1"]),
        ("schulze/1", ["1:", "1:c1=c3>c2"]),
        ("star/1", ["1:", "1:c1/5=c3/5>c2/0"]),
    ],
)
def test_ballots_are_written_in_abif(method: str, ballots: list[str]) -> None:
    """Read back by abiftool 0.34, which no test needs."""
    asked = Question("1", "?", ("Ann [x]", "Ben", "Cyn"), method, max=3)
    given: dict[str, Answer] = {
        "choosing": (0, 2),
        "ranking": ((0, 2), (1,)),
        "scoring": (5, 0, 5),
    }
    profile = {pack(asked, given[asked.kind]): 1, b"": 1}
    held = BallotSet("Board", asked, tuple(map(Candidate, asked.choices)), profile)
    lines = write_abif(held).decode().splitlines()
    assert lines[0] == '{"title": "Board"}'
    assert "=c1:[Ann (x)]" in lines
    assert lines[-2:] == ballots
