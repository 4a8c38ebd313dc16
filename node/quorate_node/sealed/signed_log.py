"""The signed log: what this node has signed, kept where no leader's snapshot can overwrite it.

It holds the ballots that this node may sign receipts for, and its statements. A statement is an
attestation (see `attestation`), or one of this log's own markers, such as `SEALED`. The log lets
the node refuse to contradict itself, and show a ballot that is missing from the board.

Rule 1: everything is written and synced before it is signed.
Rule 2: of statements with the same kind and name, the first counts. It may be signed again, but no
other.
Rule 3: a torn tail, which a crash leaves of an unfinished write, is truncated, since none of it was
signed. Any other damage is a loss, and so is a missing file, or a new log on a node that had one.
The node reports a loss in the audit log.
Rule 4: once `seal` was called for an election, no further ballot of it is logged or signed for.
Rule 5: the file of a deleted election is removed. Replaying the Raft log does not bring it back.

The files are `statements`, and one file of ballots for each election, named by its hash in hex. A
record is its length, its CRC-32C (little-endian u32 each) and its content. The content is:

    of a statement   kind (1 byte) | name (32 bytes, an election's hash or id) | message
    of a ballot      voter number (u64) | voter's key | voter's signature | ballot
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import closing
from itertools import islice
from struct import Struct
from threading import Lock

from google_crc32c import value as crc32c

from quorate_proto.signing.encoding import digest, u64
from quorate_replication.state.ballot_box.sealed import AcceptedBallot
from quorate_replication.state.roll.signed import CompactKeySet
from quorate_replication.storage.disk import AppendFile, Disk

STATEMENTS = "statements"

# The kinds of record in `statements`, beside those of `Attest`.
BEGUN = 0
"""`begin` has finished."""
HAS_FILE = 252
"""The election has a file of ballots, so a missing one is a loss (rule 3)."""
DELETED = 253
"""The election's ballots were deleted (rule 5)."""
SEALED = 254
"""The election takes no further ballots (rule 4)."""
LOST = 255
"""This node may have signed for ballots of the election that the log lacks (rule 3)."""

# The most bytes between two syncs, in a file of ballots and in `statements`. A longer unreadable
# tail is damage, not a torn write.
MAX_UNSYNCED_BYTES = 1 << 20
MAX_STATEMENT_BYTES = 1024

LOCK_TIMEOUT_S = 0.01
"""How long `try_append` waits for the lock."""
_HEADER = Struct("<II")  # a record's length and checksum
_NAME_BYTES = 32
_ID_BYTES = 16

# The offsets in a ballot's record.
_KEY_START = 8
_SIGNATURE_START = _KEY_START + 32
_BALLOT_START = _SIGNATURE_START + 64


