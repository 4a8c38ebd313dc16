"""The tables from which invitations are counted; see `roll.code_log`."""

from quorate_office.store.schema.table import Holds, Table

CODE_LOGS = Table(
    "code_logs",
    Holds.PLAIN,
    """
    CREATE TABLE code_logs (
        electorate BLOB PRIMARY KEY, cluster TEXT NOT NULL,
        backup_us INTEGER NOT NULL,   -- in a backup, when that was made; otherwise 0
        has_sign_in INTEGER NOT NULL  -- some member has got their link by signing in
    );
    """,
    key=("electorate",),
)
"""The electorates whose codes were logged from their beginning."""

CODE_LOG_ROWS = Table(
    "code_log_rows",
    Holds.PLAIN,  # its hashes name nobody once a member's salt and code are erased
    """
    CREATE TABLE code_log_rows (
        subject TEXT NOT NULL,  -- an electorate's id in hex, or the name that mail was sent under
        event TEXT NOT NULL, serial INTEGER NOT NULL, entries BLOB NOT NULL,
        UNIQUE (subject, event, serial)
    );
    """,
    key=("subject", "event", "serial"),
)

TABLES = (CODE_LOGS, CODE_LOG_ROWS)
