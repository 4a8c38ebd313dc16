"""The forgetting counter."""

import pytest

from quorate_replication.state.snapshot import digest
from support.state.state_commands import (
    END,
    MEMBERS,
    Machine,
    cast,
    create,
    register,
    unregister,
    withdraw,
)


def with_a_ballot():
    machine = Machine()
    machine.given(register("ann"), create("ann"), cast("ann"))
    return machine


def pass_the_end(machine):
    for member in MEMBERS:
        machine.batch(at_us=END, by=member)


def counter(machine):
    """Return the counter, after checking that a snapshot gives the same."""
    before = machine.state.forgetting.counter
    machine.restart()
    assert machine.state.forgetting.counter == before
    return before


def test_counter_rises_when_the_clock_closes_an_election_and_again_at_its_annulment():
    machine = with_a_ballot()
    assert counter(machine) == 0
    pass_the_end(machine)
    assert counter(machine) == 1
    machine.given(withdraw())
    assert counter(machine) == 2


def test_counter_does_not_fall_when_a_closed_election_without_ballots_is_removed():
    machine = Machine()
    machine.given(register("ann"), create("ann"))
    pass_the_end(machine)
    before = counter(machine)
    machine.given(withdraw())
    assert counter(machine) == before


def test_counter_raised_by_a_command_is_in_the_snapshot_and_the_digest():
    machine = with_a_ballot()
    before = digest(machine.state)
    machine.state.forgetting.record()
    assert counter(machine) == 1
    assert digest(machine.state) != before


def test_counter_rises_when_a_command_drops_the_participation():
    machine = with_a_ballot()
    pass_the_end(machine)
    before = counter(machine)
    election = machine.state.mutable(machine.election("budget"))
    del election.participation["ann"]
    machine.state.forgetting.record(election)
    assert counter(machine) > before


@pytest.mark.parametrize("command", [unregister("bob"), cast("bob"), create("bob", "other")])
def test_a_request_with_an_erased_name_asks_for_a_purge_but_outdates_no_backup(command):
    machine = with_a_ballot()
    machine.given(register("bob", "guests"))
    machine.state.roll.erase(machine.state.roll.get("bob"), "erased")
    forgetting = machine.state.forgetting
    before, residue = forgetting.counter, forgetting.residue
    assert not machine.do(command).is_acceptance
    assert forgetting.counter == before
    assert forgetting.residue > residue
