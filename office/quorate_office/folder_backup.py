"""What a backup has of an officer's folder. It follows from the schema.

Rule 1. A backup has the store, the carried documents, `letters.csv` and any office key, by their
        paths in the folder. A restore writes those, or an earlier release's loose files.
Rule 2. No opening key is in it: none matches a table's patterns, and symbolic links are not
        followed. A key opens ballots that are public, so it must be gone once the desk deletes it.
Rule 3. The store is copied in one transaction. The copy has no derived table, no other code list,
        no invitation of an officer, and no trace of a deleted row.
Rule 4. The file of a meeting or a plain election stays out. The cluster has its content, and a
        meeting's file may name a member who was erased.
"""

import json
from collections.abc import Collection, Iterator
from contextlib import suppress
from pathlib import Path

from quorate_client import LocalError
from quorate_client.files.io import read_file
from quorate_common.files.reading import MIB
from quorate_office.roll.credentials import CODES_FILE, CodeList
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.released import Documents, is_sealed
from quorate_office.store.replication.office_key import KEY_FILE
from quorate_office.store.schema import TABLES
from quorate_office.store.schema.documents import ACCOUNTS, ELECTION_FILES, SETTINGS
from quorate_office.store.schema.table import Holds, is_document

_MAX_CODES_BYTES = 256 * MIB
_OTHER_FILES = (
    STORE_FILE,
    CODES_FILE,
    KEY_FILE,
    "mail/queue.sqlite",
)  # the last is of earlier releases


def backup_files(folder: Path) -> Iterator[tuple[str, bytes]]:
    """Yield a folder's backup. It changes nothing there. Raises LocalError."""
    folder = folder.resolve()
    with Store(folder, copy=True) as copy:
        yield from _take_up_documents(copy).items()
        if codes := _take_up_codes(copy):
            yield CODES_FILE, codes
        _leave_out(copy)
        if any(copy.query(f"SELECT 1 FROM {table.name} LIMIT 1") for table in TABLES):  # noqa: S608
            yield STORE_FILE, copy.content()
    if (key := folder / KEY_FILE).exists():
        yield KEY_FILE, read_file(key)


def is_backed_up(name: str) -> bool:
    """Return whether a restore may write a path, which has forward slashes."""
    return name in _OTHER_FILES or any(is_document(table, name) for table in TABLES)


def store_in_the_way(folder: Path, restored: Collection[Path]) -> Path | None:
    """Return a file of a store that would hide or damage the files that a restore writes."""
    if all(path.exists() for path in restored):
        return None
    store = folder / STORE_FILE
    others = (store, folder / f"{STORE_FILE}-wal")
    if store in restored and store.exists():  # an interrupted restore has written it
        return None
    return next((path for path in others if path.exists()), None)


def _take_up_documents(copy: Store) -> dict[str, bytes]:
    """Take up the documents' files, and return the carried ones, which a backup has as files."""
    carried = dict[str, bytes]()
    for table in TABLES:
        documents = Documents(copy, table)
        for name in documents.names() if table.files else ():
            content = _take_up(documents, name)
            if content is None or not table.is_carried:
                continue
            if table != ELECTION_FILES or is_document(SETTINGS, name) or _may_be_sealed(content):
                carried[name] = content
    return carried


def _take_up(documents: Documents, name: str) -> bytes | None:
    path = documents.store.folder / name
    try:
        return None if _is_linked(path) else documents.get(name)
    except LocalError:
        if path.exists():
            raise
        return documents.get(name)  # the desk has deleted the file meanwhile


def _take_up_codes(copy: Store) -> bytes:
    """Take up the code list's file, and return the list as a file. The folder's may lag behind."""
    path = copy.folder / CODES_FILE
    if _is_linked(path):
        return b""
    with suppress(LocalError):  # a spoilt file is saved as it is, beside the store's entries
        if (letters := CodeList(path, live=True, store=copy)).rows.has_rows():
            return letters.content()
    return read_file(path, limit=_MAX_CODES_BYTES) if path.exists() else b""


def _leave_out(copy: Store) -> None:
    """Apply rule 3."""
    with copy.transaction() as database:
        for table in TABLES:
            if "list" in copy.columns(table):
                database.execute(f"DELETE FROM {table.name} WHERE list != ?", (CODES_FILE,))  # noqa: S608
        for table in reversed(TABLES):  # a trigger may write to an earlier table
            if Holds.DERIVED in table.holds or table.is_carried:
                database.execute(f"DELETE FROM {table.name}")  # noqa: S608
        for name, content in database.execute(f"SELECT * FROM {ACCOUNTS.name}").fetchall():  # noqa: S608
            values = (name, _without_invitations(content))
            database.execute(f"REPLACE INTO {ACCOUNTS.name} VALUES (?, ?)", values)  # noqa: S608


def _is_linked(path: Path) -> bool:
    return path.resolve() != path


def _may_be_sealed(content: bytes) -> bool:
    """Apply rule 4. A file that is being edited may be a sealed election's."""
    return is_sealed(content) is not False


def _without_invitations(accounts: bytes) -> bytes:
    """A restore must not revive a link that was used. Of a damaged file, keep what there is."""
    try:
        return json.dumps(json.loads(accounts) | {"invitations": []}, indent=1).encode()
    except (TypeError, ValueError, RecursionError):
        return accounts
