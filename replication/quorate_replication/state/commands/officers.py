"""Officers' signed actions: one handler for each, registered by name at the end of this file.

`quorate_record.action_types` declares and parses the actions. A handler sees only the signed object
and its attachment. The proposing node has checked the signature and the officer's role.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from hashlib import sha256
from typing import Any, TypeVar

from quorate_common.data_format import LATEST_FORMAT, DataFormat
from quorate_counting.decision import needs_meeting
from quorate_counting.definition import MEMBERS, RULES_VERSION, Definition, default_latecomers
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.ed25519 import MAX_OFFICER_SIGNATURE_BYTES
from quorate_proto.signing.electorate import READ_TOKEN_BYTES
from quorate_proto.signing.encoding import FieldReader, MemberError, from_json
from quorate_record.action_types import (
    ACTION_TYPES,
    Announce,
    AnnounceTo,
    Annul,
    Close,
    CountPapers,
    ElectionAction,
    Extend,
    PutDraft,
    PutMeeting,
    PutVote,
    SealedAction,
    SetCreators,
    TakeOver,
    parse_action,
)
from quorate_record.formats.definition import data_format_of
from quorate_record.formats.signed_messages import Head
from quorate_record.meetings import MeetingTerms, VoteDraft
from quorate_replication.state import limits
from quorate_replication.state.access import Access
from quorate_replication.state.audit_log import SHARED, UNPUBLISHED
from quorate_replication.state.ballot_box.contest import ContestBox, parse_definition
from quorate_replication.state.commands import (
    clock_back,
    corrections,
    decisions,
    deletion,
    electorates,
    erasure,
    hands,
    meetings,
    paper,
    restored,
    restores,
    sealed,
)
from quorate_replication.state.commands.audit_rows import action_row, can_name_officer, chain_of
from quorate_replication.state.commands.voting import extend, withdraw
from quorate_replication.state.election import Election, holds
from quorate_replication.state.electorates import Electorate
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.paper import Paper
from quorate_replication.state.store import StateStore

SIGNER_BYTES = 16

A = TypeVar("A")
OnElection = TypeVar("OnElection", bound=ElectionAction)
Handler = Callable[[StateStore, A, pb.Act, pb.Batch], Outcome]


def apply_action(state: StateStore, act: pb.Act, batch: pb.Batch) -> Outcome:
    """Apply an officer's action and append it to the audit log, or reject it."""
    try:
        action = parse_action(act.what, act.object)
    except MemberError:
        action = None
    is_sealed = isinstance(action, SealedAction)
    most = limits.MAX_ANNOUNCEMENT_BYTES if is_sealed else limits.MAX_DEFINITION_BYTES
    if not _is_well_formed(act, most) or not can_name_officer(act.officer, batch.version):
        return Outcome.MALFORMED
    if state.audit_log.has_id(act.id):
        if not state.audit_log.is_same(act.id, act.what, act.object):
            return Outcome.REQUEST_ID_REUSED
        known = state.withdrawals.get(act.id)
        return Outcome.ACCEPTED if known is None else known.outcome
    if action is None or needs_newer_format(state, act, batch.version):
        return Outcome.MALFORMED  # as an older node would answer
    if not state.audit_log.has_room():
        return Outcome.LOG_FULL
    if is_sealed:
        # The auditor's rules reject an unknown name.
        handler = SEALED_HANDLERS.get(act.what, sealed.log_if_allowed)
        return sealed.apply_sealed_action(state, handler, act, batch)
    chain = _chain_for(state, act.what, action, batch)  # the action may remove what it names
    outcome = HANDLERS[act.what](state, action, act, batch)
    if outcome.is_acceptance:
        chain = chain or _chain_for(state, act.what, action, batch)
        state.audit_log.add(action_row(state, act, batch.clock_us), act.id, chain)
    elif isinstance(action, CountPapers):
        state.forgetting.residue += 1  # perhaps no close is to come that would purge its answers
    return outcome


