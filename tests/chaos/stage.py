"""The stage: the shipped cluster of processes, with what only the tests do to it.

Its members can come and go, it can run other programs, and its nodes can be found by name.

    namespace.enter()                    # first of all, in the main program
    async with Stage(folder, nodes=3, rng=random.Random(seed)) as stage:
        async with AsyncClient(stage.profile) as client: ...
"""

import asyncio
import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from chaos.full_records import Backup
from chaos.name_server import NameServer, host_of
from chaos.program import Origin
from quorate_client import AsyncClient, Client, NotDone, Profile, QuorateError, Unknown
from quorate_operations.chaos.run.active_fault import ActiveFault
from quorate_operations.chaos.run.cluster import disks
from quorate_operations.chaos.run.cluster.base import NodeError
from quorate_operations.chaos.run.cluster.network import Network
from quorate_operations.chaos.run.cluster.processes import SNAPSHOT_ENTRIES, ProcessCluster
from quorate_operations.chaos.run.cluster.relays import HOST
from quorate_operations.chaos.run.waiting import eventually, finish
from quorate_operations.members.change import Membership, MembershipChange
from quorate_operations.provision import Plan, plan_cluster
from quorate_operations.provision.plan import PEER_HOSTS
from support.nodes.cluster import free_ports

FORMER_NAMES = 2  # of members that have gone, before one of them comes again
CALL_S = 20.0


@dataclass(frozen=True, slots=True)
class Second:
    """A second cluster, made from a backup; its nodes are down until the last questions."""

    name: str
    backup: Backup
    stage: "Stage"


class NamedNetwork(Network):
    """A network whose nodes find each other by their names in `name_server.py`."""

    def proxy_endpoint(self, name: str) -> str:
        return super().proxy_endpoint(name).replace(HOST, host_of(name))


