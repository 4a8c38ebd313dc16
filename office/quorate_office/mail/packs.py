"""Packed deliveries: the proof of notice, in 10 bytes a mail in place of a row.

A *pack* is a row with up to ENTRIES_PER_PACK deliveries of one batch, state and day. An *entry* has
a member's roll number, and short hashes of the address and the code. An *addressee* is a member's
number, address and name. The code list has the present ones, and `mail_addressees` the former.

Rule 1. Only a delivery in one of PACKED_STATES is packed, and only if its voter has a number in a
        code list: in a shared store, the one that all desks have. The rest stay whole.
Rule 2. A voter has a row or an entry in a batch, never both. One transaction replaces one by the
        other.
Rule 3. An entry's address is that of the addressee with its number and hash. So a changed address
        is stored once, however many mails went there.
Rule 4. A packed delivery has lost the token by which a bounce is matched, so later bounces are
        ignored.
"""

import json
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from datetime import date, datetime, tzinfo
from functools import partial
from hashlib import sha256
from struct import Struct
from typing import NamedTuple

from quorate_office.mail.deliveries import Delivery, State
from quorate_office.roll.code_log import keep_mailed
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from quorate_office.store.schema.mail import (
    CATEGORY_OF,
    HAS_PACKABLE_NUMBER,
    PACK_ENTRY_BYTES,
    PACK_NUMBER_BYTES,
)
from quorate_office.store.schema.members import OWN_LIST

# ruff: noqa: S608 - only constants are put into statements

PACKED_STATES = (State.SENT, State.NO_ADDRESS, State.OUTDATED)
ENTRIES_PER_PACK = 200
"""A shared store pads a record to a power of two. This many nearly fill 2 KiB."""
_PACKED_AT_ONCE = 10 * ENTRIES_PER_PACK
_ADDRESS_BYTES = 3
_CODE_BYTES = PACK_ENTRY_BYTES - PACK_NUMBER_BYTES - _ADDRESS_BYTES
_ENTRY = Struct(f"{PACK_NUMBER_BYTES}s{_ADDRESS_BYTES}s{_CODE_BYTES}s")
_FEW_NUMBERS = 20
_NO_CODE = bytes(_CODE_BYTES)
_IN_LIST = "IN (SELECT value FROM json_each(?1))"
_ADDRESSEES = f"""
    SELECT number, email, login, iif(shown_as = '', login, shown_as) FROM codes
    WHERE {HAS_PACKABLE_NUMBER} AND {{condition}}
    UNION ALL SELECT number, address, login, name FROM mail_addressees WHERE {{condition}}"""
"""The present addressees, and then the former ones."""
_IS_VOTERS_ENTRY = f"""login = voter AND {HAS_PACKABLE_NUMBER}
    AND (+list = '{OWN_LIST}' OR NOT EXISTS (SELECT 1 FROM office_head))"""
"""The condition of rule 1 for a row of `codes`. Only a shared store has an `office_head`."""
_IS_LISTED = f"EXISTS (SELECT 1 FROM codes WHERE {_IS_VOTERS_ENTRY})"
_PACKABLE = f"""SELECT rowid FROM mail_deliveries
    WHERE batch = ? AND category = ? AND {_IS_LISTED} ORDER BY rowid"""
_CATEGORIES = tuple(CATEGORY_OF[state] for state in PACKED_STATES)
HAS_PACKABLE = f"""EXISTS (SELECT 1 FROM mail_deliveries
    WHERE batch = mail_batches.id AND category IN {_CATEGORIES} AND {_IS_LISTED})"""
"""The SQL condition that a batch has deliveries to pack."""
_WITH_NUMBERS = f"""
    SELECT d.rowid, number, voter, name, address, code_hash, changed, email
    FROM json_each(?) CROSS JOIN mail_deliveries d ON d.rowid = value
    CROSS JOIN codes ON {_IS_VOTERS_ENTRY}
    WHERE +batch = ? AND state = ? ORDER BY d.rowid, email != address"""
"""Of a voter who is in several code lists, the entry with the mail's address comes first."""


class _Addressee(NamedTuple):
    address: str
    login: str
    name: str


