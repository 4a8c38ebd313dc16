"""Opens an officer's store, and runs transactions on it.

Rule 1. A transaction that has ended is on disk. A failed one changes nothing.
Rule 2. Any number of threads and processes may use a store. Writers take turns, and never block
        readers. So a transaction waits for no mail server, and for the cluster only by rule 7.
Rule 3. Only SQLite opens the store's files: closing any other descriptor of one would drop this
        process's locks on it.
Rule 4. Deleted rows are overwritten, and no temporary file is used.
Rule 5. A store's file appears whole, so an empty one is damaged. It is written under another name,
        and the next opening puts that file in place.
Rule 6. An open store goes on with the new file after a repair. It refuses any other change of its
        folder or files, which SQLite would not notice: see `check_in_place`.
Rule 7. In a folder with an office key, the store is a copy of the cluster's. Opening it reads the
        cluster's changes. So does a transaction, which then commits there first. An *optimistic*
        one saves that read, and fails if there were any changes.
Rule 8. A file of an older version is migrated only for a change, and only if `migration` allows it.
        Until then, the store is a *preview*: a stand-in that is migrated in memory.
"""

import asyncio
import os
import shutil
import sqlite3
import weakref
from collections.abc import Callable, Generator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, suppress
from functools import partial
from itertools import count
from pathlib import Path
from threading import RLock, local
from typing import Any, Self

from quorate_client.errors import LocalError, local_error
from quorate_client.files.io import write_file, writing
from quorate_common.files.writing import sync_folder
from quorate_common.messages import Message, message_of
from quorate_common.migration_choice import is_only_reading
from quorate_common.system import LINUX
from quorate_office.folder.cluster_choice import KEY_FILE
from quorate_office.folder.exclusive import exclusively
from quorate_office.folder.pins import FolderDisplacedError, FolderPins, pins_of
from quorate_office.store import migration
from quorate_office.store.idle import Idle
from quorate_office.store.replication import rows
from quorate_office.store.replication.connection import connection_of
from quorate_office.store.replication.errors import newer_store
from quorate_office.store.replication.office_key import load_key
from quorate_office.store.replication.replica import Amendment, Replica
from quorate_office.store.schema import MIGRATIONS
from quorate_office.store.schema.mail import RELEASED_QUEUE, delete_released, has_released
from quorate_office.store.schema.table import Table
from quorate_office.store.set_aside import delete_set_aside

STORE_FILE = "office.sqlite"
KEPT_PREFIX = f"{STORE_FILE}.damaged-"
BUSY_TIMEOUT_S = 60
LOOP_BUSY_TIMEOUT_S = 1
"""The limit in an event loop's thread, where all other requests wait too."""
READ_TIMEOUT_S = 4.0
"""A reader waits this long for the cluster, and then uses the copy as it is."""
_CHANGING_STATEMENTS = ("INSERT", "REPLACE", "UPDATE", "DELETE")
_REPLACEMENT = f".{STORE_FILE}.new"
_SIDE_FILES = ("-wal", "-shm")
"""The endings of the write-ahead log and its index. The last connection to close deletes them."""
_NO_FILE = (-1,)
"""An identity that no path has."""
_MIN_FILE_BYTES = 512  # SQLite's smallest page
_MIN_FREE_BYTES = 64 << 10
_FORMAT_VERSIONS = slice(18, 20)  # the bytes of a file's header that select its kind of journal
_WAL_MODE = b"\x02\x02"
_OTHER_DAMAGE = ("Could not decode", "unsupported file format", "no such table")
"""The beginnings of errors that mean damage, although their code does not say so."""
_PRIMARY_CODE_MASK = 0xFF  # the higher bits of an SQLite error code are details
_FAILED_WRITES = {sqlite3.SQLITE_IOERR, sqlite3.SQLITE_CANTOPEN, sqlite3.SQLITE_READONLY}
_COPY_ATTEMPTS = 5
_SETTINGS = """
    PRAGMA foreign_keys = ON; PRAGMA secure_delete = ON; PRAGMA temp_store = MEMORY;
    PRAGMA recursive_triggers = ON; PRAGMA fullfsync = ON; PRAGMA journal_size_limit = 4194304;
"""

Values = Sequence[object] | Mapping[str, object]


class _Thread(local):
    """`writing` counts this thread's open transactions, in any stores."""

    writing = 0


