"""Finds the troubles in what a desk has seen. It is pure. The first page and the mail both use it.

Rule 1. The thresholds are those of `quorate doctor` and deploy/prometheus.
Rule 2. A trouble that cannot be seen has not ended: a dead node's disk may still be full.
Rule 3. A disk must get well above its threshold before its trouble ends.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from enum import StrEnum, auto
from typing import NamedTuple

from quorate_office.checks.continuous.backup_status import BackupStatus
from quorate_office.checks.continuous.clocks import ClockAhead, clock_waits
from quorate_office.checks.continuous.disk_space import FULL_DISK_BYTES, is_low
from quorate_proto.v1.cluster_pb2 import DiskSpace, NodeStatus

CERTIFICATE_WARNING = timedelta(days=30)
CERTIFICATE_ALARM = timedelta(days=3)
"""Automatic renewal begins earlier, so a certificate that gets this far was not renewed."""
SITE_LIFETIME_LEFT = 1 / 6
"""A site's certificate is short-lived, and its proxy renews it with a third of its life left."""
DISK_MARGIN = 1.2


class Kind(StrEnum):
    """The kinds of trouble, the most urgent first. The values are stored."""

    NO_VOTING = auto()
    DESK_DISK = auto()
    NODE_DISK = auto()
    CLOCK_LEAP = auto()
    CLOCK_AHEAD = auto()
    SITE_DOWN = auto()
    NODE_DOWN = auto()
    NODE_NOT_READY = auto()
    MAIL = auto()
    BACKUP_DISK = auto()
    BACKUPS = auto()
    NO_BACKUP = auto()
    OFF_SITE = auto()
    CA_CERTIFICATE = auto()
    NODE_CERTIFICATE = auto()
    DESK_CERTIFICATE = auto()
    SITE_CERTIFICATE = auto()


OF_ONE_DESK = frozenset({Kind.DESK_DISK, Kind.DESK_CERTIFICATE, Kind.MAIL, Kind.SITE_DOWN})
"""Other desks may not see these."""
_OF_ONE_NODE = frozenset({Kind.NODE_DISK, Kind.NODE_NOT_READY, Kind.NODE_CERTIFICATE})
_OF_BACKUPS = frozenset({Kind.BACKUP_DISK, Kind.BACKUPS, Kind.NO_BACKUP, Kind.OFF_SITE})


class Key(NamedTuple):
    """Identifies a trouble. `subject` tells those of one kind apart, such as by a node's name."""

    kind: Kind
    subject: str = ""


@dataclass(frozen=True, slots=True)
class Trouble:
    """One thing that is wrong.

    Attributes:
        key: what it is.
        is_urgent: voting or its data are in danger now.
        time: that of the last backup, or when a certificate expires.
        free_bytes: on a disk.
        reason: another program's explanation, without secrets.
        has_full_disk: a node that does not answer had one when it last did.
    """

    key: Key
    is_urgent: bool = True
    time: datetime | None = None
    free_bytes: int = 0
    reason: str = ""
    has_full_disk: bool = False


class Validity(NamedTuple):
    """A certificate's lifetime."""

    start: datetime
    end: datetime


@dataclass(frozen=True, slots=True, kw_only=True)
class Facts:
    """What a desk has seen. None means that it is not known.

    Attributes:
        now: the desk's time.
        nodes: the members, if a node has answered.
        machine: the name of the desk's machine.
        disk: that of the desk's folder.
        expects_backups: the installation schedules backups, unless its operator has opted out.
        ca_end: when the cluster's newest CA expires.
        desk_end: when the registrar's certificate expires.
        site: the voting site's HTTPS certificate.
        site_problem: why the voting site does not answer.
        mail_problem: why the last attempt to send mail has failed.
    """

    now: datetime
    nodes: Sequence[NodeStatus] | None = None
    machine: str = ""
    disk: DiskSpace | None = None
    expects_backups: bool = False
    ca_end: datetime | None = None
    desk_end: datetime | None = None
    site: Validity | None = None
    site_problem: str = ""
    mail_problem: str = ""

    @property
    def has_majority(self) -> bool:
        """Whether enough nodes are ready to take ballots."""
        voters = [node for node in self.nodes or () if not node.learner]
        return 2 * sum(node.ready for node in voters) > len(voters)


