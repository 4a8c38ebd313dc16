"""Definitions of version 4: one mix for one vote each, and meetings that count every ballot."""

import json
from dataclasses import replace

import pytest

from quorate_client import LocalError
from quorate_common.data_format import DataFormat
from quorate_counting import Quorum, Threshold
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from quorate_record.formats import archive
from quorate_record.formats.charter import sign_as_chair
from quorate_record.formats.definition import Definition, WeightClass
from quorate_replication.state.outcome import Outcome
from support.forgery.forging import judged
from support.sealed.scenarios import by_heads
from support.sealed.secret_vote import CARD, MEETING_ID, SecretVote
from support.state.actions import FEE


def audited_outcome(election):
    files = election.files()
    assert judged(files, election).is_good
    return json.loads(files[archive.OUTCOME])


@pytest.mark.parametrize(("late_roll", "yes"), [(False, 5), (True, 6)])
def test_an_election_by_heads_counts_each_ballot_once_despite_weights_on_the_roll(late_roll, yes):
    outcome = audited_outcome(by_heads(late_roll=late_roll))
    assert (outcome["questions"][0]["counts"], outcome["withheld"]) == ([yes, 4, 0], [])
    assert outcome["electorate"] == outcome["voted"] == {"voters": yes + 4, "weight": yes + 4}


def test_a_definition_that_uses_weights_cannot_be_by_heads():
    valid = by_heads().definition
    quorum = Quorum(Threshold(1, 2), "weight")
    for change in (
        {"questions": (replace(FEE, weighted=True),)},
        {"questions": (replace(FEE, weighted=False, quorum=quorum),)},
        {"classes": (WeightClass(2, 9),)},
    ):
        with pytest.raises(ValueError, match="by_heads"):
            Definition.read(replace(valid, **change).written)


def test_a_meeting_that_counts_every_ballot_opens_a_lone_one():
    vote = SecretVote(weighted=True, count_every_ballot=True)  # two who may vote have weight 1
    vote.begin()
    vote.vote({"ada": 0, "bob": 0, "flo": 1})
    vote.finish()
    outcome = audited_outcome(vote)
    assert (outcome["questions"][0]["counts"], outcome["withheld"]) == ([2, 3, 0], [])


def test_without_weights_few_ballots_of_a_meeting_always_stay_sealed():
    vote = SecretVote(count_every_ballot=True)
    vote.begin()
    assert (vote.definition.small, vote.definition.version) == ("withhold", 3)
    with pytest.raises(ValueError, match="must stay sealed"):
        Definition.read(replace(vote.definition, small="accept").written)


@pytest.mark.parametrize(("drafted", "small"), [(False, "accept"), (True, "withhold")])
def test_the_chair_cannot_depart_from_the_drafts_choice(drafted, small):
    vote = SecretVote(weighted=True, count_every_ballot=drafted)
    vote.arrive("dan")
    vote.define()
    vote.definition = sign_as_chair(replace(vote.definition, small=small), vote.chair)
    assert vote.try_to_announce() is Outcome.DRAFT_CHANGED


def test_format_5_refuses_drafts_and_definitions_with_the_newer_weight_rules():
    vote = SecretVote(weighted=True, count_every_ballot=True)
    vote.define()
    place = {"meeting": to_base64(MEETING_ID), "name": "agm", "position": 0, "replaces": ""}
    draft = to_base64(vote.draft.digest)
    commands = [
        vote.act("meeting-vote", vote.draft.written, vote="next", draft=draft, **place),
        vote.act("announce", vote.announcement(), election=to_base64(vote.definition.e)),
    ]
    for version, outcome in (
        (DataFormat.V5, Outcome.MALFORMED),
        (DataFormat.V6, Outcome.ACCEPTED),
    ):
        batch = pb.Batch(version=version, clock_us=vote.now_us, commands=commands)
        assert list(vote.state.apply(batch)) == [outcome] * 2


def test_two_people_and_a_proxy_cannot_vote_in_secret():
    with pytest.raises(LocalError, match="at least 3 members who vote in person"):
        SecretVote(excluded=(3, 6, 7)).define()


def test_a_holders_ballots_of_one_weight_hide_nobody():
    vote = SecretVote(weighted=True)
    vote.give_proxy("dan", "bob", CARD + 1)
    with pytest.raises(LocalError, match="have the weight 1,"):
        vote.define()
