"""Elections that an officer withdraws, some of them after a ballot was cast.

The creator and the voter then repeat their requests, which must not bring the election back.
"""

import asyncio
import random
import time

from quorate_client import AsyncClient, new_request_id
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.elections import Election, Elections
from quorate_operations.chaos.run.workload.reading import Reader
from quorate_operations.chaos.run.workload.recorder import Answer, Recorder, Request, outcome_name
from quorate_operations.chaos.run.workload.voters import Roll
from quorate_operations.chaos.run.workload.voting import Voting
from quorate_proto.v1.election_pb2 import WithdrawElectionOutcome

MEAN_PAUSE_S = 1.0
DURATION_S = 4.0
BALLOT_PROBABILITY = 0.5
_PROCESS = "annulment"


class Annulments:
    """Creates and withdraws one election after another."""

    def __init__(
        self,
        recorder: Recorder,
        roll: Roll,
        elections: Elections,
        voting: Voting,
        rng: random.Random,
    ) -> None:
        self._recorder = recorder
        self._roll = roll
        self._elections = elections
        self._voting = voting
        self._rng = rng

    async def keep_withdrawing(self, client: AsyncClient, stopping: asyncio.Event) -> None:
        """Go on until `stopping` is set."""
        number = 0
        while await sleep_unless(stopping, self._rng.expovariate(1 / MEAN_PAUSE_S)):
            number += 1
            await self._create_and_withdraw(client, f"mistake-{number:05}")

    async def _create_and_withdraw(self, client: AsyncClient, name: str) -> None:
        creator, voter = self._rng.sample(self._roll.voters, 2)
        election = Election(name, creator, ends_at=time.time() + DURATION_S)
        if await self._elections.create(_PROCESS, client, election) != "CREATED":
            return
        ballot = self._voting.draw_ballot(election, voter)
        if self._rng.random() < BALLOT_PROBABILITY:
            await self._voting.cast(_PROCESS, client, ballot)

        await self._withdraw(client, name)

        await self._elections.create(_PROCESS, client, election)
        await self._voting.cast(_PROCESS, client, ballot)
        await Reader(self._recorder, "", client).read_election(name)

    async def _withdraw(self, client: AsyncClient, name: str) -> None:
        request_id = new_request_id()

        async def send() -> Answer:
            reply = await client.withdraw_election(name, reason="a mistake", request_id=request_id)
            return Answer(outcome_name(WithdrawElectionOutcome, reply.outcome))

        request = Request(process=_PROCESS, kind="withdraw", election=name, request_id=request_id)
        await self._recorder.call_until_known(request, send)
