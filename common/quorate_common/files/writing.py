"""Atomic writes: a file appears whole and durable, or nothing changes.

The content goes into a hidden file beside the target, is synced, and then takes the target's name.
Everything here raises OSError.
"""

import errno
import glob
import os
import secrets
import shutil
import stat
import sys
import tempfile
import time
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import IO, Self

from quorate_common.system import WINDOWS

if sys.platform == "darwin":
    import fcntl

PRIVATE = 0o600
PUBLIC = 0o644
"""File modes. Windows ignores them: there a file has the permissions of its folder."""
BINARY: int = getattr(os, "O_BINARY", 0)
"""The flag for `os.open` without which Windows would change line endings."""

LOST_AND_FOUND = "lost+found"
"""The file system's own folder at the top of a volume. It belongs to root; leave it alone."""

_DEFAULT_MODE = 0o666  # as `open` creates files; the umask is taken off
_DESCRIPTOR_PATHS = ("/dev/stdout", "/dev/stderr", "/dev/fd/", "/proc/self/fd/")
_SPOOL_BYTES = 64 << 20
"""The content for a pipe or device is held in memory up to this size, and then in a file."""
_NAME_CHARACTERS = 48
"""How much of the target's name the hidden file's name repeats. A name must fit in 255 bytes."""
_RANDOM_NAME_BYTES = 6
_NO_HARD_LINKS = (errno.EPERM, errno.EOPNOTSUPP, errno.ENOTSUP, errno.ENOSYS)
"""The errors of a file system without hard links, such as FAT."""
_NO_FOLDER_SYNC = (errno.EACCES, errno.EINVAL)
"""The errors of syncing a folder that is write-only, or on some network file systems."""
_IN_USE_PAUSES_S = (0.01, 0.03, 0.1, 0.3, 0.6)
"""The pauses between attempts to rename a file that another Windows program has open."""


def atomic_write(
    path: Path,
    content: bytes | Iterable[bytes],
    *,
    mode: int | None = PRIVATE,
    replace: bool = True,
) -> None:
    """Write a file whole or not at all. `AtomicFile` describes the arguments."""
    with AtomicFile(path, mode=mode, replace=replace) as pending:
        pieces = [content] if isinstance(content, bytes) else content
        pending.file.writelines(pieces)
        pending.commit()


class AtomicFile:
    """A file that is being written. Leaving the `with` block without `commit` discards it.

    Args:
        path: the target. A symbolic link is followed. A pipe, a device or `/dev/stdout` cannot be
            replaced, so it receives the whole content at `commit`.
        mode: the permissions, less the umask, from the first byte on. With None they are those of
            the file that is replaced, or the default for a new file.
        replace: if false, raise FileExistsError rather than replace anything.
    """

    file: IO[bytes]
    """Write the content here. It is seekable."""

    def __init__(self, path: Path, *, mode: int | None = PRIVATE, replace: bool = True) -> None:
        self._replace = replace
        self._target = path
        self._temporary: Path | None = None  # stays None if the target is a stream
        if not replace:
            _check_absent(path)
        elif is_stream(path):
            self.file = tempfile.SpooledTemporaryFile(_SPOOL_BYTES)  # noqa: SIM115 - see discard
            return
        else:
            self._target = Path(os.path.realpath(path))

        inherited_mode = None
        if mode is None:
            inherited_mode = _mode_to_inherit(self._target)
            mode = _DEFAULT_MODE if inherited_mode is None else inherited_mode

        prefix = self._target.name[:_NAME_CHARACTERS]
        random_part = secrets.token_hex(_RANDOM_NAME_BYTES)
        self._temporary = self._target.parent / f".{prefix}.{random_part}.tmp"
        descriptor = os.open(self._temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL | BINARY, mode)
        self.file = os.fdopen(descriptor, "wb")
        if inherited_mode is not None and not WINDOWS:
            with suppress(OSError):  # not every file system has modes
                os.fchmod(descriptor, inherited_mode)  # `os.open` took the umask off

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.discard()

    def commit(self) -> None:
        """Put the file in place, and wait until the disk has it."""
        if self._temporary is None:
            self.file.seek(0)
            with self._target.open("ab") as stream:
                shutil.copyfileobj(self.file, stream)
            return

        self.file.flush()
        sync_file(self.file.fileno())
        if WINDOWS:
            self.file.close()
            _rename_on_windows(self._temporary, self._target, replace=self._replace)
        elif self._replace:
            self._temporary.replace(self._target)
        else:
            _rename_exclusively(self._temporary, self._target)

        try:
            sync_folder(self._target.parent)
        except OSError as error:
            if error.errno not in _NO_FOLDER_SYNC:
                raise

    def discard(self) -> None:
        """Close the file, and remove it unless it was committed."""
        with suppress(OSError):  # closing flushes, which fails again on a full disk
            self.file.close()
        if self._temporary is not None:
            self._temporary.unlink(missing_ok=True)

    def discard_others(self) -> None:
        """Remove the hidden files that killed writers have left for this target.

        If another writer is still at work, its commit fails.
        """
        if self._temporary is None:
            return
        prefix = glob.escape(self._target.name[:_NAME_CHARACTERS])
        random_part = "[0-9a-f]" * (2 * _RANDOM_NAME_BYTES)
        for path in self._target.parent.glob(f".{prefix}.{random_part}.tmp"):
            with suppress(OSError):
                path.unlink()