_thread = _Thread()
_CLOSED = sqlite3.connect(":memory:", check_same_thread=False)
"""The connection of a store that is not open yet, or has passed its own on."""
_CLOSED.close()


class StoreDamagedError(LocalError):
    """A store's file is damaged. `salvage` replaces it."""


class Store:
    """The store of a folder. Any thread may use it. Everything here raises LocalError.

    A *stand-in* is a store in memory that shows what the folder has. Its `is_on_disk` is false.

    Args:
        folder: the officer's folder.
        create: if false, a folder that has no store or cannot be written gets a stand-in. So does
            one on a full disk, whose stand-in refuses changes. If true, the caller means to change
            the store, so this calls `expect_change`.
        copy: always open a stand-in.
        catch_up: read the cluster's changes now, if the store is shared.
    """

    def __init__(
        self, folder: Path, *, create: bool = True, copy: bool = False, catch_up: bool = True
    ) -> None:
        self.folder = folder
        self.path = folder / STORE_FILE
        self._lock = RLock()
        self._database: sqlite3.Connection = _CLOSED
        self._identity: tuple[int, ...] | None = None  # of the file, while it is open
        self._side_files = dict[str, tuple[int, ...]]()  # their identities then, by path
        self._pins = pins_of(folder)
        if copy:  # a backup takes whichever file the next start would find
            self._pins.check_exists(STORE_FILE)
        else:
            check_in_place(self._pins)
        if not copy and (folder / _REPLACEMENT).exists() and os.access(folder, os.W_OK):
            with replacing(folder):  # finishes what was begun
                pass
        has_just_joined = _is_writable(folder / KEY_FILE) and not self.path.exists()
        self.is_on_disk = not copy and (create or has_just_joined or _is_writable(self.path))
        self._undo = ExitStack()
        self._has_change_log = False  # see `rows.start_log`
        self._has_failed = False
        self._is_preview = False
        self._is_deriving = False
        self._version_found = 0  # of the file, before any migration
        try:
            self._open()
        except LocalError:
            if create or not self.is_on_disk or not _is_full(folder):
                raise
            self.is_on_disk = False  # even a reader needs space for the write-ahead log's index
            self._open()
            self.query("PRAGMA query_only = ON")
        if create:
            self.expect_change()
        if catch_up and self.is_shared:
            self._catch_up_on_opening()

    def _catch_up_on_opening(self) -> None:
        connection = connection_of(self.folder)
        # A desk reads the cluster by itself, and a thread that is writing would wait for itself.
        if connection.followed or connection.is_failing or _thread.writing:
            return
        with suppress(LocalError):  # the next change reports it
            self.catch_up(READ_TIMEOUT_S)

    @property
    def is_shared(self) -> bool:
        """Whether the store is a copy of the cluster's (rule 7)."""
        has_file = self.is_on_disk or self._is_preview
        return has_file and os.path.exists(self.folder / KEY_FILE)  # noqa: PTH110 - never raises

    def expect_change(self) -> None:
        """Migrate an older file now, so that a refusal comes before any other step of a change."""
        if not is_only_reading():
            self.migrate()

    def migrate(self) -> None:
        """Replace a preview by the migrated file (rule 8). Raises StoreVersionError."""
        with self._lock:
            if not self._is_preview:
                return
            check_migration(self.folder)
            preview = self._database
            self._is_preview = False
            self.is_on_disk = True
            try:
                self._open(may_migrate=True)
            finally:
                preview.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close it now, and not only when it is dropped."""
        with self._lock:
            file_identity = self._identity
            self._identity = None
            side_files = self._side_files
            self._side_files = {}
            if file_identity and self.is_shared and not self._has_failed:
                self._finalizer.detach()
                files = (file_identity, side_files)
                idle = Idle(self._database, files, self._has_change_log)
                self._database = _CLOSED
                connection_of(self.folder).idle.put(idle)
            else:
                self._database.close()

    def displaced_file(self) -> Path | None:
        """Return a side file that this connection has open, if only that is displaced."""
        side_files = self._side_files
        for name, opened in side_files.items():
            # Another thread may close the store meanwhile, and SQLite then deletes the file.
            if _side_file_identity(name) != opened and side_files is self._side_files:
                return None if self._is_replaced() else Path(name)
        return None

    def close_displaced(self) -> None:
        """Close the connection if a side file is displaced, unless it is being used just now."""
        if not self._lock.acquire(blocking=False):
            return
        try:
            if self.displaced_file() and not self._database.in_transaction:
                self._side_files = {}
                self._database.close()
                self._database = connect(":memory:")
                self._identity = _NO_FILE  # so the next use checks the folder again
        finally:
            self._lock.release()

    def query(self, sql: str, values: Values = ()) -> list[Any]:
        """Return the rows of one statement. One that changes rows is a transaction."""
        with self._lock:
            try:  # `_errors` would take as long as a simple query
                self._follow_replacement()
                if sql.lstrip().startswith(_CHANGING_STATEMENTS):
                    with self.transaction() as database:
                        return database.execute(sql, values).fetchall()
                return self._database.execute(sql, values).fetchall()
            except sqlite3.DatabaseError as error:
                raise _store_error(self.path, error) from error

    def reading(self) -> AbstractContextManager[sqlite3.Connection]:
        """Read one consistent state with several statements."""
        return self._within("BEGIN")

    @contextmanager
    def transaction(
        self, *, sync: bool = True, optimistic: bool = False, derived: bool = False
    ) -> Generator[sqlite3.Connection]:
        """Change the store atomically. A nested call joins the outer transaction.

        Without `sync`, the change survives a kill at once, and a power cut from the next synced
        transaction on. It then begins on a shared store's copy as that is.

        So does an `optimistic` one, whose commit raises StoreConflictError unless the copy was
        current. If it changes no replicated row, what it has read may be out of date.

        A `derived` one only copies what a file or the cluster has, and the next reader would copy
        it again. So it changes a preview, where any other transaction migrates the file first.
        """
        with self._lock:
            if not (derived or self._is_deriving):
                self.migrate()
            if self._is_preview:
                with self._deriving():
                    yield self._database
            elif self._database.in_transaction:
                with self._errors():
                    yield self._database
            else:
                with self._replicated(sync=sync, optimistic=optimistic):
                    yield self._database

    @contextmanager
    def _deriving(self) -> Generator[None]:
        """Run a transaction on a preview. Those that are nested in it are derived too."""
        was_deriving = self._is_deriving
        self._is_deriving = True
        try:
            with self._writing(sync=False):
                yield
        finally:
            self._is_deriving = was_deriving

    def on_failure(self, undo: Callable[[], object]) -> None:
        """Undo a change of a file, if a shared store's current transaction fails."""
        self._undo.callback(undo)

    def catch_up(self, timeout_s: float | None = None) -> None:
        """Read the cluster's changes into a shared store."""
        with self._lock, self._errors():
            self._follow_replacement()
            if self._is_preview:
                self._catch_up_preview(timeout_s)
            elif replica := self.replica():
                if replica.head is None:  # its rows may become the cluster's first records
                    self._start_change_log()
                replica.catch_up(lambda: self._writing(sync=False), timeout_s)
                if self.query("SELECT 1 FROM office_head WHERE is_scrub_due"):
                    self._scrub_copy()

    def _catch_up_preview(self, timeout_s: float | None) -> None:
        """Read the cluster's changes into memory. Neither the folder nor the cluster changes."""
        replica = self._open_replica()
        if replica and replica.head is not None:  # without a head, it would found the office
            replica.catch_up(lambda: self._writing(sync=False), timeout_s)

    def amend(self, amendment: Amendment) -> None:
        """Commit a change of a shared store's head."""
        self.migrate()
        with self._lock, self._replicated(sync=True, amendment=amendment):
            pass

    def choose(self, *, own: bool) -> None:
        """Replace the cluster's store by this copy, or the reverse."""
        self.migrate()
        with self._lock, self._errors():
            self._start_change_log()
            if replica := self.replica():
                with self._writing(sync=True):
                    replica.choose(own=own)
                self.catch_up()

    def replica(self) -> Replica | None:
        """Return the object that replicates this store, or None if it is not shared."""
        return self._open_replica() if self.is_on_disk else None

    def _open_replica(self) -> Replica | None:
        key = load_key(self.folder)
        if key is None:
            return None
        connection = connection_of(self.folder)
        return Replica(
            self._database, key, connection, migration.check_office, writes_files=self.is_on_disk
        )

    def columns(self, table: Table) -> list[str]:
        """Return the names of a table's columns."""
        rows = self.query("SELECT name FROM pragma_table_info(?)", (table.name,))
        return [name for (name,) in rows]

    def content(self) -> bytes:
        """Return the content of a store's file with this stand-in's data.

        It keeps the version of the folder's file, so that an older desk can still open it.
        """
        with self._lock, self._errors():
            if self._version_found:
                self._database.execute(f"PRAGMA user_version = {self._version_found}")
            return _serialize(self._database)

    def scrub(self) -> None:
        """Remove the copies of deleted rows from unused space and from the write-ahead log.

        The nodes and the other desks of a shared store do the same.
        """
        self.migrate()
        if self.is_shared:
            self.amend(Amendment(lambda head: head._replace(scrubs=head.scrubs + 1)))
        self._vacuum()

    def _scrub_copy(self) -> None:
        """Follow another desk's `scrub`. After a failure, the next read tries again."""
        count_scrubs = "SELECT json_extract(CAST(head AS TEXT), '$.scrubs') FROM office_head"
        scrubs_before = self.query(count_scrubs)
        connection_of(self.folder).scrubs += 1
        with suppress(LocalError):
            self._vacuum()
            delete_set_aside(self.folder)
            with self._writing(sync=False) as database:
                if self.query(count_scrubs) == scrubs_before:  # otherwise another one is due
                    database.execute("UPDATE office_head SET is_scrub_due = false")

    def _vacuum(self) -> None:
        self.query("VACUUM")  # rows that moved have left copies behind
        [(is_busy, *_)] = self.query("PRAGMA wal_checkpoint(TRUNCATE)")
        if is_busy:
            raise _busy(self.path)

    @contextmanager
    def _replicated(
        self, *, sync: bool, optimistic: bool = False, amendment: Amendment | None = None
    ) -> Generator[None]:
        """Run an outermost transaction. One that changes no replicated row needs no cluster."""
        must_read = sync and not optimistic
        while True:
            problem = self._prepare_shared(must_read=must_read) if self.is_shared else None
            with self._writing(sync=sync), ExitStack() as undo:
                replica = self.replica()
                if replica is not None and not self._has_change_log:
                    continue  # the store was shared or replaced meanwhile, so prepare again
                self._undo = undo if replica else ExitStack()
                yield
                if replica is not None:
                    replica.commit(amendment, problem, may_merge=not optimistic)
                elif self._has_change_log:
                    rows.clear_log(self._database)
                undo.pop_all()
            return

    def _prepare_shared(self, *, must_read: bool) -> LocalError | None:
        """Catch up before a transaction. Return any failure, which matters only for a commit."""
        problem = None
        try:
            if must_read or not self.query("SELECT 1 FROM office_records LIMIT 1"):
                self.catch_up()
        except LocalError as error:
            problem = error
        self._start_change_log()
        return problem

    def _start_change_log(self) -> None:
        if not self._has_change_log:
            with self._errors():
                rows.start_log(self._database)
            self._has_change_log = True

    @contextmanager
    def _writing(self, *, sync: bool) -> Generator[sqlite3.Connection]:
        synchronous = f"PRAGMA synchronous = {'FULL' if sync else 'NORMAL'}"
        _thread.writing += 1
        try:
            with self._within(synchronous, "BEGIN IMMEDIATE") as database:
                yield database
                self._check_in_place()  # so that a refusal changes nothing
            self._check_in_place()  # the commit may have gone into a file that no path names
        finally:
            _thread.writing -= 1

    @contextmanager
    def _within(self, *begin: str) -> Generator[sqlite3.Connection]:
        """Run a block in the transaction that these statements begin, or in the current one."""
        with self._lock, self._errors():
            if self._database.in_transaction:
                yield self._database
                return
            while not self._database.in_transaction:
                for statement in begin:
                    self.query(statement)
                if self._is_replaced():  # while this waited for its turn
                    self._database.rollback()
            try:
                with self._database:
                    yield self._database
            except BaseException:
                # Its traceback may hold an unfinished cursor, which keeps the connection at an old
                # state of the file. So no other store may get that connection.
                self._has_failed = True
                raise

    def _check_in_place(self) -> None:
        if self.is_on_disk:
            check_in_place(self._pins)

    def _is_replaced(self) -> bool:
        return self._identity is not None and self._identity != identity(self.path)

    def _follow_replacement(self) -> None:
        """Go on with the new file, if a repair has replaced the store's (rule 6)."""
        if not self._database.in_transaction and self._is_replaced():
            self._check_in_place()
            self._side_files = {}
            former = self._database
            self._open()
            former.close()

    def _open(self, *, may_migrate: bool = False) -> None:
        if self.is_on_disk and (not self.path.exists() or (self.folder / _REPLACEMENT).exists()):
            _create(self.folder)
            self._check_in_place()  # pins the new file
        if is_too_short(self.path):  # SQLite would delete its log
            raise _damaged(self.path)
        file_identity = identity(self.path) if self.is_on_disk else None
        idle = None
        if file_identity and self.is_shared:
            idle = connection_of(self.folder).idle.take((file_identity, self._find_side_files()))
        with self._errors():
            database = idle.database if idle else self._connect()
            self._finalizer = weakref.finalize(self, database.close)
            self._finalizer.atexit = False  # a daemon thread may still be using it then
            database.executescript(f"{_SETTINGS} PRAGMA busy_timeout = {_busy_timeout_s() * 1000}")
        self._database = database
        self._identity = file_identity
        self._has_change_log = idle is not None and idle.has_change_log
        self._version_found = self.version()
        if self.is_on_disk and _is_older(self._version_found) and not may_migrate:
            self._open_preview()
            return
        self._apply_migrations()
        if self.is_on_disk:  # the first read has opened the side files
            self._side_files = self._find_side_files()
            with self._pins.lock:
                self._pins.users.add(self)

    def _open_preview(self) -> None:
        self._database.close()
        self.is_on_disk = False
        self._is_preview = True
        self._open()

    def _find_side_files(self) -> dict[str, tuple[int, ...]]:
        """Return the identities of the side files that exist, by path."""
        path = os.path.realpath(self.path)  # SQLite follows symbolic links
        names = (f"{path}{ending}" for ending in _SIDE_FILES)
        identities = {name: _side_file_identity(name) for name in names}
        return {name: numbers for name, numbers in identities.items() if numbers}

    def _connect(self) -> sqlite3.Connection:
        return connect(self.path) if self.is_on_disk else _copy(self.path)

    def _apply_migrations(self) -> None:
        if self._version_found == len(MIGRATIONS):
            return
        is_new = self._version_found == 0
        if self.is_on_disk and is_new and (self.folder / RELEASED_QUEUE).exists():
            migration.check_hold(self.folder)  # the way back needs the queue
        with self._writing(sync=True) as database:
            for migrate in MIGRATIONS[self.version() :]:
                migrate(database, self.folder)
            database.execute(f"PRAGMA user_version = {len(MIGRATIONS)}")
        # An older store copied the queue when it was created, and has changed those rows since.
        if self.is_on_disk and (not is_new or has_released(self._database, self.folder)):
            delete_released(self.folder)

    def version(self) -> int:
        """Return the store's version. Raises StoreVersionError if it is too new to be used."""
        [(version,)] = self.query("PRAGMA user_version")
        if version > len(MIGRATIONS):
            raise newer_store(self.path)
        return int(version)

    @contextmanager
    def _errors(self) -> Generator[None]:
        try:
            yield
        except sqlite3.DatabaseError as error:
            raise _store_error(self.path, error) from error


