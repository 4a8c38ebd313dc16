"""Reads paper ballots from a CSV file or a workbook, with a row for each paper.

`sheet_columns` finds the columns. A cell has what `typed` reads, or what `quorate count` reads:
names such as `Ann; Ben` and `Ann > Ben = Cyn`, or a mark. An empty cell is blank. Cumulative votes
name a candidate once for each vote.

Every filled cell is used, named in a warning, or refused. A place is the index of a column.
"""

import re
from collections.abc import Generator, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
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
from quorate_counting.vocabulary import Words
from quorate_counting.written_names import split_answer
from quorate_office.paper import marking, typed
from quorate_office.paper.poll import Poll
from quorate_office.paper.sheet_columns import Columns, Headings, Shape, takes_names
from quorate_proto.signing.encoding import to_json
from quorate_record.offline_votes import MAX_MARKS, Papers

MAX_FILE_BYTES = 16 << 20
_DECIMAL = re.compile(r"[0-9]+[.,][0-9]+")
# These lack the words that people are also called, such as Blanc and Nulla.
_NO_NAME = Words("|0|--?|\u2013|\u2014|<marks.blank>")
_SPOILT_ONLY = Words("<marks.spoilt>")


class Sheet(NamedTuple):
    """A file's papers, and what the tellers should check."""

    papers: list[Papers]
    warnings: list[str]


class _Source(NamedTuple):
    """The table with the papers. `header_index` is None if it has no header."""

    table: Table
    header_index: int | None
    other_sheets: list[str]


class _Layout(NamedTuple):
    """A table that has been understood: its header, the rows with papers, and its columns."""

    table: Table
    header: Row
    rows: Sequence[Row]
    columns: Columns


def read_sheet(poll: Poll, content: bytes, file: str, sheet: str = "", missing: int = 0) -> Sheet:
    """Return a file's papers. Raises LocalError, which names the line and the column.

    `missing` is the number of marks that the tellers know to have no paper.
    """
    headings = Headings(poll.printed_questions)
    try:
        table, header_index, other_sheets = _find_table(headings, content, sheet)
    except InputError as error:
        where = f"{file}, line {error.line}" if error.line else file
        raise LocalError(f"{where}: {error}") from None
    if header_index is None:
        ids = ", ".join(question.id for question in poll.printed_questions)
        raise LocalError(f"{file}: has no header; the first row needs the questions' ids: {ids}")
    header, *below = table.rows[header_index:]
    if len(below) > 2 * MAX_MARKS:
        raise LocalError(f"{file}: has {len(below):,} rows, and {MAX_MARKS:,} papers are allowed")
    rows = [row for row in below if not _repeats_header(row, header) and not _is_footer(poll, row)]

    with _naming_line(file, header.line):
        layout = _Layout(table, header, rows, headings.columns(header, rows))
        _check_member_column(poll, layout.columns)
        warnings = list(_numbered_grade_warnings(poll, layout))
    papers = _read_rows(poll, layout.columns, rows, file)
    uncounted_marks = sum(not mark.counted for mark in poll.marks)
    lacking_papers = uncounted_marks - missing - sum(paper.ballots for paper in papers)
    blank_lines, doubtful_lines = _judge_empty_lines(poll, layout, lacking_papers)
    papers += _read_rows(poll, layout.columns, [Row(line, []) for line in blank_lines], file)
    if not papers:
        raise LocalError(f"{file}: has no papers below its header")

    warnings += _empty_row_warnings(blank_lines, doubtful_lines)
    warnings += _unread_warnings(poll, layout)
    if other_sheets:
        warnings.append(f"not read: the sheets {listing(other_sheets)}")
    return Sheet(papers, warnings)


@contextmanager
def _naming_line(file: str, line: int) -> Generator[None]:
    try:
        yield
    except (LocalError, NotFound) as error:
        raise LocalError(f"{file}, line {line}: {error}") from None


def _find_table(headings: Headings, content: bytes, sheet: str) -> _Source:
    """Return the one sheet that has a header. Raises InputError."""
    tables = read_tables(content, sheet=sheet, leading_zeros=False)
    table = tables[0]
    header_index = None
    sheets_with_papers: list[str] = []
    for candidate in tables:
        index = headings.find_header(candidate.rows)
        if index is not None:
            sheets_with_papers.append(candidate.sheet)
            table = candidate
            header_index = index
    if len(sheets_with_papers) > 1:
        names = ", ".join(sheets_with_papers)
        raise InputError("sheet", f"several sheets have papers ({names}); choose one with --sheet")

    is_csv = not table.sheet
    if is_csv and (header_index is None or all(table.rows[header_index].cells)):
        with suppress(InputError):  # under one heading, what looks like separators is the answer
            [unsplit] = read_tables(content, one_column=True)
            unsplit_index = headings.find_header(unsplit.rows)
            if unsplit_index is not None and header_index in {None, unsplit_index}:
                table = unsplit
                header_index = unsplit_index
    other_sheets = [other.sheet for other in tables if other.sheet != table.sheet]
    return _Source(table, header_index, other_sheets)


