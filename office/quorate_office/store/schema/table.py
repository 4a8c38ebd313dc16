"""How a table is declared. Backup and erasure follow from these declarations."""

from enum import Flag, auto
from typing import NamedTuple


class Holds(Flag):
    """The kinds of data in a table."""

    PLAIN = 0
    SECRET = auto()
    """It lets its reader vote, sign in or send mail."""
    PERSONAL = auto()
    DERIVED = auto()
    """It can be rebuilt from other tables and the cluster, so backups leave it out."""


class Table(NamedTuple):
    """One kind of stored data.

    Attributes:
        name: the table's name.
        holds: what kind of data it has.
        sql: the statements that create it, with its indexes and triggers.
        person: the column with a member's login id. Erasing that member deletes the row.
        files: for a table of documents, the patterns of their paths in the officer's folder.
        is_carried: people edit these documents or pass them on, so each is also a file.
    """

    name: str
    holds: Holds
    sql: str
    person: str = ""
    files: tuple[str, ...] = ()
    is_carried: bool = False
