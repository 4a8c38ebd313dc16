"""A correction keeps absent members' instructions, and never turns one into another answer."""

from dataclasses import replace

import pytest

from quorate_client import ActionOutcome, MeetingResult, MeetingState
from quorate_counting import Question
from quorate_office.instructions.former_wordings import read_former_wordings
from quorate_office.meetings import absence, agenda, minutes_notes
from quorate_office.meetings.doubts import DoubtError
from quorate_office.meetings.proxy_requests import Request, change_requests, read_requests, settle
from quorate_office.meetings.rewording import Rewording
from quorate_office.meetings.votes import draft_of, motion, open_vote
from quorate_proto.v1.roll_pb2 import Voter
from support.fakes.fake_meeting import client_for, meeting, refused, vote

LEVY = draft_of(motion("Special levy of 10,000 euros"))
WITH_FULL_STOP = draft_of(motion("Special levy of 10,000 euros."))
WITH_TWO_WORDS = draft_of(motion("A special levy of 10,000 euros."))
DOUBLED = draft_of(motion("Special levy of 20,000 euros"))
NO = (1,)


def election(*names, method="plurality"):
    fields = {"id": "q1", "text": "Who shall chair?", "method": method, "choices": list(names)}
    return draft_of(Question.from_json(fields))


class Office:
    """A real store with one member's instruction, beside a cluster that has one vote."""

    def __init__(self, folder, draft, answer):
        self.folder = folder
        self.client = client_for(meeting(vote(draft=draft), state=MeetingState.PLANNED))
        self.client.get_roll_head.return_value.cluster = b"cluster"
        self.client.list_entries.return_value = [Voter(number=1)]
        self.client.put_vote.side_effect = self._put_vote
        instructions = {"agm-1": absence.instruct(self.vote, [answer])}
        request = Request(1, "eve", "waiting", instructions=instructions)
        change_requests(self.client, folder, self.meeting, {1: lambda _: request}, login="eve")

    def _put_vote(self, _, draft, **__):
        self.client.get_meeting.return_value = replace(self.meeting, votes=(vote(draft=draft),))
        return MeetingResult(ActionOutcome.DONE)

    @property
    def meeting(self):
        return self.client.get_meeting()

    @property
    def vote(self):
        return self.meeting.votes[0]

    @property
    def instruction(self):
        return read_requests(self.folder, self.meeting)[1].instructions["agm-1"]

    def reword(self, draft, **answer):
        agenda.reword_vote(self.client, self.folder, self.meeting, self.vote, draft, **answer)

    def instructed(self):
        """Return the instruction in words, or None if it no longer counts."""
        if not self.instruction.fits(self.vote):
            return None
        return absence.describe(self.instruction, self.vote, str)


def test_instruction_survives_corrections_and_the_minutes_note_them(tmp_path):
    office = Office(tmp_path, LEVY, NO)
    office.reword(WITH_FULL_STOP, is_correction=True)
    office.reword(WITH_TWO_WORDS, is_correction=True)
    assert office.instructed() == "No"
    assert minutes_notes.read_notes(office.client, tmp_path, office.meeting) == {
        "corrected-agm-1": f"{LEVY.title}\n{WITH_FULL_STOP.title}"
    }


def test_new_meaning_ends_an_instruction_and_no_later_correction_revives_it(tmp_path):
    office = Office(tmp_path, LEVY, NO)
    office.reword(DOUBLED, is_correction=False)
    office.reword(WITH_FULL_STOP, is_correction=True)
    assert office.instructed() is None
    wordings = read_former_wordings(tmp_path, office.meeting)
    assert office.instruction.earlier_wording(office.vote, wordings) == LEVY.title


def test_correction_that_the_cluster_refused_does_not_cover_a_later_amendment(tmp_path):
    office = Office(tmp_path, LEVY, NO)
    accept = office.client.put_vote.side_effect
    office.client.put_vote.side_effect = [MeetingResult(ActionOutcome.DRAFT_CHANGED)]
    with refused("DRAFT_CHANGED"):
        office.reword(DOUBLED, is_correction=True)
    assert office.instructed() == "No"
    office.client.put_vote.side_effect = accept
    office.reword(DOUBLED, is_correction=False)
    assert office.instructed() is None


