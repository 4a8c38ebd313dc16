"""A member votes once and leaves: the election is deleted, and their name erased.

Whatever dies meanwhile, the result stays, and in the end no node's disk has the name.
"""

import asyncio
import random
import secrets
import time
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TypeVar

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from chaos.load.officer import CHAIR, answer_to
from quorate_client import ActionOutcome, AsyncClient, CastBallotOutcome, new_request_id
from quorate_counting.definition import Definition
from quorate_operations.chaos.run.waiting import eventually, sleep_unless
from quorate_operations.chaos.run.workload.recorder import RETRY_DELAY_S, Recorder

PAUSE_S = 3.0
OPEN_S = 3600.0  # the officer closes it
T = TypeVar("T")


class Leavers:
    """One leaver after another, each with a group and an election of their own."""

    def __init__(self, recorder: Recorder, rng: random.Random) -> None:
        self._recorder, self._rng = recorder, rng
        self._made = 0
        self.erased: list[str] = []

    async def keep_leaving(self, client: AsyncClient, stopping: asyncio.Event) -> None:
        """Go on until it is time to stop."""
        while await sleep_unless(stopping, self._rng.uniform(0, PAUSE_S)):
            self._made += 1
            if await self._announce(client, f"club-{self._made:04}"):
                await self._leave(client, f"club-{self._made:04}", f"leaver-{self._made:04}")

    async def _announce(self, client: AsyncClient, name: str) -> bool:
        """Return whether it worked, which it does not before an upgrade."""
        ends_us = int((time.time() + OPEN_S) * 1e6)
        definition = Definition(name, (CHAIR,), (name,), ends_us, close_by_hand=True, revote=True)
        for what in (client.put_draft, client.announce_election):
            done = await answer_to(partial(what, name, definition, act_id=secrets.token_bytes(16)))
            if done is None or done.outcome != ActionOutcome.DONE:
                return False
        return True

    async def _leave(self, client: AsyncClient, election: str, name: str) -> None:
        key = Ed25519PrivateKey.generate()
        register = partial(client.register_voter, name, group=election, key=key.public_key())
        await insist(partial(register, request_id=new_request_id()))
        token = await insist(partial(client.authenticate, name, key))
        cast = partial(client.cast_vote, election, [[0]], by=token, request_id=new_request_id())
        self._expect(name, (await insist(cast)).outcome, CastBallotOutcome.COUNTED)
        await self._act(client.erase_voter, name, ActionOutcome.VOTER_IN_ELECTION)
        await self._act(client.close_election, election)
        before = await insist(partial(client.wait_results, election))
        steps = [(client.delete_election, election), (client.erase_voter, name)]
        self._rng.shuffle(steps)
        for step in steps:
            await self._act(*step)
        self.erased.append(name)
        self._expect(name, (await insist(cast)).outcome, CastBallotOutcome.ELECTION_DELETED)
        after = await insist(partial(client.wait_results, election))
        self._expect(election, after.result, before.result)

    async def _act(self, do: Callable, name: str, due: ActionOutcome = ActionOutcome.DONE) -> None:
        done = await insist(partial(do, name, act_id=secrets.token_bytes(16)))
        self._expect(name, done.outcome, due)

    def _expect(self, name: str, told: object, due: object) -> None:
        if told != due:
            self._recorder.unexpected.append(f"{name} was told {told!r} instead of {due!r}")

    async def search(self, folders: Iterable[Path], timeout_s: float) -> None:
        """Wait until no file in the nodes' data folders has an erased name."""
        for folder in folders:

            async def is_clean(folder: Path = folder) -> bool:
                return await asyncio.to_thread(self._is_clean, folder)

            try:
                await eventually(is_clean, "a purge", timeout_s)
            except TimeoutError:
                self._recorder.unexpected.append(f"{folder} keeps an erased name")

    def _is_clean(self, folder: Path) -> bool:
        with suppress(FileNotFoundError):  # it is being purged
            contents = (file.read_bytes() for file in folder.rglob("*") if file.is_file())
            return not any(name.encode() in each for each in contents for name in self.erased)
        return False


async def insist(call: Callable[[], Awaitable[T]]) -> T:
    while (answer := await answer_to(call)) is None:  # noqa: ASYNC110 - nothing signals it
        await asyncio.sleep(RETRY_DELAY_S)
    return answer
