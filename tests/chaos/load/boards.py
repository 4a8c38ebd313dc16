"""A board's decisions: all directors vote at once, and an officer adds a remark to the result.

Whatever dies meanwhile, the last ballot closes the vote, the roll call has each director's answer,
and the remark is there once.
"""

import asyncio
import json
import random
import secrets
import time
from functools import partial

from chaos.load.clients import LoadClient
from chaos.load.leavers import OPEN_S, PAUSE_S, insist
from chaos.load.officer import CHAIR, answer_to
from chaos.load.rekeying import NAMES, write_electorate
from quorate_client import new_request_id
from quorate_counting.definition import Definition
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.recorder import Recorder
from support.clubs.entries import Entries

REMARK = "The winner has declined."


class Board:
    """One decision after another."""

    def __init__(self, recorder: Recorder, rng: random.Random) -> None:
        self._recorder = recorder
        self._rng = rng
        self._made = 0  # an outage can leave a draft behind, whose name is then taken
        self.decisions = 0

    async def keep_deciding(self, client: LoadClient, stopping: asyncio.Event) -> None:
        """Go on until it is time to stop."""
        while await sleep_unless(stopping, self._rng.uniform(0, PAUSE_S)):
            self._made += 1
            name = f"decision-{self._made:04}"
            entries = await self._announce(client, name)
            if entries is not None:
                await self._decide(client, name, entries)
                self.decisions += 1

    async def _announce(self, client: LoadClient, name: str) -> Entries | None:
        """Return the directors, or None if nothing was announced, as before an upgrade."""
        definition = Definition(
            name,
            (CHAIR,),
            groups=(),
            ends_us=int((time.time() + OPEN_S) * 1e6),
            codes="election",
            audience="members",
            named_voters=True,
            roll_call=True,
            close_when_all_voted=True,
        )
        draft = partial(client.put_draft, name, definition, act_id=secrets.token_bytes(16))
        if await answer_to(draft) is None:
            return None
        written = await write_electorate(client, NAMES)
        if written is None:
            return None
        entries, head = written
        announce = partial(client.announce_election, electorate=(entries.id, head))
        done = await insist(partial(announce, name, definition, act_id=secrets.token_bytes(16)))
        self._expect(name, done.outcome.name, "DONE")
        return entries

    async def _decide(self, client: LoadClient, name: str, entries: Entries) -> None:
        choices = {director: self._rng.randrange(len(CHAIR.choices)) for director in NAMES}

        async def cast(director: str) -> None:
            login = await insist(partial(client.log_in, entries.key(director)))
            vote = partial(client.cast_vote, name, [[choices[director]]], by=login.token)
            ballot = await insist(partial(vote, request_id=new_request_id()))
            self._expect(f"{director} in {name}", ballot.outcome.name, "COUNTED")

        async def read_roll_call() -> dict[int, object]:
            votes = client.list_roll_call(name)
            return {vote.member: json.loads(vote.vote) async for vote in votes}

        await asyncio.gather(*map(cast, NAMES))
        election = await insist(partial(client.get_election, name))
        self._expect(name, election.all_voted, due=True)
        if not election.all_voted:
            return  # its result would take an hour
        await insist(partial(client.wait_results, name))
        answers = {entries.numbers[director]: [[choice]] for director, choice in choices.items()}
        self._expect(name, await insist(read_roll_call), answers)

        await insist(partial(client.add_remark, name, REMARK, action_id=secrets.token_bytes(16)))
        corrections = (await insist(partial(client.get_election, name))).corrections
        self._expect(name, [remark.text for remark in corrections.remarks], [REMARK])
        self._expect(name, corrections.closed_early, due=False)

    def _expect(self, name: str, answer: object, due: object) -> None:
        if answer != due:
            self._recorder.unexpected.append(f"{name} got {answer!r} instead of {due!r}")
