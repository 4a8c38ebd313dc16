"""The durable mail queue: an SQLite database with a state for each voter's mail.

A batch is one mail to many voters: an election's invitation, notice or result, or one reminder.

Rule 1. SENDING is synced to disk before a mail's body leaves. If the process dies then, the outcome
        is UNKNOWN, and the mail is sent again with the same Message-ID.
Rule 2. A delivery is keyed by the voter's login id, so a corrected name repeats nothing. A new
        address or a new code does make a new mail.
Rule 3. The queue holds no codes, only a short hash that shows when one has changed.
Rule 4. One sender at a time holds the lock. Anyone may read meanwhile.
"""

import secrets
import sqlite3
from collections import Counter
from collections.abc import Callable, Generator, Iterable, Sequence
from contextlib import closing, contextmanager
from enum import StrEnum
from pathlib import Path
from typing import NamedTuple

from quorate_client.errors import LocalError, local_error
from quorate_client.files.io import writing

DAY_S = 86_400
QUEUE_FILE = "queue.sqlite"
_VERSION = 1
_BUSY_TIMEOUT_S = 30
_LOCK_TIMEOUT_S = 0.5  # outlasts a reader's look at the lock
_SCHEMA = f"""
BEGIN IMMEDIATE;
CREATE TABLE IF NOT EXISTS batches (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    election TEXT NOT NULL, kind TEXT NOT NULL, identity TEXT NOT NULL, created REAL NOT NULL
);
CREATE TABLE IF NOT EXISTS deliveries (
    batch INTEGER NOT NULL REFERENCES batches ON DELETE CASCADE,
    voter TEXT NOT NULL, name TEXT NOT NULL, address TEXT NOT NULL, code_hash TEXT NOT NULL,
    token TEXT NOT NULL UNIQUE, state TEXT NOT NULL, reply TEXT NOT NULL,
    attempts INTEGER NOT NULL, changed REAL NOT NULL,
    UNIQUE (batch, voter)
);
CREATE TABLE IF NOT EXISTS handovers (at REAL NOT NULL);
CREATE INDEX IF NOT EXISTS handovers_at ON handovers (at);
CREATE TABLE IF NOT EXISTS words (
    election TEXT, kind TEXT, subject TEXT NOT NULL, text TEXT NOT NULL,
    PRIMARY KEY (election, kind)
);
CREATE TABLE IF NOT EXISTS reminders (election TEXT, due REAL, PRIMARY KEY (election, due));
PRAGMA user_version = {_VERSION};
COMMIT;
"""
_COLUMNS = "voter, name, address, code_hash, token, state, reply, attempts, changed"


class Kind(StrEnum):
    """What a mail is for. Only invitations and reminders contain a code."""

    NOTICE = "notice"
    INVITATION = "invitation"
    REMINDER = "reminder"
    RESULTS = "results"

    @property
    def has_code(self) -> bool:
        """Whether the mail lets its reader vote."""
        return self in {Kind.INVITATION, Kind.REMINDER}


class State(StrEnum):
    """Where one voter's mail stands."""

    WAITING = "waiting"
    """Not sent yet."""
    DEFERRED = "deferred"
    """Not sent: the server asked to try later, or the connection broke before the body."""
    SENDING = "sending"
    UNKNOWN = "unknown"
    """The body was sent, and no reply came."""
    SENT = "sent"
    """Handed over to the mail server, which does not mean delivered."""
    REFUSED = "refused"
    """The address is malformed, or the server refused it."""
    BOUNCED = "bounced"
    NO_ADDRESS = "no_address"


PENDING = frozenset({State.WAITING, State.DEFERRED, State.SENDING, State.UNKNOWN})
FAILED = frozenset({State.REFUSED, State.BOUNCED})


class Delivery(NamedTuple):
    """One voter's mail in a batch.

    Attributes:
        voter: the login id.
        name: the display name.
        address: the e-mail address, or empty.
        code_hash: a short hash of the code in the mail, or empty.
        token: the random part of the Message-ID.
        state: where the mail stands.
        reply: the server's last reply, or the reason of a bounce.
        attempts: how often sending was tried.
        changed: the Unix time at which the state last changed.
    """

    voter: str
    name: str
    address: str
    code_hash: str
    token: str
    state: State
    reply: str = ""
    attempts: int = 0
    changed: float = 0.0


def new_token() -> str:
    """Return the random part of a new Message-ID."""
    return secrets.token_hex(16)


class Batch(NamedTuple):
    """One mail to many voters. `identity` tells elections of the same name apart."""

    id: int
    election: str
    kind: Kind
    identity: str
    created: float
    counts: Counter[State]

    @property
    def pending(self) -> int:
        """The number of mails that are still to be sent."""
        return sum(self.counts[state] for state in PENDING)

    @property
    def failed(self) -> int:
        """The number of mails that were refused or have bounced."""
        return sum(self.counts[state] for state in FAILED)


