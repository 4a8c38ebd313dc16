"""Casting a ballot in a sealed election. It takes one call, and no login.

The voter sends their number, the encrypted ballot, and a signature by their ballot key. The state
mostly stores the ballot without verifying that signature, so a stored ballot may be forged. The
board, which is the public list of the ballots, takes only valid ones.

Rule 1: a signature is verified here only if the voter already has a ballot. Each node verifies it
before signing a receipt, and no ballot with a bad signature reaches the board.
Rule 2: if a voter has two ballots, both are verified and a forged one gives way. So a dishonest
proposer cannot keep a voter from voting. Of two valid ballots the first stays.
Rule 3: a number that is marked for paper casts only with its mark's key. That signature is always
verified here, so the number of papers is that of the board.
"""

from quorate_proto.internal import command_pb2 as pb
from quorate_record.formats.definition import RULES_VERSION
from quorate_replication.state.ballot_box.sealed import (
    SIGNATURE_BYTES,
    AcceptedBallot,
    SealedBox,
    is_signed_by_voter,
)
from quorate_replication.state.commands import meetings
from quorate_replication.state.election import Election
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.voters import SealedVoter
from quorate_replication.state.store import StateStore


def cast_sealed(state: StateStore, command: pb.CastSealed, batch: pb.Batch) -> Outcome:
    """Store a sealed ballot, or reject it."""
    election_and_voter = _find_voter(state, command)
    if isinstance(election_and_voter, Outcome):
        return election_and_voter
    election, voter = election_and_voter

    is_repeat = election.participation.get(voter.name) == command.signature + command.ballot
    if not is_repeat:
        outcome = _add_ballot(state, election, voter, command, batch)
        if outcome is not Outcome.ACCEPTED:
            return outcome

    # A repeat is listed too, so that it gets its receipt.
    accepted = AcceptedBallot(
        command.election, command.number, command.key, command.ballot, command.signature
    )
    state.cast.append(accepted)
    return Outcome.ACCEPTED


def _add_ballot(
    state: StateStore,
    election: Election[SealedBox],
    voter: SealedVoter,
    command: pb.CastSealed,
    batch: pb.Batch,
) -> Outcome:
    """Store an eligible voter's ballot that is not stored yet, or reject it."""
    on_paper = command.number in election.marks
    outcome = _check_timing(state, election, batch, on_paper=on_paper)
    if outcome is not Outcome.ACCEPTED:
        return outcome

    ballot = command.signature + command.ballot
    earlier_ballot = election.participation.get(voter.name, b"")
    must_verify = on_paper or bool(earlier_ballot)  # rules 1 and 3
    if must_verify and not is_signed_by_voter(election.box.e, voter.ballot_key, ballot):
        return Outcome.SIGNATURE_INVALID
    if earlier_ballot and is_signed_by_voter(election.box.e, voter.ballot_key, earlier_ballot):
        return Outcome.ALREADY_CAST  # rule 2

    election = state.mutable(election)
    election.participation[voter.name] = ballot
    if on_paper and election.paper is not None:
        election.paper.count(command.number)
    terms = election.box.terms
    # A forged earlier ballot has already added the voter's weight. Old definitions keep no total.
    if not earlier_ballot and terms.version >= RULES_VERSION:
        election.box.weight += terms.ballot_weight(command.number, voter.weight)
    return Outcome.ACCEPTED


def precheck_ballot(state: StateStore, command: pb.CastSealed) -> Outcome | None:
    """Return a ballot's outcome if it is known without proposing it, or else None.

    A ballot that is already stored is accepted. Casting needs no login, so this check keeps ballots
    signed with unknown keys out of the log.
    """
    election_and_voter = _find_voter(state, command)
    if isinstance(election_and_voter, Outcome):
        return election_and_voter
    election, voter = election_and_voter

    earlier_ballot = election.participation.get(voter.name, b"")
    if earlier_ballot == command.signature + command.ballot:
        return Outcome.ACCEPTED

    # Papers are still taken after online voting has closed.
    on_paper = command.number in election.marks
    is_too_late = state.is_over(election) if on_paper else state.is_closed(election)
    if is_too_late:
        return Outcome.ELECTION_CLOSED
    if earlier_ballot and is_signed_by_voter(election.box.e, voter.ballot_key, earlier_ballot):
        return Outcome.ALREADY_CAST
    return None


def stored_ballot(state: StateStore, election_hash: bytes, number: int) -> AcceptedBallot | None:
    """Return the stored ballot of the voter with this number."""
    election = state.sealed(election_hash)
    if election is None:
        return None
    voter = state.roll_of(election.electorate_id).voters.sealed_voter(number)
    if voter is None or voter.name not in election.participation:
        return None

    signed_ballot = election.participation[voter.name]
    mark = election.marks.get(number)
    return AcceptedBallot(
        election=election_hash,
        number=number,
        key=voter.ballot_key if mark is None else mark.key,
        ballot=signed_ballot[SIGNATURE_BYTES:],
        signature=signed_ballot[:SIGNATURE_BYTES],
    )


def may_vote(
    state: StateStore, election: Election[SealedBox], number: int, group: str, roll_weight: int
) -> bool:
    """Return whether an entry of the election's roll is entitled to a ballot."""
    terms = election.box.terms
    freeze = state.freezes.get(terms.election_id)
    joined_late = freeze is not None and number in freeze.added
    if joined_late and not terms.late_roll:
        return False
    weight = terms.ballot_weight(number, roll_weight)
    return meetings.may_cast(election, number, group) and weight in election.box.terms.class_weights


def _find_voter(
    state: StateStore, command: pb.CastSealed
) -> tuple[Election[SealedBox], SealedVoter] | Outcome:
    """Return a ballot's election and voter, or the rejection.

    The voter must be eligible, and the ballot must have their key and the right size.
    """
    election = state.sealed(command.election)
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    if election.deletion is not None:
        return Outcome.ELECTION_DELETED
    if election.annulled_because:
        return Outcome.ELECTION_ANNULLED

    voter = state.roll_of(election.electorate_id).voters.sealed_voter(command.number)
    if voter is None:
        return Outcome.NUMBER_UNKNOWN
    mark = election.marks.get(command.number)
    if mark is not None:
        if voter.ballot_key == command.key:  # only a caller with that key learns of the mark
            return Outcome.ON_PAPER
        voter = voter._replace(ballot_key=mark.key)  # rule 3
    if voter.ballot_key != command.key:
        return Outcome.KEY_REPLACED
    if not may_vote(state, election, command.number, voter.group, voter.weight):
        return Outcome.GROUP_NOT_ALLOWED

    ballot_bytes = election.box.terms.entry_bytes(0)  # with no layer decrypted yet
    if len(command.signature) != SIGNATURE_BYTES or len(command.ballot) != ballot_bytes:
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
    cluster_us = state.clock.now_us
    if on_paper:
        is_in_time = election.takes_paper_at(batch.clock_us)
    else:
        is_in_time = election.accepts_at(cluster_us, batch.clock_us)
    if not is_in_time:
        return Outcome.ELECTION_CLOSED
    if not election.box.is_announced or not election.has_opened(min(cluster_us, batch.clock_us)):
        return Outcome.ELECTION_NOT_OPEN
    return Outcome.ACCEPTED
