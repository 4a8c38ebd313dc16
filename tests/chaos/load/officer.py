"""An officer holds elections of three questions, one after another, and voters change their minds.

She knows who was told what, so she knows the result before it is counted; whatever dies meanwhile,
it must be exactly that, and what she annulled must stay so. A candidate may withdraw, and the
chair decides a tied motion. Every other election also has the questions of `BYLAWS`.
"""

import asyncio
import json
import random
import secrets
import time
from collections.abc import Awaitable, Callable
from functools import partial
from typing import TypeVar

from quorate_client import (
    ActionOutcome,
    AsyncClient,
    CastBallotOutcome,
    GetResultsOutcome,
    NotDone,
    Unknown,
    new_request_id,
)
from quorate_client.models import ActionResult, Results, Vote
from quorate_counting.definition import Definition
from quorate_counting.questions import MOTION_CHOICES, Question
from quorate_counting.rules import Quorum, Threshold
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.recorder import RETRY_DELAY_S, Recorder
from quorate_operations.chaos.run.workload.voters import GROUP, Roll, Voter

CHAIR = Question("chair", "Who shall chair?", ("Ada", "Barbara", "Grace"), "plurality")
ORDER = Question("order", "In which order?", ("roof", "garden", "bell"), "schulze", max=3)
QUORUM = 5
FEE = Question(
    "fee",
    "Raise it?",
    MOTION_CHOICES,
    "motion",
    casting_vote=True,
    quorum=Quorum(Threshold(QUORUM)),
)
_CANDIDATES = {"text": "Who?", "choices": list(CHAIR.choices)}
BYLAWS = (
    Question.from_json({"id": "board", "method": "cumulative", "seats": 2, **_CANDIDATES}),
    Question.from_json({"id": "audit", "method": "yes-no-abstain", "max_yes": 1, **_CANDIDATES}),
    Question.from_json({"id": "clerk", "method": "plurality", "write_ins": True, **_CANDIDATES}),
)
OPEN_SEATS = Question.from_json(
    {"id": "jury", "text": "Who?", "method": "cumulative", "seats": 2, "write_ins": True}
)
"""It has no candidate, and needs data format 9."""
SPELLINGS = ("zoe", "Z. Park", "Mickey")
"""What voters write in, by their choice. The first two mean one person, and the last nobody."""
MEANT = dict.fromkeys(SPELLINGS[:2], "Zoe Park")
VOTERS = 15
OPEN_S = (3.0, 8.0)
ANNULLED = 0.2  # how often an election is taken back
T = TypeVar("T")


