"""Officers' calls: signed actions on elections, and voter registration."""

import secrets
from collections.abc import AsyncGenerator, Iterable, Mapping, Sequence
from contextlib import asynccontextmanager, suppress
from datetime import datetime
from hashlib import sha256
from typing import Protocol, TypeVar

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from quorate_client import validation
from quorate_client.acting import acting_officer
from quorate_client.api.base import A, Listing, O
from quorate_client.api.status import StatusApi
from quorate_client.errors import InvalidRequest, NotDone, NotFound
from quorate_client.keys import OfficerKey, load_former_key, load_officer_key
from quorate_client.models import (
    ActionOutcome,
    ActionResult,
    AuditLogRow,
    RegisterVoterOutcome,
    SetCreatorsOutcome,
    UnregisterVoterOutcome,
    Withdrawal,
    WithdrawElectionOutcome,
    parse_outcome,
)
from quorate_client.transport.call import Call, Method
from quorate_common.data_format import DataFormat, upgrade_advice
from quorate_common.messages import Message
from quorate_counting.definition import Definition, DefinitionError
from quorate_proto.clock_advice import CLUSTER_CLOCK_AHEAD
from quorate_proto.signing.actions import ID_BYTES, action_message, row_signer
from quorate_proto.signing.confusables import spellings
from quorate_proto.signing.electorate import READ_TOKEN_BYTES
from quorate_proto.signing.encoding import from_base64, from_json, to_base64, to_json
from quorate_proto.signing.roll import signer_of
from quorate_proto.v1 import election_pb2, office_pb2, record_pb2, roll_pb2
from quorate_proto.v1.election_pb2_grpc import ElectionServiceStub
from quorate_proto.v1.office_pb2 import Draft
from quorate_proto.v1.office_pb2_grpc import OfficeServiceStub
from quorate_proto.v1.record_pb2_grpc import RecordServiceStub
from quorate_proto.v1.roll_pb2 import Voter
from quorate_proto.v1.roll_pb2_grpc import RollServiceStub
from quorate_record.formats.signed_messages import Head


class _RegistrarRequest(Protocol):
    """A registrar's request."""

    request_id: bytes


D = TypeVar("D", bound=_RegistrarRequest)


