"""Reads an election from its TOML file."""

import re
from collections.abc import Callable, Sequence
from datetime import date, datetime, timedelta
from difflib import get_close_matches
from pathlib import Path
from typing import TypeVar, cast
from unicodedata import normalize

from quorate_client import LocalError, WrittenElection
from quorate_client.files.io import read_file
from quorate_client.models import DAY_S
from quorate_client.validation import parse_duration, parse_time
from quorate_common.files.parsing import ParseError, decode_text, parse_toml
from quorate_common.messages import Message, message_of
from quorate_counting.answer_words import answers_field, check_answer_order
from quorate_counting.definition import MAX_PAPER_S, Definition, DefinitionError
from quorate_counting.questions import Question, QuestionError
from quorate_office.election_toml.details import AttachmentCollector
from quorate_office.election_toml.errors import ElectionFileError, FieldPath, Table, describe_error
from quorate_office.election_toml.keys import (
    ACCESS_FIELDS,
    ELECTION_FIELDS,
    QUESTION_FIELDS,
    SEALED_FIELDS,
    check_headings,
    check_keys,
    check_rule_keys,
    subtable,
)
from quorate_office.election_toml.lines import line_of
from quorate_office.election_toml.sealed_terms import read_sealed_terms
from quorate_office.election_toml.syntax import describe_syntax_error
from quorate_proto.signing.confusables import MAX_NAME_BYTES, find_confusable_pair, legibility_error

T = TypeVar("T")
USUAL_PAPER_DAYS = 7
"""For `paper = true`: letters that were posted on the last day arrive, and tellers can meet."""


def read_election_file(path: Path) -> WrittenElection:
    """Read an election file. Raises LocalError with the line, the value and the limit."""
    return read_toml_file(path, lambda table: parse_election_table(table, path.parent))


def read_draft_file(path: Path) -> WrittenElection:
    """Like `read_election_file`, with the checks of `parse_draft_table`."""
    return read_toml_file(path, lambda table: parse_draft_table(table, path.parent))


def parse_draft_table(table: Table, folder: Path | None = None) -> WrittenElection:
    """Like `parse_election_table`, for an election that is not announced yet.

    It also refuses answers in the wrong order, which the file of an older election may have.
    """
    written = parse_election_table(table, folder)
    for number, question in enumerate(written.definition.questions):
        try:
            check_answer_order(question)
        except QuestionError as problem:
            place = ("questions", number, answers_field(question))
            reason = str(problem).partition(": ")[2]
            raise ElectionFileError(place, Message(reason, problem.code)) from None
    return written


def read_toml_file(path: Path, parse: Callable[[Table], T]) -> T:
    """Read a file with `parse`, whose ElectionFileError becomes a LocalError with the line."""
    try:
        text = decode_text(read_file(path)).replace("\r\n", "\n").replace("\r", "\n")
    except ParseError as error:
        raise LocalError(f"{path}: {error}") from error
    if not text.strip():
        raise LocalError(f"{path}: the file is empty")
    try:
        table: Table = parse_toml(text)
    except ParseError as error:
        raise LocalError(f"{path}: {describe_syntax_error(str(error), text)}") from error
    try:
        return parse(table)
    except ElectionFileError as problem:
        number = line_of(text, problem.place)
        where = f"{path}, line {number}" if number else str(path)
        raise LocalError(f"{where}: {describe_error(table, problem)}") from None


