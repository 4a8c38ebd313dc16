"""This node's own status and readiness."""

import shutil
from collections.abc import Callable
from contextlib import AbstractAsyncContextManager
from time import monotonic

from google.protobuf.duration_pb2 import Duration
from google.protobuf.timestamp_pb2 import Timestamp

from quorate_common.data_format import LATEST_FORMAT
from quorate_node.cluster.bootstrap import own_member
from quorate_node.cluster.node_clock import NodeClock
from quorate_node.cluster.state_export import StateCopy, StateDigest, current_state
from quorate_node.config import NodeConfig
from quorate_node.version import VERSION
from quorate_proto.v1 import cluster_pb2 as pb
from quorate_replication import Replica, Role
from quorate_replication.cluster_config import ClusterConfig, ClusterMember

STUCK_S = 1.0  # a lagging node that applies nothing for this long is not ready
CONNECT_S = 10.0  # a node that has found no leader by then is no longer just starting

_NEW_DISK = "its disk is new: it is catching up before it votes"
_WITHOUT_VOTE = {
    "asking": "its disk is empty: it is asking every other member whether it is known with another",
    "learner": "it has caught up, and will vote in a moment",
}
_ROLES = {
    Role.LEADER: pb.ROLE_LEADER,
    Role.FOLLOWER: pb.ROLE_FOLLOWER,
    Role.CANDIDATE: pb.ROLE_CANDIDATE,
}


