"""Voters' commands: casting a ballot and creating an election.

Extending and withdrawing an election are here too, because officers' actions share them. Each
function checks its rejections in their order of precedence. All nodes must reach the same verdict,
so that order never changes.
"""

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_record.meetings import EntitledSet, card_name, is_card_group
from quorate_replication.state import limits
from quorate_replication.state.audit_log import Withdrawal
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.ballot_box.simple import (
    SimpleBox,
    check_ballot_paper,
    pack_ballot_paper,
)
from quorate_replication.state.commands import removing
from quorate_replication.state.commands.all_voted import close_if_all_voted
from quorate_replication.state.election import Election, holds, was_late
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.voters import VoterSummary
from quorate_replication.state.store import StateStore

# ---------------------------------------------------------------------- casting a ballot


def cast_ballot(state: StateStore, command: pb.CastBallot, batch: pb.Batch) -> Outcome:
    """Count a ballot, or reject it.

    The course API (`proto/voting.proto`) prescribes the checks of `CastVote` and their order. The
    comments give its status codes. The steps between them belong to features that it does not have.
    """
    bearer = command.bearer
    request_id = command.request_id
    card, vote = _read_fields_of_newer_formats(command, batch.version)
    # The holder of a proxy casts its ballot under the name of its voting card.
    voter_name = card_name(card) if card else bearer.voter_name
    election = state.elections.get(command.election_name)

    if election is None or election.box.is_sealed or election.is_closed(state.clock.now_us):
        # This ballot is in the log, and no later end of its election will make the nodes remove
        # it. So this node is told to do that now; see `forgetting.py`.
        state.forgetting.residue += 1

    # Repeats are answered before the token is checked, so that the first answer stays true
    # after a change of keys.
    if outcome := _check_repeat_and_deletion(election, voter_name, request_id):
        return outcome

    # Course code 1: the token must be valid.
    login = state.roll_of(bearer.electorate).roll.summary(bearer.voter_name, bearer.key_version)
    if login is None:
        return Outcome.INVALID_TOKEN

    # Course code 2: the election must exist.
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    if election.annulled_because:
        return Outcome.ELECTION_ANNULLED

    if election.box.is_sealed:  # it takes sealed ballots only; see `sealed_ballots.py`
        return Outcome.VOTE_INVALID if command.vote else Outcome.CHOICE_NOT_FOUND

    # Course code 3: the voter's group must be allowed. In a meeting's vote, they must instead be in
    # the entitled set, which its opening has fixed.
    voter = _find_voter_in(state, election, bearer, login)
    weight = 0 if voter is None else _weight_of(election, voter, card)
    if voter is None or not weight:
        return Outcome.NOT_ENTITLED if election.entitled or card else Outcome.GROUP_NOT_ALLOWED

    number = card or voter.number
    if _is_marked_for_paper(election, number):
        return Outcome.ON_PAPER

    # Course code 2 again: the election must be open.
    if rejection := _check_timing(state, election, voter_name, request_id, batch):
        return rejection

    # Course codes 4 and 5: `count` rejects a second ballot, and then a choice that is not offered.
    election = state.mutable(election)
    outcome = election.count(voter_name, command.choice, request_id, vote, weight, number)
    close_if_all_voted(state, election, batch)
    return outcome


def _read_fields_of_newer_formats(command: pb.CastBallot, data_format: int) -> tuple[int, bytes]:
    """Return a ballot's voting card and its vote, each empty in a format that lacks the field.

    A node that knows only an older format ignores those fields, so every node must.
    """
    card = command.card if data_format >= DataFormat.V5 else 0
    vote = command.vote if data_format >= DataFormat.V4 else b""
    return card, vote


def _check_repeat_and_deletion(
    election: Election | None, voter_name: str, request_id: bytes
) -> Outcome | None:
    """Return the answer to a request that was counted before, or may have been; otherwise None."""
    if election is None:
        return None
    if election.has_counted(voter_name, request_id):
        return Outcome.ACCEPTED
    if election.deletion is not None:
        # The request ids went with the ballots, so any request may repeat one that was counted.
        return Outcome.ELECTION_DELETED
    return None


