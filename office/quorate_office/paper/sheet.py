"""Reads paper ballots from a CSV file or a workbook, with a row for each paper.

`sheet_columns` finds the columns. A cell has what `typed` reads, or what `quorate count` reads:
names such as `Ann; Ben` and `Ann > Ben = Cyn`, or a mark. An empty cell is blank.

Every filled cell is used, named in a warning, or refused.
"""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from quorate_client import LocalError, NotFound
from quorate_counting.answers import SPOILT
from quorate_counting.formats.model import listing
from quorate_counting.formats.rank_rules import name_lines
from quorate_counting.formats.sheet_cells import SPOILT as SPOILT_WORDS
from quorate_counting.formats.sheet_cells import CellReader, has_points, is_ticked
from quorate_counting.formats.table import Row, Table, fold, is_remark, plain_digits, read_tables
from quorate_counting.formats.text import InputError
from quorate_counting.questions import Question
from quorate_office.paper import marking, typed
from quorate_office.paper.poll import Poll
from quorate_office.paper.sheet_columns import Columns, Headings
from quorate_proto.signing.encoding import to_json
from quorate_record.offline_votes import MAX_MARKS, Papers

MAX_FILE_BYTES = 16 << 20
_DECIMAL = re.compile(r"[0-9]+[.,][0-9]+")


class Sheet(NamedTuple):
    """A file's papers, and what the tellers should check."""

    papers: list[Papers]
    warnings: list[str]


def read_sheet(poll: Poll, content: bytes, file: str, sheet: str = "", missing: int = 0) -> Sheet:
    """Return a file's papers. Raises LocalError, which names the line and the column.

    `missing` is the number of marks that the tellers know to have no paper.
    """
    headings = Headings(poll.definition.questions)
    try:
        table, at, others = _find_table(headings, content, sheet)
    except InputError as error:
        raise LocalError(f"{file}{f', line {error.line}' * bool(error.line)}: {error}") from None
    if at is None:
        ids = ", ".join(each.id for each in poll.definition.questions)
        raise LocalError(f"{file}: has no header; the first row needs the questions' ids: {ids}")
    header, *below = table.rows[at:]
    if len(below) > 2 * MAX_MARKS:
        raise LocalError(f"{file}: has {len(below):,} rows, and {MAX_MARKS:,} papers are allowed")
    repeated = None if "".join(header.cells).isdigit() else header.cells  # or it is a paper
    rows = [row for row in below if row.cells != repeated and not _is_footer(poll, row)]
    papers = list[Papers]()
    row = header
    try:
        columns = headings.columns(header, rows)
        if poll.definition.roll_call != ("member" in columns.roles):
            problem = "a roll call needs a column `member`, and other papers must have no names"
            raise LocalError(problem)  # noqa: TRY301
        warnings = list(_numbered_grades(poll, columns, rows))
        for row in rows:
            papers += _read_row(poll, columns, row)
        room = sum(not it.counted for it in poll.marks) - missing - sum(it.ballots for it in papers)
        blank, doubtful = _empty_lines(poll, columns, table, header, rows, room)
        for row in (Row(line, []) for line in blank):
            papers += _read_row(poll, columns, row)
    except (LocalError, NotFound) as error:
        raise LocalError(f"{file}, line {row.line}: {error}") from None
    if not papers:
        raise LocalError(f"{file}: has no papers below its header")
    warnings += _empty_row_warnings(blank, doubtful)
    warnings += _unread(poll, columns, table, header, rows)
    if others:
        warnings.append(f"not read: the sheets {listing(others)}")
    return Sheet(papers, warnings)


def _find_table(
    headings: Headings, content: bytes, sheet: str
) -> tuple[Table, int | None, list[str]]:
    """Return the table with papers, its header's index, and other sheets. Raises InputError."""
    tables = read_tables(content, sheet=sheet, leading_zeros=False)
    found = [(it, at) for it in tables if (at := headings.find_header(it.rows)) is not None]
    if len(found) > 1:
        names = ", ".join(table.sheet for table, _ in found)
        raise InputError("sheet", f"several sheets have papers ({names}); choose one with --sheet")
    table, at = found[0] if found else (tables[0], None)
    if not table.sheet and (at is None or all(table.rows[at].cells)):
        with suppress(InputError):  # under one heading, what looks like separators is the answer
            [whole] = read_tables(content, one_column=True)
            if (first := headings.find_header(whole.rows)) is not None and at in {None, first}:
                table = whole
                at = first
    return table, at, [each.sheet for each in tables if each.sheet != table.sheet]


def _is_footer(poll: Poll, row: Row) -> bool:
    questions = poll.definition.questions
    return is_remark(row) and all(typed.named_choice(it, row.filled[0]) is None for it in questions)


