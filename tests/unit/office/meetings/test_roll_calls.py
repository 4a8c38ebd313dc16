"""A meeting's roll call passes on to its votes, its amendments and its copies."""

from dataclasses import replace

import pytest

from quorate_client import VoteState
from quorate_office.meetings import roll_calls
from quorate_office.meetings.hands import objection_to_hands
from quorate_office.meetings.meeting_toml import read_meeting_file
from quorate_record.meetings import MeetingTerms
from support.fakes.fake_meeting import MOTION, TERMS, meeting, vote

BY_NAME = replace(TERMS, roll_call=True)
ROLL_CALL = replace(MOTION, roll_call=True)
SECRET = replace(MOTION, secret=True)


def test_terms_without_a_roll_call_keep_their_bytes():
    assert b"roll_call" not in TERMS.written
    assert MeetingTerms.read(BY_NAME.written) == BY_NAME


def test_file_passes_its_roll_call_to_the_votes_that_are_not_secret(tmp_path):
    question = '[[questions]]\ntext = "Buy?"\nmethod = "motion"\n'
    own_settings = ("", "secret = true\n", "roll_call = false\n")
    questions = "".join(question + setting for setting in own_settings)
    path = tmp_path / "agm.toml"
    path.write_text(f'name = "agm"\ngroups = ["members"]\nroll_call = true\n{questions}')
    written = read_meeting_file(path)
    assert written.terms.roll_call
    assert [written_vote.draft.roll_call for written_vote in written.votes] == [True, False, False]


@pytest.mark.parametrize(
    ("terms", "motion", "expected"),
    [(TERMS, ROLL_CALL, True), (BY_NAME, MOTION, False), (BY_NAME, SECRET, True)],
)
def test_amendment_follows_its_motion_unless_that_is_secret(terms, motion, expected):
    assert roll_calls.inherited(meeting(terms=terms), vote(draft=motion)) == expected
    assert not roll_calls.inherited(meeting(terms=terms), vote(draft=motion), secret=True)


def test_only_unopened_votes_follow_a_new_setting():
    held = vote(VoteState.PUBLISHED, name="agm-1")
    before = meeting(held, vote(name="agm-2"), vote(name="agm-3", draft=SECRET))
    drafts = roll_calls.follow_terms(before, {}, roll_call=True)
    assert drafts == {"agm-2": ROLL_CALL, "agm-3": SECRET}


def test_vote_loses_the_roll_call_while_it_is_secret():
    assert not roll_calls.after_change(meeting(terms=BY_NAME), ROLL_CALL, secret=True)
    assert roll_calls.after_change(meeting(terms=BY_NAME), SECRET, secret=False)


def test_amendment_can_be_a_show_of_hands_unless_the_meeting_demands_names():
    votes = vote(name="agm-1-aaaaaa-amendment-a", draft=ROLL_CALL), vote(draft=ROLL_CALL)
    assert objection_to_hands(meeting(*votes), votes[0]) is None
    assert objection_to_hands(meeting(*votes, terms=BY_NAME), votes[0]).code == "hands-roll-call"
