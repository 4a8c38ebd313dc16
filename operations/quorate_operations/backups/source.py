"""Opening the backup that an operator names: a plain file, a scheduled one, or their folder."""

from dataclasses import replace
from pathlib import Path

from quorate_client import LocalError
from quorate_client.files.backup import read_backup
from quorate_common import age
from quorate_operations.backups.archive import Archive, is_encrypted, read_archive
from quorate_operations.backups.desk import DESK, has_desk, has_desk_folder, office_files
from quorate_operations.backups.folder import find_backups
from quorate_operations.cluster_folder import BACKUP_KEY


def open_backup(source: Path, identity: age.Identity | None) -> Archive:
    """Read and verify a backup, or the newest one in a folder. Raises LocalError.

    A folder with backups of unrelated clusters is refused: its newest may be that of an empty
    cluster that was started after the loss. So is one whose dates do not tell which is the newest.
    """
    stored = find_backups(source) if source.is_dir() else []
    if source.is_dir() and not stored:
        raise LocalError(f"{source} has no scheduled backup; name another folder, or one file")
    if stored and stored[-1].is_from_future() and not stored[0].is_from_future():
        raise LocalError(
            f"{stored[-1].path} is dated in the future, so the newest backup is unknown; correct"
            " this machine's clock, or choose a file with `quorate backups list` and name that"
        )
    file = stored[0].path if stored else source
    if not stored and not is_encrypted(file):
        return Archive(read_backup(file))
    if identity is None:
        raise LocalError(f"{file} is encrypted; name the cluster's {BACKUP_KEY} with --key")
    if len({each.cluster for each in stored}) <= 1:
        return read_archive(file, identity)
    advice = (
        f"{source} has backups of several clusters; choose a file with `quorate backups list`, and"
        " name that"
    )
    try:
        archive = read_archive(file, identity)
    except LocalError as error:
        raise LocalError(f"{error}. {advice}") from None
    if not all(each.is_of(archive.cluster_ids) for each in stored):
        raise LocalError(advice)
    return archive


def with_desk(
    archive: Archive, source: Path, identity: age.Identity | None, recovery_key: bytes
) -> Archive | None:
    """Return `archive`, which was opened from `source`, with the desk's files, if there are any.

    If it has no desk's folder, the office in its state serves, whose key is `recovery_key`. Other
    files come from another subfolder's newest backup, since not every machine runs a desk. Raises
    LocalError.
    """
    found = _nearest_with_desk(archive, source, identity)
    office = {} if has_desk_folder(archive.files) else office_files(recovery_key, identity)
    if not office:
        return found
    files = (found or archive).files
    others = {name: content for name, content in files.items() if not name.startswith(DESK)}
    return replace(archive, files=others | office)


def _nearest_with_desk(
    archive: Archive, source: Path, identity: age.Identity | None
) -> Archive | None:
    if has_desk(archive.files):
        return archive
    if identity is None or not source.is_dir():
        return None
    seen = {archive.backup.path.parent}
    for each in find_backups(source):
        if each.path.parent not in seen:
            seen.add(each.path.parent)
            if has_desk((other := read_archive(each.path, identity)).files):
                return other
    return None