def _unread(
    poll: Poll, columns: Columns, table: Table, header: Row, rows: Sequence[Row]
) -> Iterator[str]:
    """Name all that is no part of a paper."""
    places = list(columns.unread)
    if "weight" in columns.roles and (poll.definition.roll_call or not poll.uses_weights):
        places.append(columns.roles["weight"])
    if places:
        titles = (header.text([place]) or f"column {place + 1}" for place in sorted(places))
        yield f"not read: {listing(titles)}"
    read = {row.line for row in (header, *rows)}
    if lines := [row.line for row in table.rows if row.line not in read]:
        yield f"{name_lines(lines)}: not read, since it is a title or a remark, and no paper"
    if table.hides_rows:
        yield "the workbook has hidden rows, which are read like the others"


def _empty_lines(  # noqa: PLR0913, PLR0917 - the sheet, and the papers that it lacks
    poll: Poll, columns: Columns, table: Table, header: Row, rows: Sequence[Row], room: int
) -> tuple[list[int], list[int]]:
    """Return the empty rows that are blank papers, and those that may be.

    People also leave rows empty for the look of it. So they are papers only while marks lack one,
    and only if no other cell would have shown a paper.
    """
    if room <= 0 or not rows:
        return [], []
    empty = {line for line in table.empty_lines if line > header.line}
    if table.sheet or len(header.cells) == 1:  # here an empty row leaves no trace but the gap
        empty |= set(range(header.line, rows[-1].line)) - {
            row.line + more
            for row in table.rows
            for more in range(1 if table.sheet else "".join(row.cells).count("\n") + 1)
        }
    needs_weight = len({each.weight for each in poll.marks}) > 1
    is_numbered = any(all(row.text([place]) for row in rows) for place in columns.unread)
    if needs_weight or is_numbered or columns.roles.keys() & {"member", "count"}:
        return [], sorted(empty)
    between = {line for line in empty if line < rows[-1].line}
    blank = empty if len(empty) == room else between if len(between) <= room else set[int]()
    return sorted(blank), sorted(empty - blank)


def _empty_row_warnings(blank: Sequence[int], doubtful: Sequence[int]) -> Iterator[str]:
    if blank:
        yield f"{name_lines(blank)}: an empty row is counted as a blank paper"
    if doubtful:
        yield f"{name_lines(doubtful)}: an empty row is not counted; if it is a paper, write blank"


def _numbered_grades(poll: Poll, columns: Columns, rows: Sequence[Row]) -> Iterator[str]:
    """Say what numbers mean for yes, no and abstain. Raises LocalError if they are ticks."""
    for question, (shape, places) in zip(poll.definition.questions, columns.answers, strict=True):
        if not (question.grades and question.counting_method.yes_or_no):
            continue
        cells = {fold(_unformatted(row.text([place]))) for row in rows for place in places}
        empty = {it for it in cells if it == "0" or (typed.is_blank(it) and not it.isalpha())}
        ticks = {it for it in cells - empty if not typed.is_spoilt(it)}
        key = ", ".join(f"{at} is {name}" for at, name in enumerate(question.grades, 1))
        if shape == "choices" and (ticks == {"x"} or (empty and ticks == {"1"})):
            raise LocalError(
                f"{question.id}: every mark is {min(ticks)}, like a tick, but on the paper {key}; "
                "write the answers in words"
            )
        if any(re.search("[0-9]", cell) for cell in cells):
            yield f"{question.id}: numbers are read as on the paper: {key}"


def _read_row(poll: Poll, columns: Columns, row: Row) -> list[Papers]:
    def cell(role: str) -> str:
        return row.text([columns.roles[role]]) if role in columns.roles else ""

    vote = list[typed.Given]()
    is_spoilt = _is_marked("spoilt", cell("spoilt"))
    for question, (shape, places) in zip(poll.definition.questions, columns.answers, strict=True):
        cells = [row.text([place]) for place in places]
        withdrawn = poll.withdrawn(question.id)
        try:
            if is_spoilt:
                vote.append(SPOILT)
            elif shape == "choices":
                vote.append(_read_marks(question, cells, withdrawn))
            elif shape == "names" and (any(cells[1:]) or question.kind == "ranking"):
                vote.append(_read_names(question, cells, withdrawn))
            else:
                vote.append(_read_cell(question, cells[0], withdrawn))
        except LocalError as error:
            raise LocalError(f"{question.id}: {error}") from None
    if _is_marked("blank", cell("blank")) and any(vote):
        raise LocalError("it is marked as blank, but has an answer; correct it")
    notes = [row.text([place]) for place in columns.unread]
    if SPOILT not in vote and any(note == "/" or note in SPOILT_WORDS for note in notes):
        raise LocalError("a note calls this paper spoilt; write spoilt in place of its answers")
    count = typed.read_count(plain_digits(cell("count")) or "1")
    if poll.definition.roll_call:
        person = marking.find(poll, cell("member"))
        paper = Papers(to_json(vote), count, person.weight, person.member)
    else:
        paper = Papers(to_json(vote), count, typed.read_weight(poll, cell("weight")))
    return [paper] if count else []


