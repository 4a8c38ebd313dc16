"""The desk's folder in backups.

`quorate_office.folder_backup` decides what a backup has of the folder.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path, PurePosixPath

from quorate_client import LocalError
from quorate_client.backups.cluster_files import REGISTRAR, REGISTRAR_FILES
from quorate_client.files.io import read_file, write_file
from quorate_common import age
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_office.folder_backup import backup_files, is_backed_up, store_in_the_way
from quorate_office.roll.credentials import is_officers_folder
from quorate_office.sharing import KEY_FILE, recover_handover
from quorate_operations.cluster_folder import file_errors

DESK = "desk/"
"""The desk's folder in an archive."""


def desk_files(folder: Path) -> Iterator[tuple[str, bytes]]:
    """Yield a desk's files, each with its name in the archive. Raises LocalError."""
    with file_errors(f"the desk's folder {folder} cannot be read"):
        next(folder.iterdir(), None)  # `glob` would hide an error
        for name, content in backup_files(folder):
            yield DESK + name, content


def has_desk_folder(archived: Mapping[str, bytes]) -> bool:
    """Return whether an archive has files from a desk's folder."""
    return any(name.startswith(DESK) for name in archived)


def find_desk_folder(cluster: Path | None) -> Path | None:
    """Return the officer's folder that belongs in a backup: this one, or the one around `cluster`.

    Other commands take the current folder for the officer's too.
    """
    candidates = [Path()] if cluster is None else [Path(), cluster.absolute().parent]
    for folder in candidates:
        with suppress(PermissionError):  # as in root's home, while root acts as the backups' user
            if is_officers_folder(folder):
                return folder
    return None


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
        for name in REGISTRAR_FILES:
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
