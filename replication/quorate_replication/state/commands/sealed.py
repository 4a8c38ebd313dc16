"""Officers' actions on sealed elections: freezing the roll, announcing, extending and ending.

A sealed election is a secret ballot. `ballot_box/sealed.py` lists its stages and defines its words.
An action names the election by its hash, or by its id before it is announced.

Its voters come from one of three places:

- The cluster's signed roll. An officer must freeze that roll first; see `roll/freezes.py`.
- An electorate, which is a list of its own. Its definition then has the field `codes`. It freezes
  nothing, and its rows go to a chain of their own in the audit log.
- A meeting's entitled set. If the meeting uses the cluster's roll, the announcement itself freezes
  that roll. Otherwise the definition has `codes`, and the electorate is the meeting's.

`sealed_audit.py` checks each row, `sealed_ballots.py` takes the ballots, and `sealed_counting.py`
has the nodes' attestations and the trustees' steps.
"""

from collections import Counter
from collections.abc import Callable, Mapping
from typing import cast

from quorate_counting.definition import MEMBERS
from quorate_counting.definition import Definition as PlainDefinition
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.ed25519 import KEY_BYTES
from quorate_proto.signing.electorate import READ_TOKEN_BYTES, hash_read_token
from quorate_proto.signing.encoding import FieldReader, from_base64, from_json, to_base64, to_json
from quorate_record.action_types import BEFORE_ANNOUNCEMENT, Dispute, SealedAction, parse_action
from quorate_record.formats.audit_log import Action
from quorate_record.formats.audit_log import read as read_row
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import (
    ID_BYTES,
    MAX_TRUSTEES,
    Definition,
    is_weighted,
    read_head,
    small_in_meeting,
)
from quorate_record.formats.setup import Accept, Announcement, trustee_gaps
from quorate_record.formats.signed_messages import read_signatures, signatures_json
from quorate_record.meetings import EntitledSet, VoteDraft
from quorate_replication.state import limits
from quorate_replication.state.access import Access
from quorate_replication.state.audit_log import SHARED
from quorate_replication.state.ballot_box.sealed import SealedBox, parse_sealed_definition
from quorate_replication.state.commands import electorates, meetings
from quorate_replication.state.commands.annulments import keep_result
from quorate_replication.state.commands.audit_rows import action_row
from quorate_replication.state.commands.paper import why_key_is_unfit
from quorate_replication.state.commands.sealed_audit import (
    audit_head,
    check_row,
    history_of,
    log_if_allowed,
)
from quorate_replication.state.commands.sealed_counting import close_sealed
from quorate_replication.state.election import Election
from quorate_replication.state.electorates import KINDS
from quorate_replication.state.meetings.meeting import Meeting
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.paper import Paper
from quorate_replication.state.roll.freezes import Freeze
from quorate_replication.state.store import StateStore

Handler = Callable[[StateStore, pb.Act, Action], Outcome]
"""Applies an action, given the row that it will leave. Raises ValueError if it is malformed."""


def apply_sealed_action(
    state: StateStore, handler: Handler, act: pb.Act, batch: pb.Batch
) -> Outcome:
    """Apply an action on a sealed election and append it to the audit log, or reject it."""
    try:
        row = read_row(action_row(state, act, batch.clock_us))
        outcome = handler(state, act, row)
    except ValueError:
        return Outcome.MALFORMED
    if not outcome.is_acceptance:
        return outcome

    election = None
    if act.what not in BEFORE_ANNOUNCEMENT:
        election = state.sealed(from_base64(row.payload["election"]))
    chain = SHARED if election is None else election.box.chain
    state.audit_log.add(row.written, act.id, chain)

    # These take effect only now, because they record a head of the log that must include the row.
    if act.what in ("confirm", "annul"):
        apply_final_action(state, row.payload)
        if act.what == "annul" and election is not None:
            keep_result(state, election.name, act.kept, batch.version)
    elif act.what == "close-early" and election is not None:
        _apply_early_close(state, election, row.at_us)
    elif act.what == "paper-done" and election is not None:
        close_sealed(state, election, max(row.at_us, election.end_us))
    return outcome


