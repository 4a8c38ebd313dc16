"""What a healthy majority owes its clients: ballots, reads, and elections that end on time.

A client asks all nodes of the majority, and takes the first answer.
"""

import asyncio
import statistics
from collections.abc import Callable, Coroutine, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import count, pairwise
from typing import Any

from quorate_node.timers import announce_members, close_on_time, hand_over_if_stuck
from quorate_proto.internal import command_pb2 as pb
from quorate_replication import Replica
from quorate_replication.errors import NotCommitted, OutcomeUnknown
from quorate_replication.state.outcome import Outcome
from simulation import commands
from simulation.cluster import Cluster
from simulation.loop import EPOCH_US
from simulation.node import SimNode
from simulation.rpc import Lost, ask

FAILURES = (NotCommitted, OutcomeUnknown, Lost)
MAX_SKEW_US = 2_000_000
PAUSE_S = 0.7  # between one client's requests
POLL_S = 0.1
Question = Callable[[Replica], Coroutine[Any, Any, Any]]


@dataclass(frozen=True, slots=True)
class Limits:
    """What counts as progress, in virtual seconds. The defaults are for a healthy majority."""

    first_write_s: float = 5.0
    watch_s: float = 12.0
    """For how long ballots and reads are sent."""
    gap_s: float = 4.0
    """The longest time without a ballot, or without a read."""
    median_ballot_s: float = 0.25
    closing_s: float = 10.0
    """From an election's end until it is closed. That allows for two handovers."""


class KnownClock:
    """Stands in for `PeerMonitor`: a node knows whether its clock is wrong."""

    def __init__(self, node: SimNode) -> None:
        self._node = node

    def reading_us(self) -> int:
        return self._node.clock_us()

    def clock_is_sane(self) -> bool:
        return abs(self._node.skew_us) <= MAX_SKEW_US


def start_timers(node: SimNode, replica: Replica) -> None:
    """Run the product's timers in a node's process."""
    clock = KnownClock(node)

    async def until_stopped(timer: Callable[..., Coroutine[Any, Any, None]], *names: str) -> None:
        with suppress(NotCommitted):
            await timer(replica, *names, clock)

    node.world.loop.create_task(until_stopped(announce_members))
    node.world.loop.create_task(until_stopped(close_on_time, node.name))
    node.world.loop.create_task(until_stopped(hand_over_if_stuck, node.name))


class NoProgressError(Exception):
    """The majority has not served within a limit."""


class ProgressCheck:
    """Holds an election through the nodes of a majority."""

    def __init__(self, cluster: Cluster, majority: Sequence[SimNode], limits: Limits) -> None:
        self._cluster = cluster
        self._loop = cluster.loop
        self._majority = majority
        self._limits = limits
        self._numbers = count()
        self._ballot_times: list[float] = []
        self._ballot_durations_s: list[float] = []
        self._read_times: list[float] = []

    async def run(self) -> None:
        """Raise NoProgressError at the first limit that is missed."""
        limits = self._limits
        await self._commit(commands.register("creator", self._new_id()), limits.first_write_s)
        # It ends after the last ballot, so that only the nodes' timers can close it.
        ends_at = self._latest_time() + limits.gap_s + limits.watch_s + 1
        end_us = EPOCH_US + int(ends_at * 1e6)
        await self._commit(commands.create("creator", "vote", end_us, self._new_id()), limits.gap_s)
        await self._watch()
        while not any(_has_closed(node) for node in self._majority):
            if self._loop.now > ends_at + limits.closing_s:
                raise NoProgressError(f"an election is open {limits.closing_s} s after its end")
            await asyncio.sleep(POLL_S)

    def _latest_time(self) -> float:
        """Return the time now, or the cluster's if a majority of wrong clocks has put it ahead."""
        times = [self._loop.now]
        for node in self._majority:
            if node.serving is not None:
                clock = node.process.driver.state.clock
                readings_us = [clock.now_us, clock.readings.get(node.name, 0)]
                times.append((max(readings_us) - EPOCH_US) / 1e6)
        return max(times)

    def _new_id(self) -> bytes:
        return b"progress-%07d" % next(self._numbers)

    async def _ask(self, node: SimNode, question: Question) -> Any:
        """Return a node's answer, or None."""
        with suppress(*FAILURES):
            return await ask(self._loop, node, question, self._limits.gap_s)
        return None

    async def _commit(self, command: pb.Command, within_s: float) -> None:
        outcomes: list[Outcome] = []

        async def insist(node: SimNode) -> None:
            while not outcomes:
                outcome = await self._ask(node, lambda replica: replica.propose(command, within_s))
                if outcome is not None:
                    outcomes.append(outcome)
                await asyncio.sleep(POLL_S)

        clients = [self._loop.create_task(insist(node)) for node in self._majority]
        await asyncio.wait(clients, timeout=within_s, return_when=asyncio.FIRST_COMPLETED)
        for client in clients:
            client.cancel()
        if Outcome.ACCEPTED not in outcomes:
            kind = command.WhichOneof(command.DESCRIPTOR.oneofs[0].name)
            raise NoProgressError(f"{kind} was not accepted within {within_s} s: {outcomes}")

    async def _watch(self) -> None:
        limits = self._limits
        began = self._loop.now
        clients = []
        for node in self._majority:
            clients.append(self._loop.create_task(self._keep_voting(node)))
            clients.append(self._loop.create_task(self._keep_reading(node)))
        await asyncio.sleep(limits.watch_s)
        for client in clients:
            client.cancel()
        self._cluster.counts["acknowledged"] += len(self._ballot_times)
        self._cluster.counts["reads"] += len(self._read_times)
        for kind, times in (("ballot", self._ballot_times), ("read", self._read_times)):
            gap_s = max(end - start for start, end in pairwise([began, *times, self._loop.now]))
            if gap_s > limits.gap_s:
                raise NoProgressError(f"no {kind} succeeded for {gap_s:.1f} s")
        median_s = statistics.median(self._ballot_durations_s)
        if median_s > limits.median_ballot_s:
            raise NoProgressError(f"the median ballot took {median_s:.2f} s")

    async def _keep_voting(self, node: SimNode) -> None:
        while True:
            began = self._loop.now
            if await self._ask(node, self._vote_as_new_voter) is Outcome.ACCEPTED:
                self._ballot_times.append(self._loop.now)
                self._ballot_durations_s.append(self._loop.now - began)
            await asyncio.sleep(PAUSE_S)

    async def _vote_as_new_voter(self, replica: Replica) -> Outcome:
        voter = self._new_id().decode()
        registration = commands.register(voter, self._new_id())
        ballot = commands.cast("vote", voter, "yes", self._new_id())
        _, outcome = await replica.propose_all((registration, ballot), self._limits.gap_s)
        return outcome

    async def _keep_reading(self, node: SimNode) -> None:
        async def read(replica: Replica) -> bool:
            return await replica.read_latest(
                lambda state: "vote" in state.elections, self._limits.gap_s
            )

        while True:
            if await self._ask(node, read):
                self._read_times.append(self._loop.now)
            await asyncio.sleep(PAUSE_S)


def _has_closed(node: SimNode) -> bool:
    if node.serving is None or node.process is None:
        return False
    state = node.process.driver.state
    election = state.elections.get("vote")
    return election is not None and state.is_over(election)
