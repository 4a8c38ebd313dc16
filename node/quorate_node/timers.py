"""Aligned timers for background tasks, and the timer for the opening and end of elections.

Periodic tasks sleep until the next multiple of their period, so the process wakes once for all of
them.

Elections open and end by the cluster clock. That advances only when a majority of the nodes has put
a reading of its own clock into the log, which every proposal does. Every node sets a timer for the
next opening or end and then proposes its reading. So an election opens and closes within one commit
of its time, and an idle cluster writes nothing.

A leader that cannot gather a majority's readings hands the leadership over.
"""

import asyncio
import logging
from contextlib import suppress
from typing import Protocol

from quorate_proto.internal import command_pb2 as pb
from quorate_replication import ClusterError, Elections, Replica
from quorate_replication.state.clock import NEVER_US

CLOCK_SLACK_S = 0.002  # uvloop's clock has whole milliseconds, so a task may wake early
MIN_POLL_S = 0.1  # between two reads of the state, which may change constantly


async def next_tick(period_s: float) -> None:
    """Sleep until the next multiple of a period, by the loop's clock."""
    now = asyncio.get_running_loop().time() + CLOCK_SLACK_S
    await asyncio.sleep(period_s - now % period_s + CLOCK_SLACK_S)


async def wait_for_change(replica: Replica, since: int, timeout_s: float | None = None) -> None:
    """Sleep until the state has changed, but at least until the next tick.

    `since` is the value of `Replica.changes` before the last read.
    """
    with suppress(TimeoutError):
        async with asyncio.timeout(timeout_s):
            await next_tick(MIN_POLL_S)
            if replica.changes == since:
                await replica.wait_for_change(since)


log = logging.getLogger(__name__)

MAX_SLEEP_S = 1.0  # short, because the clock may be adjusted
RETRY_S = 0.05
TIMEOUT_S = 5.0
AHEAD_US = 1_000_000
"""A reading this far in the future is wrong: NTP never steps a clock back by so much."""
HANDOVER_TICK_S = 1.0
HANDOVER_TICKS = 3
"""How many ticks a leader may be stuck at first: more than sane clocks differ by default."""
MAX_HANDOVER_TICKS = 300


class Clock(Protocol):
    """This member's clock, compared with the others' (see `PeerMonitor`)."""

    def reading_us(self) -> int:
        """Return the reading for the log, in microseconds since 1970 UTC."""
        ...

    def clock_is_sane(self) -> bool:
        """Return whether the clock is close enough to the members' median."""
        ...


async def announce_members(replica: Replica, clock: Clock) -> None:
    """Ensure that the state knows whose readings make up the cluster clock.

    The cluster configuration in the log says so. In older data formats a command does.
    """
    while not await replica.read(lambda state: _knows_members(state, replica)):
        with suppress(ClusterError):
            await replica.barrier(TIMEOUT_S)
            if await replica.read(lambda state: _knows_members(state, replica)):
                return
            if clock.clock_is_sane():  # the proposal carries a reading
                members = pb.SetMembers(members=replica.status.configuration.names)
                await replica.propose(pb.Command(set_members=members), TIMEOUT_S)
        await asyncio.sleep(RETRY_S)


def _knows_members(state: Elections, replica: Replica) -> bool:
    """Return whether the state knows the members whose readings make up the cluster clock."""
    if state.cluster_config is not None:
        return True
    return state.clock.members == replica.status.configuration.names


async def close_on_time(replica: Replica, member: str, clock: Clock) -> None:
    """Propose a clock reading whenever `_next_end` has come, until cancelled.

    Also propose one if this member's last reading is in the future, so that a corrected clock
    replaces its wrong reading.
    """
    while True:
        since = replica.changes
        end_us, sent_us = await replica.read(lambda state: _next_end(state, member))
        now_us = clock.reading_us()
        has_ended = end_us is not None and now_us >= end_us
        is_reading_due = end_us is not None and has_ended and sent_us < end_us
        has_sent_future_time = sent_us > now_us + AHEAD_US
        if (is_reading_due or has_sent_future_time) and clock.clock_is_sane():
            try:
                await replica.send_clock(TIMEOUT_S)
            except ClusterError as error:
                log.debug("could not send the clock: %s", error)
                await asyncio.sleep(RETRY_S)
            continue

        # Sleep until the next end, or until the state changes.
        if is_reading_due:  # but this node's clock is off
            timeout_s = RETRY_S
        elif end_us is None or has_ended:
            timeout_s = MAX_SLEEP_S
        else:
            timeout_s = min((end_us - now_us) / 1e6, MAX_SLEEP_S)
        await wait_for_change(replica, since, timeout_s)


async def hand_over_if_stuck(replica: Replica, member: str, clock: Clock) -> None:
    """Give up the leadership while it may keep the cluster clock from advancing, until cancelled.

    A leader stays as long as it reaches a majority, but not all of that majority may have good
    clocks. Another member may reach enough that do. If none does, the handovers become rare.
    """
    allowed_ticks = HANDOVER_TICKS
    stuck_ticks = 0
    while True:
        await next_tick(HANDOVER_TICK_S)
        end_us, sent_us = await replica.read(lambda state: _next_end(state, member))
        # The end is overdue if this node's reading has passed it, but the cluster clock has not.
        is_overdue = end_us is not None and sent_us >= end_us
        if clock.clock_is_sane() and not is_overdue:
            allowed_ticks = HANDOVER_TICKS
            stuck_ticks = 0
            continue

        status = replica.status
        can_hand_over = status.leader == member and len(status.configuration.voters) > 1
        stuck_ticks = stuck_ticks + 1 if can_hand_over else 0
        if stuck_ticks > allowed_ticks:
            reason = "too few members' clocks confirm an end" if is_overdue else "its clock is off"
            log.warning("this node hands the leadership over: %s", reason)
            replica.hand_over()
            allowed_ticks = min(2 * allowed_ticks, MAX_HANDOVER_TICKS)
            stuck_ticks = 0


def _next_end(state: Elections, member: str) -> tuple[int | None, int]:
    """Return the next time that the cluster clock must pass, and a member's last reading.

    That time is when an election opens or ends, or a lease or an upload in the officers' store
    expires. It is None if nothing is due. A member without a reading gets `NEVER_US`, which is
    earlier than any time.
    """
    ends = (state.next_end_us(), state.office.next_end_us(state.clock.now_us))
    first_end_us = min((end_us for end_us in ends if end_us is not None), default=None)
    return first_end_us, state.clock.readings.get(member, NEVER_US)
