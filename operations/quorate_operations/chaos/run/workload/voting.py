"""Casting ballots: usually once, but also twice at the same moment, again later, and too late.

Rule 1: a ballot gets its id before the first attempt, and every repetition uses that id.
Rule 2: a ballot whose outcome is unknown is sent again until the outcome is known.
"""

import asyncio
import random
from dataclasses import dataclass
from functools import partial

from quorate_client import AsyncClient, new_request_id
from quorate_client import Ballot as BatchedBallot
from quorate_operations.chaos.run.records import NOT_DONE, UNKNOWN
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.elections import CHOICES, Election, Elections
from quorate_operations.chaos.run.workload.recorder import (
    RETRY_DELAY_S,
    Answer,
    Recorder,
    Request,
    outcome_name,
)
from quorate_operations.chaos.run.workload.voters import Roll, Voter
from quorate_proto.v1.ballot_pb2 import CastBallotOutcome, CheckBallotOutcome

# The probability of each unusual way to vote.
SAME_BALLOT_TWICE = 0.1  # by two clients at the same moment
TWO_BALLOTS = 0.1  # of one voter, by two clients at the same moment
REPEATED_LATER = 0.1
CHECKED = 0.2  # the voter asks whether the ballot was counted
BY_STREAM = 0.3  # sent by the call for many ballots
PERHAPS_LATE = 0.05  # in any recent election, which may have closed

_RECENT_ELECTIONS = 20


@dataclass(frozen=True, slots=True)
class Ballot:
    """A ballot, which may be counted once however often it is sent."""

    election: str
    voter: Voter
    choice: str
    request_id: bytes


@dataclass(frozen=True, slots=True)
class Caster:
    """A simulated caller who votes for one voter after another.

    Attributes:
        second_client: sends a ballot at the same moment as `client`.
        pause_s: the mean time between two voters.
    """

    process: str
    client: AsyncClient
    second_client: AsyncClient
    pause_s: float


