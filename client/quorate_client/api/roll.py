"""The signed roll: batches that a registrar signs, and voters replacing their own keys."""

import asyncio
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice
from typing import NamedTuple

from quorate_client import validation
from quorate_client.acting import acting_officer
from quorate_client.api.base import ClientBase
from quorate_client.errors import NotDone, Unauthenticated
from quorate_client.keys import OfficerKey, load_officer_key
from quorate_client.models import PutRollBatchOutcome, ReplaceMyKeysOutcome, parse_outcome
from quorate_client.profile import OFFICER_ROLES
from quorate_client.tokens import Credential, VoterKey, look_up_code
from quorate_common.data_format import NEEDS_FORMAT_6, DataFormat
from quorate_proto.signing.codes import derive_lookup, normalize_name, read_code
from quorate_proto.signing.confusables import code_spellings, spellings
from quorate_proto.signing.electorate import electorate_message
from quorate_proto.signing.encoding import digest
from quorate_proto.signing.roll import EMPTY_HASH, Act, Add, NewKeys, batch_message
from quorate_proto.v1 import auth_pb2, roll_pb2
from quorate_proto.v1.auth_pb2 import GetMyEntryResponse
from quorate_proto.v1.auth_pb2_grpc import AuthServiceStub
from quorate_proto.v1.roll_pb2 import GetRollHeadResponse, PutRollBatchResponse, VoterDetails
from quorate_proto.v1.roll_pb2_grpc import RollServiceStub

MAX_BATCH_CHANGES = 500
"""A node accepts 1,000 changes in a batch, but does nothing else while it applies them."""
MAX_BATCH_BYTES = 200 << 10
ATTEMPT_TIMEOUT_S = 10.0  # a batch is large, and keeps every node busy
MAX_ATTEMPTS = 10  # per batch; one is lost whenever another registrar's batch comes first


class RollChange(NamedTuple):
    """One change to the signed roll, and the name of the voter that it concerns."""

    act: Act
    name: str


class RollChanged(NamedTuple):
    """The result of `change_roll`.

    Attributes:
        outcome: DONE, or why a batch was refused.
        done: how many changes were applied, counted from the first.
        refused: the change that caused the refusal, if a single one did.
        refused_because: until when the roll is frozen, if that is the reason.
    """

    outcome: PutRollBatchOutcome
    done: int
    refused: RollChange | None = None
    refused_because: str = ""


class _Batch(NamedTuple):
    changes: list[RollChange]
    acts: list[bytes]
    details: list[VoterDetails]


