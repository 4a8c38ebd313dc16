"""The tables of members' sign-in; see `sign_in.pins` and `sign_in.attempts`."""

from quorate_office.store.schema.table import Holds, Table

PINS = Table(
    "sign_in_pins",
    Holds.PERSONAL,
    """
    CREATE TABLE sign_in_pins (
        login TEXT NOT NULL, issuer TEXT NOT NULL, subject TEXT NOT NULL,
        account TEXT NOT NULL,  -- as people know it
        listed TEXT,            -- the list's value that has matched; NULL if an officer chose
        got_lasting INTEGER NOT NULL,  -- the account has been given the member's lasting code
        at INTEGER NOT NULL,
        UNIQUE (login, issuer)
    );
    CREATE INDEX sign_in_subjects ON sign_in_pins (subject, issuer);
    CREATE INDEX IF NOT EXISTS codes_email ON codes (email COLLATE NOCASE);
    """,
    person="login",
    key=("login", "issuer"),
)
"""The account that each member signs in with."""
GUARDS = Table(
    "sign_in_guards",
    Holds.PLAIN,
    """
    CREATE TABLE sign_in_guards (  -- each pin rewrites one, so racing pins of a subject conflict
        bucket INTEGER PRIMARY KEY,  -- 12 bits of the subject's hash
        nonce BLOB NOT NULL
    );
    """,
    key=("bucket",),
)
"""Rows without content. They only keep two desks from pinning one account to two members."""
ATTEMPTS = Table(
    "sign_in_attempts",
    Holds.DERIVED | Holds.PERSONAL,
    """
    CREATE TABLE sign_in_attempts (
        id TEXT PRIMARY KEY, at REAL NOT NULL, reason TEXT NOT NULL, account TEXT NOT NULL,
        address TEXT NOT NULL, is_verified INTEGER NOT NULL, name TEXT NOT NULL,
        election TEXT NOT NULL, member TEXT NOT NULL, issuer TEXT NOT NULL, subject TEXT NOT NULL
    );
    """,
    key=("id",),
)
"""The last sign-in of each account that got no ballot."""
TESTS = Table(
    "sign_in_tests",
    Holds.DERIVED | Holds.PERSONAL,
    """
    CREATE TABLE sign_in_tests (  -- only the last one
        id INTEGER PRIMARY KEY, at REAL NOT NULL,
        problem TEXT NOT NULL,  -- JSON: a message's text, code and parameters
        account TEXT NOT NULL, member TEXT NOT NULL
    );
    """,
    key=("id",),
)
"""The result of the officers' last test of the settings."""

TABLES = (PINS, GUARDS, ATTEMPTS, TESTS)
"""They follow `codes`, which gets an index. The last two may name anybody: erasure empties them."""