def _find_voter_in(
    state: StateStore, election: Election, bearer: pb.Bearer, login: VoterSummary
) -> VoterSummary | None:
    """Return the voter for whom a valid login acts in an election. See `StateStore.entry_for`."""
    if bearer.electorate == election.electorate_id:
        return login
    entry = state.entry_for(election.electorate_id, bearer)
    if entry is None:
        return None
    return VoterSummary(entry.group, entry.weight, entry.number)


def _weight_of(election: Election, voter: VoterSummary, card: int) -> int:
    """Return the weight of the voter's own ballot, or of a card's; 0 if they may not cast it."""
    entitled = election.entitlement
    if entitled is not None:
        return _weight_by_proxy(entitled, voter, card) if card else entitled.weight_of(voter.number)

    if card or is_card_group(voter.group):  # only a meeting's vote has proxies
        return 0
    # An electorate lists exactly those who may vote, so their groups do not matter.
    is_allowed = bool(election.electorate_id) or voter.group in election.box.groups
    return voter.weight if is_allowed else 0


def _weight_by_proxy(entitled: EntitledSet, voter: VoterSummary, card: int) -> int:
    """Return the weight of a voting card's ballot, or 0 if the voter may not cast it.

    The caller may be logged in as the card itself, or as the member or guest who holds its proxy.
    """
    is_the_card = card == voter.number and is_card_group(voter.group)
    if is_the_card or any(proxy.card == card for proxy in entitled.cards_of(voter.number)):
        return entitled.weight_of(card)
    return 0


def _is_marked_for_paper(election: Election, number: int) -> bool:
    """Return whether the voter or card with this number votes on paper instead of online."""
    return election.paper is not None and number in election.paper.marks


def _check_timing(
    state: StateStore, election: Election, voter_name: str, request_id: bytes, batch: pb.Batch
) -> Outcome | None:
    """Return the rejection for a ballot that is late or early, or None."""
    cluster_us = state.clock.now_us
    reading_us = batch.clock_us

    late_requests = election.late.get(voter_name, ())
    if late_requests and was_late(request_id, late_requests):
        return Outcome.ELECTION_CLOSED

    if not election.accepts_at(cluster_us, reading_us):
        if not election.is_closed(cluster_us):
            # Only the proposer's clock finds it late. Unless the request is remembered, a repeat
            # through a node with a slower clock is counted after the voter was told otherwise.
            late_requests = _add_late_request(late_requests, request_id, batch)
            state.mutable(election).late[voter_name] = late_requests
        return Outcome.ELECTION_CLOSED

    if election.box.opens_us and not election.has_opened(min(cluster_us, reading_us)):
        # An early request is not remembered: counting its repeat a moment later harms nobody.
        return Outcome.ELECTION_NOT_OPEN
    return None


def _add_late_request(
    late_requests: tuple[bytes, ...], request_id: bytes, batch: pb.Batch
) -> tuple[bytes, ...]:
    """Return the late requests to remember. Format 1 kept only the last one."""
    if batch.version < DataFormat.V2:
        return (request_id,)
    return (*late_requests, request_id)


def rejection_after_deletion(state: StateStore, name: str, bearer: pb.Bearer) -> Outcome:
    """Return what a new ballot would get if the named election's ballots had not been deleted.

    The course API has no status code for a deleted election, so its service asks this instead. Its
    requests are never repeats, so none can be a ballot that was counted before the deletion.
    """
    voter = state.roll_of(bearer.electorate).roll.summary(bearer.voter_name, bearer.key_version)
    if voter is None:
        return Outcome.INVALID_TOKEN
    election = state.elections[name]
    if election.annulled_because or _weight_of(election, voter, card=0):
        return Outcome.ELECTION_CLOSED
    if election.electorate_id:  # the electorate is deleted too, so the voter may have been in it
        return Outcome.ELECTION_CLOSED
    return Outcome.GROUP_NOT_ALLOWED


# ---------------------------------------------------------------------- creating an election


