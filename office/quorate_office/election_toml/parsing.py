"""Reads an election from its TOML file.

The file's table is converted to the JSON form of a definition, which `Definition.from_json` then
validates. Every error is traced back to its `place` in the file, so that it can name a line.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from datetime import date, datetime, timedelta
from difflib import get_close_matches
from pathlib import Path
from typing import TypeVar, cast
from unicodedata import normalize

from quorate_client import LocalError, WrittenElection
from quorate_client.files.io import read_file
from quorate_client.models import DAY_S
from quorate_client.padding import padded_length
from quorate_client.validation import parse_duration, parse_time
from quorate_common.files.parsing import ParseError, decode_text, parse_toml
from quorate_common.messages import Message, message_of
from quorate_counting.definition import MAX_PAPER_S, PUBLIC, Definition, DefinitionError
from quorate_counting.people import without_needless_statement
from quorate_counting.questions import Question
from quorate_counting.rules import Recusal
from quorate_office.election_toml.ambiguities import Ambiguity, find_ambiguities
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
from quorate_office.election_toml.named_answers import (
    named_place,
    with_listed_answers,
)
from quorate_office.election_toml.question_groups import has_question_groups, split_table
from quorate_office.election_toml.sealed_terms import read_sealed_terms, with_usual_complaints
from quorate_office.election_toml.sizes import fit_statements, require_room
from quorate_office.election_toml.syntax import describe_syntax_error
from quorate_office.election_toml.voters import implied_fields, read_voters, require_ordinary_ballot
from quorate_office.store.schema.documents import MAX_ELECTION_FILE_BYTES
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

    It also refuses ambiguous questions, which the file of an older election may have, and a
    ballot that would be too long.
    """
    written = parse_election_table(table, folder)
    for index, ambiguity in _ambiguities(written.definition, table):
        raise ElectionFileError(("questions", index, ambiguity.key), ambiguity.reason)
    if written.sealed is not None:
        for part in written.parts or [written]:
            _check_ballot_fits(part.definition.questions, written.definition.questions)
    try:
        require_room(written)
    except LocalError as error:
        raise ElectionFileError(("questions",), message_of(error)) from None
    return written


def _check_ballot_fits(ballot: Sequence[Question], all_questions: Sequence[Question]) -> None:
    """Refuse a secret ballot that is too long, at its last question with write-ins, if any."""
    try:
        padded_length(ballot)
    except LocalError as error:
        place: FieldPath = ("questions",)
        for index, question in enumerate(all_questions):
            if question.write_ins and question in ballot:
                place = ("questions", index, "write_ins")
        raise ElectionFileError(place, message_of(error)) from None


def read_toml_file(path: Path, parse: Callable[[Table], T]) -> T:
    """Read a file with `parse`, whose ElectionFileError becomes a LocalError with the line."""
    try:
        content = read_file(path, limit=MAX_ELECTION_FILE_BYTES)
        text = decode_text(content).replace("\r\n", "\n").replace("\r", "\n")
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
    try:
        check_headings(table)
        check_keys(table, (), ELECTION_FIELDS)
        parse = _parse_parts if has_question_groups(table) else _parse_election
        written = parse(with_usual_complaints(table), folder)
    except ElectionFileError as problem:
        raise ElectionFileError(named_place(table, problem.place), message_of(problem)) from None
    ambiguities = (
        ambiguity.about(index + 1) for index, ambiguity in _ambiguities(written.definition, table)
    )
    return replace(written, warnings=tuple(ambiguities))


def _parse_parts(table: Table, folder: Path | None) -> WrittenElection:
    """Return an election whose questions have groups. Each part must be valid by itself."""
    parts = list[WrittenElection]()
    by_index = dict[int, Question]()
    for part_table in split_table(table):
        try:
            part = _parse_election(part_table.table, folder)
        except ElectionFileError as problem:
            place = part_table.place_in_file(problem.place)
            raise ElectionFileError(place, message_of(problem)) from None
        parts.append(part)
        by_index.update(zip(part_table.indexes, part.definition.questions, strict=True))
    first = parts[0]
    if len(parts) == 1:
        return first

    questions = tuple(by_index[index] for index in sorted(by_index))
    _check_unique_ids(questions)
    groups = {group for part in parts for group in part.definition.groups}
    groups.update(cast("list[str]", table.get("groups", [])))
    return replace(
        first,
        definition=replace(first.definition, questions=questions, groups=tuple(sorted(groups))),
        attachments={key: file for part in parts for key, file in part.attachments.items()},
        parts=tuple(parts),
    )


