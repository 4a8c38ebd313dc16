"""Officers' signed actions: one handler for each, registered by name at the end of this file.

`quorate_record.action_types` declares and parses the actions. A handler sees only the signed object
and its attachment. The proposing node has checked the signature and the officer's role.

An action on a sealed election goes to `SEALED_HANDLERS`, and every other to `HANDLERS`. Some names
are in both tables. An accepted action leaves a row in one chain of the audit log, and the chain
decides which elections' records publish the row; see `state/audit_log.py`.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from hashlib import sha256
from typing import Any, TypeVar

from quorate_common.data_format import LATEST_FORMAT, DataFormat
from quorate_counting.decision import needs_meeting
from quorate_counting.definition import MEMBERS, RULES_VERSION, Definition, default_latecomers
from quorate_counting.questions import needs_format_8, needs_format_9
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.ed25519 import MAX_OFFICER_SIGNATURE_BYTES
from quorate_proto.signing.electorate import READ_TOKEN_BYTES
from quorate_proto.signing.encoding import FieldReader, MemberError, from_json, to_json
from quorate_record.action_types import (
    ACTION_TYPES,
    Announce,
    AnnounceTo,
    Annul,
    Close,
    CountPapers,
    ElectionAction,
    Extend,
    NameCommittee,
    Publish,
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
from quorate_replication.state.ballot_box.sealed import parse_sealed_definition
from quorate_replication.state.commands import (
    annulments,
    clock_back,
    corrections,
    decisions,
    deletion,
    documents,
    election_sets,
    electorates,
    erasure,
    hands,
    meetings,
    paper,
    restored,
    restores,
    sealed,
    sealed_audit,
)
from quorate_replication.state.commands.audit_rows import action_row, can_name_officer, chain_of
from quorate_replication.state.commands.voting import extend, withdraw
from quorate_replication.state.election import Election, Hold, holds
from quorate_replication.state.electorates import Electorate
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.paper import Paper
from quorate_replication.state.store import StateStore

SIGNER_BYTES = 16
"""The length of an officer's id: the start of their certificate's SHA-256."""

A = TypeVar("A")
OnElection = TypeVar("OnElection", bound=ElectionAction)
Handler = Callable[[StateStore, A, pb.Act, pb.Batch], Outcome]
"""Applies a parsed action. Its caller appends the row to the audit log if it is accepted."""


def apply_action(state: StateStore, act: pb.Act, batch: pb.Batch) -> Outcome:
    """Apply an officer's action and append it to the audit log, or reject it."""
    try:
        action = parse_action(act.what, act.object)
    except MemberError:
        action = None  # rejected further down, after the check for a repeat
    is_sealed = isinstance(action, SealedAction)
    max_attachment = limits.MAX_ANNOUNCEMENT_BYTES if is_sealed else limits.MAX_DEFINITION_BYTES
    if not _is_well_formed(act, max_attachment) or not can_name_officer(act.officer, batch.version):
        return Outcome.MALFORMED
    if state.audit_log.has_id(act.id):
        return _answer_repeat(state, act)
    if action is None or needs_newer_format(state, act, batch.version):
        return Outcome.MALFORMED  # as an older node would answer
    if not state.audit_log.has_room():
        return Outcome.LOG_FULL

    if is_sealed:
        # An action without a handler of its own is unknown, and the check of its row rejects it.
        handler = SEALED_HANDLERS.get(act.what, sealed_audit.log_if_allowed)
        return sealed.apply_sealed_action(state, handler, act, batch)

    # The chain is looked up before and after, because the action may remove or create its election.
    chain = _chain_for(state, act.what, action, batch)
    outcome = HANDLERS[act.what](state, action, act, batch)
    if outcome.is_acceptance:
        if chain == SHARED:
            chain = _chain_for(state, act.what, action, batch)
        state.audit_log.add(action_row(state, act, batch.clock_us), act.id, chain)
    elif isinstance(action, CountPapers):
        # The rejected papers' answers are in the log, and perhaps no later close will make the
        # nodes remove them. So this node is told to do that now; see `forgetting.py`.
        state.forgetting.residue += 1
    return outcome


