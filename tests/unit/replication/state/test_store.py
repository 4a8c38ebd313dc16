"""A frozen view never changes, whatever any thread does to the live state."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest, dump, load
from support.sealed import SealedElection
from support.state.actions import announce, define, draft
from support.state.state_commands import (
    END,
    NOON,
    SECOND,
    Machine,
    cast,
    create,
    extend,
    register,
    unregister,
    withdraw,
)

VOTERS = 2000
"""Enough for several chunks of the roll and of an election."""


def filled() -> Machine:
    machine = Machine()
    machine.given(*(register(f"voter {number}") for number in range(VOTERS)))
    machine.given(create("voter 0"), create("voter 1", "next"))
    machine.given(*(cast(f"voter {number}") for number in range(0, VOTERS, 2)))
    return machine


CHANGES: dict[str, Callable[[Machine], None]] = {
    "a ballot": lambda machine: machine.given(cast("voter 1")),
    "a first ballot": lambda machine: machine.given(cast("voter 1", election="next")),
    "an extension": lambda machine: machine.given(extend("voter 0", END + 1)),
    "an election": lambda machine: machine.given(create("voter 2", "new")),
    "a registration": lambda machine: machine.given(register("new")),
    "a new key": lambda machine: machine.given(register("voter 5")),
    "an unregistration": lambda machine: machine.given(unregister("voter 5")),
    "a clock reading": lambda machine: machine.read(NOON + SECOND, "n2"),
}


@pytest.mark.long
@pytest.mark.parametrize("change", CHANGES.values(), ids=CHANGES.keys())
def test_later_commands_change_only_the_live_state(change: Callable[[Machine], None]) -> None:
    machine = filled()
    before = digest(machine.state)
    frozen = machine.state.freeze()
    change(machine)
    assert digest(frozen) == before
    assert digest(machine.state) != before


@pytest.mark.long
def test_frozen_states_keep_their_digests_after_later_commands() -> None:
    machine = filled()
    frozen = [(machine.state.freeze(), digest(machine.state))]
    for change in CHANGES.values():
        change(machine)
        frozen.append((machine.state.freeze(), digest(machine.state)))
    assert [digest(state) for state, _ in frozen] == [then for _, then in frozen]
    assert len({then for _, then in frozen}) == len(frozen)


@pytest.mark.long
def test_snapshot_holds_the_state_at_the_call_and_no_later_change() -> None:
    machine = filled()
    before = digest(machine.state)
    stream = dump(machine.state)
    machine.given(cast("voter 1"), register("new"))
    assert digest(load(stream)) == before


@pytest.mark.long
def test_frozen_state_is_dumped_and_digested_by_other_threads_during_commands() -> None:
    machine = filled()
    with ThreadPoolExecutor() as pool:
        before = digest(machine.state)
        frozen = machine.state.freeze()
        jobs = [pool.submit(digest, frozen), pool.submit(lambda: digest(load(dump(frozen))))]
        for number in range(1, VOTERS, 2):
            machine.given(cast(f"voter {number}"), register(f"voter {number}"))
        assert [job.result() for job in jobs] == [before, before]
    assert machine.election().box.tally == [VOTERS, 0]


@pytest.mark.long
def test_freezing_does_not_change_how_the_live_state_applies_commands() -> None:
    frozen, plain = filled(), Machine()
    plain.state = load(dump(frozen.state))
    for change in (cast("voter 1"), cast("voter 3", "no"), extend("voter 0", END + 1)):
        frozen.state.freeze()
        assert frozen.do(change) is plain.do(change) is Outcome.ACCEPTED
        assert frozen.do(change) is Outcome.ACCEPTED
    assert digest(frozen.state) == digest(plain.state)


@pytest.mark.long
def test_dismantling_a_view_changes_neither_the_live_state_nor_another_view() -> None:
    machine = filled()
    before = digest(machine.state)
    gone, other = machine.state.freeze(), machine.state.freeze()
    machine.given(cast("voter 1", election="next"))
    after = digest(machine.state)
    assert len(list(gone.dismantle())) > 4
    assert digest(other) == before
    assert digest(machine.state) == after


def test_annulled_election_neither_opens_nor_closes_by_the_clock() -> None:
    machine = Machine()
    definition = define(opens_us=NOON + 1)
    machine.given(register("ann"), draft(definition), announce(definition))
    assert machine.state.next_end_us() == NOON + 1
    machine.state.annul(machine.election("board"), "a slip")
    assert machine.state.next_end_us() is None
    rows = len(machine.state.audit_log)
    machine.read(END)
    assert len(machine.state.audit_log) == rows


def test_removed_election_does_not_open() -> None:
    machine = Machine()
    definition = define(opens_us=NOON + 1)
    machine.given(draft(definition), announce(definition), withdraw("board"))
    assert machine.state.next_end_us() is None


def test_annulled_sealed_election_gets_no_closing_row() -> None:
    town = SealedElection(trustees=2)
    town.begin()
    town.give(town.about("annul", reason="a fire"))
    town.wait(town.definition.ends_us)
    assert not town.held.closed
