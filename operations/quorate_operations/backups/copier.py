"""Keeping the off-site target up to date.

Rule 1: each round lists the target, adds what is newer than its newest backup, and prunes. It needs
no memory of earlier rounds, so a target that was down catches up in one.
Rule 2: pruning keeps the cluster's newest backup there, whoever made it. Schedulers that copy at
the same time therefore agree on what stays.
Rule 3: while voting is open, and once after it, an interim backup is added every INTERIM. It is
made in memory, and never enters the local folder. One also stands in for a local backup that fails.
Rule 4: while the cluster that this one was restored from still copies an open plain election, this
one keeps no copy of an open election beside it.
Rule 5: a restore that officers have dealt with is no trial. The former cluster's copy of an open
plain election then goes as soon as that cluster has stopped copying.
"""

import asyncio
import hashlib
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

from quorate_client import LocalError
from quorate_office.checks.continuous.backup_status import max_age
from quorate_operations.backups.folder import StoredBackup, list_backups
from quorate_operations.backups.off_site import (
    DESK_PREFIX,
    PART_SUFFIXES,
    STATE,
    Listing,
    prepare_folder,
    upload,
)
from quorate_operations.backups.pruning import expired_off_site, inherited
from quorate_operations.backups.rclone import Rclone
from quorate_operations.backups.schedule import Schedule
from quorate_operations.backups.target import Target
from quorate_operations.cluster_folder import file_errors

INTERIM = timedelta(minutes=2)
"""With one missed, and a minute for the upload, the copy is five minutes old."""
ABANDONED = timedelta(minutes=10)
"""Another scheduler's unfinished upload is deleted once it is this much older than the newest."""

_Files = dict[str, int]
"""The sizes of the target's files, by name."""


@dataclass(frozen=True, slots=True)
class ClusterView:
    """What a round needs to know of the cluster."""

    own_ids: tuple[str, ...]
    """Its id, and then those from before a recovery."""
    restored_from: tuple[str, ...] = ()
    forgotten: int = 0
    voting_seen: datetime | None = None
    """When voting was last seen open."""
    is_backup_failing: bool = False
    is_restore_settled: bool = False
    """Whether officers have dealt with the restore that made this cluster."""


@dataclass(frozen=True, slots=True)
class CopyMade:
    """A backup that was verified at the target, and the number of files that it replaced."""

    backup: StoredBackup
    target: Target
    deleted: int


@dataclass(frozen=True, slots=True)
class Sources:
    """How a copier gets what the local folder lacks."""

    interim: Callable[[], Awaitable[tuple[StoredBackup, bytes]]]
    desk: Callable[[], bytes] | None = None
    """Packs the desk's files, if other servers' backups may lack them."""


