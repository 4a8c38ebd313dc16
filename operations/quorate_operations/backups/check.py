"""Checking a folder of scheduled backups, without the cluster."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

from quorate_client import LocalError
from quorate_client.validation import format_duration
from quorate_common import age
from quorate_office.checks.continuous.backup_status import max_age
from quorate_operations.backups.archive import Archive, read_archive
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
    backups = [] if isinstance(folder, Path) and not folder.exists() else backups_in(folder)
    if not backups:
        return CheckReport((), [f"{folder} has no backup; start `quorate backups run`"])
    backups = backups[:1] if latest_only else backups
    schedule = load_schedule(backups[0].path.parent)[0] if isinstance(folder, Path) else Schedule()
    problems = list(_age_problems(backups[0], now, limit or max_age(schedule.every)))
    newest = None
    for each in backups:
        try:
            archive = _verify(folder, each, identity)
        except LocalError as error:
            exists = each.path.exists() if isinstance(folder, Path) else folder.has(each)
            if exists:  # or else it was pruned meanwhile
                problems.append(str(error))
        else:
            newest = archive if each == backups[0] else newest
    return CheckReport(backups, problems, newest)


def _age_problems(newest: StoredBackup, now: datetime, limit: timedelta) -> Iterator[str]:
    if newest.is_from_future():
        yield f"{newest.path} is dated in the future; check this machine's clock"
    elif now - newest.made > limit:
        yield (
            f"the last backup is {format_duration(now - newest.made)} old, and may be"
            f" {format_duration(limit)}; see that `quorate backups run` runs, and read its log"
        )


def _verify(folder: Source, backup: StoredBackup, identity: age.Identity | None) -> Archive | None:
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