class SignedLog:
    """The statements and ballots that this node has signed. Thread-safe.

    Methods raise OSError, on which the node must stop.
    """

    def __init__(self, disk: Disk) -> None:
        self._disk = disk
        self._lock = Lock()
        self._messages: dict[tuple[int, bytes], bytes] = {}  # by kind and name
        self._ballot_files: dict[bytes, _BallotFile] = {}  # the open ones, by election hash
        self._statements = _AppendLog(disk, STATEMENTS, self._load_statement, MAX_STATEMENT_BYTES)
        self.damaged = self._statements.damaged
        """Whether statements were lost, so that the node might contradict one."""

    def _load_statement(self, record: bytes) -> None:
        kind = record[0]
        name = record[1 : 1 + _NAME_BYTES]
        message = record[1 + _NAME_BYTES :]
        self._messages.setdefault((kind, name), message)  # the first counts (rule 2)

    # ------------------------------------------------------------------ statements

    @property
    def has_begun(self) -> bool:
        """Whether `begin` has been called for this log."""
        return (BEGUN, bytes(_NAME_BYTES)) in self._messages

    def begin(self, in_progress: Iterable[bytes]) -> None:
        """Mark a new log as begun, and the elections that are `in_progress` as lost (rule 3).

        This node may have signed for their ballots before this log existed.
        """
        for election_hash in in_progress:
            self.record_statement(LOST, election_hash, b"")
        self.record_statement(BEGUN, b"", b"")

    @property
    def lost(self) -> list[bytes]:
        """The elections, by hash, in which this node may have signed more than the log holds."""
        # The copy takes the place of the lock, which another thread may hold during a sync.
        return [name for kind, name in self._messages.copy() if kind == LOST]

    def record_statement(self, kind: int, name: bytes, message: bytes) -> bytes:
        """Record a message before signing it, and return the first one with this kind and name."""
        name = name.ljust(_NAME_BYTES, b"\0")
        with self._lock:
            return self._record_statement(kind, name, message)

    def _record_statement(self, kind: int, name: bytes, message: bytes) -> bytes:
        """Write a statement unless there is one. The caller holds the lock."""
        if (kind, name) not in self._messages:
            self._statements.append([bytes([kind]) + name + message])
            self._messages[kind, name] = message
        return self._messages[kind, name]

    # ------------------------------------------------------------------ ballots

    def contains(self, cast: AcceptedBallot) -> bool:
        """Return whether a ballot is logged with this signature."""
        with self._lock:
            if self._is_deleted(cast.election):
                return False
            return _id_of(_pack_ballot(cast)) in self._open_ballots(cast.election).ids

    def seal(self, election_hash: bytes) -> None:
        """Permanently refuse further ballots of an election."""
        self.record_statement(SEALED, election_hash, b"")

    def delete(self, election_hash: bytes) -> None:
        """Remove an election's ballots for good. Its statements stay: they have only hashes."""
        self.record_statement(DELETED, election_hash, b"")
        self.release(election_hash)
        if election_hash.hex() in self._disk.names():
            self._disk.remove(election_hash.hex())
            self._disk.sync_folder()

    def _is_deleted(self, election_hash: bytes) -> bool:
        return (DELETED, election_hash) in self._messages

    def append(self, ballots: Iterable[AcceptedBallot]) -> bool:
        """Log ballots durably, and return whether all are in the log (rule 4)."""
        with self._lock:
            return self._append(ballots)

    def try_append(self, election_hash: bytes, ballots: Iterable[AcceptedBallot]) -> bool:
        """Like `append`, but return False rather than wait for the lock or load a file."""
        if not self._lock.acquire(timeout=LOCK_TIMEOUT_S):
            return False
        try:
            return election_hash in self._ballot_files and self._append(ballots)
        finally:
            self._lock.release()

    def _append(self, ballots: Iterable[AcceptedBallot]) -> bool:
        """Write the ballots that are not logged yet. The caller holds the lock."""
        # First find the records to write, by election hash and ballot id. A deleted election gets
        # an empty entry, which makes the result False without opening its file.
        new_records: dict[bytes, dict[bytes, bytes]] = {}
        for cast in ballots:
            if self._is_deleted(cast.election):
                new_records[cast.election] = {}
                continue
            record = _pack_ballot(cast)
            record_id = _id_of(record)
            if record_id not in self._open_ballots(cast.election).ids:
                new_records.setdefault(cast.election, {})[record_id] = record

        # Then write them, except to the elections that take no more ballots (rules 4 and 5).
        are_all_logged = True
        for election_hash, records_by_id in new_records.items():
            if (SEALED, election_hash) in self._messages or self._is_deleted(election_hash):
                are_all_logged = False
                continue
            ballot_file = self._ballot_files[election_hash]
            ballot_file.file.append(records_by_id.values())
            ballot_file.ids.add(records_by_id)
        return are_all_logged

    def count(self, election_hash: bytes) -> int:
        """Return the number of logged ballots of an election."""
        with self._lock:
            if self._is_deleted(election_hash):
                return 0
            return len(self._open_ballots(election_hash).ids)

    def ballots(self, election_hash: bytes) -> Iterator[AcceptedBallot]:
        """Yield the logged ballots of an election. Some may have invalid signatures."""
        with self._lock:
            if self._is_deleted(election_hash):
                return
            ballot_file = self._open_ballots(election_hash)
            # The file is read without the lock. Records that are added meanwhile may not be synced.
            records = islice(ballot_file.file.records(), len(ballot_file.ids))
        for record in records:
            yield _unpack_ballot(election_hash, record)

    def release(self, election_hash: bytes) -> None:
        """Drop an election's in-memory index and close its file."""
        with self._lock:
            ballot_file = self._ballot_files.pop(election_hash, None)
            if ballot_file is not None:
                ballot_file.file.close()

    def _open_ballots(self, election_hash: bytes) -> "_BallotFile":
        """Return an election's file of ballots, loading it on first use. The caller holds the lock.

        A damaged or missing file is recorded as a loss (rule 3).
        """
        if election_hash not in self._ballot_files:
            had_file = (HAS_FILE, election_hash) in self._messages
            if had_file and election_hash.hex() not in self._disk.names():
                self._record_statement(LOST, election_hash, b"")  # before a new file hides it
            ballot_file = _BallotFile(self._disk, election_hash)
            self._ballot_files[election_hash] = ballot_file
            if ballot_file.file.damaged:
                self._record_statement(LOST, election_hash, b"")
            self._record_statement(HAS_FILE, election_hash, b"")
        return self._ballot_files[election_hash]

    def close(self) -> None:
        """Close all files."""
        self._statements.close()
        for ballot_file in self._ballot_files.values():
            ballot_file.file.close()


