"""Corrections in results and certificates, and what disputed ballots could have changed."""

import json
import re
from collections import Counter
from dataclasses import replace
from html import unescape

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_cli.output.results import result_lines
from quorate_counting import Headcount
from quorate_counting.publishing.export import write_csv, write_json, write_page
from quorate_counting.publishing.publication import Corrections
from quorate_counting.publishing.sections import sections
from quorate_counting.publishing.sentences import CountWording
from quorate_counting.publishing.verdict import verdict
from quorate_office.publishing import write_certificate
from support.samples.doubts import effect_of
from support.samples.results import EXAMPLES, HALF, TWO_THIRDS, counted, published

ENDS_US, DAY_US = 1_930_000_000_000_000, 86_400_000_000
MADE = Corrections(
    added=1,
    rekeyed=2,
    disputed=Headcount(2, 2),
    notices=(("Read <b>Anne\nfor Ann.", ENDS_US - DAY_US),),
    extensions_us=(ENDS_US + DAY_US,),
    closed_early=True,
)


def text_of(page):
    body = page.decode().partition("<body>")[2].replace("</bdi>", "")
    return " ".join(unescape(re.sub("<[^>]*>", " ", re.sub("<bdi[^>]*>", "", body))).split())


def test_the_certificate_states_every_correction():
    page = write_certificate(replace(published(EXAMPLES["quorum"]), corrections=MADE))
    assert b"<b>" not in page
    for sentence in (
        "1 member was added after the announcement.",
        "2 codes were replaced",
        "2 ballots are disputed",
        "could not have changed the outcome. At least 5 votes would have had to differ.",
        "moved from Thursday, 27 February 2031, 23:06 .* to Friday, 28 February 2031, 23:06",
        "ended the voting early. It was to run until Friday, 28 February",
        "Notice on the ballot since Wednesday, 26 February 2031, .*: “Read <b>Anne for Ann.”",
    ):
        assert re.search(sentence, text_of(page))
    assert write_certificate(published(EXAMPLES["quorum"])).count(b"<li>This copy") == 1
    assert not re.search("added|moved", text_of(write_certificate(published(EXAMPLES["quorum"]))))


def test_every_form_of_a_result_has_the_corrections():
    plain = published(EXAMPLES["adopted"], EXAMPLES["quorum"], EXAMPLES["meek"])
    publication = replace(plain, corrections=MADE)
    forms = text_of(write_page(publication)), write_csv(publication).decode()
    for text in (*forms, "\n".join(result_lines(publication))):
        assert len(re.findall("Voting was extended|The end of voting was moved", text)) == 1
        assert text.count("“Read <b>Anne for Ann.”") == 1
        assert text.count("Disputed ballots are in the count") == 3
    document = json.loads(write_json(publication))
    assert document.pop("corrections") == {
        "added": 1,
        "rekeyed": 2,
        "disputed": 2,
        "disputed_weight": 2,
        "disputed_could_change": {"q0": True, "q1": False, "q2": None},
        "notices": [{"text": "Read <b>Anne\nfor Ann.", "at": ENDS_US - DAY_US}],
        "extensions": [ENDS_US + DAY_US],
        "closed_early": True,
    }
    assert document == json.loads(write_json(plain))


def test_the_certificate_keeps_hashes_and_key_holders_below_the_signatures():
    about = ("Secret ballot ABCD", "An officer held the key.", "The result is final.")
    publication = replace(published(EXAMPLES["adopted"]), about_sealed=about, finality="final")
    main, _, small_print = text_of(write_certificate(publication)).rpartition("Signature")
    assert not [word for word in ("key", "hash", "ABCD", "final") if word in main]
    for words in ("Result hash", "ABCD", "held the key", "is final", "could know all codes"):
        assert small_print.count(words) == 1


@pytest.mark.parametrize(
    ("example", "ballots", "expected"),
    [
        (counted("motion", {"0": 30, "1": 20}), 4, (False, 5)),
        (counted("motion", {"0": 30, "1": 20}), 5, (True, 5)),
        (counted("motion", {"0": 20, "1": 30}), 5, (False, 6)),
        (counted("motion", {"0": 20, "1": 30}, casting_vote=True), 5, (True, 5)),
        (counted("plurality", {"0": 50, "1": 2}, quorum={"at_least": 50}), 3, (True, 0)),
        (EXAMPLES["no quorum"], 30, (False, 0)),
        (counted("irv", {"0": 30, "1": 6, "2": 4}), 9, (False, 10)),
        (counted("irv", {"0": 30, "1": 6, "2": 4}), 10, (None, 0)),
        (EXAMPLES["run-off"], 1, (None, 0)),
    ],
)
def test_disputed_ballots_are_compared_with_the_margin(example, ballots, expected):
    assert effect_of(*example, Headcount(ballots, 100), weighted=False) == expected
    assert effect_of(*example, Headcount(ballots, ballots), weighted=True) == expected


