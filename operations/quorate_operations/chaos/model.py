"""The interface of fault injection, its results, and finding the leader to aim at."""

import asyncio
import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Literal, Protocol

from quorate_client import AsyncClient, Node, NotDone, Profile, QuorateError, event_loop
from quorate_operations.processes.tasks import running
from quorate_operations.supervisor.leader import leader_of
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse

Pair = tuple[str, str]
"""Two node names, in the cluster's order."""
ALL_OTHERS = "all the others"
State = Literal["running", "paused", "down"]
_CALL_TIMEOUT_S = 5.0
_POLL_INTERVAL_S = 0.2


@dataclass(frozen=True, slots=True)
class Fault:
    """An injected fault. `what` describes it, and `follows` its consequence, for the operator."""

    action: Literal["kill", "pause", "partition"]
    nodes: tuple[str, ...]
    what: str
    follows: str


@dataclass(frozen=True, slots=True)
class Repair:
    """The faults that were healed. `unknown` says what could not be checked."""

    resumed: tuple[str, ...] = ()
    started: tuple[str, ...] = ()
    joined: tuple[Pair, ...] = ()
    """The pairs that were reconnected. The second name may be ALL_OTHERS."""
    unknown: str | None = None


@dataclass(frozen=True, slots=True)
class Restart:
    """The nodes that were started. `note` is what else the operator should know."""

    started: tuple[str, ...] = ()
    note: str | None = None


@dataclass(frozen=True, slots=True)
class NodeState:
    """A node's state in the operating system. `cut_off_from` is None if it is unknown."""

    name: str
    state: State
    cut_off_from: tuple[str, ...] | None = field(default=())


class ChaosTarget(Protocol):
    """A cluster into which faults can be injected.

    Methods raise LocalError, or NotDone if they changed nothing.
    """

    @property
    def names(self) -> Sequence[str]:
        """The names of all nodes, in order."""
        ...

    def check_running(self) -> None:
        """Raise LocalError if none of the nodes runs on this machine."""
        ...

    def kill(self, *names: str) -> Fault:
        """Kill nodes without letting them save or send anything. If one is down, none is killed."""
        ...

    def start(self, *names: str) -> Restart:
        """Start those of these nodes that are down, or without names all killed ones."""
        ...

    def pause(self, name: str) -> Fault:
        """Freeze a node until `heal`. It keeps its memory and its connections."""
        ...

    def cut(self, first: str, second: str) -> Fault:
        """Drop all traffic between two nodes."""
        ...

    def cut_off(self, name: str) -> Fault:
        """Drop all traffic between one node and all others."""
        ...

    def heal(self) -> Repair:
        """Resume paused nodes, and end partitions."""
        ...

    def states(self) -> Sequence[NodeState]:
        """Return the state of every node."""
        ...


def partners(name: str, cut: Sequence[Pair]) -> tuple[str, ...]:
    """Return the nodes that `name` is cut off from, sorted."""
    names = set[str]()
    for pair in cut:
        if name in pair:
            names.update(pair)
    return tuple(sorted(names - {name}))


def find_leader(profile: Profile, timeout_s: float) -> str:
    """Wait for a ready leader that a majority reports, and return its name. Raises NotDone.

    Every node is asked, because a partitioned node may be wrong. Slow and frozen nodes are not
    waited for once a majority agrees.
    """
    return event_loop.run(_find_leader(profile, timeout_s))


async def _find_leader(profile: Profile, timeout_s: float) -> str:
    deadline = time.monotonic() + timeout_s
    while True:
        left_s = max(deadline - time.monotonic(), _POLL_INTERVAL_S)
        leader = await _poll_nodes(profile, min(left_s, _CALL_TIMEOUT_S))
        if leader is not None:
            return leader
        if time.monotonic() >= deadline:
            raise NotDone(
                f"no majority has named a leader within {timeout_s:g} s; nothing was done"
            )
        await asyncio.sleep(_POLL_INTERVAL_S)


async def _poll_nodes(profile: Profile, timeout_s: float) -> str | None:
    votes: Counter[str] = Counter()
    async with running(_ask_leader(profile, node, timeout_s) for node in profile.nodes) as tasks:
        for answer in asyncio.as_completed(tasks):
            leader = await answer
            if leader is not None:
                votes[leader] += 1
                if votes[leader] > len(profile.nodes) // 2:
                    return leader
    return None


async def _ask_leader(profile: Profile, node: Node, timeout_s: float) -> str | None:
    """Return the leader that one node reports, or None if it has none or does not answer."""
    try:
        only = replace(profile, nodes=(node,))
        async with AsyncClient(only, timeout_s=timeout_s) as client:
            return followed_leader(await client.cluster_status())
    except QuorateError:
        return None


def followed_leader(status: GetClusterStatusResponse) -> str | None:
    """Return the ready leader in a node's status, if that node follows it.

    For a moment after an election, the status may still show the former leader as ready.
    """
    leader = leader_of(status)
    followed = [node.leader_name for node in status.nodes if node.name == status.answered_by]
    return leader.name if leader is not None and followed == [leader.name] else None
