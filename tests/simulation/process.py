"""One process of a node: a life, and the parts that are put together in it.

They are what `raft.thread.RaftEngine` puts together in production, with simulated ones in place of
the machine's: a `Replica` on a `Driver` on the disk, the wires, the background and the clock of
the node. A process is gone when its life ends; the machine on which it ran stays.
"""

import random
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import NoReturn, Protocol

from quorate_replication import Replica
from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.machine_adapter import ElectionMachine
from quorate_replication.runtime import PeerTls, RaftOptions
from quorate_replication.transport.interface import HandshakeHandler
from simulation.background import SimBackground
from simulation.checker import Applied
from simulation.disk import SimDisk
from simulation.life import Life
from simulation.loop import VirtualLoop
from simulation.network import SimNetwork
from simulation.platter import Platter
from simulation.rng import split
from simulation.trace import Trace
from simulation.watched import Engine, WatchedDriver
from simulation.wires import Wires

CLUSTER = "simulated"
NO_TLS = PeerTls(Path("unused"), Path("unused"), Path("unused"))


@dataclass(frozen=True, slots=True)
class World:
    """What all nodes share."""

    loop: VirtualLoop
    wires: Wires
    trace: Trace
    applied: Applied
    names: tuple[str, ...]
    format: int | None
    """What the log may hold from the beginning; None: the members must find out."""
    old_programs: bool
    """Whether the founders run an older program at first."""
    snapshot_entries: int
    segment_bytes: int


class Host(Protocol):
    """A node, as far as a process needs it."""

    world: World
    name: str
    rng: random.Random
    platter: Platter
    rate: float
    reads: int

    @property
    def address(self) -> str:
        """Where it is."""
        ...

    def listed(self) -> ClusterConfig:
        """Return the members in its settings."""
        ...

    def sync_s(self) -> float:
        """Return how long the next sync takes."""
        ...

    def clock_us(self) -> int:
        """Return this machine's wall clock."""
        ...

    def failed(self, flaw: Exception) -> NoReturn:
        """Hear, in the process, that it must end itself."""
        ...


class Process:
    """A life, and the parts that it is made of."""

    def __init__(self, node: Host, *, replace: bool) -> None:
        world = node.world
        self.life = Life(node.name, lambda: world.loop.now, node.rate)
        self.replica: Replica | None = None
        """Once it has started."""
        self.gone: list[Callable[[], None]] = []
        rng = split(node.rng)
        self.disk = SimDisk(node.platter, self.life, rng)
        self.disk.faults.sync_s = node.sync_s
        self.background = SimBackground(
            world.loop,
            self.life,
            rng,
            finished=self._finished,
            failed=node.failed,
        )
        self.network: SimNetwork | None = None

        def network(greeter: HandshakeHandler) -> SimNetwork:
            self.network = SimNetwork(
                world.wires, self.life, greeter, address=node.address, reads=node.reads
            )
            return self.network

        self._make_driver = partial(
            WatchedDriver,
            _options(node, replace=replace),
            ElectionMachine(),
            disk=self.disk,
            network=network,
            background=self.background,
            rng=rng,
            on_failure=node.failed,
            segment_bytes=world.segment_bytes,
        )
        self.driver: WatchedDriver

    def _finished(self, call: Callable[[], object]) -> None:
        self.driver.run_callback(call)

    def build(self, node: Host) -> Replica:
        """Put the parts together, inside the process."""

        def engine(on_applied: Callable[[], None]) -> Engine:
            self.driver = self._make_driver(on_applied=on_applied)
            self.driver.watch(node.name, node.world.applied, node.world.trace)
            return Engine(node.world.loop, self.driver)

        return Replica(engine, node.name, node.clock_us)


def _options(node: Host, *, replace: bool) -> RaftOptions:
    return RaftOptions(
        cluster_id=CLUSTER,
        name=node.name,
        members=node.listed(),
        bind=node.address,
        data=Path("/") / node.name,
        tls=NO_TLS,
        replace=replace,
        snapshot_entries=node.world.snapshot_entries,
        max_format=node.reads,
    )