class RollApi(ClientBase):
    """The signed roll."""

    async def get_roll_head(self, *, electorate: bytes = b"") -> GetRollHeadResponse:
        """Return the head of the signed roll, or of an `electorate`. Voters get only `cluster`."""
        return await self._new_call().run(
            self._routes.most_privileged(OFFICER_ROLES),
            lambda channel: RollServiceStub(channel).GetRollHead,
            roll_pb2.GetRollHeadRequest(electorate=electorate),
            mutates=False,
        )

    async def change_roll(
        self, changes: Iterable[RollChange], *, progress: Callable[[int], None] | None = None
    ) -> RollChanged:
        """Sign changes to the roll on this machine and submit them (registrar).

        Changes are sent in atomic batches of up to 500. After Unknown, read the roll again: the
        last batch may have been applied.

        Args:
            changes: consumed lazily, in another thread.
            progress: called after each batch with the number of changes applied.
        """
        return await self._change(b"", ((each, None) for each in changes), progress)

    async def change_electorate(
        self,
        electorate: bytes,
        changes: Iterable[tuple[RollChange, VoterDetails | None]],
        *,
        progress: Callable[[int], None] | None = None,
    ) -> RollChanged:
        """Like `change_roll`, for the electorate with this id. Its first change creates it.

        An entry's details, such as its code's lookup key, are stored together with its change.
        """
        return await self._change(electorate, changes, progress)

    async def _change(
        self,
        electorate: bytes,
        changes: Iterable[tuple[RollChange, VoterDetails | None]],
        progress: Callable[[int], None] | None,
    ) -> RollChanged:
        signer = load_officer_key(self._profile, "registrar")
        done = 0
        batches = _split_into_batches(iter(changes))
        head = await self.get_roll_head(electorate=electorate)
        if electorate and head.data_format < DataFormat.V6:
            raise NotDone(NEEDS_FORMAT_6)
        batch = await asyncio.to_thread(next, batches, None)
        while batch is not None:
            sending = asyncio.create_task(self._put_batch(batch, signer, head, electorate))
            try:
                next_batch = await asyncio.to_thread(
                    next, batches, None
                )  # while the nodes are busy
                answer = await sending
            except BaseException:
                sending.cancel()
                raise
            if answer.outcome != PutRollBatchOutcome.DONE:
                refused = batch.changes[answer.act - 1] if answer.act else None
                outcome = PutRollBatchOutcome(answer.outcome)
                return RollChanged(outcome, done, refused, answer.refused_because)
            done += len(batch.acts)
            if progress is not None:
                progress(done)
            batch = next_batch
        return RollChanged(PutRollBatchOutcome.DONE, done)

    async def _put_batch(
        self, batch: _Batch, signer: OfficerKey, head: GetRollHeadResponse, electorate: bytes
    ) -> PutRollBatchResponse:
        """Submit one batch, and advance `head` in place."""
        for _ in range(MAX_ATTEMPTS):
            before = head.before or EMPTY_HASH
            message = (
                electorate_message(head.cluster, electorate, head.seq + 1, before, batch.acts)
                if electorate
                else batch_message(head.cluster, head.seq + 1, before, batch.acts)
            )
            call = self._new_call(attempt_timeout_s=ATTEMPT_TIMEOUT_S)
            request = roll_pb2.PutRollBatchRequest(
                request_id=call.request_id,
                seq=head.seq + 1,
                acts=batch.acts,
                names=[change.name for change in batch.changes if isinstance(change.act, Add)],
                signature=signer.sign(message),
                certificate=signer.certificate,
                cluster=head.cluster,
                officer=acting_officer(),
                electorate=electorate,
                details=batch.details,
            )
            answer = await call.run(
                self._routes.officers("registrar"),
                lambda channel: RollServiceStub(channel).PutRollBatch,
                request,
                mutates=True,
                hedge_delay_s=ATTEMPT_TIMEOUT_S / 2,
            )
            outcome = parse_outcome(PutRollBatchOutcome, answer.outcome, call.request_id)
            if outcome == PutRollBatchOutcome.DONE:
                head.seq, head.before = head.seq + 1, digest(message)
            if outcome != PutRollBatchOutcome.SEQ_TAKEN:
                return answer
            head.CopyFrom(await self.get_roll_head(electorate=electorate))
        raise NotDone(
            "another registrar keeps changing the roll; try again when they have finished"
        )

    async def put_voter_details(self, details: Iterable[VoterDetails]) -> None:
        """Store voters' display names and the lookup keys of their codes (registrar).

        It works while the roll is frozen, and is safe to repeat. `get_roll_head` says whether the
        cluster `takes_details`.
        """
        left = iter(details)
        while batch := list(islice(left, MAX_BATCH_CHANGES)):
            await self._new_call(attempt_timeout_s=ATTEMPT_TIMEOUT_S).run(
                self._routes.officers("registrar"),
                lambda channel: RollServiceStub(channel).PutVoterDetails,
                roll_pb2.PutVoterDetailsRequest(voters=batch),
                mutates=True,
                hedge_delay_s=ATTEMPT_TIMEOUT_S / 2,
            )

    async def get_roll_log(self, *, after: int = 0, electorate: bytes = b"") -> Sequence[bytes]:
        """Return the log of the signed roll or an `electorate`, from row `after` (any officer)."""
        rows = list[bytes]()
        while True:
            answer = await self._new_call(attempt_timeout_s=ATTEMPT_TIMEOUT_S).run(
                self._routes.officers("registrar", "operator"),
                lambda channel: RollServiceStub(channel).ListRollLog,
                roll_pb2.ListRollLogRequest(after=after, electorate=electorate),
                mutates=False,
            )
            rows += answer.rows
            if not answer.next_after:
                return rows
            after = answer.next_after

    # ------------------------------------------------------------------ voters

    async def voter_by_code(self, voter: str = "", code: str = "") -> VoterKey:
        """Derive a voter's keys from their code: `voter_by_code(code=...)`.

        `voter` is needed only if the cluster cannot find the code, as with letters from before
        version 0.3. If given, it must resemble the voter's name; a login finds the roll's spelling.
        Raises ValueError for a malformed code, without quoting it, and Unauthenticated for an
        unknown code without a name.
        """
        name = normalize_name(validation.text(voter, "voter"))
        typed = read_code(validation.text(code, "code"))  # fail before any request is sent
        found = await look_up_code(
            self._new_call(), self._routes.clients(), name, derive_lookup(typed)
        )
        return await self._derive_keys(name, typed, found)

    async def _derive_keys(
        self, name: str, typed: str, found: auth_pb2.GetChallengeResponse
    ) -> VoterKey:
        """Return the keys of a code, given the answer to its lookup."""
        if found.voter_name:
            key = VoterKey.from_code(found.voter_name, typed, found.cluster)
            return replace(key, display_name=found.display_name, electorate=found.electorate)
        if not name:
            raise Unauthenticated(
                "this code was not found: it may have been replaced, or be from an older letter, "
                "which also needs the name that is printed on it"
            )
        head = await self.get_roll_head()
        names = code_spellings(name)
        for each in names if len(names) > 1 else ():
            key = VoterKey.from_code(each, typed, head.cluster)
            with suppress(Unauthenticated):
                await self._tokens.request_new(self._new_call(), key)
                return key
        return VoterKey.from_code(spellings(name)[-1], typed, head.cluster)

    async def get_my_entry(self, *, by: Credential, election: str = "") -> GetMyEntryResponse:
        """Return the voter's own entry: group, weight, number and keys.

        It is the one in the electorate of the `election`, if that has one, or else on the roll.
        """
        call = self._new_call()
        token = by if isinstance(by, bytes) else await self._tokens.get(call, by)
        return await call.run(
            self._routes.clients(),
            lambda channel: AuthServiceStub(channel).GetMyEntry,
            auth_pb2.GetMyEntryRequest(token=token, election=election),
            mutates=False,
        )

    async def replace_my_keys(self, *, by: VoterKey, new: VoterKey) -> ReplaceMyKeysOutcome:
        """Replace a voter's keys on the signed roll, which invalidates their tokens.

        `by` holds the current keys and `new` their replacements. Both need a ballot key.
        """
        if by.ballot_key is None or new.ballot_key is None:
            raise ValueError("both by and new need a ballot key")
        try:
            entry = await self.get_my_entry(by=by)
        except Unauthenticated:  # an earlier attempt may have replaced the keys
            entry = await self.get_my_entry(by=new)
        if (entry.login_key, entry.ballot_key) == new.public_pair:
            return ReplaceMyKeysOutcome.REPLACED
        keys = NewKeys(entry.number, entry.key_pairs + 1, *new.public_pair)
        message = keys.message(entry.cluster)
        call = self._new_call()
        answer = await call.run(
            self._routes.clients(),
            lambda channel: AuthServiceStub(channel).ReplaceMyKeys,
            auth_pb2.ReplaceMyKeysRequest(
                **keys._asdict(),
                signatures=[
                    signer.sign(message) for signer in (by.ballot_key, new.key, new.ballot_key)
                ],
            ),
            mutates=True,
        )
        return parse_outcome(ReplaceMyKeysOutcome, answer.outcome, call.request_id)


def _split_into_batches(
    changes: Iterator[tuple[RollChange, VoterDetails | None]],
) -> Iterator[_Batch]:
    """Yield batches that each get one signature."""
    batch = _Batch([], [], [])
    size = 0
    in_batch = set[str | int]()
    for change, details in changes:
        act = change.act.write()
        length = len(act) + len(change.name.encode()) + 8 + (details.ByteSize() if details else 0)
        voter_ids: set[str | int] = {change.name, change.act.number}
        full = len(batch.acts) == MAX_BATCH_CHANGES or size + length > MAX_BATCH_BYTES
        if batch.acts and (full or voter_ids & in_batch):  # one change per voter in a batch
            yield batch
            batch = _Batch([], [], [])
            size = 0
            in_batch = set[str | int]()
        in_batch |= voter_ids
        batch.changes.append(change)
        batch.acts.append(act)
        batch.details.extend([details] if details else [])
        size += length
    if batch.acts:
        yield batch
