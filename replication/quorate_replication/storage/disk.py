"""The interface to a member's data folder, its real implementation, and helpers for whole files.

The folder has no subfolders, and nothing in it is durable until it is synced.

Rule 1: appended data is durable only once `sync` has returned.
Rule 2: a creation, rename or removal is durable only once `sync_folder` has returned.
Rule 3: every method raises OSError. After an error of `append`, `sync` or `sync_folder` the file's
content is unknown, and the node must stop (DiskFailure).

`OsDisk` is the real implementation, and a running node uses its subclass `PinnedDisk`. The
simulator's disk loses and tears unsynced writes.

`OsDisk` does not buffer: appended data survives a kill of the process. Synced data survives a power
cut, if the device reports syncs truthfully.
"""

import operator
import os
from collections.abc import Callable, Generator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Protocol

from quorate_replication.runtime import DescriptorReserve


class AppendFile(Protocol):
    """A file that is open for appending."""

    @property
    def size(self) -> int:
        """The size in bytes, including unsynced data."""
        ...

    def append(self, data: bytes | bytearray | memoryview) -> None:
        """Write all of `data` at the end, or raise."""
        ...

    def sync(self) -> None:
        """Make what was appended durable (fdatasync)."""
        ...

    def close(self) -> None:
        """Close the file without syncing."""
        ...


class ReadFile(Protocol):
    """A file that is open for reading. Renaming another file over it does not affect it."""

    @property
    def size(self) -> int:
        """The size in bytes when the file was opened."""
        ...

    def read(self, offset: int, count: int) -> bytes:
        """Return up to `count` bytes from `offset` on; fewer only at the end."""
        ...

    def close(self) -> None:
        """Close the file."""
        ...


class Disk(Protocol):
    """A member's data folder."""

    @property
    def path(self) -> str:
        """The folder, for messages."""
        ...

    def names(self) -> list[str]:
        """Return the names of all files in it, sorted."""
        ...

    def create(self, name: str) -> AppendFile:
        """Open an empty file, truncating an existing one."""
        ...

    def append_to(self, name: str) -> AppendFile:
        """Open an existing file for appending."""
        ...

    def open(self, name: str) -> ReadFile:
        """Open an existing file for reading."""
        ...

    def truncate(self, name: str, size: int) -> None:
        """Truncate a file and sync it."""
        ...

    def rewrite(self, name: str, offset: int) -> None:
        """Rewrite a file's bytes from `offset` on unchanged, and sync it.

        After a failed sync the kernel may mark unwritten pages clean. The next process would read
        them and sync without an error. Rewriting makes them dirty again.
        """
        ...

    def rename(self, old: str, new: str) -> None:
        """Rename a file atomically, replacing the target."""
        ...

    def remove(self, name: str) -> None:
        """Remove a file."""
        ...

    def sync_folder(self) -> None:
        """Make creations, renames and removals durable."""
        ...


SNAPSHOT = "snapshot"
"""The file name of the current snapshot."""
MEMBER = "member.json"
"""The file name of the member's identity."""

REPLACE_HINT = (
    "Move this node's data folder away and start the node with --replace, so that it catches up"
    " from the other members; never edit the folder, and never put back an older copy of it"
)


def read_whole(disk: Disk, name: str, limit: int) -> bytes:
    """Return a file's content. Raises OSError, and ValueError if it is longer than `limit`."""
    with closing(disk.open(name)) as file:
        if file.size > limit:
            raise ValueError(f"{disk.path}/{name} is {file.size} bytes long, {limit} are the limit")
        return file.read(0, file.size)


def replace_file(disk: Disk, name: str, content: bytes, partial: str = "") -> None:
    """Replace a file durably, by way of the temporary file `partial`. Raises OSError."""
    partial = partial or f"{name}.partial"
    with closing(disk.create(partial)) as file:
        file.append(content)
        # Sync before the rename, or a power cut could leave the new name without its content.
        file.sync()
    disk.rename(partial, name)
    disk.sync_folder()


Timing = Callable[[Callable[[int], None], int], None]
"""Calls a sync function with a descriptor, and measures it."""
_REWRITE_BYTES = 1 << 20


