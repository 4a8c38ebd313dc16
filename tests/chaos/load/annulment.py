"""Elections that were a mistake: an officer withdraws them, some before anybody has voted.

Every participant goes on asking for it: its creator with the request that created it, its
voter with her ballot. What they are told is on record like every call.
"""

import asyncio
import random
import time
from datetime import UTC, datetime

from chaos.load.elections import CHOICES, Poll
from chaos.load.recorder import Asked, Recorder, Said, named, pause, until_known
from chaos.load.voters import GROUP, People, Voter
from chaos.load.voting import Ballot, Voting
from chaos.records import Kind
from quorate_client import AsyncClient, new_request_id
from quorate_proto.v1.election_pb2 import (
    CreateElectionOutcome,
    ElectionState,
    WithdrawElectionOutcome,
)

PAUSE_S = 1.0
OPEN_S = 4.0
VOTED_IN = 0.5


class Slips:
    """The officer, and those who had a part in what she withdraws."""

    def __init__(
        self, recorder: Recorder, people: People, voting: Voting, rng: random.Random
    ) -> None:
        self._recorder = recorder
        self._people = people
        self._voting = voting
        self._rng = rng

    async def keep_withdrawing(self, client: AsyncClient, stopping: asyncio.Event) -> None:
        """Make mistakes and mend them until it is time to stop."""
        made = 0
        while await pause(self._rng.expovariate(1 / PAUSE_S), stopping):
            made += 1
            creator, voter = self._rng.sample(self._people.everyone, 2)
            poll = Poll(f"slip-{made:05}", creator, time.time() + OPEN_S, [])
            if await self._create(client, poll) != "CREATED":
                continue
            ballot = Ballot(poll.name, voter, self._rng.choice(CHOICES), new_request_id())
            if self._rng.random() < VOTED_IN:
                await self._voting.cast("slip", client, ballot)
            await self._withdraw(client, poll.name)
            await self._create(client, poll)
            await self._voting.cast("slip", client, ballot)
            await self._look(client, poll.name)

    async def _create(self, client: AsyncClient, poll: Poll) -> str:
        token = await self._people.token_of(poll.creator, client)
        if token is None:
            return ""

        async def answer() -> Said:
            outcome = await client.create_election(
                poll.name,
                groups=[GROUP],
                choices=CHOICES,
                end_time=datetime.fromtimestamp(poll.ends_at, UTC),
                by=token,
                request_id=poll.request_id,
            )
            return named(CreateElectionOutcome, outcome)

        asked = self._asked("create", poll.name, poll.request_id, poll.creator)
        return await until_known(lambda: self._recorder.call(asked, answer()))

    async def _withdraw(self, client: AsyncClient, name: str) -> None:
        request_id = new_request_id()

        async def answer() -> Said:
            told = await client.withdraw_election(name, reason="a slip", request_id=request_id)
            return named(WithdrawElectionOutcome, told.outcome)

        asked = self._asked("withdraw", name, request_id)
        await until_known(lambda: self._recorder.call(asked, answer()))

    async def _look(self, client: AsyncClient, name: str) -> None:
        async def answer() -> Said:
            return named(ElectionState, (await client.get_election(name)).state)

        await self._recorder.call(self._asked("election", name, b""), answer())

    @staticmethod
    def _asked(kind: Kind, name: str, request_id: bytes, voter: Voter | None = None) -> Asked:
        who = "" if voter is None else voter.name
        return Asked(process="slip", kind=kind, election=name, voter=who, request_id=request_id)
