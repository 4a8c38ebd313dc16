"""A cluster of real node processes on this machine, whose every part can be made to fail.

The nodes use TLS as always. They reach each other through relays (`network`), and each has its own
disk (`disks`) and wall clock (`clocks`).
"""

import asyncio
import random
import shutil
import signal
import tempfile
from collections.abc import Sequence
from pathlib import Path

from quorate_client import Profile
from quorate_operations.chaos.run.cluster import clocks, disks
from quorate_operations.chaos.run.cluster.base import Cluster
from quorate_operations.chaos.run.cluster.network import Network
from quorate_operations.chaos.run.cluster.node_process import NodeProcess
from quorate_operations.chaos.run.cluster.relays import HOST
from quorate_operations.chaos.run.waiting import finish
from quorate_operations.cluster_folder import SETTINGS, read_node_settings, to_toml
from quorate_operations.processes.ports import free_ports
from quorate_operations.processes.process_table import node_command
from quorate_operations.provision import NodePlan, Plan, provision
from quorate_operations.provision.plan import PEER_HOSTS

SNAPSHOT_ENTRIES = 200  # so few that snapshots and log compaction happen all the time


class ProcessCluster(Cluster):
    """A cluster of processes. Only their logs outlast it.

    A subclass can override `_plan`, `_provision` and `_command` to run other programs.

    Args:
        folder: a folder that belongs to this cluster alone.
        logs: the folder for the nodes' logs.
        nodes: the number of nodes.
        rng: decides the network's jitter.
        snapshot_entries: the log entries between two snapshots of a node.
    """

    def __init__(
        self,
        folder: Path,
        logs: Path,
        *,
        nodes: int,
        rng: random.Random,
        snapshot_entries: int = SNAPSHOT_ENTRIES,
    ) -> None:
        super().__init__(nodes)
        self.folder = folder.resolve()  # as the table of mounts spells it
        self.cluster_folder = self.folder / "cluster"
        self.logs = logs
        self.network = Network(rng)
        self.clocks = clocks.Clocks(self.folder / "clocks")
        self.disks: dict[str, disks.Disk] = {}
        self.processes: dict[str, NodeProcess] = {}
        self._snapshot_entries = snapshot_entries

    def running(self, name: str) -> bool:
        """Return whether the process's exit has not been observed."""
        return self.processes[name].running

    def describe_exit(self, name: str) -> str:
        """Return the process's exit status and last line."""
        return self.processes[name].describe_exit()

    async def start(self, name: str) -> None:
        """Start the process, with its own clock."""
        await self.processes[name].start(self._command(name), self.clocks.environment(name))

    async def kill(self, name: str) -> None:
        """Send SIGKILL, and wait for the exit."""
        await self.processes[name].kill()

    async def stop(self, name: str) -> None:
        """Send SIGTERM, and wait for the exit."""
        await self.processes[name].stop()

    async def pause(self, name: str) -> None:
        """Send SIGSTOP."""
        self.processes[name].send(signal.SIGSTOP)

    async def resume(self, name: str) -> None:
        """Send SIGCONT."""
        self.processes[name].send(signal.SIGCONT)

    async def heal(self) -> None:
        """Repair the links, clocks and disks, and resume paused processes."""
        faulty = set(self.faulty)
        await self.network.heal(link for link in self.network.links if faulty.isdisjoint(link))
        self.clocks.reset()
        for name in self.disks.keys() - faulty:
            self.disks[name].make_room()
            await self.resume(name)

    def settings_file(self, name: str) -> Path:
        """Return the path of a node's settings."""
        return self.cluster_folder / "nodes" / name / SETTINGS

    async def _create(self) -> None:
        await asyncio.to_thread(self._remove_files)  # of an earlier run that was killed
        self._cleanup.push_async_callback(asyncio.to_thread, self._remove_files)
        self._cleanup.push_async_callback(self.network.close)
        self._cleanup.push_async_callback(self._kill_all)

        self.logs.mkdir(parents=True, exist_ok=True)
        for name in self.names:
            await self._add_machine(name)
        plan = self._plan()
        await finish(asyncio.to_thread(self._provision, plan))
        self.profile = Profile.load(self.cluster_folder)

        for node in plan.nodes:
            self.network.add(node.name, node.peer)
        for name in self.names:
            self._adapt_settings(name)
        await self.for_each(self.start)

    def _plan(self) -> Plan:
        """Plan the nodes. Each has its own peer address, by which the relays recognise it."""
        ports = iter(free_ports(3 * len(self.names)))
        nodes = tuple(
            NodePlan(
                name,
                HOST,
                client_port=next(ports),
                officer_port=next(ports),
                peer_port=next(ports),
                peer_host=PEER_HOSTS.format(number),
            )
            for number, name in enumerate(self.names, start=1)
        )
        return Plan(nodes, lab=False, voters_create=True)

    def _provision(self, plan: Plan) -> None:
        """Write the cluster's folder."""
        provision(self.cluster_folder, plan)

    def _command(self, name: str) -> Sequence[str]:
        """Return the command that runs a node."""
        return node_command(self.settings_file(name))

    async def _add_machine(self, name: str) -> None:
        """Give a node an empty disk, and a process that has not started yet."""
        disks_folder = self.folder / "disks"
        disks_folder.mkdir(parents=True, exist_ok=True)
        self.processes[name] = NodeProcess(name, self.logs / f"{name}.log")
        self.disks[name] = disks.Disk(Path(tempfile.mkdtemp(prefix=f"{name}-", dir=disks_folder)))
        await self.disks[name].create()

    def _adapt_settings(self, name: str) -> None:
        """Make a node use the relays and its own disk, and take snapshots often."""
        file = self.settings_file(name)
        settings = read_node_settings(file.parent)
        for member in settings["members"]:
            member["peer"] = self.network.proxy_endpoint(member["name"])
        settings["listen"]["peer"] = self.network.node_endpoint(name)
        settings["listen"].pop("metrics", None)  # its port may be taken
        settings["raft"] = {"snapshot_entries": self._snapshot_entries}

        # The provisioned data folder holds the marker that lets a new node start.
        provisioned_data = file.parent / settings["data_dir"]
        data = self.disks[name].data
        for path in provisioned_data.iterdir():
            shutil.move(path, data / path.name)
        provisioned_data.rmdir()
        settings["data_dir"] = str(data)

        file.write_bytes(to_toml(settings))

    async def _kill_all(self) -> None:
        await self.for_each(self.kill, list(self.processes))

    def _remove_files(self) -> None:
        disks.unmount_below(self.folder)
        clocks.remove_all_leftovers()
        for part in ("cluster", "disks", "clocks"):
            shutil.rmtree(self.folder / part, ignore_errors=True)
