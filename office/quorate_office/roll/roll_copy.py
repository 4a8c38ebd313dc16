"""Keeps the store's indexed copy of the roll in step with the cluster and the code list.

Rule 1. The copy follows the roll's log from the last row that it saw, and reads only the voters
        whom the new rows name.
Rule 2. The log lacks some changes: display names, voters outside the signed roll, and a restore.
        So if the nodes' checksum then differs from the copy's, the whole roll is listed.
Rule 3. It needs no lock. A row that a slower process has put back fails the next comparison.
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
from quorate_office.roll.csv_import import member_number_key
from quorate_office.roll.stored_codes import ENTRY, StoredCodes
from quorate_proto.signing.codes import check_of_lookup, derive_lookup, derive_seeds
from quorate_proto.signing.confusables import visual_form
from quorate_proto.signing.folding import fold
from quorate_proto.signing.roll import MAX_LISTED_NUMBERS
from quorate_proto.signing.roll_checksum import checksum_term
from quorate_proto.v1.roll_pb2 import GetRollHeadResponse, Voter

T = TypeVar("T")
PAGE_SIZE = MAX_LISTED_NUMBERS
_MAX_FOLLOWED_ROWS = 50  # each may have 500 changes, and all are read at once
_ATTEMPTS = 3
_INDEXED_AT_ONCE = 10_000  # a transaction rewrites most pages of each index, however few its rows
_CACHE_KIB = 16_000
_KEYS_VERSION = b"2"
"""Stored behind the cluster's id, so that a copy whose keys were folded otherwise is made again."""
_LISTING = Lock()
"""Only saves work: a desk's pages and jobs would each list the same long import."""


class CodeState(StrEnum):
    """What the code list has of a person."""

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
    seed = derive_seeds(letter.code, cluster, letter.name).login
    key = Ed25519PrivateKey.from_private_bytes(seed).public_key()
    return key.public_bytes_raw() == voter.public_key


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
    """Yield lists of items, by default as long as one call to the cluster takes."""
    left = iter(items)
    while page := list(islice(left, size)):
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
    keys = fold(name), email.lower(), member_number_key(member_number), visual_form(login)
    return [
        int.from_bytes(blake2b(key.encode(), digest_size=5).digest()) if key else None
        for key in keys
    ]


def mark_stale(codes: StoredCodes, numbers: Iterable[int]) -> None:
    """Note changes of voters that the roll's log does not have."""
    with codes.store.transaction(sync=False) as database:
        database.executemany(
            """INSERT OR IGNORE INTO stale_members (list, login)
            SELECT list, login FROM members WHERE number = ? AND +list = ?""",
            ((number, codes.name) for number in numbers),
        )