def parse_election_table(table: Table, folder: Path | None = None) -> WrittenElection:
    """Return the election that a parsed TOML table specifies. Raises ElectionFileError.

    The files of photos and statements are relative to `folder`. Without it, none is read.
    """
    check_headings(table)
    check_keys(table, (), ELECTION_FIELDS)
    check_rule_keys(table, ())
    name = table.get("name")
    if not isinstance(name, str) or not name:
        raise ElectionFileError(
            ("name",), Message("must be a text: the name that voters type", code="text-missing")
        )
    if (size := len(name.encode())) > MAX_NAME_BYTES:
        raise ElectionFileError(
            ("name",),
            Message(
                f"has {size} bytes, {MAX_NAME_BYTES} are allowed",
                code="too-long",
                size=size,
                most=MAX_NAME_BYTES,
            ),
        )
    sealed = read_sealed_terms(table)
    own = ("name", *SEALED_FIELDS)
    members = {key: value for key, value in table.items() if key not in own}
    if sealed is not None:
        name = members["title"] = normalize("NFC", name)  # readers of the record require it
    for key in ("opens", "ends"):
        if key in table:
            members[key] = read_time(table, key)
    if "ends" not in table:
        raise ElectionFileError(
            ("ends",), Message("is missing: until when can people vote?", code="end-missing")
        )
    members["paper"] = _paper_seconds(table.get("paper", False))
    files = AttachmentCollector(folder)
    members["questions"] = [
        _question(each, number, files) for number, each in enumerate(_list(table, (), "questions"))
    ]
    groups = _list(table, (), "groups")
    _check_texts([name], ("name",))
    _check_texts(groups, ("groups",))
    members["groups"] = sorted(groups, key=str)
    try:
        definition = Definition.from_json(members)
    except DefinitionError as problem:
        place, reason = _locate(str(problem), members)
        place = _place_in_file(place, table)
        raise ElectionFileError(place, Message(reason, problem.code, **problem.params)) from None
    _check_roll_settings(table, definition)
    _check_texts([definition.title], ("title",))
    for number, question in enumerate(definition.questions):
        _check_texts([" ".join(question.text.split())], ("questions", number, "text"))
        _check_added_choice(question, ("questions", number))
    ignores_weights = table.get("weighted") is False
    return WrittenElection(name, definition, sealed, files.contents, ignores_weights)


def _place_in_file(place: FieldPath, table: Table) -> FieldPath:
    """Return where the file has a definition's field. It may lack `heads_majority`, and order."""
    match place:
        case ("groups", int() as number, *_):
            groups = _list(table, (), "groups")
            return ("groups", groups.index(sorted(groups, key=str)[number]))
        case ("questions", int() as number, "heads_majority", *_):
            asked = cast("Table", _list(table, (), "questions")[number])
            return place if "heads_majority" in asked else ("questions", number, "majority", "by")
        case _:
            return place


def _paper_seconds(value: object) -> int:
    """Return how long after the end paper ballots are taken; 0 if there are none."""
    if isinstance(value, bool):
        return USUAL_PAPER_DAYS * DAY_S if value else 0
    try:
        seconds = int(parse_duration(value if isinstance(value, str) else "").total_seconds())
    except (ValueError, OverflowError):
        seconds = 0
    if not 0 < seconds <= MAX_PAPER_S:
        raise ElectionFileError(
            ("paper",),
            Message(
                'must be true, or how long after the end papers may be entered, such as "7d"; '
                f"at most {MAX_PAPER_S // DAY_S} days",
                code="number-range",
                least=1,
                most=MAX_PAPER_S // DAY_S,
            ),
        )
    return seconds


def _check_roll_settings(table: Table, definition: Definition) -> None:
    """Refuse the settings of a frozen roll in an election that has an electorate."""
    instead = {
        "reissues": "any code that has not voted can be replaced",
        "late_roll": "latecomers says how many members may be added",
    }
    others = [each for each in ACCESS_FIELDS if each in definition.as_json()]
    for key, reason in instead.items():
        if others and key in table:
            raise ElectionFileError((key,), f"cannot be used with {others[0]}: {reason}; remove it")


def _question(value: object, number: int, files: AttachmentCollector) -> Table:
    """Return a question with its defaults filled in."""
    place = ("questions", number)
    if not isinstance(value, dict):
        raise ElectionFileError(
            place, "must be a table: [[questions]], and below it text and choices"
        )
    table = cast("Table", value)
    check_keys(table, place, QUESTION_FIELDS)
    check_rule_keys(table, place)
    for key in ("choices", "grades"):
        if key in table or key == "choices":
            _check_texts(_list(table, place, key), (*place, key))
    if "choices" not in table and "method" not in table:
        raise ElectionFileError(
            (*place, "choices"),
            Message(
                'are missing: list them, or write method = "motion" for yes, no or abstain',
                code="list-empty",
            ),
        )
    _check_choice_names(table, place)
    if details := subtable(table, "details"):
        table = table | {
            "details": {
                name: files.resolve(cast("Table", each), (*place, "details", name))
                if isinstance(each, dict)
                else each
                for name, each in details.items()
            }
        }
    return {"id": f"q{number + 1}", "method": "plurality"} | table


