"""Pins: checks that a path still names the file or folder that this process uses.

Writing to an open file and syncing it succeed after the file was moved, deleted, replaced or
mounted over. The next start then looks at the path, and misses what was written. So check the pin
after a sync, and before anybody is told that the data is safe.
"""

import errno
import os
import sys
from pathlib import Path
from typing import Self

_GONE = (errno.ENOENT, errno.ENOTDIR, errno.ESTALE)
"""The errors of a path that names nothing any more. The last comes from network file systems."""


class DisplacedError(OSError):
    """A path no longer names the file or folder in use. `what_happened` ends a sentence."""

    def __init__(self, path: Path | str, what_happened: str) -> None:
        super().__init__(errno.ESTALE, f"it {what_happened}", str(path))
        self.path = Path(path)
        self.what_happened = what_happened


class Pin:
    """Remembers the file or folder that a path names now. Raises OSError if there is none."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._name = str(path)  # converting it takes as long as the check itself
        self._descriptor: int | None = None
        if sys.platform == "linux":
            # Linux gives a deleted file's inode number to the next new file, unless the old one is
            # still open. Closing an O_PATH descriptor leaves the process's SQLite locks alone.
            self._descriptor = os.open(path, os.O_PATH | os.O_CLOEXEC)
            self._pinned = os.fstat(self._descriptor)
        else:
            self._pinned = path.stat()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def check(self) -> os.stat_result:
        """Return the file's current status. Raises DisplacedError, or another OSError."""
        try:
            current = os.stat(self._name)  # noqa: PTH116 - every sync pays for this call
        except OSError as error:
            if error.errno in _GONE:
                raise DisplacedError(self.path, "was moved or deleted") from None
            raise
        if current.st_ino != self._pinned.st_ino or current.st_dev != self._pinned.st_dev:
            raise DisplacedError(self.path, "was replaced or mounted over")
        return current

    def close(self) -> None:
        """Release the file. Do not check it afterwards."""
        if self._descriptor is not None:
            os.close(self._descriptor)
            self._descriptor = None
