"""Hands the columns of a declared question to the reader of paper ballots.

1. A column that could hold votes or weights is read, or the sheet is refused.
2. Every other column is named in a warning, and its values are in the table of readings.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from operator import attrgetter
from shlex import quote
from typing import NamedTuple

from quorate_client import LocalError
from quorate_counting.formats.load import read_as_tables
from quorate_counting.formats.model import (
    WHOLE_FILE,
    BallotFileError,
    ReadOptions,
    allows_several_names,
    excerpt,
    listing,
    refusal,
)
from quorate_counting.formats.rank_rules import name_lines
from quorate_counting.formats.sheet import MAX_COLUMNS, find_remarks, warn_of_repeated_identifiers
from quorate_counting.formats.sheet_cells import NO_MARK, SPOILT, CellReader
from quorate_counting.formats.sheet_layout import (
    Column,
    find_header,
    find_spoiling_cells,
    identifies_ballots,
    may_have_weights,
)
from quorate_counting.formats.sheet_transposed import VOTER_HEADING, transpose
from quorate_counting.formats.table import MAX_HEADER_ROW, Row, Table, fold, heading_key, is_remark
from quorate_counting.questions import Question
from quorate_office.paper import typed
from quorate_office.paper.sheet_columns import Headings, SheetOptions, UnknownColumnError
from quorate_office.paper.sheet_reader import SheetBallots, read_table
from quorate_office.recount.columns import Selection, names_candidates, select_question
from quorate_office.recount.declaration import Declaration

_SAMPLE_ROWS = 200
_DASHES = {"", "-", "--", "\u2013", "\u2014"}
_MAX_STRANGERS = 100
"""A column with more different texts has comments, and no forgotten candidates."""


class DeclaredSheet(NamedTuple):
    """A sheet's ballots, as they are marked, and the question that they were read for.

    `doubtful` are the unread columns without a heading that may have undeclared names.
    """

    question: Question
    sheet: SheetBallots
    notes: list[str]
    doubtful: list[Column]


def read_declared_sheet(
    data: bytes, declaration: Declaration, encoding: str | None, options: ReadOptions
) -> DeclaredSheet:
    """Return the ballots in a file. Raises BallotFileError."""
    tables, warnings = read_as_tables(data, encoding, options.sheet)
    if _is_one_column(tables[0], declaration.question):
        with suppress(BallotFileError):  # as for a line such as `"Ann","Ben"`
            tables, _ = read_as_tables(data, encoding, one_column=True)
    selection = _select_sheet(tables, declaration, options)
    question = _question_to_read(selection, declaration)
    header, titles = _prepare_header(selection, question)
    sheet_options = _leave_out_others(selection, header, declaration, question, options)

    rows = selection.table.rows[selection.header_index + 1 :]
    if totals := _find_totals(selection, question, options):
        rows = [row for row in rows if row.line not in totals]
        warnings.append(f"{name_lines(totals)}: not read, as it seems to be a total or a remark")
    table = replace(selection.table, rows=[header, *rows])
    sheet = read_table([question], table, sheet_options)

    warnings += sheet.warnings
    warnings += _warn_of_columns(selection, sheet, question)
    readings = tuple(
        reading._replace(column=titles.get(reading.column, reading.column))
        for reading in sheet.readings
        if options.columns != "voters" or reading.column != VOTER_HEADING
    )
    notes = list(_describe(selection, tables, options))
    sheet = sheet._replace(warnings=warnings, readings=readings)
    return DeclaredSheet(question, sheet, notes, _find_doubtful(selection, declaration, options))


def _find_doubtful(
    selection: Selection, declaration: Declaration, options: ReadOptions
) -> list[Column]:
    """Return the columns without a heading beside the answer that have only unknown words.

    The reader takes them for notes. They could also name a candidate whom the user has forgotten.
    """
    question = declaration.question
    group = selection.group
    takes_more_names = allows_several_names(question) and typed.takes_names(question)
    if group.shape == "choices" or not takes_more_names or question.write_ins:
        return []  # the reader itself asks about written names
    last_place = max(column.index for column in group.columns)
    following = [column for column in selection.columns if column.index > last_place]
    heading_places = [column.index for column in (*following, *selection.ignored) if column.heading]
    end = min((place for place in heading_places if place > last_place), default=MAX_COLUMNS)
    doubtful = list[Column]()
    for column in following:
        is_unclaimed = column.index < end and fold(column.title) != fold(options.weight)
        if not is_unclaimed or not 0 < len(unknown_words(column)) <= _MAX_STRANGERS:
            continue
        if not any(names_candidates(question, cell) for cell in column.cells):
            doubtful.append(column)
    return doubtful


def unknown_words(column: Column) -> list[str]:
    """Return the cells of a column that have letters, and do not stand for blank or spoilt."""
    words = (cell for cell in column.cells if any(map(str.isalpha, cell)))
    return [word for word in words if word not in NO_MARK and word not in SPOILT]


def _is_one_column(table: Table, question: Question) -> bool:
    """Return whether a CSV file has one heading, and below it lists that were split into cells."""
    rows = table.rows[:_SAMPLE_ROWS]
    if table.sheet or not rows or len(rows[0].cells) > 1:
        return False
    wide_rows = [row for row in rows if len(row.cells) > 1]
    if not wide_rows:
        return False

    def is_list(row: Row) -> bool:
        lines = (sign.join(row.filled) for sign in (", ", ",", "; ", ";", " | ", "|"))
        return any(names_candidates(question, line) for line in lines)

    # Below a title, a header may name the candidates too, but marks follow it.
    lists = [row for row in rows[1:] if is_list(row)]
    return wide_rows[0] in lists and 2 * len(lists) > len(rows) - 1


def _select_sheet(
    tables: Sequence[Table], declaration: Declaration, options: ReadOptions
) -> Selection:
    """Return the question's columns in the one sheet that has them. Raises BallotFileError."""
    selections = list[Selection]()
    for table in tables:
        try:
            upright = _transposed(table, declaration) if options.columns == "voters" else table
            selections.append(select_question(upright, declaration, options))
        except BallotFileError:
            if len(tables) == 1:
                raise
    # A short summary must not be counted in place of ballots that have an error.
    longest = max(tables, key=lambda table: len(table.rows))
    if [selection.table.sheet for selection in selections] != [longest.sheet]:
        names = listing(table.sheet for table in tables)
        raise refusal(
            WHOLE_FILE, f"choose the sheet with the ballots with --sheet NAME: there are {names}"
        )
    return selections[0]


