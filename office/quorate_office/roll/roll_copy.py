"""Keeps the store's indexed copy of the roll in step with the cluster and the code list.

Rule 1. The copy follows the roll's log from the last row that it saw, and reads only the voters
        whom the new rows name.
Rule 2. The log lacks some changes: display names, voters outside the signed roll, and a restore.
        So if the nodes' checksum then differs from the copy's, the whole roll is listed.
Rule 3. It needs no lock. A row that a slower process has put back fails the next comparison.
Rule 4. An import writes the expected rows while it sends the voters' details to the nodes, so it
        leaves nothing to index. A row that the nodes did not accept fails the comparison too.

The copy is the table `members`, which joins each voter with their entry in the code list. A member
is *stale* if their row must be written again, such as after a change of that entry.
"""

import json
from collections.abc import Iterable, Iterator, Mapping
from enum import StrEnum, auto
from hashlib import blake2b
from itertools import islice
from threading import Lock
from typing import TypeVar

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import Client
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.entries import member_number_key
from quorate_office.roll.log_rows import changes_in
from quorate_office.roll.stored_codes import StoredCodes
from quorate_proto.signing.codes import check_of_lookup, derive_lookup, derive_seeds
from quorate_proto.signing.confusables import visual_form
from quorate_proto.signing.folding import fold
from quorate_proto.signing.roll import MAX_LISTED_NUMBERS
from quorate_proto.signing.roll_checksum import checksum_term
from quorate_proto.v1.roll_pb2 import GetRollHeadResponse, Voter, VoterDetails

T = TypeVar("T")
PAGE_SIZE = MAX_LISTED_NUMBERS
_MAX_FOLLOWED_ROWS = 50  # each may have 500 changes, and all are read at once
_ATTEMPTS = 3
INDEXED_AT_ONCE = 10_000  # a transaction rewrites most pages of each index, however few its rows
_CACHE_KIB = 32_000
_MEMBER_COLUMNS = 17
_INSERT_MEMBER = f"INSERT INTO members VALUES ({', '.join('?' * _MEMBER_COLUMNS)})"  # noqa: S608
_KEYS_VERSION = b"2"
"""Stored behind the cluster's id, so that a copy whose keys were folded otherwise is made again."""
_LISTING = Lock()
"""This lock only saves work: a desk's pages and jobs would each list the same long import."""


class CodeState(StrEnum):
    """Whether the code list has a working code for a person."""

    VALID = auto()
    REPLACED = auto()
    """The roll does not accept the listed code."""
    UNLISTED = auto()
    NOT_NEEDED = auto()
    """They have keys of their own."""
    FORMER = auto()
    """They are not on the roll."""


def accepts(voter: Voter, letter: Letter, cluster: bytes) -> bool:
    """Return whether a letter's code derives the voter's current login key."""
    if not letter.code:
        return False
    return public_key_of(derive_seeds(letter.code, cluster, letter.name).login) == voter.public_key


def public_key_of(seed: bytes) -> bytes:
    """Return the raw public key of an Ed25519 seed."""
    return Ed25519PrivateKey.from_private_bytes(seed).public_key().public_bytes_raw()


def code_state(voter: Voter | None, letter: Letter | None, cluster: bytes) -> CodeState:
    """Compare a person's entries on the roll and in the code list."""
    if voter is None:
        return CodeState.FORMER
    if voter.own_keys or not voter.number:
        return CodeState.NOT_NEEDED
    if letter is None or letter.number != voter.number:
        return CodeState.UNLISTED
    if not letter.code:
        return CodeState.NOT_NEEDED
    # The nodes get a lookup key only for a valid code, and comparing that is much quicker.
    is_known = voter.code_check == check_of_lookup(derive_lookup(letter.code))
    return CodeState.VALID if is_known or accepts(voter, letter, cluster) else CodeState.REPLACED


def in_pages(items: Iterable[T], size: int = PAGE_SIZE) -> Iterator[list[T]]:
    """Yield the items in lists of `size`. By default that is what one call to the cluster takes."""
    remaining = iter(items)
    while page := list(islice(remaining, size)):
        yield page


def voters_by_number(client: Client, numbers: Iterable[int]) -> Iterator[Voter]:
    """Yield the voters who have one of these numbers now."""
    for page in in_pages(numbers):
        yield from client.list_voters(page_size=PAGE_SIZE, numbers=page)


def search_text(name: str, login: str, email: str, member_number: str) -> str:
    """Return the text in which a search looks for words."""
    return fold(f"{name} {login} {email} {member_number}")


