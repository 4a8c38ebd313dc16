"""What a wrong clock means for requests: which must wait, and which it causes to be refused."""

import asyncio
from collections.abc import Callable, Iterable

from quorate_node.cluster.node_clock import SECOND_US, NodeClock
from quorate_replication import Elections, NotCommitted, Replica
from quorate_replication.state.election import Election

FindElections = Callable[[Elections], Iterable[Election]]


class ClockChecks:
    """Checks requests against this node's clock."""

    def __init__(self, replica: Replica, clock: NodeClock) -> None:
        self._replica = replica
        self._clock = clock

    async def check_ballots(self, find_elections: FindElections, timeout_s: float) -> None:
        """Raise NotCommitted if a leap that is not believed yet decides whether ballots count.

        They must not be accepted, since the leap may be right, nor rejected, since it may be wrong.
        """
        if not self._clock.start_checked.is_set():
            await self._await_start_check(timeout_s)
        wait = self._clock.wait
        if wait is None:
            return
        trusted_us = self._clock.reading_us()
        machine_us = trusted_us + wait.leap_us

        def is_in_doubt(state: Elections) -> bool:
            for election in find_elections(state):
                ends = not state.is_over(election) and election.due_us <= machine_us
                opens = not election.has_opened(trusted_us) and election.has_opened(machine_us)
                if ends or opens:
                    return True
            return False

        if await self._replica.read_latest(is_in_doubt, timeout_s):
            raise NotCommitted(
                "this node's clock has leapt past the election's time, and it waits up to "
                f"{wait.left_us // SECOND_US + 1} s to see whether that is right"
            )

    async def _await_start_check(self, timeout_s: float) -> None:
        try:
            async with asyncio.timeout(timeout_s):
                await self._clock.start_checked.wait()
        except TimeoutError:
            raise NotCommitted("the cluster has no leader; nothing was done") from None

    async def check_setting_back(self) -> None:
        """Raise NotCommitted unless this node's reading is what a majority reads now."""
        if self._clock.wait is not None:
            raise NotCommitted("this node's clock has just leapt: try again when its wait is over")
        if not await self._clock.peers.majority_agrees():
            raise NotCommitted("no majority of the nodes agrees on the time: correct their clocks")

    def cluster_is_ahead(self) -> bool:
        """Return whether the cluster clock is ahead of the members' clocks."""
        return self._clock.cluster_ahead_us(self._replica.cluster_us) > 0

    def has_passed_early(self, time_us: int) -> bool:
        """Return whether a time has passed by the cluster clock only because that is ahead."""
        is_between = self._clock.reading_us() < time_us <= self._replica.cluster_us
        return is_between and self.cluster_is_ahead()
