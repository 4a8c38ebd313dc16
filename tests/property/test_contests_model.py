"""An election of two questions against the simplest account of it: who answered what last.

Voters vote, vote again and repeat themselves, clocks move, members restart from snapshots; whatever
happens, the sums are those of the last good ballot of each voter who was in time. Only the second
question is weighted. Candidates withdraw and voters join, which counts only before the end.
An officer may delete the ballots, which works only after the end and changes no result.
"""

import json
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_counting.answers import pack
from quorate_replication.state.outcome import Outcome
from support.sealed.memory_cluster import Town
from support.state.actions import (
    CHAIR,
    ORDER,
    act,
    announce,
    define,
    delete,
    draft,
    record_result,
    result_in,
    vote,
)
from support.state.state_commands import NOON, register

WEIGHTS = {"ann": 1, "bob": 2, "cyn": 5}
VOTERS = tuple(WEIGHTS)
OPENS, ENDS = NOON + 10, NOON + 30
QUESTIONS = (CHAIR, replace(ORDER, weighted=True))

ballots = st.tuples(
    st.sampled_from([[], [0], [1], [2], [0, 1]]),
    st.sampled_from([[], [[0]], [[2], [0]], [[1], [1]]]),
)
steps = st.one_of(
    st.tuples(st.just("vote"), st.sampled_from(VOTERS), st.integers(1, 6), ballots),
    st.tuples(st.just("vote"), st.sampled_from(VOTERS), st.integers(1, 6), ballots),
    st.tuples(st.just("wait"), st.integers(1, 8)),
    st.tuples(st.just("restart")),
    st.tuples(st.just("delete"), st.booleans()),
    st.tuples(st.just("withdraw"), st.integers(0, 2)),
    st.tuples(st.just("register"), st.sampled_from(["dan", "eve"])),
)


class Account:
    """What was told to whom, and nothing else."""

    def __init__(self, *, revote: bool) -> None:
        self.revote = revote
        self.is_deleted = False
        self.withdrawn: set[int] = set()
        self.joined: set[str] = set()  # before the end
        self.counted: dict[str, list[tuple[int, tuple[Any, Any]]]] = {name: [] for name in VOTERS}

    def cast(self, voter: str, number: int, ballot: tuple[Any, Any], now_us: int) -> Outcome:
        """Return what a ballot must be told; `number`: the request's, of this voter."""
        mine = self.counted[voter]
        if self.is_deleted:
            return Outcome.ELECTION_DELETED
        if number in [known for known, _ in mine]:
            return Outcome.ACCEPTED
        if now_us >= ENDS:
            return Outcome.ELECTION_CLOSED
        if now_us < OPENS:
            return Outcome.ELECTION_NOT_OPEN
        if mine and not self.revote:
            return Outcome.ALREADY_CAST
        chosen, ranked = ballot
        if len(chosen) > 1 or ranked == [[1], [1]]:
            return Outcome.VOTE_INVALID
        mine.append((number, ballot))
        return Outcome.ACCEPTED

    def withdraw(self, choice: int, now_us: int) -> Outcome:
        """Return what a candidate's withdrawal must be told."""
        if choice in self.withdrawn:
            return Outcome.ALREADY_WITHDRAWN
        if now_us >= ENDS:
            return Outcome.ELECTION_CLOSED
        self.withdrawn.add(choice)
        return Outcome.ACCEPTED

    def delete(self, now_us: int) -> Outcome:
        """Return what a deletion must be told."""
        if now_us < ENDS:
            return Outcome.ELECTION_OPEN
        was_deleted, self.is_deleted = self.is_deleted, True
        return Outcome.ELECTION_DELETED if was_deleted else Outcome.ACCEPTED

    def sums(self) -> list[dict[bytes, int]]:
        """Return how often each answer is the last one of its voter."""
        last = {name: mine[-1][1] for name, mine in self.counted.items() if mine}
        found: list[dict[bytes, int]] = [{}, {}]
        if self.is_deleted:
            return found
        for place, question in enumerate(QUESTIONS):
            for name, ballot in last.items():
                packed = pack(question, ballot[place])
                found[place][packed] = found[place].get(packed, 0) + (WEIGHTS[name] if place else 1)
        return found


@pytest.mark.long
@given(revote=st.booleans(), taken=st.lists(steps, max_size=25))
def test_profiles_add_up_each_voters_last_ballot(
    revote: bool, taken: list[tuple[Any, ...]]
) -> None:
    machine, account, now_us = Town(WEIGHTS), Account(revote=revote), NOON
    machine.read(NOON)
    definition = define(
        *QUESTIONS, opens_us=OPENS, ends_us=ENDS, revote=revote, groups=("members",)
    )
    machine.enroll()
    machine.given(draft(definition), announce(definition))
    for step in taken:
        match step:
            case ("wait", moments):
                now_us += moments
                machine.read(now_us)
            case ("restart",):
                machine.restart()
            case ("delete", waits):
                now_us = max(now_us, ENDS) if waits else now_us
                machine.read(now_us)
                machine.do(record_result(machine.state), at_us=now_us)
                before = result_in(machine.state)
                assert machine.do(delete(machine.state), at_us=now_us) is account.delete(now_us)
                assert result_in(machine.state) == before
            case ("withdraw", choice):
                name = CHAIR.choices[choice]
                leaving = act("withdraw-candidate", name="board", question="chair", withdrawn=name)
                assert machine.do(leaving, at_us=now_us) is account.withdraw(choice, now_us)
            case ("register", name):
                assert machine.do(register(name, "members"), at_us=now_us).is_acceptance
                account.joined |= {name} if now_us < ENDS else set()
            case _:
                _, voter, number, ballot = step
                request_id = f"{voter} {number}".encode()
                told = machine.do(vote(voter, *ballot, request_id=request_id), at_us=now_us)
                assert told is account.cast(voter, number, ballot, now_us)
    contest = machine.election("board").box
    assert contest is not None
    assert [
        {packed.encode("latin-1"): weight for packed, weight in profile.in_order()}
        for profile in contest.profiles
    ] == account.sums()
    assert contest.weight == sum(WEIGHTS[name] for name, mine in account.counted.items() if mine)
    assert bool(contest.answers) <= (revote and now_us < ENDS)
    machine.read(max(now_us, ENDS))
    result, joined = json.loads(result_in(machine.state)), len(account.joined)
    assert result["electorate"] == {"voters": 3 + joined, "weight": 8 + joined}
    assert result["questions"][0].get("withdrawn", []) == sorted(account.withdrawn)
