"""A board decides: named voters, a roll call, and closing when all have voted, each by chance.

The last director's ballot races with a latecomer. Either the ballot closes the election and the
latecomer is refused, or the latecomer is added and waited for. Then a director is erased and the
ballots are deleted. So these elections are no lasting facts, and the client checks its own answers.
"""

import asyncio
import random
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from quorate_counting.answers import unpack
from quorate_counting.definition import Definition
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.internal.snapshot_pb2 import AnswerState
from quorate_replication.errors import NotCommitted, OutcomeUnknown
from quorate_replication.state.commands.all_voted import have_all_voted
from quorate_replication.state.commands.corrections import corrections_of
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from simulation import commands, facts
from simulation.client_requests import Requests
from simulation.history import History
from simulation.leavers import erasure_id
from simulation.officer import QUESTIONS
from simulation.rpc import Lost
from support.clubs.registrar import Registrar, enter_signer
from support.state.actions import act, delete, draft, erase, vote
from support.state.electorate_state import announcing, entry, with_login

DIRECTORS = (1, 2, 3)
LATECOMER = 4
YEAR_US = 365 * 86_400 * 1_000_000  # beyond every wrong clock
_NOT_YET = (Outcome.MALFORMED, Outcome.ELECTION_OPEN)
"""An older format is in use, or the nodes have yet to count."""


class _OverError(Exception):
    """The run is over, or an answer was wrong."""


class _Seen(NamedTuple):
    """What the state says of an election. `choices` is its roll call, by entry number."""

    is_closed: bool
    all_voted: bool
    closed_early: bool
    voted: int
    choices: dict[int, int]


