"""The stage: a real cluster on this machine whose every part can be made to fail, and mended.

Real node processes with real TLS, each on a disk of its own, their connections through relays,
their clocks bendable; members can come and go. What can't be had here (without root, or tools) is
named in `left_out`.

    namespace.enter()                    # first of all, in the main program
    async with Stage(folder, nodes=3, rng=random.Random(seed)) as stage:
        async with Client(stage.profile) as client: ...
        await Nemesis(stage, schedule(seed, 60, stage.kinds), now).run(until)
"""

import asyncio
import random
import shutil
from collections.abc import Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass
from pathlib import Path
from types import TracebackType
from typing import Self

from chaos import disks
from chaos.capabilities import left_out
from chaos.clocks import Clocks
from chaos.cluster_state import Company
from chaos.disks import Disk
from chaos.kinds import kinds_for
from chaos.name_server import NameServer
from chaos.network import Network
from chaos.nodes import NodeProcess
from chaos.program import Origin
from chaos.provisioning import Folder
from chaos.records import Backup
from quorate_client import Profile

FORMER_NAMES = 2  # of members that have gone, before one of them comes again
SNAPSHOT_ENTRIES = 200  # so few that snapshots are made, and logs cut, all the time


@dataclass(frozen=True, slots=True)
class Second:
    """A second cluster, made from a backup; its nodes are down until the last questions."""

    name: str
    backup: Backup
    stage: "Stage"


class Stage(Company):
    """Provisions a cluster in `folder`, runs it, and takes everything down, whatever happens.

    At the end only the nodes' logs are left (`folder/logs`). What an earlier run that was killed
    left in the same folder is removed first.

    Args:
        folder: need not exist.
        nodes: how many.
        rng: for the network's jitter.
        snapshot_entries: log entries between two snapshots of a node.
        origin: what the cluster is made and started with; by default the real program.
        by_name: whether peers and clients find the nodes by name; see `name_server.py`.
    """

    def __init__(  # noqa: PLR0913 - the arguments above
        self,
        folder: Path,
        *,
        nodes: int = 3,
        rng: random.Random,
        snapshot_entries: int = SNAPSHOT_ENTRIES,
        origin: Origin | None = None,
        by_name: bool = False,
    ) -> None:
        self.folder = folder.absolute()
        names = [f"n{number}" for number in range(1, nodes + 1)]
        self.network = Network(rng, by_name=by_name)
        self.name_server: NameServer | None = None
        self.cluster = Folder(self.folder / "cluster", self.network, snapshot_entries)
        super().__init__(self.folder, names, self._command_of)
        self._disks_made = 0
        self.disks = {name: self._new_disk(name) for name in names}
        self.seconds: list[Second] = []
        """What was made of backups of this cluster, beside it."""
        self._origin = origin or Origin()
        self._not_upgraded = frozenset(names)

    async def __aenter__(self) -> Self:
        """Make the cluster, start it, and wait until every node is ready."""
        try:
            await self._build()
            await self.each(self.start)
            await self.wait_ready()
        except BaseException:
            await self._take_down()
            raise
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        await self._take_down()

    @property
    def left_out(self) -> dict[str, str]:
        """The kinds of fault that can't be made here, and why."""
        return left_out(len(self.names))

    @property
    def kinds(self) -> tuple[str, ...]:
        """The kinds of fault that can be made here: for `schedule`."""
        return tuple(kinds_for(len(self.names)).keys() - self.left_out.keys())

    def data(self, name: str) -> Path:
        """A node's data folder."""
        return self.disks[name].data

    # ------------------------------------------------------------------ members and programs

    async def add(self) -> str:
        """Take one more member in, with a new disk, start it, and return its name.

        Names of members that have gone are given again in the end.
        """
        gone = [name for name in self._nodes if name not in self.names]
        name = gone[0] if len(gone) >= FORMER_NAMES else f"n{len(self._nodes) + 1}"
        self._nodes[name] = NodeProcess(name, self._logs / f"{name}.log")
        self.disks[name] = self._new_disk(name)
        await self.disks[name].make()
        await self.cluster.add(name, self.disks[name])
        self.follow((*self.names, name))
        await self.start(name)
        return name

    async def remove(self, name: str) -> None:
        """Remove a member. Its node may run, and is no business of `start_all` and others now."""
        await self.cluster.remove(name)
        self.follow([each for each in self.names if each != name])

    async def forget(self, name: str) -> None:
        """Take away what is left of a member that was removed."""
        await self.kill(name)
        await self.network.remove(name)
        await self.disks.pop(name).close()

    async def replace(self, name: str) -> None:
        """Give a member that is down a new disk, and start it."""
        lost, self.disks[name] = self.disks[name], self._new_disk(name)
        await lost.close()
        await self.disks[name].make()
        await self.cluster.replace(name, self.disks[name])
        await self.start(name)

    def upgrade(self, name: str) -> None:
        """Let a node that is down begin with the present program from now on."""
        self._not_upgraded -= {name}

    def follow(self, names: Sequence[str] = ()) -> None:
        """Take what has changed in the cluster's folder: who the members are, or certificates."""
        self.names = tuple(names) or self.names
        self._see(Profile.load(self.cluster.path))

    def _command_of(self, name: str) -> Sequence[str]:
        origin, config = self._origin, self.cluster.config(name)
        if name in self._not_upgraded and origin.former is not None:
            return origin.former(config)
        return origin.command(config)

    # ------------------------------------------------------------------ up and down

    async def heal(self) -> None:
        """Mend the healthy nodes' network, disks and clocks, and resume those that are paused."""
        faulty = set(self.faulty)
        await self.network.heal(link for link in self.network.links if faulty.isdisjoint(link))
        self.clocks.mend()
        for name in self.disks.keys() - self.faulty:
            self.disks[name].make_room()
            self.resume(name)

    async def _build(self) -> None:
        await asyncio.to_thread(self._clear)
        self._logs.mkdir(parents=True, exist_ok=True)
        if self.network.by_name:
            self.name_server = NameServer()
            await self.name_server.become_resolver(self.folder)
        for disk in self.disks.values():
            await disk.make()
        await self.cluster.make(self.disks, self._origin)
        self.follow()

    async def _take_down(self) -> None:
        async with AsyncExitStack() as stack:  # each is done whatever becomes of the others
            stack.push_async_callback(asyncio.to_thread, self._clear)
            if self.name_server is not None:
                stack.push_async_callback(self.name_server.close)
            if self._views is not None:
                stack.push_async_callback(self._views.close)
            stack.push_async_callback(self.network.close)
            stack.push_async_callback(self.each, self.kill, tuple(self._nodes))
            for second in self.seconds:
                stack.push_async_exit(second.stage)

    def _new_disk(self, name: str) -> Disk:
        self._disks_made += 1
        return Disk(self.folder / "disks" / f"{name}-{self._disks_made}")

    def _clear(self) -> None:
        disks.unmount_below(self.folder)
        Clocks.forget_the_dead()
        for part in ("cluster", "disks", "clocks"):
            shutil.rmtree(self.folder / part, ignore_errors=True)
