"""The tables of mail, and the import of the separate queue that earlier releases kept.

A *batch* is one kind of mail for one election, such as its invitations. It has a *delivery* for
each member, which is later *packed*; see `mail.packs`. A *run* is the work of sending a batch.
"""

import json
import os
import re
import sqlite3
from collections.abc import Generator
from contextlib import closing, contextmanager, suppress
from pathlib import Path

from quorate_client.errors import LocalError, local_error
from quorate_client.files.io import read_file
from quorate_office.store.schema.table import Holds, Table
from quorate_proto.signing.folding import fold

RELEASED_QUEUE = "mail/queue.sqlite"
RELEASED_RUNS = "mail/running.json"
DELIVERY_COLUMNS = "voter, name, address, code_hash, token, state, reply, attempts, changed"
NOTE_RUN = "REPLACE INTO mail_runs (election, kind) VALUES (?, ?)"
KINDS_WITH_CODE = ("invitation", "reminder", "extension", "restore", "correction")
"""The kinds of mail that let their reader vote."""
PACK_ENTRY_BYTES = 10
PACK_NUMBER_BYTES = 5  # an import gives numbers of twelve digits
HAS_PACKABLE_NUMBER = f"+number BETWEEN 1 AND {256**PACK_NUMBER_BYTES - 1}"
KEEP_ADDRESSEE = f"""INSERT OR IGNORE INTO mail_addressees
    SELECT number, email, login, iif(shown_as = '', login, shown_as) FROM codes
    WHERE login = ? AND list = ? AND (number, email) IS NOT (?, ?)
    AND {HAS_PACKABLE_NUMBER} AND number NOT IN (SELECT number FROM erased_numbers)"""  # noqa: S608
"""Keeps a code list's entry for packed mail, before it gets this number and address."""
_COUNT = """
    INSERT INTO mail_counts VALUES (new.batch, new.state, 1, new.changed)
    ON CONFLICT DO UPDATE SET mails = mails + 1, changed = max(changed, excluded.changed);
"""
_UNCOUNT = "UPDATE mail_counts SET mails = mails - 1 WHERE batch = old.batch AND state = old.state;"
_COUNT_PACK = f"""
    INSERT INTO mail_counts
    VALUES (new.batch, new.state, length(new.entries) / {PACK_ENTRY_BYTES}, new.changed)
    ON CONFLICT DO UPDATE
    SET mails = mails + excluded.mails, changed = max(changed, excluded.changed);
"""  # noqa: S608 - only a constant is put in
_UNCOUNT_PACK = f"""
    UPDATE mail_counts SET mails = mails - length(old.entries) / {PACK_ENTRY_BYTES}
    WHERE batch = old.batch AND state = old.state;
"""  # noqa: S608
_LOG_CHANGE = """
    CREATE TRIGGER mail_member_{event} AFTER {event} ON members
    WHEN EXISTS (SELECT 1 FROM mail_marks) BEGIN
        DELETE FROM mail_changes WHERE login = {row}.login;
        INSERT INTO mail_changes (login) VALUES ({row}.login);
    END;
"""

