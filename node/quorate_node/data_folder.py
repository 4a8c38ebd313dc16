"""Stops a node whose data is moved, deleted or replaced while it runs.

Rule 1: each sync checks its files (`storage.pinned_disk`). `DataFolder.watch` also checks them on
a timer, so that an idle node does not go on calling itself ready.
Rule 2: the node exits with a status at which supervisors leave it down. The copy at the old path
may be older than what the node has acknowledged.
Rule 3: the node does not start again until the file that vanished is back. Docker restarts a node
whatever its status, and nodes that all start with empty folders would form a new, empty cluster. A
note beside the data folder names that file.
"""

import asyncio
import os
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from threading import Event
from typing import NoReturn

from quorate_common.files.reading import read_bytes
from quorate_common.files.writing import atomic_write
from quorate_node.errors import SetupError, setup_errors
from quorate_node.timers import next_tick
from quorate_replication.errors import DataDisplaced, FailStop, as_fail_stop
from quorate_replication.runtime import fail_stop
from quorate_replication.storage.data_dir import BOOTSTRAP_MARKER
from quorate_replication.storage.disk import MEMBER

CHECK_INTERVAL_S = 1.0
NOTE_DELAY_S = 1.0
"""The time for an `rm -r` or `mv` to end, which a new file in its folder would fail."""


class DataFolder:
    """The data folder at `path`, as far as its presence goes."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._note = path.parent / f"{path.name}.missing"
        self._checks: list[Callable[[], object]] = []

    def check_complete(self, *, replace: bool) -> None:
        """Refuse to start without the file that stopped this node (rule 3). Raises SetupError."""
        try:
            name = os.fsdecode(read_bytes(self._note, regular_only=True))
        except OSError:
            return
        is_declared_new = replace or os.path.lexists(self.path / BOOTSTRAP_MARKER)
        is_new_disk = is_declared_new and not os.path.lexists(self.path / MEMBER)
        missing = self.path / name
        if not is_new_disk and not os.path.lexists(missing):
            raise SetupError(
                f"{missing} is missing: it was moved or deleted while this node ran. Put it back,"
                " or set data_dir to the folder's new place. To start without it, and risk ballots,"
                f" delete {self._note}. If it is lost for good and the other nodes work, rather"
                " move the rest of the folder away and start the node with --replace"
            )
        self.remove_note()

    def remove_note(self) -> None:
        """Forget that a file was missing. Raises SetupError."""
        with setup_errors(f"cannot remove {self._note}"):
            if self._note.exists():  # the parent folder may be read-only
                self._note.unlink()

    def add_check(self, check: Callable[[], object]) -> None:
        """Have `watch` call a function that raises OSError when files have left their paths."""
        self._checks.append(check)

    async def watch(self) -> None:
        """Run the checks every second, until cancelled (rule 1)."""
        while True:
            await next_tick(CHECK_INTERVAL_S)
            await asyncio.to_thread(self._check_or_stop)

    def _check_or_stop(self) -> None:
        try:
            for check in self._checks:
                check()
        except OSError as error:
            self.stop_node(as_fail_stop(error, self.path))

    def stop_node(self, error: FailStop) -> NoReturn:
        """Exit as `fail_stop` does, and leave the note if a file is missing."""
        if isinstance(error, DataDisplaced):
            Event().wait(NOTE_DELAY_S)  # `time.sleep` fails under libfaketime, as in chaos runs
            with suppress(OSError):  # the node's whole folder may have gone
                if not error.path.exists():
                    atomic_write(self._note, os.fsencode(error.path.relative_to(self.path)))
        fail_stop(error)
