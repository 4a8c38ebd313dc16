"""How long voters wait at a given rate: a simulation of the queues, with service times as measured.

    python benchmarks/queueing.py

A node is a Python process: whatever its threads do, one of them runs at a time, and needs a core. A
ballot is received at its node, gathers with others for an entry of the log while one is under way,
costs the leader and both followers some work for the entry and a little for each ballot, and is
answered once a follower and the leader have it on disk. See docs/operations/scaling.md.

The service times, in milliseconds of CPU, are fitted to the rates of one run of `make bench`: the
first table compares them.
"""

import heapq
import itertools
import random
import statistics
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import partial

RECEIVE, STREAMED = 0.92, 0.18  # a ballot at its node: by a call of its own, or over a stream
LEAD, FOLLOW, APPLY = 2.4, 1.7, 0.012  # a step of the log, at the leader and others; a ballot in it
SYNC, WIRE = 0.20, 0.10  # neither takes a core
NODES, LEADER = 3, 0
BALLOTS = 20_000
MEASURED = {1: 249, 16: 1084, 64: 1662, 256: 2050}
"""Ballots a second, by how many were outstanding, on two cores for all."""

Done = Callable[[], None]
Work = tuple[float, float, Done]


@dataclass
class Node:
    """What waits for a node's interpreter lock, and for its next entry."""

    work: deque[Work] = field(default_factory=deque[Work])
    is_busy: bool = False
    began: float = 0.0
    gathering: list[Done] = field(default_factory=list[Done])
    is_under_way: bool = False


class Cluster:
    """Three nodes that share so many cores."""

    def __init__(self, cores: int, receive: float, seed: int = 1) -> None:
        self.now, self._cores, self._receive = 0.0, cores, receive
        self._events: list[tuple[float, int, Done]] = []
        self._serial = itertools.count()
        self._nodes = [Node() for _ in range(NODES)]
        self.rng = random.Random(seed)  # noqa: S311 - a simulation

    def after(self, delay: float, what: Done) -> None:
        """Let something happen."""
        heapq.heappush(self._events, (self.now + delay, next(self._serial), what))

    def run(self) -> None:
        """Let all happen."""
        while self._events:
            self.now, _, what = heapq.heappop(self._events)
            what()

    def cast(self, done: Done) -> None:
        """Let a ballot come to any node."""
        number = self.rng.randrange(NODES)
        self._do(number, self._receive, 0, lambda: self._gather(number, done))

    def _do(self, number: int, step: float, more: float, done: Done) -> None:
        """Let a node work: for a step, whose time varies as measured ones do, and for more."""
        self._nodes[number].work.append((step, more, done))
        self._begin()

    def _begin(self) -> None:
        waiting = [node for node in self._nodes if node.work and not node.is_busy]
        for node in sorted(waiting, key=lambda node: node.began)[: self._cores]:
            self._cores, node.is_busy, node.began = self._cores - 1, True, self.now
            step, more, done = node.work.popleft()
            some = [(more, done)]
            if step != self._receive:  # what else has come for the log is the same step
                some += [(more, done) for each, more, done in node.work if each == step]
                node.work = deque(each for each in node.work if each[0] != step)
            took = self.rng.gammavariate(4, step / 4) + sum(more for more, _ in some)
            self.after(took, partial(self._end, node, [done for _, done in some]))

    def _end(self, node: Node, some: list[Done]) -> None:
        self._cores, node.is_busy = self._cores + 1, False
        for done in some:
            done()
        self._begin()

    def _gather(self, number: int, done: Done) -> None:
        node = self._nodes[number]
        node.gathering.append(done)
        if not node.is_under_way:
            self._propose(number)

    def _propose(self, number: int) -> None:
        node = self._nodes[number]
        ballots, node.gathering = node.gathering, []
        node.is_under_way = bool(ballots)
        if not ballots:
            return
        have = list[int]()

        def durable(where: int) -> None:
            have.append(where)
            if len(have) == NODES // 2 + 1:
                self.after(WIRE, lambda: self._answer(number, ballots))

        def copy(where: int) -> None:
            step, apply = LEAD if where == LEADER else FOLLOW, APPLY * len(ballots)
            self._do(where, step, apply, lambda: self.after(SYNC + WIRE, lambda: durable(where)))

        for where in range(NODES):
            self.after(WIRE, partial(copy, where))

    def _answer(self, number: int, ballots: list[Done]) -> None:
        for done in ballots:
            done()
        self._propose(number)


def closed(cores: int, outstanding: int, receive: float = RECEIVE) -> float:
    """Return the ballots a second when so many voters each cast one after the other."""
    cluster, left = Cluster(cores, receive), iter(range(BALLOTS))

    def cast() -> None:
        if next(left, None) is not None:
            cluster.cast(cast)

    for _ in range(outstanding):
        cast()
    cluster.run()
    return BALLOTS / cluster.now * 1000


def opened(cores: int, rate: float, receive: float = RECEIVE) -> tuple[float, float]:
    """Return the median and the 90th percentile of the waits, ms, at a rate a second."""
    cluster, waits = Cluster(cores, receive), list[float]()

    def arrive(number: int) -> None:
        came = cluster.now
        cluster.cast(lambda: waits.append(cluster.now - came))
        if number:
            cluster.after(cluster.rng.expovariate(rate / 1000), lambda: arrive(number - 1))

    arrive(BALLOTS)
    cluster.run()
    waits.sort()
    return statistics.median(waits), waits[len(waits) * 9 // 10]


def _rows() -> Iterator[str]:
    yield "| outstanding, 2 cores for all | simulated a second | measured |\n| --- | --- | --- |"
    for outstanding, measured in MEASURED.items():
        yield f"| {outstanding} | {closed(2, outstanding):,.0f} | {measured:,} |"
    yield "\n| cores | ballots come | a second at most | p50 / p90 ms at a third |"
    yield "| --- | --- | --- | --- |"
    for cores in (2, 3):
        for how, receive in (("one by one", RECEIVE), ("over streams", STREAMED)):
            most = closed(cores, 2000, receive)
            waits = opened(cores, most / 3, receive)
            yield f"| {cores} | {how} | {most:,.0f} | {waits[0]:.1f} / {waits[1]:.1f} |"


if __name__ == "__main__":
    for row in _rows():
        print(row)
