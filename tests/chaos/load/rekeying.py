"""Elections with an electorate, in which an officer replaces each code while its holder votes.

Whatever dies meanwhile, exactly one of the two succeeds, and every entry is counted once.
"""

import asyncio
import json
import random
import secrets
import time
from collections.abc import Sequence
from functools import partial

from chaos.load.clients import LoadClient
from chaos.load.leavers import OPEN_S, PAUSE_S, insist
from chaos.load.officer import CHAIR, answer_to
from quorate_client import new_request_id
from quorate_counting.definition import Definition
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.recorder import Recorder
from quorate_record.formats.signed_messages import Head
from support.clubs.entries import Entries

NAMES = ("una", "vic", "wes", "xia")
RACE_S = 0.1


async def write_electorate(client: LoadClient, names: Sequence[str]) -> tuple[Entries, Head] | None:
    """Return a new electorate, or None if that is not possible now, as before an upgrade."""
    if (roll := await answer_to(client.get_roll_head)) is None:
        return None
    entries = Entries(roll.cluster, names)
    if await answer_to(partial(client.change_electorate, entries.id, entries.additions())) is None:
        return None
    head = await insist(partial(client.get_roll_head, electorate=entries.id))
    return entries, Head(head.rows, head.root)


async def rekey(client: LoadClient, entries: Entries, name: str) -> bool:
    """Try to replace an entry's keys, and return whether it has the new ones.

    After a refusal no earlier attempt can arrive late, as the reason for it stays.
    """
    await insist(partial(client.change_electorate, entries.id, [entries.change(name, 2)]))

    async def has_new_keys() -> bool:
        listed = client.list_entries(entries.id, names=[name])
        return [each.key_pairs async for each in listed] == [2]

    return await insist(has_new_keys)


class Rekeying:
    """One such election after another."""

    def __init__(self, recorder: Recorder, rng: random.Random) -> None:
        self._recorder, self._rng = recorder, rng
        self._made = 0
        self.races = 0

    async def keep_racing(self, client: LoadClient, stopping: asyncio.Event) -> None:
        """Go on until it is time to stop."""
        while await sleep_unless(stopping, self._rng.uniform(0, PAUSE_S)):
            self._made += 1
            if (written := await write_electorate(client, NAMES)) is not None:
                await self._hold(client, f"race-{self._made:04}", *written)

    async def _hold(self, client: LoadClient, name: str, entries: Entries, head: Head) -> None:
        ends_us = int((time.time() + OPEN_S) * 1e6)
        access = {"codes": "election", "audience": "members"}
        definition = Definition(name, (CHAIR,), (name,), ends_us, close_by_hand=True, **access)
        announce = partial(client.announce_election, electorate=(entries.id, head))
        for what in (client.put_draft, announce):
            done = await insist(partial(what, name, definition, act_id=secrets.token_bytes(16)))
            self._expect(name, done.outcome.name, "DONE")
        rekeyed = sum(
            await asyncio.gather(*(self._race(client, name, entries, it) for it in NAMES))
        )
        await insist(partial(client.close_election, name, act_id=secrets.token_bytes(16)))
        results = await insist(partial(client.wait_results, name))
        [counted] = json.loads(results.result)["questions"]
        self._expect(name, counted["counts"], [len(NAMES) - rekeyed, rekeyed, 0])
        election = await insist(partial(client.get_election, name))
        self._expect(name, election.corrections.rekeyed, rekeyed)

    async def _race(self, client: LoadClient, election: str, entries: Entries, name: str) -> bool:
        """Vote for 0 with the old code, and for 1 with the new one. Return whether there is one."""

        async def cast(token: bytes, choice: int) -> str:
            await asyncio.sleep(self._rng.uniform(0, RACE_S))
            vote = partial(client.cast_vote, election, [[choice]], by=token)
            return (await insist(partial(vote, request_id=new_request_id()))).outcome.name

        old = await insist(partial(client.log_in, entries.key(name)))
        told, is_rekeyed = await asyncio.gather(cast(old.token, 0), rekey(client, entries, name))
        self.races += 1
        if is_rekeyed:
            self._expect(f"{name} in {election}", told, "INVALID_TOKEN")
            told = await cast((await insist(partial(client.log_in, entries.key(name, 2)))).token, 1)
        self._expect(f"{name} in {election}", told, "COUNTED")
        return is_rekeyed

    def _expect(self, name: str, told: object, due: object) -> None:
        if told != due:
            self._recorder.unexpected.append(f"{name} was told {told!r} instead of {due!r}")
