"""Snapshot files: their format, and their atomic replacement.

Rule 1: a snapshot is written or received under another name, checked and synced before it is
renamed to `snapshot`. So a crash leaves the old or the new one intact.
Rule 2: an older snapshot never replaces a newer one, because the log before the newer one is gone.
Rule 3: the log is compacted or reset only after the snapshot is in place.

Layout, little-endian:
- Header: magic (8 bytes), format version (u32), last index and term (u64 each), their CRC-32C.
- Blocks: length (u32, not 0), CRC-32C of the length and the data, data.
- Trailer: 0 (u32), CRC-32C of the zero and the rest, the stream's length (u64), its CRC-32C.

`write` and `verify_incoming` run off the Raft thread.

At startup, after any crash, `reconcile` aligns the write-ahead log with the snapshot:

Rule 4: if the log holds the snapshot's last entry, the entries after it are kept.
Rule 5: if it ends earlier or has another entry there, it is reset. Its entries are in the snapshot
or contradict committed ones.
Rule 6: a log that starts after the snapshot is refused, because entries are missing.
"""

from collections.abc import Generator, Iterable, Iterator
from contextlib import closing
from dataclasses import dataclass
from struct import Struct
from threading import Lock

from google_crc32c import extend, value

from quorate_replication.runtime import Job
from quorate_replication.storage.disk import REPLACE_HINT, SNAPSHOT, AppendFile, Disk, ReadFile
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.storage.wal_format import WalError
from quorate_replication.transport.messages import MAX_SNAPSHOT_BYTES

FORMAT_VERSION = 1
BLOCK_BYTES = 256 << 10
_MAGIC = b"QUORSNAP"
_FIELDS = Struct("<8sIQQ")
_U32 = Struct("<I")
_BLOCK = Struct("<II")
_END = Struct("<QI")
HEADER_BYTES = _FIELDS.size + _U32.size


class SnapshotDamaged(ValueError):  # noqa: N818 - named after the condition
    """A snapshot file is unusable."""


@dataclass(frozen=True, slots=True)
class SnapshotHeader:
    """A snapshot's position in the log, and its size."""

    index: int
    """The index of its last entry."""
    term: int
    size: int
    """The file size in bytes."""


def encode(index: int, term: int, stream: Iterable[bytes]) -> Generator[bytes, None, None]:
    """Return the file in pieces: the header, each block, the end."""
    fields = _FIELDS.pack(_MAGIC, FORMAT_VERSION, index, term)
    yield fields + _U32.pack(value(fields))
    total = crc = 0
    buffer = bytearray()
    for piece in stream:
        buffer += piece
        while len(buffer) >= BLOCK_BYTES:
            block = bytes(buffer[:BLOCK_BYTES])
            del buffer[:BLOCK_BYTES]
            total = total + len(block)
            crc = extend(crc, block)
            yield _encode_block(block)
    if buffer:
        block = bytes(buffer)
        total = total + len(block)
        crc = extend(crc, block)
        yield _encode_block(block)
    yield _encode_block(b"", _END.pack(total, crc))


def _encode_block(block: bytes, end: bytes = b"") -> bytes:
    length = _U32.pack(len(block))
    return b"".join((length, _U32.pack(extend(value(length), block + end)), block, end))


def read_header(file: ReadFile, path: str) -> SnapshotHeader:
    """Check and return the header. Raises SnapshotDamaged, OSError."""
    head = file.read(0, HEADER_BYTES)
    if len(head) < HEADER_BYTES:
        raise _damaged(path, "it is cut short")
    magic, version, index, term = _FIELDS.unpack_from(head)
    if magic != _MAGIC or _U32.unpack_from(head, _FIELDS.size) != (value(head[: _FIELDS.size]),):
        raise _damaged(path, "its header can't be read")
    if version != FORMAT_VERSION:
        raise SnapshotDamaged(
            f"{path} has format version {version}, which is newer than this program"
            f" (it knows {FORMAT_VERSION}); update it."
        )
    return SnapshotHeader(index, term, file.size)


def read_blocks(file: ReadFile, path: str) -> Generator[bytes, None, None]:
    """Yield the verified blocks. The stream is known to be complete only at its end.

    Raises SnapshotDamaged, OSError.
    """
    read_header(file, path)
    offset = HEADER_BYTES
    total = 0
    crc = 0
    while True:
        head = file.read(offset, _BLOCK.size)
        if len(head) < _BLOCK.size:
            raise _damaged(path, f"it ends at byte {file.size}, before its end")
        length, checked = _BLOCK.unpack(head)
        if length > BLOCK_BYTES:
            raise _damaged(path, f"the block at byte {offset} can't be read")
        rest = file.read(offset + _BLOCK.size, length or _END.size)
        if extend(value(head[: _U32.size]), rest) != checked or len(rest) < (length or _END.size):
            raise _damaged(path, f"the block at byte {offset} can't be read")
        offset += _BLOCK.size + len(rest)
        if not length:
            break
        total = total + length
        crc = extend(crc, rest)
        yield rest
    if _END.unpack(rest) != (total, crc) or offset != file.size:
        raise _damaged(path, "its parts don't belong together")


def _damaged(path: str, what: str) -> SnapshotDamaged:
    return SnapshotDamaged(f"{path} is damaged: {what}. {REPLACE_HINT}.")


PARTIAL = "snapshot.partial"
INCOMING = "snapshot.incoming"


