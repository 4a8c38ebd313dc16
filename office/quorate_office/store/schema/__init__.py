"""Every table of the store, and the numbered migrations that lead to them."""

import sqlite3
from collections.abc import Callable
from pathlib import Path

from quorate_office.store.schema import documents, imports, mail, meetings, members, repairs

TABLES = (
    *documents.TABLES,
    *members.TABLES,
    *imports.TABLES,
    *mail.TABLES,
    *meetings.TABLES,
    *repairs.TABLES,
)


def create_tables(database: sqlite3.Connection) -> None:
    """Create every table, as the newest version has it."""
    statement = ""
    for line in "\n".join(table.sql for table in TABLES).splitlines(keepends=True):
        if sqlite3.complete_statement(statement := statement + line):
            database.execute(statement)  # `executescript` would end the transaction
            statement = ""


def _create(database: sqlite3.Connection, folder: Path) -> None:
    create_tables(database)
    mail.import_released(database, folder)


MIGRATIONS: tuple[Callable[[sqlite3.Connection, Path], None], ...] = (_create,)
"""The one at index N leads from version N to N + 1. It gets the officer's folder."""
