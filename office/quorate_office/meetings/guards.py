"""Checks for the chair's steps: those that must wait, and those that are almost always a mistake.

The questions before opening and closing a vote are in `doubts`.
"""

from datetime import timedelta

from quorate_client import ActionOutcome, Client, Meeting, MeetingState, MeetingVote, VoteState
from quorate_client.validation import from_microseconds
from quorate_common.messages import Message
from quorate_counting.decision import check_quorum
from quorate_office.elections.closing import Doubt
from quorate_office.meetings.refusals import MeetingRefused

DOORS_OPEN_BEFORE = timedelta(hours=3)
"""To begin a meeting up to this long before its planned start is nothing unusual."""


def is_early(client: Client, meeting: Meeting) -> bool:
    """Return whether a meeting has not begun, and its planned start is still far away."""
    if meeting.state != MeetingState.PLANNED or not meeting.terms.starts_us:
        return False
    starts = from_microseconds(meeting.terms.starts_us)
    return client.cluster_clock() < starts - DOORS_OPEN_BEFORE


def doubt_about_beginning(client: Client, meeting: Meeting) -> Doubt | None:
    """Return a warning if it is too early to begin a meeting."""
    if not is_early(client, meeting):
        return None
    effect = "dates the minutes today"
    if meeting.terms.max_proxies:
        effect += ", and closes the members' proxy form"
    text = f"the planned start is still far away; beginning now {effect}, which cannot be undone"
    return Doubt([Message(text)], is_objection=False)


def require_papers_finished(meeting: Meeting) -> None:
    """Raise MeetingRefused while a vote waits for its paper ballots."""
    name = next((vote.name for vote in meeting.votes if vote.awaits_paper), "")
    if name:
        text = f"{name} waits for its paper ballots; finish them with `quorate paper`, or annul it"
        because = Message(text, code="vote-awaits-paper")
        raise MeetingRefused(ActionOutcome.ANOTHER_VOTE_OPEN, because)


def require_no_other_vote(meeting: Meeting, name: str) -> None:
    """Raise MeetingRefused if another vote keeps this one from being held."""
    require_papers_finished(meeting)
    if any(vote.state == VoteState.OPEN and vote.name != name for vote in meeting.votes):
        raise MeetingRefused(ActionOutcome.ANOTHER_VOTE_OPEN)


def objection_to_ending(meeting: Meeting) -> Message | None:
    """Return why the meeting should not end yet, or None."""
    unfinished = [
        vote.name for vote in meeting.agenda if vote.state in {VoteState.OPEN, VoteState.CLOSED}
    ]
    if not unfinished:
        return None
    return Message(f"no result yet: {', '.join(unfinished)}", code="vote-unfinished")


def lacks_quorum(meeting: Meeting, vote: MeetingVote) -> bool:
    """Return whether too few attended when the vote opened, so that it cannot decide anything."""
    presence = vote.presence
    if presence is None:
        return False
    for question in vote.draft.questions:
        quorum = question.quorum or meeting.terms.quorum
        if quorum is None or check_quorum(quorum, presence.voting, presence.members, presence).met:
            return False
    return True
