"""Every table of the store, and the numbered migrations that lead to them."""

import sqlite3
from collections.abc import Callable
from pathlib import Path

from quorate_office.store.schema import (
    documents,
    electorates,
    imports,
    invitations,
    keys,
    mail,
    meetings,
    member_sets,
    members,
    nominations,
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
    *member_sets.TABLES,
    *imports.TABLES,
    *keys.TABLES,
    *electorates.TABLES,
    *invitations.TABLES,
    *mail.TABLES,
    *meetings.TABLES,
    *nominations.TABLES,
    *paper.TABLES,
    *portal.TABLES,
    *proxies.TABLES,
    *sign_in.TABLES,
    *repairs.TABLES,
    *replica.TABLES,
)
"""A table follows those that its foreign keys name."""

RESCUED = {
    keys.OPENINGS: keys.KEEP_OPENING,  # a key may decrypt only one set of ballots
    keys.KEPT_PASSPHRASES: keys.KEEP_PASSPHRASE,  # nobody else knows them
    electorates.ELECTORATES: electorates.KEEP_SECRET,  # only its secret gives an election's codes
}
"""The tables whose rows are saved from a discarded copy, each with the statement that adds one."""


def create_tables(database: sqlite3.Connection) -> None:
    """Create every table that is missing, as the newest version has it."""
    existing = {name for (name,) in database.execute("SELECT name FROM sqlite_master")}
    script = "\n".join(table.sql for table in TABLES if table.name not in existing)
    # `executescript` would end the transaction, so the statements are run one by one.
    statement = ""
    for line in script.splitlines(keepends=True):
        statement += line
        if sqlite3.complete_statement(statement):
            database.execute(statement)
            statement = ""


def _create(database: sqlite3.Connection, folder: Path) -> None:
    create_tables(database)
    mail.import_released(database, folder)


def _extend_mail_runs(database: sqlite3.Connection, _: Path) -> None:
    runs = database.execute("SELECT election, kind FROM mail_runs ORDER BY rowid").fetchall()
    database.execute("DROP TABLE mail_runs")  # it has got more columns
    create_tables(database)
    database.executemany(mail.NOTE_RUN, runs)


def _add_missing_tables(database: sqlite3.Connection, _: Path) -> None:
    create_tables(database)


def _upgrade_to_0_8(database: sqlite3.Connection, folder: Path) -> None:
    create_tables(database)
    members.mark_unread_files(database, folder)


MIGRATIONS: tuple[Callable[[sqlite3.Connection, Path], None], ...] = (
    _create,
    _extend_mail_runs,
    _add_missing_tables,  # electorates
    _add_missing_tables,  # paper, shares, minutes and roles
    _add_missing_tables,  # accounts and sign-in
    _add_missing_tables,  # the scale of shares
    _add_missing_tables,  # members' languages
    _add_missing_tables,  # requests for proxies
    _add_missing_tables,  # unfinished imports
    _add_missing_tables,  # former wordings, mails to proxy holders, and meetings' mailings
    _add_missing_tables,  # the values of a member list that the officer has seen
    _add_missing_tables,  # disclosed codes
    _add_missing_tables,  # the named voters of drafts
    _add_missing_tables,  # sets of members, and automatic mail
    _add_missing_tables,  # nominations
    _add_missing_tables,  # packed mail
    _upgrade_to_0_8,
)
"""The migration at index N leads from version N to N + 1. It gets the officer's folder.

A migration must also work on a store that has had it already, and must leave the tables usable for
the previous release: a backup is made from a migrated copy, but keeps the version of its original.
"""
