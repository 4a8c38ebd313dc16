"""The whole load: everybody at work until it is time to stop, and then the last questions."""

import asyncio
import random
import time
from collections.abc import Callable, Coroutine, Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from types import TracebackType
from typing import Self

from chaos.load.annulment import Slips
from chaos.load.clients import LoadClient, one_node_client
from chaos.load.desks import RealStore, store_final
from chaos.load.elections import Elections
from chaos.load.final_reads import finals_of
from chaos.load.importing import Importer
from chaos.load.leavers import Leavers
from chaos.load.meetings import Meeting
from chaos.load.officer import Holding
from chaos.load.paper import PaperVoting
from chaos.load.reading import Reader
from chaos.load.recorder import Recorder, pause
from chaos.load.rekeying import Rekeying
from chaos.load.restores import ask_copy
from chaos.load.voters import People
from chaos.load.voting import Voting
from chaos.records import Backup, Copy, NodeFinal, Op, PaperElection, SealedElection
from chaos.sealed.finals import finals_of as sealed_finals_of
from chaos.sealed.workload import SealedHolding
from quorate_client import AsyncClient, Profile
from quorate_client.profile import Node
from support.store_desks import Desks, StoreCall, StoreFinal

CALL_S = 20.0  # longer than any fault lasts
IMPATIENT_S = 0.8  # every third voter gives up so soon, and is left with a question
ONE_NODE_S = 5.0  # a reader's node may be down
POLL_S = 0.3  # between two queries of the members
CLOSE_S = 30.0  # for the last elections to be closed everywhere


@dataclass(frozen=True, slots=True)
class Size:
    """How much load: voters at first and per second, casters and their mean pause in seconds.

    `officers`: whether the officers' tasks run. Each step of one relies on the steps before.
    `sealed`: whether sealed elections are held.
    `sealed_timeout_s`: how long after the end of a sealed election its outcome is waited for.
    """

    voters: int = 1000
    more_voters_per_s: float = 5.0
    casters: int = 12
    pause_s: float = 0.05
    readers_pause_s: float = 0.15
    officers: bool = True
    sealed: bool = True
    sealed_timeout_s: float = 150.0  # nodes wait a minute for one that has gone


LIGHT = Size(voters=120, more_voters_per_s=2.0, casters=6, pause_s=0.2, readers_pause_s=0.4)
"""Every kind of call at an eighth of the rate, for a machine that has other work."""