def _repeats_header(row: Row, header: Row) -> bool:
    """Return whether a row is the header again. One that has only digits is a paper instead."""
    return row.cells == header.cells and not "".join(header.cells).isdigit()


def _is_footer(poll: Poll, row: Row) -> bool:
    if not is_remark(row):
        return False
    questions = poll.printed_questions
    return all(typed.named_choice(question, row.filled[0]) is None for question in questions)


def _check_member_column(poll: Poll, columns: Columns) -> None:
    if poll.definition.roll_call != ("member" in columns.roles):
        raise LocalError("a roll call needs a column `member`, and other papers must have no names")


def _unread_warnings(poll: Poll, layout: _Layout) -> Iterator[str]:
    """Name the columns and rows that are no part of a paper."""
    table, header, rows, columns = layout
    places = list(columns.unread)
    if "weight" in columns.roles and (poll.definition.roll_call or not poll.uses_weights):
        places.append(columns.roles["weight"])
    if places:
        titles = (header.text([place]) or f"column {place + 1}" for place in sorted(places))
        yield f"not read: {listing(titles)}"
    read_lines = {row.line for row in (header, *rows)}
    if lines := [row.line for row in table.rows if row.line not in read_lines]:
        yield f"{name_lines(lines)}: not read, since it is a title or a remark, and no paper"
    if table.hides_rows:
        yield "the workbook has hidden rows, which are read like the others"


def _judge_empty_lines(
    poll: Poll, layout: _Layout, lacking_papers: int
) -> tuple[list[int], list[int]]:
    """Return the empty rows that are blank papers, and those that may be.

    People also leave rows empty for the look of it. So they are papers only while marks lack one,
    and only if no other cell would have shown a paper.
    """
    rows = layout.rows
    columns = layout.columns
    if lacking_papers <= 0 or not rows:
        return [], []
    empty = _empty_lines(layout)
    needs_weight = len({mark.weight for mark in poll.marks}) > 1
    is_numbered = any(all(row.text([place]) for row in rows) for place in columns.unread)
    if needs_weight or is_numbered or "member" in columns.roles or "count" in columns.roles:
        return [], sorted(empty)

    between_papers = {line for line in empty if line < rows[-1].line}
    if len(empty) == lacking_papers:
        blank = empty
    elif len(between_papers) <= lacking_papers:
        blank = between_papers
    else:
        blank = set()
    return sorted(blank), sorted(empty - blank)


def _empty_lines(layout: _Layout) -> set[int]:
    """Return the numbers of the empty lines below the header."""
    table, header, rows, _ = layout
    empty = {line for line in table.empty_lines if line > header.line}
    if table.sheet or len(header.cells) == 1:  # here an empty row leaves no trace but the gap
        gaps = set(range(header.line, rows[-1].line))
        for row in table.rows:
            line_breaks = 0 if table.sheet else "".join(row.cells).count("\n")
            gaps.difference_update(range(row.line, row.line + line_breaks + 1))
        empty |= gaps
    return empty


def _empty_row_warnings(blank: Sequence[int], doubtful: Sequence[int]) -> Iterator[str]:
    if blank:
        yield f"{name_lines(blank)}: an empty row is counted as a blank paper"
    if doubtful:
        yield f"{name_lines(doubtful)}: an empty row is not counted; if it is a paper, write blank"


def _numbered_grade_warnings(poll: Poll, layout: _Layout) -> Iterator[str]:
    """Say what numbers mean for yes, no and abstain. Raises LocalError if they are ticks."""
    answers = layout.columns.answers
    for question, (shape, places) in zip(poll.printed_questions, answers, strict=True):
        if not (question.grades and question.counting_method.yes_or_no):
            continue
        cells = {fold(_unformatted(row.text([place]))) for row in layout.rows for place in places}
        unticked = {cell for cell in cells if _is_unticked(cell)}
        ticks = {cell for cell in cells - unticked if not typed.is_spoilt(cell)}
        key = ", ".join(f"{number} is {name}" for number, name in enumerate(question.grades, 1))
        if shape == "choices" and (ticks == {"x"} or (unticked and ticks == {"1"})):
            raise LocalError(
                f"{question.id}: every mark is {min(ticks)}, like a tick, but on the paper {key}; "
                "write the answers in words"
            )
        if any(re.search("[0-9]", cell) for cell in cells):
            yield f"{question.id}: numbers are read as on the paper: {key}"


