"""Which candidate can be taken off a meeting's ballot, and what the minutes then say."""

from dataclasses import replace
from unittest.mock import MagicMock

import pytest

from quorate_client import LocalError, VoteDraft, VoteState
from quorate_office.meetings import withdrawals
from quorate_office.meetings.minutes_notes import withdrawn_candidates, withdrawn_field
from quorate_office.meetings.votes import candidates, draft_of
from quorate_office.paper.printing import planned_ballots
from support.fakes.fake_meeting import meeting, refused, vote

CHAIR = candidates("Chair?", ["Gus", "Hal"])
TREASURER = replace(candidates("Treasurer?", ["Hal", "Ivy"]), id="q2")
ELECTION = vote(draft=draft_of(CHAIR))
TWO_OFFICES = vote(draft=VoteDraft("Board", (CHAIR, TREASURER)))


@pytest.mark.parametrize(
    ("item", "name", "reason"),
    [
        (ELECTION, "Ivy", "not-a-candidate"),
        (vote(), "Yes", "not-a-candidate"),
        (replace(ELECTION, state=VoteState.OPEN), "Gus", "withdrawal-vote-opened"),
        (vote(draft=draft_of(candidates("Chair?", ["Gus"]))), "Gus", "withdrawal-only-candidate"),
    ],
)
def test_impossible_withdrawal_is_refused(item, name, reason):
    with refused(reason):
        withdrawals.find_candidacy(item, name)


def test_only_candidate_can_withdraw_once_write_ins_are_allowed():
    question = replace(candidates("Chair?", ["Gus"]), write_ins=True)
    assert withdrawals.find_candidacy(vote(draft=draft_of(question)), "Gus").name == "Gus"


def test_candidate_for_two_offices_must_say_which():
    with pytest.raises(LocalError, match="--question q1, q2"):
        withdrawals.find_candidacy(TWO_OFFICES, "Hal")
    assert withdrawals.find_candidacy(TWO_OFFICES, "Hal", "q2").question == TREASURER


def test_withdrawal_that_the_minutes_could_not_record_changes_nothing(tmp_path):
    client = MagicMock()
    candidacy = withdrawals.find_candidacy(ELECTION, "Gus")
    with pytest.raises(LocalError, match="--codes"):
        withdrawals.withdraw(client, tmp_path, meeting(ELECTION), ELECTION, candidacy)
    client.put_vote.assert_not_called()


def test_stored_candidate_who_still_stands_for_that_office_has_not_withdrawn():
    notes = {withdrawn_field(TWO_OFFICES.name): "Hal (Chair?)\nIvy (Chair?)"}
    assert withdrawn_candidates(TWO_OFFICES, notes) == ["Ivy (Chair?)"]


def test_meeting_without_an_unopened_vote_has_no_papers_to_print():
    with refused("paper-none-planned"):
        planned_ballots(MagicMock(), MagicMock(), MagicMock(), meeting(vote(VoteState.OPEN)))
