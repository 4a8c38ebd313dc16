"""The interface of a cluster under test, and the waits that all such clusters share."""

import asyncio
from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import AsyncExitStack
from typing import Self

from quorate_client import LocalError, Profile
from quorate_operations.chaos.run.cluster.node_status import TIMEOUT_S, StatusReader
from quorate_operations.chaos.run.waiting import eventually, finish, finish_all
from quorate_proto.v1.cluster_pb2 import NodeStatus

_POLL_INTERVAL_S = 0.05
_LEADER_QUERY_TIMEOUT_S = 0.5


class NodeError(LocalError):
    """A node ended, or did not become ready, when it should have worked."""


def node_names(nodes: int) -> tuple[str, ...]:
    """Return the names of a new cluster's nodes: n1, n2, and so on."""
    return tuple(f"n{number}" for number in range(1, nodes + 1))


class Cluster(ABC):
    """A cluster that exists only inside `async with`.

    Entering creates it and waits until it is ready. Leaving removes it, as does a failure or a
    cancellation while entering.
    """

    profile: Profile
    """How clients reach the cluster. It is set on entering."""
    ready_timeout_s = 30.0

    def __init__(self, nodes: int) -> None:
        self.names = node_names(nodes)
        self.faulty: tuple[str, ...] = ()
        """The nodes that the caller keeps broken. They are not started, healed or awaited."""
        self._status_reader = StatusReader()
        self._cleanup = AsyncExitStack()
        """The steps that remove the cluster. Each runs even if an earlier one fails."""

    async def __aenter__(self) -> Self:
        self._cleanup.push_async_callback(self._status_reader.close)
        try:
            await self._create()
            await self.wait_ready()
        except BaseException:
            await finish(self._cleanup.aclose())
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        await finish(self._cleanup.aclose())

    @abstractmethod
    async def _create(self) -> None:
        """Create and start the nodes, set `profile`, and add their removal to `_cleanup`."""

    @abstractmethod
    def running(self, name: str) -> bool:
        """Return whether a node is not known to have ended. It may be paused."""

    @abstractmethod
    def describe_exit(self, name: str) -> str:
        """Return how a node that does not run ended."""

    @abstractmethod
    async def start(self, name: str) -> None:
        """Start a node that does not run, without waiting until it is ready."""

    @abstractmethod
    async def kill(self, name: str) -> None:
        """End a node with SIGKILL, unless it has ended already."""

    @abstractmethod
    async def stop(self, name: str) -> None:
        """End a node with SIGTERM. Raises NodeError if it does not end in good order."""

    @abstractmethod
    async def pause(self, name: str) -> None:
        """Freeze a node. It keeps its memory and its connections."""

    @abstractmethod
    async def resume(self, name: str) -> None:
        """Let a node continue if it is paused."""

    @abstractmethod
    async def heal(self) -> None:
        """Undo all faults of the healthy nodes, except that ended nodes stay down."""

    @property
    def healthy(self) -> tuple[str, ...]:
        """The nodes that are not `faulty`."""
        return tuple(name for name in self.names if name not in self.faulty)

    async def for_each(
        self, action: Callable[[str], Awaitable[object]], names: Sequence[str] | None = None
    ) -> None:
        """Apply an action to the named nodes, or to all, concurrently."""
        await finish_all(action(name) for name in (self.names if names is None else names))

    async def start_ended(self, names: Sequence[str] | None = None) -> None:
        """Start those of the named nodes, or of the healthy ones, that do not run."""
        candidates = self.healthy if names is None else names
        await self.for_each(self.start, [name for name in candidates if not self.running(name)])

    async def status(self, name: str, timeout_s: float = TIMEOUT_S) -> NodeStatus | None:
        """Return a node's own status, or None if it does not answer."""
        return await self._status_reader.read(self.profile, name, timeout_s)

    async def wait_ready(self, *names: str, timeout_s: float | None = None) -> None:
        """Wait until the named nodes, or the healthy ones, are ready and follow one leader.

        Raises NodeError if one of them ends or the time runs out.
        """
        timeout_s = timeout_s or self.ready_timeout_s
        statuses: dict[str, NodeStatus | None] = {}

        async def are_ready() -> bool:
            awaited = names or self.healthy
            for name in awaited:
                if not self.running(name):
                    raise NodeError(self.describe_exit(name))
            answers = await asyncio.gather(*(self.status(name) for name in awaited))
            statuses.update(zip(awaited, answers, strict=True))
            return self._agree_on_leader(answers)

        try:
            await eventually(are_ready, "all are ready", timeout_s, _POLL_INTERVAL_S)
        except TimeoutError:
            reasons = _explain_unready(statuses)
            raise NodeError(f"not ready after {timeout_s:g} s: {reasons}") from None

    async def find_leader(self) -> str | None:
        """Return the healthy node that a majority names as the leader now, if any."""
        queries = (self.status(name, _LEADER_QUERY_TIMEOUT_S) for name in self.healthy)
        statuses = await asyncio.gather(*queries)
        votes = Counter(status.leader_name for status in statuses if status is not None)
        for name in self.healthy:
            if votes[name] > len(self.names) // 2 and self.running(name):
                return name
        return None

    async def leader(self, timeout_s: float = 30.0) -> str:
        """Wait for a leader, and return its name. Raises TimeoutError."""
        return await eventually(self.find_leader, "a majority agrees on a leader", timeout_s)

    def _agree_on_leader(self, statuses: Sequence[NodeStatus | None]) -> bool:
        """Return whether all are ready, and follow the same healthy leader in the same term."""
        leaders: set[tuple[int, str]] = set()
        for status in statuses:
            if status is None or not status.ready or status.leader_name in self.faulty:
                return False
            leaders.add((status.term, status.leader_name))
        return len(leaders) == 1


def _explain_unready(statuses: Mapping[str, NodeStatus | None]) -> str:
    reasons: list[str] = []
    for name, status in statuses.items():
        if status is None:
            reasons.append(f"{name} does not answer")
        elif status.not_ready_reason:
            reasons.append(f"{name} says: {status.not_ready_reason}")
    return "; ".join(reasons) or "they follow different leaders"