def expect_change(folder: Path) -> None:
    """Call this before a change of the cluster that the store must follow: see `Store.migrate`."""
    if _is_older(_read_version(folder / STORE_FILE)):
        Store(folder, catch_up=False).close()


def check_migration(folder: Path) -> None:
    """Raise StoreVersionError unless a folder's file may get the newest version now.

    The file may be damaged. If its version cannot be read, it may be an older one.
    """
    path = folder / STORE_FILE
    version = _read_version(path)
    if version == 0:
        migration.check_hold(folder)
    if not _is_older(version):
        return
    migration.check_file(path, partial(_is_used_by_older, path))
    if load_key(folder) is not None:
        migration.check_office_if_older(connection_of(folder))


def _is_older(version: int) -> bool:
    """Return whether an earlier release has used a file. One of version 0 is still empty."""
    return 0 < version < len(MIGRATIONS)


def _read_version(path: Path) -> int:
    """Return a file's version, or 0 if it cannot be read."""
    if is_too_short(path):  # SQLite would delete its log
        return 0
    with suppress(sqlite3.Error), closing(connect(path)) as database:
        [(version,)] = database.execute("PRAGMA user_version")
        return int(version)
    return 0


def _is_used_by_older(path: Path) -> bool:
    """Return whether a file has an older version, and another connection has it open."""
    if not _is_older(_read_version(path)):
        return False
    try:
        with closing(connect(path)) as database:
            # With a write-ahead log, even an idle connection keeps a shared lock on the file.
            database.executescript(
                "PRAGMA busy_timeout = 0; PRAGMA locking_mode = EXCLUSIVE; BEGIN IMMEDIATE"
            )
    except sqlite3.DatabaseError as error:
        return error.sqlite_errorcode & _PRIMARY_CODE_MASK == sqlite3.SQLITE_BUSY
    return False


