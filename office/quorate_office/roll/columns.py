"""Finds the header of a member list, and the column of each field.

Headings are compared by their letters and digits alone, so `First_Name` is `first name`. Where
they leave a doubt, the cells below them decide.

Scripts rely on what an import reads unasked, so that comes only from the vocabulary's frozen table
`import`. `suggestions.py` offers the columns that have other headings.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import takewhile
from pathlib import Path

from quorate_client import LocalError
from quorate_common.messages import Message
from quorate_counting.formats.table import MAX_HEADER_ROW, Row, fold, heading_key, plain_digits
from quorate_counting.vocabulary import ExactHeadings, ExactWords, Headings, in_order
from quorate_office.roll.shares.notation import is_share
from quorate_office.roll.similarity import first_name
from quorate_proto.signing.confusables import name_key

_FURTHER_WEIGHTS = in_order("import.guessed_weight")
_FURTHER_EMAILS = in_order("import.guessed_email")
"""Version 0.3 ignored these headings, so reading them counts as a guess."""
FIELDS: Mapping[str, Sequence[str]] = {
    "name": in_order("import.name"),
    "first name": in_order("import.first_name"),
    "last name": in_order("import.last_name"),
    "group": in_order("import.group"),
    "weight": (*in_order("import.weight"), *_FURTHER_WEIGHTS),
    "email": (*in_order("import.email"), *_FURTHER_EMAILS),
    "member number": in_order("import.member_number"),
    "key": ("key", "key file"),
    "login key": ("login key",),
    "ballot key": ("ballot key",),
    "roll number": ("roll number",),
    "language": (),  # only the officer can map it
}
"""The accepted headings of each field, the preferred one first."""
ACCOUNT = "account"
"""A further field, whose column `roll.accounts` finds after all others."""
NAME_PARTS = ("first name", "last name")
_NAME_OR_NUMBER = ExactHeadings("<import.name_or_number>")
_MAYBE_OTHER_NAME = ExactHeadings("<import.name_or_number>|<import.maybe_other_name>")
"""Headings that yield to a first and a last name, unless their cells have these."""
_MAYBE_ROW_NUMBER = ExactHeadings("<import.maybe_row_number>")
_USER_NAME = re.compile("[a-z0-9._]+")
_REQUIRED = ExactWords(r"\(<import.required>\)")
_ANY_OF_SEVERAL = frozenset({"email", "member number"})
"""Fields for which the first of two columns with one heading will do."""
_SAMPLE_ROWS = 200
_SPARSEST = 4
"""A column with an address in fewer than one of so many rows is taken for remarks."""
_ALSO_VALUES = ExactHeadings("<import.name_or_number>|<import.also_values>")
"""Headings that a member's row may have too, under Status, Paid or Delivery."""
_ADDRESS = re.compile(r"[^\s@]@[\w-]+\.\w")
_NUMBER = re.compile(r"(?!(?:19|20)[0-9]{2}$)[0-9]+")  # a year can be a heading
_DATE = re.compile(r"[0-9]{4}-[0-9]{2}-[0-9]{2}|[0-9]{1,2}([-./])[0-9]{1,2}\1[0-9]{2}")
_OF_ANOTHER_PERSON = ExactHeadings("<import.of_another_person>")
_OWN_ADDRESS = ExactHeadings("(?:<import.own_address>|[0-9]){1,8}")
"""Headings whose every word leaves the addresses below them the members' own."""
_VOTES = "<import.before_votes>?<import.votes><import.after_votes>?|<import.voting_power>"
_WEIGHT = ExactHeadings(_VOTES)
"""Headings that mean a weight if whole numbers stand below them."""
_SHARES = ExactHeadings(f"(?:{_VOTES}|<import.shares>)(?:in)?(?:<import.percent>|[0-9]*)")
_MAYBE_WEIGHT = Headings("<member_headings.maybe_weight>")
_NO_WEIGHT = Headings("<member_headings.no_weight>")
_HEADINGS_0_2 = (
    in_order("import.name_0_2"),
    in_order("import.first_name_0_2"),
    in_order("import.last_name_0_2"),
)
"""Version 0.2's headings of the name and its halves. It took the first, whatever the cells had."""

