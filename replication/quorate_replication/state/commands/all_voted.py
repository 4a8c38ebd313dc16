"""Closing an election with the ballot of its last voter: the setting `close_when_all_voted`.

Such an election has an electorate, which only grows: latecomers are added, and nobody leaves it. So
a member who has left the member list is still waited for.

Rule 1: the last ballot and the close are one step. No command comes between them, not even a later
        one of the same batch.
Rule 2: by rule 1, an election in which all have voted was closed for that reason. So the reason
        follows from the turnout, which outlasts the deletion of the ballots.
"""

from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.commands import audit_rows
from quorate_replication.state.election import Election, holds
from quorate_replication.state.store import StateStore


def have_all_voted(state: StateStore, election: Election) -> bool:
    """Return whether an election closes when all have voted, and they have."""
    if not election.electorate_id or not holds(election, ContestBox):
        return False
    if not election.box.terms.close_when_all_voted:
        return False
    return 0 < state.eligible.size(election).voters <= election.voted.voters


def close_if_all_voted(state: StateStore, election: Election, batch: pb.Batch) -> None:
    """Close an open election if the ballot that it has just taken was the last one."""
    if not have_all_voted(state, election) or not holds(election, ContestBox):
        return
    election = state.mutable(election)
    election.end_now(state.clock.now_us, batch.clock_us)
    state.close_contest(election, election.end_us)
    chain = audit_rows.chain_of(state, election.name)
    audit_rows.log_event(state, "close", {"name": election.name}, batch.clock_us, chain=chain)

    # The state machine takes these steps after other commands, but spares them for ballots.
    state.eligible.settle(may_start=True)
    state.version = object()
