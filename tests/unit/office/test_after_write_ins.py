"""What waits for the review of write-ins, and what follows it."""

from collections import Counter
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from quorate_client import ActionOutcome, MeetingState, SealedStage, VoteState
from quorate_counting import Context, count, pack
from quorate_counting.doubts import Doubts
from quorate_counting.formats import CountOptions, read
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sentences import untranslated
from quorate_counting.write_ins import CountInput, recount
from quorate_office.elections import runoff
from quorate_office.meetings import audit_offline, write_ins
from quorate_office.meetings.overview import CountedVote, describe_vote
from quorate_office.meetings.votes import draft_of
from quorate_office.publishing import write_ballots
from quorate_office.refusal import Refused
from quorate_proto.signing.encoding import to_json
from quorate_proto.v1.election_pb2 import AnswerCount, Election
from quorate_proto.v1.meeting_pb2 import RollCallVote
from support.fakes.fake_meeting import PRESENCE, meeting, vote
from support.samples.paper_polls import asking
from support.state.actions import define

CHAIR = asking("chair", write_ins=True)
ANSWERS = [[0], [0], ["ZOE"], ["zoe p"], ["zoe p"], ["Mickey"]]
ACCEPTED = {"ZOE": "Zoe Park", "zoe p": "Zoe Park"}


def published(answers, accepted=None, question=CHAIR):
    profile = Counter(pack(question, answer) for answer in answers)
    count_input = CountInput(question, profile, b"", Context())
    result = count(*count_input) if accepted is None else recount(count_input, accepted)
    return Publication("agm-1", define(question), (result,), len(answers)).doubting(Doubts())


def review_row(accepted):
    entry = {"accepted": list(map(list, accepted.items())), "question": "chair", "result": {}}
    return SimpleNamespace(what="write-ins", object={"name": "agm-1", "questions": [entry]})


def export(answers, accepted=None):
    client = Mock()
    client.get_election_details.return_value.election = Election()
    client.list_answers.return_value = [
        AnswerCount(answer=to_json(answer), count=1) for answer in answers
    ]
    client.read_audit_log.return_value.actions = [review_row(accepted or {})]
    return write_ballots(client, published(answers, accepted), "chair", in_abif=False)


def test_exported_ballots_have_accepted_names_and_no_spelling():
    blt = export(ANSWERS, ACCEPTED)
    assert not any(spelling in blt for spelling in (b"ZOE", b"zoe p", b"Mickey"))
    again = read(blt, CountOptions("plurality"))
    assert again.question.choices == ("Ann", "Ben", "Cy", "Zoe Park")
    assert again.count(b"").counts == (2, 0, 0, 3)


def test_export_waits_for_a_review_that_could_change_the_result():
    with pytest.raises(Refused, match="review them first"):
        export(ANSWERS)
    blt = export([[0], [0], ["Mickey"]])
    assert b"without its write-ins" in blt
    assert b"Mickey" not in blt


def test_runoff_waits_for_the_review_of_any_question():
    tied = published([[0], [1]], question=asking("other", ties="none"))
    waiting = published(ANSWERS)
    definition = replace(tied.definition, questions=(*tied.definition.questions, CHAIR))
    both = replace(tied, definition=definition, results=tied.results + waiting.results)
    assert runoff.needs_runoff(tied)
    assert not runoff.needs_runoff(both)
    with pytest.raises(Refused, match="review them first"):
        runoff.require_runoff(both)


def test_repeat_keeps_the_room_for_written_names():
    question = asking("chair", choices=["Ann"], seats=2, write_ins=True)
    assert runoff.questions_to_repeat(published([["Zoe"]], question=question)) == (question,)


def test_chair_is_led_to_the_review_and_not_to_a_repeat():
    closed = vote(VoteState.PUBLISHED, draft=draft_of(CHAIR))
    steps = []
    for publication in (published(ANSWERS), published(ANSWERS, ACCEPTED)):
        item = describe_vote(meeting(closed), closed, CountedVote(publication, None), untranslated)
        steps.append((item.awaits_review, item.may_review, item.needs_repeat))
    assert steps == [(True, True, False), (False, False, False)]


@pytest.mark.parametrize(
    ("state", "reviews", "is_confirmed"),
    [
        (MeetingState.ENDED, {"chair": b"{}"}, True),
        (MeetingState.ENDED, {}, False),
        (MeetingState.OPEN, {"chair": b"{}"}, False),
    ],
)
def test_secret_vote_is_confirmed_after_both_the_end_and_the_review(
    monkeypatch, state, reviews, is_confirmed
):
    monkeypatch.setattr(write_ins.actions, "confirmation", lambda _: ("confirm", {}))
    client = Mock()
    client.get_sealed_election.return_value.stage = SealedStage.PROVISIONAL
    client.get_results.return_value.write_ins = reviews
    client.submit_action_once.return_value.outcome = ActionOutcome.DONE
    agm = meeting(vote(VoteState.PUBLISHED, draft=draft_of(CHAIR), sealed=b"e"), state=state)
    assert write_ins.confirm_reviewed(client, agm) == is_confirmed
    assert client.submit_action_once.called == is_confirmed


@pytest.mark.parametrize(
    ("shown", "signed", "adds_up"),
    [
        (None, None, True),
        (ACCEPTED, ACCEPTED, True),
        (ACCEPTED, None, False),
        (ACCEPTED, {"ZOE": "Zoe Park"}, False),
        (ACCEPTED, {"on no ballot": "Zoe Park"}, False),
    ],
)
def test_roll_call_adds_up_only_with_the_review_that_an_officer_signed(shown, signed, adds_up):
    votes = [
        RollCallVote(member=member, vote=to_json([answer]))
        for member, answer in enumerate(ANSWERS, 1)
    ]
    voters = {vote.member: vote.member for vote in votes}
    entitled = SimpleNamespace(voters=voters, weights={}, presence=PRESENCE)
    rows = [review_row(signed)] if signed else []
    problems = audit_offline.roll_call_problems(published(ANSWERS, shown), entitled, rows, votes)
    assert (not list(problems)) == adds_up


def test_repeat_keeps_a_maximum_above_the_number_of_fields_for_names():
    question = asking("chair", choices=["Ann"], seats=25, write_ins=True)
    assert runoff.questions_to_repeat(published([["Zoe"]], question=question)) == (question,)
