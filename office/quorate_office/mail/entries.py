"""The address book of an election or a meeting that has an electorate.

An electorate is an election's own list of voters, made from the roll when it is announced. Its
entries get the mail, whatever has become of them on the roll. Their codes are derived when a mail
is written. The store keeps only their login ids, as a cached set of the module `marks`.
"""

import time
from collections.abc import Collection, Mapping, Sequence
from math import inf
from typing import Any, NamedTuple

from quorate_client import Client, LocalError, NotDone
from quorate_common.messages import Message
from quorate_common.recent import Recent
from quorate_counting.definition import ELECTION_CODES
from quorate_office.letters.mailing import LetterElection, reasons_for
from quorate_office.letters.recipients import AddressBook, Only
from quorate_office.mail.participation import logins_of
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import members_version
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.electorates.sets import SetElectorate, find_electorate
from quorate_office.roll.electorates.upkeep import replace_misdirected
from quorate_office.roll.log_rows import changes_in
from quorate_office.roll.roll_copy import in_pages
from quorate_proto.signing.electorate import GUEST, OWN_KEYS

LOOK_EVERY_S = 0.05
"""A sender asks for replaced codes before each mail, unless it has asked that recently."""
_LOOK_AGAIN_S = 60
"""The pause after no node has answered."""
_MAX_FOLLOWED_ROWS = 50
"""If the electorate's log has more new rows, its mark is made again instead of updated."""
_MARK_SUBJECT = "electorate"
_ENTRIES = """FROM mail_marked e LEFT JOIN members m ON m.login = e.login AND m.list = :list
    WHERE mark = :mark AND (:is_derived OR code_state NOT IN ('unlisted', 'replaced'))"""
"""The entries that this folder has a code for: a derived one, or else their lasting one."""
_MISSING = Message(
    "not among this election's voters; `quorate election admit` adds them",
    code="letter-voter-missing",
)
_recent_counts = Recent[list[tuple[int, int]]](16)


class _Version(NamedTuple):
    """The state of an electorate and of the code list, from which letters are made."""

    heads: Sequence[tuple[bytes, int]]
    """The root and the checksum of each part."""
    list_revision: int


class _Listing(NamedTuple):
    """All letters of an electorate, by login id."""

    version: _Version
    letters: Mapping[str, Letter]


def address_book(
    client: Client, codes: CodeList, election: LetterElection | None, *, is_final: bool = False
) -> AddressBook:
    """Return the voters of an election or a meeting, or without one all. Raises QuorateError.

    A meeting's electorate is first brought in step with the roll. Codes that went to a wrong
    address are replaced first, so that none is sent again. `is_final` says that the election's
    result is published, after which the nodes accept no change of its electorate.
    """
    if election is None or not election.codes:
        return AddressBook(client, codes, election)
    electorate = find_electorate(client, codes, election.name)
    if electorate is None:
        raise LocalError(f"{election.name}: its list of voters is deleted, so nobody is written to")
    if electorate.is_meeting and not election.has_ended:
        electorate.sync()
    replace_misdirected(client, codes, electorate.parts)
    book = _SetBook if isinstance(electorate, SetElectorate) else _ElectorateBook
    return book(client, codes, election, electorate, is_final=is_final)


