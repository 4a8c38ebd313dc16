"""The tables of "Send my link again"; see `mail.link_requests`."""

from quorate_office.store.schema.table import Holds, Table

REQUESTS = Table(
    "link_requests",
    Holds.DERIVED,  # so that a restored desk answers no old request
    """
    CREATE TABLE link_requests (
        id TEXT PRIMARY KEY, at REAL NOT NULL,
        client INTEGER NOT NULL,  -- a short hash of the client's address
        address INTEGER,          -- as `members.email_hash`; NULL once the request is dealt with
        attempts INTEGER NOT NULL, due REAL NOT NULL
    );
    CREATE INDEX link_requests_open ON link_requests (due) WHERE address IS NOT NULL;
    """,
    key=("id",),
)
"""The members' requests. They have only hashes of addresses."""
MAILS = Table(
    "link_mails",
    Holds.DERIVED | Holds.PERSONAL,
    """
    CREATE TABLE link_mails (
        voter TEXT NOT NULL, election TEXT NOT NULL, request TEXT NOT NULL, at REAL NOT NULL,
        PRIMARY KEY (voter, election, request)
    );
    """,
    person="voter",
    key=("voter", "election", "request"),
)
"""The mails that the requests have led to."""
DAYS = Table(
    "link_days",
    Holds.PLAIN,
    """
    CREATE TABLE link_days (
        day INTEGER NOT NULL UNIQUE,  -- since 1970, in UTC
        requests INTEGER NOT NULL, sent INTEGER NOT NULL, failed INTEGER NOT NULL
    );
    """,
    key=("day",),
)
"""The daily totals."""

TABLES = (REQUESTS, MAILS, DAYS)