_ONE, _RANKED = ["0", "1", "2", ""], ["0", "10", "12", "201", "3", "32", ""]
_RULES = [
    ("motion", _ONE, {}),
    ("motion", _ONE, {"casting_vote": True}),
    ("motion", _ONE, {"majority": TWO_THIRDS}),
    ("motion", _ONE, {"majority": TWO_THIRDS | {"of": "ballots"}, "quorum": {"at_least": 12}}),
    ("plurality", _ONE, {"majority": HALF}),
    ("plurality", [*_ONE, "4"], {"none_of_the_above": True}),
    ("approval", ["0", "01", "12", "023", "3"], {"seats": 2}),
    ("irv", _RANKED, {}),
    ("schulze", _RANKED, {}),
]


@given(st.sampled_from(_RULES), st.integers(1, 4), st.data())
def test_an_outcome_reported_as_safe_survives_any_change_of_the_disputed_ballots(
    rules, disputed, data
):
    method, answers, fields = rules
    answer = st.sampled_from([each for each in answers if each or method != "motion"])
    others = [each for each in data.draw(st.lists(answer, max_size=4)) for _ in range(disputed)]
    others += [data.draw(answer)] * data.draw(st.integers(0, 15))
    stolen = data.draw(st.lists(answer, min_size=disputed, max_size=disputed))
    honest = data.draw(st.lists(answer, max_size=disputed))
    question, result = counted(method, Counter(others + stolen), **fields)
    _, rightful = counted(method, Counter(others + honest), **fields)
    effect = effect_of(question, result, Headcount(disputed, disputed), weighted=False)
    if effect.could_change is False:
        assert (rightful.decision, set(rightful.elected)) == (result.decision, set(result.elected))


ELECTED = "{} is elected."
CHOSEN = "Chosen: {}."


@pytest.mark.parametrize(
    ("text", "choices", "stated", "headline"),
    [
        ("Where to?", ["The lake", "The hills", "Paris"], {}, CHOSEN),
        ("When?", ["14 March", "2 May"], {}, CHOSEN),
        ("Where shall we meet?", ["Berlin", "Paris"], {}, CHOSEN),
        ("Où dîner ?", ["Lyon", "Nantes"], {}, CHOSEN),
        ("Which candidate shall chair?", ["Ann Lee", "Ben Bold"], {}, ELECTED),
        ("Run-off: Chair?", ["Ann", "Ben"], {}, ELECTED),
        ("Wann?", ["14. März", "2. Mai"], {}, CHOSEN),
        ("Un nouveau toit ?", ["Oui", "Non"], {}, CHOSEN),
        ("Food for those who stay", ["Pizza", "Soup"], {"elects_people": False}, CHOSEN),
        ("Who shall cater?", ["Luigi", "Greens"], {"elects_people": False}, CHOSEN),
        ("Board", ["Team blue", "Team red"], {"elects_people": True}, ELECTED),
        ("Chair", ["Ann Ash, treasurer", "Ben (as before)"], {}, ELECTED),
        ("Chair: who shall it be?", ["Eva de la torre", "Ben bold"], {}, ELECTED),
        ("Election of two directors", ["Maria Lopez", "James Carter"], {}, ELECTED),
        ("President", ["Ann Lee", "Leave the seat empty"], {}, ELECTED),
        ("Vorsitz", ["1. Anna Lang", "2. Bruno Keller"], {}, ELECTED),
        ("会長", ["佐藤", "鈴木"], {}, ELECTED),
    ],
)
def test_page_and_terminal_say_elected_or_chosen_by_one_rule(text, choices, stated, headline):
    example = counted(
        "plurality", {"0": 3}, text=text, choices=choices, quorum={"at_least": 1}, **stated
    )
    [section] = sections(published(example), name=str)
    assert section.verdict.headline == headline.format(choices[0])
    assert section.chart.rows[0].marks[0] in headline.lower()
    assert section.verdict.reasons == ("The quorum was 1 voter; 3 voted.",)
    assert verdict(CountWording(*example, choices)).headline == headline.format(choices[0])
