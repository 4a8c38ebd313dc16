"""Parsing quorums, majorities and a meeting's attendance."""

import pytest

from quorate_counting import Majority, QuestionError, Quorum
from quorate_counting.rules import MAX_NUMBER, Presence


def test_a_casting_vote_inside_the_majority_is_refused_with_where_it_belongs():
    with pytest.raises(QuestionError, match="write casting_vote = true on a line of its own"):
        Majority.from_json({"more_than": "1/2", "casting_vote": True})


@pytest.mark.parametrize("base", ["everybody", ["ballots"]])
def test_an_unknown_base_of_a_majority_is_refused(base):
    with pytest.raises(QuestionError, match=r"^majority\.of: must be one of"):
        Majority.from_json({"of": base})


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"by": "shares"}, 'quorum.by: must be "heads", "weight" or "both"'),
        ({"counts": "votes"}, 'quorum.counts: must be "ballots", "present" or "represented"'),
        ({"at_least": MAX_NUMBER + 1}, "quorum.at_least: must be 1 or more"),
    ],
)
def test_an_invalid_quorum_is_refused_with_its_field(fields, reason):
    with pytest.raises(QuestionError, match=f"^{reason}"):
        Quorum.from_json({"at_least": "1/2"} | fields)


@pytest.mark.parametrize("members", [5, [5], [True, 5], [-1, 5], [6, 5], [5, MAX_NUMBER + 1]])
def test_attendance_that_is_no_number_of_members_with_their_weight_is_refused(members):
    with pytest.raises(QuestionError, match=r"^presence\.members: must be a number of members"):
        Presence.from_json(Presence().as_json() | {"members": members})
