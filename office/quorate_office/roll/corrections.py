"""Names, addresses and member numbers that an officer has corrected by hand.

Rule 1. A member list that still has a replaced value is out of date, and the correction stays.
Rule 2. A list with any other value has been changed since. It applies, and ends the correction.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from quorate_office.roll.credentials import CodeList, Letter
from quorate_office.roll.csv_import import Entry, member_number_key
from quorate_office.roll.matching import Person
from quorate_office.roll.stored_codes import StoredCodes
from quorate_proto.signing.confusables import tidy

_KEYS: Mapping[str, Callable[[str], str]] = {
    "display_name": tidy,
    "email": str.lower,
    "member_number": member_number_key,
}
"""The fields, each with the form in which its values are compared."""

Replaced = Mapping[str, Mapping[str, Sequence[str]]]
"""The replaced values, by login id and field."""


class Correction(NamedTuple):
    """A `field` of a member that was corrected to `value`, while the file still has `in_file`."""

    login_id: str
    display_name: str
    field: str
    value: str
    in_file: str


def record_corrections(codes: StoredCodes, before: Letter, after: Letter) -> None:
    """Note the values that an edit replaces. Call it before the edit is saved."""
    with codes.store.transaction() as database:
        for field in _KEYS:
            if (former := getattr(before, field)) not in ("", getattr(after, field)):
                row = (codes.name, before.name, field, former)
                database.execute("REPLACE INTO corrections VALUES (?, ?, ?, ?)", row)


def replaced_values(letters: CodeList) -> Replaced:
    """Return the values that were replaced by hand."""
    found = dict[str, dict[str, list[str]]]()
    sql = "SELECT login, field, former FROM corrections WHERE list = ? ORDER BY rowid"
    for login, field, former in letters.store.query(sql, (letters.rows.name,)):
        found.setdefault(login, {}).setdefault(field, []).append(former)
    return found


def end_corrections(letters: CodeList, ended: Iterable[tuple[str, str]]) -> None:
    """Forget the corrections of these login ids and fields."""
    with letters.saving(), letters.store.transaction() as database:
        database.executemany(
            "DELETE FROM corrections WHERE list = ? AND login = ? AND field = ?",
            ((letters.rows.name, *each) for each in ended),
        )


def as_listed(
    people: Sequence[Person], entries: Sequence[Entry], replaced: Replaced
) -> Iterator[Person]:
    """Yield the people for matching: with a replaced value if the list has only that one."""
    fields = {field for each in replaced.values() for field in each}
    listed = {field: {_KEYS[field](getattr(each, field)) for each in entries} for field in fields}
    for person in people:
        known = person
        for field, formers in replaced.get(person.login_id, {}).items():
            values = (getattr(person, field), *formers)
            if found := [each for each in values if each and _KEYS[field](each) in listed[field]]:
                known = known._replace(**dict[str, Any]({field: found[0]}))
        yield known


def compare_corrections(
    line: Entry, entry: Entry, person: Person, replaced: Replaced
) -> tuple[list[Correction], list[str]]:
    """Return the corrections that a line would undo (rule 1), and the fields of those it ends.

    `line` is as in the file, and `entry` is what an import makes of it.
    """
    undone = list[Correction]()
    ended = list[str]()
    for field, formers in replaced.get(person.login_id, {}).items():
        key = _KEYS[field]
        value = getattr(person, field)
        given = getattr(line, field)
        if key(given) in map(key, formers):
            if key(getattr(entry, field)) != key(value):
                undone.append(Correction(person.login_id, person.display_name, field, value, given))
        elif given and not line.number:  # an export of the roll says nothing of the member list
            ended.append(field)
    return undone, ended


def with_corrections(entry: Entry, corrections: Iterable[Correction]) -> Entry:
    """Return a plan's entry with the corrected values."""
    for each in corrections:
        if each.field == "display_name":
            entry = entry._replace(name=each.value).with_login_id(entry.name)
        elif each.field == "email":
            entry = entry._replace(email=each.value)
        else:
            entry = entry._replace(member_number=each.value)
    return entry
