"""The whole workload of plain ballots: all simulated callers, and the reads at the end."""

import asyncio
import random
import time
from collections.abc import Callable
from contextlib import AsyncExitStack
from dataclasses import dataclass
from typing import Self

from quorate_client import AsyncClient, Profile
from quorate_operations.chaos.run.records import NodeFinal
from quorate_operations.chaos.run.workload.annulment import Annulments
from quorate_operations.chaos.run.workload.clients import PinnedClient, only_node
from quorate_operations.chaos.run.workload.elections import Elections
from quorate_operations.chaos.run.workload.final_reads import read_finals
from quorate_operations.chaos.run.workload.reading import Reader
from quorate_operations.chaos.run.workload.recorder import Recorder
from quorate_operations.chaos.run.workload.voters import Roll
from quorate_operations.chaos.run.workload.voting import Caster, Voting

CALL_TIMEOUT_S = 20.0  # longer than any fault
IMPATIENT_TIMEOUT_S = 0.8  # short enough to leave outcomes unknown
ONE_NODE_TIMEOUT_S = 5.0  # the node may be down, and no other can answer


@dataclass(frozen=True, slots=True)
class Size:
    """The amount of load.

    Attributes:
        voters: the voters who are registered before the first fault.
        more_voters_per_s: the rate at which further voters are registered.
        casters: the callers who cast ballots concurrently.
        pause_s: a caster's mean pause between two voters.
        readers_pause_s: a reader's mean pause between two reads.
    """

    voters: int = 300
    more_voters_per_s: float = 5.0
    casters: int = 12
    pause_s: float = 0.05
    readers_pause_s: float = 0.15


class Workload:
    """The load on a cluster. Use it in `async with`, which closes its clients.

    A subclass adds callers by extending `start_callers`.

    Args:
        profile: returns the cluster's current profile.
        rng: decides who does what, and when.
        size: the amount of load.
    """

    def __init__(self, profile: Callable[[], Profile], rng: random.Random, size: Size) -> None:
        self.recorder = Recorder(lambda: profile().nodes)
        self._profile = profile
        self._rng = rng
        self._size = size
        self._resources = AsyncExitStack()
        self._stopping = asyncio.Event()
        self._roll = Roll(self.recorder, rng)
        self._elections = Elections(self.recorder, self._roll, rng)
        self._voting = Voting(self.recorder, self._roll, self._elections, rng)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._resources.aclose()

    @property
    def acknowledged_ballots(self) -> int:
        """The number of different ballots that were told COUNTED so far."""
        return len(self._voting.acknowledged)

    async def prepare(self) -> None:
        """Register the first voters."""
        await self._roll.register(await self.connect(), self._size.voters)

    async def run(self) -> None:
        """Make calls until `stop`, and then wait for those that are under way."""
        async with asyncio.TaskGroup() as tasks:
            await self.start_callers(tasks)

    def stop(self) -> None:
        """Let no caller begin anything new."""
        self._stopping.set()

    async def start_callers(self, tasks: asyncio.TaskGroup) -> None:
        """Start a task for each simulated caller."""
        stopping = self._stopping
        officer = await self.connect()
        annulments = Annulments(self.recorder, self._roll, self._elections, self._voting, self._rng)
        voters_per_s = self._size.more_voters_per_s
        tasks.create_task(self._roll.keep_registering(officer, voters_per_s, stopping))
        tasks.create_task(self._elections.keep_creating(officer, stopping))
        tasks.create_task(annulments.keep_withdrawing(officer, stopping))

        shared_client = await self.connect()
        tasks.create_task(self._voting.keep_resolving(shared_client, stopping))
        for number in range(self._size.casters):
            caster = await self._new_caster(number, shared_client)
            tasks.create_task(self._voting.keep_casting(caster, stopping))

        tasks.create_task(self.keep_reading_all_nodes())

    async def keep_reading_all_nodes(self) -> None:
        """Run a reader at each node until `stop`."""
        async with asyncio.TaskGroup() as tasks:
            for node in self._profile().nodes:
                tasks.create_task(self.keep_reading(node.name))

    async def keep_reading(self, node: str) -> None:
        """Run a reader at one node until `stop`."""
        reader = Reader(self.recorder, node, await self.connect_to(node))
        pause_s = self._size.readers_pause_s
        await reader.keep_reading(self._elections, self._voting, self._rng, pause_s, self._stopping)

    async def resolve(self) -> None:
        """Repeat every ballot whose outcome is unknown, until all are known."""
        client = await self.connect()
        while self._voting.unresolved:
            await self._voting.resolve_oldest(client)

    async def wait_until_closed(self) -> None:
        """Wait for the end of the last election."""
        await asyncio.sleep(self._elections.last_end - time.time())

    async def read_finals(self) -> tuple[NodeFinal, ...]:
        """Return each node's final state."""
        return await read_finals(await self.connect_to_each())

    async def read_results_again(self) -> None:
        """Ask each node for every result, and record the answers in the history."""
        for node, client in (await self.connect_to_each()).items():
            reader = Reader(self.recorder, node, client)
            for election in self._elections.created:
                await reader.read_results(election.name)

    async def connect(self, timeout_s: float = CALL_TIMEOUT_S) -> AsyncClient:
        """Return a new client that fails over between the nodes."""
        client = PinnedClient(self._profile(), timeout_s=timeout_s)
        return await self._resources.enter_async_context(client)

    async def connect_to(self, node: str) -> AsyncClient:
        """Return a new client that asks only one node."""
        client = PinnedClient(only_node(self._profile(), node), timeout_s=ONE_NODE_TIMEOUT_S)
        return await self._resources.enter_async_context(client)

    async def connect_to_each(self) -> dict[str, AsyncClient]:
        """Return a new client of each node alone, by the node's name."""
        return {node.name: await self.connect_to(node.name) for node in self._profile().nodes}

    async def _new_caster(self, number: int, shared_client: AsyncClient) -> Caster:
        """Return a caster. Of every three, one is impatient and one uses the shared client.

        A shared client batches its callers' ballots, as a web server's client does.
        """
        is_impatient = number % 3 == 0
        is_sharing = number % 3 == 1
        timeout_s = IMPATIENT_TIMEOUT_S if is_impatient else CALL_TIMEOUT_S
        return Caster(
            process=f"caster-{number}",
            client=shared_client if is_sharing else await self.connect(timeout_s),
            second_client=await self.connect(timeout_s),
            pause_s=self._size.pause_s,
        )
