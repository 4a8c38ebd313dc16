"""Recognises and turns a table that lies on its side, with one ballot in each column.

    Candidate,Ada,Bo        Rank,Ada,Bo
    Alder,1,2               1st choice,Alder,Birch
    Birch,2,1               2nd choice,Birch,Alder

Read as it stands, such a table would elect a voter.
"""

from collections.abc import Collection, Sequence

from quorate_counting.formats.model import MAX_CANDIDATES, excerpt, is_approval, refusal
from quorate_counting.formats.sheet_cells import CellReader, is_regular, rank_in_heading
from quorate_counting.formats.table import Row, Table, fold, is_total
from quorate_counting.formats.workbook import LIMITS
from quorate_counting.vocabulary import Headings

_CANDIDATE = Headings("<ballot_headings.candidate>(?:<ballot_headings.identifier>s?)?")
_RANK = Headings("<ranks.rank>|<ranks.choice>|<ranks.option>")
_NUMBERED_BALLOT = Headings("<ballot_headings.ballot>[0-9]+")
_OF_VOTERS = Headings("<ballot_headings.identifier>|<ballot_headings.address>")
_PERSON = Headings("<ballot_headings.person>")
_MIN_TELLING_CELLS = 6
"""In a smaller table that is upright, the columns often look like ballots by chance."""
_ADVICE = "add --columns voters, or transpose the table so that each row is a ballot"

Grid = Sequence[Sequence[int]]


def check_upright(
    header: Row, ballots: Sequence[list[str]], cells: CellReader, ignored: Collection[str]
) -> list[str]:
    """Raise BallotFileError if the ballots are in the columns. Return a warning if they may be."""
    if len(ballots) > MAX_CANDIDATES:
        return []
    place = _label_column(ballots)
    corner = header.text([place])
    labels = [ballot[place] for ballot in ballots]
    others = [index for index in range(place + 1, len(header.cells)) if header.cells[index]]
    if len(others) <= 1 or len(labels) <= 1:
        return []

    # Such a corner rules out a refusal. It may still label its row, and not its column.
    names_voters = corner in _OF_VOTERS
    headings = [header.cells[index] for index in others]
    are_numbered = all(heading in _NUMBERED_BALLOT for heading in headings)
    if not names_voters and (are_numbered or _has_ranks_in_rows(header, ballots, cells)):
        raise refusal(header.line, f"each column seems to be a ballot; {_ADVICE}")

    rows = [[ballot[index] for index in others] for ballot in ballots]
    are_names = len(set(labels)) == len(labels) and all(cells[label] is None for label in labels)
    if not are_names or not _are_mostly_marks(rows, cells):
        return []

    by_row = [list(map(cells.first_mark, row)) for row in rows]
    by_column = list(zip(*by_row, strict=True))
    are_rows_ballots = _are_ballots(by_row, cells)
    are_columns_ballots = _are_ballots(by_column, cells)
    cause = f"the rows, such as {excerpt(labels[0])}, seem to be candidates, and the columns voters"
    is_telling = len(by_row) * len(by_column) >= _MIN_TELLING_CELLS
    if is_telling and are_columns_ballots and not are_rows_ballots and not names_voters:
        raise refusal(header.line, f"{cause}; {_ADVICE}")
    if are_rows_ballots and not are_columns_ballots:
        return []

    # The marks fit either way, as all scores and approvals do. Only the headings can tell.
    is_wide = len(by_column) >= len(by_row)
    is_ranked = cells.question.kind == "ranking"
    may_be_voters = is_wide and not is_ranked and _suit_voters(headings, ignored)
    if corner in _CANDIDATE or (may_be_voters and not names_voters):
        raise refusal(
            header.line,
            f"{cause}; if so, add --columns voters; if the rows are voters, write Voter above "
            "their names",
        )
    if are_rows_ballots or not all(map(_may_name_candidate, labels)):
        return []
    if is_wide or not (names_voters or corner in _PERSON):
        warning = (
            f"the columns, such as {excerpt(headings[0])}, are counted as candidates, and the rows "
            f"as ballots; if each column is a voter, {_ADVICE}"
        )
        return [warning]
    return []


def _may_name_candidate(label: str) -> bool:
    has_letters = any(map(str.isalpha, label))
    return has_letters and "@" not in label and label not in _NUMBERED_BALLOT


def _suit_voters(headings: Sequence[str], ignored: Collection[str]) -> bool:
    """Return whether the columns are only numbered, or end with each row's total."""
    last = headings[-1]
    has_total = is_total(Row(0, [last])) and fold(last) not in map(fold, ignored)
    return has_total or all(map(str.isdecimal, headings))


def transposed(header: Row, rows: Sequence[Row]) -> Table:
    """Return the table with a row for each voter's column. Its line is the column's number."""
    width = len(header.cells)
    if len(rows) > MAX_CANDIDATES or width * len(rows) > LIMITS.cells:
        raise refusal(header.line, f"there may be at most {MAX_CANDIDATES} choices")
    if wide := [row for row in rows if any(row.cells[width:])]:
        raise refusal(wide[0].line, f"there should be {width} cells, as in the header")
    grid = [[row.text([place]) for place in range(width)] for row in (header, *rows)]
    first = _label_column(grid[1:])
    grid[0][first] = "Voter"
    turned = Table()
    for number, column in enumerate(zip(*grid, strict=True), 1):
        if number > first and any(column):
            turned.rows.append(Row(number, list(column)))
    return turned


def _label_column(rows: Sequence[list[str]]) -> int:
    """Return the column that names the rows: the first, unless it only numbers the candidates."""
    is_numbered = all(row[0].rstrip(".").isdecimal() for row in rows)
    has_names = all(len(row) > 2 and any(map(str.isalpha, row[1])) for row in rows)  # noqa: PLR2004
    if not is_numbered or not has_names:
        return 0
    # If the third column has the same names, both are ballots, and the numbers are ranks.
    second = {row[1] for row in rows}
    third = {row[2] for row in rows}
    return 1 if second.isdisjoint(third) else 0


def _has_ranks_in_rows(header: Row, ballots: Sequence[list[str]], cells: CellReader) -> bool:
    """Return whether the first column counts the ranks, and the others name candidates."""
    for number, ballot in enumerate(ballots, 1):
        label = ballot[0]
        rank = rank_in_heading(label)
        is_bare_number = label.rstrip(".").isdecimal()
        if rank is None or rank.number != number:
            return False
        if is_bare_number and header.cells[0] not in _RANK:
            return False
    return not _are_mostly_marks([ballot[1:] for ballot in ballots], cells)


def _are_mostly_marks(rows: Sequence[Sequence[str]], cells: CellReader) -> bool:
    filled = [cell for row in rows for cell in row if cell]
    return 2 * sum(cells[cell] is not None or cell.isdecimal() for cell in filled) > len(filled)


def _are_ballots(grid: Grid, cells: CellReader) -> bool:
    """Return whether most lines obey the method's rules. Any scores and approvals would."""
    question = cells.question
    marked = [marks for marks in grid if any(marks)]
    if question.kind == "ranking":
        valid = sum(map(is_regular, marked))
    elif question.kind == "choosing" and not is_approval(question):
        valid = sum(sum(marks) <= question.seats for marks in marked)
    else:
        return False
    return 3 * valid > 2 * len(marked)