_NEVER_SHARED = frozenset(
    {"draft", "notice", "disclose", "drop-electorate", "restore-done"}
    | {"meeting-show", "meeting-code", "meeting-hands"}
)
_OF_A_MEETINGS_CHAIN = frozenset({"meeting", "meeting-open", "meeting-proxy", "meeting-revoke"})


def _chain_for(state: StateStore, what: str, action: object, batch: pb.Batch) -> bytes:
    """Return the chain of the audit log for an action that names no election by its hash."""
    if what in _NEVER_SHARED and batch.version >= DataFormat.V6:
        return UNPUBLISHED
    name: str = getattr(action, "name", "")
    if what in _OF_A_MEETINGS_CHAIN:
        meeting = state.meetings.get(name)
        return SHARED if meeting is None else meeting.electorate_id or SHARED
    return chain_of(state, name)


def needs_newer_format(state: StateStore, act: pb.Act, data_format: int) -> bool:
    """Return whether an action, or the definition in it, is newer than a data format."""
    if act.what in ACTION_TYPES and ACTION_TYPES[act.what].since > data_format:
        return True
    if data_format >= LATEST_FORMAT:
        return False
    with suppress(ValueError):  # the handler rejects what is malformed
        return _format_of_document(state, act) > data_format
    return False


def _format_of_document(state: StateStore, act: pb.Act) -> DataFormat:
    """Return the format that the definition or draft of an action needs. Raises ValueError."""
    match parse_action(act.what, act.object):
        case PutDraft(definition=digest) if digest:
            return _format_of_definition(act.attachment)
        case Announce(name=name) if name in state.drafts:
            return _format_of_definition(state.drafts[name])
        case AnnounceTo():
            return DataFormat.V6
        case PutMeeting(terms=digest) if digest:
            is_new = MeetingTerms.read(act.attachment).needs_format_6
            return DataFormat.V6 if is_new else DataFormat.V4
        case PutVote(draft=digest) if digest:
            draft = VoteDraft.read(act.attachment)
            of_vote = DataFormat.V6 if draft.needs_format_6 else DataFormat.V4
            return of_vote if draft.questions else DataFormat.V7
        case SealedAction() if act.what == "announce":
            definition = FieldReader(from_json(act.attachment)).mapping("definition")
            return data_format_of(FieldReader(definition).integer("version"))
        case _:
            return DataFormat.V4


def _format_of_definition(definition: bytes) -> DataFormat:
    version = parse_definition(definition).version
    if version > RULES_VERSION:
        return DataFormat.V6
    return DataFormat.V5 if version == RULES_VERSION else DataFormat.V4


def _is_well_formed(act: pb.Act, max_attachment_bytes: int) -> bool:
    """Return whether a correct node could have proposed the action. In lab mode it is unsigned."""
    signed = (len(act.by), 0 < len(act.signature) <= MAX_OFFICER_SIGNATURE_BYTES)
    small = (
        len(act.attachment) <= max_attachment_bytes
        and len(act.object) <= limits.MAX_SEALED_OBJECT_BYTES
    )
    return len(act.id) == ID_BYTES and signed in ((SIGNER_BYTES, True), (0, False)) and small


def _on_election(
    change: Callable[[StateStore, Election, OnElection, pb.Act, pb.Batch], Outcome],
) -> Handler[OnElection]:
    """Make a handler that first finds the election, which must be neither annulled nor sealed."""

    def handle(state: StateStore, action: OnElection, act: pb.Act, batch: pb.Batch) -> Outcome:
        election = state.elections.get(action.name)
        if election is None:
            return Outcome.ELECTION_NOT_FOUND
        if election.annulled_because:
            return Outcome.ELECTION_ANNULLED
        if election.box.is_sealed:
            return Outcome.ACT_REFUSED
        return change(state, election, action, act, batch)

    return handle


