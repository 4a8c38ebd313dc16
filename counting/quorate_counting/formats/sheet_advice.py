"""Advice for the user about a sheet with cells that cannot be read.

`sheet` adds this advice to its errors and warnings. An unreadable cell is often a real vote, in a
notation that we do not know. Voiding its ballot, or leaving out its candidate's column, could
change the winner. So the advice names an option only if the cells support it.
"""

from collections.abc import Sequence
from shlex import quote

from quorate_counting.formats.model import excerpt
from quorate_counting.formats.sheet_cells import SPOILT, CellReader, is_rank, plain_number
from quorate_counting.formats.sheet_layout import Column

_MAX_SIGN_CHARS = 3
"""A cell up to this length is a sign, such as `*` or `n/v`. A longer one is a word."""
_SAMPLE_ROWS = 1000
_BY_HAND = "correct such cells, or write spoilt in a ballot that is spoilt"


def advise(columns: Sequence[Column], ballots: Sequence[list[str]], cell_reader: CellReader) -> str:
    """Return the advice for the unreadable cells in the candidates' columns."""
    if option := offer_empty_option(columns, ballots, cell_reader):
        return f"{option}; otherwise {_BY_HAND}"

    affected_columns = [column for column in columns if _find_unreadable([column], cell_reader)]
    is_one_of_several = len(affected_columns) == 1 and len(columns) > 1
    if is_one_of_several and _has_only_words(affected_columns[0], cell_reader):
        title = affected_columns[0].title
        return f"if {excerpt(title)} is not a candidate, add --ignore {quote(title)}"

    texts = _find_unreadable(columns, cell_reader)
    kind = cell_reader.question.kind
    if kind != "ranking" and all(map(is_rank, texts)):
        return "if these are ranks, choose a --method for rankings"
    if kind == "choosing" and all(plain_number(text) is not None for text in texts):
        return "if these are ranks or scores, choose a --method for them"
    return _BY_HAND


def offer_empty_option(
    columns: Sequence[Column], ballots: Sequence[list[str]], cell_reader: CellReader
) -> str:
    """Return the advice to add --empty, or "" if an unreadable cell may stand for a vote.

    It is given only if all unreadable cells have the same text, the "sign", such as `*`.
    """
    texts = _find_unreadable(columns, cell_reader)
    if len(texts) != 1:
        return ""
    sign = texts.pop()
    if any(map(str.isdigit, sign)):
        return ""
    may_be_grade = bool(cell_reader.question.grades) and sign.isalpha()
    is_word = len(sign) > _MAX_SIGN_CHARS or may_be_grade
    if is_word and cell_reader.question.kind != "choosing":
        return ""

    # A row that has nothing but the sign does not show what the sign means.
    rows = ([ballot[column.index] for column in columns] for ballot in ballots)
    mixed_rows = [row for row in rows if sign in row and set(row) != {sign}]
    sample = mixed_rows[:_SAMPLE_ROWS]
    if not sample or not all(_has_favourite(row, cell_reader) for row in sample):
        return ""
    return f"if {excerpt(sign)} stands for no mark, add --empty {quote(sign)}"


def _has_favourite(row: Sequence[str], cell_reader: CellReader) -> bool:
    """Return whether a ballot's readable cells show a favourite.

    If they show none, the unknown sign may be how this voter marked their favourite.
    """
    marks = [mark for cell in row for mark in cell_reader[cell] or ()]
    if cell_reader.question.kind == "ranking" and not cell_reader.highest_is_best:
        return 1 in marks
    return bool(marks)


def _find_unreadable(columns: Sequence[Column], cell_reader: CellReader) -> set[str]:
    """Return the texts in these columns that are neither marks nor words for a spoilt ballot."""
    texts = set[str]()
    for column in columns:
        for cell in column.cells:
            if cell_reader[cell] is None and cell not in SPOILT:
                texts.add(cell)
    return texts


def _has_only_words(column: Column, cell_reader: CellReader) -> bool:
    return all(cell_reader[cell] is None and len(cell) > _MAX_SIGN_CHARS for cell in column.cells)
