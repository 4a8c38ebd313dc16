"""An officer who drafts, announces, extends, closes and annuls elections of several questions.

Half of them have a motion with a quorum. Candidates withdraw, and the chair decides ties.
Write-ins are reviewed, and those results get a remark.

After the end, nodes report what they have counted. Every reader of a closed election must
have read the same as everybody else, so nobody's count ever differs.
"""

import asyncio
import json
import random
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from hashlib import sha256
from typing import Any

from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_counting.rules import Quorum, Threshold
from quorate_proto.internal import command_pb2 as pb
from quorate_replication.errors import NotCommitted, OutcomeUnknown
from quorate_replication.state.outcome import Outcome
from simulation import commands, facts
from simulation.client_requests import Requests
from simulation.history import Fact, History
from simulation.rpc import Lost
from support.state.actions import act, announce, draft, result_in

QUESTIONS = (
    Question("1", "Shall we?", commands.CHOICES, "plurality"),
    Question("2", "In which order?", commands.CHOICES, "schulze", max=3),
)
MOTION = Question(
    "1", "Shall we?", commands.CHOICES, "motion", casting_vote=True, quorum=Quorum(Threshold(1, 50))
)
_CANDIDATES = {"text": "Who?", "choices": list(commands.CHOICES)}
BYLAWS = (
    Question.from_json({"id": "1", "method": "yes-no-abstain", "max_yes": 1, **_CANDIDATES}),
    Question.from_json({"id": "2", "method": "cumulative", "seats": 2, "votes": 3, **_CANDIDATES}),
    Question.from_json({"id": "3", "method": "plurality", "write_ins": True, **_CANDIDATES}),
    Question.from_json(
        {"id": "4", "text": "Who?", "method": "cumulative", "seats": 2, "write_ins": True}
    ),
)


