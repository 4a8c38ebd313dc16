"""Applies the retention period: deletes each finished election's ballots when its time has come.

The state machine knows the time only as the cluster clock, which advances when a majority of the
nodes has proposed a reading of its own clock (see `timers`). So every node proposes a reading once
its own clock has passed the end of an election's retention period. The leader proposes the deletion
once the cluster clock has passed it too. An idle cluster writes nothing before then.
"""

import asyncio
import logging
from typing import NamedTuple

from quorate_node.application.queries import ResultQueries
from quorate_node.timers import TIMEOUT_S, Clock, wait_for_change
from quorate_proto.internal import command_pb2 as pb
from quorate_replication import ClusterError, Elections, Outcome, Replica
from quorate_replication.state.clock import NEVER_US
from quorate_replication.state.commands.deletion import check_deletion, expire_us

log = logging.getLogger(__name__)

POLL_S = 1.0
"""The shortest time between two scans of the elections, and the pause before another attempt."""
MAX_SLEEP_S = 60.0  # the clock may be adjusted
COUNT_TIMEOUT_S = 60.0  # a longer count goes on, and the next attempt finds it


class _Expiry(NamedTuple):
    """The end of a finished election's retention period."""

    due_us: int
    election_name: str


class _Schedule(NamedTuple):
    """The expiries of all finished elections, the earliest first."""

    version: object
    """Identifies the state from which they were read."""
    expiries: list[_Expiry]


class RetentionTask:
    """One node's part in applying the retention period. `member` is its name."""

    def __init__(self, replica: Replica, member: str, clock: Clock, results: ResultQueries) -> None:
        self._replica = replica
        self._member = member
        self._clock = clock
        self._results = results
        self._schedule = _Schedule(None, [])
        self._too_large = set[str]()  # the elections whose results cannot replace their ballots
        self._awaiting_review = dict[str, object]()
        """The elections that wait for a review of write-ins, with the version that said so.

        Only an officer's action ends that wait, so they are checked again only after a change.
        """

    async def run(self) -> None:
        """Run until cancelled."""
        while True:
            since = self._replica.changes
            try:
                sleep_s = await self._advance()
            except (ClusterError, OSError) as error:
                log.debug("the retention period has to wait: %s", error)
                sleep_s = POLL_S

            await asyncio.sleep(POLL_S)
            remaining_s = None if sleep_s is None else max(sleep_s - POLL_S, 0.0)
            await wait_for_change(self._replica, since, remaining_s)

    async def _advance(self) -> float | None:
        """Do what is due. Return the seconds until the next check, or None if nothing expires."""
        now_us = self._clock.reading_us()
        cluster_us, sent_us = await self._replica.read(self._refresh_schedule)
        expiries = [
            expiry
            for expiry in self._schedule.expiries
            if expiry.election_name not in self._too_large
            and self._awaiting_review.get(expiry.election_name) != self._schedule.version
        ]
        if not expiries:
            return None

        if self._clock.clock_is_sane():  # every proposal carries a clock reading
            # Send a reading if an expiry has passed here, but the log does not show that yet: it is
            # later than both the cluster clock and this node's last reading.
            logged_us = max(cluster_us, sent_us)
            if any(logged_us < expiry.due_us <= now_us for expiry in expiries):
                await self._replica.send_clock(TIMEOUT_S)
            for expiry in expiries:
                if expiry.due_us <= cluster_us and self._replica.status.leader == self._member:
                    await self._expire(expiry.election_name)

        until_first_s = (expiries[0].due_us - now_us) / 1e6
        return min(max(until_first_s, POLL_S), MAX_SLEEP_S)

    def _refresh_schedule(self, state: Elections) -> tuple[int, int]:
        """Update the schedule, and return the cluster clock and this node's last reading.

        A node without a reading gets `NEVER_US`, which is earlier than any time.
        """
        version = state.version, state.next_end_us()  # an election may also end by the clock
        if version != self._schedule.version:
            expiries = _list_expiries(state) if state.retention_s else []
            self._schedule = _Schedule(version, expiries)
        return state.clock.now_us, state.clock.readings.get(self._member, NEVER_US)

    async def _expire(self, name: str) -> None:
        """Propose to replace an election's ballots by its result."""
        try:
            kept_result = await self._results.result_to_keep(name, COUNT_TIMEOUT_S)
        except (ClusterError, OSError) as error:  # the other elections need not wait for it
            log.debug("the deletion of %r has to wait: %s", name, error)
            return
        if kept_result is Outcome.RESULT_TOO_LARGE:
            log.warning("the ballots of %r stay: its result is too large to keep instead", name)
            self._too_large.add(name)
        elif kept_result is Outcome.AWAITS_WRITE_INS:
            if name not in self._awaiting_review:
                log.warning("the ballots of %r stay until an officer reviews its write-ins", name)
            self._awaiting_review[name] = self._schedule.version
        elif isinstance(kept_result, pb.KeptResult):
            command = pb.Command(expire_election=pb.ExpireElection(name=name, kept=kept_result))
            if await self._replica.propose(command, TIMEOUT_S) is Outcome.ACCEPTED:
                log.info("deleted the ballots of %r after the retention period", name)


def _list_expiries(state: Elections) -> list[_Expiry]:
    """Return the expiries of the elections whose ballots may be deleted, the earliest first."""
    expiries: list[_Expiry] = []
    for election in state.in_order():
        if check_deletion(state, election) is not Outcome.ACCEPTED:  # unfinished, or deleted
            continue
        due_us = expire_us(state, election)
        if due_us is not None:
            expiries.append(_Expiry(due_us, election.name))
    return sorted(expiries)
