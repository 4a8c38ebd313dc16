"""The signed log: what this node has signed, kept where no leader's snapshot can overwrite it.

Rule 1: everything is written and synced before it is signed.
Rule 2: of conflicting statements the first counts. It may be signed again, but no other.
Rule 3: a torn tail is truncated, since none of it was signed. Any other damage is a loss, and so is
a new log on a node that had one. The node reports a loss in the audit log.
Rule 4: once an election is sealed, no further ballot of it is logged or signed for.
Rule 5: the file of a deleted election is removed. Replaying the Raft log does not bring it back.

The files are `statements`, and one file of ballots for each election, named by its hash in hex. A
record is its length, its CRC-32C (little-endian u32 each) and its content.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import closing
from itertools import islice
from struct import Struct
from threading import Lock

from google_crc32c import value

from quorate_proto.signing.encoding import digest, u64
from quorate_replication.state.ballot_box.sealed import AcceptedBallot
from quorate_replication.state.roll.signed import CompactKeySet
from quorate_replication.storage.disk import AppendFile, Disk

STATEMENTS = "statements"
BEGUN = 0
DELETED = 253
SEALED = 254
LOST = 255
"""Kinds of records in `statements`; the others are those of `Attest`."""
MAX_UNSYNCED_BYTES = 1 << 20
MAX_STATEMENT_BYTES = 1024
"""The most bytes between two syncs. A longer unreadable tail is damage, not a torn write."""
LOCK_TIMEOUT_S = 0.01
_HEAD = Struct("<II")
_E = 32
_NUMBER = 8
_KEY = 32
_SIGNATURE = 64
_ID = 16
_BALLOT = _NUMBER + _KEY + _SIGNATURE


class SignedLog:
    """The statements and ballots that this node has signed. Thread-safe.

    Methods raise OSError, on which the node must stop.
    """

    def __init__(self, disk: Disk) -> None:
        self._disk = disk
        self._lock = Lock()
        self._messages: dict[tuple[int, bytes], bytes] = {}
        self._ballots: dict[bytes, _Ballots] = {}
        self._statements = _AppendLog(disk, STATEMENTS, self._load, MAX_STATEMENT_BYTES)
        self.damaged = self._statements.damaged
        """Whether statements were lost, so that the node might contradict one."""

    def _load(self, record: bytes) -> None:
        kind = record[0]
        name = record[1 : 1 + _E]
        message = record[1 + _E :]
        self._messages.setdefault((kind, name), message)

    # ------------------------------------------------------------------ statements

    @property
    def has_begun(self) -> bool:
        """Whether `begin` has been called for this log."""
        return (BEGUN, bytes(_E)) in self._messages

    def begin(self, in_progress: Iterable[bytes]) -> None:
        """Record the elections that this node may have signed for before this log existed."""
        for e in in_progress:
            self.record_statement(LOST, e, b"")
        self.record_statement(BEGUN, b"", b"")

    @property
    def lost(self) -> list[bytes]:
        """The elections in which this node may have signed more than the log holds."""
        return [name for kind, name in self._messages.copy() if kind == LOST]

    def record_statement(self, kind: int, name: bytes, message: bytes) -> bytes:
        """Record a message before signing it, and return the first one with this kind and name."""
        name = name.ljust(_E, b"\0")
        with self._lock:
            if (kind, name) not in self._messages:
                self._statements.append([bytes([kind]) + name + message])
                self._messages[kind, name] = message
            return self._messages[kind, name]

    # ------------------------------------------------------------------ ballots

    def contains(self, cast: AcceptedBallot) -> bool:
        """Return whether a ballot is logged with this signature."""
        with self._lock:
            e = cast.election
            return not self._is_deleted(e) and _id_of(_packed(cast)) in self._of(e).ids

    def seal(self, e: bytes) -> None:
        """Permanently refuse further ballots of an election."""
        self.record_statement(SEALED, e, b"")

    def delete(self, e: bytes) -> None:
        """Remove an election's ballots for good. Its statements stay: they have only hashes."""
        self.record_statement(DELETED, e, b"")
        self.release(e)
        if e.hex() in self._disk.names():
            self._disk.remove(e.hex())
            self._disk.sync_folder()

    def _is_deleted(self, e: bytes) -> bool:
        return (DELETED, e) in self._messages

    def append(self, ballots: Iterable[AcceptedBallot]) -> bool:
        """Log ballots durably, and return whether all are in the log (rule 4)."""
        with self._lock:
            return self._append(ballots)

    def try_append(self, e: bytes, ballots: Iterable[AcceptedBallot]) -> bool:
        """Like `append`, but return False rather than wait for the lock or load a file."""
        if not self._lock.acquire(timeout=LOCK_TIMEOUT_S):
            return False
        try:
            return e in self._ballots and self._append(ballots)
        finally:
            self._lock.release()

    def _append(self, ballots: Iterable[AcceptedBallot]) -> bool:
        new: dict[bytes, dict[bytes, bytes]] = {}
        for cast in ballots:
            packed = _packed(cast)
            if self._is_deleted(cast.election):
                new[cast.election] = {}
            elif (known_by := _id_of(packed)) not in self._of(cast.election).ids:
                new.setdefault(cast.election, {})[known_by] = packed
        taken = [e for e in new if (SEALED, e) not in self._messages and not self._is_deleted(e)]
        for e in taken:
            self._ballots[e].file.append(new[e].values())
            self._ballots[e].ids.add(new[e])
        return len(taken) == len(new)

    def count(self, e: bytes) -> int:
        """Return the number of logged ballots of an election."""
        with self._lock:
            return 0 if self._is_deleted(e) else len(self._of(e).ids)

    def ballots(self, e: bytes) -> Iterator[AcceptedBallot]:
        """Yield the logged ballots of an election. Some may have invalid signatures."""
        with self._lock:
            if self._is_deleted(e):
                return
            known = self._of(e)
            records = islice(known.file.records(), len(known.ids))  # later ones may not be synced
        for record in records:
            yield _unpacked(e, record)

    def release(self, e: bytes) -> None:
        """Drop an election's in-memory index and close its file."""
        with self._lock:
            if (ballots := self._ballots.pop(e, None)) is not None:
                ballots.file.close()

    def _of(self, e: bytes) -> "_Ballots":
        if e not in self._ballots:
            found = self._ballots[e] = _Ballots(self._disk, e)
            if found.file.damaged and (LOST, e) not in self._messages:
                self._statements.append([bytes([LOST]) + e])
                self._messages[LOST, e] = b""
        return self._ballots[e]

    def close(self) -> None:
        """Close its files."""
        for file in (self._statements, *(each.file for each in self._ballots.values())):
            file.close()


