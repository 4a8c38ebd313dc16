"""A meeting as a whole: beginning, ending and deleting it. Each step is safe to repeat."""

from pathlib import Path
from typing import NamedTuple

from quorate_client import ActionOutcome, Client, LocalError, MeetingState, NotFound
from quorate_office.mail import mailings
from quorate_office.mail.queue import MailQueue
from quorate_office.meetings import advance, guards, participants, secret
from quorate_office.meetings.codes import follow_members
from quorate_office.meetings.door import end_stale_proxies
from quorate_office.meetings.doubts import Accepts, require_accepted
from quorate_office.meetings.meeting_key import retire
from quorate_office.meetings.proxy_requests import follow_meeting
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.meetings.votes import is_unopened
from quorate_office.nominations.records import Source, SourceKind, forget_call
from quorate_office.roll.credentials import CodeList, codes_in
from quorate_office.roll.electorates.secret import delete_secrets
from quorate_office.roll.shares.units import settled_unit
from quorate_office.sealed.key_records import record_abandoned
from quorate_office.store.database import expect_change


class Ending(NamedTuple):
    """The result of `end_meeting`."""

    is_new: bool
    """Whether this call ended the meeting."""
    uncounted: list[str]
    """The secret votes that are not counted yet. The meeting's key stays while there are any."""


def begin_meeting(
    client: Client, name: str, codes: CodeList | None = None, *, accepts: Accepts | None = None
) -> bool:
    """Begin a meeting, so that members can check in. Return False if it had begun already.

    `accepts` gets any `guards.doubt_about_beginning`. Raises MeetingRefused and LocalError.
    """
    meeting = client.get_meeting(name)
    if meeting.state == MeetingState.PLANNED:
        advance.require_opened(meeting)
    require_accepted(guards.doubt_about_beginning(client, meeting), accepts)
    follow_members(client, codes, meeting)
    is_new = meeting.state != MeetingState.OPEN
    if is_new:
        settled_unit(codes)
        require(client.begin_meeting(name))
    if codes is not None:
        follow_meeting(client, codes.store.folder, name)
    end_stale_proxies(client, name)
    return is_new


def end_meeting(
    client: Client, folder: Path, codes: CodeList | None, name: str, *, force: bool = False
) -> Ending:
    """End a meeting, fix its minutes' names and weights, and make its secret votes final.

    Raises MeetingRefused, and without `force` a LocalError for `guards.objection_to_ending`.
    """
    meeting = client.get_meeting(name)
    is_new = meeting.state != MeetingState.ENDED
    if is_new:
        guards.require_papers_finished(meeting)
        advance.require_closed(meeting)
        if not force and (objection := guards.objection_to_ending(meeting)):
            raise LocalError(objection)
        if meeting.state == MeetingState.OPEN:
            follow_members(client, codes, meeting)
            end_stale_proxies(client, name)
            participants.keep_names(client, folder, codes, meeting)
        mailings.take_up_invitation(client, folder, meeting)
        result = client.end_meeting(name)
        if result.outcome == ActionOutcome.MEETING_ENDED:
            is_new = False  # another officer was faster
        else:
            require(result)
        meeting = client.get_meeting(name)
    follow_meeting(client, folder, name)
    mailings.drop_editions(folder, meeting)
    if not meeting.is_attendance_deleted:
        events = client.list_attendance(name)
        participants.fixed_participants(client, folder, codes, meeting, events)
    advance.confirm_results(client, folder, meeting)
    uncounted = secret.finish(client, folder, name)
    return Ending(is_new, uncounted)


def delete_meeting(client: Client, folder: Path, name: str) -> None:
    """Delete a meeting in which no vote has opened, and its secrets. Raises MeetingRefused.

    The elections that have opened with its notice are annulled.
    """
    try:
        meeting = client.get_meeting(name)
    except NotFound:
        raise MeetingRefused(ActionOutcome.MEETING_NOT_FOUND) from None
    terms = meeting.terms
    expect_change(folder)
    mailings.take_up_invitation(client, folder, meeting)  # so that its members can be told
    # If the nodes are going to refuse the deletion, nothing may be annulled.
    if all(is_unopened(vote) for vote in meeting.votes) and meeting.state != MeetingState.ENDED:
        advance.annul_all(client, folder, meeting)
    require(client.delete_meeting(name))
    record_abandoned(folder, terms.meeting_id)
    retire(client, folder, name, terms)
    if terms.has_electorate:
        delete_secrets(codes_in(folder), [terms.meeting_id])
    participants.forget_deleted(client, folder)
    forget_call(folder, Source(SourceKind.MEETING, name))
    with MailQueue.open(folder, create=False) as queue:  # the next meeting may get this name
        if any(scheduled == name for scheduled, _ in queue.reminders()):
            queue.set_reminders(name, [])