def _is_unticked(cell: str) -> bool:
    return cell == "0" or (typed.is_blank(cell) and not cell.isalpha())


def _read_rows(poll: Poll, columns: Columns, rows: Sequence[Row], file: str) -> list[Papers]:
    stack: list[Papers] = []
    for row in rows:
        with _naming_line(file, row.line):
            papers = _read_row(poll, columns, row)
        if papers.ballots:
            stack.append(papers)
    return stack


def _read_row(poll: Poll, columns: Columns, row: Row) -> Papers:
    """Return a row's paper, or as many equal ones as its column `count` says."""

    def cell(role: str) -> str:
        return row.text([columns.roles[role]]) if role in columns.roles else ""

    answers: list[typed.Given] = []
    is_spoilt = _is_ticked_column("spoilt", cell("spoilt"))
    for index, question in enumerate(poll.printed_questions):
        shape, places = columns.answers[index]
        cells = [row.text([place]) for place in places]
        names = [row.text([place]) for place, owner in columns.written.items() if owner == index]
        try:
            answers.append(
                SPOILT if is_spoilt else _read_with_names(poll, question, shape, cells, names)
            )
        except LocalError as error:
            raise LocalError(f"{question.id}: {error}") from None
    if _is_ticked_column("blank", cell("blank")) and any(answers):
        raise LocalError("it is marked as blank, but has an answer; correct it")
    notes = [row.text([place]) for place in columns.unread]
    if SPOILT not in answers and any(note == "/" or note in SPOILT_WORDS for note in notes):
        raise LocalError("a note calls this paper spoilt; write spoilt in place of its answers")

    count = typed.read_count(plain_digits(cell("count")) or "1")
    if poll.definition.roll_call:
        person = marking.find(poll, cell("member"))
        return Papers(to_json(answers), count, person.weight, person.member)
    return Papers(to_json(answers), count, typed.read_weight(poll, cell("weight")))


def _is_ticked_column(column: str, cell: str) -> bool:
    """Read the cell of the column `blank` or `spoilt`. Raises LocalError."""
    text = fold(plain_digits(cell))
    if text not in {"", "-", "0", "1"} and is_ticked(text) is None:
        raise LocalError(f"the column {column} should have x or nothing; for totals, use --total")
    return text == "1" or bool(is_ticked(text))


def _read_with_names(
    poll: Poll, question: Question, shape: Shape, cells: Sequence[str], written_cells: Sequence[str]
) -> typed.Given:
    """Return the answer in a question's cells, with the names in its columns for write-ins."""
    names = [cell for cell in written_cells if cell not in _NO_NAME]
    if not names:
        return _read_answer(poll, question, shape, cells)
    if any(name == "/" or name in _SPOILT_ONLY for name in names):
        return SPOILT
    for name in names:
        is_tick = fold(name) == "x" or not any(map(str.isalpha, name))
        if is_tick or ";" in name:
            raise LocalError("a column for write-ins should have one name, or nothing")
    # The crosses alone may be fewer than the question demands.
    crosses = _read_answer(poll, replace(question, min=1, blank=True), shape, cells)
    if isinstance(crosses, int):
        return SPOILT
    chosen, _ = split_answer(crosses)
    return typed.with_names(question, chosen, names, poll.withdrawn(question.id))


def _read_answer(poll: Poll, question: Question, shape: Shape, cells: Sequence[str]) -> typed.Given:
    withdrawn = poll.withdrawn(question.id)
    if shape == "choices":
        return _read_choice_cells(question, cells, withdrawn)
    if shape == "names" and (any(cells[1:]) or question.kind == "ranking"):
        return _read_name_cells(question, cells, withdrawn)
    return _read_single_cell(question, cells[0], withdrawn)


def _read_single_cell(question: Question, text: str, withdrawn: Sequence[int]) -> typed.Given:
    """Return the answer that stands in one cell, as names or as `typed` reads it."""
    # Beside candidates named by numbers, `2,0,1` must still be the votes in the boxes.
    are_boxes = question.kind == "scoring" and not any(char.isalpha() for char in text)
    if text and takes_names(question) and not are_boxes:
        ranks = typed.named_choices(question, text)
        if ranks:
            return _from_ranks(question, ranks, withdrawn)
    text = typed.as_sign(question, _unformatted(text))
    if _DECIMAL.fullmatch(text):  # a spreadsheet saves 2,10 as 2.1
        raise LocalError("it looks like a decimal number; separate numbers with spaces")
    is_sign = typed.is_spoilt(text) or typed.is_blank(text)
    # If choices are named by numbers, an unknown number must not be read as a position.
    has_numeric_names = question.kind == "choosing" and any(map(str.isdecimal, question.choices))
    without_crosses = text.replace("x", "") if question.counting_method.cumulative else text
    is_name = has_numeric_names or any(char.isalpha() for char in without_crosses)
    if is_name and not is_sign and not question.grades:
        raise _not_on_ballot(question)
    return typed.read_answer(question, text or "-", withdrawn)


