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

from google_crc32c import extend
from google_crc32c import value as crc32c

from quorate_replication.runtime import Job
from quorate_replication.storage.disk import REPLACE_HINT, SNAPSHOT, AppendFile, Disk, ReadFile
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.storage.wal_format import WalError
from quorate_replication.transport.messages import MAX_SNAPSHOT_BYTES

FORMAT_VERSION = 1
BLOCK_BYTES = 256 << 10
_MAGIC = b"QUORSNAP"
_HEADER_FIELDS = Struct("<8sIQQ")  # magic, format version, last index, last term
_U32 = Struct("<I")
_BLOCK_HEADER = Struct("<II")  # length, CRC
_TRAILER = Struct("<QI")  # the length and the CRC of the whole stream
HEADER_BYTES = _HEADER_FIELDS.size + _U32.size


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
    """Yield the file in pieces: the header, each block, and the trailer."""
    fields = _HEADER_FIELDS.pack(_MAGIC, FORMAT_VERSION, index, term)
    yield fields + _U32.pack(crc32c(fields))

    stream_bytes = 0
    stream_crc = 0
    for block in _split_into_blocks(stream):
        stream_bytes += len(block)
        stream_crc = extend(stream_crc, block)
        yield _encode_block(len(block), block)

    # The trailer is framed like a block, with a length of 0.
    yield _encode_block(0, _TRAILER.pack(stream_bytes, stream_crc))


def _split_into_blocks(stream: Iterable[bytes]) -> Iterator[bytes]:
    """Yield a stream in blocks of `BLOCK_BYTES`. The last may be shorter, but is never empty."""
    buffer = bytearray()
    for piece in stream:
        buffer += piece
        while len(buffer) >= BLOCK_BYTES:
            block = bytes(buffer[:BLOCK_BYTES])
            del buffer[:BLOCK_BYTES]
            yield block
    if buffer:
        yield bytes(buffer)


def _encode_block(length: int, data: bytes) -> bytes:
    return _BLOCK_HEADER.pack(length, _block_crc(length, data)) + data


def _block_crc(length: int, data: bytes) -> int:
    return extend(crc32c(_U32.pack(length)), data)


def read_header(file: ReadFile, path: str) -> SnapshotHeader:
    """Check and return the header. Raises SnapshotDamaged, OSError."""
    header = file.read(0, HEADER_BYTES)
    if len(header) < HEADER_BYTES:
        raise _damaged(path, "it is cut short")
    fields = header[: _HEADER_FIELDS.size]
    magic, version, index, term = _HEADER_FIELDS.unpack(fields)
    (crc,) = _U32.unpack_from(header, _HEADER_FIELDS.size)
    if magic != _MAGIC or crc != crc32c(fields):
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
    stream_bytes = 0
    stream_crc = 0
    while True:
        length, data = _read_block(file, path, offset)
        offset += _BLOCK_HEADER.size + len(data)
        if length == 0:  # the trailer
            break
        stream_bytes += length
        stream_crc = extend(stream_crc, data)
        yield data

    # Each block is valid by itself, but one may be missing, repeated or out of order.
    expected_bytes, expected_crc = _TRAILER.unpack(data)
    if stream_bytes != expected_bytes or stream_crc != expected_crc or offset != file.size:
        raise _damaged(path, "its parts don't belong together")


def _read_block(file: ReadFile, path: str, offset: int) -> tuple[int, bytes]:
    """Return the length field and the verified data of the block or trailer at `offset`."""
    block_header = file.read(offset, _BLOCK_HEADER.size)
    if len(block_header) < _BLOCK_HEADER.size:
        raise _damaged(path, f"it ends at byte {file.size}, before its end")
    length, crc = _BLOCK_HEADER.unpack(block_header)
    if length > BLOCK_BYTES:
        raise _damaged(path, f"the block at byte {offset} can't be read")

    data_bytes = _TRAILER.size if length == 0 else length
    data = file.read(offset + _BLOCK_HEADER.size, data_bytes)
    if _block_crc(length, data) != crc or len(data) < data_bytes:
        raise _damaged(path, f"the block at byte {offset} can't be read")
    return length, data


def _damaged(path: str, problem: str) -> SnapshotDamaged:
    return SnapshotDamaged(f"{path} is damaged: {problem}. {REPLACE_HINT}.")


PARTIAL = "snapshot.partial"
"""The file name of a snapshot that this member is writing."""
INCOMING = "snapshot.incoming"
"""The file name of a snapshot that it is receiving."""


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
        # A snapshot written here and a received one are installed by different threads (rule 2).
        self._install_lock = Lock()

    def header(self) -> SnapshotHeader | None:
        """Return the current snapshot's header, or None without one. Raises SnapshotDamaged."""
        return self._header_of(SNAPSHOT)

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
            self._receiver.close()  # otherwise it could still write into the file
        self._receiver = SnapshotReceiver(self._disk.create(INCOMING), index, term, size)
        return self._receiver

    def verify_incoming(self, index: int, term: int) -> Job[bool]:
        """Verify and sync the received file. Return False if it is damaged or unexpected."""
        try:
            header = self._header_of(INCOMING)
            if header is None or header.index != index or header.term != term:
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

    def _header_of(self, name: str) -> SnapshotHeader | None:
        try:
            file = self._disk.open(name)
        except FileNotFoundError:
            return None
        with closing(file):
            return read_header(file, f"{self._disk.path}/{name}")

    def _install(self, name: str) -> SnapshotHeader:
        """Rename a file to `snapshot` unless the current one is newer. Return the one in place."""
        with self._install_lock:
            new_header = self._header_of(name)
            old_header = self.header()
            if new_header is None:
                raise FileNotFoundError(f"{self._disk.path}/{name} is gone")
            if old_header is not None and old_header.index > new_header.index:
                self._disk.remove(name)
                return old_header
            self._disk.rename(name, SNAPSHOT)
            self._disk.sync_folder()
            return new_header


def find_gap(first_index: int, header: SnapshotHeader | None, path: str) -> str | None:
    """Describe the gap between the snapshot and the log's first index, if there is one."""
    # Entry 1 is always a no-op, so a log may begin with it without any snapshot.
    covered_index = 1 if header is None else header.index
    if first_index <= covered_index:
        return None
    finding = "is missing" if header is None else f"ends with entry {header.index}"
    return (
        f"the journal in {path} begins with entry {first_index}, but {path}/{SNAPSHOT} {finding}:"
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
