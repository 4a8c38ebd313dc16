"""The minutes' JSON has the names that the officer accepted, and never what a member wrote."""

from unittest.mock import Mock

import pytest

from quorate_cli.commands.meeting import records
from quorate_counting.answers import SPOILT
from quorate_office.meetings.minutes import NamedBallot, VoteRecord
from quorate_office.meetings.votes import draft_of
from support.fakes.fake_meeting import vote
from support.samples.paper_polls import asking

BOARD = vote(draft=draft_of(asking("board", seats=3, write_ins=True)))


@pytest.mark.parametrize(
    ("accepted", "name"), [({}, None), ({"board": {"zoe": "Zoe Park"}}, "Zoe Park")]
)
def test_roll_call_in_json_has_no_spelling(accepted, name):
    given = [[[0, "Mickey", "zoe"]], [[1]], [SPOILT], None]
    ballots = [NamedBallot(1, "Ed", answers) for answers in given]
    record = VoteRecord(1, BOARD, roll_call=ballots, accepted=accepted)

    document = records._record_json(Mock(), record)  # noqa: SLF001

    written = [0, {"write_in": None}, {"write_in": name}]
    shown = [ballot["answers"] for ballot in document["roll_call_votes"]]
    assert shown == [[written], [[1]], [SPOILT], None]


def test_roll_call_with_cumulative_votes_has_no_spelling_either():
    board = vote(draft=draft_of(asking("board", "cumulative", seats=3, choices=[], write_ins=True)))
    ballots = [NamedBallot(1, "Ed", [[["Mickey", 1], ["zoe", 2]]])]
    record = VoteRecord(1, board, roll_call=ballots, accepted={"board": {"zoe": "Zoe Park"}})

    [ballot] = records._record_json(Mock(), record)["roll_call_votes"]  # noqa: SLF001

    written = [{"write_in": None, "votes": 1}, {"write_in": "Zoe Park", "votes": 2}]
    assert ballot["answers"] == [written]
