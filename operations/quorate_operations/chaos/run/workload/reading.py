"""Readers. Each asks one node about the latest changes, which exposes a node that lags behind."""

import asyncio
import random

from quorate_client import AsyncClient
from quorate_operations.chaos.run.records import CallKind
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.elections import Elections
from quorate_operations.chaos.run.workload.recorder import Answer, Recorder, Request, outcome_name
from quorate_operations.chaos.run.workload.voting import Voting, send_check
from quorate_proto.v1.election_pb2 import ElectionState, GetResultsOutcome

CHECK_PROBABILITY = 0.4  # the other reads ask for results and for the election, equally often
_RECENT_BALLOTS = 20
_RECENT_ELECTIONS = 10


class Reader:
    """Reads through `client`. `node` names the only node that the client knows, or is ""."""

    def __init__(self, recorder: Recorder, node: str, client: AsyncClient) -> None:
        self._recorder = recorder
        self._node = node
        self._client = client

    async def keep_reading(
        self,
        elections: Elections,
        voting: Voting,
        rng: random.Random,
        pause_s: float,
        stopping: asyncio.Event,
    ) -> None:
        """Read every `pause_s` seconds on average, until `stopping` is set."""
        while await sleep_unless(stopping, rng.expovariate(1 / pause_s)):
            if voting.acknowledged and rng.random() < CHECK_PROBABILITY:
                ballot = rng.choice(voting.acknowledged[-_RECENT_BALLOTS:])
                await self.check_ballot(ballot.election, ballot.voter.name, ballot.request_id)
            elif elections.created:
                election = rng.choice(elections.created[-_RECENT_ELECTIONS:])
                read = rng.choice((self.read_results, self.read_election))
                await read(election.name)

    async def check_ballot(self, election: str, voter: str, ballot_id: bytes) -> None:
        """Ask whether a ballot was counted."""
        request = self._request("check", election, voter=voter, request_id=ballot_id)
        await self._recorder.call(request, lambda: send_check(self._client, request))

    async def read_results(self, election: str) -> None:
        """Ask for an election's results."""

        async def send() -> Answer:
            reply = await self._client.get_results(election)
            counts = {entry.choice: entry.count for entry in reply.counts}
            return Answer(outcome_name(GetResultsOutcome, reply.outcome), counts=counts)

        await self._recorder.call(self._request("results", election), send)

    async def read_election(self, election: str) -> None:
        """Ask for an election's state and end."""

        async def send() -> Answer:
            reply = await self._client.get_election(election)
            end_us = reply.end_time.ToMicroseconds()
            return Answer(outcome_name(ElectionState, reply.state), end_us=end_us)

        await self._recorder.call(self._request("election", election), send)

    def _request(
        self, kind: CallKind, election: str, *, voter: str = "", request_id: bytes = b""
    ) -> Request:
        return Request(
            process=f"reader at {self._node or 'any node'}",
            kind=kind,
            election=election,
            voter=voter,
            request_id=request_id,
            node=self._node,
        )
