"""Officers' actions on sets of elections.

Rule 1: a set is stored when all its parts' electorates are written, and before any is announced.
So it fixes everybody's ballots at once, however long the announcements take.
Rule 2: an electorate of a set is dropped only with its election, or when the set is given up.
Rule 3: a set keeps its name for as long as one of its parts is an election.
"""

from hashlib import sha256

from quorate_proto.internal import command_pb2 as pb
from quorate_record.action_types import GiveUpSet, PutSet
from quorate_record.election_sets import Part, SetTerms
from quorate_replication.state import limits
from quorate_replication.state.commands import removing
from quorate_replication.state.election import Election
from quorate_replication.state.election_sets import ElectionSet
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.store import StateStore


def announced_parts(state: StateStore, election_set: ElectionSet) -> list[Election]:
    """Return the parts that are elections, in the set's order."""
    elections = list[Election]()
    for part in election_set.terms.parts:
        election = state.elections.get(part.name)
        if election is not None and election.electorate_id == part.electorate_id:
            elections.append(election)
    return elections


def is_waiting(state: StateStore, part: Part) -> bool:
    """Return whether a part's electorate is written, and nothing is announced with it."""
    electorate = state.electorates.get(part.electorate_id)
    return electorate is not None and not electorate.name


def put_set(state: StateStore, action: PutSet, act: pb.Act, _: pb.Batch) -> Outcome:
    """Store a set, whose terms are the attachment (rule 1)."""
    try:
        terms = SetTerms.read(act.attachment)
    except ValueError:
        return Outcome.MALFORMED
    part_names = [part.name for part in terms.parts]
    if sha256(act.attachment).digest() != action.terms or action.name in part_names:
        return Outcome.MALFORMED
    if any(state.has_name(name) or name in state.drafts for name in (action.name, *part_names)):
        return Outcome.NAME_TAKEN
    for part in terms.parts:
        if not is_waiting(state, part) or state.sets.of_electorate(part.electorate_id):
            return Outcome.ROLL_DIFFERS
    if len(state.sets) >= limits.MAX_SETS:
        return Outcome.TOO_MANY_ELECTIONS

    state.removals.forget(action.name)
    state.sets.add(ElectionSet(action.name, terms))
    return Outcome.ACCEPTED


def give_up(state: StateStore, action: GiveUpSet, _: pb.Act, batch: pb.Batch) -> Outcome:
    """Drop the parts that are not announced, and the set if no other is left (rules 2 and 3)."""
    election_set = state.sets.get(action.name)
    if election_set is None or election_set.terms.set_id != action.set_id:
        return Outcome.ELECTION_NOT_FOUND
    for part in election_set.terms.parts:
        if is_waiting(state, part):
            state.drop_electorate(part.electorate_id)
    if not announced_parts(state, election_set):
        removing.record_set(state, election_set, batch)
        if state.removals.get(action.name) is not None:  # otherwise it is a draft again
            state.remove_documents(action.name)
        state.sets.remove(election_set)
    return Outcome.ACCEPTED
