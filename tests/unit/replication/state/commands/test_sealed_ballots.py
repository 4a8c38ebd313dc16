"""Sealed ballots that are rejected, in the log and by a node's check before it proposes them."""

import pytest

from quorate_record.meetings import card_group
from quorate_replication.state.ballot_box import VoteError
from quorate_replication.state.commands.erasure import obstacles
from quorate_replication.state.commands.sealed_ballots import (
    may_vote,
    precheck_ballot,
    stored_ballot,
)
from quorate_replication.state.outcome import Outcome
from support.sealed import SealedElection
from support.sealed.memory_cluster import ENDS, OPENS
from support.state.actions import vote
from support.state.state_commands import cast, register
from unit.replication.state.rejections import rejection_of


@pytest.fixture(scope="module")
def town():
    """Return an open election in which only Ada has voted. It takes no late voters."""
    town = SealedElection(trustees=2, late_roll=False)
    town.begin()
    town.cast("ada", [0])
    return town


def ballot_of(town, name, filler=b"b"):
    """Return a ballot of the right size with a valid signature. Nobody decrypts it."""
    return town.casting(name, filler * town.definition.entry_bytes(0))


@pytest.mark.parametrize(
    ("field", "value", "outcome"),
    [
        ("election", bytes(32), Outcome.ELECTION_NOT_FOUND),
        ("number", 99, Outcome.NUMBER_UNKNOWN),
        ("key", bytes(32), Outcome.KEY_REPLACED),
        ("signature", bytes(63), Outcome.VOTE_INVALID),
    ],
)
def test_ballot_with_a_wrong_field_is_rejected_before_and_in_the_log(town, field, value, outcome):
    command = ballot_of(town, "bob")
    setattr(command.cast_sealed, field, value)
    assert precheck_ballot(town.state, command.cast_sealed) is outcome
    assert rejection_of(town, command) is outcome


def test_precheck_answers_for_a_voter_who_has_a_ballot_and_not_for_others(town):
    repeat = town.casting("ada", town.ballots["ada"].cast)
    assert precheck_ballot(town.state, repeat.cast_sealed) is Outcome.ACCEPTED
    assert precheck_ballot(town.state, ballot_of(town, "ada").cast_sealed) is Outcome.ALREADY_CAST
    assert precheck_ballot(town.state, ballot_of(town, "bob").cast_sealed) is None


def test_precheck_lets_a_ballot_replace_a_forged_one_until_the_close():
    town = SealedElection(trustees=2)
    town.begin()
    forged = ballot_of(town, "bob", b"f")
    forged.cast_sealed.signature = bytes(64)
    town.give(forged)
    genuine = ballot_of(town, "bob").cast_sealed
    assert precheck_ballot(town.state, genuine) is None
    town.wait(ENDS)
    assert precheck_ballot(town.state, genuine) is Outcome.ELECTION_CLOSED


def test_ballot_that_its_proposer_read_before_the_opening_is_early(town):
    assert town.do(ballot_of(town, "bob"), at_us=OPENS - 1) is Outcome.ELECTION_NOT_OPEN


def test_stored_ballot_is_found_only_for_a_voter_who_has_cast_one(town):
    election_hash = town.definition.e
    assert stored_ballot(town.state, election_hash, 1).ballot == town.ballots["ada"].cast
    assert stored_ballot(town.state, election_hash, 2) is None
    assert stored_ballot(town.state, election_hash, 99) is None
    assert stored_ballot(town.state, bytes(32), 1) is None


@pytest.mark.parametrize(
    ("group", "weight", "is_entitled"),
    [("members", 1, True), ("guests", 1, False), ("members", 2, False)],
)
def test_voter_needs_a_group_and_a_weight_of_the_definition(town, group, weight, is_entitled):
    election = town.state.sealed(town.definition.e)
    assert may_vote(town.state, election, 2, group, weight) is is_entitled


def test_voting_card_has_no_ballot_outside_a_meeting_even_if_its_group_is_listed():
    group = card_group(bytes(16))
    town = SealedElection(trustees=2, groups=tuple(sorted(("members", group))))
    town.begin()
    assert not may_vote(town.state, town.state.sealed(town.definition.e), 2, group, 1)


def test_voter_who_joins_after_the_freeze_has_no_ballot_without_a_late_roll():
    town = SealedElection(trustees=2, late_roll=False)
    town.begin()
    town.voters["ivy"], town.numbers["ivy"], town.versions["ivy"] = 1, 9, 1
    town.give(town.roll_batch(town.add("ivy"), names=["ivy"]))
    assert rejection_of(town, ballot_of(town, "ivy")) is Outcome.GROUP_NOT_ALLOWED


def test_sealed_box_takes_no_plain_answers(town):
    with pytest.raises(VoteError, match="sealed ballots only"):
        town.held.pack_choice("Ann")
    with pytest.raises(VoteError, match="sealed ballots only"):
        town.held.add("bob", [b"\0"], 1, None)


def test_older_format_has_no_sealed_ballots(town):
    assert rejection_of(town, ballot_of(town, "bob"), version=3) is Outcome.MALFORMED


def test_plain_ballot_is_rejected_for_its_kind_before_its_group_is_checked(town):
    title = town.definition.title
    town.give(register("guest", "guests"))
    assert rejection_of(town, cast("guest", "Ann", election=title)) is Outcome.CHOICE_NOT_FOUND
    assert rejection_of(town, vote("guest", [0], election=title)) is Outcome.VOTE_INVALID


def test_voter_who_is_not_on_the_signed_roll_is_no_obstacle_to_an_erasure(town):
    town.give(register("unsigned", "members"))
    assert not list(obstacles(town.state, town.state.roll.get("unsigned"), town.now_us))
