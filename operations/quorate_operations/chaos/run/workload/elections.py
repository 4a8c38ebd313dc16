"""The simulated elections. Several are open at a time, each for seconds, and some are extended."""

import asyncio
import random
import time
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta

from quorate_client import AsyncClient, new_request_id
from quorate_operations.chaos.run.records import NOT_DONE
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.recorder import Answer, Recorder, Request, outcome_name
from quorate_operations.chaos.run.workload.voters import GROUP, Roll, Voter
from quorate_proto.v1.election_pb2 import CreateElectionOutcome, ExtendElectionOutcome

CHOICES = ("Ada", "Barbara", "Grace")
OPEN_AT_ONCE = 4
CREATION_INTERVAL_S = 0.1

# The ranges from which these values are drawn.
DURATION_S = (3.0, 10.0)
EXTENSION_S = (1.0, 4.0)
TURNOUT = (100, 500)
EXTENDED_AFTER = (0.0, 1.2)  # of the remaining time, so some extensions come too late

RIVAL_PROBABILITY = 0.1  # a second creator asks for the same name at the same moment
EXTENSION_PROBABILITY = 0.4  # for the first extension, and again for each further one

_RECENT = 4 * OPEN_AT_ONCE  # older elections are not searched for open ones
_EPOCH = datetime.fromtimestamp(0, UTC)


@dataclass(eq=False, slots=True)
class Election:
    """An election as its creator knows it.

    Attributes:
        ends_at: its end on the wall clock, in seconds since 1970.
        waiting: the voters who are still to cast a ballot.
        request_id: the id of the request that creates it.
    """

    name: str
    creator: Voter
    ends_at: float
    waiting: list[Voter] = field(default_factory=list[Voter])
    request_id: bytes = field(default_factory=new_request_id)


class Elections:
    """Creates and extends elections."""

    def __init__(self, recorder: Recorder, roll: Roll, rng: random.Random) -> None:
        self.created: list[Election] = []
        """The elections for voters to cast in, oldest first."""
        self.last_end = 0.0
        """The latest end that was ever requested, on the wall clock."""
        self._recorder = recorder
        self._roll = roll
        self._rng = rng
        self._last_number = 0

    def open_now(self) -> list[Election]:
        """Return the elections that are open by this machine's clock."""
        return [election for election in self.created[-_RECENT:] if time.time() < election.ends_at]

    async def keep_creating(self, client: AsyncClient, stopping: asyncio.Event) -> None:
        """Keep `OPEN_AT_ONCE` elections open until `stopping` is set."""
        async with asyncio.TaskGroup() as extenders:
            while await sleep_unless(stopping, CREATION_INTERVAL_S):
                if len(self.open_now()) >= OPEN_AT_ONCE:
                    continue
                election = self._draw_election()
                if await self._create_perhaps_with_rival(client, election) == "CREATED":
                    self.created.append(election)
                    extenders.create_task(self._keep_extending(client, election, stopping))

    async def create(self, process: str, client: AsyncClient, election: Election) -> str:
        """Send an election's creation, for the first time or again, and return the outcome."""
        token = await self._roll.token_of(election.creator, client)
        if token is None:
            return NOT_DONE
        end_time = datetime.fromtimestamp(election.ends_at, UTC)
        self.last_end = max(self.last_end, election.ends_at)

        async def send() -> Answer:
            outcome = await client.create_election(
                election.name,
                groups=[GROUP],
                choices=CHOICES,
                end_time=end_time,
                by=token,
                request_id=election.request_id,
            )
            return Answer(outcome_name(CreateElectionOutcome, outcome))

        request = Request(
            process=process,
            kind="create",
            election=election.name,
            voter=election.creator.name,
            request_id=election.request_id,
            end_us=_to_microseconds(end_time),
        )
        return await self._recorder.call_until_known(request, send)

    def _draw_election(self) -> Election:
        self._last_number += 1
        voters = self._roll.voters
        turnout = min(len(voters), self._rng.randint(*TURNOUT))
        return Election(
            name=f"election-{self._last_number:05}",
            creator=self._rng.choice(voters),
            ends_at=time.time() + self._rng.uniform(*DURATION_S),
            waiting=self._rng.sample(voters, turnout),
        )

    async def _create_perhaps_with_rival(self, client: AsyncClient, election: Election) -> str:
        if self._rng.random() >= RIVAL_PROBABILITY:
            return await self.create("creator", client, election)
        rival = self._rng.choice(self._roll.voters)
        rivals_election = replace(election, creator=rival, request_id=new_request_id())
        outcome, _ = await asyncio.gather(
            self.create("creator", client, election),
            self.create("creator's rival", client, rivals_election),
        )
        return outcome

    async def _keep_extending(
        self, client: AsyncClient, election: Election, stopping: asyncio.Event
    ) -> None:
        while self._rng.random() < EXTENSION_PROBABILITY:
            remaining_s = election.ends_at - time.time()
            if not await sleep_unless(stopping, remaining_s * self._rng.uniform(*EXTENDED_AFTER)):
                return
            await self._extend(client, election)

    async def _extend(self, client: AsyncClient, election: Election) -> None:
        token = await self._roll.token_of(election.creator, client)
        if token is None:
            return
        new_end = election.ends_at + self._rng.uniform(*EXTENSION_S)
        end_time = datetime.fromtimestamp(new_end, UTC)
        self.last_end = max(self.last_end, new_end)
        request_id = new_request_id()

        async def send() -> Answer:
            outcome = await client.extend_election(
                election.name, end_time=end_time, by=token, request_id=request_id
            )
            return Answer(outcome_name(ExtendElectionOutcome, outcome))

        request = Request(
            process=f"extender of {election.name}",
            kind="extend",
            election=election.name,
            voter=election.creator.name,
            request_id=request_id,
            end_us=_to_microseconds(end_time),
        )
        if await self._recorder.call_until_known(request, send) == "EXTENDED":
            election.ends_at = new_end


def _to_microseconds(timestamp: datetime) -> int:
    """Convert without a float, since the checker compares ends exactly."""
    return (timestamp - _EPOCH) // timedelta(microseconds=1)
