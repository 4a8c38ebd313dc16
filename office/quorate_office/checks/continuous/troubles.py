"""Finds the troubles in the facts that a desk has gathered, for its first page and its alerts.

A trouble is one thing that is wrong with the installation. This module is pure.

Rule 1. The thresholds are those of `quorate doctor` and deploy/prometheus.
Rule 2. A trouble that cannot be seen has not ended: a dead node's disk may still be full.
Rule 3. A disk must get well above its threshold before its trouble ends.
Rule 4. A desk that is cut off sees what it would see if the other nodes were dead. The voting site
        may tell the two apart at once, and the nodes do once they answer again.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from enum import StrEnum, auto
from typing import NamedTuple

from quorate_office.checks.backup_status import BackupStatus
from quorate_office.checks.certificates import Validity
from quorate_office.checks.clocks import ClockAhead, clock_waits
from quorate_office.checks.disk_space import is_full, is_low
from quorate_office.checks.dns_records import Record
from quorate_office.checks.growing_limits import FULL_PERCENT, nearly_reached
from quorate_proto.v1.cluster_pb2 import DiskSpace, NodeStatus

CERTIFICATE_WARNING = timedelta(days=30)
CERTIFICATE_ALARM = timedelta(days=3)
"""Automatic renewal begins earlier, so a certificate that gets this far was not renewed."""
SITE_LIFETIME_LEFT = 1 / 6
"""A site's certificate is short-lived, and its proxy renews it with a third of its life left."""
DISK_MARGIN = 1.2
"""A disk's trouble ends once its free space is this multiple of the threshold (rule 3)."""


class Kind(StrEnum):
    """The kinds of trouble, the most urgent first. The values are stored."""

    NO_VOTING = auto()
    CUT_OFF = auto()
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
    STORE_LIMIT = auto()
    ELECTORATES_LIMIT = auto()
    AUDIT_LOG_LIMIT = auto()
    ELECTIONS_LIMIT = auto()
    ROLL_LIMIT = auto()


OF_ONE_DESK = frozenset(
    {Kind.CUT_OFF, Kind.DESK_DISK, Kind.DESK_CERTIFICATE, Kind.MAIL, Kind.SITE_DOWN}
)
"""The kinds that depend on a desk's own machine or network. Other desks may not see them."""
_OF_ONE_NODE = frozenset({Kind.NODE_DISK, Kind.NODE_NOT_READY, Kind.NODE_CERTIFICATE})
_OF_BACKUPS = frozenset({Kind.BACKUP_DISK, Kind.BACKUPS, Kind.NO_BACKUP, Kind.OFF_SITE})
LIMITS = {
    "store": Kind.STORE_LIMIT,
    "electorates": Kind.ELECTORATES_LIMIT,
    "audit_log": Kind.AUDIT_LOG_LIMIT,
    "elections": Kind.ELECTIONS_LIMIT,
    "roll": Kind.ROLL_LIMIT,
}
"""The kind for each name of `NodeStatus.used_percent`."""


class Key(NamedTuple):
    """Identifies a trouble. `subject` tells those of one kind apart, such as by a node's name."""

    kind: Kind
    subject: str = ""

    def rank(self) -> tuple[int, str]:
        """Return the sort key that puts the most urgent kind first."""
        return list(Kind).index(self.kind), self.subject