def check_in_place(pins: FolderPins) -> None:
    """Raise FolderDisplacedError unless the next start would find the store that is in use.

    A displaced file is refused until a restart: a store whose files are put back one by one must
    not be opened in between.
    """
    pins.check()
    with pins.lock:
        if pins.lasting_failure is None:
            pins.lasting_failure = _find_displaced(pins)
        if pins.lasting_failure is None:
            return
        users = list(pins.users)
    # The last connection to close copies its write-ahead log into the store, also a deleted log.
    # That must be done before another program opens the store, or this one is killed.
    for user in users:
        user.close_displaced()
    connection_of(pins.folder).idle.close_all()
    raise FolderDisplacedError(pins.lasting_failure)


def _find_displaced(pins: FolderPins) -> str | None:
    """Return the message for a displaced file of the store, if there is one."""
    # A repair removes the side files, then renames the store, and then its replacement. Looking in
    # the same order tells each of these steps from a loss.
    side_files = [path for user in pins.users if (path := user.displaced_file())]
    is_being_replaced = bool(side_files) and (pins.folder / _REPLACEMENT).exists()
    try:
        pins.check(STORE_FILE)
    except FolderDisplacedError as error:
        kept_files = pins.folder.glob(f"{KEPT_PREFIX}*")
        if not any(pins.is_at(STORE_FILE, kept) for kept in kept_files):
            return message_of(error)
        pins.unpin(STORE_FILE)
        pins.pin(STORE_FILE)
        return None
    if not side_files or is_being_replaced:
        return None
    file = side_files[0]
    problem = (
        f"{file} was moved, deleted or replaced while Quorate was using it, so nothing more is "
        "saved. Do not put it back. Stop Quorate, and start it again"
    )
    return Message(problem, code="side-file-displaced", file=file)