@pytest.mark.parametrize(
    ("method", "answer", "words"),
    [
        ("plurality", (0,), "Anne Smith"),
        ("approval", (0, 1), "Anne Smith and Ben Jones"),
        ("irv", ((1,), (0,)), "1. Ben Jones, 2. Anne Smith"),
        ("score", (5, 2, -1), "Anne Smith (5), Ben Jones (2)"),
    ],
)
def test_instruction_follows_candidates_who_are_respelled_and_moved(
    tmp_path, method, answer, words
):
    office = Office(tmp_path, election("Ann Smith", "Ben Jones", "Cy", method=method), answer)
    office.reword(election("Ben Jones", "Cy", "Anne Smith", method=method), is_correction=True)
    office.reword(election("Cy", "Anne Smith", "Ben Jones", method=method), is_correction=True)
    assert office.instructed() == words


@pytest.mark.parametrize(
    "new",
    [
        election("Zoe", "Ben"),
        election("Ann", "Ben", "Cy"),
        election("Anna", "Anne"),
        election("Ann", "Ben", method="irv"),
    ],
)
def test_other_candidates_or_another_ballot_are_no_correction(tmp_path, new):
    office = Office(tmp_path, election("Ann", "Ben"), (0,))
    with refused("rewording-no-correction"):
        office.reword(new, is_correction=True)
    assert office.instructed() == "Ann"
    office.client.put_vote.assert_not_called()


def test_swapped_questions_are_no_correction():
    roof = motion("Repair the roof?")
    lift = replace(motion("Build a lift?"), id="q2")
    old = replace(LEVY, questions=(roof, lift))
    assert Rewording(vote(draft=old), replace(old, questions=(lift, roof)), 1).places is None


def test_former_wordings_are_deleted_when_the_meeting_ends(tmp_path):
    office = Office(tmp_path, LEVY, NO)
    office.reword(DOUBLED, is_correction=False)
    office.client.get_meeting.return_value = replace(office.meeting, state=MeetingState.ENDED)
    settle(office.client, tmp_path, "agm")
    assert not read_former_wordings(tmp_path, office.meeting)


@pytest.mark.parametrize(
    ("named", "is_accepted"),
    [("bob birch", True), ("my neighbour Bob Birch", True), ("Bob Beech", False), ("", False)],
)
def test_member_reads_accepted_only_if_the_holder_is_whom_they_named(named, is_accepted):
    request = Request(1, "eve", "accepted", named, at_us=1)
    text = " ".join(absence.describe_request(request, "Bob Birch", str))
    assert "Bob Birch holds your proxy" in text
    assert ("is accepted" in text) == is_accepted
    assert ("You named" in text) != is_accepted


@pytest.mark.parametrize(
    ("new", "answer", "reason"),
    [
        (DOUBLED, None, "rewording-meaning-missing"),
        (replace(LEVY, secret=True), None, "rewording-deletes"),
        (replace(LEVY, secret=True), True, "rewording-deletes"),
    ],
)
def test_instructions_end_only_if_the_officer_says_so(tmp_path, new, answer, reason):
    office = Office(tmp_path, LEVY, NO)
    with refused(reason):
        office.reword(new, is_correction=answer)
    assert office.instructed() == "No"
    office.reword(new, is_correction=False)
    assert office.vote.draft == new


def test_vote_with_instructions_is_removed_only_with_consent(tmp_path):
    office = Office(tmp_path, LEVY, NO)
    office.client.delete_vote.return_value = MeetingResult(ActionOutcome.DONE)
    with pytest.raises(DoubtError, match="deletes the instructions"):
        agenda.remove_vote(office.client, office.meeting, "agm-1", tmp_path)
    office.client.delete_vote.assert_not_called()
    agenda.remove_vote(office.client, office.meeting, "agm-1", tmp_path, accepts=lambda _: True)
    office.client.delete_vote.assert_called_once()


def test_vote_does_not_open_unasked_while_an_absent_members_request_waits(tmp_path):
    office = Office(tmp_path, LEVY, NO)
    with pytest.raises(DoubtError, match="request for a proxy waits: 1"):
        open_vote(office.client, tmp_path, "agm")
    office.client.open_vote.assert_not_called()
