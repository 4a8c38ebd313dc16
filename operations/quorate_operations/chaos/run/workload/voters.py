"""The simulated voters, with their keys and tokens. The roll grows throughout the run."""

import asyncio
import random
import time
from dataclasses import dataclass, field

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import AsyncClient, NotDone, QuorateError, new_request_id
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.recorder import Answer, Recorder, Request, outcome_name
from quorate_proto.v1.roll_pb2 import RegisterVoterOutcome

GROUP = "people"
TOKEN_LIFE_S = 1800.0  # half of what the cluster grants
CONCURRENT_REGISTRATIONS = 8


@dataclass(eq=False, slots=True)
class Voter:
    """A voter on the roll. The token is renewed when the monotonic clock reaches `token_ends_s`."""

    name: str
    key: Ed25519PrivateKey = field(repr=False)
    token: bytes = field(default=b"", repr=False)
    token_ends_s: float = 0.0


class Roll:
    """Registers voters and logs them in."""

    def __init__(self, recorder: Recorder, rng: random.Random) -> None:
        self.voters: list[Voter] = []
        """The voters whose registration was acknowledged."""
        self._recorder = recorder
        self._rng = rng
        self._last_number = 0

    async def register(self, client: AsyncClient, count: int) -> None:
        """Register `count` voters, several at a time."""
        slots = asyncio.Semaphore(CONCURRENT_REGISTRATIONS)

        async def register_in_turn(number: int) -> None:
            async with slots:
                await self._register(client, f"registrar-{number}")

        await asyncio.gather(*(register_in_turn(number) for number in range(count)))

    async def keep_registering(
        self, client: AsyncClient, voters_per_s: float, stopping: asyncio.Event
    ) -> None:
        """Register further voters until `stopping` is set."""
        while await sleep_unless(stopping, self._rng.expovariate(voters_per_s)):
            await self._register(client, "registrar")

    async def token_of(self, voter: Voter, client: AsyncClient) -> bytes | None:
        """Return a voter's token, or None if the cluster gave none."""
        if time.monotonic() < voter.token_ends_s:
            return voter.token
        start_s = self._recorder.now()
        try:
            voter.token = await client.authenticate(voter.name, voter.key)
        except NotDone:
            return None
        except QuorateError as error:
            # Every node must know a voter whose registration was acknowledged.
            period = f"{start_s:.2f} to {self._recorder.now():.2f} s"
            self._recorder.unexpected.append(f"{voter.name} was given no token ({period}): {error}")
            return None
        voter.token_ends_s = time.monotonic() + TOKEN_LIFE_S
        return voter.token

    async def _register(self, client: AsyncClient, process: str) -> None:
        self._last_number += 1
        voter = Voter(f"voter-{self._last_number:06}", Ed25519PrivateKey.generate())
        request_id = new_request_id()

        async def send() -> Answer:
            outcome = await client.register_voter(
                voter.name, group=GROUP, key=voter.key.public_key(), request_id=request_id
            )
            return Answer(outcome_name(RegisterVoterOutcome, outcome))

        request = Request(process=process, kind="register", voter=voter.name, request_id=request_id)
        if await self._recorder.call_until_known(request, send) == "REGISTERED":
            self.voters.append(voter)
