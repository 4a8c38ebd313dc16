"""The order in which a ballot's rejections are checked, and the rules of older data formats."""

import pytest

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_record.meetings import card_group
from quorate_replication.state import limits
from quorate_replication.state.commands.voting import rejection_after_deletion
from quorate_replication.state.outcome import Outcome
from support.state.actions import act, delete, record_result, vote
from support.state.electorate_state import ID, Club, with_login
from support.state.paper_state import WAIT_S, mark
from support.state.state_commands import (
    END,
    HOUR,
    Machine,
    cast,
    create,
    extend,
    register,
    withdraw,
)
from unit.replication.state.rejections import rejection_of


@pytest.fixture
def machine():
    machine = Machine()
    machine.given(register("ann"), register("gil", "guests"), create("ann", request_id=b"first"))
    return machine


def test_mark_for_paper_is_reported_after_the_token_and_before_the_end():
    club = Club()
    club.announce(paper_s=WAIT_S)
    club.given(mark(1))
    club.read(END)
    assert club.vote("ada", version=9) is Outcome.INVALID_TOKEN
    assert club.vote("ada") is Outcome.ON_PAPER
    assert club.vote("bob") is Outcome.ELECTION_CLOSED


def test_card_is_ignored_before_format_5_and_needs_a_meeting_from_then_on(machine):
    command = cast("ann")
    command.cast_ballot.card = 7
    assert rejection_of(machine, command) is Outcome.NOT_ENTITLED
    assert machine.batch(command, version=DataFormat.V4) == [Outcome.ACCEPTED]


def test_answers_are_ignored_before_format_4(machine):
    command = vote("ann", [0], election="budget")
    assert machine.batch(command, version=DataFormat.V3) == [Outcome.CHOICE_NOT_FOUND]
    assert machine.batch(command, version=DataFormat.V4) == [Outcome.ACCEPTED]


def test_repeated_creation_with_other_choices_is_rejected_from_format_2_on(machine):
    changed = create("ann", choices=("up", "down"), request_id=b"first")
    assert rejection_of(machine, changed) is Outcome.REQUEST_ID_REUSED
    assert rejection_of(machine, changed, DataFormat.V1) is Outcome.ACCEPTED


def test_format_1_limits_the_number_of_elections(machine, monkeypatch):
    monkeypatch.setattr(limits, "MAX_ELECTIONS_V1", 1)
    assert rejection_of(machine, create("ann", "next"), DataFormat.V1) is Outcome.TOO_MANY_ELECTIONS


def test_entry_of_an_electorate_cannot_extend_the_election_of_a_voter_with_its_name():
    club = Club()
    club.announce()
    club.given(create("ada"))
    assert rejection_of(club, with_login(extend("ada", END + HOUR), ID)) is Outcome.NOT_CREATOR


def test_deleted_election_that_was_annulled_is_closed_even_for_other_groups(machine):
    machine.given(cast("ann"), withdraw(), act("delete", name="budget"))
    guest = pb.Bearer(voter_name="gil", key_version=1)
    assert rejection_after_deletion(machine.state, "budget", guest) is Outcome.ELECTION_CLOSED


def test_deleted_election_with_an_electorate_is_closed_for_everybody():
    club = Club()
    club.announce()
    club.read(END)
    club.given(record_result(club.state))
    club.given(delete(club.state), register("gil", "guests"), register("card", card_group(ID)))
    for name in ("gil", "card"):
        bearer = pb.Bearer(voter_name=name, key_version=1)
        assert rejection_after_deletion(club.state, "board", bearer) is Outcome.ELECTION_CLOSED
