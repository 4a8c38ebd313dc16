"""A member votes once and leaves: the election is deleted, and their name erased.

Such a voter and their election are no lasting facts. The client checks its own answers, and
`forgetting` searches the disks for the name.
"""

import asyncio
import random
from contextlib import suppress

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.erasure import SALT_BYTES, hash_voter
from quorate_replication.errors import NotCommitted, OutcomeUnknown
from quorate_replication.state.outcome import Outcome
from simulation import commands, facts
from simulation.client_requests import Requests
from simulation.history import History
from simulation.rpc import Lost
from support.state.actions import act

CREATOR = "creator-of-clubs"
_NOT_YET = (Outcome.MALFORMED, Outcome.ELECTION_OPEN, Outcome.NOT_EXPIRED)
"""An older format is in use, or the cluster clock has not come that far."""


def erasure_id(name: str) -> bytes:
    """Return the id of the action that erases a leaver."""
    return b"erasing-" + name.removeprefix(facts.LEAVER).encode().rjust(8)


def erasure_of(name: str) -> tuple[bytes, str]:
    """Return that action's attachment, and its field `voter`."""
    attachment = bytes(SALT_BYTES) + commands.KEY
    return attachment, to_base64(hash_voter(name, attachment))


class Leavers:
    """One leaver after another, each with a group and an election of their own."""

    def __init__(self, requests: Requests, history: History, rng: random.Random) -> None:
        self._requests, self._history, self._rng = requests, history, rng

    async def work(self) -> None:
        """Go on until the time is up."""
        requests = self._requests
        request_id = requests.fresh_id()
        command = commands.register(CREATOR, request_id)
        await requests.insist(command, request_id, facts.key(CREATOR, 1), tries=1000)
        await self._act("retention", seconds=1)  # only this client proposes that elections expire
        while not requests.over:
            serial = requests.serial()
            await self._leave(f"{facts.CLUB}{serial:06}", f"{facts.LEAVER}{serial:06}")

    async def _leave(self, election: str, name: str) -> None:
        fresh_id = self._requests.fresh_id
        register = commands.register(name, fresh_id())
        register.register_voter.group = election
        create = commands.create(CREATOR, election, self._requests.now_us() + 2_000_000, fresh_id())
        create.create_election.groups[:] = [election]
        cast = commands.cast(election, name, "yes", fresh_id())
        await self._ask(register, register.register_voter.request_id)
        await self._ask(create, create.create_election.request_id)
        counted = await self._ask(cast, cast.cast_ballot.request_id) is Outcome.ACCEPTED

        if self._rng.random() < 0.5:
            await self._act("delete", name=election)
        else:
            expire = pb.Command(expire_election=pb.ExpireElection(name=election))
            await self._ask(expire, election.encode())
        attachment, voter = erasure_of(name)
        await self._act("erase", attachment, action_id=erasure_id(name), voter=voter)

        again = await self._ask(cast, cast.cast_ballot.request_id)
        if again not in (None, Outcome.ELECTION_DELETED):
            self._history.expectations.append(f"a ballot in {election}, deleted, got {again.name}")
        with suppress(NotCommitted, OutcomeUnknown, Lost):
            tally = await self._requests.see(lambda state: _tally(state, election))
            if again is not None and tally != (counted, 0, 0):
                self._history.expectations.append(f"{election} has {tally} after its deletion")

    async def _act(self, what: str, attachment: bytes = b"", **fields) -> None:
        action_id = fields.pop("action_id", None) or self._requests.fresh_id().rjust(16)
        outcome = await self._ask(act(what, attachment, action_id=action_id, **fields), action_id)
        if outcome not in (None, Outcome.ACCEPTED):
            self._history.expectations.append(f"{what} was told {outcome.name}: {fields}")

    async def _ask(self, command: pb.Command, request_id: bytes) -> Outcome | None:
        """Ask until there is a final answer, or the time is up."""
        fact = facts.acted(request_id) if command.HasField("act") else facts.PASSING
        while True:
            outcome = await self._requests.insist(command, request_id, fact, tries=1000)
            if outcome not in _NOT_YET:
                return outcome
            await asyncio.sleep(0.7)


def _tally(state, name: str) -> tuple[int, ...] | None:
    election = state.elections.get(name)
    return None if election is None else facts.counts_of(election)
