"""Suggests columns whose headings are known, but which an import does not read unasked.

Reading them would change what a script imports. So the desk proposes them, and the command names
the option that reads them.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from shlex import quote

from quorate_common.messages import Message
from quorate_counting.folding import fold, heading_key
from quorate_counting.formats.table import Row
from quorate_counting.vocabulary import Headings
from quorate_office.roll.columns import ACCOUNT, Columns, are_numbers, holds_for_most, used_places
from quorate_office.roll.findings import Finding, note
from quorate_office.roll.shares.notation import is_share

_SAMPLE_ROWS = 200
_NAME = Headings("<member_headings.name>|<import.name>")
_FIRST_NAME = Headings("<member_headings.first_name>|<import.first_name>")
_LAST_NAME = Headings("<member_headings.last_name>|<import.last_name>")
_DISTRICT = Headings("<member_headings.district>")

Cells = Sequence[str]


def _are_words(cells: Cells) -> bool:
    return not are_numbers(cells) and not _are_addresses(cells)


def _are_addresses(cells: Cells) -> bool:
    return holds_for_most(lambda cell: "@" in cell, cells)


def _are_shares(cells: Cells) -> bool:
    return holds_for_most(is_share, cells)


def _mostly_differ(cells: Cells) -> bool:
    return 2 * len(set(cells)) > len(cells)


def _are_anything(_cells: Cells) -> bool:
    return True


_OTHER_FIELDS: dict[str, tuple[Headings, Callable[[Cells], bool]]] = {
    "member number": (Headings("<member_headings.member_number>"), _mostly_differ),
    "email": (Headings("<member_headings.email>|<import.email>"), _are_addresses),
    "weight": (Headings("<member_headings.weight>|<import.weight>"), _are_shares),
    "group": (Headings("<member_headings.group>"), _are_anything),
    ACCOUNT: (Headings("<member_headings.account>"), _mostly_differ),
}
"""Each field's headings, and the test that its cells must pass."""


def suggest_columns(header: Row, rows: Sequence[Row], columns: Columns) -> Columns:
    """Return columns for the fields that `columns` lacks, and for the name if it has only half."""
    used = used_places(columns)
    sample = rows[:_SAMPLE_ROWS]

    def take_column(headings: Headings, fits: Callable[[Cells], bool]) -> list[int]:
        for place, title in enumerate(header.cells):
            if place in used or not heading_key(title) or title not in headings:
                continue
            cells = [row.text([place]) for row in sample]
            filled = [cell for cell in cells if cell]
            if filled and fits(filled):
                used.add(place)
                return [place]
        return []

    suggested = Columns()
    name = columns.get("name") or take_column(_NAME, _are_words)
    if len(name) <= 1:
        first = take_column(_FIRST_NAME, _are_words)
        last = take_column(_LAST_NAME, _are_words)
        name = _whole_name(header, sample, name, first, last)
    if name and name != columns.get("name"):
        suggested["name"] = name
    for field, (headings, fits) in _OTHER_FIELDS.items():
        if field not in columns and (places := take_column(headings, fits)):
            suggested[field] = places
    has_group = "group" in columns or "group" in suggested
    if not has_group and (places := take_column(_DISTRICT, _are_anything)):
        suggested["group"] = places
    return suggested


def _whole_name(
    header: Row, rows: Sequence[Row], name: list[int], first: list[int], last: list[int]
) -> list[int]:
    """Return the columns that form the name. "Nombre" or "Naam" may be all of it, or a half."""
    if first and last:
        if not name or header.text(name) in _FIRST_NAME:
            return first + last
        return name
    half = first or last
    if not name or not half:
        return name
    with_whole_name = [row for row in rows if fold(row.text(half)) in fold(row.text(name))]
    if 2 * len(with_whole_name) > len(rows):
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
