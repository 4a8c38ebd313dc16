"""Errors of the lower layers carry a code, and the pages have a text for every code."""

import copy
import json
import re
from datetime import UTC
from pathlib import Path

import pytest

from quorate_client.errors import LocalError
from quorate_common.messages import Message, message_of
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_node.application.validation import find_warnings
from quorate_node.services.common import add_warnings
from quorate_office.election_toml import parse_election_table
from quorate_office.roll.csv_table import parse_tables
from quorate_office.roll.plan import compare
from quorate_proto.v1.office_pb2 import Draft
from quorate_proto.v1.roll_pb2 import Voter
from quorate_web.i18n.messages import find_messages, source_messages
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import (
    DESK_TEXTS,
    ERROR_TEXTS,
    EXTRACTED_FILE,
    error_text,
    warning_texts,
)
from quorate_web.server.i18n.locales import Localizer
from support.samples.member_lists import find_entries

PLACEHOLDER = re.compile(r"%\((\w+)\)s")
GERMAN = Localizer("de", UTC)


@pytest.mark.long
def test_every_code_has_a_text_and_every_text_a_code() -> None:
    assert {each.code for each in source_messages()} == ERROR_TEXTS.keys()


def test_a_code_without_a_desk_text_has_one_text_wherever_it_is_raised() -> None:
    raised = {(each.code, each.text) for each in source_messages() if each.code not in DESK_TEXTS}
    extracted = json.loads(EXTRACTED_FILE.read_bytes())
    assert raised == set(extracted.items()), "run: python -m quorate_web.i18n.update"
    assert [text for text in extracted.values() if re.search(r"`|--[a-z]| = ", text)] == []


def test_no_desk_text_repeats_the_text_of_its_message() -> None:
    differing = {it.code for it in source_messages() if it.text != ERROR_TEXTS[it.code].text}
    assert DESK_TEXTS.keys() - differing == set()


@pytest.mark.parametrize(
    ("written", "shown"),
    [
        ('f"at most {value:,} fit; remove one"', "At most %(it)s fit. Remove one."),
        ('f"{quoted(value)} has 5 % of {{all}}"', "%(it)s has 5 %% of {all}."),
        ('f"did you mean {value!r}?"', "Did you mean “%(it)s”?"),
        ('f"{path}: the reply is: {value}"', "The reply is: %(it)s"),
        ('f"{value}: is damaged; run `quorate doctor {path}`"', "%(it)s is damaged."),
        ('"seats: appears twice; see --map; remove one"', "This appears twice. Remove one."),
        ('f"{earlier}; try https://example.org"', "It failed. Try https://example.org"),
        ('f"it has {other} lines"', None),
        ("changed", None),
        ("str(error)", None),
    ],
)
def test_a_message_becomes_sentences(written: str, shown: str | None) -> None:
    before = 'earlier = "it failed"\nchanged = "it"\nchanged += more\n'
    [found] = find_messages(f'{before}Message({written}, code="c", it=value)')
    assert found == ("c", {"it"}, shown)


def test_a_value_that_looks_like_a_placeholder_stays_text() -> None:
    name = "100% {name} %(name)s; a"
    assert name in GERMAN.render(error_text(Message("", code="guest-gives", name=name)))


def test_the_systems_usual_reason_is_translated_and_any_other_quoted() -> None:
    def shown(reason):
        message = Message("", code="mail-unreachable", server="smtp://mail", reason=reason)
        return GERMAN.render(error_text(message))

    assert "Verbindung abgelehnt" in shown("Connection refused")
    assert "Out of paper" in shown("Out of paper")


def test_every_code_has_a_german_text_with_the_same_parameters() -> None:
    for code, params, _ in source_messages():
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
        find_entries(parse_tables(content, path)[0].rows, path)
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
        "Ida\u3164,g,,,",
        f"{'x' * 300},g,,,",
        "M\u0430x,g,,,",
        "Old,h,,,",
        "New,,,,",
        "Name,Group,Weight,Login key,Place",
    )
    path = Path("list.csv")
    entries = find_entries(parse_tables("\n".join(rows).encode(), path)[0].rows, path)
    plan = compare(entries, [Voter(name="Old", group="g", public_key=bytes(32))])
    assert sum(each.text.code != "cell-empty" for each in plan.findings) == len(rows)
    assert not [each.text for each in plan.findings if error_text(each.text).untranslated]


@pytest.mark.parametrize("content", [None, b"no key", b"-----BEGIN PRIVATE KEY-----"])
def test_a_bad_key_file_in_a_list_is_translated(content: bytes | None, tmp_path: Path) -> None:
    if content is not None:
        (tmp_path / "ada.pub").write_bytes(content)
    path = tmp_path / "list.csv"
    entries = find_entries(parse_tables(b"name,group,key\nAda,g,ada.pub", path)[0].rows, path)
    [finding] = compare(entries, []).findings
    assert not error_text(finding.text).untranslated


def test_warnings_of_a_node_are_translated() -> None:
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