BATCHES = Table(
    "mail_batches",
    Holds.PLAIN,
    """
    CREATE TABLE mail_batches (
        id INTEGER PRIMARY KEY AUTOINCREMENT,
        election TEXT NOT NULL, kind TEXT NOT NULL, identity TEXT NOT NULL, created REAL NOT NULL
    );
    """,
    key=("id",),
)
COUNTS = Table(
    "mail_counts",
    Holds.PLAIN,  # not derived: only the triggers of deliveries and packs fill it
    """
    CREATE TABLE mail_counts (
        batch INTEGER NOT NULL REFERENCES mail_batches ON DELETE CASCADE, state TEXT NOT NULL,
        mails INTEGER NOT NULL,
        changed REAL NOT NULL,  -- when a mail last entered this state
        PRIMARY KEY (batch, state)
    ) WITHOUT ROWID;
    """,
)
"""The number of each batch's deliveries in each state."""
DELIVERIES = Table(
    "mail_deliveries",
    Holds.PERSONAL,
    f"""
    CREATE TABLE mail_deliveries (
        batch INTEGER NOT NULL REFERENCES mail_batches ON DELETE CASCADE,
        voter TEXT NOT NULL, name TEXT NOT NULL, address TEXT NOT NULL, code_hash TEXT NOT NULL,
        token TEXT NOT NULL UNIQUE, state TEXT NOT NULL, reply TEXT NOT NULL,
        attempts INTEGER NOT NULL, changed REAL NOT NULL,
        category INTEGER NOT NULL,  -- of the state; see `listing`
        search_text TEXT NOT NULL,
        UNIQUE (voter, batch)
    );
    CREATE INDEX mail_order ON mail_deliveries (batch, category, search_text, voter);
    CREATE TRIGGER mail_insert AFTER INSERT ON mail_deliveries BEGIN {_COUNT} END;
    CREATE TRIGGER mail_delete AFTER DELETE ON mail_deliveries BEGIN {_UNCOUNT} END;
    CREATE TRIGGER mail_update AFTER UPDATE OF state ON mail_deliveries BEGIN
        {_UNCOUNT} {_COUNT}
    END;
    """,
    person="voter",
    key=("voter", "batch"),
    parent="mail_batches",
)
PACKS = Table(
    "mail_packs",
    Holds.PLAIN,  # it has no text to search; `erasure.stores` takes a person's entries out
    f"""
    CREATE TABLE mail_packs (
        batch INTEGER NOT NULL REFERENCES mail_batches ON DELETE CASCADE, serial INTEGER NOT NULL,
        state TEXT NOT NULL,
        changed REAL NOT NULL,  -- when the last of its mails was sent
        entries BLOB NOT NULL,
        UNIQUE (batch, serial)
    );
    CREATE TRIGGER mail_pack_insert AFTER INSERT ON mail_packs BEGIN {_COUNT_PACK} END;
    CREATE TRIGGER mail_pack_delete AFTER DELETE ON mail_packs BEGIN {_UNCOUNT_PACK} END;
    CREATE TRIGGER mail_pack_update AFTER UPDATE ON mail_packs BEGIN
        {_UNCOUNT_PACK} {_COUNT_PACK}
    END;
    """,
    key=("batch", "serial"),
    parent="mail_batches",
)
ADDRESSEES = Table(
    "mail_addressees",
    Holds.PERSONAL,
    """
    CREATE TABLE mail_addressees (
        number INTEGER NOT NULL, address TEXT NOT NULL, login TEXT NOT NULL, name TEXT NOT NULL,
        UNIQUE (number, address)
    );
    CREATE INDEX mail_addressees_login ON mail_addressees (login);
    """,
    person="login",
    key=("number", "address"),
)
"""Whom packed mail went to, where no code list has that number and address any more."""
HANDOVERS = Table(
    "mail_handovers",
    Holds.PLAIN,
    """
    CREATE TABLE mail_handovers (at REAL NOT NULL);
    CREATE INDEX mail_handovers_at ON mail_handovers (at);
    """,
    key=("rowid",),
)
"""When mails were handed to the mail server, for the account's limits."""
PACKED_HANDOVERS = Table(
    "mail_packed_handovers",
    Holds.PLAIN,
    "CREATE TABLE mail_packed_handovers (at INTEGER PRIMARY KEY, mails INTEGER NOT NULL);",
    key=("at",),
)
"""The same after packing: the end of each minute, and the number of its mails."""
WORDS = Table(
    "mail_words",
    Holds.PERSONAL,
    """
    CREATE TABLE mail_words (
        election TEXT, kind TEXT, subject TEXT NOT NULL, text TEXT NOT NULL,
        PRIMARY KEY (election, kind)
    );
    """,
    key=("election", "kind"),
)
"""The officer's own text for a batch."""
REMINDERS = Table(
    "mail_reminders",
    Holds.PLAIN,
    "CREATE TABLE mail_reminders (election TEXT, due REAL, PRIMARY KEY (election, due));",
    key=("election", "due"),
)
"""The times for which reminders are scheduled."""
AUTOMATIC = Table(
    "mail_automatic",
    Holds.PLAIN,
    """
    CREATE TABLE mail_automatic (  -- see `mail.automatic`
        election TEXT, kind TEXT, definition_hash BLOB NOT NULL,
        begins REAL NOT NULL, ends REAL NOT NULL,
        is_restored INTEGER NOT NULL DEFAULT 0,  -- set in a backup
        PRIMARY KEY (election, kind)
    );
    """,
    key=("election", "kind"),
)
"""The invitations and results that a desk sends by itself, until their runs are noted."""
RUNS = Table(
    "mail_runs",
    Holds.DERIVED,  # so that a restored desk does not send by itself what has gone out since
    """
    CREATE TABLE mail_runs (  -- see `mail.runs`
        election TEXT, kind TEXT,
        resend TEXT DEFAULT '',  -- a resend's id; empty in the run for everybody
        id TEXT NOT NULL DEFAULT (lower(hex(randomblob(16)))),
        again INTEGER NOT NULL DEFAULT 0, has_begun INTEGER NOT NULL DEFAULT 0,
        is_left INTEGER NOT NULL DEFAULT 0, resume_at REAL NOT NULL DEFAULT 0,
        PRIMARY KEY (election, kind, resend)
    );
    """,
    key=("election", "kind", "resend"),
)
RESENDS = Table(
    "mail_resends",
    Holds.DERIVED | Holds.PERSONAL,
    "CREATE TABLE mail_resends (run TEXT, voter TEXT, PRIMARY KEY (run, voter));",
    person="voter",
    key=("run", "voter"),
)
PROBLEMS = Table(
    "mail_problems",
    Holds.DERIVED | Holds.PERSONAL,  # a server's reply may quote an address
    """
    CREATE TABLE mail_problems (
        election TEXT, kind TEXT, text TEXT NOT NULL, code TEXT NOT NULL, params TEXT NOT NULL,
        PRIMARY KEY (election, kind)
    );
    """,
    key=("election", "kind"),
)
MAILBOX_FAILURES = Table(
    "mail_mailbox_failures",
    Holds.DERIVED,
    """
    CREATE TABLE mail_mailbox_failures (
        mailbox TEXT PRIMARY KEY, at REAL NOT NULL, reason TEXT NOT NULL
    );
    """,
)
MARKS = Table(
    "mail_marks",
    Holds.DERIVED,
    """
    CREATE TABLE mail_marks (  -- see `mail.marks`
        id INTEGER PRIMARY KEY AUTOINCREMENT,
        election TEXT NOT NULL, subject TEXT NOT NULL, scope TEXT NOT NULL,
        seen INTEGER NOT NULL,  -- the last of `mail_changes`
        UNIQUE (election, subject)
    );
    """,
)
MARKED = Table(
    "mail_marked",
    Holds.DERIVED | Holds.PERSONAL,
    """
    CREATE TABLE mail_marked (
        mark INTEGER NOT NULL REFERENCES mail_marks ON DELETE CASCADE, login TEXT NOT NULL,
        PRIMARY KEY (mark, login)
    ) WITHOUT ROWID;
    """,
    person="login",
)
CHANGES = Table(
    "mail_changes",
    Holds.DERIVED | Holds.PERSONAL,
    f"""
    CREATE TABLE mail_changes (id INTEGER PRIMARY KEY AUTOINCREMENT, login TEXT NOT NULL UNIQUE);
    {_LOG_CHANGE.format(event="insert", row="new")}
    {_LOG_CHANGE.format(event="update", row="new")}
    {_LOG_CHANGE.format(event="delete", row="old")}
    """,
    person="login",
)

