"""A motion awaits the chair's answer until its wording has followed its amendments."""

from dataclasses import replace
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from quorate_client import ActionOutcome, Hands, LocalError, MeetingResult, VoteState
from quorate_office.meetings import agenda, amendments, minutes_notes, rewording
from quorate_office.meetings.doubts import DoubtError
from quorate_office.meetings.hands import enter_hands
from quorate_office.meetings.minutes_amendments import describe_history, read_history
from quorate_office.meetings.votes import draft_of, motion, open_vote, retitled
from quorate_office.store.database import Store
from support.fakes.fake_meeting import BEGAN_US, client_for, meeting, vote

BUDGET = "agm-1"
CUT = "agm-1-aaaaaa-amendment-a"
ROOF = "agm-1-bbbbbb-amendment-b"
DEEPER_CUT = f"{CUT}-cccccc-amendment-c"


class Hall:
    """A real store, beside a cluster whose votes the test decides."""

    def __init__(self, folder):
        self.folder = folder
        with Store(folder) as store:
            store.query("SELECT 1")
        self.votes = {BUDGET: vote(name=BUDGET, draft=draft_of(motion("Spend 36,500")))}
        self.publications = {}
        self.edits = []
        self.now_us = BEGAN_US
        self.client = client_for(None)
        self.client.get_meeting.side_effect = lambda *_, **__: self.meeting
        self.client.get_roll_head.return_value.cluster = b"cluster"
        self.client.put_vote.side_effect = self._put_vote

    def _put_vote(self, _, draft, *, name, **__):
        self.votes[name] = replace(self.votes[name], draft=draft)
        at = datetime.fromtimestamp(self.now_us / 1e6 + 1, UTC)
        edit = {"vote": name, "replaces": "digest"}
        self.edits.append(SimpleNamespace(what="meeting-vote", object=edit, at=at))
        return MeetingResult(ActionOutcome.DONE)

    @property
    def meeting(self):
        return meeting(*self.votes.values())

    def hold(self, name, decision, text="Cut it"):
        draft = self.votes[name].draft if name in self.votes else draft_of(motion(text))
        self.now_us += 60_000_000
        self.votes[name] = vote(VoteState.PUBLISHED, name=name, draft=draft, opened_us=self.now_us)
        result = SimpleNamespace(decision=decision, elected=())
        self.publications[name] = SimpleNamespace(results=[result])

    def annul(self, name):
        self.votes[name] = replace(self.votes[name], state=VoteState.ANNULLED)

    def reword(self, text, name=BUDGET, **fields):
        draft = replace(draft_of(motion(text)), **fields)
        agenda.reword_vote(self.client, self.folder, self.meeting, self.votes[name], draft)

    def awaiting(self, name=BUDGET):
        moved = amendments.read_amendments(self.client, self.folder, self.meeting, self.votes[name])
        return [amendment.label for amendment in moved if amendment.awaits_answer]

    def keep(self, *seen):
        budget = self.votes[BUDGET]
        amendments.keep_wording_despite(self.client, self.folder, self.meeting, budget, seen)

    def minutes(self):
        self.hold(BUDGET, "adopted")
        notes = minutes_notes.read_notes(self.client, self.folder, self.meeting)
        audit_log = SimpleNamespace(actions=self.edits)
        budget = self.votes[BUDGET]
        history = read_history(self.meeting, budget, self.publications, notes, audit_log)
        return [" ".join(line).strip() for line in describe_history(history, budget, str)]


@pytest.fixture
def hall(tmp_path, monkeypatch):
    hall = Hall(tmp_path)
    monkeypatch.setattr(amendments, "find_publication", lambda _, name: hall.publications[name])
    return hall


def test_each_adopted_amendment_awaits_a_wording_of_its_own(hall):
    hall.hold(CUT, "adopted")
    assert hall.awaiting() == ["1a:adopted"]
    hall.reword("Spend 33,000")
    assert hall.awaiting() == []
    hall.hold(ROOF, "adopted", "Add the roof")
    assert hall.awaiting() == ["1b:adopted"]
    hall.reword("Spend 33,000, with the roof")
    assert hall.minutes() == [
        "Moved as Spend 36,500",
        "Amendment 1a was adopted Cut it",
        "Amendment 1b was adopted Add the roof",
        "Put to the vote as amended:",
    ]


def test_rejected_and_annulled_amendments_await_nothing(hall):
    hall.hold(CUT, "rejected")
    hall.hold(ROOF, "adopted")
    hall.annul(ROOF)
    assert hall.awaiting() == []


