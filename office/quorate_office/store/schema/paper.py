"""The tables of paper ballots. `subject` identifies the election: see `results.tellers.subject_of`.

A *mark* says that a member votes on paper. A *stack* is one paper, or the totals of several.
"""

from quorate_office.store.schema.table import Holds, Table

COUNTS = Table(
    "paper_counts",
    Holds.PERSONAL,
    """
    CREATE TABLE paper_counts (
        subject BLOB PRIMARY KEY, name TEXT NOT NULL,
        cluster TEXT NOT NULL,                -- its id at the announcement;   a restore changes it
        revision INTEGER NOT NULL DEFAULT 0,  -- every change of the count raises it
        tellers TEXT NOT NULL DEFAULT '',     -- one on each line
        marks INTEGER, papers INTEGER,        -- for `paper-done`; NULL unless a count is confirmed
        is_settled INTEGER NOT NULL DEFAULT 0 -- the other tables have nothing of it any more
    );
    """,
    key=("subject",),
)
"""The state of each election's count of papers."""
ENTRIES = Table(
    "paper_entries",
    Holds.DERIVED,  # from the papers; so no backup has a vote in plaintext
    """
    CREATE TABLE paper_entries (
        subject BLOB NOT NULL, id BLOB NOT NULL, position INTEGER NOT NULL,
        stack BLOB NOT NULL,  -- a PaperStack: one paper, or totals
        PRIMARY KEY (subject, id)
    );
    """,
    key=("subject", "id"),
)
"""The papers that the tellers have entered."""
OUTBOX = Table(
    "paper_outbox",
    Holds.DERIVED,
    """
    CREATE TABLE paper_outbox (
        subject BLOB NOT NULL,
        position INTEGER NOT NULL,  -- a mark's number, or else the papers before this stack
        content BLOB NOT NULL,      -- a CastSealedBallotRequest, or else a PaperStack
        PRIMARY KEY (subject, position)
    );
    """,
    key=("subject", "position"),
)
"""The confirmed count, in the form in which it is sent to the cluster."""
NOTICES = Table(
    "paper_notices",
    Holds.PLAIN,
    """
    CREATE TABLE paper_notices (
        subject BLOB NOT NULL,
        number INTEGER NOT NULL,    -- of a mark that the cluster has had; 0 for the officer's mail
        attempts INTEGER NOT NULL,
        due REAL,                   -- NULL once the mail queue has its mail
        PRIMARY KEY (subject, number)
    );
    """,
    key=("subject", "number"),
)
"""The marks, and whether their mail is queued. `attempts` is not read."""

TABLES = (COUNTS, ENTRIES, OUTBOX, NOTICES)
