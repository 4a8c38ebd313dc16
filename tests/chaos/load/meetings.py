"""A meeting under all faults: members come and go, give proxies, and race with their holders.

Everybody tries every ballot that they ever could have had: their own although they are absent, and
a card's although its proxy has ended. At most one may count for each member, and the result must
equal the acknowledgements. Whatever differs is an unexpected answer.
"""

import asyncio
import json
import random
import secrets
from collections.abc import Awaitable, Callable
from functools import partial
from typing import TypeVar

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from chaos.load.importing import enroll
from chaos.load.officer import answer_to
from quorate_client import (
    ActionOutcome,
    AsyncClient,
    CastBallotOutcome,
    NotDone,
    Unknown,
    VoterKey,
    new_request_id,
)
from quorate_counting.questions import MOTION_CHOICES, Question
from quorate_counting.rules import Quorum, Threshold
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.recorder import RETRY_DELAY_S, Recorder
from quorate_record.meetings import MeetingTerms, Proxy, VoteDraft
from support.nodes.meeting_votes import Counted, cast_twice, miscounted

NAME, GROUP = "meeting", "delegates"
MEMBERS = range(2_000_001, 2_000_007)  # the importer's and the jurors' numbers are lower
QUORUM = Quorum(Threshold(1, 2), counts="represented")
DRAFT = VoteDraft("Motion", (Question("1", "Shall we?", MOTION_CHOICES, "motion"),))
MAX_VOTES = 100  # of one meeting
MAX_EXTRA_VOTES = 20
CARDS_TRIED = 6  # the latest
PAUSE_S, LONGER = 1.0, 1.05
T = TypeVar("T")


class Meeting:
    """One meeting for the whole run. `judged` counts its votes that had a ballot by proxy."""

    def __init__(self, recorder: Recorder, rng: random.Random) -> None:
        self.judged = 0
        self._recorder, self._rng = recorder, rng
        new = Ed25519PrivateKey.generate
        self._members = {n: VoterKey(f"delegate-{n}", new(), new()) for n in MEMBERS}
        self._proxies: list[Proxy] = []

    async def keep_voting(self, client: AsyncClient, stopping: asyncio.Event) -> None:
        """Hold votes until it is time to stop, and a few more if no proxy was used yet."""
        if not await self._begin(client, stopping):
            return
        extra = 0
        for number in range(1, MAX_VOTES + 1):
            await self._hold_vote(client, f"{NAME}-{number}")
            if not await sleep_unless(stopping, PAUSE_S * LONGER**number):
                extra += 1
                if self.judged or extra > MAX_EXTRA_VOTES:
                    return

    async def _begin(self, client: AsyncClient, stopping: asyncio.Event) -> bool:
        """Enroll the members and begin the meeting, which older nodes cannot do."""
        members = list(self._members.values())
        while await enroll(self._recorder, client, members, GROUP) != "REGISTERED":
            if not await sleep_unless(stopping, PAUSE_S):
                return False
        terms = MeetingTerms(
            secrets.token_bytes(16), "Meeting", (GROUP,), QUORUM, max_proxies=2, weighted=False
        )
        put = partial(client.put_meeting, NAME, terms, act_id=secrets.token_bytes(16))
        while not await answer_to(put):
            if not await sleep_unless(stopping, PAUSE_S):
                return False
        return self._expect("the beginning", await _insist(partial(client.begin_meeting, NAME)))

    async def _hold_vote(self, client: AsyncClient, name: str) -> None:
        member, holder, *others = self._rng.sample(MEMBERS, len(MEMBERS))
        put = partial(client.put_vote, NAME, DRAFT, name=name, act_id=secrets.token_bytes(16))
        self._expect(name, await _insist(put))
        await asyncio.gather(
            self._move(client, member, present=False), self._move(client, holder, present=True)
        )
        given = await answer_to(partial(client.give_proxy, NAME, member, holder))
        if given:  # or it breaks a rule, or another registrar was changing the roll
            self._proxies.append(Proxy(member, holder, given.card))
        opened, _ = await asyncio.gather(
            _insist(partial(client.open_vote, NAME, name)),
            self._move(client, others[0], present=self._rng.random() < 0.7),
        )
        if opened.outcome != ActionOutcome.VOTE_OPENED and not self._expect(name, opened):
            return
        counted = await self._race(client, name, member)
        results = await _insist(partial(client.wait_results, name))
        counts = json.loads(results.result)["questions"][0]["counts"]
        problems = (*cast_twice(counted), *miscounted(counted, counts))
        self._recorder.unexpected += (f"{name}: {problem}" for problem in problems)
        self.judged += any(ballot.card for ballot in counted)

    async def _race(self, client: AsyncClient, name: str, late: int) -> list[Counted]:
        """Let everybody cast, while a member who gave a proxy arrives and the chair closes."""
        counted: list[Counted] = []

        async def cast(member: int, holder: int, card: int) -> None:
            await asyncio.sleep(self._rng.uniform(0, 0.5))
            if member == late and not card:
                await self._move(client, member, present=True)
            choice, by = self._rng.randrange(len(MOTION_CHOICES)), self._members[holder]
            send = partial(client.cast_vote, name, [[choice]], by=by, card=card)
            answer = await _insist(partial(send, request_id=new_request_id()))
            if answer.outcome == CastBallotOutcome.COUNTED:
                counted.append(Counted(member, card, choice))

        async def close() -> None:
            await asyncio.sleep(self._rng.uniform(0.5, 1.5))
            await _insist(partial(client.close_election, name, act_id=secrets.token_bytes(16)))

        own = (cast(member, member, 0) for member in MEMBERS)
        await asyncio.gather(close(), *own, *(cast(*each) for each in self._proxies[-CARDS_TRIED:]))
        return counted

    async def _move(self, client: AsyncClient, member: int, *, present: bool) -> None:
        move = partial(client.set_attendance, NAME, member, present=present)
        self._expect("a check-in", await _insist(partial(move, request_id=new_request_id())))

    def _expect(self, what: str, result) -> bool:
        if not result:
            self._recorder.unexpected.append(f"{what} in the meeting was told {result.outcome}")
        return bool(result)


async def _insist(call: Callable[[], Awaitable[T]]) -> T:
    """Repeat a call until the cluster answers it."""
    while True:
        try:
            return await call()
        except (NotDone, Unknown):
            await asyncio.sleep(RETRY_DELAY_S)
