"""What all faults of a run have in common: whom they hit, when, and that the trace tells of it.

Each kind of fault draws from the same rng, and chooses its victim in the same way. Once it is
calm no new trouble begins, and what was put off until later must ask.
"""

import asyncio
import random
from collections.abc import Callable

from simulation.cluster import Cluster
from simulation.life import Ending
from simulation.node import SimNode

CRASHES = (Ending.KILLED, Ending.POWER_CUT)
"""The endings that come from outside and without warning."""


class Injector:
    """The hand that makes trouble for one cluster.

    Args:
        cluster: whose.
        rng: what, when, to whom.
    """

    def __init__(self, cluster: Cluster, rng: random.Random) -> None:
        self.cluster, self.rng, self.loop = cluster, rng, cluster.loop
        self.calm = False
        """The trouble is over."""
        self._planned: list[asyncio.TimerHandle] = []

    def any_node(self) -> SimNode:
        """Choose a node: often the leader, for it matters most."""
        leader = self.cluster.leader
        if leader is not None and self.rng.random() < 0.3:
            return leader
        return self.rng.choice(self.cluster.nodes)

    def later(
        self, within_s: tuple[float, float], call: Callable[..., None], *args: object
    ) -> None:
        """Have a call made after a while by chance.

        It belongs to no process, though one may be running just now: nothing crashes it.
        """
        delay, context = self.rng.uniform(*within_s), self.loop.outside
        self._planned.append(self.loop.call_later(delay, call, *args, context=context))

    def drop_plans(self) -> None:
        """Cancel all that was put off until later: further trouble, but also repairs and starts."""
        for handle in self._planned:
            handle.cancel()
        self._planned.clear()

    def note(self, node: SimNode, what: str) -> None:
        """Tell the trace what happens to a node."""
        self.cluster.trace.note("nemesis", f"{node.name} {what}")
