"""Runs single steps of reading a member list."""

from collections.abc import Mapping, Sequence
from pathlib import Path

from quorate_client.files.io import read_file_or_pipe
from quorate_counting.formats.table import Row
from quorate_counting.shares import WeightUnit
from quorate_office.roll.csv_import import Entries, ListOptions, _find_entries, read_with_readings
from quorate_office.roll.csv_table import MAX_BYTES, parse_tables


def read_rows(path: Path, encoding: str | None = None) -> list[Row]:
    """Return a file's non-empty rows. Raises LocalError."""
    return parse_tables(read_file_or_pipe(path, MAX_BYTES), path, encoding)[0].rows


def find_entries(
    rows: Sequence[Row], path: Path, *, named: Mapping[str, str] | None = None
) -> Entries:
    """Like `read_member_list`, for a table's rows."""
    whole_list, _ = _find_entries(rows, path, ListOptions(named=named or {}))
    return whole_list.entries


def read_with_unit(data: bytes, path: Path, options: ListOptions) -> tuple[Entries, WeightUnit]:
    """Like `read_member_list`, with the unit of the weights."""
    whole_list, _ = read_with_readings(data, path, options)
    return whole_list.entries, whole_list.shares.scale.unit