class _Ballots:
    """One election's file of ballots, and an in-memory index of their ids."""

    def __init__(self, disk: Disk, e: bytes) -> None:
        self.ids = CompactKeySet(_ID)
        self.file = _AppendLog(
            disk, e.hex(), lambda record: self.ids.add((_id_of(record),)), MAX_UNSYNCED_BYTES
        )


class _AppendLog:
    """An append-only file of checksummed records, synced at least every `write_bytes`.

    `on_record` is called with each existing record.
    """

    def __init__(
        self, disk: Disk, name: str, on_record: Callable[[bytes], None], write_bytes: int
    ) -> None:
        self._disk = disk
        self._name = name
        self._write_bytes = write_bytes
        self.damaged = False
        if name not in disk.names():
            self._file: AppendFile = disk.create(name)
            self._file.sync()
            disk.sync_folder()
            return
        end = 0
        for record in self.records():
            end += _HEAD.size + len(record)
            on_record(record)
        self._file = disk.append_to(name)
        if end < self._file.size:
            self.damaged = self._file.size - end > write_bytes
            self._file.close()
            disk.truncate(name, end)
            self._file = disk.append_to(name)
        disk.rewrite(name, max(0, end - write_bytes))  # an earlier sync may have failed silently

    def records(self) -> Iterator[bytes]:
        """Yield the records up to the first unreadable one, reading in chunks."""
        at = 0
        with closing(self._disk.open(self._name)) as file:
            while some := list(_records(file.read(at, MAX_UNSYNCED_BYTES))):
                at += sum(_HEAD.size + len(record) for record in some)
                yield from some

    def append(self, records: Iterable[bytes]) -> None:
        """Append records and sync them."""
        waiting = bytearray()
        for record in records:
            framed = _HEAD.pack(len(record), value(record)) + record
            if len(waiting) + len(framed) > self._write_bytes:
                self._write(waiting)
                waiting.clear()
            waiting += framed
        self._write(waiting)

    def _write(self, data: bytearray) -> None:
        if data:
            self._file.append(data)
            self._file.sync()

    def close(self) -> None:
        """Close the file without syncing."""
        self._file.close()


def _records(data: bytes) -> Iterator[bytes]:
    start = _HEAD.size
    while start <= len(data):
        length, crc = _HEAD.unpack_from(data, start - _HEAD.size)
        record = data[start : start + length]
        if not 0 < length == len(record) or value(record) != crc:
            return
        yield record
        start += length + _HEAD.size


def _packed(cast: AcceptedBallot) -> bytes:
    return u64(cast.number) + cast.key + cast.signature + cast.ballot


def _unpacked(e: bytes, record: bytes) -> AcceptedBallot:
    number = int.from_bytes(record[:_NUMBER])
    key = record[_NUMBER : _NUMBER + _KEY]
    return AcceptedBallot(e, number, key, record[_BALLOT:], record[_NUMBER + _KEY : _BALLOT])


def _id_of(packed: bytes) -> bytes:
    return digest(packed)[:_ID]