def _side_file_identity(name: str) -> tuple[int, ...]:
    numbers = identity(Path(name))
    # On a FAT disk, macOS gives an empty file another number when it grows.
    return numbers if LINUX else numbers[:1]


def _busy_timeout_s() -> int:
    """Return how long this thread may wait for another writer."""
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return BUSY_TIMEOUT_S
    return LOOP_BUSY_TIMEOUT_S


def connect(path: Path | str) -> sqlite3.Connection:
    """Open a file that exists, or else a URI or `:memory:`."""
    name = f"{path.absolute().as_uri()}?mode=rw" if isinstance(path, Path) else path
    return sqlite3.connect(
        name, timeout=BUSY_TIMEOUT_S, isolation_level=None, check_same_thread=False, uri=True
    )


def identity(path: Path) -> tuple[int, ...]:
    """Return the numbers that tell a file from its replacement; none if there is no file."""
    with suppress(OSError):
        status = path.stat()
        return status.st_dev, status.st_ino
    return ()


def is_too_short(path: Path) -> bool:
    """Return whether there is a file that SQLite may take for a new database."""
    with suppress(OSError):
        return path.stat().st_size < _MIN_FILE_BYTES
    return False


def _serialize(database: sqlite3.Connection) -> bytes:
    """Return a database in memory as a store's file, without any trace of a deleted row."""
    database.execute("VACUUM")
    content = bytearray(database.serialize())
    content[_FORMAT_VERSIONS] = _WAL_MODE  # which a database in memory cannot have
    return bytes(content)


