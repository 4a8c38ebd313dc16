"""The kinds of clients: officers create, voters cast, readers look, and some mean trouble.

Officers and readers do what they are there for. Of the voters some ask twice at once on purpose,
some change their keys again and again, and some cast before they are registered.
"""

import asyncio
import random
from collections.abc import Callable
from dataclasses import dataclass

from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state.outcome import Outcome
from simulation import commands, facts
from simulation.client_requests import Requests
from simulation.history import History
from simulation.loop import VirtualLoop

VOTERS_PER_CLIENT = 6


@dataclass(slots=True)
class _Known:
    """An election that a client was told of."""

    name: str
    end_us: int
    cast: Callable[[str, str, str, bytes], pb.Command] = commands.cast


class Clients:
    """What each client of one run does, and what they know of one another's elections.

    Args:
        loop: virtual time.
        requests: how they ask.
        history: who was told what can't be.
        rng: every decision.
    """

    def __init__(
        self, loop: VirtualLoop, requests: Requests, history: History, rng: random.Random
    ) -> None:
        self._loop, self._requests, self._history, self._rng = loop, requests, history, rng
        self._elections: list[_Known] = []

    @property
    def scopes(self) -> list[str]:
        """Return all that can be read."""
        return [facts.ROLL, facts.ACTS, *(election.name for election in self._elections)]

    async def officer(self, creator: str) -> None:
        """Create elections, extend some, withdraw some."""
        rng = self._rng
        await self._register(creator)
        while not self._requests.over:
            name = f"e{self._requests.serial():03d}"
            end_us = self._requests.now_us() + int(rng.uniform(3, 15) * 1e6)
            creation_id = self._requests.fresh_id()
            if not await self._create(creator, name, end_us, creation_id):
                continue
            self._elections.append(_Known(name, end_us))
            await asyncio.sleep(rng.uniform(0.5, 3.0))
            if rng.random() < 0.4:
                await self._extend(creator, name, end_us + int(rng.uniform(1, 5) * 1e6))
            if rng.random() < 0.2:
                await self._withdraw(name)
                await self._create(creator, name, end_us, creation_id)  # under way all the time

    async def voters(self, number: int) -> None:
        """Register a few voters, then cast their ballots."""
        rng = self._rng
        names = [f"v{number}-{serial}" for serial in range(VOTERS_PER_CLIENT)]
        for name in names:
            await self._register(name)
        done = set[tuple[str, str]]()
        while not self._requests.over:
            await asyncio.sleep(rng.expovariate(3.0))
            recent = [e for e in self._elections[-6:] if e.end_us > self._requests.now_us()]
            todo = [(e, n) for e in recent for n in names if (e.name, n) not in done]
            if not todo:
                continue
            election, voter = rng.choice(todo)
            done.add((election.name, voter))
            await self._cast(election, voter)

    def notify(self, name: str, end_us: int, cast: commands.Cast) -> None:
        """Let voters know of an election of several questions, and how to answer them."""
        self._elections.append(_Known(name, end_us, cast))

    async def _cast(self, election: _Known, voter: str) -> None:
        """Cast a ballot; sometimes twice at once, as one request or as two."""
        rng = self._rng
        request_id = self._requests.fresh_id()
        choice = rng.choice(commands.CHOICES)
        first = self._requests.insist(
            election.cast(election.name, voter, choice, request_id),
            request_id,
            facts.ballot(election.name, voter, request_id),
            tries=rng.randint(1, 6),
        )
        how = rng.random()
        if how < 0.6:
            await first
            return
        if how < 0.8:
            other_id, other_choice = request_id, choice
        else:
            other_id, other_choice = self._requests.fresh_id(), rng.choice(commands.CHOICES)
        second = self._requests.insist(
            election.cast(election.name, voter, other_choice, other_id),
            other_id,
            facts.ballot(election.name, voter, other_id),
            tries=rng.randint(1, 4),
        )
        tasks = [self._loop.create_task(first), self._loop.create_task(second)]
        for task in tasks:
            await task

    async def key_changer(self, name: str) -> None:
        """Register one voter again and again: what is told depends on all that came before."""
        version = 0
        while not self._requests.over:
            request_id, version = self._requests.fresh_id(), version + 1
            command = commands.register(name, request_id)
            fact = facts.key(name, version)
            outcome = await self._requests.insist(command, request_id, fact, tries=1000)
            expected = Outcome.ACCEPTED if version == 1 else Outcome.REPLACED
            if outcome is None:
                return
            if outcome is not expected:
                reported = f"{name}'s registration {version} was told {outcome.name}"
                self._history.expectations.append(f"{reported} instead of {expected.name}")
            await asyncio.sleep(self._rng.expovariate(1.5))

    async def early_bird(self, number: int) -> None:
        """Cast before, while, and after the voter is registered: rejected, then not.

        Who was told no casts again under a new id; the old request must never count.
        """
        rng = self._rng
        while not self._requests.over:
            await asyncio.sleep(rng.expovariate(0.7))
            if not self._elections:
                continue
            election, voter = self._elections[-1], f"early-{number}-{self._requests.serial()}"
            registering = self._loop.create_task(self._register_later(voter))
            outcome = Outcome.INVALID_TOKEN
            while outcome is Outcome.INVALID_TOKEN and not self._requests.over:
                await asyncio.sleep(rng.uniform(0.0, 0.5))
                request_id = self._requests.fresh_id()
                choice = rng.choice(commands.CHOICES)
                command = election.cast(election.name, voter, choice, request_id)
                fact = facts.ballot(election.name, voter, request_id)
                reported = await self._requests.insist(command, request_id, fact, rng.randint(1, 3))
                outcome = Outcome.INVALID_TOKEN if reported is None else reported
            await registering

    async def _register_later(self, name: str) -> None:
        await asyncio.sleep(self._rng.uniform(0.0, 1.0))
        await self._register(name)

    async def reader(self) -> None:
        """Read some elections, or the roll, over and over."""
        while not self._requests.over:
            await asyncio.sleep(self._rng.expovariate(6.0))
            server = self._requests.any_server()
            scopes = self.scopes[-5:] if self._rng.random() < 0.9 else [facts.ROLL]
            await self._requests.read(server, scopes)

    async def _register(self, name: str) -> None:
        request_id = self._requests.fresh_id()
        command, fact = commands.register(name, request_id), facts.key(name, 1)
        await self._requests.insist(command, request_id, fact, tries=1000)

    async def _withdraw(self, name: str) -> None:
        request_id = self._requests.fresh_id()
        command, fact = commands.withdraw(name, request_id), facts.withdrawn(name, request_id)
        await self._requests.insist(command, request_id, fact, tries=20)

    async def _create(self, creator: str, name: str, end_us: int, request_id: bytes) -> bool:
        command = commands.create(creator, name, end_us, request_id)
        fact = facts.created(name, request_id)
        outcome = await self._requests.insist(command, request_id, fact, tries=20)
        return outcome is not None and outcome.is_acceptance

    async def _extend(self, creator: str, name: str, end_us: int) -> None:
        request_id = self._requests.fresh_id()
        command = commands.extend(creator, name, end_us, request_id)
        fact = facts.extended(name, request_id)
        await self._requests.insist(command, request_id, fact, tries=5)
