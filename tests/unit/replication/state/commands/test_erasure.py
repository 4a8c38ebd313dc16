"""The action `erase`: no name stays in the state, no count changes, and nobody votes twice."""

import pytest

from quorate_common.data_format import DataFormat
from quorate_proto.signing.roll import Remove
from quorate_record.meetings import card_name
from quorate_replication.state.commands.erasure import Reason, find_person, obstacles, opaque_id
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest, dump
from support.clubs.registrar import add, keys
from support.state.actions import CHAIR, act, announce, define, draft, erase, result_in, vote
from support.state.meeting_state import Hall, ballot
from support.state.state_commands import (
    END,
    HOUR,
    NOON,
    Machine,
    cast,
    create,
    register,
    unregister,
    withdraw,
)

NAME = "Zoë Quux"


@pytest.fixture
def machine():
    machine = Machine()
    machine.given(register(NAME), register("bob"))
    return machine


def has_name(machine):
    return NAME.encode() in b"".join(dump(machine.state))


def reasons(machine, name):
    return [
        each.reason for each in obstacles(machine.state, machine.state.roll.get_any(name), NOON)
    ]


def test_the_name_leaves_every_part_of_the_state_and_the_counts_stay(machine):
    again = define(CHAIR, revote=True)
    machine.given(
        create(NAME), create(NAME, "gone"), withdraw("gone"), cast(NAME), cast("bob", "no")
    )
    machine.given(draft(again), announce(again), vote(NAME, [0]), vote(NAME, [1]))
    machine.given(create("bob", "missed"), create("bob", "long", end_us=END + HOUR))
    assert machine.do(cast(NAME, election="missed"), at_us=END) is Outcome.ELECTION_CLOSED
    machine.given(unregister(NAME))
    machine.read(END)
    frozen, before = machine.state.freeze(), digest(machine.state)
    result, forgotten = result_in(machine.state), machine.state.forgetting.counter

    command = erase(NAME)
    assert NAME.encode() not in command.SerializeToString()
    assert machine.batch(command, command) == [Outcome.ACCEPTED] * 2

    assert not has_name(machine)
    assert digest(frozen) == before
    machine.restart()
    assert machine.state.forgetting.counter == forgotten + 1
    assert result_in(machine.state) == result
    assert (machine.election().box.tally, machine.election().voted.voters) == ([1, 1], 2)
    assert machine.election().creator == ""
    assert machine.state.eligible.size(machine.election("long")).voters == 2
    assert machine.do(erase(NAME)) is Outcome.VOTER_NOT_FOUND


def test_voter_who_can_vote_or_has_voted_is_not_erased_until_the_election_is_over(machine):
    machine.given(create("bob"))
    assert reasons(machine, NAME) == [Reason.CAN_VOTE]
    assert machine.do(erase(NAME)) is Outcome.VOTER_IN_ELECTION
    machine.given(cast(NAME), unregister(NAME))
    assert reasons(machine, NAME) == [Reason.HAS_VOTED]
    assert machine.do(erase(NAME)) is Outcome.VOTER_IN_ELECTION
    machine.read(END)
    assert machine.do(erase(NAME)) is Outcome.ACCEPTED
    assert machine.state.roll.get("bob")  # who has the same key


def test_an_election_that_has_not_opened_is_no_obstacle_and_loses_the_voter(machine):
    later = define(CHAIR, opens_us=NOON + 60)
    machine.given(draft(later), announce(later))
    assert machine.do(erase(NAME), at_us=NOON + 60) is Outcome.VOTER_IN_ELECTION
    assert machine.do(erase(NAME)) is Outcome.ACCEPTED
    assert machine.state.eligible.size(machine.election("board")).voters == 1


@pytest.mark.parametrize("restarts", [False, True])
def test_old_token_is_invalid_for_the_next_voter_with_an_erased_name(machine, restarts):
    machine.given(erase(NAME))
    if restarts:
        machine.restart()
    machine.given(register(NAME), create("bob"))
    assert machine.do(cast(NAME, version=1)) is Outcome.INVALID_TOKEN
    assert machine.do(cast(NAME, version=2)) is Outcome.ACCEPTED


def test_opaque_id_cannot_be_registered_as_a_name():
    hall, command = Hall(begun=False), erase("m1", keys("m1")[0])
    hall.sign(Remove(1))
    hall.given(command)
    alias = opaque_id(command.act.id)
    assert hall.do(register(alias)) is Outcome.NAME_INVALID
    assert hall.do(hall.registrar.batch(add(alias, 77), names=[alias])) is Outcome.NAME_INVALID
    hall.sign(add("again", 78), names=["m1"])
    assert hall.state.roll.get("m1").key_version == 2


def test_a_member_is_removed_by_a_signed_batch_first_and_not_during_a_meeting():
    hall, login_key = Hall(begun=False), keys("m1")[0]
    assert hall.do(erase("m1", login_key)) is Outcome.ON_SIGNED_ROLL
    assert hall.proxy(2, 1) is Outcome.ACCEPTED
    assert reasons(hall, "m1") == reasons(hall, "m2") == [Reason.PROXY]
    hall.given(hall.act("meeting-begin"))
    assert (reasons(hall, "m3"), reasons(hall, "m999")) == ([Reason.MEETING_OPEN], [])
    hall.arrive(1, 3)
    hall.open("fee")
    hall.given(ballot(1, "fee"))
    hall.sign(Remove(1))
    assert hall.do(erase("m1", login_key)) is Outcome.VOTER_IN_ELECTION
    hall.close("fee")
    result, root = result_in(hall.state, "fee"), hall.state.signed.log.root
    hall.given(erase("m1", login_key))
    hall.restart()
    assert (result_in(hall.state, "fee"), hall.state.signed.log.root) == (result, root)


def test_an_older_format_and_a_malformed_action_erase_nobody(machine):
    assert machine.batch(erase(NAME), version=DataFormat.V4) == [Outcome.MALFORMED]
    assert machine.do(erase(NAME, b"")) is Outcome.MALFORMED
    assert machine.do(act("erase", voter=NAME)) is Outcome.MALFORMED
    assert has_name(machine)


def test_action_whose_opaque_id_is_somebodys_name_is_malformed(machine):
    action_id = b"i" * 16
    machine.given(register(opaque_id(action_id)))
    assert machine.do(erase(NAME, action_id=action_id)) is Outcome.MALFORMED
    assert has_name(machine)


def test_ballot_that_one_clock_found_late_delays_the_erasure(machine):
    machine.given(create("bob"))
    assert machine.do(cast(NAME), at_us=END) is Outcome.ELECTION_CLOSED
    machine.given(unregister(NAME))
    assert reasons(machine, NAME) == [Reason.HAS_VOTED]


def test_election_of_another_group_does_not_delay_the_erasure(machine):
    machine.given(create("bob", groups=["guests"]), erase(NAME))
    assert not has_name(machine)


def test_neither_a_voting_card_nor_an_erased_entry_is_a_person():
    hall, action_id = Hall(1), b"i" * 16
    card = card_name(hall.new_card())
    hall.given(register(NAME), erase(NAME, action_id=action_id))
    assert find_person(hall.state, card) is None
    assert find_person(hall.state, opaque_id(action_id)) is None
