"""How a table is declared. Backup, erasure and replication follow from these declarations."""

from enum import Flag, auto
from fnmatch import fnmatchcase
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
        key: up to four columns that are unique together. Only tables with one are replicated.
        parent: the table whose deleted rows also delete this one's, through a foreign key.
        free_text: columns that may name others than the `person`. Erasure searches them.
    """

    name: str
    holds: Holds
    sql: str
    person: str = ""
    files: tuple[str, ...] = ()
    is_carried: bool = False
    key: tuple[str, ...] = ()
    parent: str = ""
    free_text: tuple[str, ...] = ()


def is_document(table: Table, name: str) -> bool:
    """Return whether a path, with forward slashes, is a name that the table may have."""
    parts = name.split("/")
    is_hidden_or_odd = any(not part or part.startswith(".") for part in parts)  # also "..", or "/"
    if is_hidden_or_odd or not name.isprintable():
        return False
    # To `fnmatchcase`, a `*` also matches slashes.
    patterns = [pattern for pattern in table.files if pattern.count("/") == name.count("/")]
    return any(fnmatchcase(name, pattern) for pattern in patterns)
