"""An honest voter: her ballot must get through, whatever strangers do meanwhile.

She casts it over a connection that she has, over a new one with a new login each time, and with
the failover client. The same ballot, under its id: it goes through the log each time all the same.
"""

import asyncio
import time
from collections.abc import Awaitable, Callable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import AsyncClient, Profile, VoterKey, new_request_id
from quorate_proto.v1.ballot_pb2 import CAST_BALLOT_OUTCOME_COUNTED

ELECTION, CHOICE, GROUP = "lunch", "soup", "staff"
TIMEOUT_S = 120.0  # never a measurement: how long she waits is benchmarks/under_attack.py's


class HonestVoter:
    """One voter with a ballot in an election of her own."""

    def __init__(self, folder: Path) -> None:
        self._all = Profile.load(folder)
        self._one = replace(self._all, nodes=self._all.nodes[:1])
        self._key = VoterKey("ann", Ed25519PrivateKey.generate())
        self._ballot = new_request_id()
        self._runner = asyncio.Runner()
        self._kept = self._runner.run(self._begin())

    def close(self) -> None:
        """Hang up."""
        self._runner.run(self._kept.close())
        self._runner.close()

    def cast(self, times: int) -> dict[str, list[float]]:
        """Cast the ballot so often in each of the three ways, side by side.

        Returns:
            The seconds that each took, by the way. Raises QuorateError if one did not get through.
        """
        return self._runner.run(self._cast_in_every_way(times))

    async def _begin(self) -> AsyncClient:
        """Get on the roll, make the election, and return the connection that is kept."""
        async with AsyncClient(self._all) as client:
            await client.register_voter("ann", group=GROUP, key=self._key.key.public_key())
            await client.create_election(
                ELECTION,
                groups=[GROUP],
                choices=[CHOICE, "salad"],
                end_time=datetime.now(UTC) + timedelta(days=1),
                by=self._key,
            )
        kept = AsyncClient(self._one, timeout_s=TIMEOUT_S)
        await self._cast(kept)
        return kept

    async def _cast_in_every_way(self, times: int) -> dict[str, list[float]]:
        ways: dict[str, Callable[[], Awaitable[None]]] = {
            "kept connection": lambda: self._cast(self._kept),
            "new connection": lambda: self._cast_anew(self._one),
            "failover client": lambda: self._cast_anew(self._all),
        }
        async with asyncio.TaskGroup() as tasks:
            casting = {way: tasks.create_task(_timed(cast, times)) for way, cast in ways.items()}
        return {way: seconds.result() for way, seconds in casting.items()}

    async def _cast_anew(self, profile: Profile) -> None:
        async with AsyncClient(profile, timeout_s=TIMEOUT_S) as client:
            await self._cast(client)

    async def _cast(self, client: AsyncClient) -> None:
        said = await client.cast_ballot(ELECTION, CHOICE, by=self._key, request_id=self._ballot)
        assert said.outcome == CAST_BALLOT_OUTCOME_COUNTED, said


async def _timed(cast: Callable[[], Awaitable[None]], times: int) -> list[float]:
    seconds: list[float] = []
    for _ in range(times):
        began = time.perf_counter()
        await cast()
        seconds.append(time.perf_counter() - began)
    return seconds
