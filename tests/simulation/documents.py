"""Two officers race to attach a document under one file name, and to withdraw it.

Exactly one of each pair must be accepted, whatever dies meanwhile. The simulator has no blob store,
so chaos covers the files.
"""

import asyncio
import random
from collections import Counter

from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state.outcome import Outcome
from simulation import facts
from simulation.client_requests import Requests
from simulation.history import History
from support.samples.documents import pdf
from support.state.document_state import attach, withdraw_document

_VERSIONS = pdf("first"), pdf("second")


class SimDocuments:
    """One race after another, each for a draft of its own."""

    def __init__(self, requests: Requests, history: History, rng: random.Random) -> None:
        self._requests = requests
        self._history = history
        self._rng = rng

    async def work(self) -> None:
        """Go on until the run is over."""
        while not self._requests.over:
            name = f"documents-{self._requests.serial()}"
            rivals = [attach(name, content=file, action_id=self._id()) for file in _VERSIONS]
            winner = await self._race(name, rivals, Outcome.DOCUMENT_EXISTS)
            if winner is not None and self._rng.random() < 0.5:
                content = _VERSIONS[winner]
                rivals = [withdraw_document(name, content=content, action_id=self._id())]
                rivals.append(withdraw_document(name, content=content, action_id=self._id()))
                await self._race(name, rivals, Outcome.DOCUMENT_NOT_FOUND)
            await asyncio.sleep(self._rng.uniform(0.5, 2))

    async def _race(self, name: str, rivals: list[pb.Command], refusal: Outcome) -> int | None:
        """Return the index of the accepted action, or None if the race was not decided."""
        outcomes = await asyncio.gather(*map(self._insist, rivals))
        # There is no outcome once the run is over, and an older format knows no documents.
        if None in outcomes or Outcome.MALFORMED in outcomes:
            return None
        if Counter(outcomes) != Counter([Outcome.ACCEPTED, refusal]):
            self._history.expectations.append(f"the rivals for {name} were told {outcomes}")
            return None
        return outcomes.index(Outcome.ACCEPTED)

    async def _insist(self, command: pb.Command) -> Outcome | None:
        action_id = command.act.id
        return await self._requests.insist(command, action_id, facts.acted(action_id), tries=1000)

    def _id(self) -> bytes:
        return b"act-%012d" % self._requests.serial()