class SimOfficer:
    """One officer of one run.

    Args:
        requests: how clients ask.
        history: who was told what can't be.
        rng: every decision.
        tell: lets voters know of an election, when it ends, and how to answer it.
    """

    def __init__(
        self,
        requests: Requests,
        history: History,
        rng: random.Random,
        report: Callable[[str, int, commands.Cast], None],
    ) -> None:
        self._requests, self._history, self._rng, self._notify = requests, history, rng, report

    async def work(self, *, with_bylaws: bool = False) -> None:
        """Hold one election after another. `with_bylaws` asks the questions of `BYLAWS`."""
        while not self._requests.over:
            name, rng = f"c{self._requests.serial():03d}", self._rng
            end_us = self._requests.now_us() + int(rng.uniform(3, 12) * 1e6)
            usual = rng.choice((QUESTIONS[0], MOTION)), QUESTIONS[1]
            definition = Definition(
                name,
                BYLAWS if with_bylaws else usual,
                (commands.GROUP,),
                end_us,
                opens_us=end_us - 2_500_000 if rng.random() < 0.3 else 0,
                close_by_hand=True,
                revote=rng.random() < 0.7,
            )
            if not await self._announce(name, definition):
                await asyncio.sleep(2.0)  # most clocks may be ahead: each try leaves a draft behind
                continue
            self._notify(name, end_us, commands.vote_by_bylaws if with_bylaws else commands.vote)
            await asyncio.sleep(rng.uniform(0.5, 3.0))
            await self._finish(name, end_us, with_remark=with_bylaws)

    async def _announce(self, name: str, definition: Definition) -> bool:
        drafting = draft(definition, name, action_id=self._id())
        if await self._done(drafting, facts.acted(drafting.act.id)) is None:
            return False
        announcing = announce(definition, name, action_id=self._id())
        outcome = await self._done(announcing, facts.created(name, announcing.act.id))
        return outcome is not None

    async def _finish(self, name: str, end_us: int, *, with_remark: bool) -> None:
        """Extend it, close it, annul it, or let it end; then count it."""
        how = self._rng.random()
        if self._rng.random() < 0.5:
            gone = self._rng.choice(commands.CHOICES)
            leaving = act(
                "withdraw-candidate", action_id=self._id(), name=name, question="2", withdrawn=gone
            )
            await self._ask(leaving, facts.acted(leaving.act.id))
        if how < 0.3:
            end_us += int(self._rng.uniform(1, 4) * 1e6)
            longer = act("extend", action_id=self._id(), ends=end_us, name=name)
            await self._ask(longer, facts.extended(name, longer.act.id))
        elif how < 0.5:
            closing = act("close", action_id=self._id(), name=name)
            await self._ask(closing, facts.acted(closing.act.id))
        elif how < 0.7:
            annulling = act("annul", action_id=self._id(), name=name, reason="a slip")
            await self._ask(annulling, facts.withdrawn(name, annulling.act.id))
            return
        await self._count(name)
        if result := await self._count(name):  # as a second node does
            first, *_, last = json.loads(result)["questions"]
            await self._decide(name, first.get("decision") == "tied")
            if "write_ins" in last:
                await self._review(name, last)
            if with_remark:
                await self._remark(name)

    async def _remark(self, name: str) -> None:
        """Add a remark to a result that is counted, and so published."""
        remark = act("remark", action_id=self._id(), name=name, text="A winner has declined.")
        outcome = await self._ask(remark, facts.acted(remark.act.id))
        # There is no outcome once the run is over, and an older format knows no remarks.
        if outcome not in (None, Outcome.MALFORMED, Outcome.ACCEPTED):
            self._history.expectations.append(f"a remark on {name} got {outcome.name}")

    async def _review(self, name: str, result: dict[str, Any]) -> None:
        """Declare all write-ins invalid, twice. Only the first review counts."""
        write_ins = result["write_ins"] | {"moved": [], "names": []}  # it has no candidate
        recount = {field: result[field] for field in ("blank", "decision", "elected", "id")}
        recount |= {"void": result["valid"], "write_ins": write_ins}
        questions = [{"accepted": [], "question": result["id"], "result": recount}]
        for due in (Outcome.ACCEPTED, Outcome.WRITE_INS_REVIEWED):
            review = act("write-ins", action_id=self._id(), name=name, questions=questions)
            outcome = await self._ask(review, facts.acted(review.act.id))
            if outcome is None:  # the run is over
                return
            if outcome is not due:
                self._history.expectations.append(f"a review in {name} got {outcome.name}")

    async def _decide(self, name: str, is_tied: bool) -> None:
        """Give a casting vote twice. Only the first counts, and only after a tie."""
        expected = (Outcome.ACCEPTED, Outcome.CASTING_VOTE_GIVEN)
        for due in expected if is_tied else (Outcome.NOT_TIED,):
            casting = act("casting-vote", action_id=self._id(), name=name, question="1", vote="yes")
            outcome = await self._ask(casting, facts.acted(casting.act.id))
            if outcome in (None, Outcome.MALFORMED):  # the run is over, or the format is older
                return
            if outcome is not due:
                self._history.expectations.append(f"a casting vote in {name} got {outcome.name}")

    async def _count(self, name: str) -> bytes:
        """Count an election when it is over, and return the result if its hash is committed."""
        while not self._requests.over:
            result = b""
            if await self._requests.counts(name) is not None:
                with suppress(NotCommitted, OutcomeUnknown, Lost):
                    result = await self._requests.see(partial(result_in, name=name))
            if result:
                digest = sha256(result).digest()
                command = pb.Command(record_result=pb.RecordResult(name=name, digest=digest))
                outcome = await self._requests.insist(command, digest, facts.counted(name), tries=9)
                if outcome is Outcome.RESULT_DIFFERS:
                    self._history.expectations.append(f"{name} was counted twice, and differently")
                return result if outcome is Outcome.ACCEPTED else b""
            await asyncio.sleep(0.5)
        return b""

    async def _done(self, command: pb.Command, fact: Fact) -> Outcome | None:
        """Ask until it is done: at first a node may not know yet that all read the new format."""
        while True:
            outcome = await self._ask(command, fact)
            if outcome is None or outcome.is_acceptance:
                return outcome
            if outcome is Outcome.END_TIME_PASSED:  # it took that long
                return None
            if outcome is not Outcome.MALFORMED:
                reported = f"what was signed was told {outcome.name}: {fact}"
                self._history.expectations.append(reported)
                return None
            await asyncio.sleep(0.2)

    def _ask(self, command: pb.Command, fact: Fact) -> Awaitable[Outcome | None]:
        return self._requests.insist(command, command.act.id, fact, tries=1000)

    def _id(self) -> bytes:
        return b"act-%012d" % self._requests.serial()
