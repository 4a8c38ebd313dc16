"""Keeping the off-site target up to date.

A regular backup is one from the local folder. An interim backup is made only for the target. A
plain election is one that is not sealed: two backups of it while it is open could reveal a vote.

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
from quorate_office.checks.backup_status import max_age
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
"""The time between interim backups.

If one is missed and the next takes a minute to upload, the off-site copy is five minutes old.
"""
ABANDONED = timedelta(minutes=10)
"""Another scheduler's unfinished upload is deleted once it is this much older than the newest."""

_Files = dict[str, int]
"""The sizes of the target's files, by name."""


@dataclass(frozen=True, slots=True)
class ClusterView:
    """What a round needs to know of the cluster."""

    own_ids: tuple[str, ...]
    """The cluster's id, and then its ids from before a recovery."""
    restored_from: tuple[str, ...] = ()
    """The ids of the clusters from whose backups this one descends."""
    forgotten: int = 0
    """The cluster's forgetting counter (see `StoredBackup.forgotten`)."""
    voting_seen: datetime | None = None
    """When voting was last seen open."""
    is_backup_failing: bool = False
    """Whether the last attempt at a local backup failed."""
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
    """Makes an interim backup, and returns it with its content."""
    desk: Callable[[], bytes] | None = None
    """Packs the desk's files, if other servers' backups may lack them."""


