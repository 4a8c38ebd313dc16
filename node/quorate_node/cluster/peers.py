"""Polls the other members' status every second, to detect clock skew and follow upgrades.

Requests use the connections between members, so a flood at the voters' port cannot block them.

A node whose clock is too far from the members' median is not ready and accepts no ballots. Learners
are polled too, but their clocks do not count.

A member that has hung for a while is only polled in the background, so it delays no officer's page.

The Raft layer enables a new data format once every member can read it. This module logs that.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import dataclass

from google.protobuf.message import DecodeError

from quorate_common.data_format import LATEST_FORMAT, DataFormat
from quorate_common.system_clock import uptime_us
from quorate_node.cluster.peer_keys import PeerKeys
from quorate_proto.v1 import cluster_pb2 as pb
from quorate_replication import Replica
from quorate_replication.cluster_config import ClusterMember

log = logging.getLogger(__name__)

INTERVAL_S = 1.0
STARTUP_INTERVAL_S = 0.1  # until a majority has reported its time
TIMEOUT_S = 0.8
HUNG_S = 3.0
LOW_DISK_BYTES = 1_000_000_000  # as in the officers' warnings
JITTER_US = 1000  # between reading two clocks; far below any limit
DISPUTE_US = 3_000_000  # how long startup waits for more clocks if the first ones disagree
Ask = Callable[[str, bytes, float], Awaitable[bytes | None]]
"""Returns a member's response, or None after the timeout."""


