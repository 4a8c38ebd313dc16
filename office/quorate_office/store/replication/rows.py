"""The SQL of replication: which rows a transaction has changed, and how received rows are stored.

Triggers note the key of every changed row in the temporary table `changed`, which is called the
*log* here. A commit turns the logged rows into records.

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
_LOG_KEY_COLUMNS = ("a", "b", "c", "d")
"""The columns in which the log has a row's key, whatever their names in its table."""
_TRIGGER_ROWS = {"insert": ("new",), "update": ("old", "new"), "delete": ("old",)}
"""The versions of a row whose key is logged. An update may change the key."""
_NEXT_REVISION = f"(SELECT revision + 1 FROM code_lists WHERE list = '{OWN_LIST}')"


class RecordLayout(NamedTuple):
    """A replicated table, the columns that its records have, and which of those are the key."""

    table: Table
    columns: tuple[str, ...]
    key_indexes: tuple[int, ...]

    @property
    def name(self) -> str:
        """The table's name."""
        return self.table.name

    @property
    def has_documents(self) -> bool:
        """Whether each row is a document: a name and its content."""
        return bool(self.table.files)

    @property
    def log_columns(self) -> tuple[str, ...]:
        """The columns of the log that this table's keys fill."""
        return _LOG_KEY_COLUMNS[: len(self.key_indexes)]

    def encode(self, values: Row) -> bytes:
        """Return a row as a record's content, or a row's key as that of its record."""
        return cbor2.dumps((self.name, *values))

    def key_of(self, row: Row) -> Row:
        """Return a row's key."""
        return [row[index] for index in self.key_indexes]

    def sql_is_replicated(self, alias: str) -> str:
        """Return the condition of rule 2, for the row that a statement calls `alias`."""
        return f"{alias}.list = '{OWN_LIST}'" if "list" in self.columns else "true"

    def sql_has_key(self, expressions: Sequence[str]) -> str:
        """Return the condition that a row's key equals these SQL expressions."""
        pairs = zip(self.table.key, expressions, strict=True)
        return " AND ".join(f"{self.name}.{column} = {value}" for column, value in pairs)


class ChangedRow(NamedTuple):
    """A row in the log. If it was deleted, `values` is None and `rowid` is 0."""

    layout: RecordLayout
    key: Row
    rowid: int
    values: Row | None


@cache
def replicated() -> dict[str, RecordLayout]:
    """Return the layouts of the replicated tables by name, in the schema's order."""
    with closing(sqlite3.connect(":memory:")) as database:
        create_tables(database)
        return {table.name: _read_layout(database, table) for table in TABLES if table.key}


def _read_layout(database: sqlite3.Connection, table: Table) -> RecordLayout:
    declared = database.execute("SELECT name FROM pragma_table_info(?)", (table.name,))
    columns = [name for (name,) in declared]
    columns += [name for name in table.key if name not in columns]  # the key may be `rowid`
    if table == CODES:
        columns.remove("revision")  # it says whether this desk's own file has the entry
    key_indexes = tuple(columns.index(name) for name in table.key)
    return RecordLayout(table, tuple(columns), key_indexes)


def decode(content: bytes) -> tuple[RecordLayout, Row]:
    """Return the table and the values of a record's content, or of its key."""
    name, *values = cbor2.loads(content)
    return replicated()[name], values


@cache
def _log_script() -> str:
    script = f"CREATE TEMP TABLE changed (name, {', '.join(_LOG_KEY_COLUMNS)});"
    for layout in replicated().values():
        for event in _TRIGGER_ROWS:
            script += _log_trigger(layout, event)
    return script


def _log_trigger(layout: RecordLayout, event: str) -> str:
    aliases = _TRIGGER_ROWS[event]
    entries: list[str] = []
    for alias in aliases:
        key = ", ".join(f"{alias}.{column}" for column in layout.table.key)
        entries.append(f"('{layout.name}', {key})")
    return f"""
        CREATE TEMP TRIGGER log_{layout.name}_{event} AFTER {event} ON main.{layout.name}
        WHEN {layout.sql_is_replicated(aliases[-1])} BEGIN
            INSERT INTO changed (name, {", ".join(layout.log_columns)}) VALUES {", ".join(entries)};
        END;"""


def start_log(database: sqlite3.Connection) -> None:
    """From now on, note in memory which rows this connection changes."""
    database.executescript(_log_script())