def _write_all(descriptor: int, data: bytes | bytearray | memoryview) -> None:
    """Write all bytes. A nearly full disk accepts a part before it reports the error."""
    with memoryview(data) as view:
        written = 0
        while written < len(view):
            written += os.write(descriptor, view[written:])


class OsAppendFile:
    """A file that is open for appending."""

    def __init__(
        self, descriptors: DescriptorReserve, path: Path, flags: int, timing: Timing
    ) -> None:
        self._descriptors = descriptors
        self._timing = timing
        self._descriptor = descriptors.open(path, flags | os.O_WRONLY | os.O_APPEND)
        self._size = os.fstat(self._descriptor).st_size

    @property
    def size(self) -> int:
        return self._size

    def append(self, data: bytes | bytearray | memoryview) -> None:
        _write_all(self._descriptor, data)
        self._size += len(data)

    def sync(self) -> None:
        self._timing(os.fdatasync, self._descriptor)  # it syncs the size, too

    def close(self) -> None:
        if self._descriptor >= 0:
            descriptor = self._descriptor
            self._descriptor = -1
            self._descriptors.close(descriptor)


class OsReadFile:
    """A file that is open for reading."""

    def __init__(self, descriptors: DescriptorReserve, path: Path) -> None:
        self._descriptors = descriptors
        self._descriptor = descriptors.open(path, os.O_RDONLY)
        self._size = os.fstat(self._descriptor).st_size

    @property
    def size(self) -> int:
        return self._size

    def read(self, offset: int, count: int) -> bytes:
        pieces: list[bytes] = []
        while count > 0:
            piece = os.pread(self._descriptor, count, offset)
            if not piece:
                break
            pieces.append(piece)
            offset += len(piece)
            count -= len(piece)
        return b"".join(pieces)

    def close(self) -> None:
        if self._descriptor >= 0:
            descriptor = self._descriptor
            self._descriptor = -1
            self._descriptors.close(descriptor)


class OsDisk:
    """A member's data folder; it must exist.

    Args:
        folder: the path of the folder.
        descriptors: opens its files. By default no descriptor is held in reserve.
        timing: wraps each sync, for metrics.
    """

    def __init__(
        self,
        folder: Path,
        descriptors: DescriptorReserve | None = None,
        timing: Timing = operator.call,
    ) -> None:
        self._folder = folder
        self._timing = timing
        self._descriptors = descriptors or DescriptorReserve()

    @property
    def path(self) -> str:
        return str(self._folder)

    def names(self) -> list[str]:
        with os.scandir(self._folder) as entries:
            return sorted(entry.name for entry in entries if entry.is_file(follow_symlinks=False))

    def create(self, name: str) -> AppendFile:
        flags = os.O_CREAT | os.O_TRUNC
        return OsAppendFile(self._descriptors, self._folder / name, flags, self._timing)

    def append_to(self, name: str) -> AppendFile:
        return OsAppendFile(self._descriptors, self._folder / name, 0, self._timing)

    def open(self, name: str) -> OsReadFile:
        return OsReadFile(self._descriptors, self._folder / name)

    def truncate(self, name: str, size: int) -> None:
        with self._open_and_sync(self._folder / name, os.O_WRONLY) as descriptor:
            os.ftruncate(descriptor, size)

    def rewrite(self, name: str, offset: int) -> None:
        with self._open_and_sync(self._folder / name, os.O_RDWR) as descriptor:
            while piece := os.pread(descriptor, _REWRITE_BYTES, offset):
                offset += os.pwrite(descriptor, piece, offset)

    def rename(self, old: str, new: str) -> None:
        (self._folder / old).rename(self._folder / new)

    def remove(self, name: str) -> None:
        (self._folder / name).unlink()

    def sync_folder(self) -> None:
        with self._open_and_sync(self._folder, os.O_RDONLY | os.O_DIRECTORY):
            pass

    @contextmanager
    def _open_and_sync(self, path: Path, flags: int) -> Generator[int]:
        """Open a file for a block, and sync it afterwards."""
        descriptor = self._descriptors.open(path, flags)
        try:
            yield descriptor
            os.fsync(descriptor)
        finally:
            self._descriptors.close(descriptor)
