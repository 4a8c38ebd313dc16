"""The chair's steps are refused where they would change a vote, or lose one."""

from dataclasses import replace
from unittest.mock import MagicMock

import pytest

from quorate_client import (
    ActionOutcome,
    LocalError,
    MeetingResult,
    MeetingState,
    VoteState,
)
from quorate_office.instructions.instruction import Instruction
from quorate_office.meetings import agenda, chairing, changes, file_import, minutes_notes, votes
from quorate_office.meetings.codes import creating, dispute
from quorate_office.meetings.doubts import DoubtError
from quorate_office.meetings.guards import is_early
from quorate_office.meetings.meeting_toml import WrittenMeeting, WrittenVote
from quorate_office.meetings.proxy_requests import Request
from quorate_proto.v1.election_pb2 import Election
from quorate_record.meetings import MAX_MEETING_VOTES
from support.fakes.fake_meeting import (
    BEGAN_US,
    HOUR_US,
    MOTION,
    OWN_LIST,
    PRESENCE,
    TERMS,
    client_for,
    meeting,
    member,
    refused,
    vote,
)
from support.fakes.lookups import hold

OTHER_MOTION = votes.draft_of(votes.motion("Sell the barn?"))
AWAITS_PAPER = vote(VoteState.CLOSED, name="agm-2", awaits_paper=True)


@pytest.mark.parametrize(
    ("agm", "which", "seen", "reason"),
    [
        (meeting(vote()), "agm-1", "00", "DRAFT_CHANGED"),
        (meeting(vote()), "agm-9", None, "vote-unknown"),
        (meeting(vote(VoteState.PUBLISHED)), "agm-1", None, "vote-over"),
        (meeting(vote(VoteState.PUBLISHED)), "", None, "DRAFT_NOT_FOUND"),
        (meeting(vote(), AWAITS_PAPER), "agm-1", None, "vote-awaits-paper"),
    ],
)
def test_vote_that_must_not_open_is_refused(tmp_path, agm, which, seen, reason):
    client = client_for(agm)
    with refused(reason):
        votes.open_vote(client, tmp_path, "agm", which, seen)
    client.open_vote.assert_not_called()


@pytest.mark.parametrize(
    ("state", "reason"),
    [
        (VoteState.PREPARED, "vote-not-opened"),
        (VoteState.OPEN, "vote-open"),
        (VoteState.CLOSED, "vote-uncounted"),
    ],
)
def test_runoff_is_refused_until_the_first_vote_is_counted(tmp_path, state, reason):
    with refused(reason):
        votes.open_runoff(client_for(meeting(vote(state))), tmp_path, "agm", "agm-1")


def test_vote_that_is_still_opening_cannot_be_closed():
    with refused("vote-opening"):
        votes.close_vote(MagicMock(), vote(VoteState.OPENING))


def test_meeting_with_an_open_vote_does_not_end(tmp_path):
    with refused("vote-unfinished"):
        chairing.end_meeting(client_for(meeting(vote(VoteState.OPEN))), tmp_path, None, "agm")


def test_rewording_does_not_overwrite_another_officers_change(tmp_path):
    with refused("DRAFT_CHANGED"):
        agenda.reword_vote(MagicMock(), tmp_path, meeting(vote()), vote(), OTHER_MOTION, seen="00")


def test_refusal_of_the_cluster_is_raised(tmp_path):
    client = MagicMock()
    client.delete_vote.return_value = MeetingResult(ActionOutcome.VOTE_OPENED)
    with refused("VOTE_OPENED"):
        agenda.remove_vote(client, meeting(vote()), "agm-1", tmp_path)


@pytest.mark.parametrize(
    ("terms", "drafts", "reason"),
    [
        (replace(TERMS, paper=True), {}, "meeting-paper-impossible"),
        (TERMS, {"agm-1": OTHER_MOTION}, "VOTE_OPENED"),
        (TERMS, {"agm-2": OTHER_MOTION}, "NAME_TAKEN"),  # the client has an election of any name
        (TERMS, {f"new-{number}": MOTION for number in range(MAX_MEETING_VOTES)}, "MEETING_FULL"),
    ],
)
def test_foreseeable_refusal_comes_before_the_first_change(terms, drafts, reason):
    agm = meeting(vote(VoteState.OPEN))
    client = client_for(agm)
    with refused(reason):
        changes.change_meeting(client, "agm", agm, replace(terms, title="New"), drafts)
    client.put_meeting.assert_not_called()


def test_meeting_with_its_own_codes_is_not_created_without_the_member_list():
    with (
        pytest.raises(LocalError, match="needs the member list's folder"),
        creating(None, None, OWN_LIST),
    ):
        pass


