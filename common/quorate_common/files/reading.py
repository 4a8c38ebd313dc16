"""Reading files with a size limit. Memory use follows the size of the file, not the limit."""

import errno
import io
import os
import stat
from pathlib import Path
from typing import BinaryIO

KIB = 1 << 10
MIB = 1 << 20
GIB = 1 << 30

DEFAULT_LIMIT = MIB
"""The size limit for settings, keys and certificates."""
REVOCATION_LIST_LIMIT = 16 * MIB
"""The size limit for a revocation list. It is enough for a hundred thousand certificates."""
DEVICE_LIMIT = 256 * MIB
"""The size limit for a device, which may never end. A pipe has the same limit as a file."""
NONBLOCKING: int = getattr(os, "O_NONBLOCK", 0)
"""The flag with which opening a pipe does not wait for a writer. On Windows it never does."""

_CHUNK_BYTES = 64 * KIB


class FileTooLargeError(OSError):
    """A file exceeds its limit. Callers report it as they report any file that cannot be read."""

    def __init__(self, path: Path, limit: int) -> None:
        reason = f"larger than {format_size(limit)}; is it the right file?"
        super().__init__(errno.EOVERFLOW, reason, str(path))


def read_bytes(path: Path, limit: int = DEFAULT_LIMIT, *, regular_only: bool = False) -> bytes:
    """Return the content of a file of at most `limit` bytes.

    Args:
        path: the file. It may be a pipe or a device.
        limit: the largest size that is accepted.
        regular_only: refuse pipes and devices, without waiting for a writer.

    Raises:
        OSError: the file cannot be read, or exceeds the limit (FileTooLargeError).
    """
    extra_flags = NONBLOCKING if regular_only else 0
    with open(path, "rb", opener=lambda name, flags: os.open(name, flags | extra_flags)) as file:
        status = os.fstat(file.fileno())
        if stat.S_ISREG(status.st_mode):
            if status.st_size > limit:
                raise FileTooLargeError(path, limit)
        elif regular_only:
            raise OSError(errno.EINVAL, "not a regular file", str(path))
        elif not stat.S_ISFIFO(status.st_mode):  # a device
            limit = min(limit, DEVICE_LIMIT)

        try:
            return _read_to_end(file, path, limit, status.st_size)
        except MemoryError:
            reason = "too large for the memory that is available"
            raise OSError(errno.ENOMEM, reason, str(path)) from None


def format_size(size: int) -> str:
    """Return a limit in the largest unit that divides it, such as `64 KiB`."""
    for unit, name in ((GIB, "GiB"), (MIB, "MiB"), (KIB, "KiB")):
        if size >= unit and size % unit == 0:
            return f"{size // unit} {name}"
    return f"{size} bytes"


def _read_to_end(file: BinaryIO, path: Path, limit: int, expected_size: int) -> bytes:
    # `read(n)` allocates n bytes before it reads, so it is never given the limit.
    content = io.BytesIO(file.read(expected_size))
    content.seek(0, os.SEEK_END)
    while chunk := file.read(_CHUNK_BYTES):  # a pipe, or a file that is growing
        content.write(chunk)
        if content.tell() > limit:
            raise FileTooLargeError(path, limit)
    return content.getvalue()
