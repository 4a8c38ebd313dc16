"""The plain ballots' workload, with every further workload beside it."""

import asyncio
import random
import traceback
from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from chaos.full_records import Backup, Copy, PaperElection, SealedElection
from chaos.load.boards import Board
from chaos.load.clients import LoadClient, one_node_client
from chaos.load.desks import RealStore, store_final
from chaos.load.districts import Districts
from chaos.load.documents import Documents
from chaos.load.importing import Importer
from chaos.load.leavers import Leavers
from chaos.load.meetings import Meeting
from chaos.load.officer import Holding
from chaos.load.paper import PaperVoting
from chaos.load.rekeying import Rekeying
from chaos.load.restores import ask_copy
from chaos.sealed.finals import finals_of as sealed_finals_of
from chaos.sealed.workload import SealedHolding
from quorate_client import AsyncClient, Node, Profile
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.load import (
    CALL_TIMEOUT_S,
    ONE_NODE_TIMEOUT_S,
    Size,
    Workload,
)
from quorate_operations.chaos.run.workload.recorder import Recorder
from support.clubs.store_desks import Desks, StoreCall, StoreFinal

POLL_S = 0.3  # between two looks at the members
CLOSE_S = 30.0  # for the last elections to be closed everywhere
SEALED_TIMEOUT_S = 150.0  # nodes wait a minute for one that has gone

FULL = Size(voters=1000)
LIGHT = Size(voters=120, more_voters_per_s=2.0, casters=6, pause_s=0.2, readers_pause_s=0.4)
"""Every kind of call at an eighth of the rate, for a machine that has other work."""


async def record_failure(caller: Awaitable[None], recorder: Recorder) -> None:
    """Run a caller, and record the error that ends it as an unexpected answer.

    Each step of a caller relies on the answers before, so a broken promise can make it raise
    anything. The run must still be judged: only its report shows what went wrong first.
    """
    try:
        await caller
    except Exception:  # noqa: BLE001 - it fails the run, with its traceback
        failure = traceback.format_exc(chain=False)
        recorder.unexpected.append(f"a caller gave up at {recorder.now():.1f} s: {failure}")


class FullWorkload(Workload):
    """See `Workload`. Its clients follow changes of the members and of the CA.

    Args:
        officers: whether the officers' tasks run. Each step of one relies on the steps before.
        sealed: whether sealed elections are held.
        sealed_timeout_s: how long after the end of a sealed election its outcome is waited for.
    """

    def __init__(  # noqa: PLR0913 - the arguments above
        self,
        profile: Callable[[], Profile],
        rng: random.Random,
        size: Size,
        *,
        officers: bool = True,
        sealed: bool = True,
        sealed_timeout_s: float = SEALED_TIMEOUT_S,
    ) -> None:
        super().__init__(profile, rng, size)
        self.meeting = Meeting(self.recorder, rng)
        self.leavers = Leavers(self.recorder, rng)
        self.rekeying = Rekeying(self.recorder, rng)
        self.board = Board(self.recorder, rng)
        self.districts = Districts(self.recorder, rng)
        self.documents = Documents(self.recorder, rng)
        self.store_calls: Sequence[StoreCall] = ()
        self._has_officers = officers
        self._has_sealed = sealed
        self._paper = PaperVoting(self.recorder, rng)
        scratch = self._resources.enter_context(TemporaryDirectory(prefix="quorate-chaos-"))
        self._folder = Path(scratch)
        connect = partial(LoadClient, profile, timeout_s=CALL_TIMEOUT_S)
        self._sealed = SealedHolding(self.recorder, connect, self._folder, rng, sealed_timeout_s)

    async def connect(self, timeout_s: float = CALL_TIMEOUT_S) -> LoadClient:
        client = LoadClient(self._profile, timeout_s=timeout_s)
        return await self._resources.enter_async_context(client)

    async def connect_to(self, node: str) -> AsyncClient:
        client = one_node_client(self._profile, node, timeout_s=ONE_NODE_TIMEOUT_S)
        return await self._resources.enter_async_context(client)

    async def start_callers(self, tasks: asyncio.TaskGroup) -> None:
        await super().start_callers(tasks)
        stopping = self._stopping
        officer = await self.connect()
        desks = Desks(RealStore(officer, self.recorder, stopping), self._rng)
        self.store_calls = desks.calls
        callers = [desks.work()]
        if self._has_officers:
            importer = Importer(self.recorder, self._roll, self._rng)
            holding = Holding(self.recorder, self._roll, self._rng)
            callers += [
                self.meeting.keep_voting(officer, stopping),
                importer.keep_importing(officer, stopping),
                holding.keep_holding(officer, stopping),
                self.leavers.keep_leaving(officer, stopping),
                self.rekeying.keep_racing(officer, stopping),
                self.board.keep_deciding(officer, stopping),
                self.districts.keep_electing(officer, stopping),
                self.documents.keep_attaching(officer, stopping),
                self._paper.keep_racing(officer, stopping),
            ]
        if self._has_sealed:
            callers.append(self._sealed.keep_holding(stopping))
        for caller in callers:
            tasks.create_task(record_failure(caller, self.recorder))

    async def keep_reading_all_nodes(self) -> None:
        """Have a reader at each current member."""
        readers: dict[Node, asyncio.Task[None]] = {}
        async with asyncio.TaskGroup() as tasks:
            while not self._stopping.is_set():
                members = self._profile().nodes
                for node in members:
                    if node not in readers:
                        readers[node] = tasks.create_task(self.keep_reading(node.name))
                for gone in readers.keys() - set(members):
                    readers.pop(gone).cancel()
                await sleep_unless(self._stopping, POLL_S)

    async def hold_sealed(self) -> str:
        """Hold one more sealed election to its end. Return what prevented that, if anything."""
        return await self._sealed.hold_one()

    async def stores(self) -> dict[str, StoreFinal]:
        """Ask every node for the officers' store."""
        clients = await self.connect_to_each()
        return {name: await store_final(client) for name, client in clients.items()}

    async def paper(self) -> tuple[PaperElection, ...]:
        """Ask every node for the marks and the result of every plain election with paper."""
        return await self._paper.finals(await self.connect_to_each())

    async def sealed(self) -> tuple[SealedElection, ...]:
        """Ask every node for the record of every sealed election."""
        nodes = {
            node.name: partial(one_node_client, self._profile, node.name, timeout_s=CALL_TIMEOUT_S)
            for node in self._profile().nodes
        }
        held = self._sealed.held
        return tuple([await sealed_finals_of(each, nodes, self._folder, CLOSE_S) for each in held])

    async def ask_copy(self, name: str, profile: Profile, backup: Backup) -> Copy:
        """Ask a second cluster, which was made from a backup of this one."""
        return await ask_copy(self.recorder, profile, name, backup)
