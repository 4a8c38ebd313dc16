"""Officers' calls: signed actions, drafts of elections, and voter registration.

An action is an officer's command with a name and JSON fields, such as `publish` with
`{"name": "dues"}`. It is signed on this machine, and the nodes keep it in the audit log. The gRPC
API calls an action an act, and its fields the object. The action's id makes a repeat harmless. An
attachment is a document that is sent with the action, whose fields name it by its hash.
"""

import secrets
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from hashlib import sha256
from typing import Protocol, TypeVar

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from quorate_client import validation
from quorate_client.acting import acting_officer
from quorate_client.api.base import A, Listing, O
from quorate_client.api.status import StatusApi
from quorate_client.errors import NotDone, NotFound, Unknown, Unsupported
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
from quorate_client.validation import MAX_PAGE_SIZE
from quorate_common.data_format import NEEDS_FORMAT_10, DataFormat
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
    """A request that the registrar's TLS certificate authorises, without a signature."""

    request_id: bytes


D = TypeVar("D", bound=_RegistrarRequest)


class AdminApi(StatusApi):
    """Signed actions, and calls that an officer's TLS certificate authorises without a signature.

    After Unknown, repeat an action with the same `act_id`.
    """

    # ------------------------------------------------------------------ signed actions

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
        action_id = act_id or secrets.token_bytes(ID_BYTES)
        call = self._new_call(action_id, repeated=act_id is not None)
        return await self._submit(call, what, act_object, attachment, read_token)

    async def _submit(
        self,
        call: Call,
        action_name: str,
        fields: Mapping[str, object],
        attachment: bytes = b"",
        read_token: bytes = b"",
    ) -> ActionResult:
        """Sign an action and send it. The call's request id is the action's id."""
        request = office_pb2.ActRequest(
            id=call.request_id,
            what=validation.text(action_name, "what"),
            object=validation.json(fields, "act_object"),
            attachment=attachment,
            officer=acting_officer(),
            read_token=read_token,
        )
        if not self._profile.lab:  # a lab has no officers' keys
            cluster_id = await self._signing_cluster_id(call)
            message = action_message(
                cluster_id, request.id, request.what, request.object, request.officer
            )
            key = await self._choose_signing_key(fields)
            request.signature = key.sign(message)

        response = await call.run(
            self._routes.officers("registrar"),
            lambda channel: OfficeServiceStub(channel).Act,
            request,
            mutates=True,
        )
        outcome = parse_outcome(ActionOutcome, response.outcome, call.request_id)
        warnings = _read_warnings(response)
        reason = CLUSTER_CLOCK_AHEAD if response.cluster_clock_ahead else response.refused_because
        return ActionResult(outcome, response.annulled_because, warnings, reason)

    async def _check_format_10(self) -> None:
        """Raise Unsupported if the cluster has not enabled data format 10."""
        try:
            status = await self.cluster_status()
        except NotDone:
            return  # the node's own refusal stands
        if all(node.format < DataFormat.V10 for node in status.nodes):
            raise Unsupported(NEEDS_FORMAT_10)

    async def _choose_signing_key(self, fields: Mapping[str, object]) -> OfficerKey:
        """Return the registrar's key, or the former one that a restored sealed election needs."""
        current_key = load_officer_key(self._profile, "registrar")
        is_on_sealed_election = "election" in fields  # an action on a plain one has "name"
        if not self._profile.former_cas or not is_on_sealed_election:
            return current_key

        # The cluster has had another CA, so it may have been restored. A sealed election from
        # before a restore may need the former registrar's key.
        try:
            election = await self._new_call().run(
                self._routes.officers("registrar"),
                lambda channel: RecordServiceStub(channel).GetSealedElection,
                record_pb2.GetSealedElectionRequest(election=from_base64(fields["election"])),
                mutates=False,
            )
        except (NotFound, ValueError):  # the action's outcome will report it
            return current_key

        if not election.restored.registrar_key:
            return current_key
        return load_former_key(self._profile, election.restored.registrar_key) or current_key

    async def _act_on_election(
        self,
        action_name: str,
        election: str,
        fields: Mapping[str, object],
        action_id: bytes | None,
    ) -> ActionResult:
        """Submit an action that names a plain election by its name, or a sealed one by its hash.

        The groups for decisions, electorates and paper use this. `election` is always a name, so
        the election is looked up first.
        """
        target = {"name": election}
        try:
            response = await self._get_election(election, as_officer=True)
            if election_hash := response.election.sealed:
                target = {"election": to_base64(election_hash)}
        except NotFound:
            # Let the action's outcome report it. The action now names the election as a plain one,
            # so it must not have `key`, the ballot key that a paper mark has in a sealed election.
            fields = {name: value for name, value in fields.items() if name != "key"}
        except NotDone as error:
            # With the caller's own id this may be a repeat, whose first attempt may have succeeded.
            if action_id is None:
                raise
            message = f"{error}; an earlier attempt may have been applied"
            raise Unknown(message, action_id) from error

        return await self.submit_action(action_name, {**target, **fields}, act_id=action_id)

    async def put_draft(
        self,
        name: str,
        definition: Definition,
        *,
        replaces: bytes = b"",
        act_id: bytes | None = None,
        answers_checked: bool = False,
    ) -> ActionResult:
        """Save the draft of an election. Only officers see drafts.

        To replace a draft, pass its `definition_hash` as `replaces`. Raises LocalError if the
        words for yes, no and abstain are in the wrong order. Words of unknown meaning count by
        their position, and get a warning unless you pass `answers_checked`.
        """
        validation.answer_order(definition.questions)
        encoded = to_json(definition.as_json())
        validation.ballot_size(encoded)
        fields = {
            "definition": to_base64(sha256(encoded).digest()),
            "name": validation.text(name, "name"),
            "replaces": to_base64(replaces),
        }
        result = await self.submit_action("draft", fields, attachment=encoded, act_id=act_id)
        unsure = () if answers_checked else validation.answer_warnings(definition.questions)
        return replace(result, warnings=(*result.warnings, *unsure)) if unsure else result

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
        """Announce the draft `name` as an election, if its definition is still `definition`.

        `definition` may also be the definition's hash. If the definition has an `electorate`, write
        that first with `change_electorate`, and pass its id and head.
        """
        if isinstance(definition, Definition):
            definition_hash = hash_definition(definition)
        else:
            definition_hash = definition
        await self._check_older_draft(name, definition_hash)

        fields: dict[str, object] = {"definition": to_base64(definition_hash), "name": name}
        if electorate is not None:
            electorate_id, head = electorate
            fields["electorate"] = {
                "count": head.count,
                "id": to_base64(electorate_id),
                "root": to_base64(head.root),
            }
        read_token = secrets.token_bytes(READ_TOKEN_BYTES)  # ignored if the election is public
        return await self.submit_action("announce", fields, act_id=act_id, read_token=read_token)

    async def _check_older_draft(self, name: str, definition_hash: bytes) -> None:
        """Raise LocalError if the draft has the words for yes, no and abstain in the wrong order.

        `put_draft` refuses such a draft, but an older release may have saved one.
        """
        try:
            draft = await self.get_draft(name)
            definition = Definition.from_json(from_json(draft.definition))
        except (NotFound, DefinitionError):
            return  # the announcement's outcome will report it
        if draft.definition_hash == definition_hash:
            validation.answer_order(definition.questions)

    async def extend_as_officer(
        self, name: str, *, end_time: datetime, act_id: bytes | None = None
    ) -> ActionResult:
        """Postpone the end of any election. Its creator can use `extend_election` instead."""
        ends_us = validation.timestamp(end_time, "end_time").ToMicroseconds()
        return await self.submit_action("extend", {"ends": ends_us, "name": name}, act_id=act_id)

    async def publish_results(self, name: str, *, act_id: bytes | None = None) -> ActionResult:
        """Publish the results of an election whose definition leaves that to officers.

        It also publishes an election that is `held` after a restore. Everybody without a ballot
        then counts as a lacking ballot; see `get_undecided`.
        """
        return await self.submit_action("publish", {"name": name}, act_id=act_id)

    async def reopen_election(
        self, name: str, *, end_time: datetime, act_id: bytes | None = None
    ) -> ActionResult:
        """Let an election that is `held` after a restore take ballots again, until `end_time`.

        This sends no mail, unlike the desk and `quorate election reopen`. Tell the members.
        """
        ends_us = validation.timestamp(end_time, "end_time").ToMicroseconds()
        return await self.submit_action("reopen", {"ends": ends_us, "name": name}, act_id=act_id)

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
        response = await self._query(
            lambda channel: OfficeServiceStub(channel).GetDraft,
            office_pb2.GetDraftRequest(name=validation.text(name, "name")),
            as_officer=True,
        )
        return response.draft

    def list_drafts(self, *, page_size: int = 100) -> Listing[Draft]:
        """Return the drafts in name order, without their definitions (any officer)."""
        page_size = validation.page_size(page_size)

        async def fetch(page_token: str) -> tuple[Sequence[Draft], str]:
            page = await self._query(
                lambda channel: OfficeServiceStub(channel).ListDrafts,
                office_pb2.ListDraftsRequest(page_size=page_size, page_token=page_token),
                as_officer=True,
            )
            return page.drafts, page.next_page_token

        return Listing(fetch)

    def list_actions(self, *, page_size: int = 100) -> Listing[AuditLogRow]:
        """Return the unverified rows of the audit log, oldest first (any officer)."""
        page_size = validation.page_size(page_size)

        async def fetch(page_token: str) -> tuple[Sequence[AuditLogRow], str]:
            page = await self._query(
                lambda channel: OfficeServiceStub(channel).ListActions,
                office_pb2.ListActionsRequest(page_size=page_size, page_token=page_token),
                as_officer=True,
            )
            certificates = {
                signer_of(certificate): certificate for certificate in page.certificates
            }
            rows = [AuditLogRow(row, certificates.get(row_signer(row), b"")) for row in page.rows]
            return rows, page.next_page_token

        return Listing(fetch)

    # ------------------------------------------------------------------ calls without a signature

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
        outcome, response = await self._send_as_registrar(
            self._new_call(request_id),
            lambda channel: ElectionServiceStub(channel).WithdrawElection,
            election_pb2.WithdrawElectionRequest(
                name=validation.text(name, "name"), reason=validation.text(reason, "reason")
            ),
            WithdrawElectionOutcome,
        )
        return Withdrawal(outcome, response.annulled_because)

    async def get_creators(self) -> Sequence[str] | None:
        """Return the groups that may create elections. None means every voter, `()` none."""
        response = await self._query(
            lambda channel: ElectionServiceStub(channel).GetCreators,
            election_pb2.GetCreatorsRequest(),
        )
        is_restricted = bool(response.groups) or response.officers_alone
        return tuple(response.groups) if is_restricted else None

    async def set_creators(
        self, groups: Sequence[str] | None, *, request_id: bytes | None = None
    ) -> SetCreatorsOutcome:
        """Set the groups that may create elections, without a signature (registrar).

        `set_creator_groups` does the same as a signed action.
        """
        request = election_pb2.SetCreatorsRequest()
        if groups is not None:
            request.officers_alone = not groups
            request.groups.extend(validation.texts(groups, "groups"))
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
        *other_spellings, last_spelling = spellings(validation.text(name, "name"))
        for spelling in other_spellings:
            with suppress(NotFound):
                return await self._get_voter(spelling)
        return await self._get_voter(last_spelling)

    async def _get_voter(self, name: str) -> Voter:
        response = await self._query(
            lambda channel: RollServiceStub(channel).GetVoter,
            roll_pb2.GetVoterRequest(name=name),
            as_officer=True,
        )
        return response.voter

    def list_voters(
        self, *, page_size: int = 100, numbers: Iterable[int] | None = None
    ) -> Listing[Voter]:
        """Return every voter on the roll, in name order (any officer).

        With `numbers`, at most 1,000, return only the voters who have one of these.
        """
        page_size = validation.page_size(page_size)
        wanted_numbers = None if numbers is None else set(numbers)

        async def fetch(page_token: str) -> tuple[Sequence[Voter], str]:
            if wanted_numbers == set():  # a node would take no numbers to mean all voters
                return (), ""
            page = await self._query(
                lambda channel: RollServiceStub(channel).ListVoters,
                roll_pb2.ListVotersRequest(
                    page_size=page_size, page_token=page_token, numbers=wanted_numbers
                ),
                as_officer=True,
            )
            return page.voters, page.next_page_token

        return Listing(fetch)

    async def who_has_voted(
        self, election: str, *, numbers: Iterable[int] = ()
    ) -> frozenset[str] | None:
        """Return the login ids of the voters who have voted in an election (registrar).

        Returns None if the election is deleted, unknown, or sealed without `officers_see_voters`.
        With `numbers`, at most 1,000, only the voters who have one of these are considered.
        """
        request = roll_pb2.ListVotersRequest(
            page_size=MAX_PAGE_SIZE, voted_in=validation.text(election, "election"), numbers=numbers
        )
        return await self._list_login_ids(request)

    async def who_is_excluded(
        self, election: str, *, numbers: Iterable[int] = ()
    ) -> frozenset[str]:
        """Return the login ids that an election refuses despite their group (registrar, operator).

        These voters are not in its electorate, or were not on the signed roll when that was frozen
        for it. The set is empty for other elections, and after the end. `numbers` is as in
        `who_has_voted`.
        """
        request = roll_pb2.ListVotersRequest(
            page_size=MAX_PAGE_SIZE,
            excluded_from=validation.text(election, "election"),
            numbers=numbers,
        )
        return await self._list_login_ids(request) or frozenset()

    async def _list_login_ids(self, request: roll_pb2.ListVotersRequest) -> frozenset[str] | None:
        """Return the login ids on all pages, or None if a node did not apply the filter.

        The filter is the request's `voted_in` or `excluded_from`. A page confirms it with
        `only_voted` or `only_excluded`.
        """
        login_ids: set[str] = set()
        while True:
            page = await self._query(
                lambda channel: RollServiceStub(channel).ListVoters, request, as_officer=True
            )
            if not page.only_voted and not page.only_excluded:
                return None
            login_ids.update(voter.name for voter in page.voters)
            if not page.next_page_token:
                return frozenset(login_ids)
            request.page_token = page.next_page_token

    # ------------------------------------------------------------------ helpers

    async def _send_as_registrar(
        self, call: Call, method: Method[D, A], request: D, outcome_type: type[O]
    ) -> tuple[O, A]:
        """Send a registrar's request. Return outcome and response."""
        request.request_id = call.request_id
        # The request of `set_attendance` names no officer, as it leaves no row in the audit log.
        if hasattr(request, "officer"):
            request.officer = acting_officer()
        response = await call.run(self._routes.officers("registrar"), method, request, mutates=True)
        return parse_outcome(outcome_type, response.outcome, call.request_id), response


def hash_definition(definition: Definition) -> bytes:
    """Return the hash by which actions name a draft's definition."""
    return sha256(to_json(definition.as_json())).digest()


def _read_warnings(response: office_pb2.ActResponse) -> tuple[str, ...]:
    """Return an action's warnings, each a `Message` with its code."""
    coded_warnings = zip(response.warnings, response.warning_codes, strict=True)
    return tuple(Message(text, detail.code, **detail.params) for text, detail in coded_warnings)
