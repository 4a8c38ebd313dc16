"""Commands on sealed elections: officers' actions, ballots, attestations and decryption steps.

A row enters an election's audit log only if `quorate_record.audit.actions` allows it. The audit's
state follows from the rows, so snapshots omit it. It is built on first use and then kept current.

An officer's action names the election by its hash, or by its id before it is announced. A meeting's
vote has no freeze of its own: its announcement freezes the roll. An election with an electorate
freezes nothing, and its rows go to a chain of their own.

A ballot is cast in one call, without a login:

Rule 1: a signature is verified here only if the voter already has a ballot. Each node verifies it
before signing a receipt, and no ballot with a bad signature reaches the board.
Rule 2: if a voter has two ballots, both are verified and a forged one gives way. So a dishonest
proposer cannot keep a voter from voting. Of two valid ballots the first stays.
Rule 3: a number that is marked for paper casts only with its mark's key. That signature is always
verified here, so the number of papers is that of the board.

For each kind of attestation, the first majority that signs the same subject is committed. So all
nodes hold the same signatures, and their records have the same bytes.
"""

import re
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from itertools import islice
from typing import Any, cast

from quorate_counting.definition import MEMBERS
from quorate_counting.definition import Definition as PlainDefinition
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.ed25519 import KEY_BYTES, is_of_small_order, is_signed
from quorate_proto.signing.electorate import READ_TOKEN_BYTES, hash_read_token
from quorate_proto.signing.encoding import (
    FieldReader,
    from_base64,
    from_json,
    to_base64,
    to_json,
)
from quorate_record.action_types import BEFORE_ANNOUNCEMENT, Dispute, SealedAction, parse_action
from quorate_record.audit.actions import ActionAuditor, ElectionHistory, cluster_row_hash
from quorate_record.formats import audit_log
from quorate_record.formats.audit_log import Action
from quorate_record.formats.audit_log import read as read_row
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import (
    HASH_BYTES,
    ID_BYTES,
    MAX_TRUSTEES,
    RULES_VERSION,
    Definition,
    read_head,
    small_in_meeting,
)
from quorate_record.formats.setup import Accept, Announcement, trustee_gaps
from quorate_record.formats.signed_messages import Head, read_signatures, signatures_json
from quorate_record.formats.tally import is_weighted
from quorate_record.meetings import EntitledSet, VoteDraft
from quorate_replication.state import limits
from quorate_replication.state.access import Access
from quorate_replication.state.audit_log import SHARED
from quorate_replication.state.ballot_box.sealed import (
    SIGNATURE_BYTES,
    AcceptedBallot,
    Attested,
    SealedBox,
    Step,
    is_signed_by_voter,
    parse_sealed_definition,
    step_files,
)
from quorate_replication.state.commands import electorates, meetings
from quorate_replication.state.commands.audit_rows import action_row, event_row, log_event
from quorate_replication.state.election import Election
from quorate_replication.state.electorates import KINDS
from quorate_replication.state.meetings.meeting import Meeting
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.paper import Paper
from quorate_replication.state.roll.signed import Freeze, Signers
from quorate_replication.state.roll.voters import SealedVoter, Voter
from quorate_replication.state.store import StateStore

HELD = "the election is on hold since a restore; an officer must run `quorate election resume`"


class _Officers:
    """Verifies the signature of an officer of any role."""

    def __init__(self, signers: Signers) -> None:
        self._signers = signers
        self.is_replaying = True
        """Rows of the log were verified once, and 10,000 marks would take seconds."""

    def signed(self, by: bytes, message: bytes, signature: bytes) -> bool:
        return self.is_replaying or self._signers.signed(by, "", message, signature)


def history_of(state: StateStore, sealed: SealedBox) -> ElectionHistory:
    """Return an election's history according to the audit log."""
    return _audit(state, sealed).history


def check_row(
    state: StateStore, sealed: SealedBox, row: bytes, number: int = 0, *, takes: bool = True
) -> str:
    """Return why a row may not enter the log, or "" if it may.

    With `takes`, the audit consumes an allowed row, so the caller must append it next. `number` is
    the voter that a `differs` row is about.
    """
    audit = _audit(state, sealed)
    audit.cast = partial(_ballot_of, state, sealed, number)
    try:
        action = audit_log.read(row)
        error = _restore_forbids(sealed, action) or audit.try_append(action, commit=takes)
    except ValueError as why:
        return str(why)
    if takes and not error:
        state.audits[sealed.e] = (audit, len(state.audit_log) + 1)
    return error