class _ElectorateBook(AddressBook):
    """An address book that takes its voters from an electorate, and not from the roll."""

    def __init__(
        self,
        client: Client,
        codes: CodeList,
        election: LetterElection,
        electorate: Electorate,
        *,
        is_final: bool,
    ) -> None:
        super().__init__(client, codes, election)
        self.electorate = electorate
        self._electorate = electorate
        self._is_derived = electorate.kind == ELECTION_CODES
        self._log_rows = {
            part.id: client.get_roll_head(electorate=part.id).rows for part in electorate.parts
        }
        self._next_look_at = inf if is_final and not electorate.is_meeting else 0.0
        self._changed_numbers: set[int] = set()
        self._lacking_code: set[str] = set()  # login ids whose lasting code this folder lacks
        self._listing: _Listing | None = None

    def letters(self, only: Only = None) -> list[Letter]:
        letters = self._derive_letters(only)
        codeless = self._electorate.entries(letter.name for letter in letters if not letter.code)
        self._lacking_code.update(entry.name for entry in codeless if entry.group != OWN_KEYS)
        return [
            letter for letter in letters if letter.code or letter.name not in self._lacking_code
        ]

    def _derive_letters(self, only: Only) -> list[Letter]:
        """Return the electorate's letters. A listing of all is used until anything changes."""
        electorate = self._electorate
        if electorate.is_meeting:  # its listing lacks the guests, whom `only` may name
            return electorate.letters(only)
        if only is None:
            version = self._version()  # first, so that a change during the listing outdates it
            letters = electorate.letters()
            self._listing = _Listing(version, {letter.name: letter for letter in letters})
            return letters
        if self._listing is None or self._listing.version != self._version():
            self._listing = None
            return electorate.letters(only)
        listed = self._listing.letters
        return [listed[login] for login in sorted(set(only)) if login in listed]

    def _version(self) -> _Version:
        heads = [self._client.get_roll_head(electorate=part.id) for part in self._electorate.parts]
        revision = self.directory.codes.rows.status.revision
        return _Version([(head.root, head.checksum) for head in heads], revision)

    def is_current(self, letter: Letter) -> bool:
        if time.monotonic() >= self._next_look_at:
            self._look_for_changes()
        sql = "SELECT email FROM codes WHERE login = ? AND list = ?"
        rows = self.store.query(sql, (letter.name, self.directory.list))
        email = rows[0][0] if rows else ""
        return email == letter.email and letter.number not in self._changed_numbers

    def _look_for_changes(self) -> None:
        """Note the entries that have changed since this book was made."""
        try:
            for part_id, seen_rows in self._log_rows.items():
                rows = self._client.get_roll_log(after=seen_rows, electorate=part_id)
                self._note_changed(part_id, {change["number"] for change in changes_in(rows)})
                self._log_rows[part_id] += len(rows)
        except NotDone:  # then nobody can replace a code either
            self._next_look_at = time.monotonic() + _LOOK_AGAIN_S
            return
        self._next_look_at = time.monotonic() + LOOK_EVERY_S * len(self._log_rows)

    def _note_changed(self, electorate_id: bytes, numbers: set[int]) -> None:
        del electorate_id  # there is only one
        self._changed_numbers |= numbers

    def voted(self, only: Only = None) -> frozenset[str] | None:
        return self._electorate.voted(only=only)

    def skipped(self, excluded: Collection[str], only: Only = None) -> Mapping[str, Sequence[str]]:
        del only  # `letters` has already collected those among them who lack a code
        lacking = reasons_for(removed=(), recoded=sorted(self._lacking_code), unlisted=(), late=())
        return lacking | _not_in_electorate(excluded)

    def without_code(self, excluded: Collection[str]) -> Mapping[str, Sequence[str]]:
        if self._electorate.rules.is_named and not self._is_derived:
            self.letters()  # the roll's book would look at all groups
            return self.skipped(excluded)
        by_reason = {} if self._is_derived else super().without_code(excluded)
        # The roll's book lists `excluded` as added too late. Here they have another reason.
        others = {
            reason: logins for reason, logins in by_reason.items() if logins != sorted(excluded)
        }
        return others | _not_in_electorate(excluded)

    def logins(self) -> list[str]:
        return [login for (login,) in self._query_entries(f"SELECT e.login {_ENTRIES}")]

    def without_email(self) -> list[str]:
        sql = f"SELECT e.login {_ENTRIES} AND coalesce(email, '') = ''"
        return [login for (login,) in self._query_entries(sql)]

    def counts(self) -> tuple[int, int]:
        sql = f"SELECT count(*), count(nullif(email, '')) {_ENTRIES}"
        version = (self._current_mark(), *self._log_rows.values(), members_version(self.store))
        key = (self._electorate.id, self.directory.list, version)
        [(total, with_email)] = _recent_counts.get(key, lambda: self._query_entries(sql))
        return with_email, total - with_email

    def catch_up(self) -> None:
        self._current_mark()

    def _query_entries(self, sql: str) -> list[Any]:
        mark = self._current_mark()
        values = {"mark": mark, "list": self.directory.list, "is_derived": self._is_derived}
        return self.store.query(sql, values)

    def _current_mark(self) -> int:
        """Return the id of the mark with the entries' login ids, after bringing it up to date."""
        name = self._electorate.name
        key = (name, _MARK_SUBJECT, self._electorate.id.hex())
        sql = "SELECT id, seen FROM mail_marks WHERE (election, subject, scope) = (?, ?, ?)"
        log_rows = sum(self._log_rows.values())
        for mark, seen_rows in self.store.query(sql, key):
            new_rows = log_rows - seen_rows
            if new_rows == 0:
                return int(mark)
            if 0 < new_rows <= _MAX_FOLLOWED_ROWS and self._follow_log(mark, seen_rows):
                return int(mark)

        logins = [entry.name for entry in self._electorate.entries() if entry.salt]  # not erased
        with self.store.transaction(sync=False, derived=True) as database:
            # The election's other marks go too: they cannot know which entries have changed.
            database.execute("DELETE FROM mail_marks WHERE election = ?", (name,))
            insert = "INSERT INTO mail_marks VALUES (NULL, ?, ?, ?, ?)"
            mark = database.execute(insert, (*key, log_rows)).lastrowid or 0
            rows = [(mark, login) for login in logins]
            database.executemany("INSERT INTO mail_marked VALUES (?, ?)", rows)
        return mark

    def _follow_log(self, mark: int, seen_rows: int) -> bool:
        """Add the log's new entries to the mark, and log them as changed for the other marks.

        Returns false if that is impossible: the mark is gone, or an entry was removed, so that its
        login id is no longer known.
        """
        electorate_id = self._electorate.id
        changes = changes_in(self._client.get_roll_log(after=seen_rows, electorate=electorate_id))
        if any(change["act"] == "strike" for change in changes):
            return False
        logins: list[str] = []
        for numbers in in_pages({change["number"] for change in changes}):
            entries = self._client.list_entries(electorate_id, numbers=numbers)
            logins += [entry.name for entry in entries if entry.group != GUEST]
        with self.store.transaction(sync=False, derived=True) as database:
            update = "UPDATE mail_marks SET seen = ? WHERE id = ?"
            if not database.execute(update, (self._log_rows[electorate_id], mark)).rowcount:
                return False
            for login in logins:
                database.execute("REPLACE INTO mail_marked VALUES (?, ?)", (mark, login))
                database.execute("REPLACE INTO mail_changes (login) VALUES (?)", (login,))
        return True


class _SetBook(_ElectorateBook):
    """The address book of a set, in which each member has one letter for all their ballots."""

    def excluded(self, only: Only = None) -> frozenset[str]:
        """Return the members of the set's groups who have no ballot at all."""
        numbers = self._roll_numbers(only)
        if numbers is None:
            return frozenset()
        lacking = set[str]()
        for part in self._electorate.parts:
            lacking |= self._client.who_is_excluded(part.name, numbers=numbers)
        if only is not None:
            lacking.intersection_update(only)
        return frozenset(lacking - {entry.name for entry in self._electorate.entries(lacking)})

    def _note_changed(self, electorate_id: bytes, numbers: set[int]) -> None:
        """Note all entries of these members, since a letter has the number of just one."""
        if logins := logins_of(self._client, electorate_id, numbers):
            for part in self._electorate.parts:
                self._changed_numbers.update(entry.number for entry in part.entries(logins))

    def _follow_log(self, mark: int, seen_rows: int) -> bool:
        del mark, seen_rows  # a mark has only the sum of the parts' rows
        return False


def _not_in_electorate(excluded: Collection[str]) -> dict[str, Sequence[str]]:
    return {_MISSING: sorted(excluded)} if excluded else {}