def _check_choice_names(table: Table, place: FieldPath) -> None:
    """Report a misspelled choice in the tables that have choices as keys."""
    choices = [name for name in _list(table, place, "choices") if isinstance(name, str)]
    for key in ("details", "ratios"):
        for name in subtable(table, key):
            added = (table.get("none_of_the_above"), table.get("default_option"))
            if name not in (*choices, *added) and (near := get_close_matches(name, choices, 1)):
                reason = f"is not one of the choices (perhaps {near[0]!r})"
                raise ElectionFileError((*place, key, name), reason)


def _check_added_choice(question: Question, place: FieldPath) -> None:
    """Check the choice that `none_of_the_above` or `default_option` adds, like the listed ones."""
    if question.none_of_the_above or question.default_option:
        key = "none_of_the_above" if question.none_of_the_above else "default_option"
        try:
            _check_texts(question.choices, (*place, "choices"))
        except ElectionFileError as problem:
            raise ElectionFileError((*place, key), message_of(problem)) from None


def _check_texts(texts: Sequence[object], place: FieldPath) -> None:
    """Refuse misleading texts, and duplicates or confusables among them."""
    known = [text for text in texts if isinstance(text, str)]  # others are refused by their type
    for number, text in enumerate(known):
        if problem := legibility_error(text):
            several = len(texts) > 1 or place[-1] in ("choices", "groups", "grades")
            raise ElectionFileError((*place, number) if several else place, problem)
    twice = [text for number, text in enumerate(known) if text in known[:number]]
    if twice:
        second = len(known) - 1 - known[::-1].index(twice[0])
        raise ElectionFileError((*place, second), Message("appears twice", code="duplicate"))
    if confusables := find_confusable_pair(known):
        raise ElectionFileError(
            (*place, known.index(confusables[1])),
            Message(
                f"looks the same as {confusables[0]!a}",
                code="confusable",
                other=ascii(confusables[0]),
            ),
        )


def _list(table: Table, place: FieldPath, key: str) -> list[object]:
    value = table.get(key, [])
    if not isinstance(value, list):
        raise ElectionFileError((*place, key), 'must be a list: ["one", "another"]')
    return cast("list[object]", value)


def read_time(table: Table, key: str) -> int:
    """Return a time in microseconds since 1970 UTC. Raises ElectionFileError."""
    value = table[key]
    if not isinstance(value, date | str):  # a datetime is a date
        raise ElectionFileError((key,), "must be a time such as 2030-01-31T20:00:00Z")
    try:
        moment = parse_time(value if isinstance(value, str) else value.isoformat())
    except (ValueError, OverflowError) as problem:
        raise ElectionFileError((key,), str(problem)) from None
    return (moment - datetime.fromtimestamp(0, moment.tzinfo)) // timedelta(microseconds=1)


def _locate(error: str, table: Table) -> tuple[FieldPath, str]:
    """Split a definition's error, such as `questions[0].ratios.A: ...`, into path and reason.

    A choice's name can be a key and hold any character, so the path is matched with the table.
    """
    place: list[str | int] = []
    value: object = table
    rest = f".{error}"
    while step := re.match(r"\[([0-9]+)\]|\.(\w*)", rest):
        if step[1]:
            place.append(int(step[1]))
            value = cast("list[object]", value)[int(step[1])]
            rest = rest[step.end() :]
            continue
        inner = cast("Table", value) if isinstance(value, dict) else {}
        keys = (key for key in inner if rest.startswith((f".{key}.", f".{key}[", f".{key}: ")))
        key = max(keys, key=len, default=step[2])
        place.append(key)
        value = inner.get(key)
        rest = rest[len(key) + 1 :]
    return tuple(place), rest.removeprefix(": ")
