"""Officers' operations: signed actions, the roll, drafts and the audit log.

An action, such as announcing or annulling an election, arrives as the message `Act`. Its `what`
names the kind of action, and its `object` has the arguments as JSON. `parse_action` turns the two
into one of the classes of `quorate_record.action_types`. A larger document, such as a definition,
travels as the `attachment`, and the signed arguments have only its hash.

`services/admin.py` verifies the officer's signature before it calls `AdminApplication.act`.
"""

import functools
from collections.abc import Callable, Coroutine, Mapping, Sequence
from contextlib import suppress
from hashlib import sha256
from typing import Any, NamedTuple, ParamSpec, TypeVar, cast

from quorate_common.data_format import MIN_FORMAT, NEEDS_FORMAT_10, DataFormat
from quorate_common.messages import Message
from quorate_counting.decision import needs_meeting
from quorate_counting.definition import MAX_TITLE_BYTES, Definition, DefinitionError
from quorate_counting.pitfalls import find_pitfalls
from quorate_node.application import annulments, secrecy, validation
from quorate_node.application.clock_leaps import ClockChecks
from quorate_node.application.erasure import find_erased
from quorate_node.application.queries import ResultQueries, fit_page
from quorate_node.application.signed_roll import check_officer_name, enter_signer
from quorate_node.application.unlike_votes import UnlikeQueries
from quorate_node.application.validation import ConfusableChecker, NewVoter, find_warnings
from quorate_node.application.write_ins import WriteInReviews
from quorate_node.auth.officers import OfficerKey
from quorate_node.auth.tokens import Bearer
from quorate_node.cluster.node_clock import NodeClock
from quorate_node.errors import invalid_field
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.actions import action_message, row_signer
from quorate_proto.signing.encoding import MemberError, from_base64
from quorate_record.action_types import (
    Annul,
    CountPapers,
    Delete,
    DropElectorate,
    Erase,
    PutDraft,
    PutMeeting,
    PutVote,
    SealedAction,
    SetClockBack,
    Setting,
    ShowOfHands,
    parse_action,
)
from quorate_record.meetings import MeetingTerms, VoteDraft
from quorate_record.offline_votes import PaperStack
from quorate_replication import Elections, NotCommitted, Outcome, Replica
from quorate_replication.state import limits
from quorate_replication.state.ballot_box.contest import parse_definition
from quorate_replication.state.collections import Page, paginate
from quorate_replication.state.commands import hands, paper, restores
from quorate_replication.state.commands.officers import needs_newer_format
from quorate_replication.state.commands.restored import awaits_statement
from quorate_replication.state.commands.sealed import explain_refusal
from quorate_replication.state.election import Election, Restore
from quorate_replication.state.paper import Mark

# The most that a draft takes in a list: its name, its title, its hash and the framing.
DRAFT_BYTES = limits.MAX_NAME_BYTES + MAX_TITLE_BYTES + 50

P = ParamSpec("P")
T = TypeVar("T")


def reports_outcome(
    method: Callable[P, Coroutine[Any, Any, Outcome]],
) -> Callable[P, Coroutine[Any, Any, Outcome]]:
    """Wrap an application method so that its outcome goes to `on_outcome`, for the metrics."""

    @functools.wraps(method)
    async def wrapper(*args: P.args, **kwargs: P.kwargs) -> Outcome:
        outcome = await method(*args, **kwargs)
        cast("AdminApplication", args[0]).on_outcome(outcome)
        return outcome

    return wrapper


class AuditLogPage(NamedTuple):
    """A page of the audit log, the certificates it refers to, and the Merkle root of all rows."""

    rows: Sequence[bytes]
    certificates: Sequence[bytes]
    next_start: int
    """0 on the last page."""
    total: int
    root: bytes


