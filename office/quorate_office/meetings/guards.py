"""Steps of a meeting that the nodes allow, and that are almost always the chair's mistake.

`elections.closing` has the doubts about closing a vote.
"""

from quorate_client import Meeting, MeetingVote, VoteState
from quorate_common.messages import Message
from quorate_counting.decision import check_quorum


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
