"""A meeting as a whole: beginning, ending and deleting it. Each step is safe to repeat."""

from pathlib import Path
from typing import NamedTuple

from quorate_client import ActionOutcome, Client, LocalError, MeetingState, NotFound
from quorate_office.meetings import guards, participants, secret
from quorate_office.meetings.codes import follow_members
from quorate_office.meetings.door import end_stale_proxies
from quorate_office.meetings.meeting_key import retire
from quorate_office.meetings.proxy_requests import follow_meeting
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.roll.credentials import CodeList, codes_in
from quorate_office.roll.electorates.secret import delete_secrets
from quorate_office.roll.shares.units import settled_unit
from quorate_office.sealed.key_records import record_abandoned


class Ending(NamedTuple):
    """`is_new`: this call ended the meeting. Its key stays while a secret vote is `uncounted`."""

    is_new: bool
    uncounted: list[str]


def begin_meeting(client: Client, name: str, letters: CodeList | None = None) -> bool:
    """Let members check in. Return whether they could not before.

    Raises MeetingRefused and LocalError.
    """
    follow_members(client, letters, meeting := client.get_meeting(name))
    if is_new := meeting.state != MeetingState.OPEN:
        settled_unit(letters)
        require(client.begin_meeting(name))
    if letters is not None:
        follow_meeting(client, letters.store.folder, name)
    end_stale_proxies(client, name)
    return is_new


def end_meeting(
    client: Client, folder: Path, letters: CodeList | None, name: str, *, force: bool = False
) -> Ending:
    """End a meeting, fix its minutes' names and weights, and make its secret votes final.

    Raises MeetingRefused, and without `force` a LocalError for `guards.objection_to_ending`.
    """
    meeting = client.get_meeting(name)
    if is_new := meeting.state != MeetingState.ENDED:
        guards.require_papers_finished(meeting)
        if not force and (objection := guards.objection_to_ending(meeting)):
            raise LocalError(objection)
        if meeting.state == MeetingState.OPEN:
            follow_members(client, letters, meeting)
            end_stale_proxies(client, name)
            participants.keep_names(client, folder, letters, meeting)
        act = client.end_meeting(name)
        if is_new := act.outcome != ActionOutcome.MEETING_ENDED:  # or another officer was faster
            require(act)
        meeting = client.get_meeting(name)
    follow_meeting(client, folder, name)
    if not meeting.is_attendance_deleted:
        events = client.list_attendance(name)
        participants.fixed_participants(client, folder, letters, meeting, events)
    return Ending(is_new, secret.finish(client, folder, name))


def delete_meeting(client: Client, folder: Path, name: str) -> None:
    """Delete a meeting in which no vote has opened, and its secrets. Raises MeetingRefused."""
    try:
        terms = client.get_meeting(name).terms
    except NotFound:
        raise MeetingRefused(ActionOutcome.MEETING_NOT_FOUND) from None
    require(client.delete_meeting(name))
    record_abandoned(folder, terms.meeting_id)
    retire(client, folder, name, terms)
    if terms.has_electorate:
        delete_secrets(codes_in(folder), [terms.meeting_id])
    participants.forget_deleted(client, folder)