class AdminApplication:
    """Carries out officers' requests.

    Methods raise Refusal and ClusterError. Their `signer` is the calling officer, or None in lab
    mode, and `officer` is the person for whom a shared certificate acts.
    """

    def __init__(self, replica: Replica, clock: NodeClock, results: ResultQueries) -> None:
        self.results = results
        self.write_ins = WriteInReviews(replica, results)
        self.unlike = UnlikeQueries(replica, self.write_ins)
        self.on_outcome: Callable[[Outcome], None] = lambda _: None
        """Receives the outcome of every write."""
        self._replica = replica
        self._clock = clock
        self.clock_checks = ClockChecks(replica, clock)
        self._confusables = ConfusableChecker(replica)

    # ------------------------------------------------------------------ signed actions

    @reports_outcome
    async def act(self, act: pb.Act, signer: OfficerKey | None, timeout_s: float) -> Outcome:
        """Check a signed action, and propose it.

        The state machine judges the action. The checks here are those that it cannot make, or whose
        refusal needs a better explanation than an outcome.
        """
        self._check_clock()
        check_officer_name(act.officer)
        if (draft := _read_draft_definition(act)) is not None:
            name, definition = draft
            await self._confusables.check_definition(name, definition, timeout_s)
        if self._replica.status.configuration.format < MIN_FORMAT:
            await self._replica.barrier(timeout_s)  # it returns once that format is enabled
        data_format = self._replica.status.configuration.format
        if await self._replica.read(lambda state: needs_newer_format(state, act, data_format)):
            raise NotCommitted(NEEDS_FORMAT_10)

        action = parse_action(act.what, act.object)
        if data_format < DataFormat.V10:
            await self._check_hold(action)
        await self._check_meeting_document(action, act.attachment, timeout_s)
        if isinstance(action, CountPapers):
            # Parsed only in order to refuse a malformed stack of paper ballots.
            _read_attachment(act.attachment, "stack", action.stack, PaperStack.read)
        rejection = await self._check_against_result(act.what, action, timeout_s)
        if rejection is not None:
            return rejection
        if isinstance(action, SetClockBack):
            await self.clock_checks.check_setting_back()
        kept_result = await self._result_to_keep(act.what, action, timeout_s)
        if isinstance(kept_result, Outcome):
            return kept_result
        if kept_result is not None:
            act.kept.CopyFrom(kept_result)

        act.by = await self._enter_signer(signer, timeout_s)
        return await self._replica.propose(pb.Command(act=act), timeout_s)

    async def _result_to_keep(
        self, what: str, action: object, timeout_s: float
    ) -> pb.KeptResult | Outcome | None:
        """Return the result for an action that discards ballots, or the action's rejection.

        The result cannot be counted again without the ballots, so the command carries it.
        """
        if isinstance(action, Delete):
            return await self.results.result_to_keep(action.name, timeout_s)
        if what == "annul":
            return await self._result_to_annul(action, timeout_s)
        return None

    async def _result_to_annul(self, action: object, timeout_s: float) -> pb.KeptResult:
        """Return what an annulment keeps of its election's result; often nothing."""

        def find_election(state: Elections) -> Election | None:
            if isinstance(action, Annul):
                return state.elections.get(action.name)
            if isinstance(action, SealedAction):
                with suppress(ValueError):  # the state machine rejects a malformed hash
                    return state.sealed(from_base64(action.fields.get("election")))
            return None

        return await annulments.result_to_keep(
            self._replica, self.results, find_election, timeout_s
        )

    async def _check_hold(self, action: object) -> None:
        """Refuse an action on a held election in a cluster whose format cannot store its effect."""
        now_us = self._clock.reading_us()
        if await self._replica.read(lambda state: restores.needs_format_10(state, action, now_us)):
            raise NotCommitted(NEEDS_FORMAT_10)

    async def _check_against_result(
        self, what: str, action: object, timeout_s: float
    ) -> Outcome | None:
        """Return the rejection of an action that depends on a result, which the state lacks."""
        if what == "casting-vote" and isinstance(action, SealedAction):
            return await self.results.check_sealed_tie(action.fields, timeout_s)
        return await self.write_ins.check_action(what, action, timeout_s)

    async def _check_meeting_document(
        self, action: object, attachment: bytes, timeout_s: float
    ) -> None:
        """Refuse a meeting's terms or a vote's draft that is invalid, or could be misread.

        The checker takes definitions, so the document's texts are put into a stand-in for one.
        """
        if isinstance(action, PutMeeting) and action.terms:
            terms = _read_attachment(attachment, "terms", action.terms, MeetingTerms.read)
            planned = Definition(terms.title, questions=(), groups=terms.groups, ends_us=0)
            await self._confusables.check_definition(action.name, planned, timeout_s)
        elif isinstance(action, PutVote) and action.draft:
            draft = _read_attachment(attachment, "draft", action.draft, VoteDraft.read)
            planned = Definition(draft.title, draft.questions, groups=(), ends_us=0)
            await self._confusables.check_definition(action.vote, planned, timeout_s)

    async def find_former_signer(self, act: pb.Act) -> OfficerKey | None:
        """Return the registrar from before a restore, if their key signed this action.

        A restored election's definition names the old cluster's CA, so its actions are still signed
        with the old key. Returns None unless the action is about such a sealed election.
        """
        try:
            action = parse_action(act.what, act.object)
            if not isinstance(action, SealedAction):
                return None
            election_hash = from_base64(action.fields.get("election"))
        except ValueError:
            return None

        def query(state: Elections) -> OfficerKey | None:
            election = state.sealed(election_hash)
            if election is None or election.box.restored is None:
                return None
            signers = state.signed.signers
            registrar_id = election.box.restored.registrar
            cluster = election.box.terms.cluster
            message = action_message(cluster, act.id, act.what, act.object, act.officer)
            if not signers.signed(registrar_id, "", message, act.signature):
                return None
            registrar = signers.get(registrar_id)
            return None if registrar is None else OfficerKey(*registrar)

        return await self._replica.read(query)

    async def explain_refusal(self, act: pb.Act) -> str:
        """Return the rule of sealed elections or electorates that an action violates."""
        return await self._replica.read(lambda state: explain_refusal(state, act, reading_us=0))

    async def explain_invalid_vote(self, act: pb.Act) -> str:
        """Return why a stack of papers, or a show of hands, does not fit its vote."""
        action = parse_action(act.what, act.object)
        if isinstance(action, CountPapers):
            return await self._replica.read(
                lambda state: paper.why_invalid(state, action, act.attachment)
            )
        if isinstance(action, ShowOfHands):
            return await self._replica.read(lambda state: hands.why_invalid(state, action))
        return ""

    async def action_warnings(self, act: pb.Act) -> list[Message]:
        """Return warnings about the definition, terms or draft in an action, if it has one."""
        action = parse_action(act.what, act.object)
        if isinstance(action, PutMeeting) and action.terms:
            terms = MeetingTerms.read(act.attachment)
            planned = Definition(terms.title, questions=(), groups=terms.groups, ends_us=0)
            return await self.definition_warnings(planned, weights=False)
        if isinstance(action, PutVote) and action.draft:
            return await self._vote_warnings(action.name, VoteDraft.read(act.attachment))
        draft = _read_draft_definition(act)
        if draft is None:
            return []
        _, definition = draft
        return await self.draft_warnings(definition)

    async def _vote_warnings(self, meeting_name: str, draft: VoteDraft) -> list[Message]:
        """Return warnings about the draft of a meeting's vote."""
        meeting = await self._replica.read(lambda state: state.meetings.get(meeting_name))
        if meeting is None or not draft.questions:
            return []
        definition = draft.definition(meeting.terms, ends_us=0)  # the end does not matter here
        warnings = await self.draft_warnings(definition, is_secret=draft.secret)
        warnings += await secrecy.vote_warnings(self._replica, meeting_name, draft)
        return warnings

    async def draft_warnings(
        self, definition: Definition, *, is_secret: bool = False
    ) -> list[Message]:
        """Return `definition_warnings`, and warnings about the draft's counting rules.

        With `is_secret` the weights are left to `secrecy.vote_warnings`.
        """
        voters_by_weight = await self._replica.read(
            lambda state: state.roll.groups.weights(definition.groups)
        )
        warnings = await self.definition_warnings(definition, weights=not is_secret)
        for pitfall in find_pitfalls(definition, voters_by_weight):
            warnings.append(Message(pitfall.text, pitfall.code, **pitfall.params))
        return warnings

    async def definition_warnings(self, definition: Definition, *, weights: bool) -> list[Message]:
        """Return warnings about a definition.

        `weights` adds the warning about voters' weights, which only officers may see.
        """

        def query(state: Elections) -> tuple[Sequence[str], Mapping[int, int]]:
            groups = state.roll.groups
            if weights and definition.uses_weights:
                return groups.names, groups.weights(definition.groups)
            return groups.names, {}

        group_names, voters_by_weight = await self._replica.read(query)
        return list(find_warnings(definition, group_names, voters_by_weight))

    async def planned_warnings(
        self, groups: Sequence[str], choices: Sequence[str], timeout_s: float
    ) -> list[Message]:
        """Return warnings about an election before it is created."""
        await self._replica.barrier(timeout_s)  # see the latest roll
        planned = Definition.of_one_choice("", choices, sorted(set(groups)), ends_us=0)
        warnings = await self.definition_warnings(planned, weights=False)
        # Clients ask their user to confirm any of these warnings. Scripts must remain able to
        # create an election with one choice without --yes.
        return [warning for warning in warnings if warning.code != "one-choice"]

    async def explain_annulment(self, act: pb.Act) -> str:
        """Return the reason for the annulment of the election that an action is about."""
        action = parse_action(act.what, act.object)
        if isinstance(action, Setting | Erase | DropElectorate):
            return ""  # these name no election
        election: Election | None
        if isinstance(action, SealedAction):
            election_hash = from_base64(action.fields.get("election"))
            election = await self._replica.read(lambda state: state.sealed(election_hash))
        else:
            election = await self._replica.read(lambda state: state.elections.get(action.name))
        return "" if election is None else election.annulled_because

    # ------------------------------------------------------------------ unsigned requests

    async def check_voter(self, voter: NewVoter, timeout_s: float) -> None:
        """Refuse a voter who could be confused with another."""
        await self._confusables.check_voter(voter, timeout_s)

    @reports_outcome
    async def register(  # noqa: PLR0913, PLR0917 - one for each field
        self,
        request_id: bytes,
        name: str,
        group: str,
        public_key: bytes,
        timeout_s: float,
        signer: OfficerKey | None = None,
        officer: str = "",
    ) -> Outcome:
        """Register a voter, or replace their key and group."""
        command = pb.RegisterVoter(
            request_id=request_id,
            name=validation.name(name),
            group=validation.name(group),
            public_key=validation.public_key(public_key),
        )
        return await self._propose_as(
            pb.Command(register_voter=command), signer, officer, timeout_s
        )

    @reports_outcome
    async def unregister(
        self,
        request_id: bytes,
        name: str,
        timeout_s: float,
        signer: OfficerKey | None = None,
        officer: str = "",
    ) -> Outcome:
        """Remove a voter from the roll."""
        # The command would write an erased name to the log again.
        if await find_erased(self._replica, [Bearer(name, key_version=0)], timeout_s):
            return Outcome.VOTER_NOT_FOUND
        command = pb.UnregisterVoter(request_id=request_id, name=validation.name(name))
        return await self._propose_as(
            pb.Command(unregister_voter=command), signer, officer, timeout_s
        )

    @reports_outcome
    async def withdraw(
        self,
        command: pb.WithdrawElection,
        signer: OfficerKey | None,
        timeout_s: float,
        officer: str = "",
    ) -> Outcome:
        """Withdraw or annul an election."""
        cleaned = pb.WithdrawElection(
            request_id=command.request_id,
            name=validation.name(command.name),
            reason=validation.reason(command.reason),
        )
        action = Annul(cleaned.name, cleaned.reason)
        cleaned.kept.CopyFrom(await self._result_to_annul(action, timeout_s))
        return await self._propose_as(
            pb.Command(withdraw_election=cleaned), signer, officer, timeout_s
        )

    @reports_outcome
    async def set_creators(
        self,
        command: pb.SetCreators,
        signer: OfficerKey | None,
        timeout_s: float,
        officer: str = "",
    ) -> Outcome:
        """Set which groups may create elections."""
        cleaned = pb.SetCreators(
            request_id=command.request_id,
            groups=validation.names(dict.fromkeys(command.groups), limits.MAX_GROUPS),
            officers_alone=command.officers_alone,
        )
        return await self._propose_as(pb.Command(set_creators=cleaned), signer, officer, timeout_s)

    # ------------------------------------------------------------------ reading

    async def list_actions(self, start: int, size: int, timeout_s: float) -> AuditLogPage:
        """Return a page of the audit log."""

        def query(state: Elections) -> AuditLogPage:
            audit_log = state.audit_log
            rows = fit_page(audit_log.after(start, size), limits.MAX_PAGE_BYTES, len)
            end = start + len(rows)
            next_start = end if end < len(audit_log) else 0
            return AuditLogPage(rows, (), next_start, len(audit_log), audit_log.root)

        page = await self._replica.read_latest(query, timeout_s)
        # The rows are parsed outside the Raft thread, so the certificates need a second read.
        signer_ids = dict.fromkeys(map(row_signer, page.rows))
        certificates = await self._replica.read(
            lambda state: [state.signed.signers.certificate(signer_id) for signer_id in signer_ids]
        )
        known_certificates = [certificate for certificate in certificates if certificate]
        return page._replace(certificates=known_certificates)

    async def list_held_elections(self, timeout_s: float) -> list[str]:
        """Return the names of the sealed elections that are on hold since a restore.

        Each waits until an officer states that the old cluster is gone.
        """

        def query(state: Elections) -> list[str]:
            elections = state.all_sealed()
            return sorted(election.name for election in elections if awaits_statement(election.box))

        return await self._replica.read_latest(query, timeout_s)

    async def list_restores(self, timeout_s: float) -> tuple[Restore, ...]:
        """Return the restores that no officer has dealt with yet."""
        return await self._replica.read_latest(lambda state: state.restores, timeout_s)

    async def get_paper_marks(self, name: str, timeout_s: float) -> Mapping[int, Mark] | None:
        """Return an election's paper marks by voter number, or None if it does not exist."""

        def query(state: Elections) -> Mapping[int, Mark] | None:
            election = state.elections.get(name)
            return None if election is None else dict(election.marks)

        return await self._replica.read_latest(query, timeout_s)

    async def list_drafts(self, after: str, size: int, timeout_s: float) -> Page[tuple[str, bytes]]:
        """Return a page of draft elections as names and definitions."""
        drafts = await self._replica.read_latest(
            lambda state: list(state.drafts.in_order()), timeout_s
        )
        # `paginate` takes each record's key, the record, and its size.
        records = ((name, (name, draft), DRAFT_BYTES) for name, draft in drafts if name > after)
        return paginate(records, size)

    async def get_draft(self, name: str, timeout_s: float) -> bytes | None:
        """Return the definition of a draft election."""
        return await self._replica.read_latest(lambda state: state.drafts.get(name), timeout_s)

    # ------------------------------------------------------------------ proposing

    def _check_clock(self) -> None:
        self._clock.check()

    async def _propose_as(
        self, command: pb.Command, signer: OfficerKey | None, officer: str, timeout_s: float
    ) -> Outcome:
        """Propose a command, naming the officer for the audit log."""
        self._check_clock()  # every proposal carries a clock reading
        check_officer_name(officer)
        if signer is not None:
            command.officer = officer
            command.by = await self._enter_signer(signer, timeout_s)
        return await self._replica.propose(command, timeout_s)

    async def _enter_signer(self, signer: OfficerKey | None, timeout_s: float) -> bytes:
        """Return the id of an officer's certificate, adding it to the state if it is new.

        Returns b"" in lab mode, where there is no certificate.
        """
        if signer is None:
            return b""
        return await enter_signer(self._replica, signer, timeout_s)