class MailQueue:
    """An open queue, for use in one thread. See `open_queue`."""

    def __init__(self, database: sqlite3.Connection) -> None:
        self._database = database

    def batches(self, election: str | None = None) -> list[Batch]:
        """Return the batches of one election or of all, oldest first."""
        rows = self._database.execute(
            "SELECT id, election, kind, identity, created FROM batches "
            "WHERE ?1 IS NULL OR election = ?1 ORDER BY id",
            (election,),
        ).fetchall()
        return [
            Batch(id_, name, Kind(kind), identity, created, self.counts(id_))
            for id_, name, kind, identity, created in rows
        ]

    def counts(self, batch: int) -> Counter[State]:
        """Return the number of a batch's deliveries in each state."""
        rows = self._database.execute(
            "SELECT state, count(*) FROM deliveries WHERE batch = ? GROUP BY state", (batch,)
        )
        return Counter({State(state): count for state, count in rows})

    def deliveries(self, batch: int) -> list[Delivery]:
        """Return a batch's deliveries, in the order of the code list."""
        query = f"SELECT {_COLUMNS} FROM deliveries WHERE batch = ? ORDER BY rowid"  # noqa: S608
        rows = map(Delivery._make, self._database.execute(query, (batch,)))
        return [row._replace(state=State(row.state)) for row in rows]

    def store(  # noqa: PLR0913 - a batch has that many parts
        self,
        batch: int | None,
        deliveries: Iterable[Delivery],
        *,
        election: str,
        kind: Kind,
        identity: str,
        now: float,
    ) -> int:
        """Replace a batch's deliveries atomically, and return its id. None begins a batch.

        A new batch ends the earlier ones of its kind. It also drops the batches of an earlier
        election of the same name, and a new reminder takes those that are due off the schedule.
        """
        with self._transaction() as execute:
            if batch is None:
                execute(
                    "DELETE FROM batches WHERE election = ?1 AND identity NOT IN ('', ?2) "
                    "AND ?2 != ''",
                    (election, identity),
                )
                execute(
                    "DELETE FROM deliveries WHERE state IN (?, ?) AND batch IN "
                    "(SELECT id FROM batches WHERE election = ? AND kind = ?)",
                    (State.WAITING, State.DEFERRED, election, kind),
                )
                values = (election, kind, identity, now)
                batch = execute("INSERT INTO batches VALUES (NULL, ?, ?, ?, ?)", values).lastrowid
            if kind == Kind.REMINDER:
                execute("DELETE FROM reminders WHERE election = ? AND due <= ?", (election, now))
            execute("DELETE FROM deliveries WHERE batch = ?", (batch,))
            self._database.executemany(
                "INSERT INTO deliveries VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
                ((batch, *delivery) for delivery in deliveries),
            )
        return batch or 0

    def begin_sending(self, token: str, now: float) -> None:
        """Record, durably, that a mail's body is about to leave. It counts towards the limits."""
        with self._transaction() as execute:
            execute("UPDATE deliveries SET state = ? WHERE token = ?", (State.SENDING, token))
            execute("INSERT INTO handovers VALUES (?)", (now,))

    def finish(self, token: str, state: State, reply: str, now: float, *, refund: bool) -> None:
        """Record an attempt's outcome. `refund` takes the mail off the daily limit again.

        It survives a kill at once, and a power cut from the next `begin_sending` on.
        """
        with self._transaction(sync=False) as execute:
            execute(
                "UPDATE deliveries SET state = ?, reply = ?, attempts = attempts + 1, changed = ? "
                "WHERE token = ?",
                (state, reply, now, token),
            )
            if refund:
                execute("DELETE FROM handovers WHERE rowid = (SELECT max(rowid) FROM handovers)")

    def recover(self, now: float) -> None:
        """Clean up after a sender that died. Call it with the lock."""
        with self._transaction() as execute:
            states = (State.UNKNOWN, State.SENDING)
            execute("UPDATE deliveries SET state = ? WHERE state = ?", states)
            execute("DELETE FROM handovers WHERE at <= ?", (now - DAY_S,))

    def mark_refused(self, token: str, reply: str) -> None:
        """Record that the address is to blame for the last attempt's failure."""
        with self._transaction(sync=False) as execute:
            values = (State.REFUSED, reply, token)
            execute("UPDATE deliveries SET state = ?, reply = ? WHERE token = ?", values)

    def mark_bounced(self, token: str, reason: str, now: float) -> bool:
        """Record a bounce. Returns false if the mail is not known, or has bounced before."""
        with self._transaction() as execute:
            changed = execute(
                "UPDATE deliveries SET state = ?, reply = ?, changed = ? "
                "WHERE token = ? AND state IN (?, ?)",
                (State.BOUNCED, reason, now, token, State.SENT, State.UNKNOWN),
            )
        return changed.rowcount > 0

    def handovers(self, now: float) -> list[float]:
        """Return the times of the mails of the last 24 hours, in order."""
        query = "SELECT min(at, ?1) FROM handovers WHERE at > ?1 - ?2 ORDER BY at"
        return [at for (at,) in self._database.execute(query, (now, DAY_S))]

    def words(self, election: str, kind: Kind) -> tuple[str, str]:
        """Return the stored subject and text of a mail; both may be empty."""
        query = "SELECT subject, text FROM words WHERE election = ? AND kind = ?"
        subject, text = self._database.execute(query, (election, kind)).fetchone() or ("", "")
        return subject, text

    def set_words(self, election: str, kind: Kind, subject: str, text: str) -> None:
        """Store the subject and text of a mail."""
        with self._transaction() as execute:
            execute("REPLACE INTO words VALUES (?, ?, ?, ?)", (election, kind, subject, text))

    def reminders(self) -> list[tuple[str, float]]:
        """Return the election and Unix time of every scheduled reminder, earliest first."""
        return self._database.execute("SELECT election, due FROM reminders ORDER BY due").fetchall()

    def set_reminders(self, election: str, times: Sequence[float]) -> None:
        """Replace an election's scheduled reminders."""
        with self._transaction() as execute:
            execute("DELETE FROM reminders WHERE election = ?", (election,))
            for due in times:
                execute("REPLACE INTO reminders VALUES (?, ?)", (election, due))

    def forget(self, election: str) -> None:
        """Erase all that the queue has about an election, including the addresses."""
        with self._transaction() as execute:
            for table in ("batches", "words", "reminders"):
                execute(f"DELETE FROM {table} WHERE election = ?", (election,))  # noqa: S608
        self._database.execute("PRAGMA wal_checkpoint(TRUNCATE)")

    def deliveries_to(self, voter: str) -> list[Delivery]:
        """Return a voter's deliveries in all batches."""
        query = f"SELECT {_COLUMNS} FROM deliveries WHERE voter = ?"  # noqa: S608
        rows = map(Delivery._make, self._database.execute(query, (voter,)))
        return [row._replace(state=State(row.state)) for row in rows]

    def all_words(self) -> list[str]:
        """Return every stored subject and text."""
        rows = self._database.execute("SELECT subject, text FROM words")
        return [text for row in rows for text in row]

    def erase(self, voter: str) -> None:
        """Erase a voter's deliveries, also from free pages and the write-ahead log."""
        with self._transaction() as execute:
            execute("DELETE FROM deliveries WHERE voter = ?", (voter,))
        self._database.execute("VACUUM")  # rows that moved have left copies in unused space
        is_busy, *_ = self._database.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone()
        if is_busy:
            raise sqlite3.OperationalError("another program is reading it")

    @contextmanager
    def _transaction(self, *, sync: bool = True) -> Generator[Callable[..., sqlite3.Cursor]]:
        self._database.execute(f"PRAGMA synchronous = {'FULL' if sync else 'NORMAL'}")
        with self._database:
            self._database.execute("BEGIN IMMEDIATE")
            yield self._database.execute