class Workload:
    """The load on a cluster, for `async with`.

    Args:
        profile: the cluster as it is now: its members may change.
        rng: decide who does what when.
        size: how much.
    """

    def __init__(self, profile: Callable[[], Profile], rng: random.Random, size: Size) -> None:
        self._profile = profile
        self._rng = rng
        self._size = size
        self._stack = AsyncExitStack()
        self._stopping = asyncio.Event()
        self._recorder = Recorder()
        self._people = People(self._recorder, rng)
        self._elections = Elections(self._recorder, self._people, rng)
        self._voting = Voting(self._recorder, self._people, self._elections, rng)
        self._importer = Importer(self._recorder, self._people, rng)
        self._holding = Holding(self._recorder, self._people, rng)
        self.meeting = Meeting(self._recorder, rng)
        self.leavers = Leavers(self._recorder, rng)
        self.rekeying = Rekeying(self._recorder, rng)
        self._paper = PaperVoting(self._recorder, rng)
        self.store_calls: Sequence[StoreCall] = ()
        self._slips = Slips(self._recorder, self._people, self._voting, rng)
        self._folder = Path(self._stack.enter_context(TemporaryDirectory(prefix="quorate-chaos-")))
        connect = partial(LoadClient, profile, timeout_s=CALL_S)
        self._sealed = SealedHolding(
            self._recorder, connect, self._folder, rng, size.sealed_timeout_s
        )

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        await self._stack.aclose()

    @property
    def ops(self) -> Sequence[Op]:
        """The history so far."""
        return self._recorder.ops

    @property
    def counted(self) -> int:
        """How often a voter was told so."""
        return len(self._voting.counted)

    @property
    def unexpected(self) -> Sequence[str]:
        """Answers that no call should get."""
        return self._recorder.unexpected

    @property
    def began_us(self) -> int:
        """The wall clock at second 0, microseconds since 1970."""
        return self._recorder.began_us

    def now(self) -> float:
        """Seconds since the beginning: the clock of the whole run."""
        return self._recorder.now()

    def stop(self) -> None:
        """Begin nothing more."""
        self._stopping.set()

    async def prepare(self) -> None:
        """Fill the roll."""
        client = await self._client(CALL_S)
        await self._people.register(client, self._size.voters)

    async def run(self) -> None:
        """Work until `stop`; every call that was begun is ended."""
        size, stopping = self._size, self._stopping
        officer, resolver = [await self._client(CALL_S) for _ in range(2)]
        desks = Desks(RealStore(officer, self._recorder, stopping), self._rng)
        self.store_calls = desks.calls
        async with asyncio.TaskGroup() as tasks:
            begin = tasks.create_task
            begin(desks.work())
            begin(self._people.keep_registering(officer, size.more_voters_per_s, stopping))
            begin(self._elections.keep_creating(officer, stopping))
            begin(self._voting.keep_asking_again(resolver, stopping))
            if size.officers:
                begin(self.meeting.keep_voting(officer, stopping))
                begin(self._importer.keep_importing(officer, stopping))
                begin(self._holding.keep_holding(officer, stopping))
                begin(self._slips.keep_withdrawing(officer, stopping))
                begin(self.leavers.keep_leaving(officer, stopping))
                begin(self.rekeying.keep_racing(officer, stopping))
                begin(self._paper.keep_racing(officer, stopping))
            if size.sealed:
                begin(self._sealed.keep_holding(stopping))
            for number in range(size.casters):
                timeout_s = CALL_S if number % 3 else IMPATIENT_S
                is_shared = number % 3 == 1  # as a web server's client, which batches their calls
                own = resolver if is_shared else await self._client(timeout_s)
                clients = [own, await self._client(timeout_s)]
                process = f"caster-{number}"
                begin(self._voting.keep_casting(process, clients, size.pause_s, stopping))
            begin(self._keep_readers())

    async def _keep_readers(self) -> None:
        """Have one at each current member."""
        readers: dict[Node, asyncio.Task[None]] = {}
        async with asyncio.TaskGroup() as tasks:
            while not self._stopping.is_set():
                members = self._profile().nodes
                for node in members:
                    if node not in readers:
                        readers[node] = tasks.create_task(await self._reading(node.name))
                for gone in readers.keys() - set(members):
                    readers.pop(gone).cancel()
                await pause(POLL_S, self._stopping)

    async def _reading(self, name: str) -> Coroutine[None, None, None]:
        reader = Reader(self._recorder, name, await self._one_node(name))
        rng = random.Random(self._rng.random())  # noqa: S311 - not for keys
        return reader.keep_reading(
            self._elections, self._voting, rng, self._size.readers_pause_s, self._stopping
        )

    async def hold_sealed(self) -> str:
        """Hold one more sealed election to its end. Return what prevented that, if anything."""
        return await self._sealed.hold_one()

    async def resolve(self) -> None:
        """Ask again for every ballot whose outcome is unknown, until it is not."""
        client = await self._client(CALL_S)
        while self._voting.open_questions:
            await self._voting.ask_again(client)

    async def wait_until_closed(self) -> None:
        """Wait for the end of the last election."""
        left_s = self._elections.last_end - time.time()
        await asyncio.sleep(max(0.0, left_s))

    async def finals(self) -> tuple[NodeFinal, ...]:
        """Ask every node for everything that it knows."""
        return await finals_of(self._profile, CLOSE_S)

    async def stores(self) -> dict[str, StoreFinal]:
        """Ask every node for the officers' store."""
        names = [node.name for node in self._profile().nodes]
        return {name: await store_final(await self._one_node(name)) for name in names}

    async def paper(self) -> tuple[PaperElection, ...]:
        """Ask every node for the marks and the result of every plain election with paper."""
        nodes = {node.name: await self._one_node(node.name) for node in self._profile().nodes}
        return await self._paper.finals(nodes)

    async def sealed(self) -> tuple[SealedElection, ...]:
        """Ask every node for the record of every sealed election."""
        nodes = {
            node.name: partial(one_node_client, self._profile, node.name, timeout_s=CALL_S)
            for node in self._profile().nodes
        }
        held = self._sealed.held
        return tuple([await sealed_finals_of(each, nodes, self._folder, CLOSE_S) for each in held])

    async def ask_copy(self, name: str, profile: Profile, backup: Backup) -> Copy:
        """Ask a second cluster, which was made from a backup of this one."""
        return await ask_copy(self._recorder, profile, name, backup, CLOSE_S)

    async def read_again(self) -> None:
        """Have every node asked for every result once more, as calls in the history."""
        for node in self._profile().nodes:
            reader = Reader(self._recorder, node.name, await self._one_node(node.name))
            for poll in self._elections.polls:
                await reader.results(poll.name)

    async def _one_node(self, name: str) -> AsyncClient:
        client = one_node_client(self._profile, name, timeout_s=ONE_NODE_S)
        return await self._stack.enter_async_context(client)

    async def _client(self, timeout_s: float) -> LoadClient:
        client = LoadClient(self._profile, timeout_s=timeout_s)
        return await self._stack.enter_async_context(client)