class _WholeMail(NamedTuple):
    """A delivery that is about to be packed. `present_address` is the code list's."""

    row_id: int
    number: int
    voter: str
    name: str
    address: str
    code_hash: str
    changed: float
    present_address: str

    @property
    def entry(self) -> bytes:
        code = bytes.fromhex(short_code_hash(self.code_hash)) or _NO_CODE
        return self.number.to_bytes(PACK_NUMBER_BYTES) + _hash_address(self.address) + code


def short_code_hash(code_hash: str) -> str:
    """Return as much of a delivery's `code_hash` as an entry keeps."""
    if not code_hash:
        return ""
    digest = int.from_bytes(sha256(code_hash.encode()).digest())
    not_zero: int = 1 + digest % (256**_CODE_BYTES - 1)  # zero stands for a mail without a code
    return not_zero.to_bytes(_CODE_BYTES).hex()


class Packs:
    """The packs of a store. Everything raises LocalError."""

    def __init__(self, store: Store) -> None:
        self._store = store

    def deliveries(
        self, batches: Sequence[int], only: Collection[str] | None = None
    ) -> list[Delivery]:
        """Return the batches' packed deliveries to all or some voters."""
        if only is not None and not only:
            return []
        query = f"""SELECT state, changed, entries FROM mail_packs
            WHERE batch {_IN_LIST} ORDER BY batch, serial"""
        with self._store.reading():
            packs = self._store.query(query, (json.dumps(list(batches)),))
            addressees = self._addressees(only) if packs else {}
        deliveries = list[Delivery]()
        for state, changed, entries in packs:
            if not _may_have(entries, addressees):
                continue
            for number, address_hash, code in _ENTRY.iter_unpack(entries):
                if number in addressees:
                    addressee = _choose(addressees[number], address_hash)
                    deliveries.append(_unpack(addressee, code, State(state), changed))
        return deliveries

    def numbers(self, batch: int, state: State) -> set[int]:
        """Return the roll numbers of a batch's packed deliveries in one state."""
        query = "SELECT entries FROM mail_packs WHERE batch = ? AND state = ?"
        numbers = set[int]()
        for (entries,) in self._store.query(query, (batch, state)):
            numbers.update(int.from_bytes(entry[0]) for entry in _ENTRY.iter_unpack(entries))
        return numbers

    def count_packable(self, batch: int) -> int:
        """Return how many of a batch's deliveries `pack` would pack."""
        return sum(len(self._packable(batch, state)) for state in PACKED_STATES)

    def pack(self, batch: int, zone: tzinfo | None) -> int:
        """Pack a batch, in which days are those of `zone`. Call it as the only sender.

        Returns the number of deliveries. They are packed in parts, so that neither the desk nor the
        nodes are held up. After an interruption, the next call packs the rest.
        """
        packed = 0
        for state in PACKED_STATES:
            row_ids = self._packable(batch, state)
            for start in range(0, len(row_ids), _PACKED_AT_ONCE):
                part = row_ids[start : start + _PACKED_AT_ONCE]
                packed += retrying(partial(self._pack_part, batch, state, part, zone))
        return packed

    def remove(self, batches: Sequence[int], voters: Collection[str]) -> None:
        """Delete the entries of some voters."""
        if not voters:
            return
        query = f"SELECT batch, serial, entries FROM mail_packs WHERE batch {_IN_LIST}"
        with self._store.transaction() as database:
            packs = self._store.query(query, (json.dumps(list(batches)),))
            numbers = self._addressees(voters) if packs else {}
            for batch, serial, entries in packs:
                if not _may_have(entries, numbers):
                    continue
                kept = b"".join(
                    entry for entry in _split(entries) if entry[:PACK_NUMBER_BYTES] not in numbers
                )
                if not kept:
                    delete = "DELETE FROM mail_packs WHERE batch = ? AND serial = ?"
                    database.execute(delete, (batch, serial))
                elif kept != entries:
                    update = "UPDATE mail_packs SET entries = ? WHERE batch = ? AND serial = ?"
                    database.execute(update, (kept, batch, serial))

    def drop_unused_addressees(self) -> None:
        """Delete the former addressees that no entry needs."""
        with self._store.transaction() as database:
            unused: dict[bytes, tuple[int, str]] = {}  # by the beginning of their entries
            for number, address in self._store.query("SELECT number, address FROM mail_addressees"):
                unused[number.to_bytes(PACK_NUMBER_BYTES) + _hash_address(address)] = (
                    number,
                    address,
                )
            if not unused:
                return
            for (entries,) in database.execute("SELECT entries FROM mail_packs"):
                for number, address_hash, _ in _ENTRY.iter_unpack(entries):
                    unused.pop(number + address_hash, None)
            delete = "DELETE FROM mail_addressees WHERE number = ? AND address = ?"
            database.executemany(delete, unused.values())

    def _addressees(self, logins: Collection[str] | None) -> dict[bytes, list[_Addressee]]:
        """Return the addressees of all or some login ids, by their numbers as entries have them."""
        if logins is None:
            rows = self._store.query(_ADDRESSEES.format(condition="true"))
        else:
            query = _ADDRESSEES.format(condition=f"login {_IN_LIST}")
            rows = self._store.query(query, (json.dumps(list(logins)),))
        by_number = defaultdict[bytes, list[_Addressee]](list)
        for number, address, login, name in rows:
            by_number[number.to_bytes(PACK_NUMBER_BYTES)].append(_Addressee(address, login, name))
        return by_number

    def _packable(self, batch: int, state: State) -> list[int]:
        """Return the row ids of a batch's deliveries in one of the states of rule 1."""
        return [row_id for (row_id,) in self._store.query(_PACKABLE, (batch, CATEGORY_OF[state]))]

    def _pack_part(
        self, batch: int, state: State, row_ids: Sequence[int], zone: tzinfo | None
    ) -> int:
        with self._store.transaction() as database:
            mails: dict[int, _WholeMail] = {}
            # The rows are read only now, since one may have bounced meanwhile.
            for row in self._store.query(_WITH_NUMBERS, (json.dumps(row_ids), batch, state)):
                mail = _WholeMail(*row)
                mails.setdefault(mail.row_id, mail)

            mails_by_day = defaultdict[date, list[_WholeMail]](list)
            for mail in mails.values():
                mails_by_day[datetime.fromtimestamp(mail.changed, zone).date()].append(mail)
                if mail.address != mail.present_address:
                    database.execute(
                        "INSERT OR IGNORE INTO mail_addressees VALUES (?, ?, ?, ?)",
                        (mail.number, mail.address, mail.voter, mail.name),
                    )
            for mails_of_day in mails_by_day.values():
                for start in range(0, len(mails_of_day), ENTRIES_PER_PACK):
                    self._insert(batch, state, mails_of_day[start : start + ENTRIES_PER_PACK])
            keep_mailed(self._store, [batch], [mail.voter for mail in mails.values()])
            delete = f"DELETE FROM mail_deliveries WHERE rowid {_IN_LIST}"
            database.execute(delete, (json.dumps(list(mails)),))
        return len(mails)

    def _insert(self, batch: int, state: State, mails: Sequence[_WholeMail]) -> None:
        changed = max(mail.changed for mail in mails)
        entries = b"".join(mail.entry for mail in mails)
        self._store.query(
            "INSERT INTO mail_packs SELECT ?1, coalesce(max(serial), 0) + 1, ?2, ?3, ?4 "
            "FROM mail_packs WHERE batch = ?1",
            (batch, state, changed, entries),
        )


def _hash_address(address: str) -> bytes:
    return sha256(address.encode()).digest()[:_ADDRESS_BYTES]


def _may_have(entries: bytes, numbers: Collection[bytes]) -> bool:
    """Rule out a pack quickly. For a few numbers, searching it is faster than reading it."""
    return len(numbers) > _FEW_NUMBERS or any(number in entries for number in numbers)


def _split(entries: bytes) -> Iterator[bytes]:
    for offset in range(0, len(entries), PACK_ENTRY_BYTES):
        yield entries[offset : offset + PACK_ENTRY_BYTES]


def _choose(addressees: Sequence[_Addressee], address_hash: bytes) -> _Addressee:
    """Apply rule 3. If a repair has lost the former address, it is left empty."""
    for addressee in addressees:
        if _hash_address(addressee.address) == address_hash:
            return addressee
    return addressees[0]._replace(address="")


def _unpack(addressee: _Addressee, code: bytes, state: State, changed: float) -> Delivery:
    return Delivery(
        voter=addressee.login,
        name=addressee.name,
        address=addressee.address,
        code_hash="" if code == _NO_CODE else code.hex(),
        token="",
        state=state,
        attempts=1 if state == State.SENT else 0,
        changed=changed,
    )
