"""Reads a member list as a table, and exports the roll for editing in a spreadsheet."""

import csv
import io
from collections.abc import Iterable, Mapping
from dataclasses import replace
from pathlib import Path

from quorate_client import LocalError
from quorate_common.files.parsing import SAVE_AS_UTF8
from quorate_common.messages import Message
from quorate_counting.formats.table import Row, Table, read_tables
from quorate_counting.formats.text import InputError
from quorate_counting.shares import WeightUnit
from quorate_proto.v1.roll_pb2 import Voter

MAX_BYTES = 256 << 20  # two million voters with long names
_FORMULA_STARTS = ("=", "+", "-", "@", "\t", "\r")
"""A spreadsheet evaluates a cell that starts like this (CSV injection)."""
COLUMNS = ("name", "group", "weight", "roll number", "login key", "ballot key")
"""The columns of an export."""


class EncodingError(LocalError):
    """A file is not in the expected encoding. `line` is the first that cannot be decoded."""

    def __init__(self, message: str, line: int) -> None:
        super().__init__(message)
        self.line = line


def parse_own_rows(data: bytes, path: Path) -> list[Row]:
    """Return the rows of a code list or an export, which a spreadsheet may have saved again.

    No option names the encoding of such a file. `path` appears in errors. Raises LocalError.
    """
    try:
        return parse_tables(data, path, marked=False)[0].rows
    except EncodingError as error:
        text = f"{path}: line {error.line}: not UTF-8 text; open it, and {SAVE_AS_UTF8}"
        raise LocalError(Message(text, code="file-not-utf8", file=path, line=error.line)) from None


def parse_tables(
    data: bytes, path: Path, encoding: str | None = None, sheet: str = "", *, marked: bool = True
) -> list[Table]:
    """Return the table of a CSV file, or the sheets of a workbook. Raises LocalError.

    Spreadsheets put an apostrophe before a cell to mark it as text. With `marked`, a column in
    which every cell has one loses them.
    """
    try:
        tables = read_tables(data, encoding, sheet)
    except InputError as error:
        raise _as_local_error(error, path) from error
    return [replace(table, rows=_unescaped(table.rows, marked=marked)) for table in tables]


def escape_formulas(cells: list[str]) -> list[str]:
    """Escape cells so that a spreadsheet evaluates none as a formula."""
    return [f"'{cell}" if cell.startswith(_FORMULA_STARTS) else cell for cell in cells]


def format_roll_number(number: int) -> str:
    """Format a number with dashes, so that a spreadsheet does not round it."""
    return f"{number:,}".replace(",", "-")


def _as_local_error(error: InputError, path: Path) -> LocalError:
    line = error.line
    text = f"{path}: line {line}: {error}" if line else f"{path}: {error}"
    match error.kind:
        case "encoding":
            return EncodingError(Message(text, code="file-not-utf8", file=path, line=line), line)
        case "csv":
            return LocalError(Message(text, code="csv-malformed", line=line))
        case "cells":
            return LocalError(Message(text, code="csv-too-many-cells"))
        case "size":
            return LocalError(Message(text, code="file-too-large", file=path))
        case "sheet":
            return LocalError(Message(text, code="sheet-unknown"))
        case "workbook-limit":
            return LocalError(Message(text, code="workbook-exceeds-limit"))
        case "workbook":
            return LocalError(Message(text, code="workbook-unreadable"))
        case _:
            return LocalError(Message(text, code="csv-not-text"))


def _unescaped(rows: list[Row], *, marked: bool) -> list[Row]:
    """Undo `escape_formulas`. With `marked`, also remove Excel's text marker.

    That marker is an apostrophe before every cell of a column. If only some cells have one, it is
    part of a name: 't Hooft.
    """
    with_apostrophe = set[int]()
    for row in rows:
        with_apostrophe.update(place for place, cell in enumerate(row.cells) if cell[:1] == "'")
    if not with_apostrophe:
        return rows
    marked_columns = {place for place in with_apostrophe if marked and _is_marked(rows, place)}

    def unescape(place: int, cell: str) -> str:
        if not cell.startswith("'"):
            return cell
        text = cell[1:]
        is_escaped = place in marked_columns or text.startswith(_FORMULA_STARTS)
        return text.strip() if is_escaped else cell

    return [
        Row(row.line, [unescape(place, cell) for place, cell in enumerate(row.cells)])
        for row in rows
    ]


def _is_marked(rows: list[Row], place: int) -> bool:
    """Return whether a column has several values, which all begin with an apostrophe."""
    cells = [row.text([place]) for row in rows[1:]]
    filled = [cell for cell in cells if cell]
    return len(filled) > 1 and all(cell.startswith("'") for cell in filled)


def voter_row(voter: Voter) -> list[str]:
    """Return a voter's cells, in the order of `COLUMNS`."""
    return [
        voter.name,
        voter.group,
        str(voter.weight or 1),
        str(voter.number or ""),
        voter.public_key.hex(),
        voter.ballot_key.hex(),
    ]


def roll_as_csv(
    roll: Iterable[Voter],
    unit: WeightUnit | None = None,
    accounts: Mapping[str, str] | None = None,
    languages: Mapping[str, str] | None = None,
) -> str:
    """Return the roll as CSV with a header. With a unit, `share` takes the place of `weight`.

    If there are `accounts` or `languages`, by login id, further columns have them.
    """
    weight_column = COLUMNS.index("weight")
    number_column = COLUMNS.index("roll number")
    further_columns = dict[str, Mapping[str, str]]()
    if accounts:
        further_columns["account"] = accounts
    if languages:
        further_columns["language"] = languages
    titles = [*COLUMNS, *further_columns]
    if unit:
        titles[weight_column] = "share"

    text = io.StringIO(newline="")
    writer = csv.writer(text)
    writer.writerow(titles)
    for voter in roll:
        cells = voter_row(voter)
        cells[number_column] = format_roll_number(voter.number) if voter.number else ""
        if unit:
            cells[weight_column] = unit.format(voter.weight or 1)
        cells += [values.get(voter.name, "") for values in further_columns.values()]
        writer.writerow(escape_formulas(cells))
    return text.getvalue()
