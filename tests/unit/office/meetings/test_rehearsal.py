"""The end of the practice removes rehearsals, and no meeting that an officer has prepared."""

from dataclasses import replace
from types import SimpleNamespace

from quorate_client import ActionOutcome, MeetingResult, MeetingState
from quorate_common.sample_members import GROUP
from quorate_office.elections import practice
from quorate_office.meetings.rehearsal import end_practice
from support.fakes.fake_meeting import TERMS, client_for, meeting, vote


def test_own_meeting_for_the_sample_members_keeps_its_agenda(tmp_path, monkeypatch):
    monkeypatch.setattr(practice, "end", lambda *_: None)
    planned = meeting(vote(), state=MeetingState.PLANNED, terms=replace(TERMS, groups=(GROUP,)))
    client = client_for(planned)
    client.get_meeting.side_effect = lambda name: replace(planned, name=name)
    client.delete_meeting.return_value = MeetingResult(ActionOutcome.DONE)
    client.list_meetings.return_value = [
        SimpleNamespace(name=name, groups=(GROUP,), state=MeetingState.PLANNED)
        for name in ("agm", "rehearsal-0a1b2c")
    ]
    end_practice(client, tmp_path)
    client.delete_meeting.assert_called_once_with("rehearsal-0a1b2c")