Columns = dict[str, list[int]]
"""The columns of each field. Several are joined with a space."""


class HeaderError(LocalError):
    """The columns cannot be identified. `titles` is the row that looks most like a header."""

    def __init__(self, message: str, titles: Sequence[str]) -> None:
        super().__init__(message)
        self.titles = titles


def find_columns(rows: Sequence[Row], path: Path, named: Mapping[str, str]) -> tuple[int, Columns]:
    """Return the index of the header, and each field's columns. Raises LocalError.

    `named` has headings by field. "First+Last" joins two columns, and "" means no column.
    """
    named = {field: title for field, title in named.items() if field != ACCOUNT}
    if unknown := sorted(named.keys() - FIELDS.keys()):
        fields = ", ".join((*FIELDS, ACCOUNT))
        raise LocalError(f"--map: there is no field {unknown[0]!r}; there are {fields}")
    head = rows[:MAX_HEADER_ROW]
    found = [(at, _match(row, named)) for at, row in enumerate(head)]
    usable = [(at, each) for at, each in found if _has_names(each) and not _missing(named, each)]
    if not named.get("name"):
        usable = [(at, each) for at, each in usable if not _is_member_row(rows, at, each)]
    if not usable:
        raise _header_error(rows[guess_header(rows) or 0] if rows else None, path, named)
    header, columns = max(usable, key=lambda each: len(each[1]))  # a title may say "Name: ..."
    _check_unique(rows[header], columns, path)
    if not named.get("name"):
        _settle_name(rows[header:], columns, path)
    weight = () if "weight" in named else columns.get("weight", ())
    if re.search("[%?]", rows[header].text(weight)) and not _are_weights(
        row.text(weight) for row in rows[header + 1 :]
    ):
        del columns["weight"]  # `Shares (%)` with fractions, or `Votes?` with yes and no
    for half in NAME_PARTS:
        columns.pop(half, None)
    return header, columns


def guess_header(rows: Sequence[Row]) -> int | None:
    """Return the row that looks most like unknown headings, or None if the list has none."""
    widths = [len(row.filled) for row in rows[:MAX_HEADER_ROW]]
    wide = [at for at, width in enumerate(widths) if 2 * width > max(widths)]
    above = takewhile(lambda at: not _has_data(rows[at]), wide)
    widest = widths.index(max(widths))
    return max(above, key=widths.__getitem__, default=None if _has_data(rows[widest]) else widest)


def _has_data(row: Row) -> bool:
    return any(_ADDRESS.search(cell) or _NUMBER.fullmatch(cell) for cell in row.cells)


def _is_member_row(rows: Sequence[Row], at: int, columns: Columns) -> bool:
    """Return whether a row only looks like a header, as `Ann Lee, Member, No` does."""
    row = rows[at]
    name = columns.get("name", ())
    if not name or any(
        heading_key(row.text(each)) not in _ALSO_VALUES for each in columns.values()
    ):
        return False
    below = [each for each in rows[at + 1 : at + _SAMPLE_ROWS] if each.cells != row.cells]
    cells = [each.text(name) for each in below]
    if row.text(name) in cells or any(map(_ADDRESS.search, row.cells)):
        return True
    for field, fits in (("email", _ADDRESS.search), ("member number", _NUMBER.fullmatch)):
        if 2 * sum(bool(fits(each.text(columns.get(field, ())))) for each in below) > len(below):
            return False
    above = [each for each in rows[:at] if len(each.filled) >= max(2, len(row.filled))]
    if has_header(above, {}):
        return True
    if 2 * len({cell for cell in cells if cell and not cell.isalpha()}) > len(cells):
        return False  # different full names or numbers
    before = Row(row.line, row.cells[: name[0]])  # a member's name comes before their status
    has_names = all(" " in each.text([0]) for each in (before, *below))
    return has_names or (bool(before.filled) and (bool(above) or _has_data(row)))