def own_offset_us(peer_offsets_us: Iterable[int]) -> int:
    """Return this clock's offset from the median of all members' clocks, including its own.

    `peer_offsets_us` has each peer's clock minus this one. Of two middle values the one closer to
    this clock counts, since there is no telling which is right.
    """
    clocks = sorted((0, *peer_offsets_us))
    middle = clocks[(len(clocks) - 1) // 2], clocks[len(clocks) // 2]
    return -min(middle, key=abs)


@dataclass(slots=True)
class _PeerState:
    status: pb.NodeStatus
    clock_delta_us: int | None = None  # its clock minus our monotonic clock
    timed_out: bool = False  # at the last poll; asking a member without a connection takes no time


class PeerMonitor:
    """Tracks the status and the clocks of the other members.

    Args:
        others: returns all current members except this one.
        ask_one: sends a request to one of them.
        clock_us: this machine's clock, microseconds since 1970 UTC.
        limit_us: the largest acceptable clock offset.
        keys: keeps the members' receipt keys.
        silent_s: returns for how long a member has been asked in vain.
    """

    def __init__(  # noqa: PLR0913 - injected dependencies
        self,
        others: Callable[[], Sequence[ClusterMember]],
        ask_one: Ask,
        clock_us: Callable[[], int],
        limit_us: int,
        *,
        keys: PeerKeys | None = None,
        silent_s: Callable[[str], float] = lambda _: 0.0,
    ) -> None:
        self._keys = keys
        self._silent_s = silent_s
        self._clock_us = clock_us
        self._limit_us = limit_us
        self._ask_one = ask_one
        self._others = others
        self._known: dict[str, _PeerState] = {}
        self._logged_skew = False
        self._trusted_us: int | None = None  # wall minus monotonic clock, when last sane
        self._polled_us: int | None = None  # the same, when the last finished poll began
        self._disputed_until_us = 0  # monotonic; 0 until a majority has reported
        # The clock's distance from the monotonic clock, and whether that was sane.
        self._cached_verdict: tuple[int, bool] | None = None
        self.clock_is_known = False
        """Whether a majority of the members, including this one, has reported its time."""

    @property
    def _peers(self) -> list[_PeerState]:
        """The other current members. Removed ones are forgotten."""
        others = self._others()
        if self._known.keys() != {member.name for member in others}:
            self._known = {
                member.name: self._known.get(member.name, _PeerState(self._unreachable(member)))
                for member in others
            }
        return list(self._known.values())

    @property
    def _voters(self) -> list[_PeerState]:
        """The other voting members."""
        peers = self._peers
        voting = {member.name for member in self._others() if member.votes}
        return [peer for name, peer in zip(self._known, peers, strict=True) if name in voting]

    @property
    def offset_us(self) -> int:
        """This clock's current offset from the members' median."""
        return self._offset_of(self._clock_us() - uptime_us())

    def clock_is_sane(self) -> bool:
        """Return whether this clock is known to be close enough to the members' median."""
        return self._is_sane(self._clock_us() - uptime_us())

    def reading_us(self) -> int:
        """Return the clock reading for the log, ignoring any jump of this clock.

        While the clock is skewed, time continues on the monotonic clock from its last sane reading.
        A wrong reading would stay in the log until replaced, and could form a majority with another
        member's later one.
        """
        monotonic_us = uptime_us()
        own_us = self._clock_us() - monotonic_us  # read once: the clock may jump
        if self._is_sane(own_us):
            self._trusted_us = own_us
        if self._trusted_us is None:  # never sane so far: use the median, if known
            return monotonic_us + own_us - self._offset_of(own_us)
        return monotonic_us + self._trusted_us

    async def majority_agrees(self) -> bool:
        """Ask the members for the time, and return whether a majority reads what this one does."""
        await self.statuses()
        own_us = self._clock_us() - uptime_us()
        voters = self._voters
        agreeing = 1
        for peer in voters:
            if peer.status.reachable and peer.clock_delta_us is not None:
                agreeing += abs(peer.clock_delta_us - own_us) <= self._limit_us
        return 2 * agreeing > len(voters) + 1

    def _is_sane(self, own_us: int) -> bool:
        """Return the verdict, cached while no clock moves, since every ballot needs it."""
        if self._cached_verdict is not None and abs(self._cached_verdict[0] - own_us) <= JITTER_US:
            return self._cached_verdict[1]
        # After a jump, only a new poll can vouch for the clock: an old report may be from a
        # member whose clock was just as wrong, and has been corrected since.
        is_checked = self._polled_us is None or any(
            known_us is not None and abs(own_us - known_us) <= self._limit_us
            for known_us in (self._polled_us, self._trusted_us)
        )
        sane = self.clock_is_known and is_checked and abs(self._offset_of(own_us)) <= self._limit_us
        self._cached_verdict = own_us, sane
        return sane

    def _offset_of(self, own_us: int) -> int:
        """Return the offset from the median of a clock that is `own_us` ahead of the monotonic one.

        Peers' clocks are stored relative to the monotonic clock, so a local jump is noticed at
        once. An unreachable member keeps its last value; otherwise a skewed clock would pass as
        soon as its node was isolated.
        """
        reported = (peer.clock_delta_us for peer in self._voters)
        return own_offset_us(theirs_us - own_us for theirs_us in reported if theirs_us is not None)

    async def run(self) -> None:
        """Poll until cancelled."""
        while True:
            await self.poll()
            self._check_clock()
            await asyncio.sleep(INTERVAL_S if self.clock_is_known else STARTUP_INTERVAL_S)

    async def poll(self, *, digest_within_s: float | None = None) -> list[pb.NodeStatus]:
        """Return every peer's current status, waiting up to `digest_within_s` for its digest."""
        own_us = self._clock_us() - uptime_us()
        statuses = await asyncio.gather(
            *(self._poll_one(peer, digest_within_s) for peer in self._peers)
        )
        if digest_within_s is None:
            self._polled_us = own_us
            self._cached_verdict = None
        return statuses

    async def statuses(self, *, digest_within_s: float | None = None) -> list[pb.NodeStatus]:
        """Return what `poll` does, without waiting for members that hang."""

        async def status_of(peer: _PeerState) -> pb.NodeStatus:
            if peer.timed_out and self._silent_s(peer.status.name) >= HUNG_S:
                return peer.status
            return await self._poll_one(peer, digest_within_s)

        return await asyncio.gather(*map(status_of, self._peers))

    def last_statuses(self) -> list[pb.NodeStatus]:
        """Return every peer's status from the last poll, a second or two ago."""
        return [peer.status for peer in self._peers]

    async def _poll_one(self, peer: _PeerState, digest_within_s: float | None) -> pb.NodeStatus:
        before_us = uptime_us()
        request = pb.GetNodeStatusRequest(include_digest=digest_within_s is not None)
        timeout_s = TIMEOUT_S if digest_within_s is None else digest_within_s
        answer = await self._ask_one(peer.status.name, request.SerializeToString(), timeout_s)
        after_us = uptime_us()
        reported = None if answer is None else _decoded(answer)
        peer.timed_out = answer is None and after_us - before_us > timeout_s / 2 * 1e6
        name = peer.status.name  # it may have moved or left since
        member = next((each for each in self._others() if each.name == name), ClusterMember(name))
        if reported is None:
            peer.status = self._unreachable(member, peer.status)
            return peer.status
        if digest_within_s is None:  # computing a digest takes time, which would look like skew
            theirs_us = reported.clock.ToMicroseconds()
            peer.clock_delta_us = theirs_us - (before_us + after_us) // 2
            self._cached_verdict = None
        peer.status = reported
        if self._keys is not None:
            await self._keys.put(member, reported.receipt_key)
        return reported

    def _unreachable(
        self, member: ClusterMember, last: pb.NodeStatus | None = None
    ) -> pb.NodeStatus:
        """Return a silent member's status. It keeps a disk that was filling up: a likely cause."""
        last = last or pb.NodeStatus()
        is_low = last.HasField("disk") and last.disk.free_bytes < LOW_DISK_BYTES
        return pb.NodeStatus(
            name=member.name,
            client_endpoint=member.client,
            officer_endpoint=member.officer,
            learner=not member.votes,
            last_receipt_key=b"" if self._keys is None else self._keys.get(member),
            disk=last.disk if is_low else None,
            reachable=False,
        )

    def _has_clock_quorum(self) -> bool:
        """Return whether a majority has reported its time, and waiting for more is pointless.

        If two clocks disagree, a third may be about to settle it.
        """
        own_us = self._clock_us() - uptime_us()
        voters = self._voters
        reported = [peer.clock_delta_us for peer in voters if peer.clock_delta_us is not None]
        if 2 * (len(reported) + 1) <= len(voters) + 1:
            return False
        agreed = all(abs(theirs_us - own_us) <= self._limit_us for theirs_us in reported)
        self._disputed_until_us = self._disputed_until_us or uptime_us() + DISPUTE_US
        all_reported = len(reported) == len(voters)
        return agreed or all_reported or uptime_us() >= self._disputed_until_us

    def _check_clock(self) -> None:
        self.clock_is_known = self.clock_is_known or self._has_clock_quorum()
        self._cached_verdict = None
        if not self.clock_is_known:
            return
        skewed = not self.clock_is_sane()
        if skewed and not self._logged_skew:
            log.error(
                "this machine's clock is %.1f s off the members' median: no ballots are taken "
                "here until it is corrected",
                self.offset_us / 1e6,
            )
        elif self._logged_skew and not skewed:
            log.warning("this machine's clock agrees with the members' again")
        self._logged_skew = skewed


def _decoded(answer: bytes) -> pb.NodeStatus | None:
    try:
        return pb.NodeStatus.FromString(answer)
    except DecodeError:  # an incompatible program
        return None


UPGRADE_POLL_S = 1.0


async def log_format_upgrades(
    replica: Replica, last_statuses: Callable[[], Iterable[pb.NodeStatus]]
) -> None:
    """Log each new format, and once each member that holds it back, until cancelled."""
    previous = replica.status.configuration.format
    logged = set[str]()
    while True:
        current = replica.status.configuration.format
        if current > previous:
            log.info(
                "format %d is switched on: an older program can't read this node's data any more",
                current,
            )
        previous = current
        for node in filter(_is_behind, last_statuses() if current < LATEST_FORMAT else ()):
            if node.name not in logged:
                log.info(
                    "%s runs %s, which can't read format %d: it is switched on once %s is updated",
                    node.name,
                    node.version or "an unknown version",
                    LATEST_FORMAT,
                    node.name,
                )
                logged.add(node.name)
        await asyncio.sleep(UPGRADE_POLL_S)


def _is_behind(node: pb.NodeStatus) -> bool:
    return node.reachable and (node.reads_format or DataFormat.V2) < LATEST_FORMAT
