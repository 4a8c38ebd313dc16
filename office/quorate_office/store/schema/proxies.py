"""The table of absent members' requests that somebody else votes for them at a meeting.

That person is the proxy's `holder`. `meetings.proxy_requests` explains the states of a request.
"""

from quorate_office.store.schema.table import Holds, Table

REQUESTS = Table(
    "proxy_requests",
    Holds.PERSONAL,
    """
    CREATE TABLE proxy_requests (
        meeting INTEGER NOT NULL REFERENCES meetings ON DELETE CASCADE, member INTEGER NOT NULL,
        login TEXT NOT NULL, state TEXT NOT NULL, holder TEXT NOT NULL, login_key BLOB NOT NULL,
        at_us INTEGER NOT NULL, card INTEGER NOT NULL, reason TEXT NOT NULL,
        mail_due REAL NOT NULL, mails INTEGER NOT NULL, instructions TEXT NOT NULL,  -- JSON
        PRIMARY KEY (meeting, member)
    );
    """,
    person="login",
    free_text=("holder", "reason"),
    key=("meeting", "member"),
    parent="meetings",
)

TABLES = (REQUESTS,)