def _restore_forbids(sealed: SealedBox, row: Action) -> str:
    """Apply rules 2 and 3 of `restored` to a row."""
    if (restored := sealed.restored) is None:
        return ""
    may_annul = sealed.ballots is None or not restored.registrar
    if restored.is_held and not (row.what == "annul" and may_annul):
        return HELD
    if row.by and restored.registrar and row.by != restored.registrar:
        return (
            "the election is from before a restore; ask the operator for former-registrar.key, "
            "and put it beside your own key"
        )
    awaits_count = restored.can_sign and not sealed.outcome
    if row.by and not restored.registrar and awaits_count and row.what != "annul":
        return (
            "the former registrar's key was not restored, so the ballots could not be counted "
            "after this step; let the trustees finish without it, or annul the election"
        )
    return ""


def _audit(state: StateStore, sealed: SealedBox) -> ActionAuditor:
    """Return the election's audit, updated to the last row."""
    audit, known = state.audits.get(sealed.e, (None, 0))
    officers = _Officers(state.signed.signers)
    if audit is None:
        audit = ActionAuditor(sealed.terms, officers, (), _no_voter)
    audit.steps = sealed.step_hashes()
    for row in state.audit_log.chain_after(sealed.chain, known):
        if _may_be_about(sealed, row):
            _replay(audit, audit_log.read(row))
    officers.is_replaying = False
    state.audits[sealed.e] = (audit, len(state.audit_log))
    return audit


def _no_voter(_: bytes) -> None:
    """Find no voter for any key. This is only used to replay rows that were already checked."""


def _replay(audit: ActionAuditor, row: Action) -> None:
    for _ in audit.problems([row]):
        pass  # the row was checked when it was appended


def _may_be_about(sealed: SealedBox, row: bytes) -> bool:
    e = to_base64(sealed.e).encode()
    election_id = to_base64(sealed.terms.election_id).encode()
    return e in row or election_id in row


def _ballot_of(state: StateStore, sealed: SealedBox, number: int, key: bytes) -> bytes | None:
    """Return the ballot cast with a key: b"" if there is none, None if the key is unknown.

    The answer is also None before the close, because a ballot may still arrive, and once the
    ballots are deleted. A ballot with a bad signature does not count and reaches no board. In an
    electorate, an entry's replaced keys are known too.
    """
    signed = state.roll_of(sealed.terms.electorate_id)
    election = state.sealed(sealed.e)
    voter = signed.voters.voter(number)
    if sealed.roll is None or voter is None or election is None or election.deletion is not None:
        return None
    if _casting_key(state, election, voter) != key:
        earlier = signed.log.rows[: sealed.roll.count] if sealed.terms.codes else ()
        return b"" if _has_had(number, key, earlier) else None
    held = election.participation.get(voter.name, b"")
    return held[SIGNATURE_BYTES:] if held and is_signed_by_voter(sealed.e, key, held) else b""


def _has_had(number: int, key: bytes, rows: Sequence[bytes]) -> bool:
    """Return whether some batches give this ballot key to this number."""
    written = to_base64(key)
    named = written.encode()
    found = (cast("dict[str, Any]", from_json(row))["acts"] for row in rows if named in row)
    return any(
        (act["number"], act.get("ballot_key")) == (number, written)
        for acts in found
        for act in acts
    )


def has_valid_ballot(state: StateStore, election: Election[SealedBox], voter: Voter) -> bool:
    """Return whether a voter has a ballot that is on the board, or will be."""
    key = _casting_key(state, election, voter)
    held = election.participation.get(voter.name, b"")
    return bool(held and key) and is_signed_by_voter(election.box.e, key, held)


def _casting_key(state: StateStore, election: Election[SealedBox], voter: Voter) -> bytes:
    """Return the key of a voter's row on the board: their mark's, or their own at the close."""
    if (mark := election.marks.get(voter.number)) is not None:
        return mark.key
    head = election.box.roll
    rows = state.roll_of(election.electorate_id).log.rows
    return _key_of(voter, rows, len(rows) if head is None else head.count)


def why_key_is_unfit(state: StateStore, election: Election[SealedBox], key: bytes) -> str:
    """Return why a new mark for paper cannot have this ballot key, or ""."""
    if is_of_small_order(key):
        return "anybody could sign with the mark's key"
    of_marks = () if election.paper is None else election.paper.keys
    if key in of_marks or key in state.roll_of(election.electorate_id).voters.keys:
        return "the mark's key is that of an entry, or of another mark"
    return ""


