"""A first look at a member list: its sheets, columns and values, before anything is imported.

It lets an officer map and filter the columns by choosing from what the file has.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import date
from itertools import islice
from pathlib import Path
from typing import NamedTuple

from quorate_client import LocalError
from quorate_client.errors import local_error
from quorate_counting.formats.table import Row, Table, fold, read_tables
from quorate_counting.formats.table_limits import TableLimits
from quorate_counting.formats.text import InputError
from quorate_counting.vocabulary import Headings
from quorate_office.roll.accounts import find_account_column
from quorate_office.roll.columns import (
    ACCOUNT,
    Columns,
    are_row_numbers,
    find_by_content,
    find_column,
    find_columns,
    find_shares,
    guess_header,
    has_header,
    is_guess,
    possible_weights,
    unclear_addresses,
)
from quorate_office.roll.csv_import import without_remarks
from quorate_office.roll.csv_table import parse_rows, parse_tables
from quorate_office.roll.eligibility import Filter, comparable, former_test, lapsed_test
from quorate_office.roll.languages import parse_language
from quorate_office.roll.suggestions import suggest_columns

SAMPLE_ROWS = 5
MAX_VALUES = 12
"""Of a column with more different values, only those of lapsed members are offered."""
ENCODINGS = ("cp1252", "cp1250", "mac-roman", "cp1251", "cp1253", "cp1254")
"""What spreadsheets write instead of Unicode, the commonest first."""
HOSTED_MAX_BYTES = 16 << 20
HOSTED_LIMITS = TableLimits(
    lines=120_000, cells=1_200_000, unpacked_bytes=80 << 20, text_bytes=16 << 20
)
"""A hosted desk's container has 1 GiB."""
_LANGUAGE = Headings("<member_headings.language>")


class Value(NamedTuple):
    """A value of a column, in the spellings that a filter treats as one, such as `yes` and `Y`."""

    spellings: Sequence[str]
    rows: int
    seems_lapsed: bool
    has_left: bool = False


class Column(NamedTuple):
    """A column that has a heading. `values` is empty unless it is suitable for a filter."""

    title: str
    sample: Sequence[str]
    values: Sequence[Value]

    @property
    def may_have_languages(self) -> bool:
        """Whether its heading says so, or it names several."""
        cells = (*self.sample, *(each.spellings[0] for each in self.values))
        found = set(map(parse_language, cells)) - {""}
        return bool(_LANGUAGE.search(self.title)) or len(found) > 1

    def without(self, values: Iterable[Value]) -> list[Filter]:
        """Return the filters that leave out the rows with these values."""
        return [
            Filter(self.title, text, negated=True) for each in values for text in each.spellings
        ]


@dataclass(frozen=True, slots=True)
class ListOverview:
    """What one sheet of a member list holds.

    Attributes:
        sheet: the sheet's name, or "" for CSV.
        sheets: the names of all sheets that are not empty.
        rows: the number of rows, without titles and totals.
        columns: in the file's order.
        fields: the headings that each field would be read from. It lacks unrecognised names.
        is_plain: it has no weights or accounts, and neither its sheet nor a column is a guess.
        may_have_weights: a column has weights, or looks as if it might.
        suggested: like `fields`, for headings that are read only if the officer agrees.
    """

    sheet: str
    sheets: Sequence[str]
    rows: int
    columns: Sequence[Column]
    fields: Mapping[str, Sequence[str]]
    is_plain: bool = False
    may_have_weights: bool = False
    suggested: Mapping[str, Sequence[str]] = field(default_factory=dict[str, Sequence[str]])

    def left_out(self, filters: Iterable[Filter]) -> dict[Filter, tuple[int, int]]:
        """Return the filters that leave out an offered value, with its column and place."""
        places = {
            (column.title, fold(text)): (at, place)
            for at, column in enumerate(self.columns)
            for place, value in enumerate(column.values)
            for text in value.spellings
        }
        keys = {each: (each.column, fold(each.value)) for each in filters if each.negated}
        return {each: places[key] for each, key in keys.items() if key in places}

    def without_former(self) -> list[Filter]:
        """Return the filters that leave out those who have plainly left or died."""
        return [f for it in self.columns for f in it.without(v for v in it.values if v.has_left)]

    def column_with(self, groups: Collection[str]) -> str:
        """Return the heading of a column that has several of these groups, or ""."""
        for column in self.columns:
            if sum(value.spellings[0] in groups for value in column.values) > 1:
                return column.title
        return ""


