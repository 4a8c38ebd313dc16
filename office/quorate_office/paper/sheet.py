"""Reads paper ballots from a CSV file or a workbook, with a row for each paper.

A question has one column, headed by its id or its text. Or each of its choices has one, headed by
the choice's name, or by `ID: NAME`. A cell has what `typed` reads, or names: `Ann; Ben`, or for a
ranking `Ann > Ben = Cyn`. An empty cell is blank.
"""

import re
from collections.abc import Mapping, Sequence

from quorate_client import LocalError, NotFound
from quorate_counting.answers import SPOILT
from quorate_counting.formats.table import (
    MAX_HEADER_ROW,
    Row,
    fold,
    heading_key,
    is_remark,
    plain_digits,
    read_tables,
)
from quorate_counting.formats.text import InputError
from quorate_counting.questions import Question
from quorate_office.paper import marking, typed
from quorate_office.paper.poll import Poll
from quorate_proto.signing.encoding import to_json
from quorate_record.offline_votes import MAX_MARKS, Papers

MAX_FILE_BYTES = 16 << 20
_WEIGHT, _MEMBER, _COUNT, _IGNORED = "weight", "member", "count", "ignored"
_HEADINGS = {
    _WEIGHT: "weight share shares gewicht stimmgewicht anteil anteile",
    _MEMBER: "member name mitglied",
    _COUNT: "count papers anzahl",
    _IGNORED: "no nr number paper ballot stimmzettel note notes remark remarks comment bemerkung",
}
_TICKS, _NO_TICKS = {"x", "1", "yes", "ja", "true", "✓", "✔"}, {"", "0", "-", "no", "nein", "false"}
_DECIMAL = re.compile(r"[0-9]+[.,][0-9]+")

_Column = str | tuple[int, int | None]
"""A role, or the index of a question and perhaps that of its choice."""


def read_sheet(poll: Poll, content: bytes, file: str, sheet: str = "") -> list[Papers]:
    """Return a file's papers. Raises LocalError, which names the line and the column."""
    try:
        tables = read_tables(content, sheet=sheet, leading_zeros=False)
    except InputError as error:
        raise LocalError(f"{file}{f', line {error.line}' * bool(error.line)}: {error}") from None
    known = _known_headings(poll.definition.questions)
    found = [(each, at) for each in tables if (at := _find_header(each.rows, known)) is not None]
    if len(found) > 1:
        names = ", ".join(table.sheet for table, _ in found)
        raise LocalError(f"{file}: several sheets have papers ({names}); choose one with --sheet")
    if not found:
        ids = ", ".join(each.id for each in poll.definition.questions)
        raise LocalError(f"{file}: has no header; the first row needs the questions' ids: {ids}")
    [(table, at)] = found
    header, *rows = table.rows[at:]
    if len(rows) > 2 * MAX_MARKS:
        raise LocalError(f"{file}: has {len(rows):,} rows, and {MAX_MARKS:,} papers are allowed")
    papers, row = list[Papers](), header
    try:
        columns = _read_header(poll, header, known)
        for row in rows:
            if row.cells != header.cells and not _is_footer(poll, row):
                papers += _read_row(poll, columns, row)
    except (LocalError, NotFound) as error:
        raise LocalError(f"{file}, line {row.line}: {error}") from None
    if not papers:
        raise LocalError(f"{file}: has no papers below its header")
    return papers


def _known_headings(questions: Sequence[Question]) -> dict[str, _Column]:
    """Return the columns by `heading_key`. A later kind of heading wins over an earlier one."""
    known: dict[str, _Column] = {
        word: role for role, words in _HEADINGS.items() for word in words.split()
    }
    names = [heading_key(name) for each in questions for name in each.choices]
    for at, question in enumerate(questions):
        for choice, name in enumerate(question.choices):
            if names.count(heading_key(name)) == 1 and not question.counting_method.is_motion:
                known[heading_key(name)] = at, choice
            known[heading_key(f"{question.id} {name}")] = at, choice
    texts = [heading_key(each.text) for each in questions]
    known |= {text: (at, None) for at, text in enumerate(texts) if texts.count(text) == 1}
    known |= {heading_key(each.id): (at, None) for at, each in enumerate(questions)}
    known.pop("", None)
    return known


def _find_header(rows: Sequence[Row], known: Mapping[str, _Column]) -> int | None:
    """Return the first row with the most headings. A title may be a question's text too."""
    best, most = None, 0
    for at, row in enumerate(rows[:MAX_HEADER_ROW]):
        columns = {known.get(heading_key(cell)) for cell in row.filled} - {None}
        asked = [each for each in columns if isinstance(each, tuple)]
        is_answer = best is not None and all(choice is not None for _, choice in asked)
        if asked and len(columns) > most and not (is_answer and most > 1):
            best, most = at, len(columns)
    return best