def save_file(agm, terms, *drafts, replaces):
    written = WrittenMeeting("agm", terms, [WrittenVote(draft, ()) for draft in drafts])
    file_import.save_meeting(client_for(agm), None, written, replaces=replaces)


def test_file_overwrites_no_vote_unasked():
    with pytest.raises(LocalError, match="another version of agm-1"):
        save_file(meeting(vote()), TERMS, OTHER_MOTION, replaces=False)


def test_file_cannot_change_who_sees_a_meeting():
    with pytest.raises(LocalError, match="officers_see_voters cannot change"):
        save_file(meeting(), replace(TERMS, officers_see_voters=True), replaces=True)


def test_file_cannot_move_a_vote_away_from_its_instructions(monkeypatch):
    request = Request(1, "ada", "accepted", instructions={"agm-1": Instruction("", [], [])})
    monkeypatch.setattr(file_import, "standing_requests", lambda *_: [request])
    with pytest.raises(LocalError, match="moves or replaces agm-1"):
        save_file(meeting(vote()), TERMS, OTHER_MOTION, MOTION, replaces=True)


@pytest.mark.parametrize(
    ("outcome", "reason"),
    [
        (ActionOutcome.HAS_NOT_CAST, "meeting-code-unused"),
        (ActionOutcome.MEETING_ENDED, "MEETING_ENDED"),
    ],
)
def test_dispute_that_the_cluster_does_not_record_is_refused(outcome, reason):
    client = client_for(meeting())
    client.record_dispute.return_value = MeetingResult(outcome)
    with refused(reason):
        dispute(client, meeting(), vote(), member(1))


@pytest.mark.parametrize(
    ("agm", "name", "reason"),
    [
        (meeting(vote(VoteState.PUBLISHED, presence=PRESENCE, deleted=True)), "A", "notes-deleted"),
        (meeting(), "A" * 201, "note-too-long"),
        (meeting(), "A\N{RIGHT-TO-LEFT OVERRIDE}da", "note-hidden"),
    ],
)
def test_note_that_the_minutes_must_not_have_is_not_stored(tmp_path, agm, name, reason):
    with refused(reason):
        minutes_notes.save_notes(MagicMock(), tmp_path, agm, {"chair": name})
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    ("state", "hours_ahead", "expected"),
    [
        (MeetingState.PLANNED, 4, True),
        (MeetingState.PLANNED, 3, False),
        (MeetingState.PLANNED, -1, False),
        (MeetingState.OPEN, 4, False),
    ],
)
def test_beginning_is_early_more_than_three_hours_before_the_start(state, hours_ahead, expected):
    now_us = BEGAN_US + HOUR_US
    dated = meeting(state=state, terms=replace(TERMS, starts_us=now_us + hours_ahead * HOUR_US))
    assert is_early(client_for(dated), dated) == expected


@pytest.mark.parametrize("name", ["agm-1", "unknown"])
def test_motion_that_was_put_to_the_vote_cannot_be_amended(name):
    voting = meeting(vote(VoteState.OPEN))
    with refused("not-amendable"):
        agenda.add_amendment(client_for(voting), voting, OTHER_MOTION, name, bytes(16))


def test_meeting_does_not_begin_unasked_long_before_its_time():
    terms = replace(TERMS, starts_us=BEGAN_US + 24 * HOUR_US)
    client = client_for(meeting(state=MeetingState.PLANNED, terms=terms))
    with pytest.raises(DoubtError, match="closes the members' proxy form"):
        chairing.begin_meeting(client, "agm")
    client.begin_meeting.assert_not_called()


def test_vote_without_ballots_is_not_closed_by_default():
    open_vote = vote(VoteState.OPEN, presence=PRESENCE)
    client = client_for(meeting(open_vote))
    hold(client, Election(name=open_vote.name, meeting="agm"))
    with pytest.raises(DoubtError, match="nobody has voted"):
        votes.close_vote(client, open_vote)
    client.close_election.assert_not_called()


def test_digit_that_could_mean_two_votes_is_refused_with_both_names():
    agm = meeting(vote(), vote(name="agm-1-repeat"), vote(name="agm-2"))
    with pytest.raises(LocalError, match=r"agm-1-repeat \(vote 1a.* or agm-2 \(vote 2"):
        votes.find_vote(agm, "2")
    names = [votes.find_vote(agm, which).name for which in ("1", "1a", "3", "agm-2")]
    assert names == ["agm-1", "agm-1-repeat", "agm-2", "agm-2"]