def create_election(state: StateStore, command: pb.CreateElection, batch: pb.Batch) -> Outcome:
    """Create an election for a voter, or reject it."""
    # Format 2 brought quotas, a limit on the ballot paper, and the comparison of repeats.
    bounded = batch.version >= DataFormat.V2
    groups = tuple(dict.fromkeys(command.groups))  # without repeats, in their order
    choices = tuple(command.choices)
    paper = pack_ballot_paper(groups, choices)

    first_answer = _answer_repeated_creation(state, command, paper if bounded else None)
    if first_answer is not None:
        return first_answer

    creator = state.login(command.bearer)
    if creator is None:
        return Outcome.INVALID_TOKEN
    is_on_roll = not command.bearer.electorate and not is_card_group(creator.group)
    if not is_on_roll or not state.creators.allows(creator.group):
        return Outcome.NOT_A_CREATOR
    outcome = check_ballot_paper(command.name, groups, choices, bounded=bounded)
    if outcome is not Outcome.ACCEPTED:
        return outcome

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


def _answer_repeated_creation(
    state: StateStore, command: pb.CreateElection, paper: bytes | None
) -> Outcome | None:
    """Return the answer to a request that has already created an election, or None.

    `paper` has the request's packed groups and choices, which must be those of that election. It is
    None in format 1, which did not compare them.
    """
    creator = command.bearer.voter_name
    if state.withdrawals.created(command.name, creator, command.request_id):
        return Outcome.ELECTION_WITHDRAWN

    election = state.elections.get(command.name)
    if election is None or election.annulled_because:
        return None
    if election.request_id != command.request_id or election.creator != creator:
        return None
    if paper is None:
        return Outcome.ACCEPTED
    has_same_paper = isinstance(election.box, SimpleBox) and paper == election.box.paper
    return Outcome.ACCEPTED if has_same_paper else Outcome.REQUEST_ID_REUSED


def _add_election(state: StateStore, election: Election, *, bounded: bool) -> Outcome:
    """Add a new election if its end, its name and the quotas allow it."""
    if not limits.is_time(election.end_us):
        return Outcome.END_TIME_INVALID
    if state.has_name(election.name):
        return Outcome.NAME_TAKEN
    if bounded:
        outcome = state.quotas.check(
            election.creator, election.text_bytes, state.clock.now_us, state.open_until
        )
        if outcome is not Outcome.ACCEPTED:
            return outcome
    elif len(state.elections) >= limits.MAX_ELECTIONS_V1:
        return Outcome.TOO_MANY_ELECTIONS
    state.remove_documents(election.name)  # those of an officer's draft that had the name
    state.add_election(election)
    return Outcome.ACCEPTED


# ---------------------------------------------------------------------- extending and withdrawing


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
    """Return whether a change to an election comes before its end.

    A request that only the proposer's clock finds late is remembered, so that it stays late.
    """
    late_requests = election.late_extensions
    if election.is_closed(state.clock.now_us) or was_late(request_id, late_requests):
        return False
    if not election.accepts_at(state.clock.now_us, batch.clock_us):
        late_requests = _add_late_request(late_requests, request_id, batch)
        state.mutable(election).late_extensions = late_requests
        return False
    return True


def withdraw(
    state: StateStore, request_id: bytes, name: str, reason: str, batch: pb.Batch
) -> Outcome:
    """Remove an election, or annul it if anybody has voted or it is a decision."""
    if not 0 < len(reason.encode()) <= limits.MAX_REASON_BYTES:
        return Outcome.REASON_INVALID
    election = state.elections.get(name)
    if election is None:
        return Outcome.ELECTION_NOT_FOUND
    if election.annulled_because:
        return Outcome.ELECTION_ANNULLED
    if election.deletion is not None:
        return Outcome.ELECTION_DELETED
    if election.box.is_sealed:  # its record must say who annulled it, and why
        return Outcome.ACT_REFUSED

    # The register numbers the decisions by their order, so none may disappear.
    is_decision = holds(election, ContestBox) and election.box.terms.is_decision
    withdrawal = Withdrawal(
        request_id=request_id,
        name=election.name,
        reason=reason,
        creator=election.creator,
        creation_id=election.request_id,
        annulled=is_decision or not election.is_untouched,
    )
    state.withdrawals.add(withdrawal)
    if withdrawal.annulled:
        state.annul(election, reason)
    else:
        removing.record_election(state, election, reason, batch)
        state.remove_election(election)
    return withdrawal.outcome
