"""The tables with which a shared store follows the cluster. See `replication`."""

from quorate_office.store.schema.table import Holds, Table

HEAD = Table(
    "office_head",
    Holds.PLAIN,
    """
    CREATE TABLE office_head (  -- one row, once the copy has read the cluster
        id INTEGER PRIMARY KEY, head BLOB NOT NULL,
        is_scrub_due INTEGER NOT NULL DEFAULT false
    );
    """,
)
"""The cluster's head that this copy has reached, and whether it must still clean up an erasure."""
RECORDS = Table(
    "office_records",
    Holds.DERIVED,  # a row goes with the one that it names, so erasure needs no `person`
    """
    CREATE TABLE office_records (  -- the empty id marks that it is complete
        id BLOB PRIMARY KEY, row_key BLOB NOT NULL, hash BLOB NOT NULL
    ) WITHOUT ROWID;
    """,
)
"""The index of the copy: each record's id, the key of its row, and its term of the digest."""

TABLES = (HEAD, RECORDS)
