"""The steps of a secret ballot in which all parties have real keys, so that it can be audited.

A run can hold only one, because the parties' ids and keys are fixed.
"""

import asyncio
import random
from contextlib import suppress

from quorate_proto.internal import command_pb2 as pb
from quorate_replication.errors import NotCommitted, OutcomeUnknown
from quorate_replication.state import snapshot
from quorate_replication.state.outcome import Outcome
from simulation import facts
from simulation.checker import request_id_of
from simulation.rpc import Lost
from support.forgery.forging import judged
from support.state.electorate_state import OwnElection
from support.state.state_commands import HOUR

VOTERS = {"ada": 1, "bob": 1, "cyd": 3}
_LOGGED = ("close-early", "outcome", "write-ins")
"""The parties' actions that reads of the audit log show."""


class OverError(Exception):
    """The run is over, or an answer has ended this client's work."""


class Parties(OwnElection):
    """Everybody who takes part. They read a copy of the state, and their commands are collected."""

    def __init__(self, **terms):
        self.commands = []
        super().__init__(voters=VOTERS, trustees=1, **terms)
        self.commands = [self.enter_signer()]

    def do(self, command, **_):
        self.commands.append(command)
        return Outcome.ACCEPTED

    def wait(self, until_us):
        """Do nothing: the simulator keeps the time."""


class AuditedElection:
    """The base of a client that holds one. `is_audited` says whether it has run to its end."""

    title: str

    def __init__(self, requests, history, rng: random.Random):
        self._requests = requests
        self._history = history
        self._rng = rng
        self.is_audited = False

    async def _announce(self, data_format, **terms):
        """Wait for a data format, enter the voters, and open the election for an hour."""

        def has_format(state):
            return state.cluster_config is not None and state.cluster_config.format >= data_format

        await self._until(has_format)
        ends_us = self._requests.now_us() + HOUR
        parties = Parties(title=self.title, opens_us=0, ends_us=ends_us, min_cast=1, **terms)
        self._parties = parties
        await self._send(facts.signer())
        for name in VOTERS:
            parties.give(parties.roll_batch(parties.add(name), names=[name]))
            parties.taken()
            await self._send(facts.entry_key(parties.electorate_id, name, 1))
        await self._step(parties.freeze, parties.define, parties.accept, parties.announce)
        await self._step(lambda: parties.attest(pb.Attest.KIND_ANNOUNCED))

    async def _publish(self):
        """Sign the board, open the ballots, and publish their count."""
        parties = self._parties
        await self._step(parties.close)
        await self._step(lambda: parties.open(1))
        await self._step(parties.count)

    async def _audit(self):
        await self._read_state()
        report = judged(self._parties.files(), self._parties)
        if report.findings or report.reached != "final" or len(self._parties.board_rows) != 3:
            self._history.expectations.append(f"{self.title} fails its audit: {report.findings}")
        self.is_audited = True

    async def _step(self, *actions):
        """Let the parties act on the present state, and send what they have signed."""
        await self._read_state()
        for action in actions:
            action()
        await self._send(facts.PASSING)

    async def _send(self, fact):
        while self._parties.commands:
            command = self._parties.commands.pop(0)
            is_logged = command.act.what in _LOGGED
            effect = facts.acted(command.act.id) if is_logged else fact
            request_id = request_id_of(command)
            outcome = await self._requests.insist(command, request_id, effect, tries=1000)
            self._expect_accepted(command, outcome)

    def _expect_accepted(self, command, outcome):
        if outcome is Outcome.ACCEPTED:
            return
        if outcome is not None:
            what = command.act.what or command.WhichOneof("kind")
            self._history.expectations.append(f"{what} in {self.title} got {outcome.name}")
        raise OverError

    async def _read_state(self):
        frames = await self._until(lambda state: list(snapshot.dump(state)))
        self._parties.state = snapshot.load(frames)

    async def _until(self, query):
        """Return the first true result of a query."""
        while not self._requests.over:
            with suppress(NotCommitted, OutcomeUnknown, Lost):
                if result := await self._requests.see(query):
                    return result
            await asyncio.sleep(0.2)
        raise OverError