def _set_creators(state: StateStore, action: SetCreators, act: pb.Act, _: pb.Batch) -> Outcome:
    state.creators, outcome = state.creators.change(
        act.id, action.groups or (), officers_alone=action.groups == ()
    )
    return outcome


def _annul(state: StateStore, action: Annul, act: pb.Act, _: pb.Batch) -> Outcome:
    return withdraw(state, act.id, action.name, action.reason)


def _extend(
    state: StateStore, election: Election, action: Extend, act: pb.Act, batch: pb.Batch
) -> Outcome:
    return extend(state, election, act.id, action.ends_us, batch)


def _put_draft(state: StateStore, action: PutDraft, act: pb.Act, _: pb.Batch) -> Outcome:
    definition = act.attachment
    if state.has_name(action.name):
        return Outcome.NAME_TAKEN
    present = state.drafts.get(action.name)
    if action.replaces != (b"" if present is None else sha256(present).digest()):
        return Outcome.DRAFT_CHANGED
    if not action.definition:
        if present is None:
            return Outcome.DRAFT_NOT_FOUND
        del state.drafts[action.name]
        return Outcome.ACCEPTED
    try:
        terms = parse_definition(definition)
    except ValueError:
        return Outcome.MALFORMED
    is_for_meeting = terms.roll_call or terms.by_hands or any(map(needs_meeting, terms.questions))
    if sha256(definition).digest() != action.definition or is_for_meeting:
        return Outcome.MALFORMED
    if present is None and len(state.drafts) >= limits.MAX_DRAFTS:
        return Outcome.TOO_MANY_DRAFTS
    state.drafts[action.name] = definition
    return Outcome.ACCEPTED


def _announce(
    state: StateStore, action: Announce | AnnounceTo, act: pb.Act, batch: pb.Batch
) -> Outcome:
    definition = state.drafts.get(action.name)
    if definition is None:
        return Outcome.DRAFT_NOT_FOUND
    if sha256(definition).digest() != action.definition:
        return Outcome.DRAFT_CHANGED
    if action.name in state.elections:
        return Outcome.NAME_TAKEN
    terms = parse_definition(definition)
    if terms.ends_us <= max(state.clock.now_us, batch.clock_us):
        return Outcome.END_TIME_PASSED
    if terms.audience == MEMBERS and len(act.read_token) != READ_TOKEN_BYTES:
        return Outcome.MALFORMED
    electorate = _electorate_for(state, action, terms)
    if isinstance(electorate, Outcome):
        return electorate
    election: Election = Election(
        name=action.name,
        creator="",
        request_id=act.id,
        end_us=terms.ends_us,
        born_closed=False,
        box=ContestBox.create(definition),
        access=Access(act.read_token if terms.audience == MEMBERS else b""),
        paper=Paper.allowing(terms.paper_s),
    )
    room = state.quotas.check_all(election.text_bytes)
    if room is Outcome.ACCEPTED:
        del state.drafts[action.name]
        if electorate is not None:
            state.electorates.bind(electorate.id, election.name)
            default = default_latecomers(electorate.size.voters)
            election.corrections.may_add = default if terms.latecomers is None else terms.latecomers
            election.electorate_id = electorate.id
        state.add_election(election)
    return room


def _electorate_for(
    state: StateStore, action: Announce | AnnounceTo, terms: Definition
) -> Electorate | Outcome | None:
    """Return the electorate that an announcement names, None if it needs none, or the rejection."""
    if not terms.has_electorate(sealed=False):
        return Outcome.MALFORMED if isinstance(action, AnnounceTo) else None
    if not isinstance(action, AnnounceTo):
        return Outcome.ROLL_DIFFERS
    head = Head(action.rows, action.root)
    return electorates.unannounced(state, action.electorate_id, head) or Outcome.ROLL_DIFFERS