def _answer_repeat(state: StateStore, act: pb.Act) -> Outcome:
    """Return the first answer to an action whose id the audit log already has."""
    if not state.audit_log.is_same(act.id, act.what, act.object):
        return Outcome.REQUEST_ID_REUSED
    withdrawal = state.withdrawals.get(act.id)
    return Outcome.ACCEPTED if withdrawal is None else withdrawal.outcome


_NEVER_SHARED = frozenset(
    {"draft", "notice", "remark", "disclose", "drop-electorate", "restore-done", "write-ins"}
    | {"meeting-show", "meeting-code", "meeting-hands", "set", "set-give-up", "reopen"}
    | {"committee", "committee-decides", "document", "withdraw-document"}
)
"""The actions that stay out of every election's record, from format 6 on."""
_IN_MEETING_CHAIN = frozenset({"meeting", "meeting-open", "meeting-proxy", "meeting-revoke"})
"""The actions that go to their meeting's own chain, if it has an electorate."""


def _chain_for(state: StateStore, action_name: str, action: object, batch: pb.Batch) -> bytes:
    """Return the chain of the audit log for an action that names no election by its hash."""
    if action_name in _NEVER_SHARED and batch.version >= DataFormat.V6:
        return UNPUBLISHED
    name: str = getattr(action, "name", "")
    if action_name not in _IN_MEETING_CHAIN:
        return chain_of(state, name)
    meeting = state.meetings.get(name)
    if meeting is None or not meeting.electorate_id:
        return SHARED
    return meeting.electorate_id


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
    """Return the format that the definition or draft of an action needs. Raises ValueError.

    An empty `digest` means that the action deletes its document. Without a document, the answer is
    format 4, which brought signed actions.
    """
    match parse_action(act.what, act.object):
        case PutDraft(definition=digest) if digest:
            return _format_of_definition(act.attachment)
        case Announce(name=name) if name in state.drafts:
            return _format_of_definition(state.drafts[name])
        case AnnounceTo():
            return DataFormat.V6
        case PutMeeting(terms=digest) if digest:
            return _format_of_terms(MeetingTerms.read(act.attachment))
        case PutVote(draft=digest) if digest:
            return _format_of_vote(VoteDraft.read(act.attachment))
        case SealedAction() if act.what == "announce":
            return _format_of_announcement(state, act.attachment)
        case _:
            return DataFormat.V4


def _format_of_announcement(state: StateStore, attachment: bytes) -> DataFormat:
    definition = FieldReader(from_json(attachment)).mapping("definition")
    with suppress(ValueError):  # a definition that cannot be read may still state its version
        terms = parse_sealed_definition(to_json(definition))
        if meeting_and_vote := state.meetings.find_vote(terms.title):
            _, vote = meeting_and_vote
            if sealed.counts_by_default(terms, VoteDraft.read(vote.draft)):
                return DataFormat.V10
    return data_format_of(FieldReader(definition).integer("version"))


def _format_of_terms(terms: MeetingTerms) -> DataFormat:
    if terms.roll_call:
        return DataFormat.V9
    return DataFormat.V6 if terms.needs_format_6 else DataFormat.V4


def _format_of_vote(draft: VoteDraft) -> DataFormat:
    if not draft.questions:  # an item of the agenda without a vote
        return DataFormat.V7
    if draft.needs_format_10:
        return DataFormat.V10
    if needs_format_9(draft.questions):
        return DataFormat.V9
    if needs_format_8(draft.questions):
        return DataFormat.V8
    return DataFormat.V6 if draft.needs_format_6 else DataFormat.V4


def _format_of_definition(definition: bytes) -> DataFormat:
    terms = parse_definition(definition)
    if terms.has_format_9_settings or needs_format_9(terms.questions):
        return DataFormat.V9
    if needs_format_8(terms.questions):
        return DataFormat.V8
    if terms.version > RULES_VERSION:
        return DataFormat.V6
    return DataFormat.V5 if terms.version == RULES_VERSION else DataFormat.V4