# ---------------------------------------------------------------------- freezing the roll


def freeze_roll(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Freeze the signed roll at the head that the officer has seen."""
    fields = FieldReader(row.payload, act.what)
    election_id = fields.data("id", ID_BYTES)
    head = fields.inner("roll", read_head)
    fields.finish()

    log = state.signed.log
    if head != log.head or not log.rows:
        return Outcome.ROLL_DIFFERS
    was_frozen_before = freeze_row(state, row.payload["id"]) is not None
    if state.freezes.is_full or was_frozen_before:
        return Outcome.ACT_REFUSED
    if _has_electorate(state, election_id):
        # It needs no freeze. And if its board is attested already, nothing would ever end one.
        return Outcome.ACT_REFUSED
    state.freezes.begin(election_id, Freeze(head))
    return Outcome.ACCEPTED


def thaw_roll(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """End a freeze whose election was never announced."""
    election_id = FieldReader.read(
        row.payload, lambda fields: fields.data("id", ID_BYTES), act.what
    )
    is_announced = state.by_id(election_id) is not None
    if election_id not in state.freezes or is_announced:
        return Outcome.ACT_REFUSED
    state.freezes.end(election_id)
    return Outcome.ACCEPTED


def freeze_row(state: StateStore, written_id: object) -> Action | None:
    """Return the row that froze the roll for an election's id, given in base64url."""
    # Rows are canonical JSON, so they can be searched without parsing. `what` is their last field.
    id_field = b'"id":' + to_json(written_id)
    for row in reversed(state.audit_log.after(0, len(state.audit_log))):
        if id_field in row and row.endswith(b'"what":"freeze"}'):
            return read_row(row)
    return None


def _has_electorate(state: StateStore, election_id: bytes) -> bool:
    election = state.by_id(election_id)
    return election is not None and bool(election.electorate_id)


# ---------------------------------------------------------------------- announcing


def announce(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Create a sealed election from the attachment, whose size `apply_action` has checked."""
    definition, announcement = _read_announcement(act.attachment, row.written)
    terms = parse_sealed_definition(definition)
    signed_hash = from_base64(announcement.act.payload["election"])
    if signed_hash != terms.e or not limits.is_name(terms.title):
        return Outcome.MALFORMED
    # For members only, `audience` is the hash of the read token. A meeting has its own token.
    needs_token = bool(terms.audience) and not terms.meeting
    if needs_token and not _is_read_token_of(terms, act.read_token):
        return Outcome.MALFORMED

    outcome = _check_setting(state, terms)
    if outcome is not Outcome.ACCEPTED:
        return outcome
    if trustee_gaps(terms, announcement):  # a trustee's or the chair's signature is missing
        return Outcome.ACT_REFUSED
    if terms.title in state.elections or state.sets.get(terms.title):
        return Outcome.NAME_TAKEN
    if terms.ends_us <= announcement.act.at_us:
        return Outcome.END_TIME_PASSED

    box = SealedBox(
        definition,
        accepts=to_json([accept.as_json() for accept in announcement.accepts]),
        checked=to_json(signatures_json(announcement.checked, "trustee")),
        act=row.written,
    )
    election = Election(
        name=terms.title,
        creator="",
        request_id=act.id,
        end_us=terms.ends_us,
        born_closed=False,
        box=box,
        paper=Paper.allowing(terms.paper_s),
    )
    outcome = state.quotas.check_all(election.text_bytes)
    if outcome is Outcome.ACCEPTED:
        _attach_voters(state, election, act.read_token)
        state.add_election(election)
    return outcome


def _read_announcement(attachment: bytes, row: bytes) -> tuple[bytes, Announcement]:
    """Return the definition, and the trustees' part of its announcement. Raises ValueError.

    `attachment` is the canonical JSON {"accepts", "checked", "definition"}, whose fields are as in
    the record's files.
    """

    def read_fields(fields: FieldReader) -> tuple[bytes, Announcement]:
        definition = to_json(fields.mapping("definition"))
        accepts = fields.each("accepts", Accept.read, 0, MAX_TRUSTEES)
        checked = read_signatures(fields, "checked", "trustee")
        return definition, Announcement(accepts, read_row(row), checked, ())

    return FieldReader.read(from_json(attachment), read_fields, "attachment")


def _is_read_token_of(terms: Definition, read_token: bytes) -> bool:
    """Return whether this is the token whose hash a definition states as its audience."""
    return len(read_token) == READ_TOKEN_BYTES and hash_read_token(read_token) == terms.audience


def _attach_voters(state: StateStore, election: Election[SealedBox], read_token: bytes) -> None:
    """Give a new election its entitled set or its electorate, or freeze the roll for it."""
    terms = election.box.terms
    meeting = state.meetings.of_vote(election.name)
    meetings.attach(state, election)

    # A definition with `codes` has an electorate: its meeting's, or else its own.
    if meeting is not None and terms.codes:
        election.box.meeting_terms = meeting.terms.written
    elif meeting is not None:
        state.freezes.begin(terms.election_id, Freeze(terms.roll))
    elif terms.codes:
        state.electorates.bind(terms.election_id, election.name)
        election.electorate_id = terms.election_id
        election.corrections.may_add = terms.latecomers
        election.access = Access(read_token if terms.audience else b"")


def _check_setting(state: StateStore, terms: Definition) -> Outcome:
    """Check that a definition states the roll as it is now, and fits its freeze or meeting."""
    if terms.meeting:
        return _check_meeting_vote(state, terms, terms.meeting.entitled)

    freeze = state.freezes.get(terms.election_id)
    if terms.codes:
        electorate = electorates.find_unannounced(state, terms.election_id, terms.roll)
        has_current_roll = freeze is None and electorate is not None
    else:
        has_current_roll = freeze is not None and freeze.roll == terms.roll
    is_announced = state.by_id(terms.election_id) is not None
    if not has_current_roll or is_announced:
        return Outcome.ROLL_DIFFERS

    if freeze is not None and freeze.reissued > terms.reissues:
        return Outcome.ACT_REFUSED
    if terms.codes and _why_electorate_is_unfit(state, terms):
        return Outcome.ACT_REFUSED
    return meetings.check_announcement(state, terms.title, None, terms.questions)


def _why_electorate_is_unfit(state: StateStore, terms: Definition) -> str:
    """Return why an election's own electorate would fail the audit, or ""."""
    electorate = state.electorates.get_or_empty(terms.election_id)
    if not electorate.is_sorted:
        return "its electorate must only add members, in ascending order of their numbers"
    stated = {weight_class.weight: weight_class.holders for weight_class in terms.classes}
    if electorate.roll.groups.weights(KINDS) != stated:
        return "its weight classes are not those of its electorate"
    return ""


def counts_by_default(terms: Definition, draft: VoteDraft) -> bool:
    """Return whether a chair counts rare weights that the draft is silent on (data format 10)."""
    if draft.rare_weights_choice is not None or not terms.key_holder:
        return False
    return terms.small == "accept" and len(terms.classes) > 1


def _check_meeting_vote(state: StateStore, terms: Definition, entitled: EntitledSet) -> Outcome:
    """Check that a definition is the vote that was opened, on the roll as it is now."""
    outcome = meetings.check_announcement(state, terms.title, entitled.digest, terms.questions)
    meeting_and_vote = state.meetings.find_vote(terms.title)
    if outcome is not Outcome.ACCEPTED or meeting_and_vote is None:
        return outcome
    meeting, vote = meeting_and_vote

    cannot_freeze = not terms.codes and state.freezes.is_full
    if _is_id_used(state, terms.election_id) or cannot_freeze:
        return Outcome.ACT_REFUSED
    if not _has_meetings_charter(state, terms):
        return Outcome.ACT_REFUSED

    draft = VoteDraft.read(vote.draft)
    # The definition must say what the draft says. `small` is whether a weight class with very few
    # ballots is decrypted or stays sealed.
    drafted = draft.definition(meeting.terms, 0)
    counts_every_ballot = draft.count_every_ballot or counts_by_default(terms, draft)
    if terms.small != small_in_meeting(drafted, count_every_ballot=counts_every_ballot):
        return Outcome.DRAFT_CHANGED
    if not _has_rules_of(terms, drafted, entitled) or not _has_settings_of(terms, drafted, meeting):
        return Outcome.DRAFT_CHANGED

    # The limit on proxies may have fallen since the opening, and audits check it.
    proxies_by_holder = Counter(proxy.holder for proxy in entitled.proxies)
    if terms.codes and max(proxies_by_holder.values(), default=0) > meeting.terms.max_proxies:
        return Outcome.ATTENDANCE_DIFFERS

    # The roll may have changed since the opening too.
    roll_head = state.roll_of(meeting.electorate_id).log.head
    replayed = meetings.entitled_set(state, meeting, draft.excluded, entitled.revision)
    if terms.roll != roll_head or replayed.digest != entitled.digest:
        return Outcome.ROLL_DIFFERS
    return Outcome.ACCEPTED


def _is_id_used(state: StateStore, election_id: bytes) -> bool:
    """Return whether an election was announced, or the roll frozen, under this id."""
    if state.by_id(election_id) is not None:
        return True
    return freeze_row(state, to_base64(election_id)) is not None


def _has_meetings_charter(state: StateStore, terms: Definition) -> bool:
    """Return whether a vote has the keys that its meeting's charter fixes for all secret votes."""
    meeting = state.meetings.of_vote(terms.title)
    charter = Charter.of(terms)
    return meeting is not None and charter is not None and charter.written == meeting.terms.charter


def _has_rules_of(terms: Definition, drafted: PlainDefinition, entitled: EntitledSet) -> bool:
    """Return whether a vote has its draft's groups and weighting, and the chair can close it."""
    if terms.groups != drafted.groups or not terms.close_by_hand:
        return False
    members = entitled.presence.members
    if members.weight == members.voters:  # every weight is 1, so weighting makes no difference
        return True
    weighting = [is_weighted(question) for question in terms.questions]
    drafted_weighting = [drafted.is_weighted(question) for question in drafted.questions]
    return weighting == drafted_weighting


def _has_settings_of(terms: Definition, drafted: PlainDefinition, meeting: Meeting) -> bool:
    """Return whether a vote has the settings that its meeting gives to all its votes."""
    audience = hash_read_token(meeting.access.read_token) if drafted.audience == MEMBERS else b""
    return (
        terms.codes == drafted.codes
        and terms.audience == audience
        and terms.officers_see_voters == drafted.officers_see_voters
        and terms.paper_s == drafted.paper_s
        and terms.weight_unit == drafted.weight_unit
    )


# ---------------------------------------------------------------------- extending and ending


def extend(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Move a sealed election's end to a later time."""
    outcome = log_if_allowed(state, act, row)
    election = state.sealed(from_base64(row.payload["election"]))
    if outcome is Outcome.ACCEPTED and election is not None:
        election = state.mutable(election)
        election.end_us = cast("int", row.payload["ends"])
        state.end_moved(election)
    return outcome


def close_early(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Accept an officer's action that ends the voting now, if the definition allows it."""
    election = state.sealed(from_base64(row.payload.get("election")))
    if election is not None and not election.annulled_because:
        if not election.accepts_at(state.clock.now_us, row.at_us):
            return Outcome.ELECTION_CLOSED
        if not election.box.terms.close_by_hand:
            return Outcome.NOT_BY_HAND
    return log_if_allowed(state, act, row)


def _apply_early_close(state: StateStore, election: Election[SealedBox], at_us: int) -> None:
    """End online voting, right after the officer's row was added.

    This is the ordinary end, at this point of the log. So every ballot that was accepted before
    is on the board, and no new one is accepted afterwards, whatever any clock says.
    """
    election = state.mutable(election)
    election.end_us = at_us
    if not state.await_paper(election):
        close_sealed(state, election, at_us)
    state.eligible.ended(election.name)


def apply_final_action(state: StateStore, fields: Mapping[str, object]) -> None:
    """Apply the action that confirms or annuls an election, right after its row was added."""
    election = state.sealed(from_base64(fields["election"]))
    if election is None or election.box.last_actions is not None:
        return
    election = state.mutable(election)
    election.box.last_actions = audit_head(state, election.box)

    final_action = history_of(state, election.box).final_action
    if final_action is not None and final_action.what == "annul":
        state.annul(election, str(final_action.payload["reason"]))
        state.freezes.end(election.box.terms.election_id)


# ---------------------------------------------------------------------- explaining ACT_REFUSED

_REFUSALS = {
    "resume": "the election is not on hold after a restore",
    "clock-back": "the cluster's clock is not ahead of the nodes' clocks",
    "drop-electorate": "an election or a meeting is announced with this electorate",
    "paper-ballots": "the election is sealed, so its papers are cast as sealed ballots",
    "disclose": "it is a meeting's vote; make the whole meeting public instead",
}
"""The explanations for the actions that are refused for one reason only."""
_NO_ELECTORATE = (
    "a dispute needs an election with its own list of voters, and this one was announced without "
    "`codes`"
)
_TOO_MANY_FREEZES = "the roll is already frozen for the maximum number of elections"


def explain_refusal(state: StateStore, act: pb.Act, reading_us: int) -> str:
    """Return the rule that an action breaks, or "". Changes nothing.

    An outcome has no room for a reason, so a node asks this after it has got ACT_REFUSED.
    """
    if act.what in _REFUSALS:
        return _REFUSALS[act.what]
    row = action_row(state, act, reading_us)
    try:
        action = parse_action(act.what, act.object)
        if isinstance(action, SealedAction):
            return _explain_sealed_action(state, act, row)
    except ValueError as error:
        return str(error)

    # The action names its election by name, and so is one for unsealed elections.
    if isinstance(action, Dispute):
        election = state.elections.get(action.name)
        if election is not None and not election.box.is_sealed:
            return _NO_ELECTORATE
    return "the election is sealed, so an action must name it by its hash, not by its name"


def _explain_sealed_action(state: StateStore, act: pb.Act, row: bytes) -> str:
    """Return the rule that an action on a sealed election breaks, or "". Raises ValueError."""
    fields = read_row(row).payload
    if act.what in BEFORE_ANNOUNCEMENT:
        return _explain_freeze_or_thaw(state, act.what, fields)
    if act.what == "announce":
        return _explain_announcement(state, act.attachment, row)

    election = state.sealed(from_base64(fields.get("election")))
    if election is None:
        return ""
    if act.what == "paper":
        key = FieldReader(fields).data("key", KEY_BYTES)
        if refusal := why_key_is_unfit(state, election, key):
            return refusal
    return check_row(state, election.box, row, commit=False)


def _explain_freeze_or_thaw(
    state: StateStore, action_name: str, fields: Mapping[str, object]
) -> str:
    if action_name == "thaw":
        is_announced = state.by_id(from_base64(fields.get("id"))) is not None
        return "it is announced" if is_announced else "the roll is not frozen for it"
    if _has_electorate(state, from_base64(fields["id"])):
        return "it has its own electorate, and needs no freeze"
    if freeze_row(state, fields["id"]) is not None:
        return "the roll was frozen for it before; a new election has a new id"
    return _TOO_MANY_FREEZES


def _explain_announcement(state: StateStore, attachment: bytes, row: bytes) -> str:
    definition, announcement = _read_announcement(attachment, row)
    terms = parse_sealed_definition(definition)
    errors = trustee_gaps(terms, announcement)

    freeze = state.freezes.get(terms.election_id)
    if freeze is not None and freeze.reissued > terms.reissues:
        errors.append(
            f"{freeze.reissued} letters were replaced since the freeze, "
            f"and the definition allows {terms.reissues}"
        )
    if terms.meeting:
        if not _has_meetings_charter(state, terms):
            errors.append("its keys are not those of the meeting's charter")
        if not terms.codes and state.freezes.is_full:
            errors.append(_TOO_MANY_FREEZES)
    elif terms.codes and (error := _why_electorate_is_unfit(state, terms)):
        errors.append(error)
    return "; ".join(errors)
