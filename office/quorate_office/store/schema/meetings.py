"""The tables of meetings: the attendance at each one's end, notes for the minutes, and mailings."""

from quorate_office.store.schema.table import Holds, Table

MEETINGS = Table(
    "meetings",
    Holds.PLAIN,
    """
    CREATE TABLE meetings (
        id INTEGER PRIMARY KEY, cluster BLOB NOT NULL, meeting_id BLOB NOT NULL, name TEXT NOT NULL,
        ended_us INTEGER NOT NULL DEFAULT 0,  -- 0 until `presence` and `weights` are fixed
        presence BLOB, weights BLOB,          -- JSON; `weights` has pairs of number and weight
        erasures INTEGER NOT NULL DEFAULT 0,  -- in the audit log, when the names were last checked
        UNIQUE (cluster, meeting_id)
    );
    """,
    key=("id",),
)
"""A row for each meeting. The next two tables refer to its `id`."""
MEETING_NAMES = Table(
    "meeting_names",
    Holds.PERSONAL,
    """
    CREATE TABLE meeting_names (
        meeting INTEGER NOT NULL REFERENCES meetings ON DELETE CASCADE, number INTEGER NOT NULL,
        login TEXT NOT NULL, display_name TEXT NOT NULL, member_number TEXT NOT NULL,
        PRIMARY KEY (meeting, number)
    );
    """,
    person="login",
    key=("meeting", "number"),
    parent="meetings",
)
"""The members' names by roll number, so that later changes of the list do not alter the minutes."""
MEETING_NOTES = Table(
    "meeting_notes",
    Holds.PERSONAL,
    """
    CREATE TABLE meeting_notes (
        meeting INTEGER NOT NULL REFERENCES meetings ON DELETE CASCADE,
        field TEXT NOT NULL,  -- see `meetings.minutes_notes`
        text TEXT NOT NULL,
        PRIMARY KEY (meeting, field)
    );
    """,
    key=("meeting", "field"),
    parent="meetings",
)
MAILINGS = Table(
    "meeting_mailings",
    Holds.PLAIN,
    """
    CREATE TABLE meeting_mailings (
        meeting_id BLOB NOT NULL, serial INTEGER NOT NULL, name TEXT NOT NULL,
        kind TEXT NOT NULL, edition TEXT NOT NULL, batch INTEGER NOT NULL, at REAL NOT NULL,
        readers TEXT NOT NULL,  -- roll numbers, with spaces between them
        sent INTEGER,           -- how many went out; NULL while they are being sent
        PRIMARY KEY (meeting_id, serial)
    );
    """,
    key=("meeting_id", "serial"),
)
"""See `mail.mailings`. Its rows outlast the attendance, so they do not refer to `meetings`."""
EDITIONS = Table(
    "meeting_editions",
    Holds.PERSONAL,  # an agenda may name people
    """
    CREATE TABLE meeting_editions (
        meeting_id BLOB NOT NULL, digest TEXT NOT NULL, name TEXT NOT NULL, content TEXT NOT NULL,
        PRIMARY KEY (meeting_id, digest)
    );
    """,
    key=("meeting_id", "digest"),
)

TABLES = (MEETINGS, MEETING_NAMES, MEETING_NOTES, MAILINGS, EDITIONS)
