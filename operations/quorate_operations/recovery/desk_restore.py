"""Restores a desk's folder from a backup, while its cluster still runs.

A backup can hold a desk in two ways. It has the desk's files if it was made with its folder.
And if the desk is shared, the cluster's state has its data, encrypted.
"""

from dataclasses import dataclass
from pathlib import Path

from quorate_client import LocalError
from quorate_common.age import Identity
from quorate_operations.backups.desk import files_to_restore, has_desk_folder, write_desk
from quorate_operations.backups.source import Source, open_backup, with_desk
from quorate_operations.recovery.summary import summarize_backup

OFFICE_LOCKED = (
    "the backup has a shared desk's data, but no key that was given opens it: that needs the"
    " backup.key of that time, or a file from `quorate desk share` for `quorate desk join`"
)


@dataclass(frozen=True, slots=True)
class RestoredDesk:
    """The backup that had the desk, and the files that were written from it."""

    backup: Path
    files: tuple[Path, ...]


def restore_desk(backups: Source, identity: Identity, folder: Path) -> RestoredDesk:
    """Write the desk's files and the registrar's key into `folder`.

    Raises LocalError, before writing anything, if the backups have no desk that `identity` opens.
    """
    newest = open_backup(backups, identity)
    recovery_key = b""
    has_shared_office = False
    if not has_desk_folder(newest.files):
        state = summarize_backup(newest.backup)
        recovery_key = state.recovery_key
        has_shared_office = bool(state.office_revision)

    archive = with_desk(newest, backups, identity, recovery_key)
    if archive is None and has_shared_office:
        raise LocalError(f"{backups}: {OFFICE_LOCKED}")
    if archive is None:
        raise LocalError(f"{backups}: the backup has no desk; it was made without --desk-folder")

    files = files_to_restore(archive.files, folder, with_registrar=True)
    write_desk(files, folder)
    return RestoredDesk(archive.backup.path, tuple(files))