def _transposed(table: Table, declaration: Declaration) -> Table:
    if not table.rows:
        return table
    question = declaration.question
    header_index = find_header(table.rows[:MAX_HEADER_ROW], CellReader(question))
    rows = [
        row
        for row in table.rows[header_index + 1 :]
        if not is_remark(row) or names_candidates(question, row.filled[0])
    ]
    return replace(transpose(table.rows[header_index], rows), sheet=table.sheet)


def _question_to_read(selection: Selection, declaration: Declaration) -> Question:
    """Return the question with the sheet's heading as its text.

    Rankings are read as such also for a method that takes only their top, as in other formats.
    """
    group = selection.group
    question = replace(declaration.question, text=group.title)
    if question.kind != "choosing" or declaration.is_from_election:
        return question
    cells = (cell for column in group.columns for cell in column.cells)
    is_sign_free = not any(">" in name for name in question.choices)
    has_ranked_lists = group.shape == "cell" and is_sign_free and any(">" in cell for cell in cells)
    is_ranked = group.shape == "ranks" or has_ranked_lists
    if is_ranked and not question.counting_method.is_motion:
        return replace(question, method="schulze")
    return question


def _find_totals(selection: Selection, question: Question, options: ReadOptions) -> set[int]:
    """Return the lines of sums and averages, whose numbers could pass for a ballot's marks."""
    if selection.group.shape != "choices":
        return set()  # where ballots name candidates, such a row is refused
    header = selection.table.rows[selection.header_index]
    remarks = find_remarks(selection.table, selection.header_index, question, options)
    return {row.line for row in remarks if row.line > header.line}


def _prepare_header(selection: Selection, question: Question) -> tuple[Row, dict[str, str]]:
    """Return the header as the reader needs it, and the old heading of each that was replaced."""
    header = selection.table.rows[selection.header_index]
    group = selection.group
    width = max(column.index for column in (*selection.columns, *selection.ignored)) + 1
    cells = [header.text([place]) for place in range(width)]
    titles = dict[str, str]()
    if group.shape == "ranks":
        if sorted(group.numbers) != list(range(1, len(group.numbers) + 1)):
            headings = listing(column.title for column in group.columns)
            reason = f"a rank is missing or repeated among the columns {headings}"
            raise refusal(header.line, reason)
        for column, number in zip(group.columns, group.numbers, strict=True):
            cells[column.index] = f"Rank {number} {question.id}"
            titles[cells[column.index]] = column.title
    # A candidate without a column has no votes.
    missing_names = _names_without_column(selection, question)
    cells += [f"{group.title} {name}".strip() for name in missing_names]
    return Row(header.line, cells), titles


def _names_without_column(selection: Selection, question: Question) -> list[str]:
    if selection.group.shape != "choices":
        return []
    with_column = set(selection.group.numbers)
    return [name for choice, name in enumerate(question.choices) if choice not in with_column]


def _leave_out_others(
    selection: Selection,
    header: Row,
    declaration: Declaration,
    question: Question,
    options: ReadOptions,
) -> SheetOptions:
    """Return the reader's options, which ignore the other questions. Raises BallotFileError."""
    for column in selection.columns:
        if column.key == "overvoterank" and column.cells:  # BetterVoting's
            reason = "overvotes in a column of their own are read only without a declaration"
            raise refusal(header.line, f"{reason}; omit --candidate and --election")
    left_out = [*selection.ignored, *_find_other_write_ins(selection, declaration, header.line)]
    for rival in selection.rivals:
        left_out += rival.columns
    columns_by_place = {column.index: column for column in selection.columns}
    empty = (*options.empty, "0") if options.best == "lowest" else options.empty
    while True:
        sheet_options = SheetOptions(
            unheaded=options.unheaded,
            ignore=tuple(f"#{place + 1}" for place in _with_unheaded(left_out, selection)),
            weight=options.weight,
            empty=empty,
            as_marked=True,
            starts_with_header=True,
        )
        try:
            Headings([question]).columns(header, [], sheet_options)
        except UnknownColumnError as error:
            column = columns_by_place[error.place]
            if doubt := _find_doubt(column, selection, declaration, options):
                raise refusal(header.line, f"the column {excerpt(column.title)} {doubt}") from None
            left_out.append(column)
            continue
        except LocalError:
            pass  # the reader reports it, if the cells do not settle it
        return sheet_options