class SnapshotReceiver:
    """An incoming snapshot: a byte-for-byte copy of the sender's file."""

    def __init__(self, file: AppendFile, index: int, term: int, size: int) -> None:
        """Use `SnapshotStore.receiver`."""
        self._file = file
        self.index = index
        self.term = term
        self.size = size

    @property
    def offset(self) -> int:
        """The number of bytes received."""
        return self._file.size

    @property
    def complete(self) -> bool:
        """Whether all bytes have arrived. They are not verified yet."""
        return self.offset == self.size

    def add(self, offset: int, data: bytes) -> bool:
        """Append a chunk. Return False if it is out of order or too long. Raises OSError."""
        if offset != self.offset or offset + len(data) > self.size:
            return False
        self._file.append(data)
        return True

    def close(self) -> None:
        """Close the file."""
        self._file.close()


class SnapshotStore:
    """A member's snapshot files. Every method may raise OSError."""

    def __init__(self, disk: Disk) -> None:
        self._disk = disk
        self._receiver: SnapshotReceiver | None = None
        self._install_lock = Lock()  # of one written here and one received, the newer must win

    def header(self) -> SnapshotHeader | None:
        """Return the current snapshot's header, or None without one. Raises SnapshotDamaged."""
        return self._header(SNAPSHOT)

    def open(self) -> tuple[SnapshotHeader, ReadFile]:
        """Open the current snapshot for sending. It stays readable when it is replaced.

        Raises SnapshotDamaged, FileNotFoundError.
        """
        file = self._disk.open(SNAPSHOT)
        try:
            return read_header(file, f"{self._disk.path}/{SNAPSHOT}"), file
        except BaseException:
            file.close()
            raise

    def stream(self, name: str = SNAPSHOT) -> Iterator[bytes]:
        """Return the current snapshot's verified blocks. Raises SnapshotDamaged, OSError."""
        with closing(self._disk.open(name)) as file:
            yield from read_blocks(file, f"{self._disk.path}/{name}")

    def write(self, index: int, term: int, stream: Iterable[bytes]) -> Job[SnapshotHeader]:
        """Write a snapshot. Return the current one: this, or a newer one received meanwhile."""
        with closing(self._disk.create(PARTIAL)) as file:
            for piece in encode(index, term, stream):
                file.append(piece)
                yield
            file.sync()
        yield
        return self._install(PARTIAL)

    def receiver(self, index: int, term: int, size: int) -> SnapshotReceiver:
        """Start a new transfer of `size` bytes. Raises ValueError if it is too large."""
        if not 0 < size <= MAX_SNAPSHOT_BYTES:
            raise ValueError(f"a snapshot of {size} bytes, {MAX_SNAPSHOT_BYTES} are the limit")
        if self._receiver is not None:
            self._receiver.close()  # else it could still write into the file
        self._receiver = SnapshotReceiver(self._disk.create(INCOMING), index, term, size)
        return self._receiver

    def verify_incoming(self, index: int, term: int) -> Job[bool]:
        """Verify and sync the received file. Return False if it is damaged or unexpected."""
        try:
            header = self._header(INCOMING)
            if header is None or (header.index, header.term) != (index, term):
                return False
            for _ in self.stream(INCOMING):
                yield
        except SnapshotDamaged:
            return False
        with closing(self._disk.append_to(INCOMING)) as file:
            file.sync()
        return True

    def install_incoming(self) -> SnapshotHeader:
        """Install the verified snapshot, and return the header of the current one."""
        return self._install(INCOMING)

    def clean(self) -> None:
        """Remove temporary files left by a crash or an abandoned transfer, durably."""
        for name in sorted({PARTIAL, INCOMING}.intersection(self._disk.names())):
            self._disk.remove(name)
            self._disk.sync_folder()

    def _header(self, name: str) -> SnapshotHeader | None:
        try:
            file = self._disk.open(name)
        except FileNotFoundError:
            return None
        with closing(file):
            return read_header(file, f"{self._disk.path}/{name}")

    def _install(self, name: str) -> SnapshotHeader:
        with self._install_lock:
            new = self._header(name)
            old = self.header()
            if new is None:
                raise FileNotFoundError(f"{self._disk.path}/{name} is gone")
            if old is not None and old.index > new.index:
                self._disk.remove(name)
                return old
            self._disk.rename(name, SNAPSHOT)
            self._disk.sync_folder()
            return new


def find_gap(first_index: int, header: SnapshotHeader | None, path: str) -> str | None:
    """Describe the gap between the snapshot and the log's first index, if there is one."""
    covered = 1 if header is None else header.index  # entry 1 never is more than a no-op
    if first_index <= covered:
        return None
    state = "is missing" if header is None else f"ends with entry {header.index}"
    return (
        f"the journal in {path} begins with entry {first_index}, but {path}/{SNAPSHOT} {state}:"
        f" what lies between is lost. {REPLACE_HINT}."
    )


def reconcile(wal: WriteAheadLog, header: SnapshotHeader | None, path: str) -> None:
    """Make the log begin with the snapshot's last entry, durably.

    Raises WalError if entries are missing, DiskFailure.
    """
    gap = find_gap(wal.first_index, header, path)
    if gap is not None:
        raise WalError(gap)
    if header is None:
        return
    if wal.term_at(header.index) == header.term:
        wal.compact(header.index)
    else:
        wal.reset(header.index, header.term)
    wal.sync()