@pytest.mark.parametrize("decision", ["tied", "no-quorum", "undecided"])
def test_answer_to_an_undecided_amendment_does_not_cover_its_adoption(hall, decision):
    hall.hold(CUT, decision)
    hall.keep("1a:undecided")
    assert hall.awaiting() == []
    hall.hold(f"{CUT}-repeat", "adopted")
    assert hall.awaiting() == ["1b:adopted"]


def test_answer_covers_only_the_amendments_that_the_chair_saw(hall):
    hall.hold(CUT, "adopted")
    hall.hold(ROOF, "adopted")
    hall.keep("1a:adopted")
    assert hall.awaiting() == ["1b:adopted"]


def test_amendment_of_an_amendment_concerns_only_that_amendment(hall):
    hall.votes[CUT] = vote(name=CUT, draft=draft_of(motion("Cut it")))
    hall.hold(DEEPER_CUT, "adopted")
    assert hall.awaiting(CUT) == ["1c:adopted"]
    hall.reword("Cut it further", CUT)
    hall.hold(CUT, "rejected")
    assert hall.awaiting() == []


def test_annulled_amendment_awaits_its_removal_from_the_wording(hall):
    hall.hold(CUT, "adopted")
    hall.reword("Spend 33,000")
    hall.annul(CUT)
    assert hall.awaiting() == ["1a:annulled"]
    hall.reword("Spend 36,500")
    assert hall.awaiting() == []
    assert hall.minutes()[-1] == "Put to the vote as:"


def test_edit_that_keeps_the_words_is_no_answer(hall):
    hall.hold(CUT, "adopted")
    hall.reword("Spend 36,500", secret=True)
    assert hall.awaiting() == ["1a:adopted"]
    assert (
        "It is not recorded whether the motion's wording includes amendment 1a." in hall.minutes()
    )


def correct(hall, text):
    budget = hall.votes[BUDGET]
    draft = draft_of(motion(text))
    agenda.reword_vote(hall.client, hall.folder, hall.meeting, budget, draft, is_correction=True)


def test_instructions_for_the_motion_as_moved_cannot_stay_for_the_amended_one(hall, monkeypatch):
    monkeypatch.setattr(rewording, "count_instructions", lambda *_: 3)
    hall.hold(CUT, "adopted")
    with pytest.raises(LocalError, match="an amendment changes the meaning"):
        correct(hall, "Spend 33,000")
    assert hall.awaiting() == ["1a:adopted"]


def test_amended_wording_is_no_correction_in_the_minutes(hall):
    hall.hold(CUT, "adopted")
    correct(hall, "Spend 33,000")
    assert hall.minutes()[0] == "Moved as Spend 36,500"


def test_minutes_say_that_an_adopted_amendment_was_left_out(hall):
    hall.hold(CUT, "adopted")
    assert hall.minutes() == [
        "Amendment 1a was adopted Cut it",
        "The motion's wording was not changed for amendment 1a.",
        "Put to the vote as:",
    ]


def test_minutes_say_that_the_chair_kept_the_wording(hall):
    hall.hold(CUT, "adopted")
    hall.keep("1a:adopted")
    assert (
        "After amendment 1a, the chair let the motion's wording stay as it was." in hall.minutes()
    )


def test_repeat_of_a_motion_keeps_the_answers(hall):
    hall.hold(CUT, "adopted")
    hall.reword("Spend 33,000")
    hall.hold(BUDGET, "no-quorum")
    repeat = f"{BUDGET}-repeat"
    hall.votes[repeat] = vote(name=repeat, draft=hall.votes[BUDGET].draft)
    assert hall.awaiting(repeat) == []


@pytest.mark.parametrize(
    ("title", "expected"), [("Old?", "New?"), ("Repeat: Old?", "Repeat: New?"), ("Fees", "Fees")]
)
def test_title_follows_the_wording_that_it_repeats(title, expected):
    assert retitled(draft_of(motion("Old?"), title=title), "New?") == expected


def test_motion_is_not_put_by_default_until_it_has_followed_its_amendment(hall):
    hall.hold(CUT, "adopted")
    with pytest.raises(DoubtError, match="was adopted, and vote 1 has not been reworded"):
        open_vote(hall.client, hall.folder, "agm", BUDGET)
    with pytest.raises(DoubtError, match="was adopted, and vote 1 has not been reworded"):
        enter_hands(hall.client, hall.folder, "agm", BUDGET, Hands(heads=(2, 1, 0, 0)))
    hall.client.open_vote.assert_not_called()
    hall.client.enter_hands.assert_not_called()