def _find_other_write_ins(
    selection: Selection, declaration: Declaration, line: int
) -> Iterator[Column]:
    """Yield the columns with the written names of other questions. Raises BallotFileError."""
    question = declaration.question
    of_question = Headings([question])
    of_ballot = Headings([question, *declaration.other_questions])
    for column in selection.columns:
        heading = Row(line, [column.heading])
        fits_question = bool(of_question.written_places(heading))
        fits_ballot = bool(of_ballot.written_places(heading))
        if fits_ballot and not fits_question:
            yield column
        elif fits_question and not fits_ballot:
            raise refusal(
                line,
                f"the column {excerpt(column.title)} may belong to several questions; add the "
                f"question's id to its heading, as in {excerpt(f'{question.id} write-in')}",
            )


def _with_unheaded(left_out: Sequence[Column], selection: Selection) -> list[int]:
    """Return the places of these columns, and of those without a heading that continue them."""
    places = {column.index for column in left_out}
    is_continued = False
    for column in sorted([*selection.columns, *selection.ignored], key=attrgetter("index")):
        if column.heading:
            is_continued = column.index in places
        elif is_continued:
            places.add(column.index)
    return sorted(places)


def _find_doubt(
    column: Column, selection: Selection, declaration: Declaration, options: ReadOptions
) -> str:
    """Return why a column with an unknown heading cannot simply be left out, or ""."""
    ignore = f"add --ignore {quote(column.title)}"
    if may_have_weights(column) and not options.weight:
        return (
            f"may have the ballots' weights; add --weight {quote(column.title)}, or else {ignore}"
        )
    if find_spoiling_cells(column):
        return f"calls some ballots invalid; write spoilt in place of their votes, and {ignore}"
    if _may_be_candidate(column, selection, declaration):
        declare = "add it to the election file" if declaration.is_from_election else "declare it"
        return f"is not a declared candidate; if it is one, {declare}, and otherwise {ignore}"
    return ""


def _may_be_candidate(column: Column, selection: Selection, declaration: Declaration) -> bool:
    """Return whether a column is headed like those of the declared candidates, and has marks."""
    group = selection.group
    if group.shape != "choices" or not column.cells:
        return False
    key = heading_key(column.heading)
    if group.title:
        return key.startswith(heading_key(group.title))
    for other in declaration.other_questions:
        labels = (heading_key(other.id), heading_key(other.text))
        is_choice = typed.named_choice(other, column.name) is not None
        if is_choice or key in labels:
            return False
    highest_mark = max(len(selection.columns), declaration.question.best + 1)
    if len(column.cells) == column.cells.total() > highest_mark:
        return False  # it has more different values than there are marks, as ballot numbers have
    marks = CellReader(declaration.question)
    return any(marks[cell] or cell.isdecimal() for cell in column.cells)


def _warn_of_columns(
    selection: Selection, sheet: SheetBallots, question: Question
) -> Iterator[str]:
    if missing := _names_without_column(selection, question):
        yield f"there is no column for {listing(missing)}, who got no votes here"
    for rival in selection.rivals:
        yield f"{excerpt(rival.label)} has declared names too, but is not counted"
    rows = selection.table.rows[selection.header_index + 1 :]
    side_columns = [column for column in selection.columns if column not in selection.group.columns]
    yield from warn_of_repeated_identifiers(list(filter(identifies_ballots, side_columns)), rows)
    dashed_lines = [row.line for row in rows if len(row.cells) > 1 and set(row.cells) <= _DASHES]
    if dashed_lines:
        yield (
            f"{name_lines(dashed_lines)}: the row has only dashes, and is counted as a blank "
            "ballot; delete it if it is no ballot"
        )
    if "member" in sheet.roles:
        yield f"not read: {excerpt(sheet.header.text([sheet.roles['member']]))}"


def _describe(selection: Selection, tables: Sequence[Table], options: ReadOptions) -> Iterator[str]:
    """Yield the notes on where the votes were found."""
    name = selection.table.sheet
    if len(tables) > 1:
        others = listing(table.sheet for table in tables if table.sheet != name)
        yield f"read the sheet {excerpt(name)}, not {others} (see --sheet)"
    if options.columns == "voters":
        yield "the table is transposed: below, a column is one of its rows, and a line a column"
    for row in selection.table.rows[: selection.header_index]:
        yield f"line {row.line} is not a ballot: {excerpt(', '.join(row.filled))}"
    yield f"the votes are under {listing(column.title for column in selection.group.columns)}"
