"""Notices that a folder in use, or a file in it, was moved, deleted, replaced or mounted over.

A desk or a command reopens its files for each step. Without a record of them, it would take an
empty folder for a first start, or go on in a copy that lacks its last changes.

Rule 1. A folder or file is pinned when it is first seen. Until then it may be made.
Rule 2. Within `pinning`, all threads share a folder's pins. Outside, each caller has its own.
Rule 3. A relative path is taken from the folder that was current when `pinning` began.

It is apart from `store`, so that a command can import it without loading the store.
"""

import os
import weakref
from collections.abc import Generator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from threading import Lock, RLock
from typing import ClassVar, Protocol, Self

from quorate_client.errors import LocalError
from quorate_common.files.pinning import DisplacedError, Pin
from quorate_common.messages import Message


class FolderDisplacedError(LocalError):
    """The next start would not find what this process saves, so it saves nothing."""

    @classmethod
    def of_folder(cls, error: DisplacedError) -> Self:
        """Return the error for a whole folder, which works in any place."""
        problem = (
            f"{error.path} {error.what_happened} while Quorate was using it, so nothing more is "
            "saved. Stop Quorate. Then put it back, go to its new place, or restore a backup. "
            "Start again there, and check whether your last change was made"
        )
        return cls(Message(problem, code="folder-displaced", folder=error.path))

    @classmethod
    def of_entry(cls, error: DisplacedError) -> Self:
        """Return the error for an entry of a folder, which is incomplete without the others."""
        problem = (
            f"{error.path} {error.what_happened} while Quorate was using it, so nothing more is "
            "saved. Stop Quorate. If it is missing, put it back or restore a backup. Then start "
            "again, and check whether your last change was made"
        )
        return cls(Message(problem, code="file-displaced", file=error.path))


class OpenFiles(Protocol):
    """A user of a folder that keeps files open, which SQLite makes and deletes by itself."""

    def displaced_file(self) -> Path | None:
        """Return one of those files, if its path no longer names it."""

    def close_displaced(self) -> None:
        """Close the files if one is displaced, unless they are being used just now."""


class FolderPins:
    """The pins of a folder, which has the name "", and of its entries. Any thread may use it.

    Attributes:
        lock: hold it to use the next two, or to combine several calls.
        users: those who have files open.
        lasting_failure: the message of a failure that only a restart ends.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.lock = RLock()
        self.users = weakref.WeakSet[OpenFiles]()
        self.lasting_failure: str | None = None
        self._pins = dict[str, tuple[Pin, os.stat_result]]()
        self._descriptors = ExitStack()
        weakref.finalize(self, self._descriptors.close)

    def pin(self, name: str = "") -> None:
        """Pin an entry, unless it is pinned or missing (rule 1)."""
        with self.lock, suppress(OSError, ValueError):  # the caller's own access reports that
            if name not in self._pins:
                pin = self._descriptors.enter_context(Pin(self.folder / name))
                self._pins[name] = (pin, pin.check())

    def unpin(self, name: str) -> None:
        """Forget an entry that Quorate itself replaces."""
        with self.lock, suppress(KeyError):
            pin, _ = self._pins.pop(name)
            pin.close()

    def check(self, name: str = "") -> None:
        """Pin an entry. Raises FolderDisplacedError if it is no longer the pinned one."""
        with self.lock:
            if name not in self._pins:
                self.pin(name)
                return
            pin, _ = self._pins[name]
        try:
            pin.check()
        except DisplacedError as error:
            if name:
                raise FolderDisplacedError.of_entry(error) from None
            raise FolderDisplacedError.of_folder(error) from None
        except OSError:  # such as a missing permission, which the caller's access reports
            return

    def check_exists(self, name: str) -> None:
        """Like `check`, but accept a replacement."""
        try:
            self.check(name)
        except FolderDisplacedError:
            if not (self.folder / name).exists():
                raise

    def is_at(self, name: str, path: Path) -> bool:
        """Return whether a pinned entry is now at `path`."""
        with self.lock, suppress(KeyError, OSError):
            _, pinned = self._pins[name]
            return os.path.samestat(pinned, path.stat())
        return False


class _Shared:
    """The pins that threads share (rule 2), and the number of `pinning` blocks under way."""

    lock = Lock()
    blocks = 0
    current_folder = Path()
    pins: ClassVar = dict[Path, FolderPins]()


@contextmanager
def pinning(folder: Path) -> Generator[None]:
    """Pin a folder now, and every other one when it is first used, until the block ends."""
    with _Shared.lock:
        _Shared.blocks += 1
        _Shared.current_folder = _current_folder()
    try:
        pins_of(folder).pin()
        yield
    finally:
        with _Shared.lock:
            _Shared.blocks -= 1
            if not _Shared.blocks:
                _Shared.pins.clear()


def pins_of(folder: Path) -> FolderPins:
    """Return a folder's pins."""
    with _Shared.lock:
        if not _Shared.blocks:
            return FolderPins(folder if folder.is_absolute() else _current_folder() / folder)
        folder = _Shared.current_folder / folder
        if folder not in _Shared.pins:
            _Shared.pins[folder] = FolderPins(folder)
        return _Shared.pins[folder]


def _current_folder() -> Path:
    try:
        return Path.cwd()
    except OSError:  # it was deleted
        return Path()
