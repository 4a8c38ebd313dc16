"""Applies the retention period: deletes each finished election's ballots when its time has come.

Every node sends its clock reading once that has passed an election's time. The leader proposes the
deletion once the cluster clock has passed it too. So an idle cluster writes nothing meanwhile.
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
"""Once a time has come, and between two scans of the elections."""
MAX_SLEEP_S = 60.0  # the clock may be adjusted
COUNT_TIMEOUT_S = 60.0  # a longer count goes on, and the next attempt finds it


class _Schedule(NamedTuple):
    """The finished elections with the ends of their retention periods, the earliest first."""

    version: object
    due: list[tuple[int, str]]


class RetentionTask:
    """One node's part in applying the retention period. `member` is its name."""

    def __init__(self, replica: Replica, member: str, clock: Clock, results: ResultQueries) -> None:
        self._replica = replica
        self._member = member
        self._clock = clock
        self._results = results
        self._schedule = _Schedule(None, [])
        self._too_large = set[str]()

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
            await wait_for_change(self._replica, since, sleep_s and max(sleep_s - POLL_S, 0.0))

    async def _advance(self) -> float | None:
        """Do what is due. Return the seconds until more may be, or None if nothing is scheduled."""
        now_us = self._clock.reading_us()
        cluster_us, sent_us = await self._replica.read(self._refresh)
        due = [each for each in self._schedule.due if each[1] not in self._too_large]
        if not due:
            return None
        if self._clock.clock_is_sane():  # every proposal carries a clock reading
            if any(max(cluster_us, sent_us) < due_us <= now_us for due_us, _ in due):
                await self._replica.send_clock(TIMEOUT_S)
            for due_us, name in due:
                if due_us <= cluster_us and self._replica.status.leader == self._member:
                    await self._expire(name)
        return min(max((due[0][0] - now_us) / 1e6, POLL_S), MAX_SLEEP_S)

    def _refresh(self, state: Elections) -> tuple[int, int]:
        """Update the schedule, and return the cluster clock and this member's last reading."""
        version = state.version, state.next_end_us()  # an election may also end by the clock
        if version != self._schedule.version:
            self._schedule = _Schedule(version, _due(state) if state.retention_s else [])
        return state.clock.now_us, state.clock.readings.get(self._member, NEVER_US)

    async def _expire(self, name: str) -> None:
        try:
            kept = await self._results.to_keep(name, COUNT_TIMEOUT_S)
        except (ClusterError, OSError) as error:  # the other elections need not wait for it
            log.debug("the deletion of %r has to wait: %s", name, error)
            return
        if kept is Outcome.RESULT_TOO_LARGE:
            log.warning("the ballots of %r stay: its result is too large to keep instead", name)
            self._too_large.add(name)
        elif isinstance(kept, pb.KeptResult):
            command = pb.Command(expire_election=pb.ExpireElection(name=name, kept=kept))
            if await self._replica.propose(command, TIMEOUT_S) is Outcome.ACCEPTED:
                log.info("deleted the ballots of %r after the retention period", name)


def _due(state: Elections) -> list[tuple[int, str]]:
    finished = (e for e in state.in_order() if check_deletion(state, e) is Outcome.ACCEPTED)
    ends = ((expire_us(state, election), election.name) for election in finished)
    return sorted((due_us, name) for due_us, name in ends if due_us is not None)
