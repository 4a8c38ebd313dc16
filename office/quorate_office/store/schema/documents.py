"""The tables of documents: values that are read and replaced as a whole, by name.

Each table lists the patterns of its documents' names, which are also their paths in the officer's
folder. `store.documents` says when a document has a file.
"""

from quorate_office.store.schema.table import Holds, Table

MAX_DOCUMENT_BYTES = 64 << 20
MAX_ELECTION_FILE_BYTES = 8 << 20
"""An election's file has its candidates' statements in full."""
SETTINGS_FILE = "organisation.toml"
PUBLIC_SETTINGS = (
    "name",
    "logo",
    "time_zone",
    "language",
    "contact",
    "colour",
    "sign_in",
    "region",
    "shares_word",
)
"""The settings that the voting site shows."""
MAX_LOGO_BYTES = 256 << 10


def _documents(name: str, holds: Holds, *files: str, is_carried: bool = False) -> Table:
    sql = f"CREATE TABLE {name} (name TEXT PRIMARY KEY, content BLOB NOT NULL);"
    return Table(name, holds, sql, files=files, is_carried=is_carried, key=("name",))


SETTINGS = _documents(
    "settings", Holds.PLAIN, SETTINGS_FILE, "organisation-logo.*", is_carried=True
)
ALERTS = "alerts.json"
ALERTS_SENT = "alerts-sent.json"
SIGN_IN = "sign-in.json"
MAIL_PASSWORD = _documents(
    "mail_password", Holds.SECRET, "mail-password", ALERTS, ALERTS_SENT, SIGN_IN
)
"""The secret settings: the mail account's login, the alerts, and the members' sign-in."""
ACCOUNTS = _documents("accounts", Holds.PERSONAL, "officers.json", "officer-roles.json")
"""The officers of a hosted desk, with their passkeys and roles."""
PRACTICE = _documents("practice", Holds.PLAIN, "practice.txt")
ATTACHMENTS = _documents("attachments", Holds.PERSONAL, "attachments/*")
TURNOUT = _documents("turnout", Holds.PLAIN, "turnout/*.json")
ELECTION_FILES = _documents("election_files", Holds.PERSONAL, "*.toml", is_carried=True)
"""The files of sealed elections. The cluster has the others, which may name an erased member."""
_SETUP_KINDS = ("draft", "definition", "accepts", "officer", "keys", "accept", "checked")
SETUPS = _documents(
    "setups",
    Holds.PERSONAL,
    *(f"*.{kind}.json" for kind in _SETUP_KINDS),
    is_carried=True,
)
"""The public files of a sealed election's setup, the officer's and the trustees'."""
TRUSTEE_LINKS = _documents("trustee_links", Holds.SECRET | Holds.PERSONAL, "*.trustees/links.json")
TELLERS = _documents("tellers", Holds.SECRET | Holds.PERSONAL, "keys/*.tellers")

TABLES = (
    SETTINGS,
    MAIL_PASSWORD,
    ACCOUNTS,
    PRACTICE,
    ATTACHMENTS,
    TURNOUT,
    ELECTION_FILES,
    SETUPS,
    TRUSTEE_LINKS,
    TELLERS,
)
