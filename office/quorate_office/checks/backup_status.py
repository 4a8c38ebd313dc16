"""The age of the last scheduled backup, and of its off-site copy.

A backup scheduler reports each attempt to the nodes. They pass its last report on to officers, as
part of their status. Ages are measured by the reporting node's clock, not by this machine's.
"""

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
        """Return the report that a node has, or None if no off-site target is set up."""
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
        """Return the newest backup that any node knows, with the details of the newest report."""
        informed = [node for node in nodes if node.HasField("last_backup")]
        if not informed:
            return cls()
        backups = [cls._known_to(node) for node in informed if node.last_backup.HasField("time")]
        newest_backup = min(backups, key=lambda backup: backup.age, default=cls())
        best_informed = min(informed, key=_report_age_s)
        report = best_informed.last_backup
        return replace(
            newest_backup,
            off_site=OffSiteStatus.of(best_informed),
            problem=report.problem,
            disk=report.disk if report.HasField("disk") else None,
        )

    @classmethod
    def _known_to(cls, node: NodeStatus) -> Self:
        last = node.last_backup.time.ToDatetime(UTC)
        age = node.clock.ToDatetime(UTC) - last
        return cls(last, node.last_backup.interval.ToTimedelta(), age)

    @property
    def is_overdue(self) -> bool:
        """Whether backups were scheduled, and have stopped."""
        return self.age > max_age(self.interval)


def _report_age_s(node: NodeStatus) -> int:
    return node.clock.seconds - node.last_backup.report_time.seconds
