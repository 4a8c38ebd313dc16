"""The backup file: its format, reader and writer.

Layout, little-endian: magic (8 bytes), format version (u32), header length (u32), the header
(`BackupHeader` of backup.proto), the state stream, the side files as in backup.proto, their length
(u64), the state's length (u64), and the SHA-256 of all that. Version 1 has no side files and no
length for them.

Rule 1. It is written atomically, with mode 0600, because it shows who has voted.
Rule 2. It replaces only an older backup of the same cluster. A recovered cluster counts as the
        same, despite its new id.
Rule 3. No content is trusted before the checksum is verified.
"""

import io
import os
import re
from abc import ABC, abstractmethod
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field, replace
from hashlib import sha256
from pathlib import Path
from struct import Struct
from typing import BinaryIO

from google.protobuf.message import DecodeError

from quorate_client.errors import LocalError
from quorate_client.files.io import Download, read_error, write_error
from quorate_proto.v1.backup_pb2 import BackupEnd, BackupHeader

FORMAT_VERSION = 2
_WITHOUT_FILES = 1
MAX_HEADER_BYTES = 64 << 10
READ_BYTES = 1 << 20
MAGIC = b"QUORBACK"
PREFIX = Struct("<8sII")
_LENGTH = Struct("<Q")
LENGTHS = Struct("<QQ")
_HASH_BYTES = 32
_SIZE_BYTES = 8
_FILE_NAME = re.compile(r"[0-9a-f]{64}|[a-z]+-[0-9a-f]+\.note")
"""Valid names of side files."""


@dataclass(frozen=True, slots=True)
class Backup:
    """A verified backup file. `sha256` covers only the state."""

    path: Path
    header: BackupHeader
    state_bytes: int
    sha256: bytes
    begins_at: int
    """The offset of the state in the file. The side files follow it."""
    files_bytes: int = 0
    content: bytes | None = field(default=None, repr=False)
    """The whole backup, if it was decrypted from `path` into memory."""

    def _open(self) -> BinaryIO:
        return self.path.open("rb") if self.content is None else io.BytesIO(self.content)

    def state(self) -> Iterator[bytes]:
        """Yield the state stream in chunks. Raises LocalError."""
        try:
            with self._open() as file:
                file.seek(self.begins_at)
                yield from _read_chunks(file, self.state_bytes)
        except OSError as error:
            raise read_error(self.path, error) from error

    def files(self) -> Iterator[tuple[str, bytes]]:
        """Yield the name and content of each side file. Raises LocalError."""
        try:
            with self._open() as file:
                file.seek(self.begins_at + self.state_bytes)
                end = file.tell() + self.files_bytes
                while file.tell() < end:
                    name = file.read(file.read(1)[0]).decode()
                    size = int.from_bytes(file.read(_SIZE_BYTES))
                    if not _FILE_NAME.fullmatch(name) or file.tell() + size > end:
                        raise _damaged(self.path)
                    yield name, file.read(size)
        except OSError as error:
            raise read_error(self.path, error) from error


def read_backup(path: Path) -> Backup:
    """Read and verify a whole backup. Raises LocalError."""
    try:
        if not path.is_file():
            problem = "not a regular file" if path.exists() else "no such file"
            raise LocalError(f"{path}: {problem}; name a backup that `quorate backup` made")
        with path.open("rb") as file:
            return _read(path, file)
    except OSError as error:
        raise read_error(path, error) from error


def parse_backup(path: Path, content: bytes) -> Backup:
    """Verify a backup that was decrypted from `path`. Raises LocalError."""
    return replace(_read(path, io.BytesIO(content)), content=content)


def _read(path: Path, file: BinaryIO) -> Backup:
    size = file.seek(0, os.SEEK_END)
    file.seek(0)
    head = file.read(PREFIX.size)
    if head[: len(MAGIC)] != MAGIC:
        raise LocalError(f"{path}: not a backup; name a file that `quorate backup` made")
    if len(head) < PREFIX.size:
        raise _damaged(path)
    _, version, header_bytes = PREFIX.unpack(head)
    if version > FORMAT_VERSION:
        raise LocalError(
            f"{path}: a backup of format version {version}, which is newer than this program (it "
            f"knows {FORMAT_VERSION}); update it"
        )
    lengths = _LENGTH.size if version == _WITHOUT_FILES else LENGTHS.size
    content_bytes = size - PREFIX.size - header_bytes - lengths - _HASH_BYTES
    if header_bytes > MAX_HEADER_BYTES or content_bytes < 0:
        raise _damaged(path)
    packed = file.read(header_bytes)
    file.seek(size - lengths - _HASH_BYTES)
    end = file.read(lengths)
    files_bytes, state_bytes = LENGTHS.unpack(end.rjust(LENGTHS.size, b"\0"))
    if files_bytes + state_bytes != content_bytes:
        raise _damaged(path)
    begins_at = PREFIX.size + header_bytes
    file.seek(begins_at)
    everything = sha256(head + packed)
    state = sha256()
    for chunk in _read_chunks(file, state_bytes):
        everything.update(chunk)
        state.update(chunk)
    for chunk in _read_chunks(file, files_bytes):
        everything.update(chunk)
    everything.update(end)
    file.seek(lengths, os.SEEK_CUR)
    if file.read() != everything.digest():
        raise _damaged(path)
    try:
        header = BackupHeader.FromString(packed)
    except DecodeError:
        raise _damaged(path) from None
    return Backup(path, header, state_bytes, state.digest(), begins_at, files_bytes)


