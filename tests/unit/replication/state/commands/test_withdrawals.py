"""Withdrawing elections, and setting the groups that may create them."""

import pytest

from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state import limits
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest
from support.state.state_commands import (
    END,
    HOUR,
    Machine,
    cast,
    create,
    extend,
    register,
    set_creators,
    withdraw,
)


@pytest.fixture
def machine() -> Machine:
    machine = Machine()
    machine.given(register("ann"), register("bob"), register("gil", "guests"))
    return machine


# ------------------------------------------------------------------ before the first ballot


def test_election_withdrawn_before_its_first_ballot_is_removed(
    machine: Machine,
) -> None:
    machine.given(create("ann"))
    assert machine.do(withdraw()) is Outcome.ACCEPTED
    assert machine.do(cast("bob")) is Outcome.ELECTION_NOT_FOUND
    assert machine.do(extend("ann", END + 1)) is Outcome.ELECTION_NOT_FOUND
    assert machine.state.in_order() == []
    assert machine.state.next_end_us() is None
    assert machine.do(create("bob", choices=["a", "b"])) is Outcome.ACCEPTED
    assert machine.election().creator == "bob"


def test_a_withdrawn_election_does_not_come_back_with_the_request_that_created_it(
    machine: Machine,
) -> None:
    creation = create("ann")
    machine.given(creation, withdraw())
    assert machine.do(creation) is Outcome.ELECTION_WITHDRAWN
    machine.restart()
    assert machine.do(creation) is Outcome.ELECTION_WITHDRAWN
    assert machine.state.in_order() == []


def test_withdrawal_does_not_affect_another_election_with_the_same_request_id(
    machine: Machine,
) -> None:
    other = create("ann", "other", request_id=b"same")
    machine.given(create("ann", request_id=b"same"), other, withdraw())
    assert machine.do(other) is Outcome.ACCEPTED


def test_a_repeated_withdrawal_leaves_the_next_election_of_that_name_alone(
    machine: Machine,
) -> None:
    withdrawal = withdraw(request_id=b"w")
    machine.given(create("ann"), withdrawal, create("bob"), cast("ann"))
    machine.restart()
    assert machine.do(withdrawal) is Outcome.ACCEPTED
    assert machine.do(withdraw("other", request_id=b"w")) is Outcome.REQUEST_ID_REUSED
    assert machine.election().box.tally == [1, 0]


def test_a_late_ballot_is_not_counted_in_the_next_election_of_that_name(
    machine: Machine,
) -> None:
    machine.given(create("ann"))
    late = cast("bob")
    assert machine.do(late, at_us=END) is Outcome.ELECTION_CLOSED
    assert machine.do(withdraw()) is Outcome.ANNULLED
    assert machine.do(create("ann")) is Outcome.NAME_TAKEN
    assert machine.do(late) is Outcome.ELECTION_ANNULLED


# ------------------------------------------------------------------ after it


@pytest.mark.parametrize("closed", [False, True])
def test_an_election_that_somebody_has_voted_in_is_annulled_for_good(
    machine: Machine, closed: bool
) -> None:
    creation, ballot, extension = create("ann"), cast("bob"), extend("ann", END + 1)
    machine.given(creation, ballot, extension)
    if closed:
        machine.read(END + 1)
    assert machine.do(withdraw(reason="the wrong list")) is Outcome.ANNULLED
    machine.restart()
    assert machine.election().annulled_because == "the wrong list"
    assert machine.election().box.tally == [0, 0]
    assert not machine.election().participation
    assert machine.is_closed()
    assert machine.state.next_end_us() is None
    for repeated in (ballot, extension, cast("ann"), extend("ann", END + HOUR)):
        assert machine.do(repeated) is Outcome.ELECTION_ANNULLED
    assert machine.do(creation) is Outcome.ELECTION_WITHDRAWN
    assert machine.do(create("bob")) is Outcome.NAME_TAKEN


def test_second_annulment_keeps_the_first_reason(machine: Machine) -> None:
    first = withdraw(reason="first")
    machine.given(create("ann"), cast("bob"), first)
    assert machine.do(withdraw(reason="second")) is Outcome.ELECTION_ANNULLED
    assert machine.do(first) is Outcome.ANNULLED
    assert machine.election().annulled_because == "first"


@pytest.mark.parametrize("reason", ["", "x" * (limits.MAX_REASON_BYTES + 1)])
def test_withdrawal_needs_a_valid_reason(machine: Machine, reason: str) -> None:
    machine.given(create("ann"))
    assert machine.do(withdraw(reason=reason)) is Outcome.REASON_INVALID
    assert machine.do(withdraw("no such", reason=reason)) is Outcome.REASON_INVALID
    assert machine.do(withdraw("no such")) is Outcome.ELECTION_NOT_FOUND
    assert not machine.is_closed()


def test_only_the_latest_withdrawals_are_remembered(
    machine: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(limits, "MAX_WITHDRAWALS", 2)
    withdrawals = [withdraw(name) for name in "abc"]
    for name, withdrawal in zip("abc", withdrawals, strict=True):
        machine.given(create("ann", name), withdrawal)
    machine.restart()
    reported = [machine.do(withdrawal) for withdrawal in withdrawals]
    assert reported == [Outcome.ELECTION_NOT_FOUND, Outcome.ACCEPTED, Outcome.ACCEPTED]


def test_a_snapshot_that_began_before_a_withdrawal_has_the_election(machine: Machine) -> None:
    machine.given(create("ann"), create("ann", "voted"), cast("bob", election="voted"))
    frozen = machine.state.freeze()
    then = digest(frozen)
    machine.given(withdraw(), withdraw("voted"))
    assert digest(frozen) == then
    assert frozen.elections["voted"].box.tally == [1, 0]


# ------------------------------------------------------------------ who may create


def test_every_voter_may_create_elections_until_an_officer_names_groups(
    machine: Machine,
) -> None:
    machine.given(create("gil", "a"), set_creators("staff", "board"))
    machine.restart()
    assert machine.do(create("gil", "b")) is Outcome.NOT_A_CREATOR
    assert machine.do(create("ann", "b")) is Outcome.ACCEPTED
    assert machine.do(extend("gil", END + 1, name="a")) is Outcome.ACCEPTED
    machine.given(set_creators())
    assert machine.do(create("gil", "c")) is Outcome.ACCEPTED


def test_repeated_setting_of_creators_does_not_undo_a_later_one(machine: Machine) -> None:
    first = set_creators("board")
    machine.given(first, set_creators())
    assert machine.do(first) is Outcome.ACCEPTED
    assert machine.do(create("ann")) is Outcome.ACCEPTED
    assert machine.do(set_creators("")) is Outcome.GROUP_INVALID


@pytest.mark.parametrize(
    "command", [withdraw(request_id=b""), set_creators("staff", request_id=b"")]
)
def test_officers_call_without_a_request_id_is_malformed(
    machine: Machine, command: pb.Command
) -> None:
    machine.given(create("ann"))
    assert machine.do(command) is Outcome.MALFORMED


def test_before_format_4_creating_cannot_be_kept_for_officers(machine: Machine) -> None:
    command = set_creators()
    command.set_creators.officers_alone = True
    assert machine.batch(command, version=3) == [Outcome.ACCEPTED]
    assert machine.do(create("ann")) is Outcome.ACCEPTED
