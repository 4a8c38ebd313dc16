"""The time by which a node works. It waits before it believes a leap of the machine's clock.

There are three clocks here. The machine's clock comes from `PeerMonitor`. The trusted time is this
node's reading, which every batch that it proposes carries into the log. The cluster clock follows
from a majority's readings, and opens and closes elections.

`PeerMonitor` notices a clock that differs from the others. It cannot notice one that all nodes
share, and an election that such a clock closes never reopens. So:

Rule 1: a reading that leaps ahead of the monotonic clock by more than an hour is not believed
        until it has lasted for `clock_leap_wait_s`.
Rule 2: a starting node has no earlier reading but the log's. It waits if the system's clock is not
        synchronised and would close an election, until `clock_start_wait_s` after its start.
Rule 3: during a wait, the readings continue from the last trusted one.
Rule 4: a leap that closes no election is believed at once if the trusted time is behind the
        cluster clock. The machine's clock was behind, and has been corrected.
"""

import asyncio
import logging
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import NamedTuple

from quorate_common.system_clock import is_synchronised, uptime_us
from quorate_node.cluster.peers import PeerMonitor
from quorate_node.timers import next_tick
from quorate_replication import Elections, NotCommitted, Replica
from quorate_replication.state.clock import NEVER_US, is_ahead

log = logging.getLogger(__name__)

SECOND_US = 1_000_000
LEAP_US = 3600 * SECOND_US
POLL_S = 0.5
START_POLL_S = 0.02  # the node is not ready meanwhile
READ_TIMEOUT_S = 1.0


@dataclass(frozen=True, slots=True)
class ClockWait:
    """A leap that is not believed yet."""

    leap_us: int
    """How far the machine's clock is ahead of the trusted time."""
    ends_at_uptime_us: int
    at_start: bool = False
    """Whether this is the wait of rule 2, rather than of rule 1."""

    @property
    def left_us(self) -> int:
        """How long the wait may still last."""
        return max(0, self.ends_at_uptime_us - uptime_us())


class _LogTimes(NamedTuple):
    """The cluster clock, the latest reading in the log, and when the next election closes."""

    cluster_us: int
    newest_us: int
    next_close_us: int | None

    @classmethod
    def from_state(cls, state: Elections) -> "_LogTimes":
        newest_us = max((state.clock.now_us, *state.clock.readings.values()))
        return cls(state.clock.now_us, newest_us, state.next_close_us())

    def would_close(self, reading_us: int) -> bool:
        """Return whether a reading is late enough to close an election."""
        return self.next_close_us is not None and reading_us >= self.next_close_us


