"""Finds the columns without a heading that continue the answer to their left.

A scanner gives a question with three seats three columns, and merges their headings:

    Ballot,Council,,
    1,Alder,Birch,Cedar

Tellers also put notes into such a column. `load` therefore reads the sheet both ways, and
`CountRules.count` refuses it if the results differ.
"""

from collections.abc import Sequence
from dataclasses import replace

from quorate_counting.formats.model import MAX_CANDIDATES, allows_several_names
from quorate_counting.formats.sheet_cells import NO_MARK
from quorate_counting.formats.sheet_layout import Column, Layout
from quorate_counting.formats.sheet_lists import split_cells
from quorate_counting.formats.table import MAX_HEADER_ROW, Row, fold
from quorate_counting.questions import Question

_SAMPLE_ROWS = 1000


def find_merged_header(rows: Sequence[Row], guessed_index: int) -> int:
    """Return the header's index, which is above the guessed one if that is a ballot's.

    Merged headings leave the header with fewer filled cells than the ballots, so that it looks like
    a title. A ballot shows itself by names that other rows have too.
    """
    for index in range(guessed_index, -1, -1):
        row = rows[index]
        below = rows[index + 1 : MAX_HEADER_ROW + _SAMPLE_ROWS]
        other_cells = {cell for other in below if other.cells != row.cells for cell in other.cells}
        is_repeated_at_once = bool(below) and below[0].cells == row.cells
        if other_cells.isdisjoint(row.filled) and not is_repeated_at_once:
            return index
    return guessed_index


def find_unheaded_beside(layout: Layout) -> list[Column]:
    """Return the filled columns without a heading between a layout's names and the next heading."""
    if layout.shape == "candidates":
        return []
    last_index = max(column.index for column in layout.columns)
    beside = list[Column]()
    for column in layout.left_out:
        if column.index < last_index:
            continue
        follows_weight = layout.weight and last_index < layout.weight.index < column.index
        if column.heading or follows_weight:
            break
        beside.append(column)
    return beside


def find_doubtful(layout: Layout, question: Question) -> list[Column]:
    """Return the columns of `find_unheaded_beside` if their cells could be votes, or else none."""
    beside = find_unheaded_beside(layout)
    if not beside:
        return []
    answers = {cell for column in layout.columns for cell in column.cells}
    names, has_lists = _names_in(answers, question)
    cells = {cell for column in beside for cell in column.cells}
    other_names, _ = _names_in(cells, question)
    if not names.isdisjoint(other_names):
        return beside

    # A candidate may stand only in the later columns, but not if one cell has the whole answer.
    takes_more_names = allows_several_names(question) and not has_lists
    are_alike = _have_letters(other_names) == _have_letters(names)
    could_be_names = are_alike and 0 < len(other_names) <= MAX_CANDIDATES
    return beside if takes_more_names and could_be_names else []


def with_unheaded_answers(layout: Layout, question: Question) -> Layout:
    """Return the layout in which the columns of `find_unheaded_beside` continue the answer."""
    beside = find_unheaded_beside(layout)
    if not beside:
        return layout
    columns = layout.columns + beside
    _, has_lists = _names_in({cell for column in columns for cell in column.cells}, question)
    is_rank_each = question.kind == "ranking" and not has_lists
    return replace(
        layout,
        shape="ranks" if is_rank_each else layout.shape,
        columns=columns,
        left_out=[column for column in layout.left_out if column not in beside],
    )


def _names_in(cells: set[str], question: Question) -> tuple[set[str], bool]:
    """Return the folded names in these cells, and whether any cell lists several."""
    entries_by_text, _ = split_cells(cells, expects_several=allows_several_names(question))
    names = set[str]()
    for entries in entries_by_text.values():
        for entry in entries:
            names.update(fold(name) for name in entry if name not in NO_MARK)
    return names, any(len(entries) > 1 for entries in entries_by_text.values())


def _have_letters(names: set[str]) -> bool:
    return any(char.isalpha() for name in names for char in name)
