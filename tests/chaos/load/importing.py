"""A registrar imports voters all the time, a batch at once, and some of them make their own keys.

What she was told is put to the test by the voters: they vote like all others.
"""

import asyncio
import random

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    AsyncClient,
    NotFound,
    PutRollBatchOutcome,
    ReplaceMyKeysOutcome,
    RollChange,
    VoterKey,
    new_request_id,
)
from quorate_operations.chaos.run.records import NOT_DONE
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.recorder import Answer, Recorder, Request
from quorate_operations.chaos.run.workload.voters import GROUP, Roll, Voter
from quorate_proto.signing.roll import Add, hash_name

AT_ONCE = 20
PAUSE_S = 1.0
OWN_KEYS = 0.5  # how often a voter of a batch makes some


class Importer:
    """The signed part of the roll."""

    def __init__(self, recorder: Recorder, roll: Roll, rng: random.Random) -> None:
        self._recorder, self._roll, self._rng = recorder, roll, rng
        self._made = 0

    async def keep_importing(self, client: AsyncClient, stopping: asyncio.Event) -> None:
        """Import more and more voters until it is time to stop."""
        while await sleep_unless(stopping, self._rng.expovariate(1 / PAUSE_S)):
            await self._import(client)

    async def _import(self, client: AsyncClient) -> None:
        new = [self._new() for _ in range(AT_ONCE)]
        told = await enroll(self._recorder, client, new, GROUP)
        if told == "REGISTERED":
            if self._rng.random() < OWN_KEYS:
                await self._replace_keys(client, new)
            self._roll.voters += [Voter(voter.name, voter.key) for voter in new]
        elif told != NOT_DONE:
            self._recorder.unexpected.append(f"a batch of new voters was told {told}")

    def _new(self) -> VoterKey:
        self._made += 1
        keys = Ed25519PrivateKey.generate(), Ed25519PrivateKey.generate()
        return VoterKey(f"signed-{self._made:06}", *keys)

    async def _replace_keys(self, client: AsyncClient, voters: list[VoterKey]) -> None:
        """Let the first of them make her own keys; the old ones are good for nothing then."""
        old = voters[0]
        new = VoterKey(old.name, Ed25519PrivateKey.generate(), Ed25519PrivateKey.generate())

        async def replace() -> Answer:
            return Answer(ReplaceMyKeysOutcome(await client.replace_my_keys(by=old, new=new)).name)

        asked = Request(process="importer", kind="register", voter=old.name)
        told = await self._recorder.call_until_known(asked, replace)
        if told == "REPLACED":
            voters[0] = new


async def enroll(
    recorder: Recorder, client: AsyncClient, voters: list[VoterKey], group: str
) -> str:
    """Put voters on the signed roll; return what the registrar was told."""
    asked = Request(
        process=f"importer of {group}",
        kind="register",
        voter=voters[0].name,
        request_id=new_request_id(),
    )
    return await recorder.call_until_known(asked, lambda: _add(client, voters, group))


async def _add(client: AsyncClient, voters: list[VoterKey], group: str) -> Answer:
    """Add voters by one batch. After an unknown outcome the first try may have been done."""
    changes = [
        RollChange(
            Add(number, group, 1, *voter.public_pair, hash_name(voter.name, number, bytes(16))),
            voter.name,
        )
        for voter in voters
        for number in (int(voter.name.rpartition("-")[2]),)
    ]
    result = await client.change_roll(changes)
    if result.outcome == PutRollBatchOutcome.DONE:
        return Answer("REGISTERED")
    try:
        known = await client.get_voter(voters[0].name)
    except NotFound:
        return Answer(result.outcome.name)
    is_ours = (known.public_key, known.ballot_key) == voters[0].public_pair
    return Answer("REGISTERED" if is_ours else result.outcome.name)
