"""Steps of a meeting that must wait, or that are almost always the chair's mistake.

`elections.closing` has the doubts about closing a vote.
"""

from quorate_client import ActionOutcome, Meeting, MeetingVote, VoteState
from quorate_common.messages import Message
from quorate_counting.decision import check_quorum
from quorate_office.meetings.refusals import MeetingRefused


def require_papers_finished(meeting: Meeting) -> None:
    """Raise MeetingRefused while a vote waits for its paper ballots."""
    if name := next((it.name for it in meeting.votes if it.awaits_paper), ""):
        text = f"{name} waits for its paper ballots; finish them with `quorate paper`, or annul it"
        because = Message(text, code="vote-awaits-paper")
        raise MeetingRefused(ActionOutcome.ANOTHER_VOTE_OPEN, because)


def require_no_other_vote(meeting: Meeting, name: str) -> None:
    """Raise MeetingRefused if another vote keeps this one from being held."""
    require_papers_finished(meeting)
    if any(it.state == VoteState.OPEN and it.name != name for it in meeting.votes):
        raise MeetingRefused(ActionOutcome.ANOTHER_VOTE_OPEN)


def objection_to_ending(meeting: Meeting) -> Message | None:
    """Return why the meeting should not end yet."""
    unfinished = [it.name for it in meeting.votes if it.state in {VoteState.OPEN, VoteState.CLOSED}]
    if not unfinished:
        return None
    return Message(f"no result yet: {', '.join(unfinished)}", code="vote-unfinished")


def lacks_quorum(meeting: Meeting, vote: MeetingVote) -> bool:
    """Return whether too few attended when the vote opened, so that it cannot decide anything."""
    fixed = vote.presence
    quorums = (each.quorum or meeting.terms.quorum for each in vote.draft.questions)
    return fixed is not None and all(
        each is not None and not check_quorum(each, fixed.voting, fixed.members, fixed).met
        for each in quorums
    )