class Copier:
    """Copies the backups of `folder`, for the scheduler with the id `name`."""

    def __init__(self, target: Target, folder: Path, schedule: Schedule, name: str) -> None:
        self._rclone = Rclone(target, folder / STATE, makes_parents=False)
        self._folder = folder
        self._schedule = schedule
        self._name = name
        self._damaged: StoredBackup | None = None  # the last local backup that failed its checksum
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
        interrupted_uploads = [
            part for part in listing.parts if self._is_own_part(part) and part.is_of(view.own_ids)
        ]
        await self._delete(files, interrupted_uploads)
        await self._give_way_to_predecessor(files, view)

        if regular := self._next_regular(view):
            content = await self._read(regular)
            added = await self._add(files, view, regular, content)
        if self._needs_interim(view):
            interim, content = await sources.interim()
            added = await self._add(files, view, interim, content)

        try:
            if sources.desk is not None:
                await self._add_desk(files, sources.desk)
        except Exception:  # the former copy of an open election must go all the same
            await self._delete(files, self._unneeded(Listing(files), view))
            raise
        deleted = await self._delete(files, self._unneeded(Listing(files), view))
        if added is None:
            return None
        return CopyMade(added, self._rclone.target, deleted)

    def _next_regular(self, view: ClusterView) -> StoredBackup | None:
        """Return the newest local backup, if it is usable and newer than the target's."""
        local = _newest(self._local_backups(), view)
        if local is None or local == self._damaged:
            return None
        if self.newest is None or _rank(local) > _rank(self.newest):
            return local
        return None

    def _needs_interim(self, view: ClusterView) -> bool:
        """Return whether an interim backup is due (rule 3)."""
        newest = self.newest
        now = datetime.now(UTC)
        lacks_regular = view.is_backup_failing or self._is_newest_local_damaged(view)
        if newest is None:
            return lacks_regular
        age = now - newest.made
        is_regular_due = view.forgotten > newest.forgotten or age >= self._schedule.every
        if lacks_regular and is_regular_due:
            return True
        lacks_ballots = view.voting_seen is not None and newest.made <= view.voting_seen
        return lacks_ballots and age >= INTERIM

    def _is_newest_local_damaged(self, view: ClusterView) -> bool:
        return self._damaged is not None and self._damaged == _newest(self._local_backups(), view)

    def _local_backups(self) -> list[StoredBackup]:
        return list_backups(self._folder) if self._folder.is_dir() else []

    async def _read(self, backup: StoredBackup) -> bytes:
        """Return a local backup's content. If it is damaged, remember that and raise LocalError."""
        with file_errors(f"{backup.path} cannot be read"):
            content = await asyncio.to_thread(backup.path.read_bytes)
        if not backup.matches(content):
            self._damaged = backup
            raise LocalError(f"{backup.path} is damaged; check the disk, and delete the file")
        return content

    async def _add(
        self, files: _Files, view: ClusterView, backup: StoredBackup, content: bytes
    ) -> StoredBackup:
        """Upload a backup, and enter it in `files` and `newest`."""
        await upload(self._rclone, backup.path.name, content, self._name)
        files[backup.path.name] = len(content)
        self.newest = _newest(Listing(files).backups, view)
        # `_newest` overlooks the new backup only if it is dated in the future.
        if self.newest is None or _rank(self.newest) < _rank(backup):
            raise LocalError(f"{backup.path.name} is dated in the future; check the clock")
        return backup

    async def _add_desk(self, files: _Files, pack: Callable[[], bytes]) -> None:
        """Add the desk's files under the newest backup's name, unless they are as new as that."""
        newest = self.newest
        if newest is None:
            return
        desks = Listing(files).desks
        if any(desk.cluster == newest.cluster and desk.made >= newest.made for desk in desks):
            return
        content = await asyncio.to_thread(pack)
        checksum = hashlib.sha256(content).hexdigest()[: len(newest.checksum)]
        # The desk's files hold no ballots, so their name never says "-open".
        name = newest.path.name.replace(newest.checksum, checksum).replace("-open", "")
        await upload(self._rclone, DESK_PREFIX + name, content, self._name)
        files[DESK_PREFIX + name] = len(content)

    async def _give_way_to_predecessor(self, files: _Files, view: ClusterView) -> None:
        """If rule 4 applies, delete our copies of an open election, and raise LocalError."""
        local = _newest(self._local_backups(), view)
        listing = Listing(files)
        if local is None or not local.plain_election_open:
            return
        first_backup_time = self._first_backup_time(listing, view)
        recently = max(first_backup_time, datetime.now(UTC) - max_age(INTERIM))
        open_backups = [backup for backup in listing.backups if backup.plain_election_open]
        theirs = _of_clusters(open_backups, view.restored_from)
        if any(backup.made > recently for backup in theirs):
            await self._delete(files, _of_clusters(open_backups, view.own_ids))
            raise LocalError(
                f"{self._rclone.target}: the cluster that this one was restored from still copies"
                " its open election there; stop it, or run a trial without the off-site setting"
            )

    def _first_backup_time(self, listing: Listing, view: ClusterView) -> datetime:
        """Return the time of this cluster's first backup that still exists."""
        ours = _of_clusters([*self._local_backups(), *listing.backups], view.own_ids)
        return min((backup.made for backup in ours), default=datetime.now(UTC))

    def _unneeded(self, listing: Listing, view: ClusterView) -> Iterator[StoredBackup]:
        """Yield the backups, desk's files and unfinished uploads that are to be deleted."""
        newest = self.newest
        if newest is None:
            return
        ours = self._files_to_manage(listing, view, newest.made)
        keep = self._schedule.keep
        yield from expired_off_site(ours.intersection(listing.backups), newest, keep)

        desks = [desk for desk in listing.desks if desk in ours]
        for desk in desks:
            is_newest = desk == desks[0]
            if not is_newest or newest.made - desk.made > keep:
                yield desk
        for part in listing.parts:
            if part in ours and newest.made - part.made > ABANDONED:
                yield part

    def _files_to_manage(
        self, listing: Listing, view: ClusterView, now: datetime
    ) -> set[StoredBackup]:
        """Return the files that this cluster may prune: its own, and those it has inherited."""
        files = (*listing.backups, *listing.desks, *listing.parts)
        former = _of_clusters(files, view.restored_from)
        since = self._first_backup_time(listing, view)
        is_settled = view.is_restore_settled
        ours = set(_of_clusters(files, view.own_ids))
        ours.update(inherited(former, since, now, self._schedule, is_settled=is_settled))
        if is_settled:
            ours.update(_left_open(former, now))
        return ours

    def _is_own_part(self, part: StoredBackup) -> bool:
        """Return whether this scheduler began an unfinished upload."""
        return any(part.path.name.endswith(f".{self._name}{suffix}") for suffix in PART_SUFFIXES)

    async def _delete(self, files: _Files, unneeded: Iterable[StoredBackup]) -> int:
        """Delete files at the target and from `files`, and return their number."""
        names = {file.path.name for file in unneeded}
        await self._rclone.delete(*names)
        for name in names:
            del files[name]
        return len(names)


def _of_clusters(backups: Iterable[StoredBackup], ids: Sequence[str]) -> list[StoredBackup]:
    return [backup for backup in backups if backup.is_of(ids)]


def _left_open(former: Sequence[StoredBackup], now: datetime) -> list[StoredBackup]:
    """Return the copies of open elections by former clusters that have stopped copying (rule 5)."""
    copying = {file.cluster for file in former if now - file.made <= max_age(INTERIM)}
    return [file for file in former if file.plain_election_open and file.cluster not in copying]


def _newest(backups: Sequence[StoredBackup], view: ClusterView) -> StoredBackup | None:
    """Return the newest backup under the cluster's present id, ignoring those from the future."""
    ours = _of_clusters(backups, view.own_ids[:1])
    plausible = [backup for backup in ours if not backup.is_from_future()]
    return max(plausible, key=_rank, default=None)


def _rank(backup: StoredBackup) -> tuple[int, datetime, bool, str]:
    """Order one cluster's backups. The forgetting counter comes first, since clocks differ."""
    return backup.forgotten, backup.made, not backup.is_interim, backup.checksum
