"""Opening the backup that an operator names: a plain file, a scheduled one, or their folder."""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from quorate_client import LocalError
from quorate_client.files.backup import read_backup
from quorate_common import age
from quorate_operations.backups.archive import Archive, is_encrypted, read_archive, unpack_files
from quorate_operations.backups.desk import DESK, has_desk, has_desk_folder, office_files
from quorate_operations.backups.folder import StoredBackup, find_backups
from quorate_operations.backups.off_site import OffSiteFolder
from quorate_operations.cluster_folder import BACKUP_KEY

Source = Path | OffSiteFolder


class DamagedError(LocalError):
    """A backup does not match the checksum in its name."""


def is_file(source: Source) -> bool:
    """Return whether `source` can only be a single file on this machine."""
    return isinstance(source, Path) and not source.is_dir()


def backups_in(source: Source) -> list[StoredBackup]:
    """Return the backups in a folder, the newest first. Raises LocalError."""
    if isinstance(source, Path):
        return find_backups(source)
    return [each for each in source.listing().backups if source.chosen in {"", each.path.name}]


def verify(source: Source, backup: StoredBackup) -> bytes | None:
    """Check a backup's checksum. Return its content if that was downloaded. Raises LocalError."""
    content = None if isinstance(source, Path) else source.download(backup)
    if not (backup.is_intact() if content is None else backup.matches(content)):
        raise DamagedError(f"{backup.path} is damaged")
    return content


def read_stored(source: Source, backup: StoredBackup, identity: age.Identity) -> Archive:
    """Verify and decrypt one of `backups_in(source)`. Raises LocalError."""
    return read_archive(backup.path, identity, verify(source, backup))


def open_backup(source: Source, identity: age.Identity | None) -> Archive:
    """Read and verify a backup, or the newest one in a folder. Raises LocalError.

    A folder with backups of clusters that are unrelated, or ran side by side, is refused: its
    newest may be that of a trial, or of an empty cluster that was started after the loss. So is one
    whose dates do not tell which is the newest.
    """
    if isinstance(source, Path) and not source.is_dir():
        if not is_encrypted(source):
            return Archive(read_backup(source))
        return read_archive(source, _required(identity, source))
    stored = backups_in(source)
    if not stored:
        raise LocalError(f"{source} has no scheduled backup; name another folder, or one file")
    newest = stored[0]
    if stored[-1].is_from_future() and not newest.is_from_future():
        raise LocalError(
            f"{stored[-1].path} is dated in the future, so the newest backup is unknown; correct"
            " this machine's clock, or choose a file with `quorate backups list` and name that"
        )
    own = [each for each in stored if each.cluster == newest.cluster]
    others = [each for each in stored if each.cluster != newest.cluster]
    identity = _required(identity, newest.path)
    try:
        archive = read_stored(source, newest, identity)
    except LocalError as error:
        if isinstance(error, DamagedError) and own[1:]:
            raise LocalError(f"{error}; name the one before it instead: {own[1].path}") from None
        if others:
            raise LocalError(f"{error}. {_several_clusters(source, stored)}") from None
        raise
    if not all(each.is_of(archive.cluster_ids) and each.made <= own[-1].made for each in others):
        raise LocalError(_several_clusters(source, stored))
    return archive


def _required(identity: age.Identity | None, file: Path) -> age.Identity:
    if identity is None:
        raise LocalError(f"{file} is encrypted; name the cluster's {BACKUP_KEY} with --key")
    return identity


def _several_clusters(source: Source, stored: Sequence[StoredBackup]) -> str:
    newest = {each.cluster: str(each.path) for each in reversed(stored)}
    return (
        f"{source} has backups of several clusters; choose a file with `quorate backups list`, and"
        f" name that. The newest of each, the oldest cluster first: {', '.join(newest.values())}"
    )


def with_desk(
    archive: Archive, source: Source, identity: age.Identity | None, recovery_key: bytes
) -> Archive | None:
    """Return `archive`, which was opened from `source`, with the desk's files, if there are any.

    If it has no desk's folder, the office in its state serves, whose key is `recovery_key`. Other
    files come from another subfolder's newest backup, or from the desk's own archive off-site,
    since not every machine runs a desk. Raises LocalError.
    """
    found = _nearest_with_desk(archive, source, identity)
    office = {} if has_desk_folder(archive.files) else office_files(recovery_key, identity)
    if not office:
        return found
    files = (found or archive).files
    others = {name: content for name, content in files.items() if not name.startswith(DESK)}
    return replace(archive, files=others | office)


def _nearest_with_desk(
    archive: Archive, source: Source, identity: age.Identity | None
) -> Archive | None:
    if has_desk(archive.files):
        return archive
    if identity is None or is_file(source):
        return None
    if isinstance(source, OffSiteFolder):
        for each in source.listing().desks:
            if each.is_of(archive.cluster_ids):
                files = unpack_files(each.path, identity, source.download(each))
                return replace(archive, files=files)
        return None
    seen = {archive.backup.path.parent}
    for each in find_backups(source):
        if each.path.parent not in seen:
            seen.add(each.path.parent)
            if has_desk((other := read_archive(each.path, identity)).files):
                return other
    return None
