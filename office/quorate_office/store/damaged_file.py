"""Reads the rows of a damaged SQLite file, for `salvage`. The file itself is never changed.

SQLite refuses a file whose header or schema is damaged. So the pages are loaded into memory, and
the first is replaced by one that declares a single table, `t`, at the root page of the table to be
read. The layout of the file is described at https://www.sqlite.org/fileformat.html.
"""

import re
import sqlite3
import struct
from collections.abc import Iterator
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from quorate_client.files.io import read_file
from quorate_common.files.reading import MIB
from quorate_office.store import database
from quorate_office.store.schema.table import Table

_MAX_BYTES = 4096 * MIB
_PAGE_BYTES = 4096
_PAGE_COUNT = slice(28, 32)  # in the file's header; with 0, the file's length counts
_WAL_HEADER_BYTES = 32
_WAL_SALT = slice(16, 24)
_FRAME_HEADER = struct.Struct(">II8s8x")
"""A frame's page number, the number of pages if it ends a transaction or else 0, and its salt."""
_FRAME_BYTES = _FRAME_HEADER.size + _PAGE_BYTES
_ROWID_LIMIT = 2**63

Row = tuple[Any, ...]


def read_pages(path: Path) -> bytearray:
    """Return a database's pages, with those that its write-ahead log has committed."""
    pages = bytearray(read_file(path, limit=_MAX_BYTES))
    wal_path = Path(f"{path}-wal")
    wal = read_file(wal_path, limit=_MAX_BYTES) if wal_path.exists() else b""
    whole_pages = len(pages) // _PAGE_BYTES
    _resize(pages, whole_pages)  # a page that is cut short would yield rows of zeros

    uncommitted = dict[int, bytes]()
    for offset in range(_WAL_HEADER_BYTES, len(wal) - _FRAME_BYTES + 1, _FRAME_BYTES):
        number, page_count, salt = _FRAME_HEADER.unpack_from(wal, offset)
        is_left_over = salt != wal[_WAL_SALT]  # from before the log was last restarted
        if is_left_over or page_count * _PAGE_BYTES > _MAX_BYTES:
            break
        uncommitted[number] = wal[offset + _FRAME_HEADER.size : offset + _FRAME_BYTES]
        if page_count:
            _resize(pages, page_count)
            for number, page in uncommitted.items():
                if 1 <= number <= page_count:
                    pages[(number - 1) * _PAGE_BYTES : number * _PAGE_BYTES] = page
            uncommitted.clear()
    return pages


def _resize(pages: bytearray, page_count: int) -> None:
    size = page_count * _PAGE_BYTES
    del pages[size:]
    pages.extend(bytes(size - len(pages)))


def find_root_page(pages: bytearray, table: Table) -> int:
    """Return the number of a table's root page, or 0 if its row of `sqlite_schema` is gone.

    That row is searched for in all bytes. It has the type, the name twice, the root page, and SQL.
    """
    name = table.name.encode()
    match = re.search(b"table%b%b(.{1,3})CREATE TABLE " % (name, name), pages, re.DOTALL)
    return int.from_bytes(match[1]) if match else 0


def read_table(
    pages: bytearray, root_page: int, table: Table, model: sqlite3.Connection
) -> Iterator[Row | None]:
    """Yield a table's rows, and None for each gap. It overwrites the first of `pages`.

    `model` is an intact store, from which the table's columns are read.
    """
    if not root_page:
        yield None
        return
    has_rowid = "WITHOUT ROWID" not in table.sql
    with closing(database.connect(":memory:")) as reader:
        reader.execute(f"PRAGMA page_size = {_PAGE_BYTES}")
        reader.execute(_bare_declaration(model, table, has_rowid=has_rowid))
        reader.execute("PRAGMA writable_schema = ON")
        reader.execute("UPDATE sqlite_schema SET rootpage = ?", (root_page,))
        pages[:_PAGE_BYTES] = reader.serialize()[:_PAGE_BYTES]
        pages[_PAGE_COUNT] = bytes(4)
        reader.deserialize(pages)
        reader.execute("PRAGMA cell_size_check = ON")
        try:
            yield from _scan(reader) if has_rowid else reader.execute("SELECT * FROM t")
        except sqlite3.DatabaseError:
            yield None


def _bare_declaration(model: sqlite3.Connection, table: Table, *, has_rowid: bool) -> str:
    """Return the statement that creates `t`, stored like `table` but without any index."""
    query = "SELECT name, type FROM pragma_table_info(?)"
    columns = model.execute(query, (table.name,)).fetchall()
    key = model.execute(f"{query} WHERE pk ORDER BY pk", (table.name,)).fetchall()
    parts = [f'"{name}" {column_type}' for name, column_type in columns]
    # These two kinds of primary key change how rows are stored. Any other is a separate index.
    is_key_the_rowid = [column_type for _, column_type in key] == ["INTEGER"]
    if is_key_the_rowid or not has_rowid:
        parts.append(f"PRIMARY KEY ({', '.join(name for name, _ in key)})")
    options = "" if has_rowid else "WITHOUT ROWID"
    return f"CREATE TABLE t ({', '.join(parts)}) {options}"


def _scan(reader: sqlite3.Connection) -> Iterator[Row | None]:
    """Read row by row. After a failure, jump ever further, and read back from where it works."""
    last_rowid = -1
    jump = 0
    while last_rowid + jump < _ROWID_LIMIT:
        try:
            row = _first_row(reader, "> ? ORDER BY rowid", last_rowid + jump)
        except sqlite3.DatabaseError:
            jump = max(1, 2 * jump)
            continue
        if jump:
            yield None
            yield from _read_back(reader, after=last_rowid, before=last_rowid + jump + 1)
        if row is None:
            return
        if row[0] <= last_rowid:  # the pages are out of order
            jump = max(1, 2 * jump)
            continue
        last_rowid = row[0]
        jump = 0
        yield row[1:]
    yield None


def _read_back(reader: sqlite3.Connection, *, after: int, before: int) -> list[Row]:
    """Return the rows between two row ids that can be reached from behind, in ascending order."""
    rows = list[Row]()
    with suppress(sqlite3.DatabaseError):
        while True:
            row = _first_row(reader, "< ? ORDER BY rowid DESC", before)
            if row is None or not after < row[0] < before:
                break
            before = row[0]
            rows.append(row[1:])
    return rows[::-1]


def _first_row(reader: sqlite3.Connection, condition: str, rowid: int) -> Row | None:
    """Return the first row whose row id meets a condition. Its first value is that row id."""
    query = f"SELECT rowid, * FROM t WHERE rowid {condition} LIMIT 1"  # noqa: S608
    row: Row | None = reader.execute(query, (rowid,)).fetchone()
    return row
