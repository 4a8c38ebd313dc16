"""The tables in which an import of a member list leaves notes for the next one.

`list` is the name of a code list, as in `schema.members`.
"""

from quorate_office.store.schema.table import Holds, Table

SETTINGS = Table(
    "import_settings",
    Holds.PLAIN,
    """
    CREATE TABLE import_settings (  -- of the last import of a file with these headings; all JSON
        list TEXT NOT NULL, headings TEXT NOT NULL, named TEXT NOT NULL, filters TEXT NOT NULL,
        UNIQUE (list, headings)
    );
    """,
    key=("list", "headings"),
)
"""The columns and filters that the officer has chosen, to be offered for a similar file."""
SEEN_VALUES = Table(
    "seen_values",
    Holds.PLAIN,
    """
    CREATE TABLE seen_values (  -- beside the row of `import_settings`; hashes by heading, as JSON
        list TEXT NOT NULL, headings TEXT NOT NULL, hashes TEXT NOT NULL, UNIQUE (list, headings)
    );
    """,
    key=("list", "headings"),
)
"""The values that the officer had before them when they chose those filters."""
SHARES = Table(
    "share_settings",
    Holds.PLAIN,
    """
    CREATE TABLE share_settings (  -- see `roll.shares`
        list TEXT NOT NULL, unit TEXT NOT NULL, sums INTEGER NOT NULL, is_changing INTEGER NOT NULL,
        UNIQUE (list)
    );
    """,
    key=("list",),
)
"""How a list whose members vote with shares counts them."""
SCALES = Table(
    "share_scales",
    Holds.PLAIN,
    """
    CREATE TABLE share_scales (  -- how the list writes its shares; see `roll.shares.reading.Scale`
        list TEXT NOT NULL, mark TEXT NOT NULL, whole INTEGER NOT NULL, UNIQUE (list)
    );
    """,
    key=("list",),
)
CORRECTIONS = Table(
    "corrections",
    Holds.PERSONAL,
    """
    CREATE TABLE corrections (  -- values that an officer has replaced by hand
        list TEXT NOT NULL, login TEXT NOT NULL, field TEXT NOT NULL, former TEXT NOT NULL,
        UNIQUE (login, list, field, former)
    );
    """,
    person="login",
    key=("login", "list", "field", "former"),
)
"""The values that an officer has corrected, so that an outdated list does not undo that."""
EXPOSED_CODES = Table(
    "exposed_codes",
    Holds.PERSONAL,
    """
    CREATE TABLE exposed_codes (  -- an import was to replace them, since it changed the address
        list TEXT NOT NULL, login TEXT NOT NULL, public_key BLOB NOT NULL, UNIQUE (login, list)
    );
    """,
    person="login",
    key=("login", "list"),
)
UNFINISHED = Table(
    "unfinished_imports",
    Holds.PLAIN,
    "CREATE TABLE unfinished_imports (list TEXT NOT NULL, UNIQUE (list));",
    key=("list",),
)
"""The lists whose last import has begun, but not ended."""

TABLES = (SETTINGS, SEEN_VALUES, SHARES, SCALES, CORRECTIONS, EXPOSED_CODES, UNFINISHED)
