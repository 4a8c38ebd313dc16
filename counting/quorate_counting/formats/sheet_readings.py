"""The table of readings of a sheet whose candidates are guessed.

The readers in `sheet_answers` say how they read each text in the columns with votes. This module
counts those texts, and adds the columns beside the votes. It uses only each column's own counts,
so no reading can link a voter to a ballot.
"""

from collections.abc import Iterator

from quorate_counting.formats.readings import (
    MAX_IGNORED_VALUES,
    ReadAs,
    Reading,
    rare_first,
)
from quorate_counting.formats.sheet_answers import Answers
from quorate_counting.formats.sheet_layout import Column, Layout


def list_readings(layout: Layout, answers: Answers, row_count: int) -> tuple[Reading, ...]:
    """Return how the values of a sheet with so many rows of ballots were read."""
    readings = list[Reading]()
    for column in layout.columns:
        for cell, times in _with_empty_cells(column, row_count).items():
            for value, read_as, detail in answers.explain(cell):
                readings.append(Reading(column.title, value, read_as, detail, times))
    if layout.weight:
        for cell, times in layout.weight.cells.items():
            readings.append(Reading(layout.weight.title, cell, ReadAs.WEIGHT, "", times))
    for column in layout.left_out:
        readings += _read_side_column(column, layout, row_count)
    return rare_first(readings)


def _read_side_column(column: Column, layout: Layout, row_count: int) -> Iterator[Reading]:
    """Yield the readings of a column without votes. Of many values, only those with an effect."""
    spoiling = layout.spoiling.get(column.index, set())
    has_few_values = 0 < len(column.cells) <= MAX_IGNORED_VALUES
    if not has_few_values:
        for cell in spoiling:
            yield Reading(column.title, cell, ReadAs.SPOILT, "", column.cells[cell])
        return
    for cell, times in _with_empty_cells(column, row_count).items():
        if cell in spoiling:
            yield Reading(column.title, cell, ReadAs.SPOILT, "", times)
        elif cell and column is layout.overvote_rank:
            yield Reading(column.title, cell, ReadAs.FIELD, "rank of an overvote", times)
        else:
            yield Reading(column.title, cell, ReadAs.IGNORED, "", times)


def _with_empty_cells(column: Column, row_count: int) -> dict[str, int]:
    """Return how often a column has each text, and "" if some of its cells are empty."""
    empty_count = row_count - column.cells.total()
    return {**column.cells, "": empty_count} if empty_count else column.cells