def _is_marked(column: str, cell: str) -> bool:
    text = fold(plain_digits(cell))
    if text not in {"", "-", "0", "1"} and is_ticked(text) is None:
        raise LocalError(f"the column {column} should have x or nothing; for totals, use --total")
    return text == "1" or bool(is_ticked(text))


def _read_cell(question: Question, text: str, withdrawn: Sequence[int]) -> typed.Given:
    if text and question.kind != "scoring" and (ranks := typed.named_choices(question, text)):
        return _from_ranks(question, ranks, withdrawn)
    text = typed.as_sign(question, _unformatted(text))
    if _DECIMAL.fullmatch(text):  # a spreadsheet saves 2,10 as 2.1
        raise LocalError("it looks like a decimal number; separate numbers with spaces")
    is_word = typed.is_spoilt(text) or typed.is_blank(text)
    has_numeric_names = question.kind == "choosing" and any(map(str.isdecimal, question.choices))
    if not is_word and (has_numeric_names or any(map(str.isalpha, text))) and not question.grades:
        raise _not_on_ballot()
    return typed.read_answer(question, text or "-", withdrawn)


def _read_names(question: Question, cells: Sequence[str], withdrawn: Sequence[int]) -> typed.Given:
    """Return the answer whose choices stand in a cell each, the best first."""
    cells = [typed.as_sign(question, cell) for cell in cells]
    found = [typed.named_choices(question, cell) for cell in cells]
    for cell, named in zip(cells, found, strict=True):
        if not named and typed.is_spoilt(cell):
            return SPOILT
        if not named and not typed.is_blank(cell):
            raise _not_on_ballot()
    if question.kind == "ranking" and not all(found[: sum(map(bool, found))]):
        raise LocalError("the ranking skips a rank; correct it, or enter it as spoilt")
    return _from_ranks(question, [rank for named in found for rank in named], withdrawn)


def _from_ranks(
    question: Question, ranks: Sequence[Sequence[int]], withdrawn: Sequence[int]
) -> typed.Given:
    named = sorted(choice for rank in ranks for choice in rank)
    if len(set(named)) < len(named):
        raise LocalError("a name is there twice; correct it, or enter it as spoilt")
    ranking = tuple(tuple(sorted(rank)) for rank in ranks)
    return typed.checked(question, ranking if question.kind == "ranking" else (*named,), withdrawn)


def _read_marks(question: Question, cells: Sequence[str], withdrawn: Sequence[int]) -> typed.Given:
    """Return the answer that has a cell for each choice."""
    cells = [typed.as_sign(question, cell) for cell in cells]
    if any(map(typed.is_spoilt, cells)):
        return SPOILT
    if question.kind == "ranking" and any(map(has_points, cells)):
        raise LocalError("it has points, but the question asks for ranks; write 1 for the first")
    if question.grades:  # the paper numbers them from 1, and `quorate count` from 0
        numbers = {fold(name): str(at) for at, name in enumerate(question.grades, 1)}
        words = [fold(_unformatted(each)) for each in cells]
        boxes = [numbers.get(it, it) for it in words]
        others = (it for it in boxes if not it.isdigit() and not typed.is_blank(it))
        if any(typed.named_grade(question, it) is None for it in others):
            raise LocalError(f"a choice's cell should be {CellReader(question).expected}")
        return typed.read_boxes(question, boxes, withdrawn)
    reader = CellReader(question)
    marks = [reader[each] for each in cells]
    if any(each is None or len(each) > 1 for each in marks):
        raise LocalError(f"a choice's cell should be {reader.expected}; for totals, use --total")
    if question.kind == "choosing":
        return typed.checked(question, tuple(at for at, it in enumerate(marks) if it), withdrawn)
    return typed.read_boxes(question, [str(it[0]) if it else "" for it in marks], withdrawn)


def _not_on_ballot() -> LocalError:
    return LocalError("it names something that is not on the ballot; check the spelling")


def _unformatted(text: str) -> str:
    """Return `3` for `3.0`. A text with spaces is a list, and stays."""
    return text if len(text.split()) > 1 else plain_digits(text)
