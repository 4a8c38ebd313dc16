"""Recognises and turns a table that lies on its side, with one ballot in each column.

    Candidate,Ada,Bo        Rank,Ada,Bo
    Alder,1,2               1st choice,Alder,Birch
    Birch,2,1               2nd choice,Birch,Alder

Read as it stands, such a table would elect a voter.
"""

from collections.abc import Sequence

from quorate_counting.formats.model import MAX_CANDIDATES, excerpt, is_approval, refusal
from quorate_counting.formats.sheet_cells import CellReader, is_regular, rank_in_heading
from quorate_counting.formats.table import Row, Table
from quorate_counting.formats.workbook import LIMITS
from quorate_counting.vocabulary import Headings

_CANDIDATE = Headings("<ballot_headings.candidate>(?:<ballot_headings.identifier>s?)?")
_RANK = Headings("<ranks.rank>|<ranks.choice>|<ranks.option>")
_NUMBERED_BALLOT = Headings("<ballot_headings.ballot>[0-9]+")
_OF_VOTERS = Headings("<ballot_headings.identifier>|<ballot_headings.address>")
_MIN_TELLING_CELLS = 6
"""In a smaller table that is upright, the columns often look like ballots by chance."""
_ADVICE = "add --columns voters, or transpose the table so that each row is a ballot"

Grid = Sequence[Sequence[int]]


def check_upright(header: Row, ballots: Sequence[list[str]], cells: CellReader) -> list[str]:
    """Raise BallotFileError if the ballots are in the columns. Return a warning if they may be."""
    if len(ballots) > MAX_CANDIDATES:
        return []
    place = _label_column(ballots)
    heading = header.cells[place] if place < len(header.cells) else ""
    labels = [ballot[place] for ballot in ballots]
    others = [index for index in range(place + 1, len(header.cells)) if header.cells[index]]
    if len(others) <= 1 or len(labels) <= 1 or heading in _OF_VOTERS:
        return []
    rows = [[ballot[index] for index in others] for ballot in ballots]
    are_numbered = all(header.cells[index] in _NUMBERED_BALLOT for index in others)
    if are_numbered or _has_ranks_in_rows(header, ballots, cells):
        raise refusal(header.line, f"each column seems to be a ballot; {_ADVICE}")
    are_names = len(set(labels)) == len(labels) and all(cells[label] is None for label in labels)
    if not are_names or not _are_mostly_marks(rows, cells):
        return []
    by_row = [[(cells[cell] or (0,))[0] for cell in row] for row in rows]
    by_column = list(zip(*by_row, strict=True))
    cause = f"the rows, such as {excerpt(labels[0])}, seem to be candidates, and the columns voters"
    are_rows_ballots = _are_ballots(by_row, cells)
    is_telling = len(by_row) * len(by_column) >= _MIN_TELLING_CELLS
    if is_telling and _are_ballots(by_column, cells) and not are_rows_ballots:
        raise refusal(header.line, f"{cause}; {_ADVICE}")
    if heading in _CANDIDATE and (not are_rows_ballots or _are_ballots(by_column, cells)):
        raise refusal(
            header.line,
            f"{cause}; if so, add --columns voters; if the rows are voters, change the heading "
            f"{excerpt(heading)} to Voter",
        )
    if len(by_column) > len(by_row) > 2 and not are_rows_ballots:  # noqa: PLR2004 - a sample has two
        return ["there are more candidates than ballots; if each column is a voter, " + _ADVICE]
    return []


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
    columns = enumerate(zip(*grid, strict=True), 1)
    return Table([Row(line, list(cells)) for line, cells in columns if line > first and any(cells)])


def _label_column(rows: Sequence[list[str]]) -> int:
    """Return the column that names the rows: the first, unless it only numbers the candidates."""
    is_numbered = all(row[0].rstrip(".").isdecimal() for row in rows)
    has_names = all(len(row) > 2 and any(map(str.isalpha, row[1])) for row in rows)  # noqa: PLR2004
    repeats_names = has_names and not {row[1] for row in rows}.isdisjoint(row[2] for row in rows)
    return int(is_numbered and has_names and not repeats_names)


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