def _read_draft_definition(act: pb.Act) -> tuple[str, Definition] | None:
    """Return the name and the definition that an action saves as a draft, or None if it saves none.

    Raises Refusal if the action, of whatever kind, or the definition is malformed.
    """
    try:
        action = parse_action(act.what, act.object)
    except MemberError as error:
        raise invalid_field(error.member, error.reason) from None
    if not isinstance(action, PutDraft) or not action.definition:
        return None

    definition = _read_attachment(act.attachment, "definition", action.definition, parse_definition)
    if definition.by_hands:
        raise invalid_field("by_hands", "only a meeting's vote can have this")
    if definition.roll_call and not definition.codes:
        reason = "only a meeting's vote can have this, or an election with `codes`"
        raise invalid_field("roll_call", reason)
    for index, question in enumerate(definition.questions):
        if needs_meeting(question):
            raise invalid_field(
                f"questions[{index}]",
                "only a meeting's vote can have a majority or a quorum of those present",
            )
    return action.name, definition


def _read_attachment(
    attachment: bytes, field: str, signed_hash: bytes, read: Callable[[bytes], T]
) -> T:
    """Parse an action's attachment. Raises Refusal.

    The officer signs only the attachment's hash, `signed_hash`, which is in the action's `field`.
    """
    size = len(attachment)
    if size > limits.MAX_DEFINITION_BYTES:
        raise invalid_field(
            "attachment", f"has {size} bytes, {limits.MAX_DEFINITION_BYTES} are allowed"
        )
    if sha256(attachment).digest() != signed_hash:
        raise invalid_field(field, "is not the hash of the attachment")
    try:
        return read(attachment)
    except (DefinitionError, MemberError) as error:
        raise invalid_field(error.member, error.reason) from None
    except ValueError as error:
        raise invalid_field("attachment", str(error)) from None