@dataclass(frozen=True, slots=True)
class Trouble:
    """One thing that is wrong.

    Attributes:
        key: its kind and subject.
        is_urgent: voting or its data are in danger now.
        time: the time of the last backup, or when a certificate expires.
        free_bytes: the space that is left on a disk.
        used_percent: how much of a limit is used.
        reason: another program's explanation, without secrets.
        has_full_disk: a node that is down had a full disk when it last answered.
        is_planned: the node is being added, restarted or upgraded.
        dead_records: the DNS records that lead browsers to a dead server.
    """

    key: Key
    is_urgent: bool = True
    time: datetime | None = None
    free_bytes: int = 0
    used_percent: int = 0
    reason: str = ""
    has_full_disk: bool = False
    is_planned: bool = False
    dead_records: Sequence[Record] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Facts:
    """The observations of one round of checks. None means that something is not known.

    Attributes:
        now: the desk's time.
        nodes: the status of every node of the cluster, if any has answered.
        machine: the name of the desk's machine.
        disk: the space on the disk of the desk's folder.
        expects_backups: the installation schedules backups, unless its operator has opted out.
        ca_end: when the cluster's newest CA expires.
        desk_end: when the registrar's certificate expires.
        site: the voting site's HTTPS certificate.
        site_problem: why the voting site does not answer.
        mail_problem: why the last attempt to send mail has failed.
        site_takes_ballots: the voting site says so, although the desk sees no majority (rule 4).
        planned_node: the node that an operator's command has stopped on purpose.
        dead_records: for each node that is down, the DNS records that still lead to its server.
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
    site_takes_ballots: bool = False
    planned_node: str = ""
    dead_records: Mapping[str, Sequence[Record]] = field(
        default_factory=dict[str, Sequence[Record]]
    )

    @property
    def has_majority(self) -> bool:
        """Whether enough nodes are ready to take ballots."""
        voting = [node for node in self.nodes or () if not node.learner]
        ready = [node for node in voting if node.ready]
        return 2 * len(ready) > len(voting)


def find_troubles(facts: Facts, ongoing: Collection[Key] = ()) -> list[Trouble]:
    """Return the troubles, the most urgent first. `ongoing` names those seen before (rule 3)."""
    troubles = [
        *_node_troubles(facts),
        *_clock_troubles(facts),
        *_disk_troubles(facts, ongoing),
        *_backup_troubles(facts),
        *_certificate_troubles(facts),
        *_limit_troubles(facts),
    ]
    # Without a majority, the site's error only repeats that voting has stopped.
    if facts.site_problem and facts.has_majority:
        troubles.append(Trouble(Key(Kind.SITE_DOWN), reason=facts.site_problem))
    if facts.mail_problem:
        troubles.append(Trouble(Key(Kind.MAIL), reason=facts.mail_problem))
    return sorted(troubles, key=lambda trouble: trouble.key.rank())


def is_visible(key: Key, facts: Facts) -> bool:
    """Return whether `find_troubles` would find a trouble, if it were still there (rule 2)."""
    if key.kind is Kind.SITE_CERTIFICATE:
        return facts.site is not None
    if key.kind in {*_OF_BACKUPS, Kind.SITE_DOWN, Kind.CLOCK_AHEAD}:
        return facts.has_majority
    if key.kind in LIMITS.values():
        return any(node.used_percent for node in facts.nodes or ())
    if key.kind is Kind.NODE_DOWN and facts.site_takes_ballots:
        return facts.has_majority
    if key.kind in _OF_ONE_NODE and facts.nodes is not None:
        return all(node.reachable for node in facts.nodes if node.name == key.subject)
    needs_no_node = key.kind in {*OF_ONE_DESK, Kind.CA_CERTIFICATE}
    return needs_no_node or facts.nodes is not None


def is_disproved(key: Key, since: datetime, facts: Facts) -> bool:
    """Return whether the nodes have worked all the time that a desk missed them (rule 4)."""
    voting = [node for node in facts.nodes or () if not node.learner]
    steady = [
        node.name
        for node in voting
        if node.HasField("ready_for") and facts.now - node.ready_for.ToTimedelta() < since
    ]
    if key.kind is Kind.NO_VOTING:
        return 2 * len(steady) > len(voting)
    return key.kind is Kind.NODE_DOWN and key.subject in steady


def _node_troubles(facts: Facts) -> Iterator[Trouble]:
    # A desk whose certificate has expired gets no answer, although voting may go on.
    has_expired = facts.desk_end is not None and facts.desk_end <= facts.now
    is_locked_out = has_expired and facts.nodes is None
    if not facts.has_majority and not is_locked_out:
        if facts.site_takes_ballots:
            yield Trouble(Key(Kind.CUT_OFF))
            return  # this desk cannot tell which nodes are down
        yield Trouble(Key(Kind.NO_VOTING))
    for node in facts.nodes or ():
        # A learner has no vote, so nothing depends on it while its server is being set up.
        is_planned = node.learner or node.name == facts.planned_node
        if not node.reachable:
            dead_records = () if is_planned else facts.dead_records.get(node.name, ())
            yield Trouble(
                Key(Kind.NODE_DOWN, node.name),
                is_urgent=not facts.has_majority or bool(dead_records),
                # `is_low` is false for a node that has never reported its disk.
                has_full_disk=is_full(node.disk) and is_low(node.disk),
                is_planned=is_planned,
                dead_records=dead_records,
            )
        elif facts.has_majority and not node.ready and not node.learner:
            key = Key(Kind.NODE_NOT_READY, node.name)
            yield Trouble(key, is_urgent=False, reason=node.not_ready_reason, is_planned=is_planned)


def _clock_troubles(facts: Facts) -> Iterator[Trouble]:
    nodes = facts.nodes or ()
    if any(wait.suggests_wrong_clock for wait in clock_waits(nodes)):
        yield Trouble(Key(Kind.CLOCK_LEAP))
    if ClockAhead.of(nodes) is not None:
        yield Trouble(Key(Kind.CLOCK_AHEAD))


def _disk_troubles(facts: Facts, ongoing: Collection[Key]) -> Iterator[Trouble]:
    nodes = facts.nodes or ()
    disks = {
        Key(Kind.DESK_DISK, facts.machine): facts.disk,
        Key(Kind.BACKUP_DISK): BackupStatus.of(nodes).disk,
    }
    for node in nodes:
        if node.HasField("disk"):
            disks[Key(Kind.NODE_DISK, node.name)] = node.disk
    for key, disk in disks.items():
        margin = DISK_MARGIN if key in ongoing else 1
        if disk is not None and is_low(disk, margin):
            yield Trouble(key, is_urgent=is_full(disk), free_bytes=disk.free_bytes)


def _limit_troubles(facts: Facts) -> Iterator[Trouble]:
    for name, percent in nearly_reached(facts.nodes or ()).items():
        if name in LIMITS:  # a newer node may know more
            is_reached = percent >= FULL_PERCENT
            yield Trouble(Key(LIMITS[name]), is_urgent=is_reached, used_percent=percent)


def _backup_troubles(facts: Facts) -> Iterator[Trouble]:
    if not facts.has_majority:  # then no backup can be made, which needs no second alert
        return
    status = BackupStatus.of(facts.nodes or ())
    if status.problem or status.is_overdue:
        yield Trouble(Key(Kind.BACKUPS), time=status.last, reason=status.problem)
    elif status.last is None and facts.expects_backups:
        yield Trouble(Key(Kind.NO_BACKUP), is_urgent=False)
    copy = status.off_site
    if copy is not None and (copy.problem or copy.is_overdue):
        yield Trouble(Key(Kind.OFF_SITE), is_urgent=False, time=copy.last, reason=copy.problem)


def _certificate_troubles(facts: Facts) -> Iterator[Trouble]:
    expiries: dict[Key, datetime] = {}
    for node in facts.nodes or ():
        if node.certificates.HasField("end"):
            expiries[Key(Kind.NODE_CERTIFICATE, node.name)] = node.certificates.end.ToDatetime(UTC)
    if facts.ca_end is not None:
        expiries[Key(Kind.CA_CERTIFICATE)] = facts.ca_end
    if facts.desk_end is not None:  # desks with the same certificate have the same trouble
        expiries[Key(Kind.DESK_CERTIFICATE, f"{facts.desk_end:%Y-%m-%d}")] = facts.desk_end
    if facts.site is not None:
        lifetime = facts.site.end - facts.site.start
        if facts.site.end - facts.now < lifetime * SITE_LIFETIME_LEFT:
            expiries[Key(Kind.SITE_CERTIFICATE)] = facts.site.end
    for key, expiry in expiries.items():
        time_left = expiry - facts.now
        if time_left < CERTIFICATE_WARNING:
            yield Trouble(key, is_urgent=time_left < CERTIFICATE_ALARM, time=expiry)