def _check_unique_ids(questions: Sequence[Question]) -> None:
    ids = set[str]()
    for index, question in enumerate(questions):
        if question.id in ids:
            duplicate = Message("appears twice", code="duplicate")
            raise ElectionFileError(("questions", index, "id"), duplicate)
        ids.add(question.id)


def _parse_election(table: Table, folder: Path | None) -> WrittenElection:
    check_rule_keys(table, ())
    name = _read_name(table)
    require_ordinary_ballot(table)
    sealed = read_sealed_terms(table)
    fields = implied_fields(table)
    voters = read_voters(table)
    outside_definition = ("name", "voters", *SEALED_FIELDS)
    fields |= {key: value for key, value in table.items() if key not in outside_definition}
    if sealed is not None:
        name = normalize("NFC", name)  # readers of the record require it
        fields["title"] = name
    for key in ("opens", "ends"):
        if key in table:
            fields[key] = read_time(table, key)
    if "ends" not in table:
        reason = Message("is missing: until when can people vote?", code="end-missing")
        raise ElectionFileError(("ends",), reason)
    fields["paper"] = _paper_seconds(table.get("paper", False))
    files = AttachmentCollector(folder)
    questions = _list(table, (), "questions")
    fields["questions"] = [_question(value, index, files) for index, value in enumerate(questions)]
    groups = _list(table, (), "groups")
    _check_texts([name], ("name",))
    _check_texts(groups, ("groups",))
    fields["groups"] = sorted(groups, key=str)

    definition = _validate(fields, table)
    stored_questions = tuple(map(without_needless_statement, definition.questions))
    definition = replace(definition, questions=stored_questions)
    _check_roll_settings(table, definition)
    _check_texts([definition.title], ("title",))
    for index, question in enumerate(definition.questions):
        text_on_one_line = " ".join(question.text.split())
        _check_texts([text_on_one_line], ("questions", index, "text"))
        _check_added_choice(question, ("questions", index))
        _check_recusal(definition, index)
    ignores_weights = table.get("weighted") is False
    is_public = table.get("audience") == PUBLIC
    written = WrittenElection(
        name,
        definition,
        sealed,
        files.contents,
        ignores_weights,
        voters=voters,
        is_public=is_public,
    )
    return fit_statements(written)


def _ambiguities(definition: Definition, table: Table) -> Iterator[tuple[int, Ambiguity]]:
    """Yield each ambiguity after the index of its question."""
    tables = cast("list[Table]", table["questions"])
    is_only = len(tables) == 1
    for index, question in enumerate(definition.questions):
        for ambiguity in find_ambiguities(
            question, tables[index], definition.title, is_only_question=is_only
        ):
            yield index, ambiguity


def _read_name(table: Table) -> str:
    name = table.get("name")
    if not isinstance(name, str) or not name:
        reason = Message("must be a text: the name that voters type", code="text-missing")
        raise ElectionFileError(("name",), reason)
    size = len(name.encode())
    if size > MAX_NAME_BYTES:
        text = f"has {size} bytes, {MAX_NAME_BYTES} are allowed"
        reason = Message(text, code="too-long", size=size, most=MAX_NAME_BYTES)
        raise ElectionFileError(("name",), reason)
    return name


def _validate(fields: Table, table: Table) -> Definition:
    """Return the definition that has these fields. An error gets its place in the file's table."""
    try:
        return Definition.from_json(fields)
    except DefinitionError as problem:
        place, text = _locate(str(problem), fields)
        reason = Message(text, problem.code, **problem.params)
        raise ElectionFileError(_place_in_file(place, table), reason) from None


def _place_in_file(place: FieldPath, table: Table) -> FieldPath:
    """Translate a place in the definition into the place in the file."""
    match place:
        case ("groups", int() as index, *_):  # the definition has them sorted
            groups = _list(table, (), "groups")
            group = sorted(groups, key=str)[index]
            return ("groups", groups.index(group))
        case ("questions", int() as index, "heads_majority", *_):  # `majority.by` can imply it
            question = cast("Table", _list(table, (), "questions")[index])
            return place if "heads_majority" in question else ("questions", index, "majority", "by")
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
    replacements = {
        "reissues": "any code that has not voted can be replaced",
        "late_roll": "latecomers says how many members may be added",
    }
    access_keys = [key for key in ACCESS_FIELDS if key in definition.as_json()]
    for key, replacement in replacements.items():
        if access_keys and key in table:
            reason = f"cannot be used with {access_keys[0]}: {replacement}; remove it"
            raise ElectionFileError((key,), reason)


