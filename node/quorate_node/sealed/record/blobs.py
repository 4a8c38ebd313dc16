"""A content-addressed store for blobs that are too large for the state, which has their hashes.

Rule 1: a blob is named by its SHA-256 and written atomically. A crash leaves at most a temporary
file, which `remove_temporary` deletes.
Rule 2: a blob that is read in full is verified. A corrupt one is deleted and fetched again.
Rule 3: an unreferenced blob is deleted after a grace period, since a reference may be on its way.
Rule 4: a note is a few bytes under a chosen name, such as the hash of an election's board.

Every method may block on the disk, so call it in a thread.
"""

import os
import re
from collections.abc import Container, Iterable, Iterator
from contextlib import closing
from hashlib import sha256
from itertools import count
from typing import NamedTuple, Self

from quorate_proto.signing.encoding import u64
from quorate_replication.errors import NotCommitted
from quorate_replication.storage import disk
from quorate_replication.storage.disk import Disk, ReadFile

CHUNK_BYTES = 1 << 20
MAX_BLOB_BYTES = 1 << 30
"""Enough for half a million ballots of maximum size."""
MAX_NOTE_BYTES = 8 << 10
GC_GRACE_S = 3600.0
"""How long an unreferenced blob is kept."""
_TEMPORARY = ".begun"
_NOTE = ".note"
_DIGEST = re.compile("[0-9a-f]{64}")
_NAME = re.compile("[a-z]+-[0-9a-f]+")  # other members supply note names too


class Blob(NamedTuple):
    """A blob's hash and size."""

    sha256: bytes
    size: int


class StoreError(NotCommitted):
    """A blob is missing or corrupt, and nothing was done."""


class BlobWriter:
    """A context manager that writes a blob. An unfinished blob leaves nothing behind."""

    def __init__(self, disk: Disk, name: str) -> None:
        self._disk = disk
        self._name = name
        self._file = disk.create(name)
        self._sha = sha256()
        self._is_temporary = True

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._file.close()
        if self._is_temporary:
            self._disk.remove(self._name)

    @property
    def size(self) -> int:
        """The number of bytes written."""
        return self._file.size

    def add(self, chunk: bytes) -> None:
        """Append a chunk. Raises StoreError if the blob becomes too large."""
        if self.size + len(chunk) > MAX_BLOB_BYTES:
            raise StoreError(f"a file may have {MAX_BLOB_BYTES} bytes, and this one has more")
        self._sha.update(chunk)
        self._file.append(chunk)

    def finish(self, expected: bytes = b"") -> Blob:
        """Commit the blob durably. Raises StoreError if its hash is not the `expected` one."""
        blob = Blob(self._sha.digest(), self.size)
        if expected not in (b"", blob.sha256):
            raise StoreError("the received data does not match the file's hash")
        self._file.sync()
        self._disk.rename(self._name, blob.sha256.hex())
        self._is_temporary = False
        self._disk.sync_folder()
        return blob


