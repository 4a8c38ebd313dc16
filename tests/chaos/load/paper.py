"""Elections with paper ballots, in which an officer marks each member while their phone votes.

Two tellers then enter each paper at once. `checker.paper` judges what everybody was told.
"""

import asyncio
import json
import random
import secrets
import time
from collections.abc import Mapping
from dataclasses import replace
from functools import partial

from chaos.full_records import PaperElection, PaperFinal
from chaos.load.clients import LoadClient
from chaos.load.leavers import OPEN_S, PAUSE_S, insist
from chaos.load.officer import CHAIR
from chaos.load.rekeying import NAMES, RACE_S, write_electorate
from quorate_client import AsyncClient, Papers, PaperStack, new_request_id
from quorate_counting.definition import Definition
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.recorder import Recorder
from quorate_record.formats.signed_messages import Head
from support.clubs.entries import Entries

PAPER_S = 86_400
RETURNED = 0.8  # how often a mark gets its paper


class PaperVoting:
    """One such election after another. Phones vote for the first choice, papers for the second."""

    def __init__(self, recorder: Recorder, rng: random.Random) -> None:
        self._recorder, self._rng = recorder, rng
        self._held: list[PaperElection] = []

    async def keep_racing(self, client: LoadClient, stopping: asyncio.Event) -> None:
        """Go on until it is time to stop."""
        while await sleep_unless(stopping, self._rng.uniform(0, PAUSE_S)):
            if (written := await write_electorate(client, NAMES)) is not None:
                await self._hold(client, f"paper-{len(self._held) + 1:04}", *written)

    async def finals(self, nodes: Mapping[str, AsyncClient]) -> tuple[PaperElection, ...]:
        """Return the elections, with what each of these nodes says of them."""

        async def ask(held: PaperElection) -> PaperElection:
            said = await asyncio.gather(*(_final(each, held.name) for each in nodes.values()))
            return replace(held, finals=dict(zip(nodes, said, strict=True)))

        return tuple([await ask(each) for each in self._held])

    async def _hold(self, client: LoadClient, name: str, entries: Entries, head: Head) -> None:
        ends_us = int((time.time() + OPEN_S) * 1e6)
        terms = {"close_by_hand": True, "codes": "election", "paper_s": PAPER_S}
        revote = self._rng.random() < 0.5
        definition = Definition(name, (CHAIR,), (name,), ends_us, revote=revote, **terms)
        await self._act(client.put_draft, name, definition)
        await self._act(client.announce_election, name, definition, electorate=(entries.id, head))
        told = await asyncio.gather(*(self._race(client, name, entries, it) for it in NAMES))
        races = dict(zip(entries.numbers.values(), told, strict=True))
        await self._act(client.close_election, name)
        marks, papers = sum(mark == "DONE" for mark, _ in told), 0
        for _ in range(marks):
            if self._rng.random() < RETURNED:
                papers += await self._enter(client, name, papers)
        await self._act(client.finish_paper, name, marks=marks, papers=papers)
        self._held.append(PaperElection(name=name, races=races, papers=papers))

    async def _race(
        self, client: LoadClient, election: str, entries: Entries, name: str
    ) -> tuple[str, str]:
        """Return the outcomes of a member's mark and of their online ballot."""

        async def soon(call: partial) -> str:
            await asyncio.sleep(self._rng.uniform(0, RACE_S))
            return (await insist(call)).outcome.name

        token = (await insist(partial(client.log_in, entries.key(name)))).token
        mark = partial(client.mark_paper, election, entries.numbers[name], act_id=_new_id())
        cast = partial(client.cast_vote, election, [[0]], by=token, request_id=new_request_id())
        marked, voted = await asyncio.gather(soon(mark), soon(cast))
        return marked, voted

    async def _enter(self, client: LoadClient, name: str, before: int) -> int:
        """Let two tellers enter the same paper at once. Return how many it was counted for."""
        stack = PaperStack((Papers(b"[[1]]"),), _new_id())
        enter = partial(client.count_papers, name, stack, before=before)
        told = await asyncio.gather(*(insist(partial(enter, act_id=_new_id())) for _ in range(2)))
        if (outcomes := sorted(each.outcome.name for each in told)) != ["DONE", "PAPERS_DIFFER"]:
            self._recorder.unexpected.append(f"the tellers of {name} were told {outcomes}")
        return outcomes.count("DONE")

    async def _act(self, do, name: str, *arguments: object, **options: object) -> None:
        told = await insist(partial(do, name, *arguments, **options, act_id=_new_id()))
        if told.outcome.name != "DONE":
            self._recorder.unexpected.append(f"{do.__name__} of {name} was told {told.outcome!r}")


def _new_id() -> bytes:
    return secrets.token_bytes(16)


async def _final(node: AsyncClient, name: str) -> PaperFinal:
    async def read() -> PaperFinal:
        marks = tuple([each.number async for each in node.list_paper_marks(name)])
        if not (written := (await node.get_results(name)).result):
            return PaperFinal(marks=marks, counts=(), stated={})
        result = json.loads(written)
        counts = tuple(result["questions"][0]["counts"])
        return PaperFinal(marks=marks, counts=counts, stated=result["paper"])

    return await insist(read)
