"""Columns of a member list whose headings we know, but which an import does not read unasked.

Reading them would change what a script imports. So the desk proposes them, and the command names
the option that reads them.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from shlex import quote

from quorate_common.messages import Message
from quorate_counting.formats.table import Row, fold, heading_key
from quorate_counting.vocabulary import Headings
from quorate_office.roll.columns import ACCOUNT, Columns, are_numbers
from quorate_office.roll.findings import Finding, note
from quorate_office.roll.shares.notation import is_share

_SAMPLE_ROWS = 200
_NAME = Headings("<member_headings.name>|<import.name>")
_FIRST_NAME = Headings("<member_headings.first_name>|<import.first_name>")
_LAST_NAME = Headings("<member_headings.last_name>|<import.last_name>")

Cells = Sequence[str]


def _are_words(cells: Cells) -> bool:
    return not are_numbers(cells) and not _are_addresses(cells)


def _are_addresses(cells: Cells) -> bool:
    return 2 * sum("@" in cell for cell in cells) > len(cells)


def _are_shares(cells: Cells) -> bool:
    return 2 * sum(map(is_share, cells)) > len(cells)


def _mostly_differ(cells: Cells) -> bool:
    return 2 * len(set(cells)) > len(cells)


_OTHER_FIELDS: dict[str, tuple[Headings, Callable[[Cells], bool]]] = {
    "member number": (
        Headings("<member_headings.member_number>"),
        _mostly_differ,
    ),
    "email": (Headings("<member_headings.email>|<import.email>"), _are_addresses),
    "weight": (Headings("<member_headings.weight>|<import.weight>"), _are_shares),
    "group": (Headings("<member_headings.group>"), bool),
    ACCOUNT: (Headings("<member_headings.account>"), _mostly_differ),
}
"""Each field's headings, and what its cells must be like."""


def suggest_columns(header: Row, rows: Sequence[Row], columns: Columns) -> Columns:
    """Return columns for the fields that `columns` lacks, and for the name if it has only half."""
    used = {place for places in columns.values() for place in places}
    sample = rows[:_SAMPLE_ROWS]

    def find(headings: Headings, fits: Callable[[Cells], bool]) -> list[int]:
        for place, title in enumerate(header.cells):
            if place in used or not heading_key(title) or title not in headings:
                continue
            cells = [cell for row in sample if (cell := row.text([place]))]
            if cells and fits(cells):
                used.add(place)
                return [place]
        return []

    found = Columns()
    name = columns.get("name") or find(_NAME, _are_words)
    if len(name) <= 1:
        first = find(_FIRST_NAME, _are_words)
        last = find(_LAST_NAME, _are_words)
        name = _whole_name(header, sample, name, first, last)
    if name and name != columns.get("name"):
        found["name"] = name
    for field, (headings, fits) in _OTHER_FIELDS.items():
        if field not in columns and (places := find(headings, fits)):
            found[field] = places
    return found


def _whole_name(
    header: Row, rows: Sequence[Row], name: list[int], first: list[int], last: list[int]
) -> list[int]:
    """Return the columns that form the name. "Nombre" or "Naam" may be all of it, or a half."""
    if first and last:
        is_half = name and header.text(name) in _FIRST_NAME
        return first + last if is_half or not name else name
    half = first or last
    if not name or not half:
        return name
    contained = sum(fold(row.text(half)) in fold(row.text(name)) for row in rows)
    if 2 * contained > len(rows):
        return name
    return first + name if first else name + last


def map_options(header: Row, suggested: Columns) -> str:
    """Return the options of `quorate roll import` that read these columns."""
    options = list[str]()
    for field, places in suggested.items():
        titles = "+".join(header.cells[place] for place in places)
        options.append(f"--map {quote(f'{field}={titles}')}")
    return " ".join(options)


def suggestion_notes(header: Row, suggested: Columns, named: Collection[str]) -> Iterator[Finding]:
    """Yield a note for each field that the officer has not mapped. Weights have their own."""
    for field, places in suggested.items():
        if field in named or field == "weight":
            continue
        titles = " and ".join(repr(header.cells[place]) for place in places)
        option = map_options(header, {field: places})
        text = f"the {field} seems to be in {titles}; to read it from there, add {option}"
        yield note(header.line, Message(text, code="column-suggested", column=titles))
