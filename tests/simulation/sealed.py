"""Sealed elections: an officer, one trustee, nodes that sign, and voters without a login.

A ballot that was accepted must be on the board, and nothing else may be; the roll stands still
until the board is signed, and goes on then.
"""

import asyncio
import random
from collections.abc import Awaitable, Callable, Mapping
from typing import TypeVar

from cryptography.hazmat.primitives.asymmetric.ec import ECDSA
from cryptography.hazmat.primitives.hashes import SHA256

from quorate_counting import Question, Quorum, Threshold
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.actions import action_message
from quorate_proto.signing.encoding import digest, from_json, to_base64, to_json, u64
from quorate_proto.signing.roll import signer_of
from quorate_record.crypto.onion import seal_ballot
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats import signed_messages
from quorate_record.formats.ballots import head_json
from quorate_record.formats.definition import Definition, WeightClass
from quorate_record.formats.setup import Accept, encode_accepts
from quorate_record.formats.signed_messages import Head, Signed, Signer, signatures_json
from quorate_replication.errors import NotCommitted, OutcomeUnknown
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from simulation import commands, facts
from simulation.client_requests import Requests
from simulation.history import History
from simulation.rpc import Lost
from support.clubs.registrar import CLUSTER, certificate, officer_key, private, public

QUESTION = Question(
    "1", "Shall we?", commands.CHOICES, "plurality", quorum=Quorum(Threshold(1, 2)), weighted=False
)
NODES = ("n1", "n2", "n3")
Seen = TypeVar("Seen")