def find_troubles(facts: Facts, ongoing: Collection[Key] = ()) -> list[Trouble]:
    """Return the troubles, the most urgent first. `ongoing` is for rule 3."""
    found = [
        *_of_nodes(facts),
        *_of_clocks(facts),
        *_of_disks(facts, ongoing),
        *_of_backups(facts),
        *_of_certificates(facts),
    ]
    if facts.site_problem and facts.has_majority:  # without one, the site only reports that
        found.append(Trouble(Key(Kind.SITE_DOWN), reason=facts.site_problem))
    if facts.mail_problem:
        found.append(Trouble(Key(Kind.MAIL), reason=facts.mail_problem))
    return sorted(found, key=lambda each: (list(Kind).index(each.key.kind), each.key.subject))


def is_visible(key: Key, facts: Facts) -> bool:
    """Return whether `find_troubles` would find a trouble, if it were still there (rule 2)."""
    if key.kind is Kind.SITE_CERTIFICATE:
        return facts.site is not None
    if key.kind in {*_OF_BACKUPS, Kind.SITE_DOWN, Kind.CLOCK_AHEAD}:
        return facts.has_majority
    if key.kind in _OF_ONE_NODE and facts.nodes is not None:
        return all(node.reachable for node in facts.nodes if node.name == key.subject)
    return facts.nodes is not None or key.kind in {*OF_ONE_DESK, Kind.CA_CERTIFICATE}


def _of_nodes(facts: Facts) -> Iterator[Trouble]:
    is_locked_out = facts.desk_end is not None and facts.desk_end <= facts.now
    if not facts.has_majority and not (facts.nodes is None and is_locked_out):
        yield Trouble(Key(Kind.NO_VOTING))
    for node in facts.nodes or ():
        if not node.reachable:
            key = Key(Kind.NODE_DOWN, node.name)
            is_full = node.disk.free_bytes < FULL_DISK_BYTES
            yield Trouble(key, not facts.has_majority, has_full_disk=is_full and is_low(node.disk))
        elif facts.has_majority and not node.ready and not node.learner:
            key = Key(Kind.NODE_NOT_READY, node.name)
            yield Trouble(key, is_urgent=False, reason=node.not_ready_reason)


def _of_clocks(facts: Facts) -> Iterator[Trouble]:
    nodes = facts.nodes or ()
    if clock_waits(nodes):
        yield Trouble(Key(Kind.CLOCK_LEAP))
    if ClockAhead.of(nodes) is not None:
        yield Trouble(Key(Kind.CLOCK_AHEAD))


def _of_disks(facts: Facts, ongoing: Collection[Key]) -> Iterator[Trouble]:
    nodes = facts.nodes or ()
    disks = {
        Key(Kind.DESK_DISK, facts.machine): facts.disk,
        Key(Kind.BACKUP_DISK): BackupStatus.of(nodes).disk,
        **{Key(Kind.NODE_DISK, node.name): node.disk for node in nodes if node.HasField("disk")},
    }
    for key, disk in disks.items():
        if disk is not None and is_low(disk, DISK_MARGIN if key in ongoing else 1):
            yield Trouble(key, disk.free_bytes < FULL_DISK_BYTES, free_bytes=disk.free_bytes)


def _of_backups(facts: Facts) -> Iterator[Trouble]:
    if not facts.has_majority:  # then none can be made, which is no news
        return
    status = BackupStatus.of(facts.nodes or ())
    if status.problem or status.is_overdue:
        yield Trouble(Key(Kind.BACKUPS), time=status.last, reason=status.problem)
    elif status.last is None and facts.expects_backups:
        yield Trouble(Key(Kind.NO_BACKUP), is_urgent=False)
    if (copy := status.off_site) is not None and (copy.problem or copy.is_overdue):
        yield Trouble(Key(Kind.OFF_SITE), is_urgent=False, time=copy.last, reason=copy.problem)


def _of_certificates(facts: Facts) -> Iterator[Trouble]:
    ends = {
        Key(Kind.NODE_CERTIFICATE, node.name): node.certificates.end.ToDatetime(UTC)
        for node in facts.nodes or ()
        if node.certificates.HasField("end")
    }
    if facts.ca_end is not None:
        ends[Key(Kind.CA_CERTIFICATE)] = facts.ca_end
    if facts.desk_end is not None:  # desks with the same certificate have the same trouble
        ends[Key(Kind.DESK_CERTIFICATE, f"{facts.desk_end:%Y-%m-%d}")] = facts.desk_end
    site = facts.site
    if site is not None and site.end - facts.now < (site.end - site.start) * SITE_LIFETIME_LEFT:
        ends[Key(Kind.SITE_CERTIFICATE)] = site.end
    for key, end in ends.items():
        if end - facts.now < CERTIFICATE_WARNING:
            yield Trouble(key, end - facts.now < CERTIFICATE_ALARM, time=end)
