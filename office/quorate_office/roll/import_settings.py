"""Remembers the columns and filters of an import, for the next list that looks like it.

They are kept for each set of headings, so a short list of latecomers does not displace those of
the yearly export.
"""

import json
from dataclasses import replace
from typing import NamedTuple

from quorate_counting.formats.table import Row
from quorate_office.roll.columns import ACCOUNT, find_column
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import Entries, ListOptions
from quorate_office.roll.eligibility import Filter
from quorate_office.roll.inspection import ListOverview

_PERSONAL = ("name", "email", "member number", ACCOUNT)
"""A filter on these fields names a person, whom erasure could not find. It is not kept."""


class Remembered(NamedTuple):
    """What an earlier import did differently from reading a file without any options.

    Attributes:
        named: headings by field, as in `ListOptions`.
        filters: those that the file has a column for.
        missing: the headings that the earlier import used and this file lacks.
    """

    named: dict[str, str]
    filters: list[Filter]
    missing: list[str]

    def columns(self, overview: ListOverview) -> dict[str, list[str]]:
        """Return `named` with a list of headings for each field."""
        titles = {column.title for column in overview.columns}
        return {field: [at] if at in titles else at.split("+") for field, at in self.named.items()}

    def beyond(self, options: ListOptions) -> "Remembered":
        """Return the part about which the options say nothing."""
        filtered = Row(0, [each.column for each in options.filters])
        return self._replace(
            named={field: at for field, at in self.named.items() if field not in options.named},
            filters=[each for each in self.filters if find_column(filtered, each.column) is None],
        )

    def added_to(self, options: ListOptions) -> ListOptions:
        """Return the options with these columns and filters."""
        named = {**self.named, **options.named}
        filters = [*self.filters, *options.filters]
        return replace(options, named=named, filters=filters)


class ImportSettings(NamedTuple):
    """How a file with these headings was read."""

    headings: list[str]
    named: dict[str, str]
    filters: list[Filter]

    @classmethod
    def of(cls, entries: Entries, options: ListOptions) -> "ImportSettings":
        """Return the settings with which a list was read."""
        personal = Row(0, [at for field in _PERSONAL for at in entries.columns.get(field, ())])
        filters = [each for each in options.filters if find_column(personal, each.column) is None]
        return cls(sorted(entries.headings), dict(options.named), filters)

    def save(self, letters: CodeList) -> None:
        """Keep them for the next import."""
        row = (letters.rows.name, *map(json.dumps, self))
        with letters.saving(), letters.store.transaction() as database:
            database.execute("REPLACE INTO import_settings VALUES (?, ?, ?, ?)", row)


def earlier_settings(letters: CodeList) -> list[ImportSettings]:
    """Return the settings of earlier imports, the latest first."""
    sql = "SELECT headings, named, filters FROM import_settings WHERE list = ? ORDER BY rowid DESC"
    rows = (map(json.loads, row) for row in letters.store.query(sql, (letters.rows.name,)))
    return [ImportSettings(at, named, [Filter(*f) for f in filters]) for at, named, filters in rows]


def is_familiar(letters: CodeList, overview: ListOverview) -> bool:
    """Return whether a list with these very headings was imported before."""
    titles = {column.title for column in overview.columns}
    return any(set(each.headings) == titles for each in earlier_settings(letters))


def recall(letters: CodeList, overview: ListOverview) -> Remembered:
    """Return what the import with the most similar headings did, as far as it matters to a file."""
    header = Row(0, [column.title for column in overview.columns])
    titles = set(header.cells)
    found = Remembered({}, [], [])

    def title_of(text: str) -> str:
        at = find_column(header, text)
        if at is None and text not in found.missing:
            found.missing.append(text)
        return "" if at is None else header.cells[at]

    def likeness(each: ImportSettings) -> float:
        shared = sum(find_column(header, title) is not None for title in each.headings)
        return shared / max(len(titles), len(each.headings), 1)

    last = max(earlier_settings(letters), key=likeness, default=None)
    if last is None or not likeness(last):
        return found
    for field, text in last.named.items():
        guessed = list(overview.fields.get(field, ()))
        if not text:  # a column that is new since was not refused
            if guessed and set(guessed) <= set(last.headings):
                found.named[field] = ""
            continue
        parts = [text] if text in titles else text.split("+")
        if guessed and any(find_column(header, part) is None for part in parts):
            continue  # its heading has changed, and is recognised
        if all(parts := list(map(title_of, parts))) and parts != guessed:
            found.named[field] = "+".join(parts)
    found.filters.extend(f._replace(column=at) for f in last.filters if (at := title_of(f.column)))
    return found
