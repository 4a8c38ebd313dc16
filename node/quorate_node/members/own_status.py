"""What this node says of itself."""

from collections.abc import Callable
from contextlib import AbstractAsyncContextManager
from time import monotonic

from google.protobuf.duration_pb2 import Duration
from google.protobuf.timestamp_pb2 import Timestamp

from quorate_node.members.own_seat import own_seat
from quorate_node.members.peers import Peers
from quorate_node.members.state_copy import StateCopy, current_state
from quorate_node.members.state_digest import StateDigest
from quorate_node.settings.config import NodeConfig
from quorate_node.settings.version import VERSION
from quorate_proto.v1 import cluster_pb2 as pb
from quorate_replication import Replica, Role
from quorate_replication.roster import FORMAT, Roster, Seat

STUCK_S = 1.0  # a node that is behind and applies nothing for this long is not ready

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


class OwnStatus:
    """Answers for one node, from its own memory."""

    def __init__(
        self, config: NodeConfig, replica: Replica, peers: Peers, clock_us: Callable[[], int]
    ) -> None:
        self._config = config
        self.replica = replica
        self._peers = peers
        self._clock_us = clock_us
        self._told_of: Roster | None = None
        self._told = {"client": "", "officer": ""}
        self._digest = StateDigest(replica)
        self._current = False  # it has caught up with the leader that it knows
        self._applied, self._applied_at = 0, 0.0
        self.stopping = False
        self.receipt_key = b""
        """What this node signs receipts with."""
        self.secret_fingerprint: Callable[[], bytes] = bytes
        """Tells which cluster secret is in use here."""
        self.certificates: Callable[[], pb.NodeCertificates] = pb.NodeCertificates
        """Tells until when this node's certificates are good, and whom it trusts."""
        self.certificate_flaw: Callable[[], str] = str
        """Tells why they are good no more."""

    @property
    def name(self) -> str:
        """This node's name."""
        return self._config.name

    @property
    def leader_name(self) -> str:
        """The leader as this node knows it, or nothing."""
        return self.replica.status.leader

    @property
    def seat(self) -> Seat:
        """This node's place among the members; what its settings say while it has none."""
        return self.replica.status.roster.get(self.name) or own_seat(self._config)

    def members_at(self, door: str) -> str:
        """Return where the members' doors (`client` or `officer`) are, for callers' programs.

        The number of the list, then NAME=HOST:PORT for each; nothing while it is not in the log.
        """
        roster = self.replica.status.roster
        if roster is not self._told_of:  # it is asked at each call
            for kind in self._told:
                places = [
                    f"{seat.name}={at}" for seat in roster.seats if (at := getattr(seat, kind))
                ]
                told = " ".join([str(roster.number), *places])
                self._told[kind] = told if roster.number and told.isascii() else ""
            self._told_of = roster
        return self._told[door]

    def copy(self, timeout_s: float) -> AbstractAsyncContextManager[StateCopy]:
        """Hold a copy of the whole state as it is now. Raises NotCommitted."""
        return current_state(self.replica, self._clock_us, timeout_s)

    def not_ready_reason(self) -> str:
        """Return why this node should get no ballots now; empty if it should."""
        if self.stopping:
            return "it is stopping"
        status = self.replica.status
        if not status.leader:
            self._current = False
        off = self._peers.clock_is_known and not self._peers.clock_is_sane()
        if not off and (flaw := self.certificate_flaw()):  # by a mad clock all have expired
            return flaw
        if not status.votes:
            return _WITHOUT_VOTE.get(status.standing, _NEW_DISK)
        if not status.leader:
            return "it knows no leader"
        if self._is_behind():
            return "it is catching up"
        if not self._peers.clock_is_known:
            return "it has not compared its clock with the other members' yet"
        if off:
            return f"its clock is {self._peers.offset_us / 1e6:+.1f} s off the members' median"
        return ""

    def _is_behind(self) -> bool:
        """Tell whether it has yet to catch up, or stands still behind the leader.

        Under load some entries are always on their way: that is no lag.
        """
        now, status = monotonic(), self.replica.status
        self._current |= status.caught_up
        if status.caught_up or status.applied_index != self._applied:
            self._applied, self._applied_at = status.applied_index, now
        return not self._current or now - self._applied_at > STUCK_S

    async def answer(self, question: bytes, within_s: float) -> bytes:
        """Answer another member's question (`Peers`)."""
        asked = pb.GetNodeStatusRequest.FromString(question)
        report = await self.report(digest_within_s=within_s if asked.include_digest else None)
        return report.SerializeToString()

    async def report(self, *, digest_within_s: float | None = None) -> pb.NodeStatus:
        """Return this node's status.

        Args:
            digest_within_s: with a digest, and the index that it was made at, if it can be had
                in this time; None: without one.

        Raises:
            NotCommitted: a digest was asked for, and the replica was stopped.
        """
        made = None if digest_within_s is None else await self._digest.get(digest_within_s)
        now, reason = self.replica.status, self.not_ready_reason()
        clock, offset, seat = Timestamp(), Duration(), self.seat
        clock.FromMicroseconds(self._clock_us())
        offset.FromMicroseconds(self._peers.offset_us)
        return pb.NodeStatus(
            name=self.name,
            client_endpoint=seat.client,
            officer_endpoint=seat.officer,
            learner=not seat.votes,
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
            clock=clock,
            clock_offset=offset,
            version=VERSION,
            reads_format=FORMAT,
            format=now.roster.format,
            receipt_key=self.receipt_key,
            digest=b"" if made is None else made[1],
            certificates=self.certificates(),
        )