def _is_well_formed(act: pb.Act, max_attachment_bytes: int) -> bool:
    """Return whether a correct node could have proposed the action."""
    if len(act.id) != ID_BYTES:
        return False
    if len(act.attachment) > max_attachment_bytes:
        return False
    if len(act.object) > limits.MAX_SEALED_OBJECT_BYTES:
        return False
    # In a lab cluster, an action has neither a signer nor a signature.
    has_signature = 0 < len(act.signature) <= MAX_OFFICER_SIGNATURE_BYTES
    return len(act.by) == (SIGNER_BYTES if has_signature else 0)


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
    # Without a list of groups every voter may create elections; with an empty list, none.
    officers_alone = action.groups == ()
    state.creators, outcome = state.creators.change(
        act.id, action.groups or (), officers_alone=officers_alone
    )
    return outcome


def _annul(state: StateStore, action: Annul, act: pb.Act, batch: pb.Batch) -> Outcome:
    outcome = withdraw(state, act.id, action.name, action.reason, batch)
    if outcome is Outcome.ANNULLED:
        annulments.keep_result(state, action.name, act.kept, batch.version)
    return outcome


def _extend(
    state: StateStore, election: Election, action: Extend, act: pb.Act, batch: pb.Batch
) -> Outcome:
    return extend(state, election, act.id, action.ends_us, batch)


def _put_draft(state: StateStore, action: PutDraft, act: pb.Act, _: pb.Batch) -> Outcome:
    """Create, replace or delete the draft of an election.

    The action has two hashes: of the draft that it `replaces`, which is empty for a new draft, and
    of the new `definition`, which is empty for a deletion. The attachment has the new definition.
    """
    if state.has_name(action.name):
        return Outcome.NAME_TAKEN
    current = state.drafts.get(action.name)
    current_hash = b"" if current is None else sha256(current).digest()
    if action.replaces != current_hash:
        return Outcome.DRAFT_CHANGED

    if not action.definition:
        if current is None:
            return Outcome.DRAFT_NOT_FOUND
        del state.drafts[action.name]
        return Outcome.ACCEPTED

    definition = act.attachment
    try:
        terms = parse_definition(definition)
    except ValueError:
        return Outcome.MALFORMED
    is_for_meeting = terms.by_hands or any(map(needs_meeting, terms.questions))
    if sha256(definition).digest() != action.definition or is_for_meeting:
        return Outcome.MALFORMED
    if terms.roll_call and not terms.codes:  # a roll call goes by the numbers of an electorate
        return Outcome.MALFORMED
    if current is None and len(state.drafts) >= limits.MAX_DRAFTS:
        return Outcome.TOO_MANY_DRAFTS
    state.drafts[action.name] = definition
    return Outcome.ACCEPTED


def _announce(
    state: StateStore, action: Announce | AnnounceTo, act: pb.Act, batch: pb.Batch
) -> Outcome:
    """Turn a draft into an election, if it is the one that the officer has signed."""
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
    outcome = state.quotas.check_all(election.text_bytes)
    if outcome is not Outcome.ACCEPTED:
        return outcome

    del state.drafts[action.name]
    if electorate is not None:
        _bind_electorate(state, election, electorate, terms)
    state.add_election(election)
    return Outcome.ACCEPTED


def _bind_electorate(
    state: StateStore, election: Election, electorate: Electorate, terms: Definition
) -> None:
    """Give a new election its electorate, and its limit on latecomers."""
    state.electorates.bind(electorate.id, election.name)
    election.electorate_id = electorate.id
    if terms.latecomers is None:
        election.corrections.may_add = default_latecomers(electorate.size.voters)
    else:
        election.corrections.may_add = terms.latecomers


