"""What to do about a sheet with cells that cannot be read.

Many such cells mean something that we do not know. Voiding their ballots, or leaving out a
candidate's column, would change the winner. So an option is named only if the cells bear it out.
"""

from collections.abc import Sequence
from shlex import quote

from quorate_counting.formats.model import excerpt
from quorate_counting.formats.sheet_cells import SPOILT, CellReader, is_rank, plain_number
from quorate_counting.formats.sheet_layout import Column

_MAX_SIGN_CHARS = 3
_SAMPLE_ROWS = 1000
_BY_HAND = "correct such cells, or write spoilt in a ballot that is spoilt"


def advise(columns: Sequence[Column], ballots: Sequence[list[str]], cells: CellReader) -> str:
    """Return the advice for the unreadable cells in the candidates' columns."""
    texts = {cell for column in columns for cell in _unreadable(column, cells)}
    if option := empty_option(columns, ballots, cells):
        return f"{option}; otherwise {_BY_HAND}"
    affected = [column for column in columns if _unreadable(column, cells)]
    if len(affected) == 1 < len(columns) and _has_only_words(affected[0], cells):
        title = affected[0].title
        return f"if {excerpt(title)} is not a candidate, add --ignore {quote(title)}"
    kind = cells.question.kind
    if kind != "ranking" and all(map(is_rank, texts)):
        return "if these are ranks, choose a --method for rankings"
    if kind == "choosing" and all(plain_number(text) is not None for text in texts):
        return "if these are ranks or scores, choose a --method for them"
    return _BY_HAND


def empty_option(columns: Sequence[Column], ballots: Sequence[list[str]], cells: CellReader) -> str:
    """Return the offer to read a sign as an empty cell, or "" if it may stand for a vote."""
    texts = {cell for column in columns for cell in _unreadable(column, cells)}
    if len(texts) != 1:
        return ""
    sign = texts.pop()
    is_word = len(sign) > _MAX_SIGN_CHARS or bool(cells.question.grades and sign.isalpha())
    if any(map(str.isdigit, sign)) or (is_word and cells.question.kind != "choosing"):
        return ""
    rows = ([ballot[column.at] for column in columns] for ballot in ballots)
    signed = [row for row in rows if sign in row and set(row) != {sign}][:_SAMPLE_ROWS]
    if not signed or not all(_is_complete(row, cells) for row in signed):
        return ""
    return f"if {excerpt(sign)} stands for no mark, add --empty {quote(sign)}"


def _is_complete(row: Sequence[str], cells: CellReader) -> bool:
    """Return whether a ballot has a favourite without its sign, which then is no tick."""
    marks = [mark for cell in row for mark in cells[cell] or ()]
    counts_from_one = cells.question.kind == "ranking" and cells.zero != (0,)
    return 1 in marks if counts_from_one else bool(marks)


def _unreadable(column: Column, cells: CellReader) -> list[str]:
    return [cell for cell in column.cells if cells[cell] is None and cell not in SPOILT]


def _has_only_words(column: Column, cells: CellReader) -> bool:
    return all(cells[cell] is None and len(cell) > _MAX_SIGN_CHARS for cell in column.cells)
