"""The signed actions `notice`, `remark`, `disputed` and `disclose`, and a summary of corrections.

A correction is anything that officers change after the announcement. A notice is a text that they
add to the ballot, and a remark one that they add to the result. A dispute records that a member
says that the ballot under their entry is not theirs. A disclosure makes public an election or a
meeting that was for members only.

Rule 1: a notice comes before the end, and stays for good.
Rule 2: a dispute is about an entry that has a ballot, or a mark for paper. The ballot stays and
counts, or the registrar could undo anybody's vote.
Rule 3: a remark comes after the published result, stays for good, and changes no count. A sealed
election takes it only once it is confirmed. No record has its row, since released audits refuse a
row on their election that they do not know.
"""

from typing import NamedTuple, cast

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.electorate import MAX_NOTICES
from quorate_proto.signing.encoding import FieldReader, from_base64
from quorate_record.action_types import Disclose, Dispute, Notice, Remark
from quorate_record.formats import audit_log
from quorate_record.formats.audit_log import Action
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.commands.all_voted import have_all_voted
from quorate_replication.state.commands.audit_rows import action_row
from quorate_replication.state.commands.paper import ballot_weight
from quorate_replication.state.commands.sealed_audit import (
    has_valid_ballot,
    history_of,
    log_if_allowed,
)
from quorate_replication.state.commands.voting import is_in_time
from quorate_replication.state.election import Election, holds
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.store import StateStore


class SignedRemark(NamedTuple):
    """A remark's row, and the certificate (DER) that signed it. A lab has no certificates."""

    row: Action
    certificate: bytes


class Summary(NamedTuple):
    """What officers have changed since an announcement; see `quorate.v1.Corrections`."""

    added: int
    may_add: int
    rekeyed: int
    disputed: int
    disputed_weight: int
    notices: tuple[Action, ...]
    extensions_us: tuple[int, ...]
    closed_early: bool
    disputed_marks: int | None = None
    remarks: tuple[SignedRemark, ...] = ()


def corrections_of(state: StateStore, election: Election) -> Summary:
    """Return the corrections of an election of any kind, also after its deletion."""
    corrections = election.corrections
    extensions = tuple(election.extensions.values())
    closed_early = False
    if holds(election, SealedBox):
        history = history_of(state, election.box)
        extensions = tuple(history.extensions)
        closed_early = history.closed_early
    elif holds(election, ContestBox) and not election.annulled_because:
        # The last end that was set counts: after a reopening, it need not be the latest one.
        planned_end_us = extensions[-1] if extensions else election.box.terms.ends_us
        closed_early = election.end_us < planned_end_us and not have_all_voted(state, election)
    remarks = [
        SignedRemark(row, state.signed.signers.certificate(row.by))
        for row in map(audit_log.read, corrections.remarks)
    ]
    return Summary(
        added=corrections.added,
        may_add=corrections.may_add,
        rekeyed=corrections.rekeyed,
        disputed=len(corrections.disputed),
        disputed_weight=sum(corrections.disputed.values()),
        notices=tuple(map(audit_log.read, corrections.notices)),
        extensions_us=extensions,
        closed_early=closed_early,
        disputed_marks=election.disputed_marks if corrections.disputed else None,
        remarks=tuple(remarks),
    )


def post_notice(
    state: StateStore, election: Election, _: Notice, act: pb.Act, batch: pb.Batch
) -> Outcome:
    """Put a notice on the ballot of an unsealed election."""
    if not is_in_time(state, election, act.id, batch):
        return Outcome.ELECTION_CLOSED
    if len(election.corrections.notices) >= MAX_NOTICES:
        return Outcome.TOO_MANY_NOTICES
    election = state.mutable(state.elections[election.name])
    election.corrections.notices += (action_row(state, act, batch.clock_us),)
    return Outcome.ACCEPTED


