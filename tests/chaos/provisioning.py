"""The folder of a stage's cluster: provisioned as any, then each node's file set for the stage.

The nodes find one another through their doors (`network.py`), keep their data on their own disks,
and make snapshots often. Members come and go as with `quorate member`.
"""

import asyncio
import shutil
import tomllib
from collections.abc import Callable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import tomli_w

from chaos.disks import Disk
from chaos.name_server import host_of
from chaos.network import Network
from chaos.program import Origin
from chaos.tools import eventually, finish
from quorate_client import Client, NotDone, Profile, Unknown
from quorate_client.api.cluster import Purpose
from quorate_operations.members.change import Membership, MembershipChange
from quorate_operations.provision import plan_cluster
from support.cluster import free_ports

_HOST = "127.0.0.1"
_HOME = "127.0.1.{}"  # as the first ones have it from `plan_cluster`
CALL_S = 20.0


class Folder:
    """The folder of the cluster, and what changes it.

    Args:
        path: where it will be.
        network: which each node becomes a part of.
        snapshot_entries: log entries between two snapshots of a node.
    """

    def __init__(self, path: Path, network: Network, snapshot_entries: int) -> None:
        self.path = path
        self._network = network
        self._snapshot_entries = snapshot_entries
        self._homes = 0

    def config(self, name: str) -> Path:
        """Return a node's configuration file."""
        return self.path / "nodes" / name / "node.toml"

    async def make(self, disks: Mapping[str, Disk], origin: Origin) -> None:
        """Make a cluster with these nodes."""
        count = self._homes = len(disks)
        first = free_ports(3 * count)
        plan = plan_cluster(
            nodes=count, client_port=first, officer_port=first + count, peer_port=first + 2 * count
        )
        if self._network.by_name:
            named = [replace(node, host=host_of(node.name)) for node in plan.nodes]
            plan = replace(plan, nodes=tuple(named))
        await asyncio.to_thread(origin.make, self.path, replace(plan, voters_create=True))
        for node in plan.nodes:
            self._network.add(node.name, node.peer)
        for node in plan.nodes:
            self._fit(node.name, disks[node.name])

    async def add(self, name: str, disk: Disk) -> None:
        """Take a new member in, whose node is to be started then."""
        self._homes += 1
        first = free_ports(3)
        self._network.add(name, f"{_HOME.format(self._homes)}:{first + 2}")
        officer, door = f"{_HOST}:{first + 1}", self._network.door(name)
        await self._put("add", name, f"{_HOST}:{first},officer={officer},peer={door}")
        self._fit(name, disk)

    async def replace(self, name: str, disk: Disk) -> None:
        """Let a new disk take the place of a node's that is down."""
        await self._put("replace", name, None)
        self._fit(name, disk)

    async def remove(self, name: str) -> None:
        """Remove a member; its node may run, and a sealed election may need it."""
        await self._change(lambda members: members.remove(name, even_if_needed=True))

    async def _put(self, purpose: Purpose, name: str, address: str | None) -> None:
        await self._change(lambda members: members.put(purpose, name, address))

    async def _change(self, change: Callable[[Membership], MembershipChange]) -> None:
        """Ask until it is done, as an operator would."""
        said = ""

        def ask() -> MembershipChange:
            profile = Profile.load(self.path)
            with Client(profile, timeout_s=CALL_S) as client:
                return change(Membership(self.path, profile, client))

        async def done() -> bool:
            nonlocal said
            try:
                changed = await finish(asyncio.to_thread(ask))
            except (NotDone, Unknown) as flaw:
                said = str(flaw)
                return False
            said = changed.reason
            return not said

        try:
            await eventually(done, "the members are changed", poll_s=0.2)
        except TimeoutError as flaw:
            raise TimeoutError(f"{flaw}: {said}") from None

    def _fit(self, name: str, disk: Disk) -> None:
        config = self.config(name)
        settings: dict[str, Any] = tomllib.loads(config.read_text())
        for member in settings["members"]:
            member["peer"] = self._network.door(member["name"])
        settings["listen"]["peer"] = self._network.home(name)
        settings["listen"].pop("metrics", None)  # nobody keeps that port free
        old = config.parent / settings["data_dir"]
        for file in old.iterdir():  # what says that the data folder is a new one's
            shutil.move(file, disk.data / file.name)
        old.rmdir()
        settings["data_dir"] = str(disk.data)
        settings["raft"] = {"snapshot_entries": self._snapshot_entries}
        config.write_text(tomli_w.dumps(settings))
