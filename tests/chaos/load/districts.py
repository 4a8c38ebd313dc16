"""Sets of elections: each member casts the common ballot and their district's with one code.

Whatever dies meanwhile, the code finds exactly those two ballots, the nodes know which of them are
left, and each part counts its own members once.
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
from quorate_client import SetBallots, VoterKey, new_request_id
from quorate_common.data_format import DataFormat
from quorate_counting.definition import Definition
from quorate_office.elections.drafting import hash_of
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.recorder import Recorder
from quorate_proto.signing.codes import derive_part_code, make_code
from quorate_record.election_sets import Part, SetTerms
from quorate_record.formats.signed_messages import Head
from support.clubs.entries import Entries

MEMBERS = {"common": ("una", "vic"), "north": ("una",), "south": ("vic",)}
"""Each part's voters."""


class PartEntries(Entries):
    """The electorate of one part, whose keys derive from the members' codes for the set."""

    def __init__(self, cluster: bytes, names: Sequence[str], codes: dict[str, str]) -> None:
        super().__init__(cluster, names)
        self._codes = codes

    def code(self, name: str, version: int = 1) -> str:
        del version  # no code is replaced
        return self._codes[name]

    def login_code(self, name: str, version: int) -> str:
        return derive_part_code(self.code(name, version), self.id)


class Districts:
    """One set after another."""

    def __init__(self, recorder: Recorder, rng: random.Random) -> None:
        self._recorder = recorder
        self._rng = rng
        self.sets = 0

    async def keep_electing(self, client: LoadClient, stopping: asyncio.Event) -> None:
        """Go on until it is time to stop."""
        while await sleep_unless(stopping, self._rng.uniform(0, PAUSE_S)):
            roll = await answer_to(client.get_roll_head)
            if roll is None or roll.data_format < DataFormat.V9:  # as before an upgrade
                continue
            name = f"set-{self.sets:04}"
            codes = {member: make_code(secrets.token_bytes(16)) for member in MEMBERS["common"]}
            await self._announce(client, name, roll.cluster, codes)
            await asyncio.gather(*(self._vote(client, name, code) for code in codes.values()))
            await self._count(client, name)
            self.sets += 1

    async def _announce(
        self, client: LoadClient, name: str, cluster: bytes, codes: dict[str, str]
    ) -> None:
        ends_us = int((time.time() + OPEN_S) * 1e6)
        settings = {"codes": "election", "audience": "members", "close_by_hand": True}
        definition = Definition(name, (CHAIR,), ("member",), ends_us, **settings)
        parts = []
        for label, members in MEMBERS.items():
            entries = PartEntries(cluster, members, codes)
            await insist(partial(client.change_electorate, entries.id, entries.additions()))
            parts.append(Part(f"{name}-{label}", entries.id, hash_of(definition)))
        terms = SetTerms(secrets.token_bytes(16), name, tuple(parts))
        await insist(partial(client.put_set, name, terms))  # a repeat finds the name taken

        for part in parts:
            head = await insist(partial(client.get_roll_head, electorate=part.electorate_id))
            electorate = (part.electorate_id, Head(head.rows, head.root))
            for step in (
                client.put_draft,
                partial(client.announce_election, electorate=electorate),
            ):
                action_id = secrets.token_bytes(16)
                result = await insist(partial(step, part.name, definition, act_id=action_id))
                self._expect(part.name, result.outcome.name, "DONE")

    async def _vote(self, client: LoadClient, name: str, code: str) -> None:
        key = await insist(partial(client.voter_by_code, code=code))
        left = [f"{name}-{label}" for label, members in MEMBERS.items() if key.name in members]
        while True:
            listed = await insist(partial(_ballots_left, client, key))
            self._expect(f"{key.name} in {name}", listed, left)
            if not left:
                return
            part = left.pop(0)
            login = await insist(partial(client.log_in, key.for_election(part)))
            vote = partial(client.cast_vote, part, [[0]], by=login.token)
            ballot = await insist(partial(vote, request_id=new_request_id()))
            self._expect(f"{key.name} in {part}", ballot.outcome.name, "COUNTED")

    async def _count(self, client: LoadClient, name: str) -> None:
        for label, members in MEMBERS.items():
            part = f"{name}-{label}"
            await insist(partial(client.close_election, part, act_id=secrets.token_bytes(16)))
            results = await insist(partial(client.wait_results, part))
            [counted] = json.loads(results.result)["questions"]
            self._expect(part, counted["counts"], [len(members), 0, 0])

    def _expect(self, name: str, answer: object, due: object) -> None:
        if answer != due:
            self._recorder.unexpected.append(f"{name} got {answer!r} instead of {due!r}")


async def _ballots_left(client: LoadClient, key: VoterKey) -> list[str]:
    login = await client.log_in(key)
    [mine] = [mine async for mine in client.list_my_elections(by=login.token)]
    return [ballot.election.name for ballot in SetBallots.of(mine).due]