class StatusReporter:
    """Reports this node's status from its local state."""

    def __init__(
        self, config: NodeConfig, replica: Replica, clock: NodeClock, clock_us: Callable[[], int]
    ) -> None:
        self._config = config
        self.replica = replica
        self._clock = clock
        self._peers = clock.peers
        self._clock_us = clock_us
        self._cached_for: ClusterConfig | None = None
        self._endpoints = {"client": "", "officer": ""}
        self._digest = StateDigest(replica)
        self._current = False  # whether it has caught up with the current leader
        self._applied = 0
        self._applied_at = 0.0
        self._started_at = monotonic()
        self._has_been_ready = False
        self.stopping = False
        self.receipt_key = b""
        """The public key for this node's receipts."""
        self.receipt_key_exported: Callable[[], bool] = bool
        """Returns whether that key has been exported."""
        self.backup_recipient: Callable[[], str] = str
        """Returns the public key for backups, or ""."""
        self.last_backup: Callable[[], pb.LastBackup | None] = lambda: None
        """Returns the last scheduled backup that this node was told of."""
        self.secret_fingerprint: Callable[[], bytes] = bytes
        """Returns the fingerprint of the cluster secret in use."""
        self.certificates: Callable[[], pb.NodeCertificates] = pb.NodeCertificates
        """Returns the status of this node's certificates."""
        self.certificate_problem: Callable[[], str] = str
        """Returns why the certificates are unusable, or ""."""

    @property
    def name(self) -> str:
        """This node's name."""
        return self._config.name

    @property
    def leader_name(self) -> str:
        """The leader known to this node, or ""."""
        return self.replica.status.leader

    @property
    def member(self) -> ClusterMember:
        """This node's entry in the cluster configuration, or else from its settings."""
        return self.replica.status.configuration.get(self.name) or own_member(self._config)

    def member_endpoints(self, listener: str) -> str:
        """Return the members' `client` or `officer` endpoints for response trailers.

        The format is the configuration's number, then NAME=HOST:PORT for each member. It is empty
        until the configuration is in the log.
        """
        config = self.replica.status.configuration
        if config is not self._cached_for:  # cached: every call needs it
            for kind in self._endpoints:
                entries = [
                    f"{member.name}={at}"
                    for member in config.members
                    if (at := getattr(member, kind))
                ]
                text = " ".join([str(config.number), *entries])
                self._endpoints[kind] = text if config.number and text.isascii() else ""
            self._cached_for = config
        return self._endpoints[listener]

    def copy(self, timeout_s: float) -> AbstractAsyncContextManager[StateCopy]:
        """Hold a copy of the current state. Raises NotCommitted."""
        return current_state(self.replica, self._clock_us, timeout_s)

    def not_ready_reason(self) -> str:
        """Return why this node should not get ballots now, or "" if it is ready."""
        if self.stopping:
            return "it is stopping"
        status = self.replica.status
        if not status.leader:
            self._current = False
        off = self._peers.clock_is_known and not self._peers.clock_is_sane()
        # With a skewed clock any certificate may look expired.
        if not off and (problem := self.certificate_problem()):
            return problem
        if not status.votes:
            return _WITHOUT_VOTE.get(status.standing, _NEW_DISK)
        if not status.leader:
            return "it knows no leader"
        if self._is_behind():
            return "it is catching up"
        if not self._peers.clock_is_known:
            return "it has not compared its clock with the other members' yet"
        if not self._clock.start_checked.is_set():
            return "it has not compared its clock with the log yet"
        if off:
            return f"its clock is {self._peers.offset_us / 1e6:+.1f} s off the members' median"
        self._has_been_ready = True
        return ""

    def _is_starting(self) -> bool:
        """Return whether the node has never been ready, and only needs time to be."""
        if self._has_been_ready or self.stopping or self.certificate_problem():
            return False
        status = self.replica.status
        is_catching_up = bool(status.leader) and not status.caught_up
        return is_catching_up or monotonic() - self._started_at < CONNECT_S

    def _is_behind(self) -> bool:
        """Return whether the node has not caught up yet, or is stuck behind the leader.

        Under load some entries are always in flight, which does not count as lag.
        """
        now = monotonic()
        status = self.replica.status
        self._current |= status.caught_up
        if status.caught_up or status.applied_index != self._applied:
            self._applied = status.applied_index
            self._applied_at = now
        return not self._current or now - self._applied_at > STUCK_S

    async def answer(self, request: bytes, within_s: float) -> bytes:
        """Handle another member's status request."""
        asked = pb.GetNodeStatusRequest.FromString(request)
        report = await self.report(digest_within_s=within_s if asked.include_digest else None)
        return report.SerializeToString()

    async def report(self, *, digest_within_s: float | None = None) -> pb.NodeStatus:
        """Return this node's status.

        With `digest_within_s` it includes the state's digest and its index, if that is ready in
        time. NotCommitted is then raised if the replica is stopped.
        """
        made = None if digest_within_s is None else await self._digest.get(digest_within_s)
        now = self.replica.status
        reason = self.not_ready_reason()
        clock = Timestamp()
        offset = Duration()
        member = self.member
        clock.FromMicroseconds(self._clock_us())
        offset.FromMicroseconds(self._peers.offset_us)
        return pb.NodeStatus(
            name=self.name,
            client_endpoint=member.client,
            officer_endpoint=member.officer,
            learner=not member.votes,
            counts=now.votes,
            reachable=True,
            secret_fingerprint=self.secret_fingerprint(),
            role=_ROLES[now.role],
            term=now.term,
            leader_name=now.leader,
            commit_index=now.commit_index,
            applied_index=now.applied_index if made is None else made[0],
            ready=not reason,
            not_ready_reason=reason,
            starting=self._is_starting(),
            clock=clock,
            clock_offset=offset,
            version=VERSION,
            reads_format=LATEST_FORMAT,
            format=now.configuration.format,
            receipt_key=self.receipt_key,
            receipt_key_exported=self.receipt_key_exported(),
            forgotten=now.forgotten,
            purged=now.purged,
            purge_pending=now.purge_pending,
            backup_recipient=self.backup_recipient(),
            last_backup=self.last_backup(),
            digest=b"" if made is None else made[1],
            certificates=self.certificates(),
            disk=self._disk_space(),
            slow_sync=_slow_sync(now.slow_sync_s),
            clock_wait=self._clock_wait(),
            cluster_clock_ahead=self._cluster_clock_ahead(),
        )

    def _clock_wait(self) -> pb.ClockWait | None:
        wait = self._clock.wait
        if wait is None:
            return None
        message = pb.ClockWait(at_start=wait.at_start)
        message.leap.FromMicroseconds(wait.leap_us)
        message.time_left.FromMicroseconds(wait.left_us)
        return message

    def _cluster_clock_ahead(self) -> Duration | None:
        ahead_us = self._clock.cluster_ahead_us(self.replica.cluster_us)
        if not ahead_us:
            return None
        ahead = Duration()
        ahead.FromMicroseconds(ahead_us)
        return ahead

    def _disk_space(self) -> pb.DiskSpace | None:
        try:
            usage = shutil.disk_usage(self._config.data_dir)
        except OSError:
            return None
        return pb.DiskSpace(free_bytes=usage.free, total_bytes=usage.total)


def _slow_sync(seconds: float) -> Duration | None:
    if not seconds:
        return None
    duration = Duration()
    duration.FromMilliseconds(round(seconds * 1000))
    return duration
