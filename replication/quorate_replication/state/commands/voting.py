"""Voters' commands: casting a ballot and creating an election.

Extending and withdrawing are here too; officers' actions share them. Rejections appear in the order
in which they are checked.
"""

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_record.meetings import card_name, is_card_group
from quorate_replication.state import limits
from quorate_replication.state.audit_log import Withdrawal
from quorate_replication.state.ballot_box.simple import (
    SimpleBox,
    check_ballot_paper,
    pack_ballot_paper,
)
from quorate_replication.state.election import Election, was_late
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.voters import VoterSummary
from quorate_replication.state.store import StateStore


def extend(
    state: StateStore, election: Election, request_id: bytes, end_us: int, batch: pb.Batch
) -> Outcome:
    """Move an election's end later."""
    if not is_in_time(state, election, request_id, batch):
        return Outcome.ELECTION_CLOSED
    election = state.mutable(election)
    outcome = election.extend(request_id, end_us, bounded=batch.version >= DataFormat.V2)
    if outcome is Outcome.ACCEPTED:
        state.end_moved(election)
    return outcome


def is_in_time(state: StateStore, election: Election, request_id: bytes, batch: pb.Batch) -> bool:
    """Return whether a change comes before the end. A request that was once late stays late."""
    late = election.late_extensions
    if election.is_closed(state.clock.now_us) or was_late(request_id, late):
        return False
    if not election.accepts_at(state.clock.now_us, batch.clock_us):
        state.mutable(election).late_extensions = with_late(late, request_id, batch)
        return False
    return True


def with_late(late: tuple[bytes, ...], request_id: bytes, batch: pb.Batch) -> tuple[bytes, ...]:
    """Return the late requests to remember. Batch version 1 kept only the last one."""
    return (*late, request_id) if batch.version >= DataFormat.V2 else (request_id,)


def withdraw(state: StateStore, request_id: bytes, name: str, reason: str) -> Outcome:
    """Remove an election, or annul it if anybody has voted."""
    if not 0 < len(reason.encode()) <= limits.MAX_REASON_BYTES:
        return Outcome.REASON_INVALID
    election = state.elections.get(name)
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    if election.annulled_because:
        return Outcome.ELECTION_ANNULLED
    if election.deletion is not None:
        return Outcome.ELECTION_DELETED
    if election.box.is_sealed:  # its record must say who did it, and why
        return Outcome.ACT_REFUSED
    withdrawal = Withdrawal(
        request_id=request_id,
        name=election.name,
        reason=reason,
        creator=election.creator,
        creation_id=election.request_id,
        annulled=not election.is_untouched,
    )
    state.withdrawals.add(withdrawal)
    if withdrawal.annulled:
        state.annul(election, reason)
    else:
        state.remove_election(election)
    return withdrawal.outcome


def cast_ballot(state: StateStore, command: pb.CastBallot, batch: pb.Batch) -> Outcome:
    """Count a ballot, or reject it."""
    election = state.elections.get(command.election_name)
    bearer = command.bearer
    request_id = command.request_id
    card = command.card if batch.version >= DataFormat.V5 else 0
    name = card_name(card) if card else bearer.voter_name
    if election is None or election.box.is_sealed or election.is_closed(state.clock.now_us):
        state.forgetting.residue += 1  # no close is to come that would purge this entry
    if election is not None and election.has_counted(name, request_id):
        return Outcome.ACCEPTED
    if election is not None and election.deletion is not None:  # it may be a repeat of that kind
        return Outcome.ELECTION_DELETED
    voter = _summary(state, bearer)
    if voter is None:
        return Outcome.INVALID_TOKEN
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    if election.annulled_because:
        return Outcome.ELECTION_ANNULLED
    if election.box.is_sealed:  # it takes sealed ballots only
        return Outcome.VOTE_INVALID if command.vote else Outcome.CHOICE_NOT_FOUND
    voter = _acting_in(state, election, bearer, voter)
    if voter is None or not (weight := _weight_of(election, voter, card)):
        return Outcome.NOT_ENTITLED if election.entitled or card else Outcome.GROUP_NOT_ALLOWED
    number = card or voter.number
    rejection = Outcome.ON_PAPER if number in election.marks else None
    if rejection := rejection or _check_timing(state, election, name, request_id, batch):
        return rejection
    vote = command.vote if batch.version >= DataFormat.V4 else b""
    return state.mutable(election).count(name, command.choice, request_id, vote, weight, number)


def rejection_after_deletion(state: StateStore, name: str, bearer: pb.Bearer) -> Outcome:
    """Return what a new ballot would get if the election's ballots had not been deleted.

    The course API has no code for the deletion, and its requests are never repeats.
    """
    voter = _summary(state, bearer)
    if voter is None:
        return Outcome.INVALID_TOKEN
    election = state.elections[name]
    is_allowed = election.annulled_because or _weight_of(election, voter, 0)
    is_over = is_allowed or election.electorate_id  # nothing says any more who had an entry
    return Outcome.ELECTION_CLOSED if is_over else Outcome.GROUP_NOT_ALLOWED