def kept_path(folder: Path) -> Path:
    """Return the name that a store's file gets when it is replaced."""
    paths = (folder / f"{KEPT_PREFIX}{number}" for number in count(1))
    return next(path for path in paths if not path.exists())


@contextmanager
def replacing(folder: Path) -> Generator[None]:
    """Keep others from replacing a store. It first finishes an interrupted replacement."""
    lock = exclusively(folder / f".{STORE_FILE}.lock", _busy_timeout_s())
    with writing(folder / STORE_FILE), lock:
        _put_in_place(folder)
        yield


def replace_store(folder: Path, database: sqlite3.Connection) -> None:
    """Make a database in memory the folder's store, and keep any other. Hold `replacing`."""
    write_file(folder / _REPLACEMENT, _serialize(database))
    _put_in_place(folder)


def _put_in_place(folder: Path) -> None:
    """Put a written replacement in the store's place, if there is one (rule 5)."""
    replacement = folder / _REPLACEMENT
    if not replacement.exists():
        return
    path = folder / STORE_FILE
    kept = kept_path(folder)
    # The old write-ahead log and its index go first, or SQLite would apply them to the new file.
    Path(f"{path}-shm").unlink(missing_ok=True)
    for suffix in ("-wal", ""):
        with suppress(FileNotFoundError):
            Path(f"{path}{suffix}").replace(f"{kept}{suffix}")
    replacement.replace(path)
    sync_folder(folder)


