"""Erasing a person: an opaque id replaces their login id wherever the state has it.

`erase` applies an officer's action to erase a person, and `obstacles` lists the reasons why it must
wait. A board, below, is the public list of a sealed election's ballots.

Rule 1: nothing is dropped from an election, so turnouts, results and boards stay the same.
Rule 2: the login id is free afterwards, and the next person to get it is a new voter. So a person
        is not erased while they have a ballot in an election that is not over, or can cast one.
Rule 3: only a signed batch removes a voter from the signed roll, or from a planned meeting. That
        batch must come before the erasure.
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


def opaque_id(action_id: bytes) -> str:
    """Return the id that an action gives to the person whom it erases."""
    return f"quorate-erased:{action_id.hex()}"


def is_person(voter: Voter) -> bool:
    """Return whether an entry has a person's name: it is neither erased nor a voting card."""
    is_card = bool(voter.number) and is_card_group(voter.group)
    return not voter.erased and not is_card


def find_person(state: StateStore, name: str) -> Voter | None:
    """Return the person with a login id.

    A person who is only in electorates is returned as a voter who has left the roll.
    """
    voter = state.roll.get_any(name)
    if voter is not None:
        return voter if is_person(voter) else None
    for _, entry in state.electorates.entries_of(name):
        if is_person(entry):
            return Voter(
                name=name,
                group="",
                public_key=entry.public_key,
                key_version=0,
                registered=False,
                display_name=entry.display_name,
            )
    return None


def erase(state: StateStore, action: Erase, act: pb.Act, batch: pb.Batch) -> Outcome:
    """Erase the voter whom an officer's action refers to."""
    alias = opaque_id(act.id)
    if len(act.attachment) != ATTACHMENT_BYTES or alias in state.roll.names:
        return Outcome.MALFORMED
    voter = find_person(state, _find_name(state, action, act.attachment))
    if voter is None:
        return Outcome.VOTER_NOT_FOUND
    if any(obstacles(state, voter, batch.clock_us)):  # rules 2 and 5
        return Outcome.VOTER_IN_ELECTION

    entries = state.electorates.entries_of(voter.name)
    is_on_signed_roll = voter.registered and voter.number != 0
    is_in_open_electorate = any(
        entry.registered and can_change(state, electorate) for electorate, entry in entries
    )
    if is_on_signed_roll or is_in_open_electorate:  # rule 3
        return Outcome.ON_SIGNED_ROLL

    state.roll.erase(voter, alias)
    for electorate, _ in entries:
        electorate.erase(voter.name, alias)
    _rename_in_elections(state, voter.name, alias)
    state.withdrawals.rename_creator(voter.name, alias)
    state.forgetting.record()
    return Outcome.ACCEPTED


def _find_name(state: StateStore, action: Erase, attachment: bytes) -> str:
    """Return the login id that an erasure refers to, or "".

    The action has only a salted hash of it, so that the name is not written to the log again. The
    attachment has the salt and the person's login key. The voters with that key are looked up, and
    the one whose name gives the hash is meant.
    """
    login_key = attachment[SALT_BYTES:]
    rolls = [state.roll, *(electorate.roll for electorate in state.electorates)]
    for roll in rolls:
        for voter in roll.with_key(login_key):
            if hash_voter(voter.name, attachment) == action.voter:
                return voter.name
    return ""


def _rename_in_elections(state: StateStore, name: str, alias: str) -> None:
    """Replace a login id in every election. The person's own elections are left to nobody."""
    for election in state.in_order():
        if election.creator == name:
            state.transfer(election, "", 0)
        if any(name in by_voter for by_voter in _maps_by_voter(election)):
            current = state.elections[election.name]  # `transfer` may have made a copy
            for by_voter in _maps_by_voter(state.mutable(current)):
                by_voter.rename(name, alias)


def _maps_by_voter(election: Election) -> Iterator[SortedMap[Any]]:
    """Yield every map of an election whose keys are login ids."""
    yield election.participation
    yield election.late
    if election.eligible is not None:
        yield election.eligible.former
    if holds(election, ContestBox):
        yield election.box.answers
        yield election.box.replaced


def obstacles(state: StateStore, voter: Voter, reading_us: int) -> Iterator[Obstacle]:
    """Yield each reason why a person cannot be erased yet. `reading_us` is the proposer's clock."""
    now_us = max(state.clock.now_us, reading_us)
    running = [
        election
        for election in state.elections.values()
        if not state.is_over(election) or state.may_reopen(election)
    ]
    for election in running:
        # A ballot that was rejected as late counts too: its id is kept under the name, so that a
        # repeat of it is rejected again.
        if voter.name in election.participation or voter.name in election.late:
            yield Obstacle(Reason.HAS_VOTED, election.name)
        elif _can_vote(state, election, voter.name, now_us):
            yield Obstacle(Reason.CAN_VOTE, election.name)

    for meeting in state.meetings.by_name.values():
        yield from _meeting_obstacles(state, meeting, voter.name)
    yield from _electorate_obstacles(state, voter.name)

    if voter.registered and voter.number:  # a freeze keeps them on the signed roll
        for election_id, _ in state.freezes:
            frozen_for = state.by_id(election_id)
            yield Obstacle(Reason.ROLL_FROZEN, "" if frozen_for is None else frozen_for.name)


def _electorate_obstacles(state: StateStore, name: str) -> Iterator[Obstacle]:
    """Yield an obstacle for each entry that an announcement or a board still needs (rule 5)."""
    for electorate, entry in state.electorates.entries_of(name):
        if not electorate.name:  # not announced yet
            yield Obstacle(Reason.ROLL_FROZEN, "")
        if not entry.registered:
            continue
        for election in elections_of(state, electorate):
            if awaits_board(election) and state.is_over(election):
                yield Obstacle(Reason.ROLL_FROZEN, election.name)


def _meeting_obstacles(state: StateStore, meeting: Meeting, name: str) -> Iterator[Obstacle]:
    """Yield an obstacle if a person may attend an open meeting, or gives or holds a proxy."""
    voter = state.roll_of(meeting.electorate_id).roll.get(name)
    attendance = meeting.attendance
    if voter is None or not voter.number or meeting.stage is Stage.ENDED:
        return
    if meeting.stage is Stage.OPEN and may_attend(state, meeting, voter.number):
        yield Obstacle(Reason.MEETING_OPEN, meeting.name)
    elif voter.number in attendance.proxies or voter.number in attendance.held:
        yield Obstacle(Reason.PROXY, meeting.name)


def _can_vote(state: StateStore, election: Election, name: str, now_us: int) -> bool:
    """Return whether a person can vote in an election.

    An entry of an electorate counts even before the opening, because it cannot be removed.
    """
    voter = state.roll_of(election.electorate_id).roll.get(name)
    if voter is None or (election.box.is_sealed and not voter.number):
        return False
    has_begun = bool(election.electorate_id) or election.has_opened(now_us)
    return has_begun and may_cast(election, voter.number, voter.group)


def has_erased_ballot(state: StateStore, election: Election, request_id: bytes) -> bool:
    """Return whether the request cast the counted ballot of a person who was erased since."""
    return any(election.participation.get(alias) == request_id for alias in state.roll.erased)
