"""Faults that stay with one machine until the end of a run."""

import random
from collections.abc import Callable, Sequence

from simulation.cluster import Cluster
from simulation.injector import CRASHES, Injector
from simulation.life import Ending
from simulation.node import SimNode

HOUR_US = 3_600_000_000
FOR_EVER_S = 1e6
Way = tuple[str, str]


class LastingFaults:
    """Gives lasting faults to the machines outside a healthy majority."""

    def __init__(self, cluster: Cluster, rng: random.Random, majority: Sequence[SimNode]) -> None:
        self._cluster = cluster
        self._rng = rng
        self._majority = majority
        self._injector = Injector(cluster, rng)
        self.dead: set[str] = set()
        """The machines that are never started again."""

    def afflict(self, node: SimNode) -> None:
        """Add one fault to whatever is wrong with a machine already."""
        fault = self._rng.choice(
            (
                self.stays_as_it_is,
                self.is_dead,
                self.is_isolated,
                self.cannot_be_dialled,
                self.cannot_dial,
                self.reaches_one_member,
                self.has_random_links,
                self.has_flapping_links,
                self.has_stalled_disk,
                self.has_slow_disk,
                self.has_full_disk,
                self.has_wrong_clock,
                self.keeps_crashing,
                self.keeps_pausing,
            )
        )
        self._injector.note(node, f"{fault.__name__.replace('_', ' ')}, from now on")
        self._cluster.counts["lasting faults"] += 1
        fault(node)

    def _repeat(self, pause_s: tuple[float, float], action: Callable[[], None]) -> None:
        action()
        self._injector.later(pause_s, self._repeat, pause_s, action)

    # ------------------------------------------------------------------ the process

    def stays_as_it_is(self, node: SimNode) -> None:
        if node.process is None:
            self.dead.add(node.name)

    def is_dead(self, node: SimNode) -> None:
        self.dead.add(node.name)
        node.crash(self._rng.choice(CRASHES))

    def keeps_crashing(self, node: SimNode) -> None:
        self._repeat((1.5, 4.0), lambda: node.crash(Ending.KILLED))

    def keeps_pausing(self, node: SimNode) -> None:
        def pause() -> None:
            if node.process is not None:
                node.process.life.spend(self._rng.uniform(0.3, 1.0))

        self._repeat((1.0, 3.0), pause)

    # ------------------------------------------------------------------ the network

    def _ways_from(self, node: SimNode) -> list[Way]:
        return [(node.name, other.name) for other in self._cluster.machines if other is not node]

    def _ways_to(self, node: SimNode) -> list[Way]:
        return [(other, own) for own, other in self._ways_from(node)]

    def _ways(self, node: SimNode) -> list[Way]:
        return self._ways_from(node) + self._ways_to(node)

    def is_isolated(self, node: SimNode) -> None:
        self._cluster.wires.cut(self._ways(node))

    def cannot_be_dialled(self, node: SimNode) -> None:
        self._cluster.wires.block(self._ways_to(node))

    def cannot_dial(self, node: SimNode) -> None:
        self._cluster.wires.block(self._ways_from(node))

    def reaches_one_member(self, node: SimNode) -> None:
        friend = self._rng.choice(self._majority)
        self._cluster.wires.cut(way for way in self._ways(node) if friend.name not in way)

    def has_random_links(self, node: SimNode) -> None:
        self._cluster.wires.block(way for way in self._ways(node) if self._rng.random() < 0.4)

    def has_flapping_links(self, node: SimNode) -> None:
        wires = self._cluster.wires
        ways = self._ways(node)

        def flap() -> None:
            if ways[0] in wires.cuts:
                wires.heal(ways)
            else:
                wires.cut(ways)

        self._repeat((0.3, 1.5), flap)

    # ------------------------------------------------------------------ the machine

    def has_stalled_disk(self, node: SimNode) -> None:
        node.slow_disk_s = (FOR_EVER_S, FOR_EVER_S)

    def has_slow_disk(self, node: SimNode) -> None:
        sync_s = self._rng.choice((0.3, 0.45, 0.6, 0.9, 2.0))
        node.slow_disk_s = (sync_s, sync_s)

    def has_full_disk(self, node: SimNode) -> None:
        node.platter.full = True

    def has_wrong_clock(self, node: SimNode) -> None:
        node.skew_us = self._rng.choice((-HOUR_US, HOUR_US))
