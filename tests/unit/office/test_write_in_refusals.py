"""When an officer cannot review write-ins. The cluster is a stand-in."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from quorate_client import GetResultsOutcome, LocalError
from quorate_counting.questions import Question
from quorate_office.write_ins import review as write_in_review
from quorate_office.write_ins.review import DecisionError, Review
from quorate_office.write_ins.spellings import compare_spellings
from quorate_proto.v1.election_pb2 import Election

CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben"), "plurality", write_ins=True)
REVIEW = Review(
    name="board",
    meeting="",
    is_final=False,
    results=Mock(write_ins={}),
    publication=Mock(),
    questions=[compare_spellings(CHAIR, (), {"ann": 1, "Zoe": 2})],
)
DECISIONS = {"chair": {"ann": "Ann", "Zoe": "Zoe"}}


@pytest.fixture
def client(monkeypatch):
    """Its election has a published result."""
    publication = Mock(results=[], definition=Mock(questions=[]))
    monkeypatch.setattr(write_in_review, "fetch_publication", Mock(return_value=publication))
    client = Mock()
    client.get_election.return_value = Election(name="board")
    client.get_results.return_value.outcome = GetResultsOutcome.AVAILABLE
    return client


def test_write_ins_are_not_shown_before_the_result(client):
    assert write_in_review.read_review(client, "board").name == "board"
    client.get_results.return_value.outcome = GetResultsOutcome.ELECTION_OPEN
    with pytest.raises(LocalError, match="only once the result is published"):
        write_in_review.read_review(client, "board")


def test_write_ins_are_not_shown_after_the_ballots_are_deleted(client):
    assert write_in_review.read_review(client, "board").name == "board"
    client.get_election.return_value.delete_time.SetInParent()
    with pytest.raises(LocalError, match="the ballots are deleted"):
        write_in_review.read_review(client, "board")


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        ({"questions": []}, "nobody has written in a name"),
        ({"results": Mock(write_ins={"chair": b"{}"})}, "have been reviewed"),
        ({"is_final": True}, "the result is confirmed"),
    ],
)
def test_review_is_refused_without_write_ins_or_once_they_are_settled(changes, problem):
    write_in_review.require_open(REVIEW)
    with pytest.raises(LocalError, match=problem):
        write_in_review.require_open(replace(REVIEW, **changes))


@pytest.mark.parametrize(
    "names", [{"ann": "Ann"}, {"ann": "Ben", "Zoe": "Zoe"}], ids=["undecided", "other candidate"]
)
def test_review_that_drops_or_diverts_a_vote_is_not_signed(client, names):
    with pytest.raises(DecisionError):
        write_in_review.sign(client, REVIEW, {"chair": names})
    client.review_write_ins.assert_not_called()
    write_in_review.sign(client, REVIEW, DECISIONS)
    client.review_write_ins.assert_called_once_with("board", DECISIONS, act_id=None)
