"""What goes wrong, and when: crashes, cuts, slow and failing disks, skewed clocks, lost disks.

Each run draws its own menu: a few kinds of trouble, often or rarely. So some runs are full of
power cuts, and others of nothing but stalls. After the trouble everything is put right, and the
cluster must come to rest.
"""

import asyncio
import random
from collections.abc import Callable

from simulation.aimed_crashes import AimedCrashes
from simulation.cluster import Cluster
from simulation.crashes import Crashes
from simulation.injector import Injector
from simulation.machine_faults import MachineFaults
from simulation.members import Operator
from simulation.network_faults import NetworkFaults
from simulation.old_copies import OldCopies
from simulation.restarts import Restarts
from simulation.wires import Weather

CHAOS_S = 30.0
CALM_S = 30.0
"""How long a cluster may take, after the last trouble, until all are equal again."""


class Nemesis:
    """Makes trouble for one run.

    Args:
        cluster: whose.
        rng: what, when, to whom.
    """

    def __init__(self, cluster: Cluster, rng: random.Random) -> None:
        self._cluster, self._rng, self._loop = cluster, rng, cluster.loop
        self._injector = Injector(cluster, rng)
        restarts = Restarts(self._injector)
        cluster.restart = restarts.restart
        self._operator = Operator(self._injector)
        every_kind = [*kinds(self._injector, restarts), *member_changes(self._operator)]
        self._menu = rng.sample(every_kind, rng.choice((3, 6, 12)))
        self._pause_s = rng.choice((0.4, 1.0, 2.5))
        for node in cluster.machines:
            node.platter.forgets = rng.random() < 0.5
            node.rate = rng.uniform(0.97, 1.03)
            node.skew_us = int(rng.gauss(0, 200_000))

    async def run(self, is_enough: Callable[[], bool]) -> None:
        """Make trouble for a while, or until it is enough, and then put everything right."""
        await self.make_trouble(CHAOS_S, is_enough)
        self._put_right()

    async def make_trouble(self, until_s: float, is_enough: Callable[[], bool]) -> None:
        """Start the nodes, and make trouble until that time or until it is enough."""
        for node in self._cluster.nodes:
            self._injector.later((0.0, 0.5), node.boot)
        await asyncio.sleep(self._rng.uniform(1.5, 3.0))
        while self._loop.now < until_s and not is_enough():
            self._rng.choice(self._menu)()
            await asyncio.sleep(self._rng.expovariate(1 / self._pause_s))

    def walk_away(self) -> None:
        """Make no more trouble, and leave all that is wrong as it is."""
        self._cluster.trace.note("nemesis", "walks away")
        self._injector.calm = True
        self._injector.drop_plans()
        self._operator.walk_away()

    @property
    def busy(self) -> bool:
        """Whether members are still being changed."""
        return self._operator.busy

    def _put_right(self) -> None:
        cluster = self._cluster
        cluster.trace.note("nemesis", "rests")
        self._injector.calm = True
        cluster.wires.heal()
        for _ in cluster.machines:
            self._operator.update()
        cluster.wires.weather = Weather()
        for node in cluster.machines:
            node.repair()


def member_changes(operator: Operator) -> list[Callable[[], None]]:
    """Return what an operator does; twice, since each takes its time."""
    return 2 * [operator.add, operator.remove, operator.move, operator.update, operator.hurry]


def kinds(injector: Injector, restarts: Restarts) -> list[Callable[[], None]]:
    """Return every kind of trouble; what is there twice comes up more often."""
    crashes, network = Crashes(injector), NetworkFaults(injector)
    aimed = AimedCrashes(injector, network, restarts)
    machine = MachineFaults(injector, restarts)
    copies = OldCopies(injector, network, restarts)
    return [
        crashes.crash_one,
        crashes.crash_one,
        crashes.crash_many,
        crashes.crash_all,
        crashes.crash_at_callback,
        crashes.crash_at_disk_operation,
        crashes.crash_at_disk_operation,
        crashes.crash_many_at_disk_operation,
        aimed.lose_a_copy,
        aimed.lose_a_vote,
        crashes.crash_in_background,
        network.cut_halves,
        network.cut_leader_off,
        network.cut_one_way,
        network.flap,
        network.break_connections,
        network.change_weather,
        machine.slow_disk,
        machine.fill_disk,
        machine.fail_disk,
        machine.move_clock,
        crashes.pause,
        crashes.stop_some,
        machine.lose_disk,
        machine.damage_disk,
        copies.roll_back,
    ]