class Holding:
    """What one officer does, and what she knows of it."""

    def __init__(self, recorder: Recorder, roll: Roll, rng: random.Random) -> None:
        self._recorder, self._roll, self._rng = recorder, roll, rng
        self._made = 0

    @property
    def _has_bylaws(self) -> bool:
        """Whether the current election has `BYLAWS`, which nodes refuse before an upgrade."""
        return self._made % 2 == 0

    @property
    def _has_open_seats(self) -> bool:
        """Whether the current election also has `OPEN_SEATS`, as its last question."""
        return self._made % 4 == 0

    async def keep_holding(self, client: AsyncClient, stopping: asyncio.Event) -> None:
        """Hold elections until it is time to stop; the last one is held to its end."""
        while await sleep_unless(stopping, 0.5):
            self._made += 1
            await self._hold(client, f"board-{self._made:04}")

    async def _hold(self, client: AsyncClient, name: str) -> None:
        ends_us = int((time.time() + self._rng.uniform(*OPEN_S)) * 1e6)
        questions = (CHAIR, ORDER, FEE, *(BYLAWS if self._has_bylaws else ()))
        if self._has_open_seats:
            questions += (OPEN_SEATS,)
        definition = Definition(name, questions, (GROUP,), ends_us, revote=True)
        for what in (client.put_draft, client.announce_election):
            outcome = await self._act(partial(what, name, definition))
            if outcome != ActionOutcome.DONE:
                if outcome not in (None, ActionOutcome.END_TIME_PASSED):  # it took that long
                    self._recorder.unexpected.append(f"{name} was told {outcome}")
                return
        voters = self._rng.sample(self._roll.voters, VOTERS)
        gone = self._rng.randrange(len(CHAIR.choices))
        withdrawal, chosen = await asyncio.gather(
            self._act(partial(client.withdraw_candidate, name, CHAIR.id, CHAIR.choices[gone])),
            asyncio.gather(*(self._vote(client, name, voter) for voter in voters)),
        )
        if self._rng.random() < ANNULLED:
            annul = partial(client.annul_election, name, reason="a slip")
            annulled = await self._act(annul)
            if annulled == ActionOutcome.ANNULLED:  # it had ballots
                await self._check(client, name, None)
            return
        withdrawn = gone if withdrawal == ActionOutcome.DONE else None
        await self._check(client, name, [c for c in chosen if c is not None], withdrawn)

    async def _vote(self, client: AsyncClient, name: str, voter: Voter) -> int | None:
        """Vote once or twice; return the choice that must count."""
        counted = None
        for _ in range(self._rng.randint(1, 2)):
            token = await self._roll.token_of(voter, client)
            if token is None:
                continue
            choice, request_id = self._rng.randrange(3), new_request_id()
            vote: Vote = [[choice], [[choice]], [choice]]
            if self._has_bylaws:
                vote = [*vote, *answers_to_bylaws(choice)]
            if self._has_open_seats:
                vote = [*vote, answer_to_open_seats(choice)]
            cast = await answer_to(
                partial(client.cast_vote, name, vote, by=token, request_id=request_id)
            )
            if cast is not None and cast.outcome == CastBallotOutcome.COUNTED:
                counted = choice
        return counted

    async def _check(
        self, client: AsyncClient, name: str, chosen: list[int] | None, withdrawn: int | None = None
    ) -> None:
        """Compare a result with what voters were told; None: there must be none."""
        results: Results | None = None
        while results is None:
            results = await answer_to(partial(client.wait_results, name))
        if chosen is None:
            if results.outcome != GetResultsOutcome.ELECTION_ANNULLED:
                self._recorder.unexpected.append(f"{name} was annulled, and has {results.outcome}")
            return
        yes, no, _ = counts = [chosen.count(choice) for choice in range(3)]
        decision = "adopted" if yes > no else "tied" if yes == no > 0 else "rejected"
        decision = decision if len(chosen) >= QUORUM else "no-quorum"
        expected = [[0 if at == withdrawn else n for at, n in enumerate(counts)], counts, decision]
        if self._has_bylaws:
            expected += [[2 * count for count in counts], counts, [0, 0, 0]]
        if self._has_open_seats:
            expected += [None]
        result = json.loads(results.result or b'{"questions": [{}, {}, {}]}')
        chair, _, fee, *further = result["questions"]
        told = [chair.get("counts"), fee.get("counts"), fee.get("decision")]
        told += [question.get("counts") for question in further]
        if told != expected:
            self._recorder.unexpected.append(f"{name}: {told} where voters were told {expected}")
        await self._decide(client, name, results, is_tied=decision == "tied")
        if self._has_bylaws and chosen:
            await self._review(client, name, results, counts)

    async def _review(
        self, client: AsyncClient, name: str, before: Results, counts: list[int]
    ) -> None:
        """Review the write-ins. Two spellings count for Zoe Park, and the signed result stays."""
        written = [spelling for index, spelling in enumerate(SPELLINGS[:2]) if counts[index]]
        accepted = {"clerk": dict.fromkeys(written, "Zoe Park")}
        if self._has_open_seats:
            accepted[OPEN_SEATS.id] = accepted["clerk"]
        outcome = await self._act(partial(client.review_write_ins, name, accepted))
        after = await answer_to(partial(client.wait_results, name))
        if outcome is None or after is None:
            return
        expected = [0, 0, 0, sum(counts[:2])] if written else [0, 0, 0]
        recounted = json.loads(after.write_ins.get("clerk", b"{}")).get("counts")
        if self._has_open_seats:
            expected += [2 * sum(counts[:2])] if written else []
            jury = json.loads(after.write_ins.get(OPEN_SEATS.id, b"{}"))
            recounted = [*(recounted or ()), *jury.get("counts", ())]
        if (outcome, recounted, after.result) != (ActionOutcome.DONE, expected, before.result):
            self._recorder.unexpected.append(
                f"the review in {name} was told {outcome}, and gave {recounted} for {expected}"
            )

    async def _decide(
        self, client: AsyncClient, name: str, before: Results, *, is_tied: bool
    ) -> None:
        """Give a casting vote. It counts only after a tie, and the result's bytes stay."""
        outcome = await self._act(partial(client.give_casting_vote, name, FEE.id, yes=True))
        after = await answer_to(partial(client.wait_results, name))
        if outcome not in (None, ActionOutcome.DONE if is_tied else ActionOutcome.NOT_TIED):
            self._recorder.unexpected.append(f"the casting vote in {name} was told {outcome}")
        if after is not None and after.result != before.result:
            self._recorder.unexpected.append(f"{name} has another result after a casting vote")

    async def _act(self, do: Callable[..., Awaitable[ActionResult]]) -> ActionOutcome | None:
        """Do it once, however often it must be asked for; None: no, as before an upgrade."""
        act = await answer_to(partial(do, act_id=secrets.token_bytes(16)))
        return None if act is None else act.outcome


def answers_to_bylaws(choice: int) -> Vote:
    """Return the answers that give a choice both votes and the only yes, and write in a name."""
    twos = [2 if other == choice else 0 for other in range(3)]
    return [twos, twos, [SPELLINGS[choice]]]


def answer_to_open_seats(choice: int) -> list[list[str | int]]:
    """Return the answer that gives both votes to a written name."""
    return [[SPELLINGS[choice], 2]]


async def answer_to(call: Callable[[], Awaitable[T]]) -> T | None:
    """Return the answer; None if the cluster certainly did nothing."""
    while True:
        try:
            return await call()
        except Unknown:
            await asyncio.sleep(RETRY_DELAY_S)
        except NotDone:
            return None
