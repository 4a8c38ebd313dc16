"""Recognises and turns a table that lies on its side, with one ballot in each column.

    Candidate,Ada,Bo        Rank,Ada,Bo
    Alder,1,2               1st choice,Alder,Birch
    Birch,2,1               2nd choice,Birch,Alder

Read as it stands, such a table would elect a voter. So `sheet` calls `check_upright`, which refuses
it, and calls `transpose` once the user has added --columns voters. A table is "upright" if each row
is a ballot. A row's "label" is the cell that names it, such as `Alder`.
"""

from collections.abc import Collection, Sequence

from quorate_counting.formats.model import MAX_CANDIDATES, excerpt, is_approval, refusal
from quorate_counting.formats.sheet_cells import (
    CellReader,
    is_regular,
    rank_in_heading,
    vote_in_heading,
)
from quorate_counting.formats.table import Row, Table, fold, is_total
from quorate_counting.formats.workbook import LIMITS
from quorate_counting.vocabulary import Headings

VOTER_HEADING = "Voter"
"""The heading that `transpose` puts above the voters' names."""
_CANDIDATE = Headings("<ballot_headings.candidate>(?:<ballot_headings.identifier>s?)?")
_RANK = Headings("<ranks.rank>|<ranks.choice>|<ranks.option>")
_NUMBERED_BALLOT = Headings("<ballot_headings.ballot>[0-9]+")
_VOTER_COLUMN = Headings("<ballot_headings.identifier>|<ballot_headings.address>")
_PERSON = Headings("<ballot_headings.person>")
_WEIGHT_OR_SUM = Headings("<ballot_headings.weight>|<ballot_headings.sum_of_votes>|<rows.total>")
_MIN_TELLING_CELLS = 6
"""In a smaller table that is upright, the columns often look like ballots by chance."""
_NAME_COLUMN = 1
"""The column of the candidates' names, if the first one numbers them."""
_ADVICE = "add --columns voters, or transpose the table so that each row is a ballot"

Grid = Sequence[Sequence[int]]
"""The first mark of each cell, or 0 for none. Its lines are the table's rows, or its columns."""


def check_upright(
    header: Row, ballots: Sequence[list[str]], cell_reader: CellReader, ignored: Collection[str]
) -> list[str]:
    """Raise BallotFileError if the ballots are in the columns. Return a warning if they may be."""
    if len(ballots) > MAX_CANDIDATES:
        return []
    label_index = _find_label_column(ballots)
    corner = header.text([label_index])  # the heading above the rows' labels
    labels = [ballot[label_index] for ballot in ballots]
    other_indexes = [
        index for index in range(label_index + 1, len(header.cells)) if header.cells[index]
    ]
    if len(other_indexes) <= 1 or len(labels) <= 1:
        return []

    # A corner such as "Voter" suggests that the rows are voters, so the table is not refused. It
    # may still get a warning, because the word could also describe the headings to its right.
    names_voters = corner in _VOTER_COLUMN
    headings = [header.cells[index] for index in other_indexes]
    rows = [[ballot[index] for index in other_indexes] for ballot in ballots]
    are_numbered = _are_numbered_ballots(headings, rows, cell_reader)
    if not names_voters and (are_numbered or _has_ranks_in_rows(header, ballots, cell_reader)):
        raise refusal(header.line, f"each column seems to be a ballot; {_ADVICE}")

    # A transposed table has a different name in each row's label, and marks beside it.
    are_distinct = len(set(labels)) == len(labels)
    are_names = are_distinct and all(cell_reader[label] is None for label in labels)
    if not are_names or not _are_mostly_marks(rows, cell_reader):
        return []

    # Read the marks both ways, and see which way they obey the method's rules.
    by_row = _read_marks(headings, rows, cell_reader)
    by_column = list(zip(*by_row, strict=True))
    are_rows_ballots = _are_ballots(by_row, cell_reader)
    are_columns_ballots = _are_ballots(by_column, cell_reader)
    cause = f"the rows, such as {excerpt(labels[0])}, seem to be candidates, and the columns voters"
    is_telling = len(by_row) * len(by_column) >= _MIN_TELLING_CELLS
    if is_telling and are_columns_ballots and not are_rows_ballots and not names_voters:
        raise refusal(header.line, f"{cause}; {_ADVICE}")
    if are_rows_ballots and not are_columns_ballots:
        return []

    # The marks fit either way, as all scores and approvals do. Only the headings can tell.
    is_wide = len(by_column) >= len(by_row)
    is_ranked = cell_reader.question.kind == "ranking"
    may_be_voters = is_wide and not is_ranked and _may_name_voters(headings, ignored)
    if corner in _CANDIDATE or (may_be_voters and not names_voters):
        raise refusal(
            header.line,
            f"{cause}; if so, add --columns voters; if the rows are voters, write Voter above "
            "their names",
        )

    # Nothing is certain. Warn if the rows' labels could be the names of candidates.
    if are_rows_ballots or not all(map(_may_name_candidate, labels)):
        return []
    if is_wide or not (names_voters or corner in _PERSON):
        warning = (
            f"the columns, such as {excerpt(headings[0])}, are counted as candidates, and the rows "
            f"as ballots; if each column is a voter, {_ADVICE}"
        )
        return [warning]
    return []


