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
KEPT_PASSPHRASES = Table(
    "kept_passphrases",
    Holds.SECRET,
    """
    CREATE TABLE kept_passphrases (  -- see `kept_passphrases`
        signing_key BLOB PRIMARY KEY,
        id BLOB NOT NULL,          -- of the key's election, set or meeting
        passphrase TEXT NOT NULL,  -- empty once it is deleted
        cluster TEXT NOT NULL      -- the cluster's id at the time, which changes with a restore
    );
    """,
    key=("signing_key",),
)
"""The passphrases of the keys that a hosted desk has made. Without one, its key opens nothing."""

KEEP_OPENING = "INSERT OR IGNORE INTO openings VALUES (?, ?)"
KEEP_PASSPHRASE = """INSERT INTO kept_passphrases VALUES (?, ?, ?, ?) ON CONFLICT DO UPDATE
    SET passphrase = excluded.passphrase WHERE passphrase = ''"""  # noqa: S105

TABLES = (OPENINGS, ABANDONED_KEYS, KEPT_PASSPHRASES)
