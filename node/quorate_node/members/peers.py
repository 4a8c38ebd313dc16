"""What the other members say of themselves, asked once a second; above all, what time it is.

The questions go over the connections between the members (`raft.running.inquiries`), never through
the voters' port: whoever holds all places there must not keep a node from knowing the time.

A member whose clock is away from the members' median says so, is not ready and serves no ballots
until it is mended. Learners are asked like the others, but their clocks count for nothing.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import dataclass
from time import monotonic_ns

from google.protobuf.message import DecodeError

from quorate_proto.v1 import cluster_pb2 as pb
from quorate_replication.roster import Seat

log = logging.getLogger(__name__)

INTERVAL_S = 1.0
SOON_S = 0.1  # until a majority told the time: the node is not ready before
TIMEOUT_S = 0.8
JITTER_US = 1000  # between two looks at two clocks; far less than any limit
DISPUTE_US = 3_000_000  # how long the rest is waited for at the start when clocks differ
Ask = Callable[[str, bytes, float], Awaitable[bytes | None]]
"""Returns a member's answer to a question, or None after so many seconds."""


def own_offset_us(peer_offsets_us: Iterable[int]) -> int:
    """Return how far this clock is from the median of all members' clocks, this one included.

    Args:
        peer_offsets_us: each reachable peer's clock minus this one, microseconds. Of two middle
            values the one nearer to this clock counts: between two clocks nobody can tell.
    """
    clocks = sorted((0, *peer_offsets_us))
    middle = clocks[(len(clocks) - 1) // 2], clocks[len(clocks) // 2]
    return -min(middle, key=abs)


@dataclass(slots=True)
class _Peer:
    status: pb.NodeStatus
    beyond_us: int | None = None  # its clock minus our monotonic one, when it last answered


class Peers:
    """Asks the other members how they are, until cancelled.

    Args:
        others: returns every member but this one, as it is known now.
        ask: asks one of them (`Inquiries.ask`).
        clock_us: this machine's clock, microseconds since 1970 UTC.
        limit_us: how far this clock may be off.
    """

    def __init__(
        self,
        others: Callable[[], Sequence[Seat]],
        ask: Ask,
        clock_us: Callable[[], int],
        limit_us: int,
    ) -> None:
        self._clock_us = clock_us
        self._limit_us = limit_us
        self._ask_one = ask
        self._others = others
        self._known: dict[str, _Peer] = {}
        self._said_mad = False
        self._trusted_us: int | None = None  # this clock minus the monotonic one, when it was sane
        self._disputed_until_us = 0  # by the monotonic clock; 0: no majority has told the time
        self._judged: tuple[int, bool] | None = None  # this clock as it was, and whether it is sane
        self.clock_is_known = False
        """Whether so many members once told the time that theirs and ours were a majority."""

    @property
    def _peers(self) -> list[_Peer]:
        """The other members, as far as they are known now; one who has left is forgotten."""
        others = self._others()
        if self._known.keys() != {seat.name for seat in others}:
            self._known = {
                seat.name: self._known.get(seat.name, _Peer(_unreachable(seat))) for seat in others
            }
        return list(self._known.values())

    @property
    def _voters(self) -> list[_Peer]:
        """Those of the other members that make majorities."""
        peers = self._peers
        voting = {seat.name for seat in self._others() if seat.votes}
        return [peer for name, peer in zip(self._known, peers, strict=True) if name in voting]

    @property
    def offset_us(self) -> int:
        """How far this clock is from the members' median, at this moment."""
        return self._offset_of(self._clock_us() - _monotonic_us())

    def clock_is_sane(self) -> bool:
        """Tell whether this clock is near enough to the members' median, as far as is known."""
        return self._is_sane(self._clock_us() - _monotonic_us())

    def reading_us(self) -> int:
        """Return the time that goes into the log: this clock, or what it would be without a jump.

        While it is away from the members' median, the time goes on from when it was last near it,
        by the monotonic clock. A mad reading in the log would count for as long as nobody replaces
        it, and with that of another member that goes mad later it would be a majority.
        """
        monotonic_us = _monotonic_us()
        own_us = self._clock_us() - monotonic_us  # read once: it may jump between two looks
        if self._is_sane(own_us):
            self._trusted_us = own_us
        if self._trusted_us is None:  # never sane so far: the median itself, if it is known
            return monotonic_us + own_us - self._offset_of(own_us)
        return monotonic_us + self._trusted_us

    def _is_sane(self, own_us: int) -> bool:
        """Every ballot asks: while no clock moves the answer is the same."""
        if self._judged is not None and abs(self._judged[0] - own_us) <= JITTER_US:
            return self._judged[1]
        sane = self.clock_is_known and abs(self._offset_of(own_us)) <= self._limit_us
        self._judged = own_us, sane
        return sane

    def _offset_of(self, own_us: int) -> int:
        """Return how far a clock that is `own_us` beyond the monotonic one is from the median.

        The members' clocks are kept as distances from the monotonic clock, which nobody sets: so a
        jump of this machine's clock is seen at once, and not when the members are asked again. A
        member that does not answer counts as it was: else a mad clock would pass for sane as soon
        as nobody could be asked.
        """
        told = (peer.beyond_us for peer in self._voters)
        return own_offset_us(theirs_us - own_us for theirs_us in told if theirs_us is not None)

    async def run(self) -> None:
        """Ask for ever."""
        while True:
            await self.ask()
            self._mention_clock()
            await asyncio.sleep(INTERVAL_S if self.clock_is_known else SOON_S)

    async def ask(self, *, digest_within_s: float | None = None) -> list[pb.NodeStatus]:
        """Ask every peer now and return what they say; with a digest, wait that long for it."""
        return await asyncio.gather(*(self._ask(peer, digest_within_s) for peer in self._peers))

    def last_told(self) -> list[pb.NodeStatus]:
        """Return what every peer said when it was last asked, at most a second or two ago."""
        return [peer.status for peer in self._peers]

    async def _ask(self, peer: _Peer, digest_within_s: float | None) -> pb.NodeStatus:
        before_us = _monotonic_us()
        request = pb.GetNodeStatusRequest(include_digest=digest_within_s is not None)
        timeout_s = TIMEOUT_S if digest_within_s is None else digest_within_s
        answer = await self._ask_one(peer.status.name, request.SerializeToString(), timeout_s)
        after_us = _monotonic_us()
        told = None if answer is None else _decoded(answer)
        if told is None:
            name = peer.status.name  # which may have moved since, or left
            seat = next((seat for seat in self._others() if seat.name == name), Seat(name))
            peer.status = _unreachable(seat)
            return peer.status
        if digest_within_s is None:  # making a digest takes time, which would look like an offset
            theirs_us = told.clock.ToMicroseconds()
            peer.beyond_us = theirs_us - (before_us + after_us) // 2
            self._judged = None
        peer.status = told
        return told

    def _have_told(self) -> bool:
        """Tell whether a majority has told the time, and nobody else is worth waiting for.

        Of two clocks that differ nobody can tell which is right: the third may be about to say it.
        """
        own_us = self._clock_us() - _monotonic_us()
        voters = self._voters
        told = [peer.beyond_us for peer in voters if peer.beyond_us is not None]
        if 2 * (len(told) + 1) <= len(voters) + 1:
            return False
        agreed = all(abs(theirs_us - own_us) <= self._limit_us for theirs_us in told)
        self._disputed_until_us = self._disputed_until_us or _monotonic_us() + DISPUTE_US
        all_told = len(told) == len(voters)
        return agreed or all_told or _monotonic_us() >= self._disputed_until_us

    def _mention_clock(self) -> None:
        self.clock_is_known = self.clock_is_known or self._have_told()
        self._judged = None
        if not self.clock_is_known:
            return
        mad = not self.clock_is_sane()
        if mad and not self._said_mad:
            log.error(
                "this machine's clock is %.1f s off the members' median: no ballots are taken "
                "here until it is mended",
                self.offset_us / 1e6,
            )
        elif self._said_mad and not mad:
            log.warning("this machine's clock agrees with the members' again")
        self._said_mad = mad


def _monotonic_us() -> int:
    return monotonic_ns() // 1000


def _decoded(answer: bytes) -> pb.NodeStatus | None:
    try:
        return pb.NodeStatus.FromString(answer)
    except DecodeError:  # of a program that answers in another way
        return None


def _unreachable(seat: Seat) -> pb.NodeStatus:
    return pb.NodeStatus(
        name=seat.name,
        client_endpoint=seat.client,
        officer_endpoint=seat.officer,
        learner=not seat.votes,
        reachable=False,
    )
