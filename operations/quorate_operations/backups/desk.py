"""The desk's files in scheduled backups.

Rule 1: only the files in `PATTERNS` are taken, and only those are restored. A new kind of file
stays out until it is listed.
Rule 2: no `*.secret` is listed. An election's or a meeting's key opens ballots that are public, so
it must be gone once the desk deletes it.
Rule 3: symbolic links are not followed, so none can bring such a file in under another name.
Rule 4: a database is copied in one transaction, and without its free pages, which may hold deleted
rows.
Rule 5: the file of a meeting or a plain election stays out. The cluster has its content, and a
meeting's file may name a member who was erased.
"""

import json
import sqlite3
import tomllib
from collections.abc import Iterator, Mapping
from contextlib import closing, suppress
from fnmatch import fnmatchcase
from pathlib import Path, PurePosixPath

from quorate_client import LocalError, Profile
from quorate_client.files.io import read_error, read_file, write_file
from quorate_client.keys import FORMER_REGISTRAR_KEY
from quorate_client.profile import FORMER_CAS
from quorate_common.files.reading import MIB, FileTooLargeError, read_bytes
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_office.accounts.store import FILE_NAME as ACCOUNTS
from quorate_office.organisation import FILE_NAME as ORGANISATION
from quorate_operations.cluster_folder import PROFILE, WEB_SETTINGS, file_errors, to_toml

DESK, REGISTRAR = "desk/", "registrar/"
"""The folders in an archive."""
SITE_SETTINGS = f"site/{WEB_SETTINGS}"
"""The voting site's settings in an archive. Mailed links depend on its address."""
MAX_FILE_BYTES = 256 * MIB
PATTERNS = (
    "letters.csv",  # the codes and addresses
    "practice.txt",
    ACCOUNTS,
    "*.toml",  # the organisation's settings, and sealed elections' files
    "organisation-logo.*",
    "mail-password",
    "mail/queue.sqlite",
    "attachments/*",
    "turnout/*.json",
    # The public files of a sealed election's setup, and the trustees' links.
    "*.draft.json",
    "*.definition.json",
    "*.accepts.json",
    "*.officer.json",
    "*.keys.json",
    "*.accept.json",
    "*.checked.json",
    "*.trustees/links.json",
    "keys/*.tellers",
)
_REGISTRAR_FILES = (
    PROFILE,
    "ca.pem",
    FORMER_CAS,
    "registrar.pem",
    "registrar.key",
    FORMER_REGISTRAR_KEY,
)
_DATABASE_ATTEMPTS = 5
_FORMAT_VERSIONS, _WAL_MODE = slice(18, 20), b"\x02\x02"  # in the header of an SQLite file


def desk_files(folder: Path) -> Iterator[tuple[str, bytes]]:
    """Yield a desk's files, each with its name in the archive. Raises LocalError."""
    with file_errors(f"the desk's folder {folder} cannot be read"):
        folder = folder.resolve(strict=True)
        next(folder.iterdir(), None)  # `glob` would hide an error
        paths = sorted({path for pattern in PATTERNS for path in folder.glob(pattern)})
    for path in paths:
        name = path.relative_to(folder).as_posix()
        if _is_listed(name) and path.is_file() and path.resolve() == path:
            try:
                content = _read(path)
            except FileNotFoundError:  # the desk has deleted it meanwhile
                continue
            except OSError as error:
                raise read_error(path, error) from error
            if _is_needed(name, content):
                yield DESK + name, content


def _is_listed(name: str) -> bool:
    parts = name.split("/")
    is_plain = name.isprintable() and all(part and not part.startswith(".") for part in parts)
    return is_plain and any(
        pattern.count("/") == len(parts) - 1 and fnmatchcase(name, pattern) for pattern in PATTERNS
    )


def _is_needed(name: str, content: bytes) -> bool:
    """Apply rule 5. A file that is being edited may be a sealed election's."""
    if name == ORGANISATION or "/" in name or not name.endswith(".toml"):
        return True
    try:
        table = tomllib.loads(content.decode("utf-8-sig"))
    except (ValueError, RecursionError):
        return True
    return "trustees" in table or "key_holder" in table


def _read(path: Path) -> bytes:
    if path.suffix == ".sqlite":
        return _copy_database(path)
    content = read_bytes(path, MAX_FILE_BYTES, regular_only=True)
    return _without_invitations(content) if path.name == ACCOUNTS else content