def find_by_content(
    header: Row, rows: Sequence[Row], columns: Columns, named: Mapping[str, str]
) -> Columns:
    """Return columns of addresses and weights, for fields that no known heading has given."""
    found = Columns()
    for place in _address_columns(header, rows, columns):
        is_own = _OWN_ADDRESS.fullmatch(heading_key(header.cells[place]))
        if is_own or _has_own_names(rows, columns.get("name", ()), place):
            found.setdefault("email", [place])
    for place, key, cells in _unused(header, rows, columns):
        if _WEIGHT.fullmatch(key) and _are_weights(cells):
            found.setdefault("weight", [place])
    return {field: at for field, at in found.items() if field not in columns and field not in named}


def unclear_addresses(header: Row, rows: Sequence[Row], columns: Columns) -> str:
    """Return the heading of a list's only addresses, if they may be other people's."""
    places = () if "email" in columns else _address_columns(header, rows, columns)
    return next((header.cells[place] for place in places), "")


def _address_columns(header: Row, rows: Sequence[Row], columns: Columns) -> Iterator[int]:
    """Yield the unused columns of addresses, except those that plainly are not the members'."""
    for place, key, cells in _unused(header, rows, columns):
        has_addresses = 2 * sum(bool(_ADDRESS.search(cell)) for cell in cells) > len(cells)
        may_be_own = 2 * len(set(cells)) > len(cells) and not _OF_ANOTHER_PERSON.search(key)
        is_filled = "mail" in key or _SPARSEST * len(cells) >= min(len(rows), _SAMPLE_ROWS)
        if has_addresses and may_be_own and is_filled:
            yield place


def _has_own_names(rows: Sequence[Row], name: Sequence[int], place: int) -> bool:
    """Return whether most addresses have their row's first name. Relatives share the last one."""
    filled = [row for row in rows[:_SAMPLE_ROWS] if row.text([place])]
    found = sum(
        (first_name(row.text(name)) or name_key(row.text(name)) or " ")
        in map(name_key, re.split(r"[\W\d_]+", row.text([place]).partition("@")[0]))
        for row in filled
    )
    return 2 * found > len(filled)


def is_guess(field: str, title: str) -> bool:
    """Return whether a heading leaves open that its column has addresses, weights or accounts."""
    if field not in {"email", "weight"}:
        return field == ACCOUNT
    plain = set(FIELDS[field]).difference(_FURTHER_EMAILS, _FURTHER_WEIGHTS)
    return heading_key(_REQUIRED.pattern.sub("", title)) not in map(heading_key, plain)


def find_shares(header: Row, rows: Sequence[Row], columns: Columns, *, whole_too: bool) -> Columns:
    """Return a column of shares that no known heading has given, as the field `weight`."""
    for place, key, cells in () if "weight" in columns else _unused(header, rows, columns):
        has_shares = 2 * sum(map(is_share, cells)) > len(cells)
        if _SHARES.fullmatch(key) and has_shares and (whole_too or not _are_weights(cells)):
            return {"weight": [place]}
    return {}


def _are_weights(cells: Iterable[str]) -> bool:
    return all(re.fullmatch("[1-9][0-9]{0,5}", plain_digits(cell)) for cell in cells if cell)


def possible_weights(header: Row, rows: Sequence[Row], columns: Columns) -> Iterator[str]:
    """Yield the headings of unused columns that may be weights, unlike `Voter ID`."""
    for place, key, cells in _unused(header, rows, columns):
        if not _MAYBE_WEIGHT.search(key) or _NO_WEIGHT.search(key):
            continue
        amounts = [cell for cell in cells if cell[0].isdecimal() and not _DATE.match(cell)]
        if 2 * len(amounts) > len(cells):
            yield header.cells[place]


def _unused(
    header: Row, rows: Sequence[Row], columns: Columns
) -> Iterator[tuple[int, str, list[str]]]:
    """Yield each unused column that has a heading, with its key and a sample of filled cells."""
    used = {place for places in columns.values() for place in places}
    for place, title in enumerate(header.cells):
        cells = [cell for row in rows[:_SAMPLE_ROWS] if (cell := row.text([place]))]
        if title and cells and place not in used:
            yield place, heading_key(title), cells