def _question(value: object, index: int, files: AttachmentCollector) -> Table:
    """Return a question with its defaults filled in."""
    place = ("questions", index)
    if not isinstance(value, dict):
        raise ElectionFileError(
            place, "must be a table: [[questions]], and below it text and choices"
        )
    table = cast("Table", value)
    check_keys(table, place, QUESTION_FIELDS)
    check_rule_keys(table, place)
    table = with_listed_answers(table, place)
    for key in ("choices", "grades"):
        if key in table:
            _check_texts(_list(table, place, key), (*place, key))
    if "choices" not in table and "method" not in table and table.get("write_ins") is not True:
        raise ElectionFileError(
            (*place, "choices"),
            Message(
                'are missing: list them, or write method = "motion" for yes, no or abstain',
                code="list-empty",
            ),
        )
    _check_choice_names(table, place)
    question = {"id": f"q{index + 1}", "method": "plurality"} | table
    if details := subtable(table, "details"):
        question["details"] = _resolve_details(details, (*place, "details"), files)
    return question


def _resolve_details(details: Table, place: FieldPath, files: AttachmentCollector) -> Table:
    """Return each choice's details with hashes in place of photos and long statements."""
    resolved = dict(details)  # a value that is no table stays, for the definition to refuse
    for choice, value in details.items():
        if isinstance(value, dict):
            resolved[choice] = files.resolve(cast("Table", value), (*place, choice))
    return resolved


def _check_choice_names(table: Table, place: FieldPath) -> None:
    """Report a misspelled choice in the tables that have choices as keys."""
    choices = [name for name in _list(table, place, "choices") if isinstance(name, str)]
    added_choices = (table.get("none_of_the_above"), table.get("default_option"))
    for key in ("details", "ratios"):
        for name in subtable(table, key):
            if name in choices or name in added_choices:
                continue
            if similar := get_close_matches(name, choices, n=1):
                reason = f"is not one of the choices (perhaps {similar[0]!r})"
                raise ElectionFileError((*place, key, name), reason)


def _check_recusal(definition: Definition, index: int) -> None:
    """Refuse an id that states a recusal, unless the opening compares it with a committee."""
    is_compared = definition.is_decision and index == 0
    if Recusal.of(definition.questions[index].id) and not is_compared:
        reason = Message(
            "this decision leaves directors out, but its committee, its voters or its rules have "
            "changed; ask for a new decision instead",
            code="left-out-changed",
        )
        raise ElectionFileError(("questions", index, "id"), reason)


def _check_added_choice(question: Question, place: FieldPath) -> None:
    """Check the choice that `none_of_the_above` or `default_option` adds, like the listed ones."""
    if question.none_of_the_above or question.default_option:
        key = "none_of_the_above" if question.none_of_the_above else "default_option"
        try:
            _check_texts(question.choices, (*place, "choices"))
        except ElectionFileError as problem:
            raise ElectionFileError((*place, key), message_of(problem)) from None


def _check_texts(values: Sequence[object], place: FieldPath) -> None:
    """Refuse misleading texts, and duplicates or confusables among them."""
    texts = [value for value in values if isinstance(value, str)]  # others fail by their type
    is_list = len(values) > 1 or place[-1] in ("choices", "groups", "grades")
    for index, text in enumerate(texts):
        if problem := legibility_error(text):
            raise ElectionFileError((*place, index) if is_list else place, problem)
    for index, text in enumerate(texts):
        if text in texts[:index]:
            last_index = len(texts) - 1 - texts[::-1].index(text)
            raise ElectionFileError(
                (*place, last_index), Message("appears twice", code="duplicate")
            )
    if confusables := find_confusable_pair(texts):
        first, second = confusables
        reason = Message(f"looks the same as {first!a}", code="confusable", other=ascii(first))
        raise ElectionFileError((*place, texts.index(second)), reason)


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
        index_digits, word = step.groups()
        if index_digits:
            index = int(index_digits)
            place.append(index)
            value = cast("list[object]", value)[index]
            rest = rest[step.end() :]
            continue
        inner = cast("Table", value) if isinstance(value, dict) else {}
        keys = (key for key in inner if rest.startswith((f".{key}.", f".{key}[", f".{key}: ")))
        key = max(keys, key=len, default=word)  # a missing key is named only in the error
        place.append(key)
        value = inner.get(key)
        rest = rest[len(key) + 1 :]
    return tuple(place), rest.removeprefix(": ")