def _create(folder: Path) -> None:
    with replacing(folder), closing(connect(":memory:")) as empty:
        if not (folder / STORE_FILE).exists():
            empty.execute("PRAGMA user_version = 0")  # writes the first page
            replace_store(folder, empty)


def _is_writable(path: Path) -> bool:
    return os.access(path, os.W_OK) and os.access(path.parent, os.W_OK)


def _copy(path: Path) -> sqlite3.Connection:
    """Copy a database into memory, also from a folder that cannot be written.

    SQLite would create the write-ahead log to read one that is not in use. So such a database is
    read without locks, and again if it has changed meanwhile.
    """
    log = path.with_name(f"{path.name}-wal")
    for attempts_left in reversed(range(_COPY_ATTEMPTS)):
        copy = connect(":memory:")
        if not path.exists():
            return copy
        in_use = _has_content(log)
        modified_before = path.stat().st_mtime_ns
        options = "mode=ro" if in_use else "immutable=1"
        uri = f"{path.absolute().as_uri()}?{options}"
        try:
            with closing(connect(uri)) as source:
                source.backup(copy)
        except sqlite3.Error:
            copy.close()
            if attempts_left:
                continue
            raise
        if in_use or (path.stat().st_mtime_ns == modified_before and not _has_content(log)):
            return copy
        copy.close()
    raise _busy(path)


def _has_content(path: Path) -> bool:
    with suppress(OSError):
        return path.stat().st_size > 0
    return False


def _busy(path: Path) -> LocalError:
    problem = f"{path}: another command or desk is saving a change; try again in a moment"
    return local_error(problem, code="store-busy")


def _damaged(path: Path) -> LocalError:
    problem = f"{path}: is damaged; run `quorate doctor --repair` in its folder"
    return StoreDamagedError(Message(problem, code="store-damaged", file=path))


def _is_full(folder: Path) -> bool:
    with suppress(OSError):
        return shutil.disk_usage(folder).free < _MIN_FREE_BYTES
    return False


def _store_error(path: Path, error: sqlite3.DatabaseError) -> LocalError:
    """Return SQLite's error as one that tells the officer what to do."""
    code = getattr(error, "sqlite_errorcode", 0) & _PRIMARY_CODE_MASK
    if code == sqlite3.SQLITE_BUSY:
        return _busy(path)
    if "invalid uri authority" in str(error) or path.absolute().drive.startswith("\\\\"):
        problem = (
            f"{path.parent} is a network folder, where the desk cannot keep its data safely; move "
            "the folder to this computer's own disk"
        )
        return local_error(problem, code="store-on-network", folder=path.parent)
    if code == sqlite3.SQLITE_FULL or (code in _FAILED_WRITES and _is_full(path.parent)):
        problem = (
            f"{path}: the disk is full; free some space; then check whether your change was made, "
            "and repeat it if not"
        )
        return local_error(problem, code="store-full")
    is_corrupt = code in {sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB}
    if is_corrupt or str(error).startswith(_OTHER_DAMAGE):  # such a text may quote a code
        return _damaged(path)
    problem = f"{path}: cannot be used: {error}; check its permissions and the free space"
    return local_error(problem, code="store-unusable", file=path, reason=str(error))