TABLES = (
    BATCHES,
    COUNTS,
    DELIVERIES,
    PACKS,
    ADDRESSEES,
    HANDOVERS,
    PACKED_HANDOVERS,
    WORDS,
    REMINDERS,
    AUTOMATIC,
    RUNS,
    RESENDS,
    PROBLEMS,
    MAILBOX_FAILURES,
    MARKS,
    MARKED,
    CHANGES,
)
"""They follow `members`, whose erasure writes to `mail_changes`."""

CATEGORIES = {
    "failed": ("refused", "bounced", "returned", "given_up"),
    "pending": ("waiting", "deferred", "sending", "unknown"),
    "post": ("no_address",),
    "sent": ("sent",),
    "outdated": ("outdated",),
}
"""The states as an officer tells them apart, those that need attention first.

Rows store a category's position, so a new one goes last.
"""
CATEGORY_OF = {state: rank for rank, states in enumerate(CATEGORIES.values()) for state in states}


def listing(name: str, address: str, state: str) -> tuple[int, str]:
    """Return a delivery's `category` and `search_text`, by which lists are also ordered."""
    return CATEGORY_OF[state], f"{name.casefold()}\n" + fold(f"{name} {address}")


def import_released(database: sqlite3.Connection, folder: Path) -> None:
    """Copy the queue and the noted runs of an earlier release into a new store.

    No file changes. Raises LocalError.
    """
    path = folder / RELEASED_QUEUE
    if path.exists():
        with _reading(path) as old:
            tables = _released_tables(old)
        for name, rows in tables.items():
            if rows:
                placeholders = ", ".join("?" * len(rows[0]))
                database.executemany(f"INSERT INTO mail_{name} VALUES ({placeholders})", rows)  # noqa: S608
    with suppress(LocalError, TypeError, ValueError):  # the mail then shows as paused
        noted = json.loads(read_file(folder / RELEASED_RUNS))
        runs = [(str(name), str(kind)) for name, kind in noted]
        database.executemany(NOTE_RUN, runs)


