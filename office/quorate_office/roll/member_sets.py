"""Named sets of members, such as a board. An election can take its voters from one.

Rule 1. A set is no group. A member can be in several, and imports change none.
Rule 2. A set has its members by roll number, which a new name or group does not change. A removed
        member's number is never used again. So they leave every set, and stay out if they return.
"""

import secrets
import sqlite3
from collections.abc import Callable, Collection, Sequence
from functools import partial
from typing import NamedTuple

from quorate_client.errors import local_error
from quorate_common import sample_members
from quorate_counting.display import visible
from quorate_office.roll.directory import Directory, Member
from quorate_office.store.locks import retrying
from quorate_proto.signing.folding import fold

MAX_SETS = 100
MAX_SET_MEMBERS = 1000
MAX_SET_NAME_CHARS = 60
_ID_BYTES = 8


class MemberSet(NamedTuple):
    """A set, with those who are in it now, by display name."""

    id: str
    name: str
    members: Sequence[Member]


class MemberSets:
    """The sets of one member list. Everything raises LocalError, and is safe to repeat."""

    def __init__(self, directory: Directory) -> None:
        self._directory = directory
        self._store = directory.store

    def all(self) -> list[MemberSet]:
        """Return the sets, by name."""
        rows = self._store.query("SELECT id, name FROM member_sets")
        member_sets = [MemberSet(set_id, name, self._members(set_id)) for set_id, name in rows]
        return sorted(member_sets, key=lambda member_set: fold(member_set.name))

    def get(self, set_id: str) -> MemberSet:
        """Return one set."""
        return MemberSet(set_id, self._name(set_id), self._members(set_id))

    def create(self, name: str) -> str:
        """Make an empty set, unless one has this name. Returns the set's id."""
        name = _checked_name(name)

        def insert(database: sqlite3.Connection) -> None:
            if self._id_of(name):
                return
            [(count,)] = database.execute("SELECT count(*) FROM member_sets")
            if count >= MAX_SETS:
                problem = f"there can be at most {MAX_SETS} sets; delete one first"
                raise local_error(problem, code="sets-too-many", most=MAX_SETS)
            row = (secrets.token_hex(_ID_BYTES), name)
            database.execute("INSERT INTO member_sets VALUES (?, ?)", row)

        self._change(insert)
        return self._id_of(name)

    def rename(self, set_id: str, name: str) -> None:
        """Give a set another name."""
        name = _checked_name(name)

        def update(database: sqlite3.Connection) -> None:
            if self._id_of(name) not in {"", set_id}:
                problem = f"there is a set named {name} already; choose another name"
                raise local_error(problem, code="set-name-taken", name=name)
            database.execute("UPDATE member_sets SET name = ? WHERE id = ?", (name, set_id))

        self._change(update)

    def delete(self, set_id: str) -> None:
        """Delete a set. Elections that took their voters from it keep them."""

        def delete_rows(database: sqlite3.Connection) -> None:
            database.execute("DELETE FROM set_members WHERE member_set = ?", (set_id,))
            database.execute("DELETE FROM member_sets WHERE id = ?", (set_id,))

        self._change(delete_rows)

    def add(self, set_id: str, logins: Collection[str]) -> None:
        """Add members by their login ids. If one of them cannot be added, none is."""
        rows = [(set_id, login, self._number_of(login)) for login in logins]

        def insert(database: sqlite3.Connection) -> None:
            self._name(set_id)  # another desk may have deleted the set
            present = {member.login_id for member in self._members(set_id)}
            if len(present.union(logins)) > MAX_SET_MEMBERS:
                problem = f"a set has at most {MAX_SET_MEMBERS} members; use a group for more"
                raise local_error(problem, code="set-too-large", most=MAX_SET_MEMBERS)
            database.executemany("REPLACE INTO set_members VALUES (?, ?, ?)", rows)

        self._change(insert)

    def remove(self, set_id: str, login: str) -> None:
        """Take a member out of a set."""
        delete = "DELETE FROM set_members WHERE member_set = ? AND login = ?"
        self._change(lambda database: database.execute(delete, (set_id, login)))

    def _name(self, set_id: str) -> str:
        rows = self._store.query("SELECT name FROM member_sets WHERE id = ?", (set_id,))
        if not rows:
            raise local_error("this set does not exist; choose another one", code="set-unknown")
        return str(rows[0][0])

    def _id_of(self, name: str) -> str:
        """Return the id of the set with this name, whatever its case and accents, or ""."""
        for set_id, stored_name in self._store.query("SELECT id, name FROM member_sets"):
            if fold(stored_name) == fold(name):
                return str(set_id)
        return ""

    def _members(self, set_id: str) -> list[Member]:
        rows = self._store.query("SELECT number FROM set_members WHERE member_set = ?", (set_id,))
        members = self._directory.by_numbers(number for (number,) in rows).values()
        return sorted(members, key=lambda member: (fold(member.display_name), member.login_id))

    def _number_of(self, login: str) -> int:
        member = self._directory.get(login)
        if member is None or not _may_join(member):
            problem = f"{login} is not on the member list; add them there first"
            raise local_error(problem, code="set-member-unknown", name=login)
        return member.number

    def _change(self, change: Callable[[sqlite3.Connection], object]) -> None:
        retrying(partial(self._in_transaction, change))

    def _in_transaction(self, change: Callable[[sqlite3.Connection], object]) -> None:
        self._store.migrate()
        if not self._store.is_on_disk:
            raise local_error("import the member list first", code="set-without-list")
        with self._store.transaction() as database:
            change(database)


def _may_join(member: Member) -> bool:
    """Return whether a member can be in a set: they are on the signed roll, and no sample."""
    return bool(member.number) and member.group != sample_members.GROUP


def _checked_name(typed: str) -> str:
    name = " ".join(typed.split())
    if len(name) > MAX_SET_NAME_CHARS or visible(name) != name:
        problem = f"enter one line of text, with at most {MAX_SET_NAME_CHARS} characters"
        raise local_error(problem, code="setting-not-a-line", most=MAX_SET_NAME_CHARS)
    if not fold(name):
        raise local_error("enter a name for the set, such as Board", code="set-name-missing")
    return name
