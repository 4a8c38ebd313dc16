"""The address book of an election or a meeting that has an electorate.

Its voters are the electorate's entries, whatever has become of them on the roll. Their codes are
derived when a mail is written. The store keeps only their login ids, as a mark (see `marks`).
"""

import json
import time
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from quorate_client import Client, LocalError, NotDone
from quorate_common.messages import Message
from quorate_counting.definition import ELECTION_CODES
from quorate_office.letters.mailing import LetterElection, reasons_for
from quorate_office.letters.recipients import AddressBook, Only
from quorate_office.roll.credentials import CodeList, Letter
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.electorates.upkeep import replace_misdirected
from quorate_office.roll.roll_copy import PAGE_SIZE, in_pages
from quorate_proto.signing.electorate import GUEST, OWN_KEYS

LOOK_EVERY_S = 0.05
"""A sender asks for replaced codes before each mail, unless it has asked that recently."""
_LOOK_AGAIN_S = 60  # after no node has answered
_MAX_FOLLOWED_ROWS = 50
_SUBJECT = "electorate"
_ENTRIES = """FROM mail_marked e LEFT JOIN members m ON m.login = e.login AND m.list = :list
    WHERE mark = :mark AND (:is_derived OR code_state NOT IN ('unlisted', 'replaced'))"""
_MISSING = Message(
    "not among this election's voters; `quorate election admit` adds them",
    code="letter-voter-missing",
)


def address_book(client: Client, codes: CodeList, election: LetterElection | None) -> AddressBook:
    """Return the voters of an election or a meeting, or without one all. Raises QuorateError.

    A meeting's electorate is first brought in step with the roll. No misdirected code is sent.
    """
    if election is None or not election.codes:
        return AddressBook(client, codes, election)
    if (electorate := Electorate.of(client, codes, election.name)) is None:
        raise LocalError(f"{election.name}: its list of voters is deleted, so nobody is written to")
    if electorate.is_meeting:
        electorate.sync()
    replace_misdirected(client, codes, [electorate])
    return _ElectorateBook(client, codes, election, electorate)


class _ElectorateBook(AddressBook):
    def __init__(
        self, client: Client, codes: CodeList, election: LetterElection, electorate: Electorate
    ) -> None:
        super().__init__(client, codes, election)
        self._electorate, self._is_derived = electorate, electorate.kind == ELECTION_CODES
        self._rows = client.get_roll_head(electorate=electorate.id).rows
        self._look_at, self._changed = 0.0, set[int]()
        self._lacking = set[str]()  # entries whose lasting code this folder does not have

    def letters(self, only: Only = None) -> list[Letter]:
        found = self._electorate.letters(only)
        codeless = self._electorate.entries(each.name for each in found if not each.code)
        self._lacking.update(each.name for each in codeless if each.group != OWN_KEYS)
        return [each for each in found if each.code or each.name not in self._lacking]

    def is_current(self, letter: Letter) -> bool:
        if time.monotonic() >= self._look_at:
            self._look()
        sql = "SELECT email FROM codes WHERE login = ? AND list = ?"
        [(email,)] = self.store.query(sql, (letter.name, self.directory.list)) or [("",)]
        return email == letter.email and letter.number not in self._changed

    def _look(self) -> None:
        """Note the entries that have changed since this book was made."""
        try:
            rows = self._client.get_roll_log(after=self._rows, electorate=self._electorate.id)
        except NotDone:  # then nobody can replace a code either
            self._look_at = time.monotonic() + _LOOK_AGAIN_S
            return
        self._changed.update(change["number"] for change in _changes(rows))
        self._rows, self._look_at = self._rows + len(rows), time.monotonic() + LOOK_EVERY_S

    def voted(self, only: Only = None) -> frozenset[str] | None:
        if only is None or len(only) > PAGE_SIZE:
            return self._electorate.voted()
        electorate = self._electorate
        found = self._client.list_entries(electorate.id, names=only, voted_in=electorate.name)
        return frozenset(each.name for each in found)

    def skipped(self, excluded: Collection[str], only: Only = None) -> Mapping[str, Sequence[str]]:  # noqa: ARG002 - `letters` has looked at them
        return reasons_for((), sorted(self._lacking), (), ()) | _missing(excluded)

    def without_code(self, excluded: Collection[str]) -> Mapping[str, Sequence[str]]:
        lacking = {} if self._is_derived else super().without_code(excluded)
        kept = {of: names for of, names in lacking.items() if names != sorted(excluded)}
        return kept | _missing(excluded)

    def logins(self) -> list[str]:
        return [login for (login,) in self._query_entries(f"SELECT e.login {_ENTRIES}")]

    def without_email(self) -> list[str]:
        sql = f"SELECT e.login {_ENTRIES} AND coalesce(email, '') = ''"
        return [login for (login,) in self._query_entries(sql)]

    def counts(self) -> tuple[int, int]:
        sql = f"SELECT count(*), count(nullif(email, '')) {_ENTRIES}"
        [(total, with_email)] = self._query_entries(sql)
        return with_email, total - with_email

    def catch_up(self) -> None:
        self._mark()

    def _query_entries(self, sql: str) -> list[Any]:
        values = {"mark": self._mark(), "list": self.directory.list, "is_derived": self._is_derived}
        return self.store.query(sql, values)

    def _mark(self) -> int:
        """Return the mark with the entries' login ids. Their changes are logged for other marks."""
        key = (self._electorate.name, _SUBJECT, self._electorate.id.hex())
        rows = self._rows
        sql = "SELECT id, seen FROM mail_marks WHERE (election, subject, scope) = (?, ?, ?)"
        for mark, seen in self.store.query(sql, key):
            if seen == rows or (0 < rows - seen <= _MAX_FOLLOWED_ROWS and self._follow(mark, seen)):
                return int(mark)
        logins = [each.name for each in self._electorate.entries() if each.salt]
        with self.store.transaction(sync=False) as database:
            database.execute("DELETE FROM mail_marks WHERE election = ?", key[:1])
            insert = "INSERT INTO mail_marks VALUES (NULL, ?, ?, ?, ?)"
            mark = database.execute(insert, (*key, rows)).lastrowid or 0
            database.executemany("INSERT INTO mail_marked VALUES (?, ?)", _pairs(mark, logins))
        return mark

    def _follow(self, mark: int, seen: int) -> bool:
        """Apply the log's new rows. Returns false if one removes an entry: it has no name now."""
        electorate = self._electorate.id
        changes = _changes(self._client.get_roll_log(after=seen, electorate=electorate))
        if any(change["act"] == "strike" for change in changes):
            return False
        logins = [
            entry.name
            for numbers in in_pages({change["number"] for change in changes})
            for entry in self._client.list_entries(electorate, numbers=numbers)
            if entry.group != GUEST
        ]
        with self.store.transaction(sync=False) as database:
            update = "UPDATE mail_marks SET seen = ? WHERE id = ?"
            if not database.execute(update, (self._rows, mark)).rowcount:
                return False
            database.executemany("REPLACE INTO mail_marked VALUES (?, ?)", _pairs(mark, logins))
            database.executemany("REPLACE INTO mail_changes (login) VALUES (?)", zip(logins))
        return True


def _changes(rows: Sequence[bytes]) -> list[dict[str, Any]]:
    return [change for row in rows for change in json.loads(row)["acts"]]


def _pairs(mark: int, logins: Sequence[str]) -> list[tuple[int, str]]:
    return [(mark, login) for login in logins]


def _missing(excluded: Collection[str]) -> dict[str, Sequence[str]]:
    return {_MISSING: sorted(excluded)} if excluded else {}
