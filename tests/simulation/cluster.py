"""All nodes of one run, and what was noticed about them."""

import random
from collections import Counter
from collections.abc import Callable, Sequence
from typing import overload

from quorate_common.data_format import LATEST_FORMAT
from quorate_replication import EngineStatus
from quorate_replication.errors import (
    DiskFailure,
    EngineStartError,
    RejectedByCluster,
    Removed,
    RemovedError,
)
from simulation.checker import Applied, Final
from simulation.life import Ending, Life
from simulation.loop import VirtualLoop
from simulation.node import SimNode
from simulation.process import World
from simulation.rng import split
from simulation.trace import Trace
from simulation.wires import Wires

SPARE = 2
"""Machines that are no members at first."""


class Nodes(Sequence[SimNode]):
    """Those machines that are members, or should be; always as of now."""

    def __init__(self, machines: Sequence[SimNode]) -> None:
        self._machines = machines

    def _now(self) -> list[SimNode]:
        return [node for node in self._machines if node.belongs]

    def __len__(self) -> int:
        return len(self._now())

    @overload
    def __getitem__(self, index: int) -> SimNode: ...
    @overload
    def __getitem__(self, index: slice) -> list[SimNode]: ...
    def __getitem__(self, index: int | slice) -> SimNode | list[SimNode]:
        return self._now()[index]


class Cluster:
    """The nodes, their wires, and the incidents: ends of processes that nothing excuses.

    Args:
        size: how many nodes.
        rng: for everything that is left to chance.
        keep_all: keep the whole trace.
    """

    def __init__(self, size: int, rng: random.Random, *, keep_all: bool = False) -> None:
        self.loop = VirtualLoop()
        self.trace = Trace(lambda: self.loop.now, keep_all=keep_all)
        self.applied = Applied()
        self.counts: Counter[str] = Counter()
        self.incidents: list[str] = []
        self.changing = False
        """Whether an operator is changing the members."""
        self.restart: Callable[[SimNode, Exception | None], None] = lambda _node, _error: None
        self.wires = Wires(self.loop, split(rng), self.trace)
        world = World(
            loop=self.loop,
            wires=self.wires,
            trace=self.trace,
            applied=self.applied,
            names=tuple(f"n{number}" for number in range(1, size + 1)),
            format=rng.choice((None, LATEST_FORMAT)),
            old_programs=rng.random() < 0.5,
            snapshot_entries=rng.choice((20, 40, 80)),
            segment_bytes=rng.choice((1500, 4000, 20_000)),
        )
        spare = (f"n{size + number}" for number in range(1, SPARE + 1))
        self.machines = [
            SimNode(world, name, split(rng), self._ended) for name in (*world.names, *spare)
        ]
        self.nodes = Nodes(self.machines)
        self._by_name = {node.name: node for node in self.machines}
        self.last_statuses: dict[str, EngineStatus] = {}
        self._seen: dict[str, str] = {}
        self.loop.died = self._died
        self.loop.ran = self._ran
        self.loop.raised = self._raised

    @property
    def majority(self) -> int:
        """How many nodes make one."""
        return len(self.nodes) // 2 + 1

    @property
    def healthy(self) -> bool:
        """Whether every node serves, votes and has caught up."""
        return all(is_healthy(node) for node in self.nodes)

    @property
    def settled(self) -> bool:
        """Whether all nodes are healthy, equally far and purged, and write the newest format."""
        statuses = [node.status for node in self.nodes]
        indexes = {(s.applied_index, s.commit_index) for s in statuses if s is not None}
        formats = {s.configuration.format for s in statuses if s is not None}
        purged = not any(s.purge_pending for s in statuses if s is not None)
        return self.healthy and len(indexes) == 1 and formats == {LATEST_FORMAT} and purged

    @property
    def may_lose_a_disk(self) -> bool:
        """Whether none is lost at the moment, and the members are not being changed."""
        return not self.changing and not any(
            node.replacing or node.damaged or node.wiped_unsaid or node.rolled_back
            for node in self.nodes
        )

    @property
    def leader(self) -> SimNode | None:
        """The node that leads in the highest term."""
        leading = [
            (s.term, n.name, n) for n in self.nodes if (s := n.status) and s.role.value == "leader"
        ]
        return max(leading)[2] if leading else None

    def finals(self) -> list[Final]:
        """Return what the nodes have come to."""
        found = list[Final]()
        for node in self.nodes:
            process, status = node.process, node.status
            if process is None or status is None:
                found.append(Final(node.name, 0, ready=False, state=None))
            else:
                ready = is_healthy(node)
                state = process.driver.state
                found.append(Final(node.name, status.applied_index, ready, state))
        return found

    def close(self) -> None:
        """Let go of everything."""
        for node in self.machines:
            node.lay_to_rest()

    # ------------------------------------------------------------------ what happens

    def _died(self, life: Life) -> None:
        self._node(life).bury(life)

    def _ran(self, life: Life) -> None:
        """Note in the trace what has become of a node."""
        node = self._node(life)
        status = node.status
        if status is None or status is self.last_statuses.get(node.name):
            return
        self.last_statuses[node.name] = status
        view = f"{status.role.value} in term {status.term}, leader {status.leader or '?'}"
        if not status.votes:
            view += f", {status.standing}"
        if self._seen.get(node.name) != view:
            self._seen[node.name] = view
            node.note(view)
            if status.role.value == "leader":
                self.counts["elections"] += 1
        if node.replacing and status.votes:
            node.replacing = False
            self.counts["disks replaced"] += 1

    def _raised(self, life: Life, flaw: Exception) -> None:
        node = self._node(life)
        if node.process is not None and node.process.life is life:
            life.end(Ending.FAILED)
            node.bury(life, flaw)

    def _ended(self, node: SimNode, ending: Ending, flaw: Exception | None) -> None:
        self.counts[ending.value] += 1
        self._seen.pop(node.name, None)
        if flaw is not None and not is_excused(node, flaw):
            self.incidents.append(f"{node.name} ended itself: {flaw!r}")
        self.restart(node, flaw)

    def _node(self, life: Life) -> SimNode:
        return self._by_name[life.name]


def is_healthy(node: SimNode) -> bool:
    """Tell whether a node serves, votes and has caught up."""
    status = node.status
    return status is not None and status.votes and status.caught_up


def is_excused(node: SimNode, flaw: Exception) -> bool:
    """Tell whether something was done to a node that makes it end itself in that way."""
    if isinstance(flaw, Removed | RemovedError):
        return not node.belongs
    if isinstance(flaw, DiskFailure):
        return node.disk_failed or node.damaged
    if isinstance(flaw, EngineStartError):
        return node.disk_failed or node.damaged or node.wiped_unsaid or node.rolled_back
    if isinstance(flaw, RejectedByCluster):
        return node.wiped_unsaid or node.rolled_back
    return False
