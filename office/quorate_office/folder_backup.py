"""Collects an officer's folder for a backup. The store's schema decides which data goes in.

Rule 1. A backup has the store, the carried documents, `letters.csv` and any office key, by their
        paths in the folder. A restore writes those, or an earlier release's loose files.
Rule 2. No opening key is in it: none matches a table's patterns, and symbolic links are not
        followed. A key opens ballots that are public, so it must be gone once the desk deletes it.
Rule 3. The store is copied in one transaction. The copy has no derived table, no other code list,
        no invitation of an officer, and no trace of a deleted row.
Rule 4. The file of a meeting or a plain election stays out. The cluster has its content, and a
        meeting's file may name a member who was erased.
Rule 5. The copy's counts of disclosed codes and its code logs get its time, since a restore loses
        what came later. Its automatic mail is marked, since that may go out before a restore.
"""

import json
import time
from collections.abc import Collection, Iterator
from contextlib import suppress
from pathlib import Path

from quorate_client import LocalError
from quorate_client.files.io import read_file
from quorate_common.files.reading import MIB
from quorate_office.folder.cluster_choice import KEY_FILE
from quorate_office.roll.credentials import CODES_FILE, CodeList
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.documents import Documents, is_sealed
from quorate_office.store.schema import TABLES
from quorate_office.store.schema.documents import ACCOUNTS, ELECTION_FILES, SETTINGS
from quorate_office.store.schema.mail import RELEASED_QUEUE
from quorate_office.store.schema.table import Holds, is_document

_MAX_CODES_BYTES = 256 * MIB
_OTHER_FILES = (STORE_FILE, CODES_FILE, KEY_FILE, RELEASED_QUEUE)
"""The files besides documents that a restore may write."""


def backup_files(folder: Path) -> Iterator[tuple[str, bytes]]:
    """Yield the name and content of each file to back up. It changes nothing. Raises LocalError."""
    folder = folder.resolve()
    with Store(folder, copy=True) as copy:
        yield from _take_up_documents(copy).items()
        if codes := _read_codes(copy):
            yield CODES_FILE, codes
        _strip_copy(copy)
        now_us = time.time_ns() // 1000  # rule 5
        copy.query("UPDATE code_counts SET backup_us = ? WHERE NOT backup_us", (now_us,))
        copy.query("UPDATE code_logs SET backup_us = ? WHERE NOT backup_us", (now_us,))
        copy.query("UPDATE mail_automatic SET is_restored = 1")
        if any(copy.query(f"SELECT 1 FROM {table.name} LIMIT 1") for table in TABLES):  # noqa: S608
            yield STORE_FILE, copy.content()
    key_file = folder / KEY_FILE
    if key_file.exists():
        yield KEY_FILE, read_file(key_file)


def is_backed_up(name: str) -> bool:
    """Return whether a restore may write a path, which has forward slashes."""
    return name in _OTHER_FILES or any(is_document(table, name) for table in TABLES)


def store_in_the_way(folder: Path, restored: Collection[Path]) -> Path | None:
    """Return a file of a store that would hide or damage the files that a restore writes."""
    if all(path.exists() for path in restored):
        return None
    store = folder / STORE_FILE
    if store in restored and store.exists():  # an interrupted restore has written it
        return None
    store_files = (store, folder / f"{STORE_FILE}-wal")
    return next((path for path in store_files if path.exists()), None)


def _take_up_documents(copy: Store) -> dict[str, bytes]:
    """Take up the documents' files, and return the carried ones, which a backup has as files."""
    carried = dict[str, bytes]()
    for table in TABLES:
        if not table.files:
            continue
        documents = Documents(copy, table)
        for name in documents.names():
            content = _take_up(documents, name)
            if content is None or not table.is_carried:
                continue
            # The settings also match the pattern of election files.
            is_election_file = table == ELECTION_FILES and not is_document(SETTINGS, name)
            if not is_election_file or _may_be_sealed(content):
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


def _read_codes(copy: Store) -> bytes:
    """Return the stored code list as a file. The folder's may lag behind, or be changed."""
    path = copy.folder / CODES_FILE
    if _is_linked(path):
        return b""
    with suppress(LocalError):  # a spoilt file that the store has never read is saved as it is
        codes = CodeList(path, live=True, store=copy)
        if codes.rows.has_rows():
            return codes.content()
    return read_file(path, limit=_MAX_CODES_BYTES) if path.exists() else b""


def _strip_copy(copy: Store) -> None:
    """Delete the rows that a backup must not have (rule 3), or has as files."""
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
    """Return whether an election file is backed up (rule 4). An unparsable one may be sealed."""
    return is_sealed(content) is not False


def _without_invitations(accounts: bytes) -> bytes:
    """Remove the officers' invitations, since a restore must not revive a link that was used."""
    try:
        return json.dumps(json.loads(accounts) | {"invitations": []}, indent=1).encode()
    except (TypeError, ValueError, RecursionError):  # a damaged file is saved as it is
        return accounts