def _key_of(voter: Voter, rows: Sequence[bytes], end: int) -> bytes:
    """Return a voter's ballot key before row `end` of the roll's log, or b"" if there was none.

    A later change of keys must not change whose ballot is whose.
    """
    named = re.compile(b'"number":%d[,}]' % voter.number)
    if not any(map(named.search, islice(rows, end, None))):
        return voter.ballot_key
    for position in reversed(range(end)):
        if named.search(rows[position]):
            row = cast("dict[str, Any]", from_json(rows[position]))
            for act in row.get("acts", [row]):
                if act["number"] == voter.number and "ballot_key" in act:
                    return from_base64(act["ballot_key"])
    return b""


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
    if outcome.is_acceptance:
        named = None if act.what in BEFORE_ANNOUNCEMENT else from_base64(row.payload["election"])
        election = None if named is None else state.sealed(named)
        state.audit_log.add(row.written, act.id, SHARED if election is None else election.box.chain)
        if act.what in ("confirm", "annul"):
            apply_final_action(state, row.payload)
        elif act.what == "close-early":
            _apply_early_close(state, row)
        elif act.what == "paper-done" and election is not None:
            close_sealed(state, election, max(row.at_us, election.end_us))
    return outcome


_REFUSALS = {
    "resume": "the election is not on hold after a restore",
    "clock-back": "the cluster's clock is not ahead of the nodes' clocks",
    "drop-electorate": "an election or a meeting is announced with this electorate",
    "paper-ballots": "the election is sealed, so its papers are cast as sealed ballots",
    "disclose": "it is a meeting's vote; make the whole meeting public instead",
}
_NO_ELECTORATE = (
    "a dispute needs an election with its own list of voters, and this one was announced without "
    "`codes`"
)


def explain_refusal(state: StateStore, act: pb.Act, reading_us: int) -> str:
    """Return the rule that an action breaks, or "". Changes nothing."""
    row = action_row(state, act, reading_us)
    try:
        if act.what in _REFUSALS:
            return _REFUSALS[act.what]
        action = parse_action(act.what, act.object)
        plain = state.elections.get(action.name) if isinstance(action, Dispute) else None
        if plain is not None and not plain.box.is_sealed:
            return _NO_ELECTORATE
        if not isinstance(action, SealedAction):
            return "the election is sealed, so an action must name it by its hash, not by its name"
        fields = read_row(row).payload
        if act.what in BEFORE_ANNOUNCEMENT:
            return _explain_freeze_refusal(state, act.what, fields)
        if act.what == "announce":
            return _announcement_error(state, act.attachment, row)
        election = state.sealed(from_base64(fields.get("election")))
        if election is None:
            return ""
        key = FieldReader(fields).data("key", KEY_BYTES) if act.what == "paper" else b""
        unfit = why_key_is_unfit(state, election, key) if key else ""
        return unfit or check_row(state, election.box, row, takes=False)
    except ValueError as error:
        return str(error)