def post_sealed_notice(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Put a notice on the ballot of a sealed election."""
    election = state.sealed(from_base64(row.payload["election"]))
    if election is not None and not election.annulled_because:
        if not election.accepts_at(state.clock.now_us, row.at_us):
            return Outcome.ELECTION_CLOSED
        if len(election.corrections.notices) >= MAX_NOTICES:
            return Outcome.TOO_MANY_NOTICES
    outcome = log_if_allowed(state, act, row)
    if outcome is Outcome.ACCEPTED and election is not None:
        state.mutable(election).corrections.notices += (row.written,)
    return outcome


def add_remark(state: StateStore, action: Remark, act: pb.Act, batch: pb.Batch) -> Outcome:
    """Add a remark to the result of an election of any kind (rule 3)."""
    election = state.elections.get(action.name)
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    if election.annulled_because:
        return Outcome.ELECTION_ANNULLED
    if not state.is_closed(election):
        return Outcome.NO_RESULT
    if not _has_final_result(election):
        return Outcome.RESULT_NOT_FINAL
    if len(election.corrections.remarks) >= MAX_NOTICES:
        return Outcome.TOO_MANY_REMARKS
    state.mutable(election).corrections.remarks += (action_row(state, act, batch.clock_us),)
    return Outcome.ACCEPTED


def _has_final_result(election: Election) -> bool:
    """Return whether a closed election's result is published and, if it is sealed, confirmed."""
    if holds(election, SealedBox):
        return election.box.last_actions is not None
    if holds(election, ContestBox):
        return election.box.published
    return True  # a voter's own election has its result as soon as it closes


def record_dispute(state: StateStore, election: Election, action: Dispute, *_: object) -> Outcome:
    """Record that a member disowns their entry's ballot in an unsealed election."""
    outcome = _check_dispute(state, election, action.number)
    if outcome is Outcome.ACCEPTED:
        _add_dispute(state, election, action.number)
    return outcome


def record_sealed_dispute(state: StateStore, act: pb.Act, row: Action) -> Outcome:
    """Record that a member disowns their entry's sealed ballot."""
    election = state.sealed(from_base64(row.payload["election"]))
    number = FieldReader(row.payload).integer("number", 1)
    if election is not None and not election.annulled_because:
        outcome = _check_dispute(state, election, number)
        if outcome is not Outcome.ACCEPTED:
            return outcome
    outcome = log_if_allowed(state, act, row)
    if outcome is Outcome.ACCEPTED and election is not None:
        _add_dispute(state, election, number)
    return outcome


def adopt(state: StateStore, election_hash: bytes, row: Action) -> None:
    """Count a row that is adopted after a restore, if it is a dispute.

    A dispute is the only correction that can come after the board.
    """
    if row.what != "disputed":
        return
    election = state.sealed(election_hash)
    if election is not None:
        _add_dispute(state, election, cast("int", row.payload["number"]))


def _check_dispute(state: StateStore, election: Election, number: int) -> Outcome:
    """Return ACCEPTED if the entry with this number can be disputed (rule 2), or the rejection."""
    if election.deletion is not None:
        return Outcome.ELECTION_DELETED
    if not election.electorate_id:
        return Outcome.ACT_REFUSED
    entry = state.roll_of(election.electorate_id).voters.voter(number)
    if entry is None:
        return Outcome.VOTER_NOT_FOUND
    if number in election.corrections.disputed:
        return Outcome.ALREADY_DISPUTED
    if number in election.marks:
        return Outcome.ACCEPTED

    # Ballots are stored by login id. A member who left a meeting's electorate may be back under a
    # new number, and a ballot from before that was not cast under this one.
    entitled = election.entitlement
    was_entitled = entitled is None or number in entitled.voters
    has_cast = was_entitled and entry.name in election.participation
    if has_cast and holds(election, SealedBox):
        has_cast = has_valid_ballot(state, election, entry)
    return Outcome.ACCEPTED if has_cast else Outcome.HAS_NOT_CAST


def _add_dispute(state: StateStore, election: Election, number: int) -> None:
    state.mutable(election).corrections.disputed[number] = ballot_weight(state, election, number)


def disclose(state: StateStore, action: Disclose, *_: object) -> Outcome:
    """Make an election, or a meeting with its votes, public for good."""
    if state.meetings.of_vote(action.name) is not None:
        return Outcome.ACT_REFUSED
    meeting = state.meetings.get(action.name)
    election = state.elections.get(action.name)
    if meeting is not None:
        state.meetings.mutable(meeting).access = meeting.access.disclosed()
    elif election is not None:
        state.mutable(election).access = election.access.disclosed()
    else:
        return Outcome.ELECTION_NOT_FOUND
    state.listing_version = object()
    return Outcome.ACCEPTED
