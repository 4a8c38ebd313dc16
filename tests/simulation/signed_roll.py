"""A registrar who signs batch after batch, and voters who make keys of their own.

Each batch names the one before it. So if an acknowledged one were lost, done twice or out of order,
the next would be refused for ever.
"""

import asyncio
import random
from collections.abc import Mapping

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.codes import LOOKUP_BYTES
from quorate_proto.signing.roll import Act, Reissue, Remove
from quorate_replication.state.outcome import Outcome
from simulation import facts
from simulation.client_requests import Requests
from simulation.history import Fact, History
from simulation.meetings import SimMeeting, roll_entries
from simulation.sealed import SealedElections
from support.clubs.registrar import Registrar, add, enter_signer, keys, replace_keys

EVERY = 4
"""After so many new voters there is a sealed election; the roll stands still for it."""


class SignedRoll:
    """The signed roll of one run.

    Args:
        requests: how clients ask.
        history: who was told what can't be.
        rng: every decision.
    """

    def __init__(self, requests: Requests, history: History, rng: random.Random) -> None:
        self._requests, self._history, self._rng = requests, history, rng
        self._registrar = Registrar()
        self._sealed = SealedElections(requests, history, rng)

    async def keep(self, meeting: SimMeeting | None = None) -> None:
        """Add voters; some get new keys, some make their own, some are struck off."""
        serial, standing = 0, dict[str, tuple[int, int]]()
        going = await self._done(enter_signer(), b"", facts.signer())
        if going and meeting is not None:
            going = meeting.enrolled = await self._add_all(roll_entries())
        while going and not self._requests.over:
            serial += 1
            name, how = f"signed-{serial}", self._rng.random()
            going = await self._sign(add(name, serial), name, 1)
            standing[name] = (serial, 1)
            going = going and await self._describe(name, serial)
            if going and how < 0.3:
                own = replace_keys(name, serial, 2)
                going = await self._done(own, own.replace_keys.signatures[0], facts.key(name, 2))
                standing[name] = (serial, 2)
            elif going and how < 0.6:
                going = await self._sign(Reissue(serial, 2, *keys(name, 2)), name, 2)
                going = going and await self._sign(Remove(serial), name, 2)
                del standing[name]
            if going and serial % EVERY == 1:
                going = await self._relay_a_file(serial)
            if going and serial % EVERY == 0:
                await self._sealed.hold(standing)
            await asyncio.sleep(self._rng.expovariate(1.5))

    async def _add_all(self, entries: Mapping[str, Act]) -> bool:
        """Add voters in one batch. A call has one fact, so the others are noted as asked for."""
        first, *others = (facts.key(name, 1) for name in entries)
        for fact in others:
            self._history.begin("the registrar", b"", fact)
        batch = self._registrar.batch(*entries.values(), names=entries)
        if done := await self._done(batch, batch.put_roll_batch.signature, first):
            self._registrar.taken()
        return done

    async def _sign(self, act: Act, name: str, version: int) -> bool:
        batch = self._registrar.batch(act, names=(name,) if version == 1 else ())
        signature = batch.put_roll_batch.signature
        done = await self._done(batch, signature, facts.key(name, version))
        if done:
            self._registrar.taken()
        return done

    async def _describe(self, name: str, number: int) -> bool:
        lookup = number.to_bytes(LOOKUP_BYTES, "little")
        details = pb.VoterDetails(
            number=number, display_name=name.upper(), code_lookup=lookup, key_pairs=1
        )
        command = pb.Command(put_voter_details=pb.PutVoterDetails(voters=[details]))
        return await self._done(command, lookup, facts.key(name, 1))

    async def _relay_a_file(self, number: int) -> bool:
        election_id, link, content = number.to_bytes(16), number.to_bytes(32), b"keys %d" % number
        opened = pb.Command(put_relay=pb.PutRelay(election_id=election_id, links=[link]))
        sent = pb.Command(put_relay_file=pb.PutRelayFile(link=link, name="accept", content=content))
        is_open = await self._done(opened, election_id, facts.relay(election_id))
        return is_open and await self._done(sent, content, facts.relayed(content))

    async def _done(self, command: pb.Command, request_id: bytes, fact: Fact) -> bool:
        """Ask until it is done: at first a node may not know yet that all read the new format."""
        while True:
            outcome = await self._requests.insist(command, request_id, fact, tries=1000)
            if outcome is None or outcome is Outcome.ACCEPTED:
                return outcome is not None
            if outcome is not Outcome.MALFORMED:
                reported = f"what was signed was told {outcome.name}: {fact}"
                self._history.expectations.append(reported)
                return False
            await asyncio.sleep(0.2)
