"""The meeting demo passes only if each member had one ballot, and it was counted."""

import pytest

from quorate_operations.demo.checker import NodeAnswer, VoterOutcomes
from quorate_operations.demo.meeting import meeting_problems


@pytest.mark.parametrize(
    ("acknowledged", "counted", "expected"),
    [
        (21, 21, []),
        (21, 20, ["n1: 20 ballots for Yes, but 21 were acknowledged"]),
        (20, 20, ["20 ballots were acknowledged for 21 members"]),
        (22, 22, ["22 ballots were acknowledged for 21 members"]),
    ],
)
def test_a_lost_missing_or_second_ballot_fails_it(acknowledged, counted, expected):
    outcomes = VoterOutcomes({"Yes": acknowledged}, {}, {}, 0)
    answers = {"n1": NodeAnswer({"Yes": counted}, 9, b"digest")}
    assert meeting_problems(21, outcomes, answers) == expected