class NodeClock:
    """This node's time, in microseconds since 1970 UTC.

    Args:
        peers: supplies the machine's time, once it has compared that with the other members'.
        leap_wait_s: the wait of rule 1.
        start_wait_s: the longest wait of rule 2.
    """

    def __init__(self, peers: PeerMonitor, *, leap_wait_s: float, start_wait_s: float) -> None:
        self.peers = peers
        self._leap_wait_us = int(leap_wait_s * SECOND_US)
        self._start_ends_at_uptime_us = uptime_us() + int(start_wait_s * SECOND_US)
        # The trusted time less the uptime: when the machine booted, by the trusted clock.
        self._trusted_boot_us: int | None = None
        self._wait: ClockWait | None = None
        self.start_checked = asyncio.Event()
        """Set once the node knows whether rule 2 applies. It proposes nothing before."""
        if not start_wait_s or is_synchronised() is not False:  # None: the system does not say
            self.start_checked.set()

    def reading_us(self) -> int:
        """Return the time that this node trusts."""
        machine_us = self.peers.reading_us()
        if not self.peers.clock_is_known:  # the comparison may still correct it by any amount
            return machine_us
        current_uptime_us = uptime_us()
        self._follow_machine_clock(machine_us - current_uptime_us)
        if self._wait is None or self._trusted_boot_us is None:
            return machine_us
        return self._trusted_boot_us + current_uptime_us  # rule 3

    def batch_reading_us(self) -> int | None:
        """Return the reading for a batch, or None while the node must not propose."""
        return self.reading_us() if self.start_checked.is_set() else None

    def clock_is_sane(self) -> bool:
        """Return whether the machine's clock is close enough to the members' median."""
        return self.peers.clock_is_sane()

    def check(self) -> None:
        """Raise NotCommitted, with the cause, unless the machine's clock is known to be sane."""
        if self.clock_is_sane():
            return
        if not self.peers.clock_is_known:
            raise NotCommitted(
                "this node has not heard from enough other nodes since it started: ask another node"
            )
        raise NotCommitted("this node cannot trust its clock: ask another node")

    @property
    def wait(self) -> ClockWait | None:
        """The leap that this node does not believe yet."""
        self.reading_us()  # notices a new leap
        return self._wait

    def cluster_ahead_us(self, cluster_us: int) -> int:
        """Return how far the cluster clock is ahead of this node's, or 0 if that is not certain."""
        if not self.clock_is_sane() or self.wait is not None:
            return 0
        median_us = self.reading_us() - self.peers.offset_us
        return cluster_us - median_us if is_ahead(cluster_us, median_us) else 0

    async def run(self, replica: Replica) -> None:
        """Begin and end the waits that depend on the log, until cancelled."""
        if not self.start_checked.is_set():
            await self._check_start(replica)
            self.start_checked.set()
        while True:
            if self.wait is not None:
                self._end_needless_wait(await replica.read(_LogTimes.from_state))
            await next_tick(POLL_S)

    def _follow_machine_clock(self, boot_us: int) -> None:
        """Trust the machine's clock, or wait. `boot_us` is that clock less the uptime."""
        leap_us = 0 if self._trusted_boot_us is None else boot_us - self._trusted_boot_us
        wait = self._wait
        known_leap_us = 0 if wait is None else wait.leap_us
        is_new_leap = leap_us > known_leap_us + LEAP_US
        if is_new_leap and self._leap_wait_us:  # rule 1; a wait of 0 switches the rule off
            self._begin_wait(ClockWait(leap_us, uptime_us() + self._leap_wait_us))
        elif wait is None:  # the normal case: the trusted time is the machine's
            self._trusted_boot_us = boot_us
        elif not wait.left_us:
            self._believe_machine_clock("the wait is over")
        elif leap_us <= LEAP_US and not wait.at_start:
            self._believe_machine_clock("it was corrected")
        else:  # the wait goes on
            self._wait = replace(wait, leap_us=leap_us)

    async def _check_start(self, replica: Replica) -> None:
        """Apply rule 2, as soon as the node has compared clocks and has the whole log."""
        while uptime_us() < self._start_ends_at_uptime_us:
            if self.peers.clock_is_known:
                with suppress(NotCommitted):
                    times = await replica.read_latest(_LogTimes.from_state, READ_TIMEOUT_S)
                    self._wait_if_closing(times)
                    return
            await asyncio.sleep(START_POLL_S)

    def _wait_if_closing(self, times: _LogTimes) -> None:
        """Begin the wait of rule 2 if the clock is past the log and would close an election."""
        reading_us = self.reading_us()
        has_logged_time = times.newest_us > NEVER_US  # a new cluster's log has no reading
        is_ahead_of_log = has_logged_time and reading_us > times.newest_us
        if times.would_close(reading_us) and is_ahead_of_log:
            self._trusted_boot_us = times.newest_us - uptime_us()
            leap_us = reading_us - times.newest_us
            self._begin_wait(ClockWait(leap_us, self._start_ends_at_uptime_us, at_start=True))

    def _end_needless_wait(self, times: _LogTimes) -> None:
        """End a wait early if the clock is synchronised or does no harm (rules 2 and 4)."""
        wait = self.wait
        if wait is None:
            return
        closes_election = times.would_close(self.peers.reading_us())
        if wait.at_start and is_synchronised():
            self._believe_machine_clock("it is synchronised")
        elif closes_election:
            return
        elif wait.at_start or is_ahead(times.cluster_us, self.reading_us()):
            self._believe_machine_clock("it closes no election")

    def _begin_wait(self, wait: ClockWait) -> None:
        self._wait = wait
        problem = "is not synchronised, and is" if wait.at_start else "has leapt, and is"
        log.warning(
            "this machine's clock %s %.0f s past the last trusted time: it is not believed for up "
            "to %.0f s; correct it now if it is wrong",
            problem,
            wait.leap_us / SECOND_US,
            wait.left_us / SECOND_US,
        )

    def _believe_machine_clock(self, reason: str) -> None:
        self._wait = None
        self._trusted_boot_us = self.peers.reading_us() - uptime_us()
        log.warning("this machine's clock is believed again: %s", reason)
