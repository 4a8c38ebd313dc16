"""Changes of boards and committees. Nobody can be replaced in one without a trace.

Rule 1. Each change leaves a row in the audit log, with its officer. The row is written before the
        store commits, so a failure may leave a row without its change, but never the reverse.
Rule 2. A member who is no longer in a committee is mailed: after being taken out, after its
        deletion, and after their removal from the member list.
Rule 3. The store notes each member's address. If the address on the member list changes, a mail
        goes to the noted one. So an officer cannot hide a removal by changing the address first.

`follow_member_list` finds removals and new addresses. It runs before each change and each decision,
and in a desk's background job.
"""

import secrets
import sqlite3
from collections import defaultdict
from collections.abc import Callable, Collection, Sequence
from functools import partial
from typing import NamedTuple

from quorate_client.errors import local_error
from quorate_common import sample_members
from quorate_counting.display import visible
from quorate_office.mail.committee_notices import Notice, post_notices
from quorate_office.mail.deliveries import SingleKind
from quorate_office.roll.directory import Member
from quorate_office.roll.member_sets import MemberSets, log_action
from quorate_office.store.locks import retrying
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.folding import fold

MAX_SETS = 100
MAX_SET_MEMBERS = 1000
MAX_SET_NAME_CHARS = 60
_ID_BYTES = 8
_SEATS = """SELECT id, name, login, number, email FROM member_sets
    JOIN set_members ON member_set = id LEFT JOIN set_addresses USING (login)"""


class _Seat(NamedTuple):
    """One member of one set. `address` is the noted one; None for a set of an earlier release."""

    set_id: str
    set_name: str
    login: str
    number: int
    address: str | None


class _Row(NamedTuple):
    """The fields of the action "committee"; see `quorate_record.action_types.ChangeCommittee`."""

    change: str
    committee: str
    members: Sequence[int] = ()
    former: str = ""


_Change = Callable[[sqlite3.Connection], _Row | None]
"""Changes the store, and returns its row for the audit log; None if nothing has changed."""


