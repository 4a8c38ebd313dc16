"""The age of the last scheduled backup, as the nodes report it to officers."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from typing import Self

from quorate_proto.v1.cluster_pb2 import DiskSpace, NodeStatus

GRACE = timedelta(minutes=1)


def max_age(interval: timedelta) -> timedelta:
    """Return the age from which the last backup is old: one may be missed, but not two.

    The alert in deploy/prometheus and deploy/compose/backup-recent have the same formula.
    """
    return 2 * interval + GRACE


@dataclass(frozen=True, slots=True)
class OffSiteStatus:
    """The newest backup that was verified on another machine. `last` is None if there is none.

    `problem` says why the last attempt to copy one failed. It is empty if that worked.
    """

    last: datetime | None = None
    interval: timedelta = timedelta()
    age: timedelta = timedelta()
    problem: str = ""
    copier: str = ""
    """The name of the scheduler that copies, while that works."""

    @classmethod
    def of(cls, node: NodeStatus) -> Self | None:
        """Return what a node was told, or None if no off-site target is set up."""
        if not node.last_backup.HasField("off_site"):
            return None
        copy = node.last_backup.off_site
        if not copy.HasField("time"):
            return cls(problem=copy.problem)
        last = copy.time.ToDatetime(UTC)
        age = node.clock.ToDatetime(UTC) - last
        return cls(last, copy.interval.ToTimedelta(), age, copy.problem, copy.copier)

    @property
    def is_overdue(self) -> bool:
        """Whether backups were copied there, and the newest is old."""
        return self.age > max_age(self.interval)

    @property
    def is_current(self) -> bool:
        """Whether a recent backup is there, and copying works."""
        return self.last is not None and not self.problem and not self.is_overdue


@dataclass(frozen=True, slots=True)
class BackupStatus:
    """When the last verified backup was made. `last` is None if no node knows of one."""

    last: datetime | None = None
    interval: timedelta = timedelta()
    age: timedelta = timedelta()
    off_site: OffSiteStatus | None = None
    problem: str = ""
    """Why a scheduler's last backup failed. It is empty if none did."""
    disk: DiskSpace | None = None
    """The fullest of the disks that backups are written to."""

    @classmethod
    def of(cls, nodes: Iterable[NodeStatus]) -> Self:
        """Return the most recent of the nodes' reports, each by that node's own clock."""
        told = [node for node in nodes if node.HasField("last_backup")]
        if not told:
            return cls()
        backups = (
            cls(
                node.last_backup.time.ToDatetime(UTC),
                node.last_backup.interval.ToTimedelta(),
                node.clock.ToDatetime(UTC) - node.last_backup.time.ToDatetime(UTC),
            )
            for node in told
            if node.last_backup.HasField("time")
        )
        latest = min(told, key=lambda it: it.clock.seconds - it.last_backup.report_time.seconds)
        report = latest.last_backup
        return replace(
            min(backups, key=lambda backup: backup.age, default=cls()),
            off_site=OffSiteStatus.of(latest),
            problem=report.problem,
            disk=report.disk if report.HasField("disk") else None,
        )

    @property
    def is_overdue(self) -> bool:
        """Whether backups were scheduled, and have stopped."""
        return self.age > max_age(self.interval)