def _read_name_cells(
    question: Question, cells: Sequence[str], withdrawn: Sequence[int]
) -> typed.Given:
    """Return the answer whose choices stand in a cell each, the best first."""
    ranks: list[list[int]] = []
    has_passed_empty_cell = False
    has_gap = False
    for raw_cell in cells:
        cell = typed.as_sign(question, raw_cell)
        if named := typed.named_choices(question, cell):
            ranks += named
            has_gap = has_passed_empty_cell
        elif typed.is_spoilt(cell):
            return SPOILT
        elif typed.is_blank(cell):
            has_passed_empty_cell = True
        else:
            raise _not_on_ballot(question)
    if question.kind == "ranking" and has_gap:
        raise LocalError("the ranking skips a rank; correct it, or enter it as spoilt")
    return _from_ranks(question, ranks, withdrawn)


def _from_ranks(
    question: Question, ranks: Sequence[Sequence[int]], withdrawn: Sequence[int]
) -> typed.Given:
    choices = sorted(choice for rank in ranks for choice in rank)
    if question.counting_method.cumulative and choices:
        votes = tuple(choices.count(choice) for choice in range(len(question.choices)))
        return typed.checked(question, votes, withdrawn)
    if len(set(choices)) < len(choices):
        raise LocalError("a name is there twice; correct it, or enter it as spoilt")
    if question.kind == "ranking":
        return typed.checked(question, tuple(tuple(sorted(rank)) for rank in ranks), withdrawn)
    return typed.checked(question, tuple(choices), withdrawn)


def _read_choice_cells(
    question: Question, cells: Sequence[str], withdrawn: Sequence[int]
) -> typed.Given:
    """Return the answer that has a cell for each choice."""
    cells = [typed.as_sign(question, cell) for cell in cells]
    if any(typed.is_spoilt(cell) for cell in cells):
        return SPOILT
    if question.kind == "ranking" and any(has_points(cell) for cell in cells):
        raise LocalError("it has points, but the question asks for ranks; write 1 for the first")
    if question.counting_method.cumulative:
        return typed.read_boxes(question, cells, withdrawn)
    if question.grades:
        return typed.read_boxes(question, _grade_boxes(question, cells), withdrawn)
    reader = CellReader(question)
    marks = [reader[cell] for cell in cells]
    if any(mark is None or len(mark) > 1 for mark in marks):
        raise LocalError(f"a choice's cell should be {reader.expected}; for totals, use --total")
    if question.kind == "choosing":
        chosen = tuple(choice for choice, mark in enumerate(marks) if mark)
        return typed.checked(question, chosen, withdrawn)
    boxes = [str(mark[0]) if mark else "" for mark in marks]
    return typed.read_boxes(question, boxes, withdrawn)


def _grade_boxes(question: Question, cells: Sequence[str]) -> list[str]:
    """Return cells with grades as `typed.read_boxes` takes them. Raises LocalError.

    `CellReader` is of no use here: it numbers grades from 0, and the paper from 1.
    """
    number_of = {fold(name): str(number) for number, name in enumerate(question.grades, 1)}
    boxes: list[str] = []
    for cell in cells:
        word = fold(_unformatted(cell))
        box = number_of.get(word, word)
        if (
            not box.isdigit()
            and not typed.is_blank(box)
            and typed.named_grade(question, box) is None
        ):
            if question.counting_method.yes_or_no:
                raise typed.unclear_answer(question)
            raise LocalError(f"a choice's cell should be {CellReader(question).expected}")
        boxes.append(box)
    return boxes


def _not_on_ballot(question: Question) -> LocalError:
    if question.counting_method.is_motion:
        return typed.unclear_answer(question)
    hint = ", or put a written name into a column Write-in" if question.write_ins else ""
    return LocalError(f"it names something that is not on the ballot; check the spelling{hint}")


def _unformatted(text: str) -> str:
    """Return `3` for `3.0`. A text with spaces is a list, and stays."""
    return text if len(text.split()) > 1 else plain_digits(text)
