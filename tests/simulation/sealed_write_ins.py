"""A secret ballot with cumulative votes and write-ins, from its announcement to its audit.

The officer reviews the write-ins when the time for complaints is over, and tries to confirm at
once. That time has begun again, so the confirmation must wait. In the end, the record must have the
votes of the acknowledged ballots.
"""

import asyncio
from collections import Counter
from contextlib import suppress

from chaos.sealed.results import Ballot, compare_results, count_kinds
from quorate_client.padding import padded_length
from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from quorate_replication.state.outcome import Outcome
from simulation import commands, facts
from simulation.audited_election import VOTERS, AuditedElection, OverError
from simulation.officer import BYLAWS
from support.forgery.forging import record
from support.sealed.written_in import review_of

COMPLAINTS_S = 1
MEANT = {"yes!": "yes", "no!": "no"}
"""These are listed choices in one question, and new names in another. "abstain!" is invalid."""


class SealedWriteIns(AuditedElection):
    """One such election. `counts` has the kinds of votes in its audited record."""

    title = facts.CLUB + "write-ins"  # its record is judged here, and not by the checker

    def __init__(self, requests, history, rng):
        super().__init__(requests, history, rng)
        self.counts = Counter[str]()

    async def work(self):
        with suppress(OverError):
            await self._announce(
                DataFormat.V9,
                questions=BYLAWS,
                padded=padded_length(BYLAWS),
                close_by_hand=True,
                complaints_s=COMPLAINTS_S,
                strict_review=True,
            )
            choices = {name: self._rng.choice(commands.CHOICES) for name in VOTERS}
            ballots = await self._vote(choices)
            await self._close()
            await self._publish()
            await asyncio.sleep(COMPLAINTS_S)
            await self._review({commands.spelling_of(choice) for choice in choices.values()})
            await self._confirm()
            await self._audit()
            self._compare(ballots)

    async def _vote(self, choices):
        """Return the ballots when all of them are acknowledged."""
        ballots = []
        for name, choice in choices.items():
            answers = commands.answers_by_bylaws(choice)
            self._parties.cast(name, *answers)
            ballots.append(Ballot(VOTERS[name], answers))
        await self._send(facts.PASSING)
        return ballots

    async def _close(self):
        self._parties.give(self._parties.about("close-early"))
        await self._send(facts.PASSING)
        await self._until(lambda state: state.elections[self.title].box.closed)

    async def _review(self, spellings):
        parties = self._parties
        names = {spelling: name for spelling, name in MEANT.items() if spelling in spellings}
        accepted = {question.id: names for question in BYLAWS if question.write_ins}
        await self._read_state()
        parties.give(parties.about("write-ins", questions=review_of(parties, accepted)))
        await self._send(facts.PASSING)

    async def _confirm(self):
        parties = self._parties
        command = parties.about("confirm", hash=to_base64(parties.counted.hash))
        action_id = command.act.id
        while True:
            outcome = await self._requests.insist(command, action_id, facts.PASSING, tries=1000)
            if outcome is not Outcome.ACT_REFUSED:
                break
            self.counts["early_confirmations"] += 1
            await asyncio.sleep(0.3)
        self._expect_accepted(command, outcome)
        await self._step(lambda: parties.attest(pb.Attest.KIND_FINAL))

    def _compare(self, ballots):
        parties = self._parties
        _, audited = audit(archive.read(record(parties.files(), parties)))
        for rule, evidence in compare_results(audited, ballots, MEANT):
            self._history.expectations.append(f"{rule} in {self.title}: {evidence}")
        self.counts += count_kinds(audited)