def _without_invitations(accounts: bytes) -> bytes:
    """A restore must not revive a link that was used. Of a damaged file, keep what there is."""
    try:
        return json.dumps(json.loads(accounts) | {"invitations": []}, indent=1).encode()
    except (TypeError, ValueError, RecursionError):
        return accounts


def _copy_database(path: Path) -> bytes:
    """Copy a database in WAL mode, also from a folder that cannot be written.

    SQLite would create the log to read one that is not in use. So such a database is read without
    locks, and again if it has changed meanwhile.
    """
    problem = "it keeps changing"
    for _ in range(_DATABASE_ATTEMPTS):
        before = path.stat()
        if before.st_size > MAX_FILE_BYTES:
            raise FileTooLargeError(path, MAX_FILE_BYTES)
        in_use = path.with_name(f"{path.name}-wal").exists()
        uri = f"{path.as_uri()}?{'mode=ro' if in_use else 'immutable=1'}"
        try:
            with (
                closing(sqlite3.connect(uri, uri=True)) as source,
                closing(sqlite3.connect(":memory:")) as copy,
            ):
                source.backup(copy)
                copy.executescript("PRAGMA temp_store = MEMORY; VACUUM")
                content = bytearray(copy.serialize())
        except sqlite3.Error as error:
            problem = str(error)
            continue
        is_unchanged = path.stat().st_mtime_ns == before.st_mtime_ns
        if in_use or (is_unchanged and not path.with_name(f"{path.name}-wal").exists()):
            content[_FORMAT_VERSIONS] = _WAL_MODE  # which a copy in memory cannot have
            return bytes(content)
    raise LocalError(f"{path}: cannot be copied: {problem}")


def registrar_files(profile: Profile) -> Iterator[tuple[str, bytes]]:
    """Yield a folder with only the registrar's credentials, if there are any. Raises LocalError."""
    registrar = profile.officers.get("registrar")
    if registrar is None or profile.ca is None or not registrar.key.exists():
        return
    table = {
        "cluster_id": profile.cluster_id,
        "former_ids": list(profile.former_ids),
        "ca": "ca.pem",
        "nodes": [
            {"name": node.name, "client": node.client}
            | ({"officer": node.officer} if node.officer else {})
            for node in profile.nodes
        ],
        "officers": {"registrar": {"certificate": "registrar.pem", "key": "registrar.key"}},
    }
    credentials = read_file(registrar.certificate), read_file(registrar.key)
    former = registrar.key.with_name(FORMER_REGISTRAR_KEY)
    former_key = read_file(former) if former.exists() else b""
    contents = (to_toml(table), profile.ca, profile.former_cas, *credentials, former_key)
    for name, content in zip(_REGISTRAR_FILES, contents, strict=True):
        if content:
            yield REGISTRAR + name, content


def has_desk(archived: Mapping[str, bytes]) -> bool:
    """Return whether an archive has any of the desk's files."""
    return any(name.startswith((DESK, REGISTRAR)) for name in archived)


def files_to_restore(
    archived: Mapping[str, bytes], folder: Path, *, with_registrar: bool
) -> dict[Path, bytes]:
    """Return the desk's files by their paths under `folder`.

    Raises LocalError if one would replace a different file.
    """
    files = {
        folder / PurePosixPath(name).relative_to(DESK): content
        for name, content in archived.items()
        if name.startswith(DESK) and _is_listed(name.removeprefix(DESK))
    }
    for name in _REGISTRAR_FILES if with_registrar else ():
        with suppress(KeyError):
            files[folder / REGISTRAR / name] = archived[REGISTRAR + name]
    for path, content in files.items():
        if path.exists() and read_file(path, limit=MAX_FILE_BYTES) != content:
            raise LocalError(f"{path} exists and differs from the backup; name an empty folder")
    return files


def write_desk(files: Mapping[Path, bytes], folder: Path) -> None:
    """Write the result of `files_to_restore`. It is safe to repeat. Raises LocalError."""
    for directory in (folder, *(path.parent for path in files)):
        with file_errors(f"{directory} cannot be made"):
            directory.mkdir(PRIVATE_FOLDER, exist_ok=True)
    for path, content in files.items():
        write_file(path, content)
