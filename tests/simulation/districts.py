"""Sets of elections: the announcement of the last part races with giving up the set.

The set then has that part exactly if its announcement was acknowledged, and no electorate waits.
"""

import asyncio
from functools import partial

from quorate_counting.definition import Definition
from quorate_proto.signing.encoding import from_base64
from quorate_record.election_sets import Part, SetTerms
from quorate_replication.state.commands.election_sets import announced_parts, is_waiting
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from simulation import commands, facts
from simulation.boards import YEAR_US, SimBoards
from simulation.officer import QUESTIONS
from support.clubs.registrar import Registrar
from support.state.actions import draft, hash_of
from support.state.electorate_state import announcing, entry
from support.state.set_state import give_up, put_set


class SimDistricts(SimBoards):
    """A secretary who holds sets in place of decisions."""

    async def _hold(self, name: str) -> None:
        part_names = [f"{facts.CLUB}{self._requests.serial():011d}" for _ in range(2)]
        ends_us = self._requests.now_us() + YEAR_US
        settings = {"audience": "members", "codes": "election"}
        definition = Definition(name, QUESTIONS[:1], (commands.GROUP,), ends_us, **settings)
        login = self._new_login()
        announcements = []
        for part in part_names:
            batch = Registrar(electorate=part.encode()).batch(entry(login, 1), names=[login])
            await self._require(batch)
            head = await self._see(partial(_head, part=part))
            announcements.append(announcing(definition, head, part, part.encode(), self._id()))
        parts = [Part(part, part.encode(), from_base64(hash_of(definition))) for part in part_names]
        terms = SetTerms(name.encode(), name, tuple(parts))
        await self._require(put_set(name, terms, self._id()))

        for part in part_names:
            await self._require(draft(definition, part, action_id=self._id()))
        first, last = announcements
        await self._require(first)
        outcome, _ = await asyncio.gather(
            self._ask(last), self._require(give_up(name, terms, self._id()))
        )
        expected = part_names if outcome is Outcome.ACCEPTED else part_names[:1]
        seen = await self._see(partial(_announced_and_waiting, name=name))
        if seen != (expected, []):
            self._fail(f"{name}: its last part got {outcome.name}, and it has {seen}")
        for part in expected:
            await self._require(self._ballot(part, login, 0))


def _head(state: Elections, part: str):
    return state.roll_of(part.encode()).log.head


def _announced_and_waiting(state: Elections, name: str) -> tuple[list[str], list[str]]:
    election_set = state.sets.get(name)
    announced = [election.name for election in announced_parts(state, election_set)]
    return announced, [part.name for part in election_set.terms.parts if is_waiting(state, part)]
