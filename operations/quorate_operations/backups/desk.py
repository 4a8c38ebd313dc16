"""The desk's folder and the registrar's key in scheduled backups.

`quorate_office.folder_backup` decides what a backup has of the folder.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path, PurePosixPath

from quorate_client import LocalError, Profile
from quorate_client.files.io import read_file, write_file
from quorate_client.keys import FORMER_REGISTRAR_KEY
from quorate_client.profile import FORMER_CAS
from quorate_common import age
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_office.folder_backup import backup_files, is_backed_up, store_in_the_way
from quorate_office.sharing import KEY_FILE, recover_handover
from quorate_operations.cluster_folder import PROFILE, WEB_SETTINGS, file_errors, to_toml

DESK = "desk/"
REGISTRAR = "registrar/"
"""The folders in an archive."""
SITE_SETTINGS = f"site/{WEB_SETTINGS}"
"""The voting site's settings in an archive. Mailed links depend on its address."""
_REGISTRAR_FILES = (
    PROFILE,
    "ca.pem",
    FORMER_CAS,
    "registrar.pem",
    "registrar.key",
    FORMER_REGISTRAR_KEY,
)


def desk_files(folder: Path) -> Iterator[tuple[str, bytes]]:
    """Yield a desk's files, each with its name in the archive. Raises LocalError."""
    with file_errors(f"the desk's folder {folder} cannot be read"):
        next(folder.iterdir(), None)  # `glob` would hide an error
        for name, content in backup_files(folder):
            yield DESK + name, content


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


def has_desk_folder(archived: Mapping[str, bytes]) -> bool:
    """Return whether an archive has files from a desk's folder."""
    return any(name.startswith(DESK) for name in archived)


def office_files(recovery_key: bytes, identity: age.Identity | None) -> dict[str, bytes]:
    """Return a desk's folder that fills itself from the cluster, if `identity` opens the key."""
    with suppress(LocalError):
        if recovery_key and identity is not None:
            return {DESK + KEY_FILE: recover_handover(recovery_key, [identity])}
    return {}


def files_to_restore(
    archived: Mapping[str, bytes], folder: Path, *, with_registrar: bool
) -> dict[Path, bytes]:
    """Return the desk's files by their paths under `folder`.

    Raises LocalError if one would replace a different file.
    """
    files = {
        folder / PurePosixPath(name).relative_to(DESK): content
        for name, content in archived.items()
        if name.startswith(DESK) and is_backed_up(name.removeprefix(DESK))
    }
    other = store_in_the_way(folder, files)
    for name in _REGISTRAR_FILES if with_registrar else ():
        with suppress(KeyError):
            files[folder / REGISTRAR / name] = archived[REGISTRAR + name]
    if path := next((path for path in files if _differs(path, files[path])), other):
        raise LocalError(f"{path} exists and differs from the backup; name an empty folder")
    return files


def _differs(path: Path, content: bytes) -> bool:
    if not path.exists():
        return False
    return path.stat().st_size != len(content) or read_file(path, limit=len(content)) != content


def write_desk(files: Mapping[Path, bytes], folder: Path) -> None:
    """Write the result of `files_to_restore`. It is safe to repeat. Raises LocalError."""
    for directory in (folder, *(path.parent for path in files)):
        with file_errors(f"{directory} cannot be made"):
            directory.mkdir(PRIVATE_FOLDER, exist_ok=True)
    for path, content in files.items():
        write_file(path, content)
