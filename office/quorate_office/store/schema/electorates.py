"""The secrets from which the codes of one election or meeting are derived."""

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

TABLES = (ELECTORATES,)