class SimBoards:
    """One secretary of one run. The arguments are those of `SimMeeting`."""

    def __init__(self, requests: Requests, history: History, rng: random.Random) -> None:
        self._requests = requests
        self._history = history
        self._rng = rng

    async def work(self) -> None:
        """Hold one decision after another."""
        with suppress(_OverError):
            await self._requests.insist(enter_signer(), b"", facts.signer(), tries=1000)
            while True:
                await self._hold(f"{facts.CLUB}{self._requests.serial():011d}")

    async def _hold(self, name: str) -> None:
        terms = self._draw_terms(name)
        registrar = Registrar(electorate=name.encode())
        logins = {number: self._new_login() for number in (*DIRECTORS, LATECOMER)}
        await self._announce(terms, registrar, logins)

        choices = {number: self._rng.randrange(2) for number in logins}
        ballots = {number: self._ballot(name, logins[number], choices[number]) for number in logins}
        *first_directors, last_director = DIRECTORS
        await asyncio.gather(*(self._require(ballots[number]) for number in first_directors))
        addition = registrar.batch(entry(logins[LATECOMER], LATECOMER), names=[logins[LATECOMER]])
        _, admission = await asyncio.gather(
            self._require(ballots[last_director]), self._ask(addition)
        )
        if admission is Outcome.ACCEPTED:
            await self._expect_closed(name, expected=False)
            await self._require(ballots[LATECOMER])
        elif admission is Outcome.ELECTION_OVER and terms.close_when_all_voted:
            del choices[LATECOMER]
        else:
            self._fail(f"{name}: a latecomer got {admission.name}")

        await self._expect_closed(name, expected=terms.close_when_all_voted)
        if not terms.close_when_all_voted:
            await self._require(act("close", action_id=self._id(), name=name))
        await self._require(ballots[last_director])  # a repeat gets the first answer
        closed = _Seen(
            is_closed=True,
            all_voted=terms.close_when_all_voted,
            closed_early=not terms.close_when_all_voted,
            voted=len(choices),
            choices=choices if terms.roll_call else {},
        )
        await self._erase_and_delete(name, logins[last_director], closed)

    def _draw_terms(self, name: str) -> Definition:
        is_named = self._rng.random() < 0.7
        return Definition(
            name,
            QUESTIONS[:1],
            groups=() if is_named else (commands.GROUP,),
            ends_us=self._requests.now_us() + YEAR_US,
            audience="members",
            codes="election",
            close_by_hand=True,
            revote=self._rng.random() < 0.3,
            named_voters=is_named,
            roll_call=self._rng.random() < 0.7,
            close_when_all_voted=self._rng.random() < 0.7,
        )

    async def _announce(
        self, terms: Definition, registrar: Registrar, logins: dict[int, str]
    ) -> None:
        name = terms.title
        entries = [entry(logins[number], number) for number in DIRECTORS]
        await self._require(
            registrar.batch(*entries, names=[logins[number] for number in DIRECTORS])
        )
        registrar.taken()
        await self._require(draft(terms, name, action_id=self._id()))
        head = await self._see(lambda state: state.roll_of(name.encode()).log.head)
        await self._require(announcing(terms, head, name, name.encode(), self._id()))

    async def _erase_and_delete(self, name: str, login: str, closed: _Seen) -> None:
        """Check that an erasure changes nothing of the close, and a deletion only the roll call."""
        await self._expect_all(name, closed)
        await self._require(erase(login, entry(login, 0).login_key, action_id=erasure_id(login)))
        await self._expect_all(name, closed)
        await self._require(await self._see(partial(delete, name=name, action_id=self._id())))
        await self._expect_all(name, closed._replace(choices={}))

    def _ballot(self, name: str, login: str, choice: int) -> pb.Command:
        ballot = vote(login, [choice], election=name, request_id=self._requests.fresh_id())
        return with_login(ballot, name.encode())

    async def _expect_closed(self, name: str, *, expected: bool) -> None:
        seen = await self._see(partial(_look, name=name))
        if seen.is_closed != expected:
            self._fail(f"{name}: is_closed should be {expected} in {seen}")

    async def _expect_all(self, name: str, expected: _Seen) -> None:
        seen = await self._see(partial(_look, name=name))
        if seen != expected:
            self._fail(f"{name}: {seen} should be {expected}")

    async def _require(self, command: pb.Command) -> None:
        outcome = await self._ask(command)
        if outcome is not Outcome.ACCEPTED:
            kind = command.act.what or command.WhichOneof("kind")
            self._fail(f"a board's {kind} got {outcome.name}")

    async def _ask(self, command: pb.Command) -> Outcome:
        """Ask until there is a final answer."""
        await asyncio.sleep(self._rng.uniform(0, 0.05))
        request_id = (
            command.act.id or command.cast_ballot.request_id or command.put_roll_batch.signature
        )
        is_lasting = command.HasField("act") and command.act.what != "announce"
        fact = facts.acted(request_id) if is_lasting else facts.PASSING
        while True:
            outcome = await self._requests.insist(command, request_id, fact, tries=1000)
            if outcome is None:
                raise _OverError
            if outcome not in _NOT_YET:
                return outcome
            await asyncio.sleep(0.5)

    async def _see(self, look):
        while not self._requests.over:
            with suppress(NotCommitted, OutcomeUnknown, Lost):
                return await self._requests.see(look)
            await asyncio.sleep(0.2)
        raise _OverError

    def _fail(self, violation: str) -> None:
        self._history.expectations.append(violation)
        raise _OverError

    def _new_login(self) -> str:
        """Return a name that `forgetting` searches the disks for, once it is erased."""
        return f"{facts.LEAVER}{self._requests.serial():06}"

    def _id(self) -> bytes:
        return b"act-%012d" % self._requests.serial()


def _look(state: Elections, name: str) -> _Seen:
    election = state.elections[name]
    choices = dict[int, int]()
    for key, answers in election.box.roll_call.in_order():
        [packed] = AnswerState.FromString(answers).packed
        [choice] = unpack(QUESTIONS[0], packed)
        choices[int(key)] = choice
    return _Seen(
        is_closed=state.is_closed(election),
        all_voted=have_all_voted(state, election),
        closed_early=corrections_of(state, election).closed_early,
        voted=election.voted.voters,
        choices=choices,
    )
