"""Erasing a person: an opaque id replaces their login id wherever the state has it.

Rule 1: nothing is dropped from an election, so turnouts, results and boards stay the same.
Rule 2: the login id is free afterwards, and whoever gets it is a new voter. So a person is not
        erased while they have a ballot in an election that is not over, or can cast one.
Rule 3: only a signed batch removes a voter from the signed roll, or from a planned meeting. That
        comes first.
Rule 4: the entry keeps its key version, and new names start above it. So no old token of the name
        becomes valid again.
Rule 5: every electorate loses the name, the display name, the salt and the lookup key. That waits
        while the entry can still vote, or a board is to be built from it.
"""

from collections.abc import Iterator
from enum import IntEnum
from typing import Any, NamedTuple

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.erasure import ATTACHMENT_BYTES, SALT_BYTES, hash_voter
from quorate_record.action_types import Erase
from quorate_record.meetings import is_card_group
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.collections import SortedMap
from quorate_replication.state.commands.electorates import awaits_board, can_change, elections_of
from quorate_replication.state.commands.meetings import may_attend, may_cast
from quorate_replication.state.election import Election, holds
from quorate_replication.state.meetings.meeting import Meeting, Stage
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.voters import Voter
from quorate_replication.state.store import StateStore


class Reason(IntEnum):
    """Why a person cannot be erased yet. The numbers are those of `quorate.v1`."""

    CAN_VOTE = 1
    HAS_VOTED = 2
    MEETING_OPEN = 3
    PROXY = 4
    ROLL_FROZEN = 5


class Obstacle(NamedTuple):
    """A reason, and the name of its election or meeting. An unannounced election has none."""

    reason: Reason
    name: str


def opaque_id(act_id: bytes) -> str:
    """Return the id that an action gives to the person whom it erases."""
    return f"quorate-erased:{act_id.hex()}"


def is_person(voter: Voter) -> bool:
    """Return whether an entry of the roll has a person's name."""
    return not voter.erased and not (voter.number and is_card_group(voter.group))


def find_person(state: StateStore, name: str) -> Voter | None:
    """Return the person with a login id. One whom only electorates have counts as removed."""
    if (voter := state.roll.get_any(name)) is not None:
        return voter if is_person(voter) else None
    for _, entry in state.electorates.entries_of(name):
        if is_person(entry):
            shown = entry.display_name
            return Voter(name, "", entry.public_key, 0, registered=False, display_name=shown)
    return None


def erase(state: StateStore, action: Erase, act: pb.Act, batch: pb.Batch) -> Outcome:
    """Erase the voter whom an officer's action refers to."""
    alias = opaque_id(act.id)
    if len(act.attachment) != ATTACHMENT_BYTES or alias in state.roll.names:
        return Outcome.MALFORMED
    rolls = (state.roll, *(each.roll for each in state.electorates))
    names = (each.name for roll in rolls for each in roll.with_key(act.attachment[SALT_BYTES:]))
    name = next((each for each in names if hash_voter(each, act.attachment) == action.voter), "")
    if (voter := find_person(state, name)) is None:
        return Outcome.VOTER_NOT_FOUND
    if any(obstacles(state, voter, batch.clock_us)):
        return Outcome.VOTER_IN_ELECTION
    entries = state.electorates.entries_of(voter.name)
    is_listed = any(entry.registered and can_change(state, of) for of, entry in entries)
    if is_listed or (voter.registered and voter.number):
        return Outcome.ON_SIGNED_ROLL
    state.roll.erase(voter, alias)
    for electorate, _ in entries:
        electorate.erase(voter.name, alias)
    for election in state.in_order():
        if election.creator == voter.name:
            state.transfer(election, "", 0)
        if any(voter.name in each for each in _by_voter(election)):
            for each in _by_voter(state.mutable(state.elections[election.name])):
                each.rename(voter.name, alias)
    state.withdrawals.rename_creator(voter.name, alias)
    state.forgetting.record()
    return Outcome.ACCEPTED


def _by_voter(election: Election) -> Iterator[SortedMap[Any]]:
    """Yield every map of an election whose keys are login ids."""
    yield election.participation
    yield election.late
    if election.eligible is not None:
        yield election.eligible.former
    if holds(election, ContestBox):
        yield election.box.answers
        yield election.box.replaced


def obstacles(state: StateStore, voter: Voter, reading_us: int) -> Iterator[Obstacle]:
    """Yield what keeps a person from being erased. `reading_us` is the proposer's clock."""
    now_us = max(state.clock.now_us, reading_us)
    running = [each for each in state.elections.values() if not state.is_over(each)]
    for election in running:
        # A ballot that one clock found late is remembered, so that a repeat is not counted.
        if voter.name in election.participation or voter.name in election.late:
            yield Obstacle(Reason.HAS_VOTED, election.name)
        elif _can_vote(state, election, voter.name, now_us):
            yield Obstacle(Reason.CAN_VOTE, election.name)
    for meeting in state.meetings.by_name.values():
        yield from _meeting_obstacles(state, meeting, voter.name)
    for electorate, entry in state.electorates.entries_of(voter.name):
        if not electorate.name:
            yield Obstacle(Reason.ROLL_FROZEN, "")
        for election in elections_of(state, electorate) if entry.registered else ():
            if awaits_board(election) and state.is_over(election):
                yield Obstacle(Reason.ROLL_FROZEN, election.name)
    for election_id, _ in state.freezes if voter.registered and voter.number else ():
        sealed = state.by_id(election_id)
        yield Obstacle(Reason.ROLL_FROZEN, "" if sealed is None else sealed.name)


def _meeting_obstacles(state: StateStore, meeting: Meeting, name: str) -> Iterator[Obstacle]:
    voter = state.roll_of(meeting.electorate_id).roll.get(name)
    attendance = meeting.attendance
    if voter is None or not voter.number or meeting.stage is Stage.ENDED:
        return
    if meeting.stage is Stage.OPEN and may_attend(state, meeting, voter.number):
        yield Obstacle(Reason.MEETING_OPEN, meeting.name)
    elif voter.number in attendance.proxies or voter.number in attendance.held:
        yield Obstacle(Reason.PROXY, meeting.name)


def _can_vote(state: StateStore, election: Election, name: str, now_us: int) -> bool:
    """Return whether a person can vote now. An entry of an electorate stays, so it counts early."""
    voter = state.roll_of(election.electorate_id).roll.get(name)
    if voter is None or (election.box.is_sealed and not voter.number):
        return False
    has_begun = bool(election.electorate_id) or election.has_opened(now_us)
    return has_begun and may_cast(election, voter.number, voter.group)


def has_erased_ballot(state: StateStore, election: Election, request_id: bytes) -> bool:
    """Return whether the request cast the counted ballot of a person who was erased since."""
    return any(election.participation.get(alias) == request_id for alias in state.roll.erased)
