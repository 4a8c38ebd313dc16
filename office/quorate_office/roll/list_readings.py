"""The table of readings of a member list: what became of each value in a column of few values.

A status that Quorate does not know leaves nobody out. The table is how the officer learns of it.
"""

import re
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from quorate_counting.formats.readings import (
    MAX_IGNORED_VALUES,
    ReadAs,
    Reading,
    by_column,
    ignored_readings,
    rare_first,
)
from quorate_counting.formats.table import Row
from quorate_office.roll.columns import Columns
from quorate_office.roll.languages import parse_language

_SHARED_FIELDS = ("weight", "group", "language")
"""The fields whose values members share. Those of the others, such as names, are not listed."""
_SECRET = re.compile("(?=[A-Za-z-]{0,40}[0-9])(?:[0-9A-Za-z]-?){26}")
"""A voter's code or link, in a list that was made from the codes file."""
_CONTACT_DETAIL = re.compile(r"(?![0-9]+[.,][0-9]{2}\b[^.]*$)(?=.*[0-9@]).{5}", re.DOTALL)
"""The beginning of a street, a postcode, a telephone number or an address, but of no amount."""


class ReadList(NamedTuple):
    """A member list after its filters.

    Attributes:
        header: it has a different heading for each column.
        rows: all members' rows, also those that are left out.
        columns: the columns of each field.
        filtered: the columns that have a filter.
        reasons: for each line that is left out, the heading and the cell that a filter refuses.
        describe_weight: returns the weight that a row was given.
    """

    header: Row
    rows: Sequence[Row]
    columns: Columns
    filtered: Collection[int]
    reasons: Mapping[int, tuple[str, str]]
    describe_weight: Callable[[Row], str]


def list_readings(read: ReadList) -> tuple[Reading, ...]:
    """Return the readings of the columns that have a filter, or few values."""
    readings = list[Reading]()
    for place, title in enumerate(read.header.cells):
        fields = [field for field, places in read.columns.items() if place in places]
        if not set(fields).issubset(_SHARED_FIELDS):
            continue
        if place not in read.filtered and not _has_few_values(read.rows, place):
            continue
        if fields or place in read.filtered:
            readings += _used_readings(read, place, fields)
            continue
        cells = [row.text([place]) for row in read.rows]
        if not any(map(_SECRET.search, set(cells))):
            readings += ignored_readings(title, cells)
    return rare_first(readings)


def _has_few_values(rows: Sequence[Row], place: int) -> bool:
    """Return whether a column has some values, but few. Most columns of a long list stop early."""
    values = set[str]()
    for row in rows:
        if place < len(row.cells) and row.cells[place]:
            values.add(row.cells[place])
            if len(values) > MAX_IGNORED_VALUES:
                return False
    return bool(values)


def _used_readings(read: ReadList, place: int, fields: Sequence[str]) -> Iterator[Reading]:
    title = read.header.cells[place]
    imported = Counter[str]()
    examples = dict[str, Row]()
    left_out = Counter[tuple[str, str]]()
    for row in read.rows:
        cell = row.text([place])
        if row.line in read.reasons:
            filter_title, _ = read.reasons[row.line]
            left_out[cell, filter_title] += 1
        else:
            imported[cell] += 1
            examples.setdefault(cell, row)

    for (cell, filter_title), times in left_out.items():
        detail = "" if filter_title == title else filter_title
        yield Reading(title, cell, ReadAs.LEFT_OUT, detail, times)
    for cell, times in imported.items():
        if "weight" in fields:
            yield Reading(title, cell, ReadAs.WEIGHT, read.describe_weight(examples[cell]), times)
        elif "group" in fields:
            yield Reading(title, cell, ReadAs.FIELD, "group" if cell else "no group", times)
        elif "language" in fields:
            yield Reading(title, cell, ReadAs.FIELD, parse_language(cell) or "no language", times)
        else:
            yield Reading(title, cell, ReadAs.INCLUDED, "", times)


def are_contact_details(counts: Mapping[str, int]) -> bool:
    """Return whether a column is like a street or a telephone number, given its cells' counts.

    Such a column has few values only because the list is short.
    """
    values = [cell for cell in counts if cell]
    rows = sum(counts.values())
    repeats = rows - counts.get("", 0) - len(values)  # such as those of a household
    mostly_differ = len(values) > 1 and 2 * len(values) > rows and 3 * repeats <= len(values)
    return mostly_differ and all(map(_CONTACT_DETAIL.match, values))


def worth_showing(readings: Sequence[Reading]) -> list[Reading]:
    """Return the readings for people to check: all but those of ignored contact details."""
    shown = list[Reading]()
    for column_readings in by_column(readings).values():
        is_ignored = column_readings[0].read_as is ReadAs.IGNORED
        counts = {reading.value: reading.times for reading in column_readings}
        if not (is_ignored and are_contact_details(counts)):
            shown += column_readings
    return shown


def has_ignored_differences(readings: Sequence[Reading]) -> bool:
    """Return whether members differ in a column that is ignored."""
    ignored = [reading for reading in readings if reading.read_as is ReadAs.IGNORED]
    return any(len(column_readings) > 1 for column_readings in by_column(ignored).values())