class RollCopy:
    """The copy that belongs to one code list."""

    def __init__(self, client: Client, codes: StoredCodes, head: GetRollHeadResponse) -> None:
        self._client = client
        self._codes = codes
        self._head = head
        self._store, self._list = codes.store, codes.name

    def catch_up(self) -> None:
        """Apply rules 1 and 2."""
        for _ in range(_ATTEMPTS):
            if not (known := self._followed()):
                with self._store.transaction(sync=False):
                    if not self._followed():  # or somebody else is filling the copy, or reading it
                        self._empty()
                break
            behind = self._head.rows - known[0][0]
            if not self._head.HasField("checksum") or behind > _MAX_FOLLOWED_ROWS:
                break
            self._follow(known[0][0] if behind > 0 else None)
            if self._has_checksum():
                return
            before = self._head
            self._head = self._client.get_roll_head()
            if before == self._head:
                break
        self._list_all()

    def rebuild(self) -> None:
        """Make the copy again from nothing."""
        self._empty()
        self._list_all()

    def _followed(self) -> list[tuple[int]]:
        sql = "SELECT log_rows FROM roll_heads WHERE list = ? AND cluster = ?"
        return self._store.query(sql, (self._list, self._head.cluster + _KEYS_VERSION))

    def _has_checksum(self) -> bool:
        sql = "SELECT coalesce(sum(checksum), 0) FROM member_counts WHERE list = ?"
        [(checksum,)] = self._store.query(sql, (self._list,))
        return self._head.HasField("checksum") and checksum == self._head.checksum

    def _empty(self) -> None:
        with self._store.transaction(sync=False) as database:
            for table in ("members", "member_counts"):
                database.execute(f"DELETE FROM {table} WHERE list = ?", (self._list,))  # noqa: S608
            sql = """INSERT OR IGNORE INTO stale_members (list, login)
                SELECT list, login FROM codes WHERE list = ?"""
            database.execute(sql, (self._list,))
            self._set_rows(0)

    def _follow(self, after: int | None) -> None:
        sql = """SELECT number FROM stale_members CROSS JOIN members USING (list, login)
            WHERE list = ? AND number"""
        numbers = {number for (number,) in self._store.query(sql, (self._list,))}
        for row in map(json.loads, () if after is None else self._client.get_roll_log(after=after)):
            numbers.update(act["number"] for act in row.get("acts", [row]))
        for page in in_pages(numbers):
            sql = """SELECT login FROM json_each(?) CROSS JOIN members ON number = value
                WHERE +list = ? AND voter IS NOT NULL"""
            copied = self._store.query(sql, (json.dumps(page), self._list))
            found = {each.name: each for each in voters_by_number(self._client, page)}
            self._index({login: None for (login,) in copied} | found)
        self._index_stale()
        if after is not None:
            self._set_rows(self._head.rows)

    def _list_all(self) -> None:
        self._store.query(f"PRAGMA cache_size = -{_CACHE_KIB}")
        with _LISTING:
            if not self._has_checksum():  # or another thread has listed it meanwhile
                self._copy_voters()
            self._index_stale()
            self._set_rows(self._head.rows)

    def _copy_voters(self) -> None:
        sql = "SELECT login FROM members WHERE list = ? AND voter IS NOT NULL"
        unseen = {login for (login,) in self._store.query(sql, (self._list,))}
        for page in in_pages(self._client.list_voters(page_size=PAGE_SIZE), _INDEXED_AT_ONCE):
            copied = self._copied([each.name for each in page])
            unseen.difference_update(copied)
            self._index({each.name: each for each in page if each != copied[each.name]})
        for logins in in_pages(unseen):
            self._index(dict.fromkeys(logins))

    def _index_stale(self) -> None:
        sql = "SELECT login FROM stale_members WHERE list = ? LIMIT ?"
        while stale := self._store.query(sql, (self._list, PAGE_SIZE)):
            with self._store.transaction(sync=False):
                self._index(self._copied([login for (login,) in stale]))

    def _copied(self, logins: list[str]) -> dict[str, Voter | None]:
        sql = """SELECT login, voter FROM json_each(?) CROSS JOIN members ON login = value
            WHERE list = ? AND voter IS NOT NULL"""
        rows = self._store.query(sql, (json.dumps(logins), self._list))
        return dict.fromkeys(logins) | {login: Voter.FromString(voter) for login, voter in rows}

    def _index(self, voters: Mapping[str, Voter | None]) -> None:
        """Write the rows of some people, by login id. None: they are not on the roll."""
        if not voters:
            return
        with self._store.transaction(sync=False) as database:
            keys = [(each, self._list) for each in voters]
            chosen = (json.dumps([*voters]), self._list)
            sql = "SELECT {} FROM json_each(?) CROSS JOIN {} ON login = value WHERE list = ?"
            listed = database.execute(sql.format(ENTRY, "codes"), chosen)
            letters = {each.name: each for each in map(Letter._make, listed)}
            database.executemany("DELETE FROM members WHERE login = ? AND list = ?", keys)
            database.executemany("DELETE FROM stale_members WHERE login = ? AND list = ?", keys)
            rows = (self._row(voter, letters.get(login)) for login, voter in voters.items())
            database.executemany(f"INSERT INTO members VALUES (?{', ?' * 16})", filter(None, rows))  # noqa: S608

    def _row(self, voter: Voter | None, letter: Letter | None) -> tuple[object, ...]:
        if (who := voter or letter) is None:
            return ()
        email, number = (letter.email, letter.member_number) if letter else ("", "")
        name = (letter and letter.shown_as) or (voter and voter.display_name) or who.name
        return (
            *(self._list, who.name, who.number, who.group, who.weight or 1, name, email, number),
            code_state(voter, letter, self._head.cluster),
            *((voter.SerializeToString(), _checksum_term(voter)) if voter else (None, 0)),
            "\x01".join(map(fold, name.split())),
            search_text(name, who.name, email, number),
            *trait_hashes(name, email, number, who.name),
        )

    def _set_rows(self, rows: int) -> None:
        with self._store.transaction(sync=False) as database:
            values = self._list, self._head.cluster + _KEYS_VERSION, rows
            database.execute("REPLACE INTO roll_heads VALUES (?, ?, ?)", values)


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
