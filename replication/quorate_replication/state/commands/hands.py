"""The signed action `meeting-hands`: a show of hands, which opens and closes a vote in one step.

The chair counts hands in the room, and enters only the totals. The action names the revision of
the attendance at that moment, from which follows who was entitled to vote.

Rule 1: it is an ordinary closed election afterwards, whose profile holds the chair's totals.
Rule 2: it can be entered later, even after the meeting, so it may name any revision of the
attendance. Only the chair vouches for the time that it names.
Rule 3: the totals never exceed the voters who were entitled at that revision.
"""

from hashlib import sha256

from quorate_proto.internal import command_pb2 as pb
from quorate_record.action_types import ShowOfHands
from quorate_record.meetings import VoteDraft
from quorate_record.offline_votes import measures_of
from quorate_replication.state.commands import meetings
from quorate_replication.state.meetings.meeting import Meeting, Stage, Vote
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.store import StateStore


def enter(
    state: StateStore, meeting: Meeting, action: ShowOfHands, act: pb.Act, now_us: int
) -> Outcome:
    """Give an unopened vote its totals."""
    vote = meeting.vote(action.vote)
    if vote is None:
        return Outcome.DRAFT_NOT_FOUND
    if rejection := _check_setting(state, meeting, vote, action, now_us):
        return rejection

    draft = VoteDraft.read(vote.draft)
    terms = draft.definition_by_hands(meeting.terms, action.held_us)
    # `measures_of` is empty unless the vote has one question, in which everybody picks one answer.
    if draft.secret or draft.roll_call or draft.in_advance or not measures_of(terms):
        return Outcome.NOT_BY_HAND
    entitled = meetings.replay_signed_set(state, meeting, draft, action)
    if isinstance(entitled, Outcome):
        return entitled
    election = meetings.build_plain_election(state, terms, action, act)
    if isinstance(election, Outcome):
        return election
    if action.hands.why_unfit(terms):
        return Outcome.VOTE_INVALID
    if action.hands.exceeds(entitled.presence.voting):
        return Outcome.TOO_MANY_HANDS

    election.box.set_hands(action.hands)
    election.entered = action.hands.voted.voters
    opened = vote._replace(opened_us=action.held_us, hands_us=now_us)
    meetings.fix_entitled(state, meeting, opened, entitled, election)
    return Outcome.ACCEPTED


def _check_setting(
    state: StateStore, meeting: Meeting, vote: Vote, action: ShowOfHands, now_us: int
) -> Outcome | None:
    """Return the rejection if the meeting or the vote cannot take a show of hands, or None."""
    if vote.name in state.elections:
        return Outcome.VOTE_OPENED
    if meeting.stage is Stage.PLANNED:
        return Outcome.MEETING_NOT_OPEN
    if meeting.is_attendance_deleted:
        return Outcome.ELECTION_DELETED
    if meetings.has_open_vote(state, meeting):
        return Outcome.ANOTHER_VOTE_OPEN
    if action.draft != sha256(vote.draft).digest():
        return Outcome.DRAFT_CHANGED
    # The chair may have read the time from a node whose clock is ahead of the proposer's.
    if not meeting.began_us <= action.held_us <= now_us + meetings.MAX_STALE_US:
        return Outcome.END_TIME_INVALID
    if action.revision > meeting.attendance.revision:
        return Outcome.ATTENDANCE_DIFFERS
    return None


def why_invalid(state: StateStore, action: ShowOfHands) -> str:
    """Return why a show of hands got VOTE_INVALID, or "". Nodes ask this for the error message."""
    meeting = state.meetings.get(action.name)
    if meeting is None:
        return ""
    vote = meeting.vote(action.vote)
    if vote is None:
        return ""
    terms = VoteDraft.read(vote.draft).definition_by_hands(meeting.terms, action.held_us)
    return action.hands.why_unfit(terms)