def _electorate_for(
    state: StateStore, action: Announce | AnnounceTo, terms: Definition
) -> Electorate | Outcome | None:
    """Return the electorate that an announcement names, None if it needs none, or the rejection.

    An `AnnounceTo` names an electorate, and an `Announce` does not. The definition decides which of
    the two is right.
    """
    if not terms.has_electorate(sealed=False):
        return Outcome.MALFORMED if isinstance(action, AnnounceTo) else None
    if not isinstance(action, AnnounceTo):
        return Outcome.ROLL_DIFFERS
    electorate = electorates.find_unannounced(
        state, action.electorate_id, Head(action.rows, action.root)
    )
    return Outcome.ROLL_DIFFERS if electorate is None else electorate


def _close(state: StateStore, election: Election, _: Close, __: pb.Act, batch: pb.Batch) -> Outcome:
    """End online voting now."""
    if state.is_closed(election):
        return Outcome.ELECTION_CLOSED
    if not holds(election, ContestBox) or not election.box.terms.close_by_hand:
        return Outcome.NOT_BY_HAND

    election = state.mutable(election)
    election.end_now(state.clock.now_us, batch.clock_us)
    if not state.await_paper(election):
        state.close_contest(election, election.end_us)
    return Outcome.ACCEPTED


def _publish(
    state: StateStore, election: Election, _: Publish, __: pb.Act, batch: pb.Batch
) -> Outcome:
    """Publish a result that the definition or a restore holds back for an officer."""
    if batch.version >= DataFormat.V10 and holds(election, ContestBox) and state.is_held(election):
        return restores.publish(state, election)
    if election.hold is Hold.INCOMPLETE:  # as with `publish_by_hand`, a second time changes nothing
        return Outcome.ACCEPTED
    if not holds(election, ContestBox) or not election.box.terms.publish_by_hand:
        return Outcome.NOT_BY_HAND
    if not election.box.result:
        return Outcome.ELECTION_OPEN
    state.mutable(election).box.published = True
    return Outcome.ACCEPTED


def _take_over(state: StateStore, election: Election, action: TakeOver, *_: object) -> Outcome:
    """Make another voter an election's creator, or nobody if the action names none."""
    voter = state.roll.get(action.to)
    if action.to and voter is None:
        return Outcome.VOTER_NOT_FOUND
    state.transfer(election, action.to, 0 if voter is None else voter.since)
    return Outcome.ACCEPTED


def _log_only(*_: object) -> Outcome:
    """Accept an action whose only effect is its row."""
    return Outcome.ACCEPTED


def _name_committee(state: StateStore, action: NameCommittee, *_: object) -> Outcome:
    """Accept the row only before the announcement, so that a decision's committee never changes."""
    return Outcome.ACCEPTED if action.name in state.drafts else Outcome.DRAFT_NOT_FOUND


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
    "reopen": _on_election(restores.reopen),
    "clock-back": clock_back.set_back,
    "withdraw-candidate": _on_election(decisions.withdraw_candidate),
    "casting-vote": _on_election(decisions.give_casting_vote),
    "write-ins": _on_election(decisions.review_write_ins),
    "notice": _on_election(corrections.post_notice),
    "remark": corrections.add_remark,
    "disputed": _on_election(corrections.record_dispute),
    "disclose": corrections.disclose,
    "document": documents.attach,
    "withdraw-document": documents.withdraw,
    "drop-electorate": electorates.drop,
    "set": election_sets.put_set,
    "set-give-up": election_sets.give_up,
    "committee": _log_only,
    "committee-decides": _name_committee,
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
    "write-ins": decisions.review_sealed_write_ins,
    "notice": corrections.post_sealed_notice,
    "disputed": corrections.record_sealed_dispute,
    "paper": paper.mark_sealed,
    "paper-done": paper.finish_sealed,
    "page": sealed_audit.log_if_allowed,
    "lost": sealed_audit.log_if_allowed,
    "go-on": sealed_audit.log_if_allowed,
    "lengthen": sealed_audit.log_if_allowed,
    "outcome": sealed_audit.log_if_allowed,
    "confirm": sealed_audit.log_if_allowed,
    "annul": sealed_audit.log_if_allowed,
}
