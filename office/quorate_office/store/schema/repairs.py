"""The table in which the repair of a damaged store records its losses; see `store.salvage`."""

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
"""A row for each `salvage.Loss`. `subject` is the name of the table that has lost rows."""

TABLES = (LOSSES,)