class BlobStore:
    """One node's blobs and notes, in a folder of their own."""

    def __init__(self, disk: Disk) -> None:
        self._disk = disk
        self._numbers = count(1)
        self._unreferenced: dict[str, float] = {}  # when each was first found unreferenced

    def remove_temporary(self) -> None:
        """Delete a previous process's temporary files. Call this once, at startup."""
        for name in self._disk.names():
            if name.endswith((_TEMPORARY, ".partial")):
                self._disk.remove(name)

    def begin(self) -> BlobWriter:
        """Start writing a blob. Raises OSError."""
        return BlobWriter(self._disk, self._temporary_name())

    def _temporary_name(self) -> str:
        """Return a name that is unique among threads and child processes."""
        return f"{os.getpid()}-{next(self._numbers)}{_TEMPORARY}"

    def put(self, chunks: Iterable[bytes]) -> Blob:
        """Write a blob. Raises OSError and StoreError."""
        with self.begin() as writer:
            buffer = bytearray()
            for chunk in chunks:  # often single rows, so buffer them
                buffer += chunk
                if len(buffer) >= CHUNK_BYTES:
                    writer.add(bytes(buffer))
                    buffer.clear()
            writer.add(bytes(buffer))
            return writer.finish()

    def open(self, digest: bytes) -> ReadFile | None:
        """Open a blob without verifying it, or return None. The caller closes it."""
        try:
            return self._disk.open(digest.hex())
        except FileNotFoundError:
            return None

    def find(self, digest: bytes) -> Blob | None:
        """Return a blob's hash and size, or None if it is not stored."""
        file = self.open(digest)
        if file is None:
            return None
        file.close()
        return Blob(digest, file.size)

    def begins_with(self, digest: bytes, prefix: bytes) -> bool:
        """Return whether a blob is stored, and has these first bytes."""
        file = self.open(digest)
        if file is None:
            return False
        with closing(file):
            return file.read(0, len(prefix)) == prefix

    def missing(self, digests: Iterable[bytes]) -> list[bytes]:
        """Return the hashes of those blobs that are not stored."""
        return [digest for digest in digests if self.find(digest) is None]

    def blobs(self) -> list[Blob]:
        """Return every stored blob."""
        blobs = [self.find(bytes.fromhex(name)) for name in self._blob_names()]
        return [blob for blob in blobs if blob is not None]  # one may be deleted meanwhile

    def _blob_names(self) -> list[str]:
        return [name for name in self._disk.names() if _DIGEST.fullmatch(name)]

    def chunks(self, digest: bytes) -> Iterator[bytes]:
        """Yield a blob's bytes. Raises StoreError at the end if they are corrupt."""
        file = self.open(digest)
        if file is None:
            raise StoreError("this node does not have a required file yet: ask another one")
        sha = sha256()
        offset = 0
        with closing(file):
            while chunk := file.read(offset, CHUNK_BYTES):
                sha.update(chunk)
                offset += len(chunk)
                yield chunk
        if sha.digest() != digest:
            self._disk.remove(digest.hex())
            raise StoreError(
                "a file on this node's disk was corrupt and has been removed: ask again"
            )

    def read(self, digest: bytes) -> bytes:
        """Return a blob's bytes. Raises StoreError if it is missing or corrupt."""
        return b"".join(self.chunks(digest))

    def verify(self, digest: bytes) -> None:
        """Raise StoreError if a blob is missing or corrupt."""
        for _ in self.chunks(digest):
            pass

    def lines(self, digest: bytes) -> Iterator[bytes]:
        """Yield a blob's lines without line ends. Raises StoreError as `chunks` does."""
        incomplete = b""
        for chunk in self.chunks(digest):
            *lines, incomplete = (incomplete + chunk).split(b"\n")
            yield from lines

    @property
    def folder(self) -> str:
        """The folder's path, for a child process."""
        return self._disk.path

    # ------------------------------------------------------------------ notes and maintenance

    def write_note(self, name: str, content: bytes) -> None:
        """Replace a note atomically and durably. Concurrent writers are safe."""
        disk.replace_file(self._disk, name + _NOTE, content, self._temporary_name())

    def read_note(self, name: str) -> bytes:
        """Return a note, or b"" if there is none. Raises ValueError for an invalid name."""
        if not _NAME.fullmatch(name):
            raise ValueError("invalid note name")
        try:
            return disk.read_whole(self._disk, name + _NOTE, MAX_NOTE_BYTES)
        except FileNotFoundError:
            return b""

    def backup_chunks(self, digests: Iterable[bytes]) -> Iterator[bytes]:
        """Yield blobs and all notes in the format of `backup.proto`. Raises StoreError."""
        for digest in digests:
            yield _heading(digest.hex(), self.size(digest))
            yield from self.chunks(digest)
        for name in self._disk.names():
            if name.endswith(_NOTE):
                note = self.read_note(name.removesuffix(_NOTE))
                yield _heading(name, len(note)) + note

    def size(self, digest: bytes) -> int:
        """Return a blob's size. Raises StoreError if it is missing."""
        blob = self.find(digest)
        if blob is None:
            raise StoreError("this node does not have a required file yet: ask another one")
        return blob.size

    def drop(self, digests: Iterable[bytes], kept: Container[bytes]) -> None:
        """Delete blobs at once, except those in `kept`."""
        for digest in set(digests):
            if digest not in kept and self.find(digest) is not None:
                self._disk.remove(digest.hex())

    def renew(self, digests: Iterable[bytes]) -> None:
        """Restart the grace period of blobs that are about to be referenced. Does not block."""
        for digest in digests:
            self._unreferenced.pop(digest.hex(), None)

    def collect_garbage(self, kept: Container[bytes], now_s: float) -> None:
        """Delete the blobs that have not been in `kept` for the grace period."""
        unreferenced = [name for name in self._blob_names() if bytes.fromhex(name) not in kept]
        self._unreferenced = {name: self._unreferenced.get(name, now_s) for name in unreferenced}
        for name, since_s in list(self._unreferenced.items()):
            if now_s - since_s >= GC_GRACE_S:
                self._disk.remove(name)
                self._unreferenced.pop(name, None)


def _heading(name: str, size: int) -> bytes:
    """Return what precedes a file in a backup: its name's length, its name and its size."""
    return bytes([len(name)]) + name.encode() + u64(size)
