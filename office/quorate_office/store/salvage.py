"""Finds damage in a store, and replaces the store by one with all rows that can still be read.

Rule 1. The damaged files are only read, and are kept under a new name.
Rule 2. Each table is read on its own, so it needs neither the file's header nor any index. Reading
        goes on behind a damaged page.
Rule 3. Derived tables and carried documents begin empty. So no mail goes on by itself.
Rule 4. What was lost is saved in the new store, before that takes the place of the damaged one.
"""

import re
import sqlite3
import struct
from collections.abc import Iterator
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import Any, NamedTuple

from quorate_client.errors import LocalError
from quorate_client.files.io import read_file
from quorate_common.files.reading import MIB
from quorate_common.system import WINDOWS
from quorate_office.store import database
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.replication.office_key import KEY_FILE, Head
from quorate_office.store.schema import MIGRATIONS, TABLES, create_tables, mail, members, replica
from quorate_office.store.schema.table import Holds, Table

_MAX_BYTES = 4096 * MIB
_PAGE_BYTES = 4096
_PAGE_COUNT = slice(28, 32)  # in the header; with 0, the file's length counts
_LOG_HEADER_BYTES = 32
_LOG_SALT = slice(16, 24)
_FRAME = struct.Struct(">II8s8x")
_HANDED_OVER = "state NOT IN ('waiting', 'deferred', 'no_address')"

Row = tuple[Any, ...]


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
    kept = {path: list[Loss]() for path in sorted(folder.glob(f"{database.KEPT_PREFIX}*[0-9]"))}
    with Store(folder, create=False) as store:
        for name, *loss in store.query("SELECT * FROM losses ORDER BY rowid"):
            kept.get(folder / name, []).append(Loss(*loss))
    return kept


def salvage(folder: Path) -> None:
    """Replace a store if it is damaged. Raises LocalError, and has then changed nothing."""
    path = folder / STORE_FILE
    before = database.identity(path)
    if not is_damaged(folder):
        return
    with database.replacing(folder), ExitStack() as stack:
        if database.identity(path) != before:  # somebody else has done it
            return
        if not WINDOWS and not database.is_too_short(path):  # Windows renames no open file
            writers = stack.enter_context(closing(database.connect(path)))
            with suppress(sqlite3.DatabaseError):  # then nobody else can write either
                writers.execute("BEGIN IMMEDIATE")
        new = stack.enter_context(closing(database.connect(":memory:")))
        new.execute("PRAGMA foreign_keys = ON")
        create_tables(new)
        lost = _copy_rows(_read_pages(path), new)
        _fall_back_on_files(new, folder, {each.subject for each in lost})
        if (folder / KEY_FILE).exists():  # the cluster has all that matters, and replaces the rest
            new.execute("INSERT OR IGNORE INTO office_head VALUES (1, ?, true)", (Head().written,))
            lost = []
        lost = [each for each in lost if each.subject != replica.HEAD.name]
        kept = database.kept_path(folder).name
        new.execute("DELETE FROM losses WHERE kept = ?", (kept,))
        new.executemany("INSERT INTO losses VALUES (?, ?, ?, ?, ?)", [(kept, *it) for it in lost])
        new.execute(f"PRAGMA user_version = {len(MIGRATIONS)}")
        database.replace_store(folder, new)


