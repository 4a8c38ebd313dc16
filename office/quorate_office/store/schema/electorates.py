"""The secrets from which an electorate's codes are derived, and the codes to replace."""

from quorate_office.store.schema.table import Holds, Table

ELECTORATES = Table(
    "electorates",
    Holds.SECRET,
    """
    CREATE TABLE electorates (
        id BLOB PRIMARY KEY, secret BLOB NOT NULL,
        draft TEXT NOT NULL  -- a plain election's name, until it is announced
    );
    """,
    key=("id",),
)

KEEP_SECRET = """INSERT INTO electorates VALUES (?, ?, ?) ON CONFLICT DO UPDATE
    SET secret = excluded.secret WHERE length(excluded.secret) > length(secret)"""  # noqa: S105
"""Takes a row of a discarded copy of the store. Nothing else can derive its election's codes."""
MISDIRECTED = Table(
    "misdirected",
    Holds.PERSONAL,
    """
    CREATE TABLE misdirected (  -- codes up to this version must stop working
        electorate BLOB NOT NULL, login TEXT NOT NULL, key_pairs INTEGER NOT NULL,
        UNIQUE (login, electorate)
    );
    """,
    person="login",
    key=("login", "electorate"),
)

NOTE_MISDIRECTED = """INSERT INTO misdirected VALUES (?, ?, ?) ON CONFLICT DO UPDATE
    SET key_pairs = excluded.key_pairs WHERE excluded.key_pairs > key_pairs"""

TABLES = (ELECTORATES, MISDIRECTED)