def log_all(database: sqlite3.Connection) -> None:
    """Note every row as changed."""
    for name, layout in replicated().items():
        key = ", ".join(layout.table.key)
        select = f"SELECT '{name}', {key} FROM {name} WHERE {layout.sql_is_replicated(name)}"
        database.execute(f"INSERT INTO changed (name, {', '.join(layout.log_columns)}) {select}")


def clear_log(database: sqlite3.Connection) -> None:
    """Forget the noted changes, if there is a log."""
    if database.execute("SELECT 1 FROM sqlite_temp_master LIMIT 1").fetchall():
        database.execute("DELETE FROM changed")


def logged(database: sqlite3.Connection) -> Iterator[ChangedRow]:
    """Yield each changed row once, as it is now."""
    changed_tables = {name for (name,) in database.execute("SELECT DISTINCT name FROM changed")}
    for name, layout in replicated().items():
        if name in changed_tables:
            yield from _logged_in(database, layout)


def _logged_in(database: sqlite3.Connection, layout: RecordLayout) -> Iterator[ChangedRow]:
    name = layout.name
    key_columns = [f"log.{column}" for column in layout.log_columns]
    value_columns = [f"{name}.{column}" for column in layout.columns]
    sql = f"""SELECT {", ".join(key_columns)}, {name}.rowid, {", ".join(value_columns)}
        FROM (SELECT DISTINCT * FROM changed WHERE name = '{name}') AS log
        LEFT JOIN {name} ON {layout.sql_has_key(key_columns)}"""
    key_length = len(key_columns)
    for result in database.execute(sql):
        key = result[:key_length]
        rowid = result[key_length]
        if rowid is None:  # the join has found no row
            yield ChangedRow(layout, key, 0, None)
        else:
            yield ChangedRow(layout, key, rowid, result[key_length + 1 :])


def all_rows(database: sqlite3.Connection) -> Iterator[tuple[RecordLayout, Row]]:
    """Yield every replicated row."""
    for name, layout in replicated().items():
        columns = ", ".join(layout.columns)
        sql = f"SELECT {columns} FROM {name} WHERE {layout.sql_is_replicated(name)}"
        for row in database.execute(sql):
            yield layout, row


def put(database: sqlite3.Connection, layout: RecordLayout, rows: Sequence[Row]) -> None:
    """Add or replace rows, each of which ends with its row id at the desk that wrote it."""
    name = layout.name
    key = layout.table.key
    expressions = {column: f"?{number}" for number, column in enumerate(layout.columns, 1)}
    if layout.table == CODES:
        database.execute("INSERT OR IGNORE INTO code_lists (list) VALUES (?)", (OWN_LIST,))
        expressions["revision"] = _NEXT_REVISION
    assignments = [f"{column} = excluded.{column}" for column in expressions if column not in key]
    on_conflict = f"UPDATE SET {', '.join(assignments)}" if assignments else "NOTHING"

    is_rowid_a_column = "INTEGER PRIMARY KEY" in layout.table.sql or "rowid" in layout.columns
    if is_rowid_a_column:
        rows = [row[:-1] for row in rows]
    else:  # rule 3: a row id that is taken becomes NULL, and SQLite then chooses one
        rowid = f"?{len(layout.columns) + 1}"
        is_free = f"NOT EXISTS (SELECT 1 FROM {name} WHERE rowid = {rowid})"
        expressions["rowid"] = f"(SELECT {rowid} WHERE {is_free})"
    sql = f"""INSERT INTO {name} ({", ".join(expressions)})
        VALUES ({", ".join(expressions.values())})
        ON CONFLICT ({", ".join(key)}) DO {on_conflict}"""
    database.executemany(sql, rows)


def delete(database: sqlite3.Connection, layout: RecordLayout, keys: Sequence[Row]) -> None:
    """Delete rows by key."""
    placeholders = ["?"] * len(layout.key_indexes)
    sql = f"DELETE FROM {layout.name} WHERE {layout.sql_has_key(placeholders)}"
    database.executemany(sql, keys)


def delete_all(database: sqlite3.Connection) -> None:
    """Delete every replicated row."""
    for name, layout in reversed(replicated().items()):
        database.execute(f"DELETE FROM {name} WHERE {layout.sql_is_replicated(name)}")


def outdate_code_file(database: sqlite3.Connection) -> None:
    """Note that the code list's file lacks what was received."""
    database.execute(
        "INSERT INTO code_lists (list, revision) VALUES (?, 1) "
        "ON CONFLICT DO UPDATE SET revision = revision + 1",
        (OWN_LIST,),
    )