@contextmanager
def open_queue(folder: Path, *, create: bool = True) -> Generator[MailQueue]:
    """Open the queue in a private folder. Raises LocalError, also for a failure in the block.

    Without `create`, a queue that does not exist is read as an empty one.
    """
    path = folder / QUEUE_FILE
    if create:
        _create_private(path)
    try:
        with closing(_connect(path if path.exists() else ":memory:", _BUSY_TIMEOUT_S)) as database:
            [version] = database.execute("PRAGMA user_version").fetchone()
            if version > _VERSION:
                raise LocalError(f"{path}: written by a newer quorate; upgrade this one")
            if not version:
                database.execute("PRAGMA journal_mode = WAL")
                database.executescript(_SCHEMA)
            database.executescript("PRAGMA foreign_keys = ON; PRAGMA secure_delete = ON")
            database.execute("PRAGMA fullfsync = ON")  # only macOS needs and heeds it
            yield MailQueue(database)
    except sqlite3.Error as error:
        raise local_error(
            f"{path}: the mail queue cannot be used: {error}",
            code="mail-queue-unusable",
            file=path,
            reason=str(error),
        ) from error


@contextmanager
def sender_lock(folder: Path, timeout_s: float = _LOCK_TIMEOUT_S) -> Generator[bool]:
    """Yield whether the sender's lock was free, and hold it. It ends with its process.

    It is SQLite's lock on an empty database, which works between threads too, on every system.
    """
    path = folder / "sender.lock"
    _create_private(path)
    with closing(_connect(path, timeout_s)) as lock:
        try:
            lock.execute("BEGIN EXCLUSIVE")
        except sqlite3.OperationalError:
            is_held = False
        else:
            is_held = True
        yield is_held


def _connect(path: Path | str, timeout_s: float) -> sqlite3.Connection:
    return sqlite3.connect(path, timeout=timeout_s, isolation_level=None)


def _create_private(path: Path) -> None:
    # Closing any descriptor of a file drops the process's locks on it, so none is opened twice.
    if not path.exists():
        with writing(path):
            path.parent.mkdir(0o700, exist_ok=True)
            path.touch(0o600)