def _read_header(poll: Poll, header: Row, known: Mapping[str, _Column]) -> dict[_Column, int]:
    columns = dict[_Column, int]()
    for place, cell in enumerate(header.cells):
        column = _IGNORED if cell in {"", "#"} else known.get(heading_key(cell))
        if column is None:
            raise LocalError(
                f"the column {cell[:40]!r} is no question or choice; rename or delete it"
            )
        if column in columns and column != _IGNORED:
            raise LocalError(f"the column {cell[:40]!r} is there twice")
        columns[column] = place
    for at, question in enumerate(poll.definition.questions):
        lacking = [
            name for choice, name in enumerate(question.choices) if (at, choice) not in columns
        ]
        if len(lacking) != (len(question.choices) if (at, None) in columns else 0):
            raise LocalError(
                f"{question.id} needs either one column, or one for each of its choices"
            )
    if poll.definition.roll_call != (_MEMBER in columns):
        problem = "a roll call needs a column `member`, and other papers must have no names"
        raise LocalError(problem)
    return columns


def _is_footer(poll: Poll, row: Row) -> bool:
    questions = poll.definition.questions
    is_choice = any(typed.named_choice(it, row.filled[0]) is not None for it in questions)
    return is_remark(row) and not is_choice


def _read_row(poll: Poll, columns: Mapping[_Column, int], row: Row) -> list[Papers]:
    def cell(column: _Column) -> str:
        return row.text([columns[column]]) if column in columns else ""

    if any(row.cells[max(columns.values()) + 1 :]):
        raise LocalError("it has more cells than the header; put quotes around a list of choices")
    vote = list[typed.Given]()
    for at, question in enumerate(poll.definition.questions):
        withdrawn, choices = poll.withdrawn(question.id), range(len(question.choices))
        try:
            if (at, None) in columns:
                vote.append(_read_cell(question, cell((at, None)), withdrawn))
            else:
                vote.append(_read_cells(question, [cell((at, n)) for n in choices], withdrawn))
        except LocalError as error:
            raise LocalError(f"{question.id}: {error}") from None
    count = typed.read_count(plain_digits(cell(_COUNT)) or "1")
    if poll.definition.roll_call:
        person = marking.find(poll, cell(_MEMBER))
        paper = Papers(to_json(vote), count, person.weight, person.member)
    else:
        paper = Papers(to_json(vote), count, typed.read_weight(poll, cell(_WEIGHT)))
    return [paper] if count else []


def _read_cell(question: Question, text: str, withdrawn: Sequence[int]) -> typed.Given:
    if text and question.kind != "scoring" and (ranks := _named(question, text)):
        if question.kind == "ranking":
            return typed.checked(question, tuple(tuple(sorted(it)) for it in ranks), withdrawn)
        return typed.checked(question, tuple(sorted(n for it in ranks for n in it)), withdrawn)
    text = _unformatted(text) or typed.EMPTY
    if _DECIMAL.fullmatch(text):  # a spreadsheet saves 2,10 as 2.1
        raise LocalError("it looks like a decimal number; separate numbers with spaces")
    is_word = fold(text) in typed.BLANK_WORDS | typed.SPOILT_WORDS
    has_numeric_names = question.kind == "choosing" and any(map(str.isdecimal, question.choices))
    if not is_word and (has_numeric_names or any(map(str.isalpha, text))) and not question.grades:
        raise LocalError("it names something that is not on the ballot; check the spelling")
    return typed.read_answer(question, text, withdrawn)


def _named(question: Question, text: str) -> list[list[int]]:
    """Return the choices that a text names, by rank. It is empty unless all are on the ballot."""
    for whole in {text, _unformatted(text)}:
        if (choice := typed.named_choice(question, whole)) is not None:
            return [[choice]]
    for separators in ("[;>|\n]", "[;>|\n,]"):  # a name may have a comma
        ranks = [each.split("=") for each in re.split(separators, text) if each.strip()]
        found = [[typed.named_choice(question, name.strip()) for name in rank] for rank in ranks]
        known = [[choice for choice in rank if choice is not None] for rank in found]
        if known == found:
            return known
    return []


def _read_cells(question: Question, cells: Sequence[str], withdrawn: Sequence[int]) -> typed.Given:
    words = [fold(each) for each in map(_unformatted, cells)]
    if typed.SPOILT_WORDS.intersection(words):
        return SPOILT
    if question.kind != "choosing":
        graded = {fold(name): str(at) for at, name in enumerate(question.grades, 1)}
        boxes = [graded.get(each, each) or typed.EMPTY for each in words]
        return typed.read_boxes(question, boxes, withdrawn)
    if set(words) - _TICKS - _NO_TICKS:
        raise LocalError("a choice's cell has x or 1 if it is marked, and is empty otherwise")
    return typed.checked(
        question, tuple(at for at, it in enumerate(words) if it in _TICKS), withdrawn
    )


def _unformatted(text: str) -> str:
    """Return `3` for `3.0`. A text with spaces is a list, and stays."""
    return text if len(text.split()) > 1 else plain_digits(text)