class Stage(ProcessCluster):
    """See `ProcessCluster`. The logs are in `folder/logs` by default.

    Args:
        origin: what the cluster is made and started with; by default the real program.
        by_name: whether peers and clients find the nodes by name; see `name_server.py`.
    """

    def __init__(  # noqa: PLR0913 - the arguments above
        self,
        folder: Path,
        *,
        logs: Path | None = None,
        nodes: int = 3,
        rng: random.Random,
        snapshot_entries: int = SNAPSHOT_ENTRIES,
        origin: Origin | None = None,
        by_name: bool = False,
    ) -> None:
        logs = logs or folder / "logs"
        super().__init__(folder, logs, nodes=nodes, rng=rng, snapshot_entries=snapshot_entries)
        if by_name:
            self.network = NamedNetwork(rng)
        self.name_server: NameServer | None = None
        self.seconds: list[Second] = []
        """What was made of backups of this cluster, beside it."""
        self._by_name = by_name
        self._origin = origin or Origin()
        self._not_upgraded = frozenset(self.names)
        self._peer_hosts = nodes

    def data(self, name: str) -> Path:
        """A node's data folder."""
        return self.disks[name].data

    def log(self, name: str) -> Path:
        """Where a node's output goes."""
        return self.processes[name].log

    def pid(self, name: str) -> int:
        """The id of a node's process."""
        return self.processes[name].pid

    async def wait_exit(self, name: str) -> int:
        """Wait until a node ends by itself; return its exit status."""
        return await self.processes[name].wait()

    async def wait_counted(self, name: str, timeout_s: float = 60.0) -> None:
        """Wait until a member votes, and its copy counts. Raises NodeError, or TimeoutError."""

        async def counts() -> bool:
            if not self.running(name):
                raise NodeError(self.describe_exit(name))
            try:
                async with AsyncClient(self.profile, timeout_s=5.0) as operator:
                    members = await operator.list_members()
            except QuorateError:
                return False
            return any(member.counts for member in members if member.name == name)

        await eventually(counts, f"{name} votes", timeout_s, poll_s=0.1)

    def adopt(self, second: Second) -> None:
        """Keep a second cluster that was entered, and take it down with this one."""
        self.seconds.append(second)
        self._cleanup.push_async_exit(second.stage)

    # ------------------------------------------------------------------ members and programs

    async def add(self) -> str:
        """Take one more member in, with a new disk, start it, and return its name.

        Names of members that have gone are given again in the end.
        """
        gone = [name for name in self.processes if name not in self.names]
        name = gone[0] if len(gone) >= FORMER_NAMES else f"n{len(self.processes) + 1}"
        await self._add_machine(name)
        self._peer_hosts += 1
        first = free_ports(3)
        self.network.add(name, f"{PEER_HOSTS.format(self._peer_hosts)}:{first + 2}")
        peer = self.network.proxy_endpoint(name)
        address = f"{HOST}:{first},officer={HOST}:{first + 1},peer={peer}"
        await self._change(lambda members: members.put("add", name, address))
        self._adapt_settings(name)
        self.follow((*self.names, name))
        await self.start(name)
        return name

    async def remove(self, name: str) -> None:
        """Remove a member, even if a sealed election needs it. Its node may go on running."""
        await self._change(lambda members: members.remove(name, even_if_needed=True))
        self.follow([each for each in self.names if each != name])

    async def forget(self, name: str) -> None:
        """Take away what is left of a member that was removed."""
        await self.kill(name)
        await self.network.remove(name)
        await self._discard_disk(name)

    async def replace(self, name: str) -> None:
        """Give a member that is down a new disk, and start it."""
        await self._discard_disk(name)
        await self._add_machine(name)
        await self._change(lambda members: members.put("replace", name, None))
        self._adapt_settings(name)
        await self.start(name)

    def upgrade(self, name: str) -> None:
        """Let a node that is down begin with the present program from now on."""
        self._not_upgraded -= {name}

    def follow(self, names: Sequence[str] = ()) -> None:
        """Take what has changed in the cluster's folder: who the members are, or certificates."""
        self.names = tuple(names) or self.names
        self.profile = Profile.load(self.cluster_folder)

    async def _discard_disk(self, name: str) -> None:
        await asyncio.to_thread(disks.unmount_below, self.disks.pop(name).mount_point)

    async def _change(self, change: Callable[[Membership], MembershipChange]) -> None:
        """Ask until it is done, as an operator would."""
        reason = ""

        def ask() -> MembershipChange:
            profile = Profile.load(self.cluster_folder)
            with Client(profile, timeout_s=CALL_S) as client:
                return change(Membership(self.cluster_folder, profile, client))

        async def is_done() -> bool:
            nonlocal reason
            try:
                changed = await finish(asyncio.to_thread(ask))
            except (NotDone, Unknown) as error:
                reason = str(error)
                return False
            reason = changed.reason
            return not reason

        try:
            await eventually(is_done, "the members are changed", poll_s=0.2)
        except TimeoutError as error:
            raise TimeoutError(f"{error}: {reason}") from None

    # ------------------------------------------------------------------ what is overridden

    async def _create(self) -> None:
        if self._by_name:
            self.folder.mkdir(parents=True, exist_ok=True)
            self.name_server = NameServer()
            await self.name_server.become_resolver(self.folder)
            self._cleanup.push_async_callback(self.name_server.close)
        await super()._create()

    def _plan(self) -> Plan:
        """Plan on this worker's own ports, since tests run side by side."""
        count = len(self.names)
        first = free_ports(3 * count)
        plan = plan_cluster(
            nodes=count, client_port=first, officer_port=first + count, peer_port=first + 2 * count
        )
        if self._by_name:
            named = [replace(node, host=host_of(node.name)) for node in plan.nodes]
            plan = replace(plan, nodes=tuple(named))
        return replace(plan, voters_create=True)

    def _provision(self, plan: Plan) -> None:
        self._origin.make(self.cluster_folder, plan)

    def _command(self, name: str) -> Sequence[str]:
        if name in self._not_upgraded and self._origin.former is not None:
            return self._origin.former(self.settings_file(name))
        return self._origin.command(self.settings_file(name))


StageFault = ActiveFault[Stage]
