"""Lists without headings: whether the first line is a member, and names for their columns.

1. A line is a member if it has an address or a long number, as the lines below it do.
2. It has headings if one of them is known, or if words stand above addresses or numbers.
3. Otherwise the user must say, if the line reads like a full name, or is written like the lines
   below it. Any other line is taken for headings, with a note.
4. The columns of a list without headings are called `column 1`, `column 2` and so on.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from enum import Enum, auto

from quorate_counting.folding import heading_key
from quorate_counting.formats.table import MAX_HEADER_ROW, Row
from quorate_counting.vocabulary import Headings
from quorate_office.roll.columns import Columns, find_column, guess_header, holds_for_most
from quorate_office.roll.entries import contains_email

_SAMPLE_ROWS = 200
_ENDS_IN_ADDRESS = re.compile(r"[^@]*[^\s@]@[\w.-]+>?")
_LONG_NUMBER = re.compile(r"(?!(?:19|20)[0-9]{2}$)[-+./() ]*(?:[0-9][-./() ]*){3,}")
"""A member number, a telephone number or a date. A year can be a heading."""
_DATA = re.compile("[0-9@]")
_HEADING = Headings(
    "<import.name>|<import.first_name>|<import.last_name>|<import.group>|<import.weight>"
    "|<import.email>|<import.member_number>|<member_headings.name>|<member_headings.first_name>"
    "|<member_headings.last_name>|<member_headings.group>|<member_headings.email>"
    "|<status_headings.status>"
)
_ALSO_VALUE = Headings("<import.name_or_number>|<import.also_values>")
_HEADING_WORD = Headings("<import.own_address>")
"""Words such as "owner" and "student"."""


class FirstLine(Enum):
    """What the cells say about the line that would be a list's header."""

    MEMBER = auto()
    MAYBE_MEMBER = auto()
    MAYBE_HEADINGS = auto()
    HEADINGS = auto()


def likeliest_header(rows: Sequence[Row]) -> int:
    """Return the index of the row that has unknown headings, or else of the first member."""
    index = guess_header(rows)
    return _count_titles(rows) if index is None else index


def judge_first_line(rows: Sequence[Row], name_places: Sequence[int] = ()) -> FirstLine:
    """Judge the first of these rows. Without `name_places`, the column of names is guessed."""
    first = rows[0]
    below = [row for row in rows[1:_SAMPLE_ROWS] if row.cells != first.cells]
    columns = [(cell, _filled_cells(below, place)) for place, cell in enumerate(first.cells)]

    def continues(test: Callable[[str], object]) -> bool:
        return any(
            test(cell) and (not below or holds_for_most(test, cells)) for cell, cells in columns
        )

    has_words_above_data = any(
        cell and not _DATA.search(cell) and holds_for_most(_DATA.search, cells)
        for cell, cells in columns
    )
    if continues(_ENDS_IN_ADDRESS.fullmatch):
        return FirstLine.MEMBER
    resembles_rows = _resembles_rows(first, below, name_places)
    name_places = name_places or guess_fields(rows).get("name", ())
    if _is_heading(first.text(name_places)):
        return FirstLine.HEADINGS
    if continues(_LONG_NUMBER.fullmatch) and not has_words_above_data:
        return FirstLine.MEMBER

    name_words = first.text(name_places).split()
    has_known_heading = any(
        _is_heading(cell) and cell not in _ALSO_VALUE and cell not in cells
        for cell, cells in columns
    )
    if has_known_heading or any(_is_heading(word) or word in _HEADING_WORD for word in name_words):
        return FirstLine.HEADINGS
    # Any two headings look like a name when they are joined.
    has_full_name = any(_is_full_name(first.text([place])) for place in name_places)
    if has_words_above_data:
        return FirstLine.MAYBE_HEADINGS if has_full_name else FirstLine.HEADINGS
    lacks_address = len(name_places) > 1 and any(
        not cell and holds_for_most(contains_email, cells) for cell, cells in columns
    )
    if has_full_name or lacks_address or resembles_rows:
        return FirstLine.MAYBE_MEMBER
    return FirstLine.MAYBE_HEADINGS


def _is_heading(text: str) -> bool:
    """Return whether a text is a known heading. The pattern also matches an empty cell."""
    return bool(heading_key(text)) and text in _HEADING


def _filled_cells(rows: Sequence[Row], place: int) -> list[str]:
    cells = [row.text([place]) for row in rows]
    return [cell for cell in cells if cell]