class Voting:
    """Casts ballots, and remembers what became of them."""

    def __init__(
        self, recorder: Recorder, roll: Roll, elections: Elections, rng: random.Random
    ) -> None:
        self.unresolved: list[Ballot] = []
        """The ballots whose outcome is unknown so far."""
        self.acknowledged: list[Ballot] = []
        """The ballots that were told COUNTED, each once, oldest first."""
        self._acknowledged_ids: set[bytes] = set()
        self._sent_ids: set[bytes] = set()
        self._recorder = recorder
        self._roll = roll
        self._elections = elections
        self._rng = rng

    def draw_ballot(self, election: Election, voter: Voter) -> Ballot:
        """Return a new ballot with a random choice."""
        return Ballot(election.name, voter, self._rng.choice(CHOICES), new_request_id())

    async def keep_casting(self, caster: Caster, stopping: asyncio.Event) -> None:
        """Vote for one voter after another until `stopping` is set."""
        while await sleep_unless(stopping, self._rng.expovariate(1 / caster.pause_s)):
            election = self._draw_election()
            if election is not None:
                await self._vote(caster, election, election.waiting.pop())

    async def cast(self, process: str, client: AsyncClient, ballot: Ballot) -> str:
        """Send a ballot, for the first time or again, and return the outcome."""
        token = await self._roll.token_of(ballot.voter, client)
        if token is None:
            return NOT_DONE
        request = Request(
            process=process,
            kind="cast",
            election=ballot.election,
            voter=ballot.voter.name,
            request_id=ballot.request_id,
            choice=ballot.choice,
            by_stream=self._rng.random() < BY_STREAM,
        )
        send = partial(self._send, client, ballot, token, by_stream=request.by_stream)
        outcome = await self._recorder.call(request, send)

        if outcome == UNKNOWN:
            self.unresolved.append(ballot)
        elif outcome == "COUNTED" and ballot.request_id not in self._acknowledged_ids:
            self._acknowledged_ids.add(ballot.request_id)
            self.acknowledged.append(ballot)
        return outcome

    async def keep_resolving(self, client: AsyncClient, stopping: asyncio.Event) -> None:
        """Repeat the ballots with an unknown outcome until `stopping` is set."""
        while await sleep_unless(stopping, RETRY_DELAY_S):
            if self.unresolved:
                await self.resolve_oldest(client)

    async def resolve_oldest(self, client: AsyncClient) -> None:
        """Repeat the oldest ballot with an unknown outcome. Without an answer, it stays listed."""
        ballot = self.unresolved.pop(0)
        if await self.cast("resolver", client, ballot) == NOT_DONE:
            self.unresolved.append(ballot)  # NOT_DONE says nothing about the earlier attempts

    def _draw_election(self) -> Election | None:
        if self._rng.random() < PERHAPS_LATE:
            elections = self._elections.created[-_RECENT_ELECTIONS:]
        else:
            elections = self._elections.open_now()
        with_voters = [election for election in elections if election.waiting]
        return self._rng.choice(with_voters) if with_voters else None

    async def _vote(self, caster: Caster, election: Election, voter: Voter) -> None:
        ballot = self.draw_ballot(election, voter)
        draw = self._rng.random()
        if draw < SAME_BALLOT_TWICE:
            await self._cast_both(caster, ballot, ballot)
        elif draw < SAME_BALLOT_TWICE + TWO_BALLOTS:
            await self._cast_both(caster, ballot, self.draw_ballot(election, voter))
        else:
            await self.cast(caster.process, caster.client, ballot)

        clients = (caster.client, caster.second_client)
        if self._rng.random() < REPEATED_LATER:
            await self.cast(caster.process, self._rng.choice(clients), ballot)
        if self._rng.random() < CHECKED:
            await self._check(caster.process, self._rng.choice(clients), ballot)

    async def _cast_both(self, caster: Caster, first: Ballot, second: Ballot) -> None:
        await asyncio.gather(
            self.cast(caster.process, caster.client, first),
            self.cast(f"{caster.process}'s second client", caster.second_client, second),
        )

    async def _send(
        self, client: AsyncClient, ballot: Ballot, token: bytes, *, by_stream: bool
    ) -> Answer:
        repeated = ballot.request_id in self._sent_ids
        self._sent_ids.add(ballot.request_id)
        if by_stream:
            batched = BatchedBallot(
                ballot.election, token, ballot.choice, request_id=ballot.request_id
            )
            [reply] = await client.cast_ballots([batched], repeated=repeated)
        else:
            reply = await client.cast_ballot(
                ballot.election,
                ballot.choice,
                by=token,
                request_id=ballot.request_id,
                repeated=repeated,
            )

        outcome = outcome_name(CastBallotOutcome, reply.outcome)
        if outcome == "COUNTED":
            self._check_receipt(ballot, reply.receipt.election_name, reply.receipt.ballot_id)
        return Answer(outcome)

    def _check_receipt(self, ballot: Ballot, election: str, ballot_id: bytes) -> None:
        if election != ballot.election or ballot_id != ballot.request_id:
            problem = f"a ballot in {ballot.election} got the receipt of one in {election}"
            self._recorder.unexpected.append(problem)

    async def _check(self, process: str, client: AsyncClient, ballot: Ballot) -> None:
        request = Request(
            process=process,
            kind="check",
            election=ballot.election,
            voter=ballot.voter.name,
            request_id=ballot.request_id,
        )
        await self._recorder.call(request, lambda: send_check(client, request))


async def send_check(client: AsyncClient, request: Request) -> Answer:
    """Ask whether the ballot that `request` names was counted."""
    reply = await client.check_ballot(
        request.election, voter=request.voter, ballot_id=request.request_id
    )
    return Answer(outcome_name(CheckBallotOutcome, reply.outcome))
