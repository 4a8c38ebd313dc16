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

# The folders in an archive.
DESK = "desk/"
REGISTRAR = "registrar/"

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
        "nodes": _node_entries(profile),
        "officers": {"registrar": {"certificate": "registrar.pem", "key": "registrar.key"}},
    }
    former_key = registrar.key.with_name(FORMER_REGISTRAR_KEY)
    contents = {
        PROFILE: to_toml(table),
        "ca.pem": profile.ca,
        FORMER_CAS: profile.former_cas,
        "registrar.pem": read_file(registrar.certificate),
        "registrar.key": read_file(registrar.key),
        FORMER_REGISTRAR_KEY: read_file(former_key) if former_key.exists() else b"",
    }
    for name in _REGISTRAR_FILES:
        if contents[name]:
            yield REGISTRAR + name, contents[name]


def _node_entries(profile: Profile) -> list[dict[str, str]]:
    """Return the nodes' addresses as `cluster.toml` lists them."""
    entries = []
    for node in profile.nodes:
        entry = {"name": node.name, "client": node.client}
        if node.officer:
            entry["officer"] = node.officer
        entries.append(entry)
    return entries


def has_desk(archived: Mapping[str, bytes]) -> bool:
    """Return whether an archive has files from a desk's folder, or the registrar's key."""
    return any(name.startswith((DESK, REGISTRAR)) for name in archived)


def has_desk_folder(archived: Mapping[str, bytes]) -> bool:
    """Return whether an archive has files from a desk's folder."""
    return any(name.startswith(DESK) for name in archived)


def office_files(recovery_key: bytes, identity: age.Identity | None) -> dict[str, bytes]:
    """Return the one file from which a desk's folder can refill itself from the cluster.

    `recovery_key` is the office's key, encrypted to the backups' key. The result is empty if there
    is none, or if `identity` does not open it.
    """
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
    other_store = store_in_the_way(folder, files)
    if with_registrar:
        for name in _REGISTRAR_FILES:
            if REGISTRAR + name in archived:
                files[folder / REGISTRAR / name] = archived[REGISTRAR + name]
    differing = (path for path, content in files.items() if _differs(path, content))
    conflict = next(differing, other_store)
    if conflict is not None:
        raise LocalError(f"{conflict} exists and differs from the backup; name an empty folder")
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