def _read_marks(
    headings: Sequence[str], rows: Sequence[Sequence[str]], cell_reader: CellReader
) -> Grid:
    """Return the rows' marks. Weights and sums would make cumulative votes look overspent."""
    indexes = list(range(len(headings)))
    if cell_reader.question.counting_method.cumulative:
        indexes = [index for index in indexes if headings[index] not in _WEIGHT_OR_SUM]
    return [[cell_reader.first_mark(row[index]) for index in indexes] for row in rows]


def _are_numbered_ballots(
    headings: Sequence[str], rows: Sequence[Sequence[str]], cell_reader: CellReader
) -> bool:
    """Return whether the columns are headed like ballots: `Voter 1`, `Voter 2`."""
    is_cumulative = cell_reader.question.counting_method.cumulative
    if is_cumulative and all(map(vote_in_heading, headings)):
        return _are_mostly_marks(rows, cell_reader)  # above names, they are one voter's votes
    return all(heading in _NUMBERED_BALLOT for heading in headings)


def _may_name_candidate(label: str) -> bool:
    has_letters = any(map(str.isalpha, label))
    return has_letters and "@" not in label and label not in _NUMBERED_BALLOT


def _may_name_voters(headings: Sequence[str], ignored: Collection[str]) -> bool:
    """Return whether the columns are only numbered, or end with each row's total."""
    last = headings[-1]
    has_total = is_total(Row(0, [last])) and fold(last) not in map(fold, ignored)
    return has_total or all(map(str.isdecimal, headings))


def transpose(header: Row, rows: Sequence[Row]) -> Table:
    """Return the table with a row for each voter's column.

    The columns' numbers serve as the new rows' line numbers. Raises BallotFileError.
    """
    width = len(header.cells)
    if len(rows) > MAX_CANDIDATES or width * len(rows) > LIMITS.cells:
        raise refusal(header.line, f"there may be at most {MAX_CANDIDATES} choices")
    for row in rows:
        if any(row.cells[width:]):
            raise refusal(row.line, f"there should be {width} cells, as in the header")

    grid = [[row.text([index]) for index in range(width)] for row in (header, *rows)]
    label_index = _find_label_column(grid[1:])
    grid[0][label_index] = VOTER_HEADING
    table = Table()
    for number, column in enumerate(zip(*grid, strict=True), 1):
        if number > label_index and any(column):
            table.rows.append(Row(number, list(column)))
    return table


def _find_label_column(rows: Sequence[list[str]]) -> int:
    """Return the column that names the rows: the first, unless it only numbers the candidates."""
    is_numbered = all(row[0].rstrip(".").isdecimal() for row in rows)
    has_names = all(
        len(row) > _NAME_COLUMN + 1 and any(map(str.isalpha, row[_NAME_COLUMN])) for row in rows
    )
    if not is_numbered or not has_names:
        return 0
    # If the third column has the same names, both are ballots, and the numbers are ranks.
    names = {row[_NAME_COLUMN] for row in rows}
    next_cells = {row[_NAME_COLUMN + 1] for row in rows}
    return _NAME_COLUMN if names.isdisjoint(next_cells) else 0


def _has_ranks_in_rows(header: Row, ballots: Sequence[list[str]], cell_reader: CellReader) -> bool:
    """Return whether the first column counts the ranks, and the others name candidates."""
    for number, ballot in enumerate(ballots, 1):
        label = ballot[0]
        rank = rank_in_heading(label)
        is_bare_number = label.rstrip(".").isdecimal()
        if rank is None or rank.number != number:
            return False
        if is_bare_number and header.cells[0] not in _RANK:
            return False
    return not _are_mostly_marks([ballot[1:] for ballot in ballots], cell_reader)


def _are_mostly_marks(rows: Sequence[Sequence[str]], cell_reader: CellReader) -> bool:
    filled = [cell for row in rows for cell in row if cell]
    marks = [cell for cell in filled if cell_reader[cell] is not None or cell.isdecimal()]
    return 2 * len(marks) > len(filled)


def _are_ballots(grid: Grid, cell_reader: CellReader) -> bool:
    """Return whether over two thirds of the marked lines obey the method's rules.

    Any scores and approvals obey the rules, so they show nothing, and the result is False for them.
    """
    question = cell_reader.question
    marked_lines = [marks for marks in grid if any(marks)]
    if question.kind == "ranking":
        valid_lines = [marks for marks in marked_lines if is_regular(marks)]
    elif question.kind == "choosing" and not is_approval(question):
        valid_lines = [marks for marks in marked_lines if sum(marks) <= question.seats]
    elif question.counting_method.cumulative:
        valid_lines = [marks for marks in marked_lines if sum(marks) <= question.votes_to_spread]
    else:
        return False
    return 3 * len(valid_lines) > 2 * len(marked_lines)
