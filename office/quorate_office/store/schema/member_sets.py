"""The tables of named sets of members, such as a board. See `roll.member_sets`."""

from quorate_office.store.schema.table import Holds, Table

MEMBER_SETS = Table(
    "member_sets",
    Holds.PERSONAL,  # a set may be named after somebody
    "CREATE TABLE member_sets (id TEXT PRIMARY KEY, name TEXT NOT NULL);",
    key=("id",),
)
SET_MEMBERS = Table(
    "set_members",
    Holds.PERSONAL,
    """
    CREATE TABLE set_members (
        member_set TEXT NOT NULL REFERENCES member_sets ON DELETE CASCADE, login TEXT NOT NULL,
        number INTEGER NOT NULL,  -- on the roll
        PRIMARY KEY (member_set, login)
    );
    """,
    person="login",
    key=("member_set", "login"),
    parent="member_sets",
)
SET_ADDRESSES = Table(
    "set_addresses",
    Holds.PERSONAL,
    "CREATE TABLE set_addresses (login TEXT PRIMARY KEY, email TEXT NOT NULL);",
    person="login",
    key=("login",),
)
"""The address that each member of a set was last known to have; see `committees.membership`."""
LAST_DECISION = Table(
    "last_decision",
    Holds.PLAIN,
    """
    CREATE TABLE last_decision (  -- one row; see `committees.decisions`
        id INTEGER PRIMARY KEY, member_set TEXT NOT NULL, rule TEXT NOT NULL,
        opened REAL NOT NULL, ends REAL NOT NULL
    );
    """,
    key=("id",),
)
"""The choices with which the form for the next decision begins."""

LEFT_OUT = Table(
    "left_out",
    Holds.PERSONAL,
    """
    CREATE TABLE left_out (
        electorate BLOB NOT NULL, login TEXT NOT NULL, display_name TEXT NOT NULL,
        PRIMARY KEY (electorate, login)
    );
    """,
    person="login",
    key=("electorate", "login"),
)
"""The directors whom each decision leaves out; see `roll.left_out`."""

TABLES = (MEMBER_SETS, SET_MEMBERS, SET_ADDRESSES, LAST_DECISION, LEFT_OUT)
