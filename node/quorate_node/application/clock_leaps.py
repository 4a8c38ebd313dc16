"""Checks that keep a wrong clock from deciding a request.

When a machine's clock leaps, the node waits for a while before it believes the new time (see
`NodeClock`). Requests whose outcome depends on that must be retried later. The cluster clock can be
wrong too: it stays ahead of the members' clocks until an officer sets it back.
"""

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
        """Raise NotCommitted if an unconfirmed leap of the clock decides whether ballots count.

        Such ballots must not be accepted, since the leap may be right. Nor must they be rejected,
        since it may be wrong. `find_elections` returns the elections that they are cast in.
        """
        if not self._clock.start_checked.is_set():
            await self._await_start_check(timeout_s)
        wait = self._clock.wait
        if wait is None:
            return  # there is no unconfirmed leap

        trusted_us = self._clock.reading_us()
        machine_us = trusted_us + wait.leap_us

        def is_in_doubt(state: Elections) -> bool:
            for election in find_elections(state):
                leap_ends_it = not state.is_over(election) and election.due_us <= machine_us
                is_open_by_trusted_time = election.has_opened(trusted_us)
                leap_opens_it = not is_open_by_trusted_time and election.has_opened(machine_us)
                if leap_ends_it or leap_opens_it:
                    return True
            return False

        if await self._replica.read_latest(is_in_doubt, timeout_s):
            problem = "has leapt past"
            if wait.at_start:
                problem = "was not synchronised when the node started, and is past"
            raise NotCommitted(
                f"this node's clock {problem} the election's time, and it waits up to "
                f"{wait.left_us // SECOND_US + 1} s to see whether that is right"
            )

    async def _await_start_check(self, timeout_s: float) -> None:
        """Wait until the node has checked its clock after starting. Raises NotCommitted."""
        try:
            async with asyncio.timeout(timeout_s):
                await self._clock.start_checked.wait()
        except TimeoutError:
            raise NotCommitted("the cluster has no leader; nothing was done") from None

    async def check_setting_back(self) -> None:
        """Raise NotCommitted unless a majority of the nodes agrees with this node's time.

        Only then may the cluster clock be set back to that time.
        """
        wait = self._clock.wait
        if wait is not None:
            problem = "is not synchronised" if wait.at_start else "has just leapt"
            raise NotCommitted(f"this node's clock {problem}: try again when its wait is over")
        if not await self._clock.peers.majority_agrees():
            raise NotCommitted("no majority of the nodes agrees on the time: correct their clocks")

    def cluster_is_ahead(self) -> bool:
        """Return whether the cluster clock is ahead of the members' clocks."""
        return self._clock.cluster_ahead_us(self._replica.cluster_us) > 0

    def has_passed_early(self, time_us: int) -> bool:
        """Return whether a time has passed by the cluster clock only because that is ahead."""
        is_between = self._clock.reading_us() < time_us <= self._replica.cluster_us
        return is_between and self.cluster_is_ahead()
