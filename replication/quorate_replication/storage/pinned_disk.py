"""The disk of a running member, which notices when its folder or files leave their paths.

Rule 1: a sync returns only if the next start would find what it has made durable. Otherwise it
raises DisplacedError.
Rule 2: nothing is created, renamed or removed in a folder that has taken this one's place.
Rule 3: a pinned file only grows. A shorter one was emptied, or overwritten with an older copy.

A sync costs two `stat` calls, however many files there are: one for its file, and one for the
folder. A change of any name changes the folder's ctime, and only then are all pins checked. That
misses a change within the clock tick of our own, and a mount over another file. So the owner also
calls `check` on a timer.
"""

import operator
from collections.abc import Callable
from pathlib import Path
from threading import Lock

from quorate_common.files.pinning import DisplacedError, Pin
from quorate_replication.runtime import DescriptorReserve
from quorate_replication.storage.disk import AppendFile, OsDisk, Timing

_TEMPORARY_SUFFIXES = (".partial", ".incoming")
"""Of the files that no start needs. They are never pinned."""


class _FilePin(Pin):
    """A pin that also knows how long its file must be (rule 3)."""

    def __init__(self, path: Path) -> None:
        super().__init__(path)
        self.min_size = self.check().st_size

    def check_whole(self) -> None:
        """Raise DisplacedError unless the path names this file, with all that was synced."""
        min_size = self.min_size  # read first: another thread may sync meanwhile
        if self.check().st_size < min_size:
            raise DisplacedError(self.path, "was emptied or overwritten")


class PinnedDisk(OsDisk):
    """A data folder, or a subfolder of one, that is in use. Thread-safe.

    A file is pinned while it is open for appending. The names that `is_needed` accepts are pinned
    for as long as they exist. `OsDisk` describes the other arguments. Raises OSError.
    """

    def __init__(
        self,
        folder: Path,
        is_needed: Callable[[str], bool],
        descriptors: DescriptorReserve | None = None,
        timing: Timing = operator.call,
    ) -> None:
        super().__init__(folder, descriptors, timing)
        self._is_needed = is_needed
        self._folder_pin = Pin(folder)
        self._checked_ctime_ns = 0
        self._pins: dict[str, _FilePin] = {}
        self._lock = Lock()  # so that no check sees one of our own renames half done
        for name in filter(is_needed, self.names()):
            self._pin(name)

    def check(self) -> None:
        """Raise DisplacedError if the folder or a pinned file has left its path."""
        with self._lock:
            # The files come first. A folder that is mounted over exists, but they are missing.
            for pin in self._pins.values():
                pin.check_whole()
        self._folder_pin.check()

    def check_names(self) -> None:
        """Like `check`, but at once if no name in the folder has changed."""
        try:
            ctime_ns = self._folder_pin.check().st_ctime_ns
        except DisplacedError:
            self.check()  # to name a missing file
            raise
        if ctime_ns != self._checked_ctime_ns:
            self.check()
            self._checked_ctime_ns = ctime_ns

    def create(self, name: str) -> AppendFile:
        self.check_names()
        return self._pin_open_file(name, super().create(name))

    def append_to(self, name: str) -> AppendFile:
        self.check_names()
        return self._pin_open_file(name, super().append_to(name))

    def truncate(self, name: str, size: int) -> None:
        self.check_names()
        if name in self._pins:
            self._pins[name].min_size = size
        super().truncate(name, size)

    def rename(self, old: str, new: str) -> None:
        self.check_names()
        with self._lock:
            super().rename(old, new)
            replaced = self._pins.pop(new, None)
            if self._is_needed(new):
                self._pin(new)
        self._release(replaced)

    def remove(self, name: str) -> None:
        self.check_names()
        self._unpin(name)
        super().remove(name)

    def sync_folder(self) -> None:
        self.check_names()  # a missing folder must not look like a failing disk
        super().sync_folder()
        self.check_names()

    def close(self) -> None:
        """Release all pins. Do not use the disk afterwards."""
        for name in list(self._pins):
            self._unpin(name)
        self._folder_pin.close()

    def _pin_open_file(self, name: str, file: AppendFile) -> AppendFile:
        if name.endswith(_TEMPORARY_SUFFIXES):
            return file
        self._unpin(name)
        with self._lock:
            pin = self._pin(name)

        def on_close() -> None:
            if not self._is_needed(name):
                self._unpin(name)

        return _PinnedFile(file, pin, self.check_names, on_close)

    def _pin(self, name: str) -> _FilePin:
        pin = self._descriptors.obtain(lambda: _FilePin(self._folder / name))
        self._pins[name] = pin
        return pin

    def _unpin(self, name: str) -> None:
        with self._lock:
            pin = self._pins.pop(name, None)
        self._release(pin)

    def _release(self, pin: Pin | None) -> None:
        """Close a pin, without the lock: that may free the blocks of a large file."""
        if pin is not None:
            pin.close()
            self._descriptors.fill()


class _PinnedFile:
    """An open file whose syncs keep rule 1."""

    def __init__(
        self,
        file: AppendFile,
        pin: _FilePin,
        check_names: Callable[[], None],
        on_close: Callable[[], None],
    ) -> None:
        self._file = file
        self._pin = pin
        self._check_names = check_names
        self._on_close = on_close

    @property
    def size(self) -> int:
        return self._file.size

    def append(self, data: bytes | bytearray | memoryview) -> None:
        self._file.append(data)

    def sync(self) -> None:
        self._file.sync()
        self._pin.min_size = self._file.size
        self.check()

    def check(self) -> None:
        """Raise DisplacedError if this file has left its path, or another pinned one."""
        self._pin.check_whole()
        self._check_names()

    def close(self) -> None:
        self._file.close()
        self._on_close()
