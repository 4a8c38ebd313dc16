"""Quotas on creating elections, and the cost of checking them."""

import tracemalloc
from collections.abc import Iterable
from itertools import count

import pytest

from quorate_replication.state import limits
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.quotas import Quotas
from support.state.state_commands import (
    END,
    NOON,
    Machine,
    cast,
    create,
    extend,
    register,
    withdraw,
)

WIDE = "\U0001f600"  # makes Python keep four bytes for every character of a text


def greedy(
    machine: Machine, voter: str, choices: Iterable[str] = ("yes", "no")
) -> tuple[int, Outcome]:
    """Let a voter create all that she can; return how many elections, and what ended it."""
    for number in count():
        past = create(voter, f"{voter} {number}", end_us=0, choices=choices)
        outcome = machine.do(past)
        if outcome is not Outcome.ACCEPTED:
            return number, outcome
    raise AssertionError


def of(*voters: str) -> Machine:
    machine = Machine()
    machine.given(*(register(voter) for voter in (*voters, "chair")))
    return machine


@pytest.mark.long
@pytest.mark.parametrize(("attackers", "least"), [(1, 150), (10, 40), (100, 1)])
def test_greedy_creators_leave_capacity_for_the_next_voter(
    attackers: int, least: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(limits, "MAX_ELECTIONS", 2000)
    mob = [f"mob {number}" for number in range(attackers)]
    machine = of(*mob)
    for each in mob:
        _, why = greedy(machine, each)
        assert why is Outcome.TOO_MANY_OF_CREATOR
    taken, _ = greedy(machine, "chair")
    assert taken >= least


def test_large_ballot_papers_use_up_only_their_creators_quota(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(limits, "MAX_TEXT_BYTES", 1 << 20)
    machine = of("ann")
    large = [f"{number:080}" for number in range(190)]
    taken, why = greedy(machine, "ann", large)
    assert why is Outcome.TOO_MUCH_TEXT_OF_CREATOR
    assert taken * 15_000 < (1 << 20) // limits.QUOTA_DIVISOR
    assert machine.do(create("chair", choices=large)) is Outcome.ACCEPTED


def test_a_closed_election_makes_room_for_an_open_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(limits, "MAX_OPEN_PER_CREATOR", 2)
    machine = of("ann")
    machine.given(create("ann", "a"), create("ann", "b", end_us=END + 1), create("chair", "c"))
    assert machine.do(create("ann", "d", end_us=END + 2)) is Outcome.TOO_MANY_OPEN
    machine.read(END)
    assert machine.do(create("ann", "d", end_us=END + 2)) is Outcome.ACCEPTED
    assert machine.do(create("ann", "e", end_us=END + 2)) is Outcome.TOO_MANY_OPEN


def test_an_annulled_election_makes_room_for_an_open_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(limits, "MAX_OPEN_PER_CREATOR", 1)
    machine = of("ann")
    machine.given(create("ann", "a"), cast("ann", election="a"))
    assert machine.do(create("ann", "b")) is Outcome.TOO_MANY_OPEN
    assert machine.do(withdraw("a")) is Outcome.ANNULLED
    assert machine.do(create("ann", "b")) is Outcome.ACCEPTED


def test_repeated_requests_over_the_limit_do_not_scan_the_elections() -> None:
    shares, looks = Quotas(), list[str]()

    def open_until(name: str) -> int:
        looks.append(name)
        return END

    for number in range(limits.MAX_OPEN_PER_CREATOR):
        shares.add("ann", f"{number}", 10)
    for _ in range(100):
        assert shares.check("ann", 10, NOON, open_until) is Outcome.TOO_MANY_OPEN
    assert len(looks) == limits.MAX_OPEN_PER_CREATOR


def test_a_withdrawal_before_the_first_ballot_releases_the_quota(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(limits, "MAX_ELECTIONS", 20)
    machine = of("ann")
    machine.given(create("ann", "a"), create("ann", "b"))
    machine.restart()  # shares follow from the elections
    assert machine.do(create("ann", "c")) is Outcome.TOO_MANY_OF_CREATOR
    assert machine.do(withdraw("a")) is Outcome.ACCEPTED
    assert machine.do(create("ann", "c")) is Outcome.ACCEPTED


@pytest.mark.long
def test_largest_elections_within_one_voters_quota_take_little_memory(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Texts that Python would keep wide, every extension, a ballot; as many as she may.

    That is 16 MiB, and 160 of everybody: a node of 512 MB holds them. Here a tenth of it is tried.
    """
    monkeypatch.setattr(limits, "MAX_ELECTIONS", limits.MAX_ELECTIONS // 10)
    monkeypatch.setattr(limits, "MAX_TEXT_BYTES", limits.MAX_TEXT_BYTES // 10)
    machine = of("ann")
    choices = [f"{number:09}{WIDE}" for number in range(limits.MAX_CHOICES)]
    made, outcome = 0, Outcome.ACCEPTED
    tracemalloc.start()
    try:
        before, _ = tracemalloc.get_traced_memory()
        while True:
            begin_us = NOON + 100 * made
            machine.state.clock.now_us = begin_us  # which closes those before
            name = f"{made:0252}{WIDE}"
            outcome = machine.do(create("ann", name, choices=choices, end_us=begin_us + 1))
            if outcome is not Outcome.ACCEPTED:
                break
            made += 1
            machine.given(cast("ann", choices[0], election=name))
            for times in range(limits.MAX_EXTENSIONS):
                longest = f"{times:0{limits.MAX_REQUEST_ID_BYTES}}".encode()
                end_us = begin_us + 2 + times
                machine.given(extend("ann", end_us, name=name, request_id=longest))
        cost, _ = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert outcome in {Outcome.TOO_MANY_OF_CREATOR, Outcome.TOO_MUCH_TEXT_OF_CREATOR}
    assert made > limits.MAX_ELECTIONS // 11
    assert cost - before < (16 << 20) // 10