def thaw_roll(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """End a freeze whose election was never announced."""
    election_id = FieldReader.read(
        row.payload, lambda members: members.data("id", ID_BYTES), act.what
    )
    if election_id not in state.freezes or state.by_id(election_id) is not None:
        return Outcome.ACT_REFUSED
    state.freezes.end(election_id)
    return Outcome.ACCEPTED


def freeze_roll(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Freeze the signed roll at the head that the officer has seen."""
    members = FieldReader(row.payload, act.what)
    election_id = members.data("id", ID_BYTES)
    frozen = members.inner("roll", read_head)
    members.finish()
    log = state.signed.log
    if frozen != log.head or not log.rows:
        return Outcome.ROLL_DIFFERS
    if state.freezes.is_full or freeze_row(state, row.payload["id"]):
        return Outcome.ACT_REFUSED
    if _has_electorate(state, election_id):  # after its board, nothing would end the freeze
        return Outcome.ACT_REFUSED
    state.freezes.begin(election_id, Freeze(frozen))
    return Outcome.ACCEPTED


def _has_electorate(state: StateStore, election_id: bytes) -> bool:
    election = state.by_id(election_id)
    return election is not None and bool(election.electorate_id)


def _explain_freeze_refusal(state: StateStore, what: str, fields: Mapping[str, object]) -> str:
    if what == "thaw":
        announced = state.by_id(from_base64(fields.get("id"))) is not None
        return "it is announced" if announced else "the roll is not frozen for it"
    if _has_electorate(state, from_base64(fields["id"])):
        return "it has its own electorate, and needs no freeze"
    if freeze_row(state, fields["id"]):
        return "the roll was frozen for it before; a new election has a new id"
    return "the roll is already frozen for the maximum number of elections"


def freeze_row(state: StateStore, written_id: object) -> Action | None:
    """Return the row that froze the roll for an election's id, given in base64url."""
    taken = b'"id":' + to_json(written_id)
    rows = reversed(state.audit_log.after(0, len(state.audit_log)))
    found = (row for row in rows if taken in row and row.endswith(b'"what":"freeze"}'))
    return next(map(read_row, found), None)


def read_announcement(attachment: bytes, row: bytes) -> tuple[bytes, Announcement]:
    """Return the definition, and the trustees' part of its announcement. Raises ValueError.

    `attachment`: canonical JSON {"accepts", "checked", "definition"}, as in the record's files.
    """

    def parts(members: FieldReader) -> tuple[bytes, Announcement]:
        definition = to_json(members.mapping("definition"))
        accepts = members.each("accepts", Accept.read, 0, MAX_TRUSTEES)
        checked = read_signatures(members, "checked", "trustee")
        return definition, Announcement(accepts, read_row(row), checked, ())

    return FieldReader.read(from_json(attachment), parts, "attachment")


def _announcement_error(state: StateStore, attachment: bytes, row: bytes) -> str:
    definition, announcement = read_announcement(attachment, row)
    terms = parse_sealed_definition(definition)
    freeze = state.freezes.get(terms.election_id)
    errors = trustee_gaps(terms, announcement)
    if freeze is not None and freeze.reissued > terms.reissues:
        lost = f"{freeze.reissued} letters were replaced since the freeze"
        errors.append(f"{lost}, and the definition allows {terms.reissues}")
    if terms.meeting and not _has_meetings_charter(state, terms):
        errors.append("its keys are not those of the meeting's charter")
    if terms.meeting and not terms.codes and state.freezes.is_full:
        errors.append("the roll is already frozen for the maximum number of elections")
    if terms.codes and not terms.meeting and (error := _electorate_error(state, terms)):
        errors.append(error)
    return "; ".join(errors)


def announce(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Create a sealed election from the definition in the attachment."""
    if len(act.attachment) > limits.MAX_ANNOUNCEMENT_BYTES:
        return Outcome.MALFORMED
    definition, announcement = read_announcement(act.attachment, row.written)
    terms = parse_sealed_definition(definition)
    if from_base64(announcement.act.payload["election"]) != terms.e or not limits.is_name(
        terms.title
    ):
        return Outcome.MALFORMED
    has_token = len(act.read_token) == READ_TOKEN_BYTES
    needs_token = terms.audience and not terms.meeting
    if needs_token and not (has_token and hash_read_token(act.read_token) == terms.audience):
        return Outcome.MALFORMED
    if (outcome := _check_setting(state, terms)) is not Outcome.ACCEPTED:
        return outcome
    if trustee_gaps(terms, announcement):
        return Outcome.ACT_REFUSED
    if terms.title in state.elections:
        return Outcome.NAME_TAKEN
    if terms.ends_us <= announcement.act.at_us:
        return Outcome.END_TIME_PASSED
    election = Election(
        name=terms.title,
        creator="",
        request_id=act.id,
        end_us=terms.ends_us,
        born_closed=False,
        box=SealedBox(
            definition,
            accepts=to_json([each.as_json() for each in announcement.accepts]),
            checked=to_json(signatures_json(announcement.checked, "trustee")),
            act=row.written,
        ),
        paper=Paper.allowing(terms.paper_s),
    )
    room = state.quotas.check_all(election.text_bytes)
    if room is Outcome.ACCEPTED:
        _attach_voters(state, election, act.read_token)
        state.add_election(election)
    return room


def _attach_voters(state: StateStore, election: Election[SealedBox], read_token: bytes) -> None:
    """Give a new election its entitled set or its electorate, or freeze the roll for it."""
    terms = election.box.terms
    meeting = state.meetings.of_vote(election.name)
    meetings.attach(state, election)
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
    """Check a definition against the roll, its freeze, and the meetings."""
    if terms.meeting:
        return _check_meeting_vote(state, terms, terms.meeting.entitled)
    freeze = state.freezes.get(terms.election_id)
    if terms.codes:
        electorate = electorates.unannounced(state, terms.election_id, terms.roll)
        is_current = freeze is None and electorate is not None
    else:
        is_current = freeze is not None and freeze.roll == terms.roll
    if not is_current or state.by_id(terms.election_id) is not None:
        return Outcome.ROLL_DIFFERS
    if freeze.reissued > terms.reissues if freeze else _electorate_error(state, terms):
        return Outcome.ACT_REFUSED
    return meetings.check_announcement(state, terms.title, None, terms.questions)


def _electorate_error(state: StateStore, terms: Definition) -> str:
    """Return why an election's own electorate would fail the audit, or ""."""
    electorate = state.electorates.get_or_empty(terms.election_id)
    if not electorate.is_sorted:
        return "its electorate must only add members, in ascending order of their numbers"
    if electorate.roll.groups.weights(KINDS) != {of.weight: of.holders for of in terms.classes}:
        return "its weight classes are not those of its electorate"
    return ""


def _check_meeting_vote(state: StateStore, terms: Definition, entitled: EntitledSet) -> Outcome:
    """Check that a definition is the vote that was opened, on the roll as it is now."""
    outcome = meetings.check_announcement(state, terms.title, entitled.digest, terms.questions)
    meeting = state.meetings.of_vote(terms.title)
    vote = None if meeting is None else meeting.vote(terms.title)
    if outcome is not Outcome.ACCEPTED or meeting is None or vote is None:
        return outcome
    is_new = state.by_id(terms.election_id) is None and not freeze_row(
        state, to_base64(terms.election_id)
    )
    can_freeze = terms.codes or not state.freezes.is_full
    if not is_new or not can_freeze or not _has_meetings_charter(state, terms):
        return Outcome.ACT_REFUSED
    draft = VoteDraft.read(vote.draft)
    log = state.roll_of(meeting.electorate_id).log
    drafted = draft.definition(meeting.terms, 0)
    small = small_in_meeting(drafted, count_every_ballot=draft.count_every_ballot)
    if terms.small != small or not _has_rules_of(terms, drafted, entitled):
        return Outcome.DRAFT_CHANGED
    if not _has_settings_of(terms, drafted, meeting):
        return Outcome.DRAFT_CHANGED
    held = Counter(proxy.holder for proxy in entitled.proxies)
    if terms.codes and max(held.values(), default=0) > meeting.terms.max_proxies:
        return Outcome.ATTENDANCE_DIFFERS  # the limit fell since the opening, and audits check it
    now = meetings.entitled_set(state, meeting, draft.excluded, entitled.revision)
    is_current = terms.roll == log.head and now.digest == entitled.digest
    return Outcome.ACCEPTED if is_current else Outcome.ROLL_DIFFERS


def _has_settings_of(terms: Definition, drafted: PlainDefinition, meeting: Meeting) -> bool:
    """Return whether a vote has the codes, the readers, the paper and the unit of its meeting."""
    audience = hash_read_token(meeting.access.read_token) if drafted.audience == MEMBERS else b""
    expected = drafted.codes, audience, drafted.officers_see_voters
    is_alike = (terms.paper_s, terms.weight_unit) == (drafted.paper_s, drafted.weight_unit)
    return is_alike and (terms.codes, terms.audience, terms.officers_see_voters) == expected


def _has_meetings_charter(state: StateStore, terms: Definition) -> bool:
    meeting = state.meetings.of_vote(terms.title)
    charter = Charter.of(terms)
    return meeting is not None and charter is not None and charter.written == meeting.terms.charter


def _has_rules_of(terms: Definition, drafted: PlainDefinition, entitled: EntitledSet) -> bool:
    """Return whether a vote has its draft's members and weighting, and the chair can close it."""
    members = entitled.presence.members
    weighting = (
        list(map(is_weighted, terms.questions)),
        list(map(drafted.is_weighted, drafted.questions)),
    )
    is_weighted_alike = members.weight == members.voters or weighting[0] == weighting[1]
    return terms.groups == drafted.groups and terms.close_by_hand and is_weighted_alike


def log_if_allowed(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Accept an action on an announced election if the auditor's rules allow its row."""
    fields = row.payload
    election = state.sealed(from_base64(fields.get("election")))
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    if election.annulled_because:
        return Outcome.ELECTION_ANNULLED
    if election.deletion is not None:
        return Outcome.ELECTION_DELETED
    if act.what == "outcome" and from_base64(fields.get("hash")) != election.box.outcome:
        return Outcome.ELECTION_OPEN
    if act.what == "annul" and not _is_reason(fields.get("reason")):
        return Outcome.REASON_INVALID
    if check_row(state, election.box, row.written):
        return Outcome.ACT_REFUSED
    return Outcome.ACCEPTED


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


def _apply_early_close(state: StateStore, row: Action) -> None:
    """End online voting, right after the officer's row was added.

    This is the ordinary end, at this point of the log. So every ballot that was accepted before
    is on the board, and no new one is accepted afterwards, whatever any clock says.
    """
    election = state.sealed(from_base64(row.payload["election"]))
    if election is not None:
        election = state.mutable(election)
        election.end_us = row.at_us
        if not state.await_paper(election):
            close_sealed(state, election, row.at_us)
        state.eligible.ended(election.name)


def _is_reason(reason: object) -> bool:
    """Return whether a reason is valid. An empty one would not mark the election as annulled."""
    return isinstance(reason, str) and 0 < len(reason.encode()) <= limits.MAX_REASON_BYTES


def apply_final_action(state: StateStore, fields: Mapping[str, object]) -> None:
    """Apply the action that confirms or annuls an election, right after its row was added."""
    election = state.sealed(from_base64(fields["election"]))
    if election is None or election.box.last_actions is not None:
        return
    changing = state.mutable(election)
    changing.box.last_actions = _audit_head(state, election.box)
    last = history_of(state, election.box).final_action
    if last is not None and last.what == "annul":
        state.annul(changing, str(last.payload["reason"]))
        state.freezes.end(election.box.terms.election_id)


def cast_sealed(state: StateStore, command: pb.CastSealed, batch: pb.Batch) -> Outcome:
    """Store a sealed ballot, or reject it."""
    found = _find_voter(state, command)
    if isinstance(found, Outcome):
        return found
    election, voter = found
    cast = command.signature + command.ballot
    present = election.participation.get(voter.name, b"")
    if present != cast:
        on_paper = command.number in election.marks
        outcome = _check_timing(state, election, batch, on_paper=on_paper)
        if outcome is not Outcome.ACCEPTED:
            return outcome
        if on_paper and not is_signed_by_voter(election.box.e, voter.ballot_key, cast):
            return Outcome.SIGNATURE_INVALID
        if present and (
            not is_signed_by_voter(election.box.e, voter.ballot_key, cast)
            or is_signed_by_voter(election.box.e, voter.ballot_key, present)
        ):
            good = is_signed_by_voter(election.box.e, voter.ballot_key, cast)
            return Outcome.ALREADY_CAST if good else Outcome.SIGNATURE_INVALID
        election = state.mutable(election)
        election.participation[voter.name] = cast
        if on_paper and election.paper is not None:
            election.paper.count(command.number)
        if not present and election.box.terms.version >= RULES_VERSION:
            election.box.weight += election.box.terms.ballot_weight(command.number, voter.weight)
    state.cast.append(_cast_by(command))
    return Outcome.ACCEPTED


def stored_ballot(state: StateStore, e: bytes, number: int) -> AcceptedBallot | None:
    """Return a voter's stored ballot in an election."""
    if (election := state.sealed(e)) is None:
        return None
    voter = state.roll_of(election.electorate_id).voters.sealed_voter(number)
    if voter is None or voter.name not in election.participation:
        return None
    held = election.participation[voter.name]
    mark = election.marks.get(number)
    key = voter.ballot_key if mark is None else mark.key
    return AcceptedBallot(e, number, key, held[SIGNATURE_BYTES:], held[:SIGNATURE_BYTES])


def precheck_ballot(state: StateStore, command: pb.CastSealed) -> Outcome | None:
    """Return a ballot's outcome if it is known without proposing it, or else None.

    A ballot that is already stored is accepted. Casting needs no login, so this check keeps ballots
    signed with unknown keys out of the log.
    """
    found = _find_voter(state, command)
    if isinstance(found, Outcome):
        return found
    election, voter = found
    present = election.participation.get(voter.name, b"")
    if present == command.signature + command.ballot:
        return Outcome.ACCEPTED
    if state.is_over(election) if command.number in election.marks else state.is_closed(election):
        return Outcome.ELECTION_CLOSED
    stays = present and is_signed_by_voter(election.box.e, voter.ballot_key, present)
    return Outcome.ALREADY_CAST if stays else None


def _cast_by(command: pb.CastSealed) -> AcceptedBallot:
    return AcceptedBallot(
        command.election, command.number, command.key, command.ballot, command.signature
    )


def may_vote(
    state: StateStore, election: Election[SealedBox], number: int, group: str, on_roll: int
) -> bool:
    """Return whether a voter of the election's roll, with the weight `on_roll`, has a ballot."""
    terms = election.box.terms
    freeze = state.freezes.get(terms.election_id)
    if freeze is not None and number in freeze.added and not terms.late_roll:
        return False
    weights = {each.weight for each in terms.classes}
    weight = terms.ballot_weight(number, on_roll)
    return meetings.may_cast(election, number, group) and weight in weights


def _find_voter(
    state: StateStore, command: pb.CastSealed
) -> tuple[Election[SealedBox], SealedVoter] | Outcome:
    """Return a ballot's election and voter if the voter is eligible and its size is right."""
    election = state.sealed(command.election)
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    if election.deletion is not None:
        return Outcome.ELECTION_DELETED
    if election.annulled_because:
        return Outcome.ELECTION_ANNULLED
    terms = election.box.terms
    voter = state.roll_of(election.electorate_id).voters.sealed_voter(command.number)
    if voter is None:
        return Outcome.NUMBER_UNKNOWN
    if (mark := election.marks.get(command.number)) is not None:
        if voter.ballot_key == command.key:  # only its holder learns of the mark
            return Outcome.ON_PAPER
        voter = voter._replace(ballot_key=mark.key)
    if voter.ballot_key != command.key:
        return Outcome.KEY_REPLACED
    if not may_vote(state, election, command.number, voter.group, voter.weight):
        return Outcome.GROUP_NOT_ALLOWED
    well_formed = len(command.signature) == SIGNATURE_BYTES
    if not well_formed or len(command.ballot) != terms.entry_bytes(0):
        return Outcome.VOTE_INVALID
    return election, voter


def _check_timing(
    state: StateStore, election: Election[SealedBox], batch: pb.Batch, *, on_paper: bool
) -> Outcome:
    """Check that the election is open for a new ballot.

    Unlike in other elections, a ballot that only the proposer's clock found late may be sent again.
    The voter has only this ballot, and one wrong or dishonest proposer could otherwise exclude them
    for good.
    """
    is_in_time = election.accepts_at(state.clock.now_us, batch.clock_us)
    if not (election.takes_paper_at(batch.clock_us) if on_paper else is_in_time):
        return Outcome.ELECTION_CLOSED
    is_open = election.box.is_announced
    if not is_open or not election.has_opened(min(state.clock.now_us, batch.clock_us)):
        return Outcome.ELECTION_NOT_OPEN
    return Outcome.ACCEPTED


_NOTES = frozenset({"restored", "differs", "seen", "here"})


def attest(state: StateStore, command: pb.Attest) -> Outcome:
    """Add a node's signature to an attestation."""
    election = state.sealed(command.election)
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    if command.kind in election.box.attested:
        same = election.box.attested[command.kind].subject == command.subject
        return Outcome.ACCEPTED if same else Outcome.RESULT_DIFFERS
    if election.annulled_because and command.kind != pb.Attest.KIND_FINAL:
        return Outcome.ELECTION_ANNULLED
    terms = election.box.terms
    message = election.box.message(command.kind, command.subject)
    if message is None or not 0 < command.node <= len(terms.nodes):
        return Outcome.MALFORMED
    if not is_signed(terms.nodes[command.node - 1].key, message, command.signature):
        return Outcome.SIGNATURE_INVALID
    if _has_signed_another(election.box, command):
        return Outcome.RESULT_DIFFERS
    sealed = state.mutable(election).box
    signed = sealed.pending.setdefault((command.kind, command.subject), {})
    signed.setdefault(command.node, command.signature)
    if len(signed) >= terms.majority:
        _commit(state, sealed, command.kind, command.subject)
    return Outcome.ACCEPTED


def _has_signed_another(sealed: SealedBox, command: pb.Attest) -> bool:
    """Return whether the node has signed a conflicting subject. Only its first one counts."""
    return any(
        kind == command.kind and subject != command.subject and command.node in signed
        for (kind, subject), signed in sealed.pending.items()
    )


def close_sealed(state: StateStore, election: Election[SealedBox], reading_us: int = 0) -> None:
    """Append the closing row, and record the heads of the roll and the audit log after it."""
    election = state.mutable(election)
    election.stop_paper(max(state.clock.now_us, reading_us))
    sealed = election.box
    log_event(state, "close", {"election": to_base64(sealed.e)}, reading_us, chain=sealed.chain)
    sealed.roll = state.roll_of(election.electorate_id).log.head
    sealed.actions = _audit_head(state, sealed)


def _audit_head(state: StateStore, sealed: SealedBox) -> Head:
    if sealed.restored is not None or sealed.chain != SHARED:
        return Head.of(sealed.record_log(state.audit_log.freeze()).rows())
    return state.audit_log.shared_head


def put_step(state: StateStore, command: pb.PutStep) -> Outcome:
    """Record a decrypted layer, whose files a majority has stored."""
    election = state.sealed(command.election)
    if election is None or election.box.board_actions is None:
        return Outcome.ELECTION_NOT_FOUND
    if election.annulled_because:
        return Outcome.ELECTION_ANNULLED
    known = election.box.steps
    if 0 < command.layer <= len(known):
        same = known[command.layer - 1].step == command.step
        return Outcome.ACCEPTED if same else Outcome.RESULT_DIFFERS
    files = step_files(command.files)
    weights = [of.weight for of in files]
    hashes = [command.step, *(each for of in files for each in (of.list, of.account))]
    layers = len(election.box.terms.trustees)
    if command.layer != len(known) + 1 or command.layer > layers:
        return Outcome.MALFORMED
    if weights != sorted(set(weights)) or any(len(each) != HASH_BYTES for each in hashes):
        return Outcome.MALFORMED
    if not {each.weight for each in election.box.terms.classes}.issuperset(weights):
        return Outcome.MALFORMED
    sealed = state.mutable(election).box
    sealed.steps = (*known, Step(command.step, files))
    if command.layer == layers:
        opened = any(step.files for step in sealed.steps)
        sealed.counted_actions = _audit_head(state, sealed) if opened else sealed.board_actions
    return Outcome.ACCEPTED


def put_note(state: StateStore, command: pb.PutNote, reading_us: int) -> Outcome:
    """Append a row of the cluster itself if the rules allow it. A repeat adds nothing."""
    if command.what not in _NOTES or len(command.object) > limits.MAX_OBJECT_BYTES:
        return Outcome.MALFORMED
    try:
        sealed = _box_of_note(state, command)
    except ValueError:
        return Outcome.MALFORMED
    if sealed is None:
        return Outcome.ELECTION_NOT_FOUND
    if cluster_row_hash(command.what, command.object) in history_of(state, sealed).cluster_rows:
        return Outcome.ACCEPTED
    row = event_row(state, command.what, command.object, reading_us)
    if check_row(state, sealed, row, command.number):
        return Outcome.ACT_REFUSED
    state.audit_log.add(row, b"", sealed.chain)
    return Outcome.ACCEPTED


def check_note(state: StateStore, command: pb.PutNote) -> str:
    """Return why a note may not enter the log, or "". Changes nothing."""
    try:
        sealed = _box_of_note(state, command)
    except ValueError as error:
        return str(error)
    if sealed is None:
        return "names no sealed election of this cluster"
    if cluster_row_hash(command.what, command.object) in history_of(state, sealed).cluster_rows:
        return ""
    row = event_row(state, command.what, command.object, 0)
    return check_row(state, sealed, row, command.number, takes=False)


def _box_of_note(state: StateStore, command: pb.PutNote) -> SealedBox | None:
    """Return the box of the election that a note is about. Raises ValueError."""
    e = FieldReader(from_json(command.object), command.what).data("election", HASH_BYTES)
    election = state.sealed(e)
    return None if election is None else election.box


def _commit(state: StateStore, sealed: SealedBox, kind: int, subject: bytes) -> None:
    signed = sealed.pending[kind, subject]
    sealed.attested[kind] = Attested(subject, tuple(sorted(signed.items())))
    sealed.pending = {what: other for what, other in sealed.pending.items() if what[0] != kind}
    if kind == pb.Attest.KIND_FINAL and sealed.restored is not None:
        sealed.restored = sealed.restored._replace(escrow=b"")
    if kind == pb.Attest.KIND_BOARD:
        sealed.board_actions = _audit_head(state, sealed)
        state.freezes.end(sealed.terms.election_id)
