"""Keeps other threads and processes on this computer out of a piece of work."""

from collections.abc import Generator
from contextlib import contextmanager, suppress
from pathlib import Path

from filelock import FileLock

from quorate_common.files.writing import PRIVATE
from quorate_common.system import WINDOWS


@contextmanager
def exclusively(path: Path, timeout_s: float) -> Generator[None]:
    """Hold a lock file, and delete it afterwards. The lock also ends with its process.

    Raises TimeoutError if it stays locked, and OSError.
    """
    path.parent.stat()  # filelock would create a folder that was mistyped, or has been moved
    with FileLock(path, timeout_s, PRIVATE, thread_local=False):
        try:
            yield
        finally:
            # A file that sudo has left would lock the officer out. On Windows, filelock deletes it.
            if not WINDOWS:
                with suppress(OSError):
                    path.unlink()
