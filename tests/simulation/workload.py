"""All clients of one run: who they are, when they work, and what they ask in the end.

They live outside every node. First the members are set; then all work at once, until the time is
up. In the calm after the trouble something is changed through every node, and all is read.
"""

import asyncio
import random
from collections.abc import Sequence

from quorate_replication.errors import NotCommitted, OutcomeUnknown
from simulation import commands, facts
from simulation.boards import SimBoards
from simulation.client_requests import Requests
from simulation.clients import Clients
from simulation.desks import SimulatedStore
from simulation.districts import SimDistricts
from simulation.documents import SimDocuments
from simulation.electorates import SimElectorates
from simulation.history import History
from simulation.leavers import Leavers
from simulation.loop import VirtualLoop
from simulation.meetings import SimMeeting
from simulation.officer import SimOfficer
from simulation.rpc import Lost, Server, ask
from simulation.sealed_write_ins import SealedWriteIns
from simulation.signed_roll import SignedRoll
from simulation.wrong_clock import WrongClock
from support.clubs.store_desks import Desks


class Workload:
    """All clients of one run.

    Args:
        loop: virtual time.
        servers: the nodes.
        history: what is asked and told.
        rng: every decision.
        with_meeting: whether a meeting is held too.
        with_desks: whether desks use the officers' store.
        with_electorates: whether elections with their own electorates are held too.
        with_boards: whether a board of named voters takes decisions too.
        with_districts: whether sets of elections are announced too.
        with_documents: whether officers attach and withdraw documents too.
        with_bylaws: whether one officer asks the questions that bylaws demand.
        with_wrong_clock: whether all machines have a wrong time for a while.
        with_sealed_write_ins: whether a secret ballot has cumulative votes and write-ins.
    """

    def __init__(  # noqa: PLR0913 - options by keyword
        self,
        loop: VirtualLoop,
        servers: Sequence[Server],
        history: History,
        rng: random.Random,
        *,
        with_meeting: bool = False,
        with_desks: bool = False,
        with_electorates: bool = False,
        with_boards: bool = False,
        with_districts: bool = False,
        with_documents: bool = False,
        with_bylaws: bool = False,
        with_wrong_clock: bool = False,
        with_sealed_write_ins: bool = False,
    ) -> None:
        self._loop, self._servers = loop, servers
        self._history, self._rng = history, rng
        self._requests = Requests(loop, servers, history, rng)
        self._clients = Clients(loop, self._requests, history, rng)
        self._meeting = SimMeeting(self._requests, history, rng) if with_meeting else None
        self.desks = Desks(SimulatedStore(self._requests), rng)
        self._with_desks, self._with_electorates = with_desks, with_electorates
        self.wrong_clock = WrongClock(self._requests, servers, history, rng)
        self._with_wrong_clock = with_wrong_clock
        self.sealed_write_ins = SealedWriteIns(self._requests, history, rng)
        self._with_sealed_write_ins = with_sealed_write_ins
        self._with_bylaws = with_bylaws
        self._with_boards = with_boards
        self._with_districts = with_districts
        self._with_documents = with_documents

    async def run(self, until: float) -> None:
        """Work until then, and until all is answered or given up."""
        self._requests.until = until
        await self._set_members()
        kinds = self._clients
        clients = [kinds.voters(number) for number in range(8)]
        clients += [kinds.officer("creator-0"), kinds.officer("creator-1")]
        clients += [kinds.reader() for _ in range(4)]
        clients += [kinds.key_changer("changer-0"), kinds.key_changer("changer-1")]
        clients += [kinds.early_bird(0), kinds.early_bird(1)]
        clients.append(SignedRoll(self._requests, self._history, self._rng).keep(self._meeting))
        clients += [self._meeting.hold()] if self._meeting else []
        officer = SimOfficer(self._requests, self._history, self._rng, kinds.notify)
        clients += [officer.work(), officer.work(with_bylaws=self._with_bylaws)]
        clients.append(Leavers(self._requests, self._history, self._rng).work())
        clients += [self.desks.work()] if self._with_desks else []
        if self._with_electorates:
            clients.append(SimElectorates(self._requests, self._history, self._rng).work())
        if self._with_boards:
            clients.append(SimBoards(self._requests, self._history, self._rng).work())
        if self._with_districts:
            clients.append(SimDistricts(self._requests, self._history, self._rng).work())
        if self._with_documents:
            clients.append(SimDocuments(self._requests, self._history, self._rng).work())
        if self._with_wrong_clock:
            clients.append(self.wrong_clock.work())
        elif self._with_sealed_write_ins:  # a run has room for one `AuditedElection`
            clients.append(self.sealed_write_ins.work())
        tasks = [self._loop.create_task(client) for client in clients]
        for task in tasks:
            await task

    def stop(self) -> None:
        """Begin no further request."""
        self._requests.until = self._loop.now

    async def last_words(self, deadline: float) -> None:
        """In the calm, change something through every node, and read everything from one."""
        requests = self._requests
        requests.until = deadline
        for server in self._servers:
            request_id = requests.fresh_id()
            name = f"calm-{server.name}"
            command, fact = commands.register(name, request_id), facts.key(name, 1)
            while not requests.over:
                if await requests.attempt(command, request_id, fact, server) is not None:
                    break
                await asyncio.sleep(0.2)
        for server in self._servers:
            while not requests.over and not await requests.read(server, self._clients.scopes):  # noqa: ASYNC110
                await asyncio.sleep(0.2)

    async def _set_members(self) -> None:
        command = commands.set_members(server.name for server in self._servers)
        while not self._requests.over:
            server = self._requests.any_server()
            try:
                await ask(self._loop, server, lambda r: r.propose(command, 2.0), 3.0)
            except (NotCommitted, OutcomeUnknown, Lost):
                await asyncio.sleep(0.2)
            else:
                return
