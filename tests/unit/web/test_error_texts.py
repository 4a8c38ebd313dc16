"""Errors of the lower layers carry a code, and the pages have a text for every code."""

import ast
import copy
import re
from collections.abc import Iterator
from datetime import UTC
from functools import cache
from pathlib import Path

import pytest

from quorate_client.errors import LocalError
from quorate_common.messages import Message, message_of
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_node.application.validation import find_warnings
from quorate_node.services.common import add_warnings
from quorate_office.election_toml import parse_election_table
from quorate_office.roll.csv_import import find_entries
from quorate_office.roll.csv_table import parse_rows
from quorate_office.roll.plan import compare
from quorate_proto.v1.office_pb2 import Draft
from quorate_proto.v1.roll_pb2 import Voter
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import ERROR_TEXTS, error_text, warning_texts
from quorate_web.server.i18n.locales import Localizer

ROOT = Path(__file__).parents[3]
CODED = {"Message", "local_error", "DefinitionError", "QuestionError", "Pitfall"}
PLACEHOLDER = re.compile(r"%\((\w+)\)s")
GERMAN = Localizer("de", UTC)


@cache
def raised() -> list[tuple[str, set[str]]]:
    """Return the code and the parameter names of every coded message in the source."""
    return [found for file in ROOT.glob("*/quorate_*/**/*.py") for found in _codes_in(file)]


def _codes_in(file: Path) -> Iterator[tuple[str, set[str]]]:
    source = file.read_text()
    for call in ast.walk(ast.parse(source)) if 'code="' in source else ():
        if isinstance(call, ast.Call) and ast.unparse(call.func) in CODED:
            keywords = {keyword.arg: keyword.value for keyword in call.keywords}
            if isinstance(code := keywords.pop("code", None), ast.Constant):
                yield code.value, set(keywords)


@pytest.mark.long
def test_every_code_has_a_text_and_every_text_a_code() -> None:
    assert {code for code, _ in raised()} == ERROR_TEXTS.keys()


def test_every_code_has_a_german_text_with_the_same_parameters() -> None:
    for code, params in raised():
        english = ERROR_TEXTS[code].text
        german = GERMAN.catalogue.gettext(english)
        assert german != english, code
        assert set(PLACEHOLDER.findall(english)) == set(PLACEHOLDER.findall(german)) == params, code


def test_rewording_a_message_keeps_its_translation() -> None:
    reworded = Message("any other words", code="file-missing", file="a.csv")
    assert "a.csv" in GERMAN.render(error_text(reworded))
    assert GERMAN.render(error_text(copy.deepcopy(reworded))).startswith("Die Datei ")


@pytest.mark.parametrize("message", ["5 % too long", Message("5 % too long", code="newer-code")])
def test_a_message_without_a_known_code_stays_english(message: str) -> None:
    assert error_text(message) == Text("5 % too long", untranslated=True)
    assert GERMAN.render(error_text(message)) == "5 % too long"


def test_a_code_of_the_counting_package_reaches_the_page() -> None:
    question = {"text": "Who?", "choices": ["Ann", "Ben"], "method": "irv", "seats": 2}
    table = {"name": "x", "title": "X", "groups": ["g"], "sealed": False, "questions": [question]}
    with pytest.raises(ValueError, match="irv") as error:
        parse_election_table(table | {"ends": "2030-01-31T20:00:00Z"})
    assert error_text(message_of(error.value)) == ERROR_TEXTS["irv-one-seat"]


@pytest.mark.parametrize(
    "content",
    [
        b'name,group\n"Ada,g',
        b"\0",
        b"name,name\nAda,Bea",
    ],
)
def test_an_unreadable_list_is_reported_without_options_or_english(content: bytes) -> None:
    path = Path("it's/a list.csv")
    with pytest.raises(LocalError) as error:
        find_entries(parse_rows(content, path), path)
    told = error_text(message_of(error.value))
    assert not told.untranslated
    assert "--" not in told.text


def test_every_error_in_a_list_is_translated() -> None:
    rows = (
        "Name,Group,Weight,Login key,Place",
        ",g,,,",
        "Bea,g,0,,",
        "Bea,g,,,",
        "BEA,g,,,",
        "Cyn,g,,12,",
        "Dea,g,,,,too many",
        "Ida\u200b,g,,,",
        f"{'x' * 300},g,,,",
        "M\u0430x,g,,,",
        "Old,h,,,",
        "New,,,,",
        "Name,Group,Weight,Login key,Place",
    )
    path = Path("list.csv")
    entries = find_entries(parse_rows("\n".join(rows).encode(), path), path)
    plan = compare(entries, [Voter(name="Old", group="g", public_key=bytes(32))])
    assert sum(each.text.code != "cell-empty" for each in plan.findings) == len(rows)
    assert not [each.text for each in plan.findings if error_text(each.text).untranslated]


@pytest.mark.parametrize("content", [None, b"no key", b"-----BEGIN PRIVATE KEY-----"])
def test_a_bad_key_file_in_a_list_is_translated(content: bytes | None, tmp_path: Path) -> None:
    if content is not None:
        (tmp_path / "ada.pub").write_bytes(content)
    path = tmp_path / "list.csv"
    entries = find_entries(parse_rows(b"name,group,key\nAda,g,ada.pub", path), path)
    [finding] = compare(entries, []).findings
    assert not error_text(finding.text).untranslated


def test_warnings_of_a_node_are_translated_unless_it_sends_no_codes() -> None:
    question = Question("q", "Who?", ("Ren\u00e9", "Rene"), "plurality", 1, 1)
    definition = Definition("", (question,), ("Staff", "guests"), 1, weighted=True)
    draft = Draft()
    add_warnings(draft, find_warnings(definition, ["staff"], {1: 30, 3: 2}))
    assert [text.values for text in warning_texts(draft)] == [
        {"group": "Staff", "near": "staff"},
        {"group": "guests"},
        {"one": "'Ren\\xe9'", "other": "'Rene'"},
        {"least": "20", "weights": "3"},
    ]
    draft.ClearField("warning_codes")
    assert warning_texts(draft) == [Text(text, untranslated=True) for text in draft.warnings]