def former_name_columns(header: Row, current: Sequence[int]) -> list[list[int]]:
    """Return other columns from which an earlier release may have read the names."""
    titles = [fold(re.sub("[-_]", " ", cell)) for cell in header.cells]
    name, first, last = (
        [titles.index(each) for each in known if each in titles][:1] for known in _HEADINGS_0_2
    )
    if first and last:
        return [name or first + last]
    joined = first + name + last
    return [name, joined] if name and joined != list(current) else []


def has_header(rows: Sequence[Row], named: Mapping[str, str]) -> bool:
    """Return whether a table has a column of names."""
    return any(_has_names(_match(row, named)) for row in rows[:MAX_HEADER_ROW])


def find_column(header: Row, title: str) -> int | None:
    """Return the column with the heading that a user typed."""
    for same in (fold, heading_key):
        if (wanted := same(title)) and wanted in (titles := list(map(same, header.cells))):
            return titles.index(wanted)
    return None


def _match(row: Row, named: Mapping[str, str]) -> Columns:
    keys = [heading_key(_REQUIRED.pattern.sub("", cell)) for cell in row.cells]
    columns = Columns()
    for field, text in named.items():
        if field == ACCOUNT:
            continue
        whole = find_column(row, text) if "+" not in text or text in row.cells else None
        places = [find_column(row, part) for part in text.split("+")] if whole is None else [whole]
        if None not in places:
            columns[field] = [place for place in places if place is not None]
    taken = {place for field in columns.keys() - {"name", "language"} for place in columns[field]}
    for field in FIELDS.keys() - named.keys():
        places = [keys.index(key) for key in map(heading_key, FIELDS[field]) if key in keys]
        if free := [place for place in places if place not in taken]:
            columns[field] = free[:1]
    return {field: columns[field] for field in FIELDS if field in columns}


def _missing(named: Mapping[str, str], columns: Columns) -> list[str]:
    return sorted(field for field, title in named.items() if title and field not in columns)


def _has_names(columns: Columns) -> bool:
    return "name" in columns or all(half in columns for half in NAME_PARTS)


def _header_error(row: Row | None, path: Path, named: Mapping[str, str]) -> HeaderError:
    titles = row.filled if row else []
    has = ", ".join(map(repr, titles)) or "nothing"
    if row and (missing := _missing(named, _match(row, named))):
        wrong = f"--map: there is no column {named[missing[0]]!r}; line {row.line} has {has}"
        return HeaderError(f"{path}: {wrong}", titles)
    return HeaderError(
        f"{path}: no column has the names: a line must say what the columns are, and line "
        f"{row.line if row else 1} has {has}; say which one by --map name=COLUMN",
        titles,
    )


def _check_unique(header: Row, columns: Columns, path: Path) -> None:
    titles = list(map(fold, header.cells))
    for field, places in columns.items():
        twice = [titles[place] for place in places if titles.count(titles[place]) > 1]
        if twice and field not in _ANY_OF_SEVERAL:
            raise LocalError(
                Message(
                    f"{path}: line {header.line}: two columns are named {twice[0]!r}",
                    code="csv-duplicate-column",
                    title=twice[0],
                )
            )


