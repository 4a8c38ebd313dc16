"""All machines share a wrong time, which ends a secret ballot. An officer sets the clock back.

The ballot is then opened, counted and confirmed, and its record must pass the whole audit. The
checker sees to it that no other client's election reopens.
"""

import asyncio
import random
from contextlib import suppress

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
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
LEAP_US = 48 * HOUR
TITLE = facts.CLUB + "wrong-clock"  # the audit judges it, and the checker does not


class _OverError(Exception):
    """The run is over, or an answer has ended this client's work."""


class _Parties(OwnElection):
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


class WrongClock:
    """One such incident. `is_audited` says whether it has run to its end."""

    def __init__(self, requests, machines, history, rng: random.Random):
        self._requests = requests
        self._machines = machines
        self._history = history
        self._rng = rng
        self.is_audited = False

    async def work(self):
        with suppress(_OverError):
            await self._until(_has_format_8)
            self._parties = _Parties(
                title=TITLE,
                opens_us=0,
                ends_us=self._requests.now_us() + HOUR,
                complaints_s=0,
                min_cast=1,
            )
            await self._vote()
            await self._leap()
            await self._set_back()
            await self._count()
            await self._audit()

    async def _vote(self):
        parties = self._parties
        await self._send(facts.signer())
        for name in VOTERS:
            parties.give(parties.roll_batch(parties.add(name), names=[name]))
            parties.taken()
            await self._send(facts.entry_key(parties.electorate_id, name, 1))
        await self._step(parties.freeze, parties.define, parties.accept, parties.announce)
        await self._step(lambda: parties.attest(pb.Attest.KIND_ANNOUNCED))
        for name in VOTERS:
            parties.cast(name, [self._rng.randrange(3)])
        await self._send(facts.PASSING)

    async def _leap(self):
        try:
            for machine in self._machines:
                machine.skew_us = LEAP_US
            await self._until(lambda state: state.elections[TITLE].box.closed)
        finally:
            for machine in self._machines:
                machine.skew_us = 0

    async def _set_back(self):
        command = self._parties.act("clock-back")
        self._parties.give(command)
        await self._send(facts.acted(command.act.id))

    async def _count(self):
        parties = self._parties
        await self._step(parties.close)
        await self._step(lambda: parties.open(1))
        await self._step(parties.count)
        parties.give(parties.about("confirm", hash=to_base64(parties.counted.hash)))
        await self._send(facts.PASSING)
        await self._step(lambda: parties.attest(pb.Attest.KIND_FINAL))

    async def _audit(self):
        await self._read_state()
        report = judged(self._parties.files(), self._parties)
        if report.findings or report.reached != "final" or len(self._parties.board_rows) != 3:
            self._history.expectations.append(f"{TITLE} fails its audit: {report.findings}")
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
            is_outcome = command.act.what == "outcome"
            effect = facts.acted(command.act.id) if is_outcome else fact
            request_id = request_id_of(command)
            outcome = await self._requests.insist(command, request_id, effect, tries=1000)
            if outcome is not Outcome.ACCEPTED:
                if outcome is not None:
                    what = command.act.what or command.WhichOneof("kind")
                    self._history.expectations.append(f"{what} in {TITLE} got {outcome.name}")
                raise _OverError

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
        raise _OverError


def _has_format_8(state):
    return state.cluster_config is not None and state.cluster_config.format >= DataFormat.V8
