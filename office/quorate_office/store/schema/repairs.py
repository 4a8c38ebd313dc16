"""The table that remembers what was lost with a damaged store."""

from quorate_office.store.schema.table import Holds, Table

LOSSES = Table(
    "losses",
    Holds.PLAIN,
    """
    CREATE TABLE losses (
        kept TEXT NOT NULL,  -- the damaged file's new name
        subject TEXT NOT NULL, election TEXT NOT NULL, kind TEXT NOT NULL, mails INTEGER NOT NULL
    );
    """,
)

TABLES = (LOSSES,)