def _settle_name(rows: Sequence[Row], columns: Columns, path: Path) -> None:
    """Choose the columns that form the name, where the headings alone do not say."""
    header = rows[0]
    sample = rows[1 : _SAMPLE_ROWS + 1]
    halves = [place for half in NAME_PARTS for place in columns.get(half, ())]
    vague = [at for at, cell in enumerate(header.cells) if heading_key(cell) in _NAME_OR_NUMBER]
    has_halves = len(halves) == len(NAME_PARTS)
    name = columns.get("name", [])
    numbers = [at for at in vague + name if are_numbers([row.text([at]) for row in sample])]
    if has_halves and name and name[0] not in numbers:
        is_contact = heading_key(header.text(name)) == "contactname"  # often a relative
        agrees = _has_part(sample, name, halves[:1] if is_contact else halves[-1:])
        if not agrees and not _names_each_row(header, sample, name):
            _require_vague_heading(header, name, halves, path)
            columns["name"] = halves
    elif has_halves:
        columns["name"] = halves
    elif len(halves) == 1 and name[0] not in numbers:
        columns["name"] = _name_beside_half(rows, columns, path)
    if others := [at for at in numbers if at not in columns["name"]]:
        known = columns.get("member number", ())
        if not known or heading_key(header.text(known)) in _MAYBE_ROW_NUMBER:
            columns["member number"] = others[:1]


def _names_each_row(header: Row, rows: Sequence[Row], name: Sequence[int]) -> bool:
    """Return whether `Name` differs in every row, as with firms beside their contact persons."""
    is_definite = heading_key(header.text(name)) not in _MAYBE_OTHER_NAME
    return is_definite and len({row.text(name) for row in rows}) == len(rows) > 1


def _has_part(rows: Sequence[Row], name: Sequence[int], half: Sequence[int]) -> bool:
    """Return whether a first or last name is part of the name, in at least half of the rows."""
    pairs = [(fold(row.text(name)), fold(row.text(half))) for row in rows]
    found = [
        part in whole and (not _USER_NAME.fullmatch(whole) or part == whole)
        for whole, part in pairs
        if part
    ]
    return 2 * sum(found) >= len(found)


def _require_vague_heading(
    header: Row, name: Sequence[int], halves: Sequence[int], path: Path
) -> None:
    """Raise LocalError if a column `Name` contradicts the first and last names."""
    title = header.text(name)
    both = "+".join(header.cells[half] for half in halves)
    if heading_key(title) not in _MAYBE_OTHER_NAME:
        raise LocalError(
            Message(
                f"{path}: {title!r} and {both!r} have different names; choose with --map "
                f"'name={title}' or --map 'name={both}'",
                code="csv-two-names",
                column=title,
                both=both,
            )
        )


def are_numbers(cells: Sequence[str]) -> bool:
    """Return whether most cells look like `1001` or `M-17`."""
    filled = [cell for cell in cells if cell]
    numbers = [c for c in filled if re.fullmatch(r"(?:\S{0,4}|[A-Z]+[-/])[0-9][-0-9./ ]*", c)]
    return 2 * len(numbers) > len(filled)


def are_row_numbers(header: Row, rows: Sequence[Row], column: Sequence[int]) -> bool:
    """Return whether a column such as `No.` only counts the rows. Sorting changes such numbers."""
    if heading_key(header.text(column)) not in _MAYBE_ROW_NUMBER:
        return False
    return all(row.text(column).rstrip(".") == str(at) for at, row in enumerate(rows, 1))


def _name_beside_half(rows: Sequence[Row], columns: Columns, path: Path) -> list[int]:
    """Return the columns that form the name. Beside a first name, `name` may be the last name.

    The cells decide. Raises LocalError if some have full names and others do not.
    """
    header = rows[0]
    name = columns["name"]
    (other,) = (columns[half] for half in NAME_PARTS if half in columns)
    found = dict[bool, Row]()
    for row in rows[1:]:
        half, whole = (
            set(row.text(places).casefold().replace(",", " ").split()) for places in (other, name)
        )
        if half and whole and row.cells != header.cells:
            found.setdefault(half <= whole, row)
    parts = other + name if "first name" in columns else name + other
    if len(found) > 1:
        title = header.text(name)
        both = "+".join(header.cells[part] for part in parts)
        raise LocalError(
            Message(
                f"{path}: the column {title!r} has a full name on line {found[True].line} "
                f"and part of a name on line {found[False].line}; use --map "
                f"'name={title}' or --map 'name={both}'",
                code="csv-mixed-names",
                column=title,
                whole=found[True].line,
                part=found[False].line,
                both=both,
            )
        )
    return parts if False in found else name
