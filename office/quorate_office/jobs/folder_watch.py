"""The desk's jobs that notice a displaced folder or store, and a store that has become newer."""

from collections.abc import Callable
from functools import partial
from pathlib import Path

from quorate_client import LocalError
from quorate_office.folder.pins import pins_of
from quorate_office.jobs.runner import Runner
from quorate_office.sealed.election_key import FOLDER as KEY_FOLDER
from quorate_office.store.database import STORE_FILE, Store, check_in_place
from quorate_office.store.replication.connection import connection_of
from quorate_office.store.replication.errors import StoreVersionError, newer_store
from quorate_office.store.schema import MIGRATIONS

POLL_S = 0.5


def schedule(runner: Runner, folder: Path) -> None:
    """Start the job, within `pinning`. Its failure is the warning in the desk's log."""
    runner.every("folder", POLL_S, partial(check_folder_in_place, folder))


def check_folder_in_place(folder: Path) -> None:
    """Raise FolderDisplacedError unless the next start would find what is saved now."""
    pins = pins_of(folder)
    check_in_place(pins)
    pins.pin(KEY_FOLDER)  # a command may have made it


class VersionWatch:
    """Calls `stop_desk` once a newer version has migrated the store, or its shared office.

    It keeps the file open, by which a newer version knows that this desk uses it.

    Attributes:
        error: why the desk was stopped, if it was.
    """

    def __init__(self, folder: Path, stop_desk: Callable[[], object]) -> None:
        self._folder = folder
        self._stop_desk = stop_desk
        self._store: Store | None = None
        self.error: StoreVersionError | None = None

    def poll(self) -> None:
        """Look at both versions. The office's is as of this process's last read."""
        try:
            self._check()
        except StoreVersionError as error:
            self.error = error
            self._stop_desk()
        except LocalError:  # the pages and other jobs report it
            self._store = None

    def _check(self) -> None:
        head = connection_of(self._folder).head
        if head is not None and head.schema > len(MIGRATIONS):
            raise newer_store(self._folder)
        if self._store is not None and self._store.is_on_disk:
            self._store.version()
        elif (self._folder / STORE_FILE).exists():
            self._store = Store(self._folder, create=False, catch_up=False)
