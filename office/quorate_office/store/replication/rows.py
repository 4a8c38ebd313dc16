"""Notes which rows a transaction changes, and turns rows into records' contents and back.

Rule 1. A record is one row of a table with a `key`, as CBOR: the table's name, then the values.
Rule 2. Of the code lists, only the folder's own is replicated.
Rule 3. A row keeps its row id at every desk where that is free, so lists keep their order.
"""

import sqlite3
from collections.abc import Iterator, Sequence
from contextlib import closing
from functools import cache
from typing import Any, NamedTuple

import cbor2

from quorate_office.store.schema import TABLES, create_tables
from quorate_office.store.schema.members import CODES, OWN_LIST
from quorate_office.store.schema.table import Table

# ruff: noqa: S608 - only constants are put into statements

Row = Sequence[Any]
_KEY_COLUMNS = "abcd"
_NEXT_REVISION = f"(SELECT revision + 1 FROM code_lists WHERE list = '{OWN_LIST}')"


class Replicated(NamedTuple):
    """A replicated table, and the columns that a record has."""

    table: Table
    columns: tuple[str, ...]
    key_at: tuple[int, ...]

    def own(self, row: str) -> str:
        """Return the condition of rule 2 for a row's name in a statement."""
        return f"{row}.list = '{OWN_LIST}'" if "list" in self.columns else "true"

    def encode(self, values: Row) -> bytes:
        """Return a row as a record's content, or a row's key as that of its record."""
        return cbor2.dumps((self.table.name, *values))

    def key_of(self, row: Row) -> Row:
        """Return a row's key."""
        return [row[at] for at in self.key_at]

    def is_key(self, values: Sequence[str]) -> str:
        """Return the condition that the key has these values."""
        pairs = zip(self.table.key, values, strict=False)
        return " AND ".join(f"{self.table.name}.{name} = {value}" for name, value in pairs)


@cache
def replicated() -> dict[str, Replicated]:
    """Return the replicated tables by name, in the schema's order."""
    found = dict[str, Replicated]()
    with closing(sqlite3.connect(":memory:")) as database:
        create_tables(database)
        for table in filter(lambda each: each.key, TABLES):
            rows = database.execute("SELECT name FROM pragma_table_info(?)", (table.name,))
            names = dict.fromkeys((*(name for (name,) in rows), *table.key))
            # An entry's revision says whether this desk's file has it.
            columns = tuple(name for name in names if (table, name) != (CODES, "revision"))
            found[table.name] = Replicated(table, columns, tuple(map(columns.index, table.key)))
    return found


def decode(content: bytes) -> tuple[Replicated, Row]:
    """Return the table and the values of a record's content, or of its key."""
    name, *values = cbor2.loads(content)
    return replicated()[name], values


@cache
def _triggers() -> str:
    script = f"CREATE TEMP TABLE changed (name, {', '.join(_KEY_COLUMNS)});"
    for name, each in replicated().items():
        columns = ", ".join(_KEY_COLUMNS[: len(each.key_at)])
        for event, rows in (("insert", ["new"]), ("update", ["old", "new"]), ("delete", ["old"])):
            keys = (", ".join(f"{row}.{column}" for column in each.table.key) for row in rows)
            values = ", ".join(f"('{name}', {key})" for key in keys)
            script += f"""
                CREATE TEMP TRIGGER log_{name}_{event} AFTER {event} ON main.{name}
                WHEN {each.own(rows[-1])}
                BEGIN INSERT INTO changed (name, {columns}) VALUES {values}; END;"""
    return script


def start_log(database: sqlite3.Connection) -> None:
    """From now on, note in memory which rows this connection changes."""
    database.executescript(_triggers())


def log_all(database: sqlite3.Connection) -> None:
    """Note every row as changed."""
    for name, each in replicated().items():
        columns = ", ".join(_KEY_COLUMNS[: len(each.key_at)])
        key = ", ".join(each.table.key)
        rows = f"SELECT '{name}', {key} FROM {name} WHERE {each.own(name)}"
        database.execute(f"INSERT INTO changed (name, {columns}) {rows}")


def clear_log(database: sqlite3.Connection) -> None:
    """Forget the noted changes, if there is a log."""
    if database.execute("SELECT 1 FROM sqlite_temp_master LIMIT 1").fetchall():
        database.execute("DELETE FROM changed")


def logged(database: sqlite3.Connection) -> Iterator[tuple[Replicated, Row, int, Row | None]]:
    """Yield each changed row's table, key, row id and values. Deleted ones have no values."""
    names = {name for (name,) in database.execute("SELECT DISTINCT name FROM changed")}
    for name, each in replicated().items():
        if name in names:
            length = len(each.key_at)
            keys = [f"log.{column}" for column in _KEY_COLUMNS[:length]]
            values = ", ".join(f"{name}.{column}" for column in ("rowid", *each.columns))
            sql = f"""SELECT {", ".join(keys)}, {values}
                FROM (SELECT DISTINCT * FROM changed WHERE name = '{name}') AS log
                LEFT JOIN {name} ON {each.is_key(keys)}"""
            for row in database.execute(sql):
                position = row[length]
                yield (
                    each,
                    row[:length],
                    position or 0,
                    None if position is None else row[-len(each.columns) :],
                )


def all_rows(database: sqlite3.Connection) -> Iterator[tuple[Replicated, Row]]:
    """Yield every replicated row."""
    for name, each in replicated().items():
        sql = f"SELECT {', '.join(each.columns)} FROM {name} WHERE {each.own(name)}"
        for row in database.execute(sql):
            yield each, row


def put(database: sqlite3.Connection, each: Replicated, rows: Sequence[Row]) -> None:
    """Add or replace rows, each of which ends with its row id."""
    name = each.table.name
    columns = list(each.columns)
    values = [f"?{at}" for at in range(1, len(columns) + 1)]
    if each.table == CODES:
        database.execute("INSERT OR IGNORE INTO code_lists (list) VALUES (?)", (OWN_LIST,))
        columns = [*columns, "revision"]
        values = [*values, _NEXT_REVISION]
    changed = [it for it in columns if it not in each.table.key]
    update = f"UPDATE SET {', '.join(f'{it} = excluded.{it}' for it in changed)}"
    if "INTEGER PRIMARY KEY" in each.table.sql or "rowid" in columns:
        rows = [row[:-1] for row in rows]
    else:
        own = f"?{len(each.columns) + 1}"
        columns.append("rowid")
        values.append(f"(SELECT {own} WHERE NOT EXISTS (SELECT 1 FROM {name} WHERE rowid = {own}))")
    database.executemany(
        f"""INSERT INTO {name} ({", ".join(columns)}) VALUES ({", ".join(values)})
        ON CONFLICT ({", ".join(each.table.key)}) DO {update if changed else "NOTHING"}""",
        rows,
    )


def delete(database: sqlite3.Connection, each: Replicated, keys: Sequence[Row]) -> None:
    """Delete rows by key."""
    sql = f"DELETE FROM {each.table.name} WHERE {each.is_key('?' * len(each.key_at))}"
    database.executemany(sql, keys)


def delete_all(database: sqlite3.Connection) -> None:
    """Delete every replicated row."""
    for name, each in reversed(replicated().items()):
        database.execute(f"DELETE FROM {name} WHERE {each.own(name)}")


def outdate_code_file(database: sqlite3.Connection) -> None:
    """Note that the code list's file lacks what was received."""
    database.execute(
        "INSERT INTO code_lists (list, revision) VALUES (?, 1) "
        "ON CONFLICT DO UPDATE SET revision = revision + 1",
        (OWN_LIST,),
    )
