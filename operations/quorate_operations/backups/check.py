"""Checking a folder of scheduled backups, without the cluster."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

from quorate_client import LocalError
from quorate_client.backups.archive import Archive, read_archive
from quorate_client.validation import format_duration
from quorate_common import age
from quorate_office.checks.backup_status import max_age
from quorate_operations.backups.folder import StoredBackup
from quorate_operations.backups.receipt_keys import decrypt_key
from quorate_operations.backups.schedule import Schedule, load_schedule
from quorate_operations.backups.source import DamagedError, Source, backups_in, verify


@dataclass(frozen=True, slots=True)
class CheckReport:
    """The backups that were checked, the newest first, and what is wrong."""

    checked: Sequence[StoredBackup]
    problems: Sequence[str]
    newest: Archive | None = None
    """The content of the newest backup, if it was decrypted."""


def check_backups(
    folder: Source,
    identity: age.Identity | None = None,
    *,
    latest_only: bool = False,
    limit: timedelta | None = None,
) -> CheckReport:
    """Check the newest backup's age, and every checksum. With `identity`, also decrypt them.

    The `limit` on the age follows from the folder's schedule by default. Raises LocalError if the
    folder cannot be read.
    """
    now = datetime.now(UTC)
    is_missing = isinstance(folder, Path) and not folder.exists()
    backups = [] if is_missing else backups_in(folder)
    if not backups:
        return CheckReport((), [f"{folder} has no backup; start `quorate backups run`"])
    if latest_only:
        backups = backups[:1]

    newest = backups[0]
    schedule = Schedule()
    if isinstance(folder, Path):
        schedule, _ = load_schedule(newest.path.parent)
    problems = list(_age_problems(newest, now, limit or max_age(schedule.every)))

    newest_archive = None
    for backup in backups:
        try:
            archive = _verify(folder, backup, identity)
        except LocalError as error:
            if _still_exists(folder, backup):  # a scheduler may have pruned it meanwhile
                problems.append(str(error))
            continue
        if backup == newest:
            newest_archive = archive
    return CheckReport(backups, problems, newest_archive)


def _still_exists(folder: Source, backup: StoredBackup) -> bool:
    if isinstance(folder, Path):
        return backup.path.exists()
    return folder.has(backup)


def _age_problems(newest: StoredBackup, now: datetime, limit: timedelta) -> Iterator[str]:
    if newest.is_from_future():
        yield f"{newest.path} is dated in the future; check this machine's clock"
    elif now - newest.made > limit:
        yield (
            f"the last backup is {format_duration(now - newest.made)} old, and may be"
            f" {format_duration(limit)}; see that `quorate backups run` runs, and read its log"
        )


def _verify(folder: Source, backup: StoredBackup, identity: age.Identity | None) -> Archive | None:
    """Check a backup's checksum. With `identity`, decrypt it and its receipt keys as well."""
    try:
        content = verify(folder, backup)
    except DamagedError as error:
        raise LocalError(f"{error}; check the disk, and delete the file") from None
    if identity is None:
        return None
    archive = read_archive(backup.path, identity, content)
    for key in archive.receipt_keys:
        if key.recipient == str(identity.recipient):
            decrypt_key(key, identity, backup.path)
    return archive
