"""Finds damage in a store, and replaces the store by one with all rows that can still be read.

`damaged_file` reads the rows. This module builds the new store from them.

Rule 1. The damaged files are only read, and are kept under a new name.
Rule 2. Each table is read on its own, so it needs neither the file's header nor any index. Reading
        goes on behind a damaged page.
Rule 3. Derived tables and carried documents begin empty. So no mail goes on by itself.
Rule 4. What was lost is saved in the new store, before that takes the place of the damaged one.
"""

import sqlite3
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import NamedTuple

from quorate_common.system import WINDOWS
from quorate_office.folder.cluster_choice import KEY_FILE
from quorate_office.store import damaged_file, database
from quorate_office.store.damaged_file import Row
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.replication.office_key import Head
from quorate_office.store.schema import (
    MIGRATIONS,
    TABLES,
    create_tables,
    electorates,
    invitations,
    mail,
    members,
    replica,
)
from quorate_office.store.schema.table import Holds, Table

_HANDED_OVER = "state NOT IN ('waiting', 'deferred', 'no_address')"
"""The condition for a mail that has reached the mail server."""


class Loss(NamedTuple):
    """A table that has lost rows. With `election`: how many `mails` of a `kind` had gone out."""

    subject: str
    election: str = ""
    kind: str = ""
    mails: int = 0


def is_damaged(folder: Path) -> bool:
    """Read a whole store, and return whether any of it is damaged. Raises LocalError."""
    try:
        with Store(folder, create=False) as store, store.reading() as connection:
            if store.query("PRAGMA integrity_check(1)") != [("ok",)]:
                return True
            for table in TABLES:  # only this finds a text that is no longer UTF-8
                for _ in connection.execute(f"SELECT * FROM {table.name}"):  # noqa: S608
                    pass
    except database.StoreDamagedError:
        return True
    return False


def losses(folder: Path) -> dict[Path, list[Loss]]:
    """Return each damaged file that is still kept, with what was lost. Raises LocalError."""
    damaged_files = sorted(folder.glob(f"{database.KEPT_PREFIX}*[0-9]"))
    losses_by_file = {path: list[Loss]() for path in damaged_files}
    with Store(folder, create=False) as store:
        for name, *loss in store.query("SELECT * FROM losses ORDER BY rowid"):
            if folder / name in losses_by_file:
                losses_by_file[folder / name].append(Loss(*loss))
    return losses_by_file


def salvage(folder: Path) -> None:
    """Replace a store if it is damaged. Raises LocalError, and has then changed nothing."""
    path = folder / STORE_FILE
    before = database.identity(path)
    if not is_damaged(folder):
        return
    database.check_migration(folder)  # the new file has the newest version
    with database.replacing(folder), ExitStack() as stack:
        if database.identity(path) != before:  # somebody else has done it
            return
        if not WINDOWS and not database.is_too_short(path):  # Windows renames no open file
            # Hold the write lock, so that no change is made after the file is read.
            writers = stack.enter_context(closing(database.connect(path)))
            with suppress(sqlite3.DatabaseError):  # then nobody else can write either
                writers.execute("BEGIN IMMEDIATE")
        new = stack.enter_context(closing(database.connect(":memory:")))
        new.execute("PRAGMA foreign_keys = ON")
        create_tables(new)
        lost = _copy_rows(damaged_file.read_pages(path), new)
        code_tables = (members.CODE_LISTS, members.CODES, members.ERASED_NUMBERS)
        if any(Loss(table.name) in lost for table in code_tables):
            _reread_code_files(new)
        counted = (electorates.DISCLOSURES, electorates.RENUMBERINGS)
        if any(Loss(table.name) in lost for table in counted):  # better no count than one too low
            new.execute("DELETE FROM code_counts")
        logged = (invitations.CODE_LOG_ROWS.name, mail.BATCHES.name, mail.DELIVERIES.name)
        if any(loss.subject in logged for loss in lost):  # nor may a member seem uninvited
            new.execute("DELETE FROM code_logs")
        if (folder / KEY_FILE).exists():  # the cluster has all that matters, and replaces the rest
            new.execute("INSERT OR IGNORE INTO office_head VALUES (1, ?, true)", (Head().written,))
            lost = []
        _record_losses(new, database.kept_path(folder).name, lost)
        new.execute(f"PRAGMA user_version = {len(MIGRATIONS)}")
        database.replace_store(folder, new)


def _record_losses(new: sqlite3.Connection, kept_name: str, lost: list[Loss]) -> None:
    """Save the losses under the name that the damaged file will get (rule 4)."""
    new.execute("DELETE FROM losses WHERE kept = ?", (kept_name,))
    rows = [(kept_name, *loss) for loss in lost if loss.subject != replica.HEAD.name]
    new.executemany("INSERT INTO losses VALUES (?, ?, ?, ?, ?)", rows)


def _copy_rows(pages: bytearray, new: sqlite3.Connection) -> list[Loss]:
    """Copy the readable rows into an empty store, and return the losses."""
    tables = [
        table for table in TABLES if Holds.DERIVED not in table.holds and not table.is_carried
    ]
    # All are looked up first, since reading a table overwrites the first page of the schema.
    root_pages = {table: damaged_file.find_root_page(pages, table) for table in tables}
    lost = list[Loss]()
    former_counts = list[Row]()
    for table in tables:
        rows = list(damaged_file.read_table(pages, root_pages[table], table, new))
        if table == mail.COUNTS:  # triggers fill it again
            former_counts = [row for row in rows if row]
            continue
        is_complete = True
        for row in rows:
            if row is None or not _insert(new, table, row):
                is_complete = False
        if not is_complete:
            lost.append(Loss(table.name))
    return [*_lost_mails(new, former_counts), *lost]


def _insert(new: sqlite3.Connection, table: Table, row: Row) -> bool:
    placeholders = ", ".join("?" * len(row))
    try:
        new.execute(f"INSERT INTO {table.name} VALUES ({placeholders})", row)  # noqa: S608
    except sqlite3.IntegrityError:  # it is damaged, or belongs to a row that is lost
        return False
    return True


def _lost_mails(new: sqlite3.Connection, counts: list[Row]) -> list[Loss]:
    """Compare each batch's former counts with those of the deliveries that were saved."""
    new.execute("CREATE TEMP TABLE former (batch, state, mails, changed)")
    new.executemany("INSERT INTO former VALUES (?, ?, ?, ?)", counts)
    rows = new.execute(
        f"""
        SELECT election, kind, sum(mails) FROM mail_batches JOIN (
            SELECT batch, state, mails FROM former
            UNION ALL SELECT batch, state, -mails FROM mail_counts
        ) ON batch = id WHERE {_HANDED_OVER} GROUP BY id HAVING sum(mails) > 0
        """  # noqa: S608
    )
    return [Loss(mail.DELIVERIES.name, *row) for row in rows]


def _reread_code_files(new: sqlite3.Connection) -> None:
    """Let the next reader compare each code list with its file, which may have the lost codes."""
    new.execute(
        "INSERT OR IGNORE INTO code_lists (list, revision) "
        "SELECT list, max(revision) FROM codes GROUP BY list"
    )
    new.execute("UPDATE code_lists SET revision = revision + 1, stamp = '', hash = x''")