def _read_pages(path: Path) -> bytearray:
    """Return a database's pages, with those that its write-ahead log has committed."""
    pages = bytearray(read_file(path, limit=_MAX_BYTES))
    log_path = Path(f"{path}-wal")
    log = read_file(log_path, limit=_MAX_BYTES) if log_path.exists() else b""
    del pages[len(pages) // _PAGE_BYTES * _PAGE_BYTES :]  # a cut page would yield rows of zeros
    pending = dict[int, bytes]()
    length = _FRAME.size + _PAGE_BYTES
    for at in range(_LOG_HEADER_BYTES, len(log) - length + 1, length):
        number, committed, salt = _FRAME.unpack_from(log, at)
        if salt != log[_LOG_SALT] or committed * _PAGE_BYTES > _MAX_BYTES:
            break
        pending[number] = log[at + _FRAME.size : at + length]
        if committed:  # the number of pages after a transaction
            pages += bytes(max(0, committed * _PAGE_BYTES - len(pages)))
            del pages[committed * _PAGE_BYTES :]
            for number in filter(range(1, committed + 1).__contains__, pending):
                pages[(number - 1) * _PAGE_BYTES : number * _PAGE_BYTES] = pending[number]
            pending.clear()
    return pages


def _copy_rows(pages: bytearray, new: sqlite3.Connection) -> list[Loss]:
    """Copy what can be read into an empty store, and return what could not."""
    saved = [each for each in TABLES if Holds.DERIVED not in each.holds and not each.is_carried]
    roots = {table: _root_page(pages, table) for table in saved}
    lost = list[Loss]()
    counts = list[Row]()
    for table in saved:
        rows = list(_read_table(pages, roots[table], table, new))
        if table == mail.COUNTS:  # triggers fill it again
            counts = [row for row in rows if row]
        elif not all([row and _insert(new, table, row) for row in rows]):  # noqa: C419 - all rows
            lost.append(Loss(table.name))
    return [*_lost_mails(new, counts), *lost]


def _root_page(pages: bytearray, table: Table) -> int:
    """Find a table's row of `sqlite_schema`, wherever it is. Returns 0 if it is gone."""
    row = b"table%b(.{1,3})CREATE TABLE " % (table.name.encode() * 2)
    found = re.search(row, pages, re.DOTALL)
    return int.from_bytes(found[1]) if found else 0


def _read_table(
    pages: bytearray, root: int, table: Table, new: sqlite3.Connection
) -> Iterator[Row | None]:
    """Yield a table's rows, and None for each gap. It overwrites the first page."""
    if not root:
        yield None
        return
    with closing(database.connect(":memory:")) as old:
        has_rowid = _declare(old, table, root, new)
        pages[:_PAGE_BYTES] = old.serialize()[:_PAGE_BYTES]
        pages[_PAGE_COUNT] = bytes(4)
        old.deserialize(pages)
        old.execute("PRAGMA cell_size_check = ON")
        try:
            yield from _scan(old) if has_rowid else old.execute("SELECT * FROM t")
        except sqlite3.DatabaseError:
            yield None


def _declare(old: sqlite3.Connection, table: Table, root: int, new: sqlite3.Connection) -> bool:
    """Declare a table as `t`, without its indexes. Returns whether it has row ids."""
    query = "SELECT name, type, pk FROM pragma_table_info(?)"
    columns = new.execute(query, (table.name,)).fetchall()
    key = [(name, kind) for name, kind, at in sorted(columns, key=lambda each: each[2]) if at]
    has_rowid = "WITHOUT ROWID" not in table.sql
    parts = [f'"{name}" {kind}' for name, kind, _ in columns]
    if not has_rowid or [kind for _, kind in key] == ["INTEGER"]:
        parts.append(f"PRIMARY KEY ({', '.join(name for name, _ in key)})")
    old.execute(f"PRAGMA page_size = {_PAGE_BYTES}")
    old.execute(f"CREATE TABLE t ({', '.join(parts)}) {'' if has_rowid else 'WITHOUT ROWID'}")
    old.execute("PRAGMA writable_schema = ON")
    old.execute("UPDATE sqlite_schema SET rootpage = ?", (root,))
    return has_rowid


def _scan(old: sqlite3.Connection) -> Iterator[Row | None]:
    """Read row by row. After a failure, jump ever further, and read back from where it works."""
    last = -1
    jump = 0
    while last + jump < 2**63:
        try:
            row = _next_row(old, "> ? ORDER BY rowid", last + jump)
        except sqlite3.DatabaseError:
            jump = 2 * jump or 1
            continue
        if jump:
            skipped = list[Row]()
            at = last + jump + 1
            with suppress(sqlite3.DatabaseError):
                while (back := _next_row(old, "< ? ORDER BY rowid DESC", at)) and (
                    last < back[0] < at
                ):
                    at = back[0]
                    skipped.append(back[1:])
            yield None
            yield from reversed(skipped)
        if row is None:
            return
        if row[0] <= last:  # the pages are out of order
            jump = 2 * jump or 1
            continue
        last = row[0]
        jump = 0
        yield row[1:]
    yield None


def _next_row(old: sqlite3.Connection, condition: str, rowid: int) -> Row | None:
    query = f"SELECT rowid, * FROM t WHERE rowid {condition} LIMIT 1"  # noqa: S608
    row: Row | None = old.execute(query, (rowid,)).fetchone()
    return row


def _insert(new: sqlite3.Connection, table: Table, row: Row) -> bool:
    try:
        new.execute(f"INSERT INTO {table.name} VALUES ({', '.join('?' * len(row))})", row)  # noqa: S608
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


def _fall_back_on_files(new: sqlite3.Connection, folder: Path, lost: set[str]) -> None:
    """Let the code lists' files be taken up, and an earlier release's queue if no mail is left."""
    if lost & {members.CODE_LISTS.name, members.CODES.name, members.ERASED_NUMBERS.name}:
        new.execute("UPDATE code_lists SET stamp = '', hash = x''")
        new.execute(
            "INSERT OR IGNORE INTO code_lists (list, revision) "
            "SELECT list, max(revision) FROM codes GROUP BY list"
        )
    if mail.BATCHES.name in lost and not new.execute("SELECT 1 FROM mail_batches").fetchall():
        new.execute("BEGIN")
        try:
            scheduled = new.execute("SELECT * FROM mail_reminders").fetchall()
            new.execute("DELETE FROM mail_reminders")
            mail.import_released(new, folder)
            for table in (mail.RUNS, mail.REMINDERS):  # they may have gone out since
                new.execute(f"DELETE FROM {table.name}")  # noqa: S608
            new.executemany("INSERT INTO mail_reminders VALUES (?, ?)", scheduled)
        except (LocalError, sqlite3.IntegrityError):
            new.rollback()
        new.commit()
