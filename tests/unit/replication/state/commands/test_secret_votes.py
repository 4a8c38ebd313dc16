"""Announcing a meeting's secret vote, and casting in it."""

from dataclasses import replace

import pytest

from quorate_client import LocalError
from quorate_proto.signing.roll import Change
from quorate_record.formats.charter import sign_as_chair
from quorate_record.meetings import card_name
from quorate_replication.state.outcome import Outcome
from support.sealed.people import signing_key
from support.sealed.secret_vote import CARD, MOTION, SecretVote


def test_members_who_arrive_after_the_opening_cannot_cast():
    vote = SecretVote()
    vote.begin()
    vote.arrive("hal", "dan")
    vote.give_proxy("eve", "bob", CARD + 1)  # the freeze lets a card on the roll
    vote.restart()
    for name in ("hal", "dan", "cyd", card_name(CARD + 1)):
        assert vote.cast(name, [0]) is Outcome.GROUP_NOT_ALLOWED, name
    assert vote.cast(card_name(CARD), [0]) is Outcome.ACCEPTED
    assert vote.cast(card_name(CARD), [1]) is Outcome.ALREADY_CAST


def test_the_roll_is_frozen_from_the_announcement_to_the_board():
    vote = SecretVote()
    vote.begin()
    assert vote.do(vote.roll_batch(Change(1, "members", 2))) is Outcome.ROLL_FROZEN
    vote.vote()
    vote.give(vote.roll_batch(Change(1, "members", 2)))


def test_a_check_in_does_not_outdate_a_definition():
    vote = SecretVote()
    vote.define()
    vote.arrive("hal")
    assert vote.try_to_announce() is Outcome.ACCEPTED
    assert vote.try_to_announce() is Outcome.VOTE_OPENED


def test_change_of_the_roll_outdates_a_definition_even_with_the_new_head():
    vote = SecretVote()
    vote.define()
    vote.give(vote.roll_batch(Change(1, "guests", 1)))
    assert vote.try_to_announce() is Outcome.ROLL_DIFFERS
    log = vote.state.signed.log
    head = replace(vote.definition.roll, count=len(log.rows), root=log.root)
    vote.definition = sign_as_chair(replace(vote.definition, roll=head), vote.chair)
    assert vote.try_to_announce() is Outcome.ROLL_DIFFERS
    assert not vote.state.freezes


@pytest.mark.parametrize(
    ("change", "outcome"),
    [
        (lambda it: {"trustees": it.trustees[:2]}, Outcome.ACT_REFUSED),
        (lambda it: {"nodes": it.nodes[:1]}, Outcome.ACT_REFUSED),
        (lambda _: {"groups": ("guests", "members")}, Outcome.DRAFT_CHANGED),
        (lambda _: {"close_by_hand": False}, Outcome.DRAFT_CHANGED),
        (lambda _: {"title": "another"}, Outcome.DRAFT_NOT_FOUND),
        (
            lambda _: {"questions": (replace(MOTION, text="Sell it?", weighted=False),)},
            Outcome.DRAFT_CHANGED,
        ),
    ],
)
def test_a_definition_must_be_the_drafted_vote_under_the_charter(change, outcome):
    vote = SecretVote()
    vote.define()
    changed = replace(vote.definition, **change(vote.definition))
    vote.definition = sign_as_chair(changed, vote.chair)
    assert vote.try_to_announce() is outcome


def test_an_officer_without_the_chairs_key_opens_no_secret_vote():
    vote = SecretVote()
    vote.chair = signing_key("somebody else")
    vote.define()
    assert vote.try_to_announce() is Outcome.ACT_REFUSED


def test_a_rare_weight_is_refused_only_if_it_counts():
    with pytest.raises(LocalError, match="have the weight 1, which would reveal"):
        SecretVote(weighted=True).define()
    vote = SecretVote()
    vote.begin()
    assert vote.definition.meeting.weight_of(CARD) == 1