def _close(state: StateStore, election: Election, _: Close, __: pb.Act, batch: pb.Batch) -> Outcome:
    """End online voting now. The proposer's clock counts if the cluster clock lags behind it."""
    if state.is_closed(election):
        return Outcome.ELECTION_CLOSED
    if not holds(election, ContestBox) or not election.box.terms.close_by_hand:
        return Outcome.NOT_BY_HAND
    election = state.mutable(election)
    now_us = max(state.clock.now_us, batch.clock_us)
    if election.reached_us:  # it does not end before it opened
        now_us = max(now_us, election.reached_us)
    if limits.is_time(now_us):
        election.end_us = min(election.end_us, now_us)
    if not state.await_paper(election):
        state.close_contest(election, election.end_us)
    return Outcome.ACCEPTED


def _publish(state: StateStore, election: Election, *_: object) -> Outcome:
    if not holds(election, ContestBox) or not election.box.terms.publish_by_hand:
        return Outcome.NOT_BY_HAND
    if not election.box.result:
        return Outcome.ELECTION_OPEN
    state.mutable(election).box.published = True
    return Outcome.ACCEPTED


def _take_over(state: StateStore, election: Election, action: TakeOver, *_: object) -> Outcome:
    voter = state.roll.get(action.to)
    if action.to and voter is None:
        return Outcome.VOTER_NOT_FOUND
    state.transfer(election, action.to, 0 if voter is None else voter.since)
    return Outcome.ACCEPTED


HANDLERS: Mapping[str, Handler[Any]] = {
    "draft": _put_draft,
    "announce": _announce,
    "extend": _on_election(_extend),
    "close": _on_election(_close),
    "publish": _on_election(_publish),
    "annul": _annul,
    "take-over": _on_election(_take_over),
    "creators": _set_creators,
    "delete": deletion.delete,
    "retention": deletion.set_retention,
    "erase": erasure.erase,
    "resume": restored.resume,
    "restore-done": restores.settle,
    "clock-back": clock_back.set_back,
    "withdraw-candidate": _on_election(decisions.withdraw_candidate),
    "casting-vote": _on_election(decisions.give_casting_vote),
    "notice": _on_election(corrections.post_notice),
    "disputed": _on_election(corrections.record_dispute),
    "disclose": corrections.disclose,
    "drop-electorate": electorates.drop,
    "paper": _on_election(paper.mark),
    "paper-ballots": _on_election(paper.count_papers),
    "paper-done": _on_election(paper.finish),
    "meeting": meetings.put_meeting,
    "meeting-begin": meetings.on_meeting(meetings.begin),
    "meeting-end": meetings.on_meeting(meetings.end),
    "meeting-vote": meetings.on_meeting(meetings.put_vote),
    "meeting-open": meetings.on_meeting(meetings.open_vote),
    "meeting-proxy": meetings.on_meeting(meetings.give_proxy),
    "meeting-revoke": meetings.on_meeting(meetings.revoke_proxy),
    "meeting-show": meetings.on_meeting(meetings.show_vote),
    "meeting-code": meetings.on_meeting(meetings.show_code),
    "meeting-hands": meetings.on_meeting(hands.enter),
}
SEALED_HANDLERS: Mapping[str, sealed.Handler] = {
    "freeze": sealed.freeze_roll,
    "thaw": sealed.thaw_roll,
    "announce": sealed.announce,
    "extend": sealed.extend,
    "close-early": sealed.close_early,
    "withdraw-candidate": decisions.withdraw_sealed_candidate,
    "casting-vote": decisions.give_sealed_casting_vote,
    "notice": corrections.post_sealed_notice,
    "disputed": corrections.record_sealed_dispute,
    "paper": paper.mark_sealed,
    "paper-done": paper.finish_sealed,
    "page": sealed.log_if_allowed,
    "lost": sealed.log_if_allowed,
    "go-on": sealed.log_if_allowed,
    "lengthen": sealed.log_if_allowed,
    "outcome": sealed.log_if_allowed,
    "confirm": sealed.log_if_allowed,
    "annul": sealed.log_if_allowed,
}