class Committees(MemberSets):
    """Changes the sets of a member list. Everything raises LocalError, and is safe to repeat."""

    def create(self, name: str) -> str:
        """Make an empty set, unless one has this name. Returns the set's id."""
        name = _checked_name(name)

        def insert(database: sqlite3.Connection) -> _Row | None:
            if self._id_of(name):
                return None
            [(count,)] = database.execute("SELECT count(*) FROM member_sets")
            if count >= MAX_SETS:
                problem = f"there can be at most {MAX_SETS} committees; delete one first"
                raise local_error(problem, code="sets-too-many", most=MAX_SETS)
            row = (secrets.token_hex(_ID_BYTES), name)
            database.execute("INSERT INTO member_sets VALUES (?, ?)", row)
            return _Row("create", name)

        self._change(insert)
        return self._id_of(name)

    def rename(self, set_id: str, name: str) -> None:
        """Give a set another name."""
        name = _checked_name(name)

        def update(database: sqlite3.Connection) -> _Row | None:
            if self._id_of(name) not in {"", set_id}:
                problem = f"there is a committee named {name} already; choose another name"
                raise local_error(problem, code="set-name-taken", name=name)
            former = self._name(set_id)
            database.execute("UPDATE member_sets SET name = ? WHERE id = ?", (name, set_id))
            return None if name == former else _Row("rename", name, former=former)

        self._change(update)

    def delete(self, set_id: str) -> None:
        """Delete a set. Elections that took their voters from it keep them."""

        def delete_rows(database: sqlite3.Connection) -> _Row | None:
            self._unseat(database, self._seats(set_id))
            sql = "DELETE FROM member_sets WHERE id = ? RETURNING name"
            deleted = database.execute(sql, (set_id,)).fetchall()
            return _Row("delete", deleted[0][0]) if deleted else None

        self.follow_member_list()
        self._change(delete_rows)

    def add(self, set_id: str, logins: Collection[str]) -> None:
        """Add members by their login ids. If one of them cannot be added, none is."""
        members = [self._joiner(login) for login in dict.fromkeys(logins)]

        def insert(database: sqlite3.Connection) -> _Row | None:
            name = self._name(set_id)  # another desk may have deleted the set
            present = {seat.login for seat in self._seats(set_id)}
            joiners = [member for member in members if member.login_id not in present]
            if len(present) + len(joiners) > MAX_SET_MEMBERS:
                problem = f"a committee has at most {MAX_SET_MEMBERS} members; use a group for more"
                raise local_error(problem, code="set-too-large", most=MAX_SET_MEMBERS)
            for member in joiners:
                row = (set_id, member.login_id, member.number)
                database.execute("INSERT INTO set_members VALUES (?, ?, ?)", row)
                _note_address(database, member)
            return _Row("add", name, [member.number for member in joiners]) if joiners else None

        self.follow_member_list()
        self._change(insert)

    def remove(self, set_id: str, login: str) -> None:
        """Take a member out of a set."""
        self.follow_member_list()
        self._change(partial(self._take_out, set_id, {login}, "remove"))

    def follow_member_list(self) -> None:
        """Apply rules 2 and 3 to the changes of the member list. Usually it only reads."""
        seats = self._seats()
        members = self._directory.by_numbers(seat.number for seat in seats)
        departed = defaultdict[str, set[str]](set)
        moved = list[Member]()
        for seat in seats:
            member = members.get(seat.number)
            if member is None:
                departed[seat.set_id].add(seat.login)
            elif member.email != seat.address:
                moved.append(member)
        for set_id, logins in departed.items():
            self._change(partial(self._take_out, set_id, logins, "leave"))
        if moved:
            self._change(partial(self._follow_addresses, moved))

    def _follow_addresses(self, members: Collection[Member], database: sqlite3.Connection) -> None:
        # Another desk may have done this since the members were compared.
        seats = {seat.login: seat for seat in self._seats()}
        for member in members:
            seat = seats.pop(member.login_id, None)
            if seat is None:
                continue
            if seat.address and seat.address != member.email:
                notice = Notice(seat.login, member.display_name, seat.address, seat.set_name)
                post_notices(self._store, SingleKind.COMMITTEE_ADDRESS, [notice])
            _note_address(database, member)

    def _take_out(
        self, set_id: str, logins: Collection[str], change: str, database: sqlite3.Connection
    ) -> _Row | None:
        seats = [seat for seat in self._seats(set_id) if seat.login in logins]
        if not seats:
            return None
        self._unseat(database, seats)
        return _Row(change, seats[0].set_name, [seat.number for seat in seats])

    def _unseat(self, database: sqlite3.Connection, seats: Sequence[_Seat]) -> None:
        """Delete these seats, and queue the mail to their members (rule 2)."""
        notices = list[Notice]()
        for seat in seats:
            # The code list still has a member who has left the member list.
            letter = self._directory.codes.rows.get(seat.login)
            name = seat.login if letter is None else letter.display_name
            address = seat.address or ("" if letter is None else letter.email)
            notices.append(Notice(seat.login, name, address, seat.set_name))
            sql = "DELETE FROM set_members WHERE member_set = ? AND login = ?"
            database.execute(sql, (seat.set_id, seat.login))
        database.execute(
            "DELETE FROM set_addresses WHERE login NOT IN (SELECT login FROM set_members)"
        )
        post_notices(self._store, SingleKind.COMMITTEE_LEFT, notices)

    def _seats(self, set_id: str | None = None) -> list[_Seat]:
        """Return the seats of one set, or of all."""
        rows = self._store.query(f"{_SEATS} WHERE ?1 IS NULL OR id = ?1", (set_id,))
        return [_Seat(*row) for row in rows]

    def _id_of(self, name: str) -> str:
        """Return the id of the set with this name, whatever its case and accents, or ""."""
        for set_id, stored_name in self._store.query("SELECT id, name FROM member_sets"):
            if fold(stored_name) == fold(name):
                return str(set_id)
        return ""

    def _joiner(self, login: str) -> Member:
        member = self._directory.get(login)
        if member is None or not _may_join(member):
            problem = f"{login} is not on the member list; add them there first"
            raise local_error(problem, code="set-member-unknown", name=login)
        return member

    def _change(self, change: _Change) -> None:
        action_id = secrets.token_bytes(ID_BYTES)  # a repeated transaction leaves one row
        retrying(partial(self._in_transaction, change, action_id))

    def _in_transaction(self, change: _Change, action_id: bytes) -> None:
        self._store.migrate()
        if not self._store.is_on_disk:
            raise local_error("import the member list first", code="set-without-list")
        with self._store.transaction() as database:
            row = change(database)
            if row is not None:  # rule 1
                fields = {field: value for field, value in row._asdict().items() if value}
                log_action(self._directory, "committee", fields, action_id)


def _note_address(database: sqlite3.Connection, member: Member) -> None:
    database.execute("REPLACE INTO set_addresses VALUES (?, ?)", (member.login_id, member.email))


def _may_join(member: Member) -> bool:
    """Return whether a member can be in a set: they are on the signed roll, and no sample."""
    return bool(member.number) and member.group != sample_members.GROUP


def _checked_name(typed: str) -> str:
    name = " ".join(typed.split())
    if len(name) > MAX_SET_NAME_CHARS or visible(name) != name:
        problem = f"enter one line of text, with at most {MAX_SET_NAME_CHARS} characters"
        raise local_error(problem, code="setting-not-a-line", most=MAX_SET_NAME_CHARS)
    if not fold(name):
        problem = "enter a name for the committee, such as Board"
        raise local_error(problem, code="set-name-missing")
    return name