def _read_chunks(file: BinaryIO, size: int) -> Iterator[bytes]:
    while chunk := file.read(min(size, READ_BYTES)):
        size -= len(chunk)
        yield chunk


def _damaged(path: Path) -> LocalError:
    return LocalError(
        f"{path}: cut short or damaged: the checksum does not match; use another copy, or "
        "an older backup"
    )


class BackupEncoder(ABC):
    """Turns the parts that a node sends into the bytes of a backup file. Raises LocalError."""

    def __init__(self) -> None:
        self.header = BackupHeader()
        self._reset()

    @abstractmethod
    def _start(self, header: BackupHeader) -> None:
        """Discard all output so far."""

    @abstractmethod
    def _output(self, data: bytes) -> None:
        """Take the next bytes of the file."""

    @property
    def written_bytes(self) -> int:
        """The bytes of state and side files written so far."""
        return self._state_bytes + self._files_bytes

    def begin(self, header: BackupHeader) -> None:
        """Start the backup, discarding what another node sent before."""
        self._start(header)
        self._reset()
        self.header = header
        packed = header.SerializeToString()
        self._emit(PREFIX.pack(MAGIC, FORMAT_VERSION, len(packed)) + packed)
        self._begins_at = PREFIX.size + len(packed)

    def add(self, chunk: bytes) -> None:
        """Write the next chunk of the state."""
        self._emit(chunk)
        self._state.update(chunk)
        self._state_bytes += len(chunk)

    def add_files(self, chunk: bytes) -> None:
        """Write the next chunk of the side files."""
        self._emit(chunk)
        self._files.update(chunk)
        self._files_bytes += len(chunk)

    def is_complete(self, end: BackupEnd) -> bool:
        """Return whether the sizes and hashes match those that the node reports."""
        state = (end.state_bytes, end.sha256) == (self._state_bytes, self._state.digest())
        if not end.files_sha256:  # a node of version 0.1 has none
            return state and not self._files_bytes
        files = self._files_bytes, self._files.digest()
        return state and (end.files_bytes, end.files_sha256) == files

    def _end(self) -> None:
        self._emit(LENGTHS.pack(self._files_bytes, self._state_bytes))
        self._emit(self._all.digest())

    def _reset(self) -> None:
        self._all, self._state, self._files = sha256(), sha256(), sha256()
        self._state_bytes = self._files_bytes = self._begins_at = 0

    def _emit(self, data: bytes) -> None:
        self._all.update(data)
        self._output(data)


class BackupWriter(BackupEncoder, Download):
    """A context manager that writes a backup. An unfinished backup leaves no file.

    `former_ids` are the cluster's earlier ids. Raises LocalError if `path` cannot be written, or
    exists and is not a backup.
    """

    def __init__(self, path: Path, former_ids: Collection[str] = ()) -> None:
        self._former_ids = former_ids
        self._replaced = _replaced_cluster_id(path)
        BackupEncoder.__init__(self)
        Download.__init__(self, path)

    def finish(self) -> Backup:
        """Sync the file and rename it into place. Raises LocalError."""
        self._end()
        self._commit()
        return Backup(
            path=self._path,
            header=self.header,
            state_bytes=self._state_bytes,
            sha256=self._state.digest(),
            begins_at=self._begins_at,
            files_bytes=self._files_bytes,
        )

    def _start(self, header: BackupHeader) -> None:
        if self._replaced not in (None, header.cluster_id, *self._former_ids):
            raise LocalError(
                f"{self._path}: exists and is a backup of another cluster, {self._replaced}; name"
                " another file"
            )
        self._restart()

    def _output(self, data: bytes) -> None:
        self._write(data)


def _replaced_cluster_id(path: Path) -> str | None:
    """Return the cluster id of the backup at `path`; None if it is absent or damaged.

    Raises LocalError if the file is not a backup.
    """
    try:
        if not path.exists():
            return None
        if not path.is_file():
            raise LocalError(f"{path}: exists and is not a regular file; name another")
        with path.open("rb") as file:
            head = file.read(PREFIX.size)
            if head[: len(MAGIC)] not in (MAGIC, b""):
                raise LocalError(f"{path}: exists and is not a backup; name another file")
            if len(head) < PREFIX.size:
                return None
            size = min(PREFIX.unpack(head)[2], MAX_HEADER_BYTES)
            return BackupHeader.FromString(file.read(size)).cluster_id
    except DecodeError:
        return None
    except OSError as error:
        raise write_error(path, error) from error
