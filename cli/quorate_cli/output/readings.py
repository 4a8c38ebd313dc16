"""Prints the table of readings of a member list or a ballot sheet."""

from collections.abc import Sequence

from quorate_cli.output.console import MAX_PADDING, format_table
from quorate_counting.formats.model import excerpt, listing
from quorate_counting.formats.readings import MAX_IGNORED_VALUES, ReadAs, Reading, by_column

_HEADER = ("column", "value", "read as", "count")
_SHOWN_VALUES = MAX_IGNORED_VALUES + 1
"""For each column. An ignored column fits whole, with its empty cells."""
_MIN_SERIAL_VALUES = 4


def readings_table(readings: Sequence[Reading]) -> list[str]:
    """Return the table's lines. A column with many values shows the first, which are the rarest."""
    rows: list[tuple[str, str, str, str]] = []
    for column, column_readings in by_column(readings).items():
        heading = column
        if len(column) > MAX_PADDING:  # a form's question would shift the cells beside it
            rows.append((column, "", "", ""))
            heading = ""
        if _is_serial(column_readings):
            values = listing(reading.value for reading in column_readings)
            rows.append((heading, values, ReadAs.IGNORED.value, "1 each"))
            continue
        for reading in column_readings[:_SHOWN_VALUES]:
            value = excerpt(reading.value) if reading.value else "(empty)"
            rows.append((heading, value, _describe(reading), f"{reading.times:,}"))
            heading = ""
        others = column_readings[_SHOWN_VALUES:]
        if others:
            times = sum(reading.times for reading in others)
            rows.append(("", f"and {len(others):,} more", "", f"{times:,}"))
    if not rows:
        return []
    return format_table(_HEADER, rows, numbers=["count"])


def _is_serial(readings: Sequence[Reading]) -> bool:
    """Return whether an ignored column has another value in each row, and so needs one line."""
    if len(readings) < _MIN_SERIAL_VALUES:
        return False
    return all(reading.read_as is ReadAs.IGNORED and reading.times == 1 for reading in readings)


def _describe(reading: Reading) -> str:
    kind = reading.read_as.replace("-out", " out")
    if not reading.detail:
        return kind
    if reading.read_as in {ReadAs.ANSWER, ReadAs.FIELD}:
        return reading.detail
    return f"{kind}: {reading.detail}"