class Copier:
    """Copies the backups of `folder`, for the scheduler with the id `name`."""

    def __init__(self, target: Target, folder: Path, schedule: Schedule, name: str) -> None:
        self._rclone = Rclone(target, folder / STATE)
        self._folder = folder
        self._schedule = schedule
        self._name = name
        self._damaged: StoredBackup | None = None
        self.newest: StoredBackup | None = None
        """The cluster's newest backup at the target, as of the last round."""

    def is_due(self, view: ClusterView) -> bool:
        """Return whether a round would add a backup. Raises LocalError."""
        return self._next_regular(view) is not None or self._needs_interim(view)

    async def run_round(self, view: ClusterView, sources: Sources) -> CopyMade | None:
        """Apply rule 1. Return the last backup that was added, if any. Raises QuorateError."""
        listing = await prepare_folder(self._rclone)
        added = None
        files = dict(listing.sizes)  # each step keeps it current, since another list costs a login
        self.newest = _newest(listing.backups, view)
        torn = [each for each in listing.parts if self._is_own_part(each)]
        await self._delete(files, (each for each in torn if each.is_of(view.own_ids)))
        await self._give_way(files, view)
        if regular := self._next_regular(view):
            added = await self._add(files, view, regular, await self._read(regular))
        if self._needs_interim(view):
            added = await self._add(files, view, *await sources.interim())
        try:
            if sources.desk is not None:
                await self._add_desk(files, sources.desk)
        except Exception:  # the former copy of an open election must go all the same
            await self._delete(files, self._unneeded(Listing(files), view))
            raise
        deleted = await self._delete(files, self._unneeded(Listing(files), view))
        return CopyMade(added, self._rclone.target, deleted) if added else None

    def _next_regular(self, view: ClusterView) -> StoredBackup | None:
        local = _newest(self._local(), view)
        if local is None or local == self._damaged:
            return None
        return local if self.newest is None or _rank(local) > _rank(self.newest) else None

    def _needs_interim(self, view: ClusterView) -> bool:
        """Apply rule 3."""
        newest = self.newest
        now = datetime.now(UTC)
        stands_in = view.is_backup_failing or (
            self._damaged is not None and self._damaged == _newest(self._local(), view)
        )
        if newest is None:
            return stands_in
        if stands_in and (
            view.forgotten > newest.forgotten or now - newest.made >= self._schedule.every
        ):
            return True
        lacks_ballots = view.voting_seen is not None and newest.made <= view.voting_seen
        return lacks_ballots and now - newest.made >= INTERIM

    def _local(self) -> list[StoredBackup]:
        return list_backups(self._folder) if self._folder.is_dir() else []

    async def _read(self, backup: StoredBackup) -> bytes:
        with file_errors(f"{backup.path} cannot be read"):
            content = await asyncio.to_thread(backup.path.read_bytes)
        if not backup.matches(content):
            self._damaged = backup
            raise LocalError(f"{backup.path} is damaged; check the disk, and delete the file")
        return content

    async def _add(
        self, files: _Files, view: ClusterView, backup: StoredBackup, content: bytes
    ) -> StoredBackup:
        await upload(self._rclone, backup.path.name, content, self._name)
        files[backup.path.name] = len(content)
        self.newest = _newest(Listing(files).backups, view)
        if self.newest is None or _rank(self.newest) < _rank(backup):
            raise LocalError(f"{backup.path.name} is dated in the future; check the clock")
        return backup

    async def _add_desk(self, files: _Files, pack: Callable[[], bytes]) -> None:
        """Add the desk's files under the newest backup's name, unless they are as new as that."""
        newest = self.newest
        if newest is None or any(
            it.cluster == newest.cluster and it.made >= newest.made for it in Listing(files).desks
        ):
            return
        content = await asyncio.to_thread(pack)
        checksum = hashlib.sha256(content).hexdigest()[: len(newest.checksum)]
        name = newest.path.name.replace(newest.checksum, checksum).replace("-open", "")
        await upload(self._rclone, DESK_PREFIX + name, content, self._name)
        files[DESK_PREFIX + name] = len(content)

    async def _give_way(self, files: _Files, view: ClusterView) -> None:
        """Apply rule 4. Raises LocalError if it applies."""
        local = _newest(self._local(), view)
        listing = Listing(files)
        if local is None or not local.plain_election_open:
            return
        recent = max(self._since(listing, view), datetime.now(UTC) - max_age(INTERIM))
        theirs = (each for each in listing.backups if each.is_of(view.restored_from))
        if any(each.plain_election_open and each.made > recent for each in theirs):
            own = (each for each in listing.backups if each.is_of(view.own_ids))
            await self._delete(files, (each for each in own if each.plain_election_open))
            raise LocalError(
                f"{self._rclone.target}: the cluster that this one was restored from still copies"
                " its open election there; stop it, or run a trial without the off-site setting"
            )

    def _since(self, listing: Listing, view: ClusterView) -> datetime:
        """Return the time of this cluster's first backup that still exists."""
        known = (*self._local(), *listing.backups)
        return min((it.made for it in known if it.is_of(view.own_ids)), default=datetime.now(UTC))

    def _unneeded(self, listing: Listing, view: ClusterView) -> Iterator[StoredBackup]:
        if (newest := self.newest) is None:
            return
        files = (*listing.backups, *listing.desks, *listing.parts)
        former = [each for each in files if each.is_of(view.restored_from)]
        since = self._since(listing, view)
        is_settled = view.is_restore_settled
        ours = {
            *(each for each in files if each.is_of(view.own_ids)),
            *inherited(former, since, newest.made, self._schedule, is_settled=is_settled),
            *(_left_open(former, newest.made) if is_settled else ()),
        }
        keep = self._schedule.keep
        yield from expired_off_site(ours.intersection(listing.backups), newest, keep)
        desks = [each for each in listing.desks if each in ours]
        yield from (it for it in desks if it != desks[0] or newest.made - it.made > keep)
        yield from (it for it in listing.parts if it in ours and newest.made - it.made > ABANDONED)

    def _is_own_part(self, part: StoredBackup) -> bool:
        return part.path.name.endswith(tuple(f".{self._name}{it}" for it in PART_SUFFIXES))

    async def _delete(self, files: _Files, unneeded: Iterable[StoredBackup]) -> int:
        names = {each.path.name for each in unneeded}
        await self._rclone.delete(*names)
        for name in names:
            del files[name]
        return len(names)


def _left_open(former: Sequence[StoredBackup], now: datetime) -> list[StoredBackup]:
    """Apply rule 5 to the files of the clusters that this one was restored from."""
    copying = {each.cluster for each in former if now - each.made <= max_age(INTERIM)}
    return [each for each in former if each.plain_election_open and each.cluster not in copying]


def _newest(backups: Sequence[StoredBackup], view: ClusterView) -> StoredBackup | None:
    current = [it for it in backups if it.is_of(view.own_ids[:1]) and not it.is_from_future()]
    return max(current, key=_rank, default=None)


def _rank(backup: StoredBackup) -> tuple[int, datetime, bool, str]:
    """Order one cluster's backups. The counter comes first, since servers' clocks differ."""
    return backup.forgotten, backup.made, not backup.is_interim, backup.checksum