class _BallotFile:
    """One election's file of ballots, and an in-memory index of their ids."""

    def __init__(self, disk: Disk, election_hash: bytes) -> None:
        self.ids = CompactKeySet(_ID_BYTES)
        self.file = _AppendLog(disk, election_hash.hex(), self._index_record, MAX_UNSYNCED_BYTES)

    def _index_record(self, record: bytes) -> None:
        self.ids.add([_id_of(record)])


class _AppendLog:
    """An append-only file of checksummed records, synced at least every `max_unsynced_bytes`.

    `on_record` is called with each existing record.
    """

    def __init__(
        self, disk: Disk, name: str, on_record: Callable[[bytes], None], max_unsynced_bytes: int
    ) -> None:
        self._disk = disk
        self._name = name
        self._max_unsynced_bytes = max_unsynced_bytes
        self.damaged = False
        """Whether more was unreadable than a torn write can explain."""
        if name not in disk.names():
            self._file: AppendFile = disk.create(name)
            self._file.sync()
            disk.sync_folder()
            return

        valid_size = 0
        for record in self.records():
            valid_size += _HEADER.size + len(record)
            on_record(record)

        self._file = disk.append_to(name)
        unreadable_size = self._file.size - valid_size
        if unreadable_size > 0:
            self.damaged = unreadable_size > max_unsynced_bytes
            self._file.close()
            disk.truncate(name, valid_size)
            self._file = disk.append_to(name)
        # An earlier sync may have failed silently, so the part that it covered is written again.
        disk.rewrite(name, max(0, valid_size - max_unsynced_bytes))

    def records(self) -> Iterator[bytes]:
        """Yield the records up to the first unreadable one, reading in chunks."""
        offset = 0
        with closing(self._disk.open(self._name)) as file:
            while True:
                chunk = file.read(offset, MAX_UNSYNCED_BYTES)
                records = list(_parse_records(chunk))
                if not records:
                    return
                offset += sum(_HEADER.size + len(record) for record in records)
                yield from records

    def append(self, records: Iterable[bytes]) -> None:
        """Append records and sync them."""
        buffer = bytearray()
        for record in records:
            framed = _HEADER.pack(len(record), crc32c(record)) + record
            if len(buffer) + len(framed) > self._max_unsynced_bytes:
                self._write(buffer)
                buffer.clear()
            buffer += framed
        self._write(buffer)

    def _write(self, data: bytearray) -> None:
        if data:
            self._file.append(data)
            self._file.sync()

    def close(self) -> None:
        """Close the file without syncing."""
        self._file.close()


def _parse_records(data: bytes) -> Iterator[bytes]:
    """Yield the records in `data`, up to the first that is empty, incomplete or corrupt."""
    start = _HEADER.size  # of the next record's content
    while start <= len(data):
        length, checksum = _HEADER.unpack_from(data, start - _HEADER.size)
        record = data[start : start + length]
        # A header of zeros has a correct checksum, so empty records must not count.
        if length == 0 or len(record) != length or crc32c(record) != checksum:
            return
        yield record
        start += length + _HEADER.size


def _pack_ballot(cast: AcceptedBallot) -> bytes:
    return u64(cast.number) + cast.key + cast.signature + cast.ballot


def _unpack_ballot(election_hash: bytes, record: bytes) -> AcceptedBallot:
    number = int.from_bytes(record[:_KEY_START])
    key = record[_KEY_START:_SIGNATURE_START]
    signature = record[_SIGNATURE_START:_BALLOT_START]
    ballot = record[_BALLOT_START:]
    return AcceptedBallot(election_hash, number, key, ballot, signature)


def _id_of(record: bytes) -> bytes:
    """Return the id under which the in-memory index knows a ballot's record."""
    return digest(record)[:_ID_BYTES]