class SealedElections:
    """Those of one run, one after another.

    Args:
        requests: how clients ask.
        history: who was told what can't be.
        rng: every decision.
    """

    def __init__(self, requests: Requests, history: History, rng: random.Random) -> None:
        self._requests, self._history, self._rng = requests, history, rng

    async def hold(self, voters: Mapping[str, tuple[int, int]]) -> None:
        """Hold one with these voters: their numbers, and how many pairs of keys each has had."""
        name = f"sealed-{self._requests.serial()}"
        roll = await self._see(_roll_of)
        if roll is None or not voters:
            return
        definition = self._define(name, roll, len(voters))
        election_id = to_base64(definition.election_id)
        if not await self._act(name, "freeze", id=election_id, roll=head_json(roll)):
            return
        e = to_base64(definition.e)
        if not await self._act(name, "announce", _announcement(definition), election=e):
            await self._act(name, "thaw", id=election_id)
            return
        await self._attest(definition, pb.Attest.KIND_ANNOUNCED)
        voting = (self._vote(definition, voter, *known) for voter, known in voters.items())
        leaving = self._act(name, "withdraw-candidate", election=e, question="1", withdrawn="no")
        _, _, *accepted = await asyncio.gather(leaving, self._close_early(definition), *voting)
        await self._finish(definition, {ballot for ballot in accepted if ballot})

    async def _close_early(self, definition: Definition) -> None:
        """End the voting while ballots are on their way, if the definition allows it."""
        if definition.close_by_hand:
            await asyncio.sleep(self._rng.uniform(0, 4))
            await self._act(definition.title, "close-early", election=to_base64(definition.e))

    def _define(self, name: str, roll: Head, voters: int) -> Definition:
        election_id = digest(name.encode())[:16]
        return Definition(
            auditors=(),
            by_heads=election_id[0] % 2 == 0,
            ca=bytes(32),
            classes=(WeightClass(1, voters),),
            close_by_hand=self._rng.choice((False, True)),
            cluster=CLUSTER,
            complaints_s=0,
            election_id=election_id,
            ends_us=self._requests.now_us() + int(self._rng.uniform(3, 8) * 1e6),
            groups=(commands.GROUP,),
            late_roll=True,
            min_cast=1,
            min_class=1,
            nodes=tuple(Signer(node, public(node)) for node in NODES),
            opening_days=1,
            opens_us=0,
            padded=128,
            page=b"",
            questions=(QUESTION,),
            reissues=0,
            roll=roll,
            salt=bytes(16),
            small="accept",
            title=name,
            trustees=(derive_keys(digest(election_id), election_id).public("tess"),),
            wait_board_s=0,
            wait_last_s=0,
        )

    async def _vote(self, definition: Definition, voter: str, number: int, version: int) -> bytes:
        """Cast a ballot, and sometimes another, which must not count. Return the accepted one."""
        seed, before = f"{voter} {version} ballot", Outcome.ELECTION_NOT_OPEN
        key, accepted = public(seed), b""
        for choice in range(self._rng.choice((1, 1, 2))):
            own = digest(definition.e + voter.encode() + bytes([choice]))
            ballot = seal_ballot(definition, 1, key, [[choice]], own)
            message = signed_messages.ballot(definition.e, key, ballot.cast)
            cast = pb.CastSealed(
                election=definition.e,
                number=number,
                key=key,
                ballot=ballot.cast,
                signature=private(seed).sign(message),
            )
            request_id = cast.signature + cast.ballot
            fact = facts.ballot(definition.title, voter, request_id)
            command = pb.Command(cast_sealed=cast)
            await asyncio.sleep(self._rng.uniform(0, 3))
            outcome = await self._requests.insist(command, request_id, fact, tries=30)
            if outcome is Outcome.ACCEPTED and before is Outcome.ACCEPTED:
                self._history.expectations.append(f"{voter} has two ballots in {definition.title}")
            before = outcome or before
            accepted = request_id if outcome is Outcome.ACCEPTED else accepted
        return accepted

    async def _finish(self, definition: Definition, accepted: set[bytes]) -> None:
        """Sign the board when it is over, let the trustee open it, and count."""

        def rows(state: Elections) -> list[bytes] | None:
            election = state.sealed(definition.e)
            if election is None or not election.box.closed:
                return None
            return [cast for _, cast in election.participation.in_order()]

        while (cast := await self._see(rows)) is None:
            if self._requests.over:
                return
            await asyncio.sleep(0.3)
        if not accepted.issubset(cast):
            self._history.expectations.append(f"{definition.title} closed without a ballot")
        ballots = Head.of(cast)  # as good as rows: nobody audits this one
        await self._attest(definition, pb.Attest.KIND_BOARD, u64(ballots.count) + ballots.root)
        files = [pb.StepFile(weight=1, list=bytes(32), account=bytes(32))] if cast else []
        step = digest(definition.e)
        put = pb.PutStep(election=definition.e, layer=1, files=files, step=step)
        if await self._ask(pb.Command(put_step=put), step, definition.title):
            await self._attest(definition, pb.Attest.KIND_OUTCOME, digest(step))
            hashed = to_base64(digest(step))
            await self._act(
                definition.title, "outcome", election=to_base64(definition.e), hash=hashed
            )
            await self._hold_and_resume(definition)  # last, as a delayed retry holds it again

    async def _hold_and_resume(self, definition: Definition) -> None:
        """Put it on hold as a restore does, and make the officer's statement."""
        name, registrar = definition.title, signer_of(certificate())
        hold = pb.HoldElection(election=definition.e, registrar=registrar, can_sign=True)
        if await self._ask(pb.Command(hold_election=hold), definition.e, name):
            await self._act(name, "resume", name=name, record="")

    # ------------------------------------------------------------------ asking

    async def _attest(self, definition: Definition, kind: int, subject: bytes = b"") -> None:
        """Let two of the three nodes sign."""
        for number in self._rng.sample((1, 2, 3), 2):

            def message(state: Elections) -> bytes | None:
                election = state.sealed(definition.e)
                held = None if election is None else election.box
                return None if held is None else held.message(kind, subject)

            if (signed := await self._see(message)) is None:
                return
            change = pb.Attest(
                election=definition.e,
                kind=pb.Attest.Kind.ValueType(kind),
                node=number,
                subject=subject,
                signature=private(NODES[number - 1]).sign(signed),
            )
            await self._ask(pb.Command(attest=change), change.signature, definition.title)

    async def _act(
        self, name: str, what: str, attachment: bytes = b"", /, **output: object
    ) -> bool:
        """Do what an officer signs."""
        action_id = b"act-%012d" % self._requests.serial()
        message = action_message(CLUSTER, action_id, what, to_json(output))
        signature = officer_key().sign(message, ECDSA(SHA256(), deterministic_signing=True))
        change = pb.Act(
            id=action_id,
            what=what,
            object=to_json(output),
            attachment=attachment,
            signature=signature,
            by=signer_of(certificate()),
        )
        fact = facts.created(name, action_id) if what == "announce" else facts.acted(action_id)
        outcome = await self._requests.insist(pb.Command(act=change), action_id, fact, tries=1000)
        too_late = Outcome.END_TIME_PASSED if what == "announce" else Outcome.ELECTION_CLOSED
        if outcome and outcome not in (Outcome.ACCEPTED, too_late):
            reported = f"the act {what} about {name} was told {outcome.name}"
            self._history.expectations.append(reported)
        return outcome is Outcome.ACCEPTED

    async def _ask(self, command: pb.Command, request_id: bytes, name: str) -> bool:
        """Ask as a node does, until it is done."""
        fact = facts.sealed(name)
        outcome = await self._requests.insist(command, request_id, fact, tries=1000)
        if outcome and outcome is not Outcome.ACCEPTED:
            reported = f"what a node put down about {name} was told {outcome.name}"
            self._history.expectations.append(reported)
        return outcome is Outcome.ACCEPTED

    async def _see(self, look: Callable[[Elections], Seen]) -> Seen | None:
        """Return what a node shows after a barrier; None when the run is over."""
        while not self._requests.over:
            seeing: Awaitable[Seen] = self._requests.see(look)
            try:
                return await seeing
            except (NotCommitted, OutcomeUnknown, Lost):
                await asyncio.sleep(0.2)
        return None


def _roll_of(state: Elections) -> Head:
    return Head(len(state.signed.log.rows), state.signed.log.root)


def _announcement(definition: Definition) -> bytes:
    keys = derive_keys(digest(definition.election_id), definition.election_id)
    bare = Accept(1, b"")
    accepts = [Accept(1, keys.signing.sign(bare.message(definition)))]
    checked = signed_messages.checked(definition.e, 1, encode_accepts(accepts))
    return to_json(
        {
            "accepts": [each.as_json() for each in accepts],
            "checked": signatures_json([Signed(1, keys.signing.sign(checked))], "trustee"),
            "definition": from_json(definition.written),
        }
    )
