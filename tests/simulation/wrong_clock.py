"""All machines share a wrong time, which ends a secret ballot. An officer sets the clock back.

The ballot is then opened, counted and confirmed, and its record must pass the whole audit. The
checker sees to it that no other client's election reopens.
"""

import random
from contextlib import suppress

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from simulation import facts
from simulation.audited_election import VOTERS, AuditedElection, OverError
from support.state.state_commands import HOUR

LEAP_US = 48 * HOUR


class WrongClock(AuditedElection):
    """One such incident."""

    title = facts.CLUB + "wrong-clock"  # the audit judges it, and the checker does not

    def __init__(self, requests, machines, history, rng: random.Random):
        super().__init__(requests, history, rng)
        self._machines = machines

    async def work(self):
        with suppress(OverError):
            await self._announce(DataFormat.V8, complaints_s=0)
            await self._vote()
            await self._leap()
            await self._set_back()
            await self._publish()
            await self._confirm()
            await self._audit()

    async def _vote(self):
        for name in VOTERS:
            self._parties.cast(name, [self._rng.randrange(3)])
        await self._send(facts.PASSING)

    async def _leap(self):
        try:
            for machine in self._machines:
                machine.skew_us = LEAP_US
            await self._until(lambda state: state.elections[self.title].box.closed)
        finally:
            for machine in self._machines:
                machine.skew_us = 0

    async def _set_back(self):
        command = self._parties.act("clock-back")
        self._parties.give(command)
        await self._send(facts.acted(command.act.id))

    async def _confirm(self):
        parties = self._parties
        parties.give(parties.about("confirm", hash=to_base64(parties.counted.hash)))
        await self._send(facts.PASSING)
        await self._step(lambda: parties.attest(pb.Attest.KIND_FINAL))
