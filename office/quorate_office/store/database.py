"""Opens an officer's store, and runs transactions on it.

Rule 1. A transaction that has ended is on disk. A failed one changes nothing.
Rule 2. Any number of threads and processes may use a store. Writers take turns, and never block
        readers. So no transaction waits for the cluster or a mail server.
Rule 3. Only SQLite opens the store's files: closing any other descriptor of one would drop this
        process's locks on it.
Rule 4. Deleted rows are overwritten, and no temporary file is used.
"""

import os
import sqlite3
import weakref
from collections.abc import Generator, Mapping, Sequence
from contextlib import AbstractContextManager, closing, contextmanager
from pathlib import Path
from threading import RLock
from typing import Any, Self

from quorate_client.errors import LocalError, local_error
from quorate_client.files.io import writing
from quorate_common.files.locking import lock_file
from quorate_common.files.writing import PRIVATE
from quorate_office.store.schema import MIGRATIONS
from quorate_office.store.schema.table import Table

STORE_FILE = "office.sqlite"
BUSY_TIMEOUT_S = 60
_COPY_ATTEMPTS = 5
_SETTINGS = """
    PRAGMA foreign_keys = ON; PRAGMA secure_delete = ON; PRAGMA temp_store = MEMORY;
    PRAGMA recursive_triggers = ON; PRAGMA fullfsync = ON; PRAGMA journal_size_limit = 4194304;
"""

Values = Sequence[object] | Mapping[str, object]


class Store:
    """The store of a folder. Any thread may use it. Everything here raises LocalError.

    Without `create`, a folder that has no store or cannot be written gets a stand-in in memory. It
    shows what the folder has, and `is_on_disk` is false. With `copy`, it always is a stand-in.
    """

    def __init__(self, folder: Path, *, create: bool = True, copy: bool = False) -> None:
        self.folder, self.path = folder, folder / STORE_FILE
        self._lock = RLock()
        self.is_on_disk = not copy and (create or _is_writable(self.path))
        with self._errors():
            self._database = self._open() if self.is_on_disk else _copy(self.path)
            # Not at exit, when a daemon thread may still be using it.
            weakref.finalize(self, self._database.close).atexit = False
            self._database.executescript(_SETTINGS)
        self._migrate()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close it now, and not only when it is dropped."""
        with self._lock:
            self._database.close()

    def query(self, sql: str, values: Values = ()) -> list[Any]:
        """Return the rows of one statement."""
        with self._lock, self._errors():
            return self._database.execute(sql, values).fetchall()

    def reading(self) -> AbstractContextManager[sqlite3.Connection]:
        """Read one consistent state with several statements."""
        return self._within("BEGIN")

    @contextmanager
    def transaction(self, *, sync: bool = True) -> Generator[sqlite3.Connection]:
        """Change the store atomically. A nested call joins the outer transaction.

        Without `sync`, the change survives a kill at once, and a power cut from the next synced
        transaction on.
        """
        with self._lock:
            if not self._database.in_transaction:
                self.query(f"PRAGMA synchronous = {'FULL' if sync else 'NORMAL'}")
            with self._within("BEGIN IMMEDIATE") as database:
                yield database

    def columns(self, table: Table) -> list[str]:
        """Return the names of a table's columns."""
        rows = self.query("SELECT name FROM pragma_table_info(?)", (table.name,))
        return [name for (name,) in rows]

    def scrub(self) -> None:
        """Remove the copies of deleted rows from unused space and from the write-ahead log."""
        self.query("VACUUM")  # rows that moved have left copies behind
        [(is_busy, *_)] = self.query("PRAGMA wal_checkpoint(TRUNCATE)")
        if is_busy:
            raise _busy(self.path)

    @contextmanager
    def _within(self, begin: str) -> Generator[sqlite3.Connection]:
        with self._lock, self._errors():
            if self._database.in_transaction:
                yield self._database
                return
            with self._database:
                self._database.execute(begin)
                yield self._database

    def _open(self) -> sqlite3.Connection:
        if not self.path.exists() or not self.path.stat().st_size:
            # SQLite does not wait for another process that is changing the journal's mode too.
            with writing(self.path), lock_file(self.folder / f".{STORE_FILE}.lock", BUSY_TIMEOUT_S):
                if not self.path.exists():
                    self.path.touch(PRIVATE)
                with closing(_connect(self.path)) as database:
                    database.execute("PRAGMA journal_mode = WAL")
        return _connect(self.path)

    def _migrate(self) -> None:
        if self._version() < len(MIGRATIONS):
            with self.transaction() as database:
                for migrate in MIGRATIONS[self._version() :]:
                    migrate(database, self.folder)
                database.execute(f"PRAGMA user_version = {len(MIGRATIONS)}")

    def _version(self) -> int:
        [(version,)] = self.query("PRAGMA user_version")
        if version > len(MIGRATIONS):
            problem = f"{self.path}: written by a newer quorate; upgrade this one"
            raise local_error(problem, code="store-newer", file=self.path)
        return int(version)

    @contextmanager
    def _errors(self) -> Generator[None]:
        try:
            yield
        except sqlite3.DatabaseError as error:
            raise _store_error(self.path, error) from error


def _connect(path: Path | str, *, uri: bool = False) -> sqlite3.Connection:
    return sqlite3.connect(
        path, BUSY_TIMEOUT_S, isolation_level=None, check_same_thread=False, uri=uri
    )


def _is_writable(path: Path) -> bool:
    return os.access(path, os.W_OK) and os.access(path.parent, os.W_OK)


def _copy(path: Path) -> sqlite3.Connection:
    """Copy a database into memory, also from a folder that cannot be written.

    SQLite would create the write-ahead log to read one that is not in use. So such a database is
    read without locks, and again if it has changed meanwhile.
    """
    log = path.with_name(f"{path.name}-wal")
    for attempts_left in reversed(range(_COPY_ATTEMPTS)):
        copy = _connect(":memory:")
        if not path.exists():
            return copy
        in_use, before = log.exists(), path.stat().st_mtime_ns
        uri = f"{path.absolute().as_uri()}?{'mode=ro' if in_use else 'immutable=1'}"
        try:
            with closing(_connect(uri, uri=True)) as source:
                source.backup(copy)
        except sqlite3.Error:
            copy.close()
            if attempts_left:
                continue
            raise
        if in_use or (path.stat().st_mtime_ns == before and not log.exists()):
            return copy
        copy.close()
    raise _busy(path)


def _busy(path: Path) -> LocalError:
    problem = f"{path}: another command or desk is changing it; try again when that is done"
    return local_error(problem, code="store-busy")


def _store_error(path: Path, error: sqlite3.DatabaseError) -> LocalError:
    match getattr(error, "sqlite_errorcode", 0) & 0xFF:
        case sqlite3.SQLITE_BUSY:
            return _busy(path)
        case sqlite3.SQLITE_FULL:
            problem = f"{path}: the disk is full; free some space, and try again"
            return local_error(problem, code="store-full")
        case sqlite3.SQLITE_CORRUPT | sqlite3.SQLITE_NOTADB:
            problem = f"{path}: is damaged; run `quorate doctor` in its folder"
            return local_error(problem, code="store-damaged", file=path)
        case _:
            problem = f"{path}: cannot be used: {error}; check its permissions and the free space"
            return local_error(problem, code="store-unusable", file=path, reason=str(error))
