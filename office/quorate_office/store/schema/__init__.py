"""Every table of the store, and the numbered migrations that lead to them."""

import sqlite3
from collections.abc import Callable
from pathlib import Path

from quorate_office.store.schema import (
    documents,
    electorates,
    imports,
    keys,
    mail,
    meetings,
    members,
    paper,
    portal,
    proxies,
    repairs,
    replica,
    sign_in,
)

TABLES = (
    *documents.TABLES,
    *members.TABLES,
    *imports.TABLES,
    *keys.TABLES,
    *electorates.TABLES,
    *mail.TABLES,
    *meetings.TABLES,
    *paper.TABLES,
    *portal.TABLES,
    *proxies.TABLES,
    *sign_in.TABLES,
    *repairs.TABLES,
    *replica.TABLES,
)


def create_tables(database: sqlite3.Connection) -> None:
    """Create every table that is missing, as the newest version has it."""
    statement = ""
    found = {name for (name,) in database.execute("SELECT name FROM sqlite_master")}
    missing = (table.sql for table in TABLES if table.name not in found)
    for line in "\n".join(missing).splitlines(keepends=True):
        if sqlite3.complete_statement(statement := statement + line):
            database.execute(statement)  # `executescript` would end the transaction
            statement = ""


def _create(database: sqlite3.Connection, folder: Path) -> None:
    create_tables(database)
    mail.import_released(database, folder)


def _add_tables(database: sqlite3.Connection, _: Path) -> None:
    runs = database.execute("SELECT election, kind FROM mail_runs ORDER BY rowid").fetchall()
    database.execute("DROP TABLE mail_runs")  # it has got more columns
    create_tables(database)
    database.executemany(mail.NOTE_RUN, runs)


def _add_missing_tables(database: sqlite3.Connection, _: Path) -> None:
    create_tables(database)


MIGRATIONS: tuple[Callable[[sqlite3.Connection, Path], None], ...] = (
    _create,
    _add_tables,
    _add_missing_tables,  # electorates
    _add_missing_tables,  # paper, shares, minutes and roles
    _add_missing_tables,  # accounts and sign-in
    _add_missing_tables,  # the scale of shares
    _add_missing_tables,  # members' languages
    _add_missing_tables,  # requests for proxies
    _add_missing_tables,  # unfinished imports
)
"""The one at index N leads from version N to N + 1. It gets the officer's folder."""
