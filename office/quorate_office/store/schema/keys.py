"""The tables about opening keys, which decrypt secret ballots. The keys never enter the store."""

from quorate_office.store.schema.table import Holds, Table

OPENINGS = Table(
    "openings",
    Holds.PLAIN,
    """
    CREATE TABLE openings (
        subject BLOB PRIMARY KEY,  -- an election's id, or the hash of a meeting's vote
        input BLOB NOT NULL        -- the hash of the only ballots that its key may decrypt
    );
    """,
    key=("subject",),
)
"""The ballots that each key was used on, so that no desk uses it on others."""
ABANDONED_KEYS = Table(
    "abandoned_keys",
    Holds.PLAIN,
    "CREATE TABLE abandoned_keys (id BLOB PRIMARY KEY);",
    key=("id",),
)
"""The ids of discarded drafts and deleted meetings, of which the cluster keeps no other trace."""

TABLES = (OPENINGS, ABANDONED_KEYS)
