"""Elections with an electorate: latecomers' ballots race with new keys, or with marks for paper.

Exactly one of the two is accepted. The corrections and the result count what was acknowledged.
"""

import asyncio
import json
import random
from contextlib import suppress
from functools import partial

from quorate_counting.definition import MAX_PAPER_S, Definition
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.roll import Act
from quorate_record.offline_votes import Papers
from quorate_replication.errors import NotCommitted, OutcomeUnknown
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from simulation import commands, facts
from simulation.client_requests import Requests
from simulation.history import Fact, History
from simulation.officer import QUESTIONS
from simulation.rpc import Lost
from support.clubs.registrar import Registrar, enter_signer
from support.state.actions import act, draft, result_in, vote
from support.state.electorate_state import announcing, entry, rekey, with_login
from support.state.paper_state import done, mark, stack

REKEYED, MARKED = range(2, 5), range(5, 8)
"""The latecomers whose ballots race with new keys, and with marks."""
_ONE_WINS = {(Outcome.ACCEPTED, Outcome.HAS_CAST), (Outcome.INVALID_TOKEN, Outcome.ACCEPTED)}
_MARK_OR_BALLOT = {(Outcome.ACCEPTED, Outcome.HAS_CAST), (Outcome.ON_PAPER, Outcome.ACCEPTED)}
_YEAR_US = 365 * 86_400 * 1_000_000  # beyond every wrong clock


class _OverError(Exception):
    """The run is over, or something was answered that ends this client's work."""


class SimElectorates:
    """One registrar of one run. The arguments are those of `SimMeeting`."""

    def __init__(self, requests: Requests, history: History, rng: random.Random) -> None:
        self._requests, self._history, self._rng = requests, history, rng

    async def work(self) -> None:
        """Hold one election after another."""
        with suppress(_OverError):
            await self._done(enter_signer(), b"", facts.signer())
            while True:
                await self._hold(f"own-{self._requests.serial():012d}")

    async def _hold(self, name: str) -> None:
        registrar = Registrar(electorate=name.encode())
        await self._add(registrar, 1)
        ends_us = self._requests.now_us() + _YEAR_US
        settings = {"audience": "members", "codes": "election", "close_by_hand": True}
        settings["paper_s"] = MAX_PAPER_S
        terms = Definition(name, QUESTIONS[:1], (commands.GROUP,), ends_us, **settings)
        await self._act(draft(terms, name, action_id=self._id()))
        head = await self._see(lambda state: state.roll_of(name.encode()).log.head)
        command = announcing(terms, head, name, name.encode(), self._id())
        await self._done(command, command.act.id, facts.created(name, command.act.id))
        rekeyed = 0
        for number in REKEYED:
            await self._add(registrar, number)
            rekeyed += await self._race(registrar, name, number)
        marks = 0
        for number in MARKED:
            await self._add(registrar, number)
            marks += await self._race_mark(name, number)
        await self._act(act("close", action_id=self._id(), name=name))
        await self._act(mark(1, name, self._id()))
        await self._act(stack(Papers(b"[[1]]", marks + 1), name=name, action_id=self._id()))
        await self._act(done(marks + 1, marks + 1, name, self._id()))
        added = len(REKEYED) + len(MARKED)
        found = await self._see(partial(_counts, name=name))
        if found != (added, rekeyed, [added - rekeyed - marks, marks + 1]):
            self._history.expectations.append(f"{name}: added, rekeyed and counted are {found}")

    async def _add(self, registrar: Registrar, number: int) -> None:
        login = f"entry-{number}"
        await self._done(*self._batch(registrar, entry(login, number), login, 1))
        registrar.taken()

    async def _race(self, registrar: Registrar, name: str, number: int) -> bool:
        """Return whether new keys won against a ballot."""
        login = f"entry-{number}"
        cast, keyed = await self._with_ballot(
            name, login, self._batch(registrar, rekey(login, number), login, 2)
        )
        if (cast, keyed) not in _ONE_WINS:
            told = f"{name}: a ballot got {cast.name}, and its entry's new keys {keyed.name}"
            self._history.expectations.append(told)
        if keyed is Outcome.ACCEPTED:
            registrar.taken()
        return keyed is Outcome.ACCEPTED

    async def _race_mark(self, name: str, number: int) -> bool:
        """Return whether a mark won against a ballot."""
        command = mark(number, name, self._id())
        rival = command, command.act.id, facts.acted(command.act.id)
        cast, marked = await self._with_ballot(name, f"entry-{number}", rival)
        if (cast, marked) not in _MARK_OR_BALLOT:
            told = f"{name}: a ballot got {cast.name}, and its entry's mark {marked.name}"
            self._history.expectations.append(told)
        return marked is Outcome.ACCEPTED

    async def _with_ballot(
        self, name: str, login: str, rival: tuple[pb.Command, bytes, Fact]
    ) -> tuple[Outcome, Outcome]:
        """Send a ballot and another request at about the same time, and return both answers."""

        async def soon(command: pb.Command, request_id: bytes, fact: Fact) -> Outcome | None:
            await asyncio.sleep(self._rng.uniform(0, 0.05))
            return await self._requests.insist(command, request_id, fact, tries=1000)

        request_id = self._requests.fresh_id()
        ballot = with_login(vote(login, [0], election=name, request_id=request_id), name.encode())
        cast, other = await asyncio.gather(
            soon(ballot, request_id, facts.ballot(name, login, request_id)), soon(*rival)
        )
        if cast is None or other is None:
            raise _OverError
        return cast, other

    async def _act(self, command: pb.Command) -> None:
        await self._done(command, command.act.id, facts.acted(command.act.id))

    def _batch(
        self, registrar: Registrar, change: Act, login: str, version: int
    ) -> tuple[pb.Command, bytes, Fact]:
        command = registrar.batch(change, names=[login] if version == 1 else ())
        fact = facts.entry_key(registrar.electorate, login, version)
        return command, command.put_roll_batch.signature, fact

    async def _done(self, command: pb.Command, request_id: bytes, fact: Fact) -> None:
        """Ask until it is done. It is malformed until all nodes are updated."""
        while True:
            outcome = await self._requests.insist(command, request_id, fact, tries=1000)
            if outcome is Outcome.ACCEPTED:
                return
            if outcome is not Outcome.MALFORMED:
                if outcome is not None:
                    self._history.expectations.append(f"{fact} was told {outcome.name}")
                raise _OverError
            await asyncio.sleep(0.5)

    async def _see(self, look):
        while not self._requests.over:
            with suppress(NotCommitted, OutcomeUnknown, Lost):
                return await self._requests.see(look)
            await asyncio.sleep(0.2)
        raise _OverError

    def _id(self) -> bytes:
        return b"act-%012d" % self._requests.serial()


def _counts(state: Elections, name: str) -> tuple[int, int, list[int]]:
    election = state.elections[name]
    counts = json.loads(result_in(state, name))["questions"][0]["counts"][:2]
    return election.corrections.added, election.corrections.rekeyed, counts