def write_all(descriptor: int, content: bytes) -> None:
    """Write all of `content` to an open file: a nearly full disk may take only a part at once."""
    while content:
        written = os.write(descriptor, content)
        content = content[written:]


def sync_file(descriptor: int) -> None:
    """Make the content of an open file durable."""
    if sys.platform == "darwin":  # its fsync leaves the data in the drive's cache
        try:
            fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)
        except OSError as error:
            if error.errno not in {errno.ENOTSUP, errno.EOPNOTSUPP, errno.ENOTTY, errno.EINVAL}:
                raise
        else:
            return
    os.fsync(descriptor)


def sync_folder(folder: Path) -> None:
    """Make the names in `folder` durable. Does nothing on Windows, which opens no folders."""
    if sys.platform == "win32":
        return
    descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    try:
        sync_file(descriptor)
    finally:
        os.close(descriptor)


def folder_entries(folder: Path) -> list[Path]:
    """List a folder without `lost+found`, so that a freshly formatted volume counts as empty."""
    return sorted(path for path in folder.iterdir() if path.name != LOST_AND_FOUND)


def is_stream(path: Path) -> bool:
    """Return whether a path is a pipe, a device or a descriptor, which cannot be replaced."""
    try:
        mode = path.stat().st_mode
    except FileNotFoundError:
        return False
    if stat.S_ISDIR(mode):
        raise _os_error(errno.EISDIR, path)
    return not stat.S_ISREG(mode) or str(path).startswith(_DESCRIPTOR_PATHS)


def _mode_to_inherit(target: Path) -> int | None:
    """Return the target's permissions, or None if it does not exist.

    Raises PermissionError for a write-protected file, which a rename would replace all the same.
    """
    if not target.exists():
        return None
    if not os.access(target, os.W_OK):
        raise _os_error(errno.EACCES, target)
    return stat.S_IMODE(target.stat().st_mode)


def _rename_exclusively(source: Path, target: Path) -> None:
    """Rename a file. Raises FileExistsError if the target exists."""
    try:
        os.link(source, target)  # unlike rename, it fails if the target exists
    except OSError as error:
        if error.errno not in _NO_HARD_LINKS:
            raise
        _check_absent(target)
        source.rename(target)
    else:
        source.unlink()


def _rename_on_windows(source: Path, target: Path, *, replace: bool) -> None:
    """Rename a closed file. A reader or a virus scanner may hold either name for a moment."""
    rename = source.replace if replace else source.rename  # there, `rename` never replaces
    for pause_s in (0, *_IN_USE_PAUSES_S):
        time.sleep(pause_s)
        with suppress(PermissionError):
            rename(target)
            return
    reason = "write-protected, or open in another program; close it there"
    raise PermissionError(errno.EACCES, reason, str(target))


def _check_absent(path: Path) -> None:
    if os.path.lexists(path):
        raise _os_error(errno.EEXIST, path)


def _os_error(number: int, path: Path) -> OSError:
    return OSError(number, os.strerror(number), str(path))
