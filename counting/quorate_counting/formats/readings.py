"""The table of readings: how the values in a file were read, for the user to check.

The readers of member lists and of ballot sheets all return it, and commands and the desk show it
before anything is committed. Its rules:

1. A reading is about one value in one column. It has no line number and no other cell of its row,
   and the order does not follow the rows. So nothing links a voter to a ballot.
2. Rare values come first, since a misread value is usually a rare one.
3. A column that the reader ignores is listed too, if it has at most `MAX_IGNORED_VALUES` values.
"""

from collections import Counter
from collections.abc import Iterable
from enum import StrEnum
from typing import NamedTuple

MAX_IGNORED_VALUES = 12
"""A column with more values holds names, dates or numbers, and no status or mark."""


class ReadAs(StrEnum):
    """What a reader made of a value."""

    ANSWER = "answer"
    WRITE_IN = "write-in"
    BLANK = "blank"
    SPOILT = "spoilt"
    WEIGHT = "weight"
    INCLUDED = "included"
    LEFT_OUT = "left-out"
    FIELD = "field"
    IGNORED = "ignored"


class Reading(NamedTuple):
    """One value of one column, and how it was read.

    Attributes:
        column: the heading, or `column 3` if there is none.
        value: the cell's text. An empty cell is "".
        read_as: the kind of meaning that it was given.
        detail: the meaning itself, if the kind has several: a candidate, a rank, a member's field.
        times: the number of cells with this value.
    """

    column: str
    value: str
    read_as: ReadAs
    detail: str
    times: int

    def as_json(self) -> dict[str, object]:
        """Return the reading as `--json` has it."""
        return {
            "column": self.column,
            "value": self.value,
            "read_as": self.read_as.value,
            "detail": self.detail,
            "count": self.times,
        }


def ignored_readings(column: str, cells: Iterable[str]) -> list[Reading]:
    """Return the readings of an ignored column, or none if it is empty or has too many values."""
    counts = Counter(cells)
    filled_values = counts.keys() - {""}
    if not filled_values or len(filled_values) > MAX_IGNORED_VALUES:
        return []
    return [Reading(column, value, ReadAs.IGNORED, "", times) for value, times in counts.items()]


def rare_first(readings: Iterable[Reading]) -> tuple[Reading, ...]:
    """Return the readings in the order in which they are shown, with equal ones added up.

    A column's readings stay together. The column with the rarest value comes first.
    """
    totals = Counter[tuple[str, str, ReadAs, str]]()
    for reading in readings:
        totals[reading.column, reading.value, reading.read_as, reading.detail] += reading.times
    merged = [Reading(*key, times) for key, times in totals.items()]
    merged.sort(key=lambda reading: (reading.times, reading))
    return tuple(reading for column in by_column(merged).values() for reading in column)


def by_column(readings: Iterable[Reading]) -> dict[str, list[Reading]]:
    """Return the readings of each column, in the order that they have."""
    columns: dict[str, list[Reading]] = {}
    for reading in readings:
        columns.setdefault(reading.column, []).append(reading)
    return columns
