"""A fault as the schedule plans it, and while it is being injected."""

import asyncio
import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Generic, TypeVar

from quorate_operations.chaos.run.availability import Harm, to_nodes
from quorate_operations.chaos.run.cluster.base import Cluster

Cluster_co = TypeVar("Cluster_co", bound=Cluster, covariant=True)

LEADER_TIMEOUT_S = 3.0
"""During another fault there may be no leader. After this time, any node takes its place."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Planned:
    """One entry of a schedule.

    Attributes:
        pause_s: the calm before the fault.
        kind: the name of its `Kind`.
        target: one of that kind's targets.
        seconds: how long the fault is held.
        seed: decides its finer choices.
        beside: a second fault, which begins `beside.pause_s` after this one.
    """

    pause_s: float
    kind: str
    target: str
    seconds: float
    seed: int
    beside: "Planned | None" = None

    @property
    def longest_s(self) -> float:
        """The planned time until this fault and the one beside it are undone."""
        if self.beside is None:
            return self.seconds
        return max(self.seconds, self.beside.pause_s + self.beside.seconds)


class ActiveFault(Generic[Cluster_co]):
    """The context in which a kind's function injects one fault.

    Args:
        cluster: the cluster to break.
        planned: the entry of the schedule.
        now: returns the seconds since the run began.
        claimed: the nodes that concurrent faults have chosen. They share this set.
        announce: is called with the target, just before the fault takes effect.
    """

    def __init__(
        self,
        cluster: Cluster_co,
        planned: Planned,
        now: Callable[[], float],
        claimed: set[str],
        announce: Callable[[str], None],
    ) -> None:
        self.cluster = cluster
        self.planned = planned
        self.now = now
        self.rng = random.Random(planned.seed)  # noqa: S311  a seed must replay it
        self.target = planned.target
        """The nodes or links that are hit, in words for the report."""
        self.harms: list[Harm] = []
        """The harms that it does, one after another."""
        self._all_claimed = claimed
        self._claimed: set[str] = set()
        self._announce = announce

    def aim(self, target: str, *harms: Harm) -> None:
        """Record and announce the target, with the harms that it is about to suffer."""
        self.target = target
        self.harms += harms
        self._announce(target)

    async def aim_at_nodes(self, detail: str = "") -> list[str]:
        """Choose the nodes that the planned target means now, and aim at them.

        Nodes that another fault has claimed are avoided. `detail` is added to the description.
        """
        role, _, number = self.planned.target.partition(" ")
        leader = await self.leader()
        healthy = list(self.cluster.healthy)
        unclaimed = [name for name in healthy if name not in self._all_claimed] or healthy
        match role:
            case "all":
                names = healthy
            case "majority":
                majority = len(healthy) // 2 + 1
                names = self.rng.sample(unclaimed, min(majority, len(unclaimed)))
            case "leader":
                names = [leader if leader in unclaimed else unclaimed[0]]
            case "follower":
                followers = [name for name in unclaimed if name != leader] or unclaimed
                names = [followers[(int(number) - 1) % len(followers)]]
            case _:
                raise ValueError(f"the target {self.planned.target!r} does not select nodes")

        self._claimed = set(names) - self._all_claimed
        self._all_claimed |= self._claimed
        description = ", ".join(sorted(names))
        if role in {"leader", "follower"}:
            description += " (leader)" if names == [leader] else " (follower)"
        self.aim(description + detail, to_nodes(*names))
        return names

    async def aim_at_node(self, detail: str = "") -> str:
        """Like `aim_at_nodes`, for a target that means one node."""
        [name] = await self.aim_at_nodes(detail)
        return name

    async def leader(self) -> str:
        """Return the leader or, if none appears in time, any running node."""
        try:
            return await self.cluster.leader(LEADER_TIMEOUT_S)
        except TimeoutError:
            healthy = self.cluster.healthy
            running = [name for name in healthy if self.cluster.running(name)]
            return self.rng.choice(running or healthy)

    async def leader_and_followers(self) -> tuple[str, list[str]]:
        """Return the leader, and the other nodes in random order."""
        leader = await self.leader()
        followers = [name for name in self.cluster.names if name != leader]
        self.rng.shuffle(followers)
        return leader, followers

    async def hold(self) -> None:
        """Let the fault last for its planned time."""
        await asyncio.sleep(self.planned.seconds)

    def while_held(self) -> Iterator[float]:
        """Yield the seconds that have passed, again and again, until the planned time is over."""
        start_s = self.now()
        while (passed_s := self.now() - start_s) < self.planned.seconds:
            yield passed_s

    def release(self) -> None:
        """Let other faults choose this fault's nodes again."""
        self._all_claimed -= self._claimed