class AdminApi(StatusApi):
    """Signed actions, and calls that an officer's TLS certificate authorises without a signature.

    After Unknown, repeat an action with the same `act_id`.
    """

    async def submit_action(
        self,
        what: str,
        act_object: Mapping[str, object],
        *,
        attachment: bytes = b"",
        act_id: bytes | None = None,
        read_token: bytes = b"",
    ) -> ActionResult:
        """Sign an action on this machine and submit it (registrar).

        The table in `quorate/v1/office.proto` lists each action's name (`what`) and fields
        (`act_object`). Methods such as `close_election` build them for you.
        """
        call = self._new_call(act_id or secrets.token_bytes(ID_BYTES), repeated=act_id is not None)
        return await self._submit(call, what, act_object, attachment, read_token)

    async def _submit(
        self,
        call: Call,
        what: str,
        act_object: Mapping[str, object],
        attachment: bytes = b"",
        read_token: bytes = b"",
    ) -> ActionResult:
        request = office_pb2.ActRequest(
            id=call.request_id,
            what=validation.text(what, "what"),
            object=validation.json(act_object, "act_object"),
            attachment=attachment,
            officer=acting_officer(),
            read_token=read_token,
        )
        if not self._profile.lab:
            cluster = await self._signing_cluster_id(call)
            message = action_message(
                cluster, request.id, request.what, request.object, request.officer
            )
            request.signature = (await self._signing_key(act_object)).sign(message)
        answer = await call.run(
            self._routes.officers("registrar"),
            lambda channel: OfficeServiceStub(channel).Act,
            request,
            mutates=True,
        )
        outcome = parse_outcome(ActionOutcome, answer.outcome, call.request_id)
        warnings = _warnings_of(answer)
        reason = CLUSTER_CLOCK_AHEAD if answer.cluster_clock_ahead else answer.refused_because
        return ActionResult(outcome, answer.annulled_because, warnings, reason)

    async def _signing_key(self, fields: Mapping[str, object]) -> OfficerKey:
        """Return the registrar's key, or the former one that a restored election needs."""
        own = load_officer_key(self._profile, "registrar")
        if not self._profile.former_cas or "election" not in fields:
            return own
        try:
            found = await self._new_call().run(
                self._routes.officers("registrar"),
                lambda channel: RecordServiceStub(channel).GetSealedElection,
                record_pb2.GetSealedElectionRequest(election=from_base64(fields["election"])),
                mutates=False,
            )
        except (NotFound, ValueError):  # the action's outcome reports it
            return own
        needed = found.restored.registrar_key
        return (load_former_key(self._profile, needed) if needed else None) or own

    async def put_draft(
        self,
        name: str,
        definition: Definition,
        *,
        replaces: bytes = b"",
        act_id: bytes | None = None,
    ) -> ActionResult:
        """Save the draft of an election. Only officers see drafts.

        To replace a draft, pass its `definition_hash` as `replaces`. Raises LocalError if the
        words for yes, no and abstain are in the wrong order.
        """
        validation.answer_order(definition.questions)
        encoded = to_json(definition.as_json())
        fields = {
            "definition": to_base64(sha256(encoded).digest()),
            "name": validation.text(name, "name"),
            "replaces": to_base64(replaces),
        }
        if definition.has_electorate(sealed=True):  # an older node would call it invalid
            await self._check_format(DataFormat.V6)
        async with self._needing_format_5(needs=definition.version > 1):
            return await self.submit_action("draft", fields, attachment=encoded, act_id=act_id)

    async def drop_draft(
        self, name: str, *, replaces: bytes, act_id: bytes | None = None
    ) -> ActionResult:
        """Delete the draft whose `definition_hash` is `replaces`."""
        fields = {"definition": "", "name": name, "replaces": to_base64(replaces)}
        return await self.submit_action("draft", fields, act_id=act_id)

    async def announce_election(
        self,
        name: str,
        definition: Definition | bytes,
        *,
        act_id: bytes | None = None,
        electorate: tuple[bytes, Head] | None = None,
    ) -> ActionResult:
        """Announce a draft as an election, if it has this definition or definition hash.

        If the definition has an `electorate`, write that first, and give its id and head.
        """
        if isinstance(definition, Definition):
            definition = sha256(to_json(definition.as_json())).digest()
        await self._check_older_draft(name, definition)
        fields: dict[str, object] = {"definition": to_base64(definition), "name": name}
        if electorate is not None:
            electorate_id, head = electorate
            root = to_base64(head.root)
            fields["electorate"] = {
                "count": head.count,
                "id": to_base64(electorate_id),
                "root": root,
            }
        read_token = secrets.token_bytes(READ_TOKEN_BYTES)  # ignored if it is public
        return await self.submit_action("announce", fields, act_id=act_id, read_token=read_token)

    async def _check_older_draft(self, name: str, definition_hash: bytes) -> None:
        """Raise LocalError for a draft that an older release saved with misplaced answers."""
        try:
            draft = await self.get_draft(name)
            definition = Definition.from_json(from_json(draft.definition))
        except (NotFound, DefinitionError):
            return  # the cluster's outcome says what became of it
        if draft.definition_hash == definition_hash:
            validation.answer_order(definition.questions)

    async def extend_as_officer(
        self, name: str, *, end_time: datetime, act_id: bytes | None = None
    ) -> ActionResult:
        """Postpone the end of any election. Its creator can use `extend_election` instead."""
        ends = validation.timestamp(end_time, "end_time").ToMicroseconds()
        return await self.submit_action("extend", {"ends": ends, "name": name}, act_id=act_id)

    async def publish_results(self, name: str, *, act_id: bytes | None = None) -> ActionResult:
        """Publish the results of an election whose definition leaves that to officers."""
        return await self.submit_action("publish", {"name": name}, act_id=act_id)

    async def annul_election(
        self, name: str, *, reason: str, act_id: bytes | None = None
    ) -> ActionResult:
        """Annul an election. The outcome is DONE if nobody had voted, otherwise ANNULLED."""
        return await self.submit_action("annul", {"name": name, "reason": reason}, act_id=act_id)

    async def take_over_election(
        self, name: str, *, to: str = "", act_id: bytes | None = None
    ) -> ActionResult:
        """Transfer an election to the voter `to`, or to the officers if `to` is empty."""
        return await self.submit_action("take-over", {"name": name, "to": to}, act_id=act_id)

    async def set_creator_groups(
        self, groups: Sequence[str] | None, *, act_id: bytes | None = None
    ) -> ActionResult:
        """Set the groups that may create elections. None allows every voter, `[]` none."""
        if groups is None:
            return await self.submit_action("creators", {"everyone": True}, act_id=act_id)
        fields = {"groups": validation.texts(groups, "groups")}
        return await self.submit_action("creators", fields, act_id=act_id)

    async def get_draft(self, name: str) -> Draft:
        """Return a draft with its definition (any officer). Raises NotFound."""
        answer = await self._query(
            lambda channel: OfficeServiceStub(channel).GetDraft,
            office_pb2.GetDraftRequest(name=validation.text(name, "name")),
            as_officer=True,
        )
        return answer.draft

    def list_drafts(self, *, page_size: int = 100) -> Listing[Draft]:
        """Return the drafts in name order, without their definitions (any officer)."""
        size = validation.page_size(page_size)

        async def fetch(token: str) -> tuple[Sequence[Draft], str]:
            page = await self._query(
                lambda channel: OfficeServiceStub(channel).ListDrafts,
                office_pb2.ListDraftsRequest(page_size=size, page_token=token),
                as_officer=True,
            )
            return page.drafts, page.next_page_token

        return Listing(fetch)

    def list_actions(self, *, page_size: int = 100) -> Listing[AuditLogRow]:
        """Return the unverified rows of the audit log, oldest first (any officer)."""
        size = validation.page_size(page_size)

        async def fetch(token: str) -> tuple[Sequence[AuditLogRow], str]:
            page = await self._query(
                lambda channel: OfficeServiceStub(channel).ListActions,
                office_pb2.ListActionsRequest(page_size=size, page_token=token),
                as_officer=True,
            )
            known = {signer_of(certificate): certificate for certificate in page.certificates}
            rows = [AuditLogRow(row, known.get(row_signer(row), b"")) for row in page.rows]
            return rows, page.next_page_token

        return Listing(fetch)

    async def register_voter(  # noqa: PLR0913 - a voter has that many properties
        self,
        name: str,
        *,
        group: str,
        key: Ed25519PublicKey,
        same_key: bool = False,
        only_new: bool = False,
        request_id: bytes | None = None,
    ) -> RegisterVoterOutcome:
        """Add a voter to the roll, or replace a voter's group and key (registrar).

        Raises InvalidRequest if another voter has the key, unless `same_key` is set. With
        `only_new`, no voter is replaced.
        """
        request = roll_pb2.RegisterVoterRequest(
            name=validation.text(name, "name"),
            group=validation.text(group, "group"),
            public_key=validation.public_key(key, "key"),
            same_key=same_key,
            only_new=only_new,
        )
        outcome, _ = await self._send_as_registrar(
            self._new_call(request_id),
            lambda channel: RollServiceStub(channel).RegisterVoter,
            request,
            RegisterVoterOutcome,
        )
        return outcome

    async def unregister_voter(
        self, name: str, *, request_id: bytes | None = None
    ) -> UnregisterVoterOutcome:
        """Remove a voter from the roll, which invalidates their tokens (registrar)."""
        outcome, _ = await self._send_as_registrar(
            self._new_call(request_id),
            lambda channel: RollServiceStub(channel).UnregisterVoter,
            roll_pb2.UnregisterVoterRequest(name=validation.text(name, "name")),
            UnregisterVoterOutcome,
        )
        return outcome

    async def withdraw_election(
        self, name: str, *, reason: str, request_id: bytes | None = None
    ) -> Withdrawal:
        """Remove an election, or annul it if anyone has voted in it (registrar)."""
        outcome, answer = await self._send_as_registrar(
            self._new_call(request_id),
            lambda channel: ElectionServiceStub(channel).WithdrawElection,
            election_pb2.WithdrawElectionRequest(
                name=validation.text(name, "name"), reason=validation.text(reason, "reason")
            ),
            WithdrawElectionOutcome,
        )
        return Withdrawal(outcome, answer.annulled_because)

    async def get_creators(self) -> Sequence[str] | None:
        """Return the groups that may create elections. None means every voter, `()` none."""
        answer = await self._query(
            lambda channel: ElectionServiceStub(channel).GetCreators,
            election_pb2.GetCreatorsRequest(),
        )
        return tuple(answer.groups) if answer.groups or answer.officers_alone else None

    async def set_creators(
        self, groups: Sequence[str] | None, *, request_id: bytes | None = None
    ) -> SetCreatorsOutcome:
        """Set the groups that may create elections, without a signature (registrar).

        `set_creator_groups` does the same as a signed action.
        """
        request = election_pb2.SetCreatorsRequest(officers_alone=groups is not None and not groups)
        request.groups.extend([] if groups is None else validation.texts(groups, "groups"))
        outcome, _ = await self._send_as_registrar(
            self._new_call(request_id),
            lambda channel: ElectionServiceStub(channel).SetCreators,
            request,
            SetCreatorsOutcome,
        )
        return outcome

    async def get_voter(self, name: str) -> Voter:
        """Return a voter on the roll (any officer). Raises NotFound.

        The roll may spell the name with fewer spaces than `name` has.
        """
        *others, last = spellings(validation.text(name, "name"))
        for each in others:
            with suppress(NotFound):
                return await self._get_voter(each)
        return await self._get_voter(last)

    async def _get_voter(self, name: str) -> Voter:
        answer = await self._query(
            lambda channel: RollServiceStub(channel).GetVoter,
            roll_pb2.GetVoterRequest(name=name),
            as_officer=True,
        )
        return answer.voter

    def list_voters(
        self, *, page_size: int = 100, numbers: Iterable[int] | None = None
    ) -> Listing[Voter]:
        """Return every voter on the roll, in name order (any officer).

        With `numbers`, at most 1,000, return only the voters who have one of these.
        """
        size = validation.page_size(page_size)
        wanted = None if numbers is None else set(numbers)

        async def fetch(token: str) -> tuple[Sequence[Voter], str]:
            if wanted == set():
                return (), ""
            page = await self._query(
                lambda channel: RollServiceStub(channel).ListVoters,
                roll_pb2.ListVotersRequest(page_size=size, page_token=token, numbers=wanted),
                as_officer=True,
            )
            return _among(page.voters, wanted), page.next_page_token

        return Listing(fetch)

    async def who_has_voted(
        self, election: str, *, numbers: Iterable[int] = ()
    ) -> frozenset[str] | None:
        """Return the login ids of the voters who have voted in an election (registrar).

        Returns None if it is deleted, unknown, or sealed without `officers_see_voters`, or if a
        node is too old to tell.
        With `numbers`, at most 1,000, only the voters who have one of these are considered.
        """
        request = roll_pb2.ListVotersRequest(
            page_size=1000, voted_in=validation.text(election, "election"), numbers=numbers
        )
        return await self._filtered_voters(request)

    async def who_is_excluded(
        self, election: str, *, numbers: Iterable[int] = ()
    ) -> frozenset[str]:
        """Return the login ids that an election refuses despite their group (registrar, operator).

        They are not in its electorate, or were not on the signed roll when it froze that. The set
        is empty for other elections, after the end, and if a node is too old to tell. `numbers` is
        as in `who_has_voted`.
        """
        request = roll_pb2.ListVotersRequest(
            page_size=1000, excluded_from=validation.text(election, "election"), numbers=numbers
        )
        return await self._filtered_voters(request) or frozenset()

    async def _filtered_voters(self, request: roll_pb2.ListVotersRequest) -> frozenset[str] | None:
        """Return the login ids on all pages, or None if a node did not apply the filter."""
        names: set[str] = set()
        while True:
            page = await self._query(
                lambda channel: RollServiceStub(channel).ListVoters, request, as_officer=True
            )
            if not (page.only_voted or page.only_excluded):
                return None
            names.update(voter.name for voter in _among(page.voters, set(request.numbers)))
            if not page.next_page_token:
                return frozenset(names)
            request.page_token = page.next_page_token

    @asynccontextmanager
    async def _needing_format_5(self, *, needs: bool = True) -> AsyncGenerator[None]:
        """Name the real cause if an older node calls a newer action invalid."""
        try:
            yield
        except InvalidRequest:
            if needs:
                await self._check_format(DataFormat.V5)
            raise

    async def _check_format(self, needed: DataFormat) -> None:
        """Raise NotDone if the cluster still writes an older data format."""
        try:
            nodes = (await self.cluster_status()).nodes
        except NotDone:
            return  # the node's own refusal stands
        if all(node.format < needed for node in nodes):
            raise NotDone(upgrade_advice(needed))

    async def _send_as_registrar(
        self, call: Call, method: Method[D, A], request: D, kind: type[O]
    ) -> tuple[O, A]:
        """Send a registrar's request. Return outcome and response."""
        request.request_id = call.request_id
        if hasattr(request, "officer"):  # a check-in leaves no row in the audit log
            request.officer = acting_officer()
        answer = await call.run(self._routes.officers("registrar"), method, request, mutates=True)
        return parse_outcome(kind, answer.outcome, call.request_id), answer

    # Names of earlier releases.
    act = submit_action
    let_create = set_creator_groups
    move_end = extend_as_officer


def _warnings_of(answer: office_pb2.ActResponse) -> tuple[str, ...]:
    """Return an action's warnings, each a `Message` with its code unless the node is too old."""
    if len(answer.warning_codes) != len(answer.warnings):
        return tuple(answer.warnings)
    coded = zip(answer.warnings, answer.warning_codes, strict=True)
    return tuple(Message(text, detail.code, **detail.params) for text, detail in coded)


def _among(voters: Sequence[Voter], numbers: set[int] | None) -> Sequence[Voter]:
    """Apply a request's `numbers`, which an older node ignores."""
    return [each for each in voters if each.number in numbers] if numbers else voters
