"""The tables of electorates. An electorate is the list of one election's or meeting's voters."""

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
"""The secret from which each electorate's codes are derived."""

KEEP_SECRET = """INSERT INTO electorates VALUES (?, ?, ?) ON CONFLICT DO UPDATE
    SET secret = excluded.secret WHERE length(excluded.secret) > length(secret)"""  # noqa: S105
"""Rescues a row from a discarded copy of the store, since nothing else can derive its codes.

Shutting out an officer appends to a secret, so the longer one is the newer.
"""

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
"""The codes that may have gone to a wrong address, until they are replaced."""

NOTE_MISDIRECTED = """INSERT INTO misdirected VALUES (?, ?, ?) ON CONFLICT DO UPDATE
    SET key_pairs = excluded.key_pairs WHERE excluded.key_pairs > key_pairs"""

DISCLOSURES = Table(
    "disclosures",
    Holds.PERSONAL,
    """
    CREATE TABLE disclosures (  -- see `disclosures`
        id BLOB PRIMARY KEY, electorate BLOB NOT NULL, way TEXT NOT NULL, officer TEXT NOT NULL,
        members TEXT NOT NULL,  -- JSON: their roll numbers, or null for everybody
        at_us INTEGER NOT NULL
    );
    """,
    key=("id",),
)
"""The codes that a hosted desk has shown or redirected. It has no `person`: a count never falls."""

CODE_COUNTS = Table(
    "code_counts",
    Holds.PLAIN,
    """
    CREATE TABLE code_counts (
        electorate BLOB PRIMARY KEY, cluster TEXT NOT NULL, began_us INTEGER NOT NULL,
        backup_us INTEGER NOT NULL  -- in a backup, when that was made; otherwise 0
    );
    """,
    key=("electorate",),
)
"""The electorates whose disclosures were recorded from their beginning."""

RENUMBERINGS = Table(
    "renumberings",
    Holds.PERSONAL,
    """
    CREATE TABLE renumberings (former INTEGER PRIMARY KEY, number INTEGER NOT NULL);
    """,
    key=("former",),
)
"""The next roll number of each member with a disclosure who was removed and added again."""

DRAFT_VOTERS = Table(
    "draft_voters",
    Holds.PERSONAL,
    """
    CREATE TABLE draft_voters (login TEXT NOT NULL, draft TEXT NOT NULL, UNIQUE (login, draft));
    """,
    person="login",
    key=("login", "draft"),
)
"""The named voters of each draft, until it is announced or discarded."""

TABLES = (ELECTORATES, MISDIRECTED, DISCLOSURES, CODE_COUNTS, RENUMBERINGS, DRAFT_VOTERS)