def inspect_member_list(
    data: bytes, path: Path, *, encoding: str | None = None, sheet: str = ""
) -> ListOverview:
    """Return an overview of a sheet, by default the longest with names. Raises LocalError."""
    tables = parse_tables(data, path, encoding)
    named = [table for table in tables if fold(table.sheet) == fold(sheet)]
    lists = [table for table in tables if has_header(table.rows, {})]
    table = max(named or lists or tables, key=lambda each: len(each.rows))
    at, fields = _find_header(table, path)
    header = table.rows[at]
    rows = without_remarks(table.rows, at, fields, [])
    fields |= find_by_content(header, rows, fields, {})
    fields |= find_shares(header, rows, fields, whole_too=False)
    if are_row_numbers(header, rows, fields.get("member number", ())):
        del fields["member number"]
    fields |= find_account_column(header, rows, fields, {}, path)
    suggested = suggest_columns(header, rows, fields)
    likely = fields | suggested
    personal = {at for f in ("email", "member number", ACCOUNT) for at in likely.get(f, ())}
    names = likely.get("name", ())
    columns = [
        Column(
            title,
            [row.text([place]) for row in rows[:SAMPLE_ROWS]],
            ()
            if place in personal
            else _values(title, [row.text([place]) for row in rows], is_name=place in names),
        )
        for place, title in enumerate(header.cells)
        if find_column(header, title) == place
    ]
    sheets = [each.sheet for each in tables if each.sheet]
    has_weights = "weight" in likely or any(possible_weights(header, rows, fields))
    is_unsure = (
        len(lists) != 1
        or has_weights
        or suggested
        or any(is_guess(name, header.text(places)) for name, places in fields.items())
        or unclear_addresses(header, rows, fields)
        or any(2 * sum(v.rows for v in it.values if v.has_left) > len(rows) for it in columns)
    )
    has_weights |= any(v.spellings[0].isdecimal() for it in columns for v in it.values)
    return ListOverview(
        table.sheet,
        sheets,
        len(rows),
        columns,
        _titles(header, fields),
        is_plain=not is_unsure,
        may_have_weights=has_weights,
        suggested=_titles(header, suggested),
    )


def _titles(header: Row, fields: Columns) -> dict[str, list[str]]:
    return {name: [header.cells[at] for at in places] for name, places in fields.items()}


def exceeds_hosted_limits(data: bytes) -> bool:
    """Return whether a list is too large for a desk on a server."""
    if len(data) > HOSTED_MAX_BYTES:
        return True
    try:
        read_tables(data, limits=HOSTED_LIMITS)
    except InputError as error:  # `inspect_member_list` explains any other
        return error.kind in {"size", "cells"}
    return False


def possible_readings(data: bytes, line: int) -> dict[str, str]:
    """Return the different readings of the first doubtful cells, each with its encoding."""
    readings = dict[str, str]()
    for encoding in ENCODINGS:
        with suppress(LocalError):
            rows = parse_rows(data, Path(), encoding)
            cells = (c for row in rows if row.line >= line for c in row.cells if not c.isascii())
            if text := ", ".join(cell[:40] for cell in islice(cells, 4)):
                readings.setdefault(text, encoding)
    return readings


def _find_header(table: Table, path: Path) -> tuple[int, Columns]:
    """Return the header's index and the fields. Unknown headings give no fields."""
    if not table.rows:
        raise local_error(f"{path}: this file is empty", code="csv-empty")
    try:
        return find_columns(table.rows, path, {})
    except LocalError:
        at = guess_header(table.rows)
    if at is None:
        raise local_error(
            f"{path}: your list has no headings; add a first line that says what each column is, "
            "such as Name and E-mail",
            code="headings-missing",
        )
    return at, {}


def _values(title: str, cells: Sequence[str], *, is_name: bool) -> list[Value]:
    """Return a column's values, the commonest first, if they sort the members into a few kinds."""
    counts = Counter(cells)
    are_letters = all(len(cell) <= 1 for cell in counts)
    are_codes = are_letters and not set(map(comparable, counts)) <= {"yes", "no", ""}
    kinds = dict[str, list[str]]()
    for cell, _ in counts.most_common():
        kinds.setdefault(fold(cell) if are_codes else comparable(cell), []).append(cell)
    if len(kinds) <= 1:
        return []
    today = date.today()  # noqa: DTZ011 - the officer's own day
    is_lapsed = lapsed_test(title, today)
    has_left = former_test(title, today, is_name=is_name)
    values = list[Value]()
    for texts in kinds.values():
        is_former = bool(has_left(cell := fold(texts[0])))
        seems_lapsed = is_former or (not is_name and bool(is_lapsed(cell)))
        values.append(Value(texts, sum(counts[text] for text in texts), seems_lapsed, is_former))
    if is_name or len(values) > MAX_VALUES:  # such as remarks, of which a few say "deceased"
        lapsed = [value for value in values if value.seems_lapsed]
        if len(lapsed) <= MAX_VALUES:
            return lapsed
        texts = [text for value in lapsed if value.has_left for text in value.spellings]
        return [Value(texts, sum(counts[text] for text in texts), True, True)] if texts else []
    is_useful = any(
        value.seems_lapsed or (value.rows > 1 and value.spellings[0]) for value in values
    )
    return sorted(values, key=lambda value: -value.rows) if is_useful else []
