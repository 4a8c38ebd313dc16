"""The tables of nominations. `nominations.records` explains their columns."""

from quorate_office.store.schema.table import Holds, Table

CALLS = Table(
    "nomination_calls",
    Holds.SECRET | Holds.PERSONAL,  # a question may name somebody
    """
    CREATE TABLE nomination_calls (
        id TEXT PRIMARY KEY, kind TEXT NOT NULL, source TEXT NOT NULL, election TEXT NOT NULL,
        secret BLOB NOT NULL, deadline_us INTEGER NOT NULL, seconders INTEGER NOT NULL,
        offices TEXT NOT NULL  -- JSON
    );
    """,
    key=("id",),
)
NOMINATIONS = Table(
    "nominations",
    Holds.PERSONAL,
    """
    CREATE TABLE nominations (
        call TEXT NOT NULL REFERENCES nomination_calls ON DELETE CASCADE,
        id TEXT PRIMARY KEY, office INTEGER NOT NULL, login TEXT NOT NULL, name TEXT NOT NULL,
        state TEXT NOT NULL, changed_us INTEGER NOT NULL, answered_us INTEGER NOT NULL,
        is_on_paper INTEGER NOT NULL, statement TEXT NOT NULL, photo TEXT NOT NULL,
        reason TEXT NOT NULL, ballot_name TEXT NOT NULL, ballot_digest TEXT NOT NULL,
        is_added INTEGER NOT NULL
    );
    CREATE INDEX nominations_call ON nominations (call);
    """,
    person="login",
    free_text=("name", "statement", "reason"),
    key=("id",),
    parent="nomination_calls",
)
PROPOSALS = Table(
    "nomination_proposals",
    Holds.PERSONAL,
    """
    CREATE TABLE nomination_proposals (
        nomination TEXT NOT NULL REFERENCES nominations ON DELETE CASCADE,
        login TEXT NOT NULL, written TEXT NOT NULL, name TEXT NOT NULL, at_us INTEGER NOT NULL,
        is_on_paper INTEGER NOT NULL, reason TEXT NOT NULL,
        PRIMARY KEY (nomination, login, written)
    );
    """,
    person="login",
    free_text=("written", "reason"),
    key=("nomination", "login", "written"),
    parent="nominations",
)
PHOTOS = Table(
    "nomination_photos",
    Holds.PERSONAL,
    """
    CREATE TABLE nomination_photos (  -- apart, so that a change of a nomination is a small record
        nomination TEXT PRIMARY KEY REFERENCES nominations ON DELETE CASCADE,
        login TEXT NOT NULL, content BLOB NOT NULL
    );
    """,
    person="login",
    key=("nomination",),
    parent="nominations",
)
STEPS = Table(
    "nomination_steps",
    Holds.PERSONAL,
    """
    CREATE TABLE nomination_steps (
        call TEXT NOT NULL REFERENCES nomination_calls ON DELETE CASCADE,
        kind TEXT NOT NULL, at_us INTEGER NOT NULL, officer TEXT NOT NULL,
        deadline_us INTEGER NOT NULL, nomination TEXT NOT NULL, login TEXT NOT NULL,
        PRIMARY KEY (call, at_us, kind, nomination)
    );
    """,
    person="login",
    free_text=("officer",),
    key=("call", "at_us", "kind", "nomination"),
    parent="nomination_calls",
)
DECLARATIONS = Table(
    "nomination_declarations",
    Holds.PERSONAL,
    """
    CREATE TABLE nomination_declarations (
        call TEXT NOT NULL REFERENCES nomination_calls ON DELETE CASCADE,
        declaration TEXT NOT NULL,  -- JSON
        office INTEGER NOT NULL, at_us INTEGER NOT NULL, officer TEXT NOT NULL,
        language TEXT NOT NULL, nominees_digest TEXT NOT NULL,
        key TEXT NOT NULL, former_vote TEXT NOT NULL, mailed_us INTEGER NOT NULL,
        PRIMARY KEY (call, office)
    );
    """,
    key=("call", "office"),
    parent="nomination_calls",
)
DECLARED_OUTCOMES = Table(
    "declared_outcomes",
    Holds.PERSONAL,
    """
    CREATE TABLE declared_outcomes (  -- like a result, they outlast the ballots and the call
        election TEXT PRIMARY KEY, identity BLOB NOT NULL,
        outcomes TEXT NOT NULL  -- JSON
    );
    """,
    key=("election",),
)

TABLES = (CALLS, NOMINATIONS, PROPOSALS, PHOTOS, STEPS, DECLARATIONS, DECLARED_OUTCOMES)