def has_released(database: sqlite3.Connection, folder: Path) -> bool:
    """Return whether a store has every row of an earlier release's queue. Raises LocalError."""
    path = folder / RELEASED_QUEUE
    if not path.exists():
        return True
    with _reading(path) as old:
        tables = _released_tables(old)
    for name, rows in tables.items():
        stored = set(database.execute(f"SELECT * FROM mail_{name}"))  # noqa: S608
        if not stored.issuperset(rows):
            return False
    return True


def delete_released(folder: Path) -> None:
    """Delete an earlier release's queue. Erasure reports a file that could not be deleted."""
    # The runs go first. Without the queue, a new store would send their mail to everybody again.
    names = (RELEASED_RUNS, RELEASED_QUEUE, f"{RELEASED_QUEUE}-wal", f"{RELEASED_QUEUE}-shm")
    with suppress(OSError):
        for name in names:
            (folder / name).unlink(missing_ok=True)


def _is_filled(old: sqlite3.Connection) -> bool:
    """Return whether the queue's tables were ever created."""
    return bool(old.execute("PRAGMA user_version").fetchone()[0])


def _released_tables(old: sqlite3.Connection) -> dict[str, list[tuple[object, ...]]]:
    if not _is_filled(old):
        return {}
    names = ("batches", "handovers", "words", "reminders")
    tables = {name: old.execute(f"SELECT * FROM {name}").fetchall() for name in names}  # noqa: S608
    rows = old.execute(f"SELECT batch, {DELIVERY_COLUMNS} FROM deliveries ORDER BY rowid")  # noqa: S608
    tables["deliveries"] = []
    for row in rows:
        _batch, _voter, name, address, _code_hash, _token, state, *_ = row
        tables["deliveries"].append((*row, *listing(name, address, state)))
    return tables


@contextmanager
def _reading(path: Path) -> Generator[sqlite3.Connection]:
    """Open a database with its write-ahead log, but create and change no file."""
    log = path.with_name(f"{path.name}-wal")
    index = path.with_name(f"{path.name}-shm")
    if not log.exists() or not log.stat().st_size:
        options = "immutable=1"
        locking = "NORMAL"
    elif index.exists():
        options = "mode=ro&readonly_shm=1"
        locking = "NORMAL"
    else:  # nobody is using it; only in this mode does SQLite keep the log's index in memory
        system = "win32" if os.name == "nt" else "unix"
        options = f"mode=ro&vfs={system}-none"
        locking = "EXCLUSIVE"
    uri = re.sub("^file://(?!/)", "file:////", path.absolute().as_uri())  # SQLite takes no host
    try:
        with closing(sqlite3.connect(f"{uri}?{options}", uri=True)) as source:
            source.execute(f"PRAGMA locking_mode = {locking}")
            source.execute("BEGIN")
            yield source
    except (sqlite3.Error, KeyError) as error:
        raise _unusable_queue(path, error) from error


def _unusable_queue(path: Path, error: Exception) -> LocalError:
    return local_error(
        f"{path}: the mail queue cannot be used: {error}; restore it, or move it away and lose the "
        "record of who has had mail",
        code="mail-queue-unusable",
        file=path,
        reason=str(error),
    )