def trait_hashes(name: str, email: str, member_number: str, login: str) -> list[int | None]:
    """Return the index keys by which one person may be recognised as another."""
    keys = (fold(name), email.lower(), member_number_key(member_number), visual_form(login))
    return [_short_hash(key) if key else None for key in keys]


def _short_hash(text: str) -> int:
    return int.from_bytes(blake2b(text.encode(), digest_size=5).digest())


def with_details(voter: Voter, details: VoterDetails) -> Voter:
    """Return a voter as the nodes will list them, once they have stored these details."""
    expected = Voter()
    expected.CopyFrom(voter)
    if details.display_name:
        expected.display_name = "" if details.display_name == voter.name else details.display_name
    if details.code_lookup:
        expected.has_code_lookup = True
        expected.code_check = check_of_lookup(details.code_lookup)
    return expected


class RollCopy:
    """The copy of the roll that belongs to one code list. `head` is the roll's latest state."""

    def __init__(self, client: Client, codes: StoredCodes, head: GetRollHeadResponse) -> None:
        self._client = client
        self._codes = codes
        self._head = head
        self._store = codes.store
        self._list = codes.name

    def catch_up(self) -> None:
        """Bring the copy up to date: by the roll's log if that is enough, or else by listing it."""
        if not self._follow_log():
            self._list_all()

    def expect(self, voters: Iterable[Voter]) -> None:
        """Apply rule 4 to some voters."""
        self._store.query(f"PRAGMA cache_size = -{_CACHE_KIB}")
        self._begin_if_missing()
        self._write_rows({voter.name: voter for voter in voters})

    def rebuild(self) -> None:
        """Make the copy again from nothing."""
        self._empty()
        self._list_all()

    def _follow_log(self) -> bool:
        """Apply rule 1. Returns whether the copy then has the nodes' checksum."""
        for _ in range(_ATTEMPTS):
            rows_seen = self._rows_seen()
            if rows_seen is None:
                self._begin_if_missing()
                return False
            rows_behind = self._head.rows - rows_seen
            if not self._head.HasField("checksum") or rows_behind > _MAX_FOLLOWED_ROWS:
                return False
            if rows_behind > 1 and self._has_checksum():  # by rule 4, so nothing is listed
                return False
            if rows_behind > 1:
                self._follow_batches()
            else:
                self._update_changed(after=rows_seen if rows_behind > 0 else None)
            if self._has_checksum():
                return True
            # Another attempt helps only if the roll has changed meanwhile.
            former_head = self._head
            self._head = self._client.get_roll_head()
            if former_head == self._head:
                return False
        return False

    def _begin_if_missing(self) -> None:
        with self._store.transaction(sync=False, derived=True):
            # Somebody else may have begun to fill the copy, or be reading it.
            if self._rows_seen() is None:
                self._empty()

    def _follow_batches(self) -> None:
        """Follow several rows of the log, unless another thread does that meanwhile."""
        with _LISTING:
            rows_seen = self._rows_seen() or 0
            self._update_changed(after=rows_seen if rows_seen < self._head.rows else None)

    def _rows_seen(self) -> int | None:
        """Return how many rows of the log the copy has seen. None if it is not this cluster's."""
        sql = "SELECT log_rows FROM roll_heads WHERE list = ? AND cluster = ?"
        rows = self._store.query(sql, (self._list, self._head.cluster + _KEYS_VERSION))
        return int(rows[0][0]) if rows else None

    def _set_rows_seen(self, rows: int) -> None:
        with self._store.transaction(sync=False, derived=True) as database:
            values = (self._list, self._head.cluster + _KEYS_VERSION, rows)
            database.execute("REPLACE INTO roll_heads VALUES (?, ?, ?)", values)

    def _has_checksum(self) -> bool:
        sql = "SELECT coalesce(sum(checksum), 0) FROM member_counts WHERE list = ?"
        [(checksum,)] = self._store.query(sql, (self._list,))
        return self._head.HasField("checksum") and checksum == self._head.checksum

    def _empty(self) -> None:
        with self._store.transaction(sync=False, derived=True) as database:
            database.execute("DELETE FROM members WHERE list = ?", (self._list,))
            database.execute("DELETE FROM member_counts WHERE list = ?", (self._list,))
            # Listing the roll would not bring back former members, whom only the code list has.
            sql = """INSERT OR IGNORE INTO stale_members (list, login)
                SELECT list, login FROM codes WHERE list = ?"""
            database.execute(sql, (self._list,))
            self._set_rows_seen(0)

    def _update_changed(self, *, after: int | None) -> None:
        """Read the stale voters again, and those whom the log names `after` so many rows."""
        sql = """SELECT number FROM stale_members CROSS JOIN members USING (list, login)
            WHERE list = ? AND number"""
        numbers = {number for (number,) in self._store.query(sql, (self._list,))}
        if after is not None:
            changes = changes_in(self._client.get_roll_log(after=after))
            numbers.update(change["number"] for change in changes)
        for page in in_pages(numbers):
            sql = """SELECT login FROM json_each(?) CROSS JOIN members ON number = value
                WHERE +list = ? AND voter IS NOT NULL"""
            copied = self._store.query(sql, (json.dumps(page), self._list))
            # A copied voter whom the cluster does not return was removed.
            voters: dict[str, Voter | None] = {login: None for (login,) in copied}
            voters.update((voter.name, voter) for voter in voters_by_number(self._client, page))
            self._write_rows(voters)
        self._rewrite_stale()
        if after is not None:
            self._set_rows_seen(self._head.rows)

    def _list_all(self) -> None:
        self._store.query(f"PRAGMA cache_size = -{_CACHE_KIB}")
        with _LISTING:
            if not self._has_checksum():  # or another thread has listed it meanwhile
                self._copy_voters()
            self._rewrite_stale()
            self._set_rows_seen(self._head.rows)

    def _copy_voters(self) -> None:
        sql = "SELECT login FROM members WHERE list = ? AND voter IS NOT NULL"
        removed = {login for (login,) in self._store.query(sql, (self._list,))}
        for page in in_pages(self._client.list_voters(page_size=PAGE_SIZE), INDEXED_AT_ONCE):
            copied = self._copied_voters([voter.name for voter in page])
            removed.difference_update(copied)
            self._write_rows({voter.name: voter for voter in page if voter != copied[voter.name]})
        for logins in in_pages(removed):
            self._write_rows(dict.fromkeys(logins))

    def _rewrite_stale(self) -> None:
        sql = "SELECT login FROM stale_members WHERE list = ? LIMIT ?"
        while stale := self._store.query(sql, (self._list, PAGE_SIZE)):
            with self._store.transaction(sync=False, derived=True):
                self._write_rows(self._copied_voters([login for (login,) in stale]))

    def _copied_voters(self, logins: list[str]) -> dict[str, Voter | None]:
        """Return the voter that the copy has for each login id, or None."""
        sql = """SELECT login, voter FROM json_each(?) CROSS JOIN members ON login = value
            WHERE list = ? AND voter IS NOT NULL"""
        rows = self._store.query(sql, (json.dumps(logins), self._list))
        return dict.fromkeys(logins) | {login: Voter.FromString(voter) for login, voter in rows}

    def _write_rows(self, voters: Mapping[str, Voter | None]) -> None:
        """Write the rows of some people, by login id. None means that they are not on the roll."""
        if not voters:
            return
        with self._store.transaction(sync=False, derived=True) as database:
            letters = self._codes.get_all(voters)
            keys = [(login, self._list) for login in voters]
            database.executemany("DELETE FROM members WHERE login = ? AND list = ?", keys)
            database.executemany("DELETE FROM stale_members WHERE login = ? AND list = ?", keys)
            rows = (self._row(voter, letters.get(login)) for login, voter in voters.items())
            database.executemany(_INSERT_MEMBER, (row for row in rows if row is not None))

    def _row(self, voter: Voter | None, letter: Letter | None) -> tuple[object, ...] | None:
        """Return a person's row of `members`. None if neither the roll nor the list has them."""
        person = voter or letter
        if person is None:
            return None
        email = letter.email if letter else ""
        member_number = letter.member_number if letter else ""
        display_name = letter.shown_as if letter else ""
        if not display_name and voter:
            display_name = voter.display_name
        display_name = display_name or person.name
        # The separator sorts before every letter, so "Ann Zed" comes before "Anna Bell".
        sort_key = "\x01".join(map(fold, display_name.split()))
        return (
            self._list,
            person.name,
            person.number,
            person.group,
            person.weight or 1,
            display_name,
            email,
            member_number,
            code_state(voter, letter, self._head.cluster),
            voter.SerializeToString() if voter else None,
            _checksum_term(voter) if voter else 0,
            sort_key,
            search_text(display_name, person.name, email, member_number),
            *trait_hashes(display_name, email, member_number, person.name),
        )


def _checksum_term(voter: Voter) -> int:
    return checksum_term(
        voter.name,
        voter.group,
        voter.weight,
        voter.number,
        voter.public_key,
        voter.display_name,
        voter.has_code_lookup,
    )