def _acting_in(
    state: StateStore, election: Election, bearer: pb.Bearer, login: VoterSummary
) -> VoterSummary | None:
    """Like `StateStore.entry_for`, for a login that is already found."""
    if bearer.electorate == election.electorate_id:
        return login
    entry = state.entry_for(election.electorate_id, bearer)
    return None if entry is None else VoterSummary(entry.group, entry.weight, entry.number)


def _summary(state: StateStore, bearer: pb.Bearer) -> VoterSummary | None:
    """Like `StateStore.login`, but faster."""
    return state.roll_of(bearer.electorate).roll.summary(bearer.voter_name, bearer.key_version)


def _weight_of(election: Election, voter: VoterSummary, card: int) -> int:
    """Return the weight of the voter's own ballot, or of a card's; 0 if they may not cast it."""
    entitled = election.entitlement
    if entitled is None:
        is_member = bool(election.electorate_id) or voter.group in election.box.groups
        is_allowed = is_member and not is_card_group(voter.group)
        return voter.weight if is_allowed and not card else 0
    if not card:
        return entitled.weight_of(voter.number)
    is_own = card == voter.number and is_card_group(voter.group)
    is_held = is_own or any(proxy.card == card for proxy in entitled.cards_of(voter.number))
    return entitled.weight_of(card) if is_held else 0


def _check_timing(
    state: StateStore, election: Election, name: str, request_id: bytes, batch: pb.Batch
) -> Outcome | None:
    """Return the rejection for a ballot that is late or early, or None."""
    cluster_us = state.clock.now_us
    reading_us = batch.clock_us
    late = election.late.get(name, ())  # a request that was once late stays late
    if late and was_late(request_id, late):
        return Outcome.ELECTION_CLOSED
    if not election.accepts_at(cluster_us, reading_us):
        if not election.is_closed(cluster_us):
            state.mutable(election).late[name] = with_late(late, request_id, batch)
        return Outcome.ELECTION_CLOSED
    if election.box.opens_us and not election.has_opened(min(cluster_us, reading_us)):
        return Outcome.ELECTION_NOT_OPEN
    return None


def create_election(state: StateStore, command: pb.CreateElection, batch: pb.Batch) -> Outcome:
    """Create an election for a voter, or reject it."""
    bounded = batch.version >= DataFormat.V2
    groups = tuple(dict.fromkeys(command.groups))
    choices = tuple(command.choices)
    paper = pack_ballot_paper(groups, choices)
    answer = _repeated_creation(state, command, paper if bounded else None)
    if answer is not None:
        return answer
    creator = state.login(command.bearer)
    if creator is None:
        return Outcome.INVALID_TOKEN
    is_on_roll = not command.bearer.electorate and not is_card_group(creator.group)
    if not is_on_roll or not state.creators.allows(creator.group):
        return Outcome.NOT_A_CREATOR
    error = check_ballot_paper(command.name, groups, choices, bounded=bounded)
    if error is not Outcome.ACCEPTED:
        return error
    election = Election(
        name=command.name,
        creator=creator.name,
        request_id=command.request_id,
        box=SimpleBox(paper, [0] * len(choices)),
        end_us=command.end_us,
        born_closed=command.end_us <= batch.clock_us,
        creator_since=creator.since,
    )
    return _add_election(state, election, bounded=bounded)


def _repeated_creation(
    state: StateStore, command: pb.CreateElection, paper: bytes | None
) -> Outcome | None:
    """Return the answer to a request that has already created an election, or None.

    `paper` is compared with that election's ballot paper, unless it is None.
    """
    creator = command.bearer.voter_name
    if state.withdrawals.created(command.name, creator, command.request_id):
        return Outcome.ELECTION_WITHDRAWN
    known = state.elections.get(command.name)
    if known is None or known.annulled_because:
        return None
    if (known.request_id, known.creator) != (command.request_id, creator):
        return None
    same = paper is None or (isinstance(known.box, SimpleBox) and paper == known.box.paper)
    return Outcome.ACCEPTED if same else Outcome.REQUEST_ID_REUSED


def _add_election(state: StateStore, election: Election, *, bounded: bool) -> Outcome:
    """Add a new election if its end, its name and the quotas allow it."""
    if not limits.is_time(election.end_us):
        return Outcome.END_TIME_INVALID
    if state.has_name(election.name):
        return Outcome.NAME_TAKEN
    if bounded:
        room = state.quotas.check(
            election.creator, election.text_bytes, state.clock.now_us, state.open_until
        )
        if room is not Outcome.ACCEPTED:
            return room
    elif len(state.elections) >= limits.MAX_ELECTIONS_V1:
        return Outcome.TOO_MANY_ELECTIONS
    state.add_election(election)
    return Outcome.ACCEPTED