def _is_full_name(text: str) -> bool:
    """Return whether a text is like `Ann Lee` or `Jan de Vries`, and unlike `Who are you`."""
    words = text.split()
    if len(words) <= 1 or re.search("[0-9:?]", text):
        return False
    return all(word[0].isalpha() and not word[0].islower() for word in (words[0], words[-1]))


def _resembles_rows(first: Row, below: Sequence[Row], name_places: Sequence[int]) -> bool:
    """Return whether most cells of a row could stand further down in their columns."""
    fitting_places = set[int]()
    for place, cell in enumerate(first.cells):
        cells = _filled_cells(below, place)
        is_category = place not in name_places and _mostly_repeat(cells)
        fits = cell in cells if is_category else _is_written_like(cell, cells)
        if fits:
            fitting_places.add(place)
    if name_places and fitting_places.isdisjoint(name_places):
        return False
    return 2 * len(fitting_places) > len(first.filled)


def _mostly_repeat(cells: Sequence[str]) -> bool:
    counts = Counter(cells)
    return holds_for_most(lambda cell: counts[cell] > 1, cells)


def _is_written_like(text: str, cells: Sequence[str]) -> bool:
    """Return whether a text has the form of most cells, as `Lee` has above `Kim` and `Roy`."""
    if not text or text.endswith((":", "?")):
        return False
    return holds_for_most(lambda cell: _written_form(cell) == _written_form(text), cells)


def _written_form(text: str) -> tuple[bool, ...]:
    """Return what sets `Who` or `Your answer` apart from `Ann Lee`: words and capitals."""
    words = text.split()
    return len(words) > 1, text.isupper(), words[0].islower(), words[-1].islower()


def _count_titles(rows: Sequence[Row]) -> int:
    """Return the number of narrow rows at the top. A name alone is a member without details."""
    max_width = max(len(row.filled) for row in rows[:MAX_HEADER_ROW])
    for index, row in enumerate(rows):
        is_narrow = 2 * len(row.filled) <= max_width
        if not is_narrow or any(_is_full_name(cell) or "@" in cell for cell in row.cells):
            return index
    return 0


def split_titles(rows: Sequence[Row]) -> tuple[Sequence[Row], Sequence[Row]]:
    """Return the titles above a list without headings, and its other rows."""
    count = _count_titles(rows)
    return rows[:count], rows[count:]


def numbered_header(rows: Sequence[Row]) -> Row:
    """Return headings for a list without any. Further cells than its first rows have are errors."""
    width = max(len(row.cells) for row in rows[:MAX_HEADER_ROW])
    return Row(0, [column_name(place) for place in range(width)])


def column_name(place: int) -> str:
    """Return the name of a column that has no heading."""
    return f"column {place + 1}"


def with_unique_headings(header: Row) -> Row:
    """Return a header in which each empty or repeated heading is replaced by `column_name`."""
    titles = [
        title if find_column(header, title) == place else column_name(place)
        for place, title in enumerate(header.cells)
    ]
    return Row(header.line, titles)


def as_column_names(heading: str, first: Row) -> str:
    """Return a typed heading with `column 1` for each part that quotes the first member's cell."""
    parts = [heading] if heading in first.cells else heading.split("+")
    names = list[str]()
    for part in parts:
        place = find_column(first, part)
        names.append(part if place is None else column_name(place))
    return "+".join(names)


def guess_fields(rows: Sequence[Row]) -> Columns:
    """Return the likely columns of names and addresses, to propose for a list without headings."""
    fields = Columns()
    for place, cells in _different_cells(rows[:_SAMPLE_ROWS]):
        if holds_for_most(lambda cell: contains_email(cell) and " <" not in cell, cells):
            fields.setdefault("email", [place])
        elif holds_for_most(lambda cell: " <" in cell or not _DATA.search(cell), cells):
            if "name" not in fields:
                fields["name"] = [place]
            elif fields["name"] == [place - 1] and _are_single_words(rows, place - 1):
                fields["name"].append(place)
    return fields


def _different_cells(rows: Sequence[Row]) -> Iterator[tuple[int, list[str]]]:
    """Yield the place and the filled cells of each column in which most of them differ."""
    for place in range(max(len(row.cells) for row in rows)):
        cells = _filled_cells(rows, place)
        if 2 * len(set(cells)) > len(cells):
            yield place, cells


def _are_single_words(rows: Sequence[Row], place: int) -> bool:
    return holds_for_most(lambda cell: " " not in cell, _filled_cells(rows[:_SAMPLE_ROWS], place))
