"""A meeting's agenda: adding, rewording, showing and removing a vote. Raises MeetingRefused."""

from pathlib import Path

from quorate_client import ActionOutcome, Client, Meeting, MeetingState, MeetingVote, VoteResult
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_office.election_toml import require_true_candidates
from quorate_office.elections.closing import Doubt
from quorate_office.meetings.advance_rules import fixed_by_notice, require_suitable
from quorate_office.meetings.amendments import note_rewording
from quorate_office.meetings.doubts import Accepts, require_accepted
from quorate_office.meetings.minutes_notes import forget_note
from quorate_office.meetings.proxy_requests import follow_meeting
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.meetings.rewording import (
    check_meaning,
    count_instructions,
    plan_rewording,
    record_rewording,
)
from quorate_office.meetings.votes import is_unopened, with_new_choices
from quorate_office.meetings.weighting import keep_rule
from quorate_office.votes.agenda_numbers import amendment_name
from quorate_record.meetings import MAX_MEETING_VOTES, VoteDraft


def add_vote(  # noqa: PLR0913 - a vote and its place
    client: Client,
    meeting: Meeting,
    draft: VoteDraft,
    *,
    name: str = "",
    position: int = 0,
    action_id: bytes | None = None,
) -> VoteResult:
    """Prepare a vote, by default as the last. A repeat with its `name` or `action_id` adds none."""
    if meeting.item(name):
        return VoteResult(ActionOutcome.DONE, name=name)
    require_true_candidates(draft.questions)
    require_suitable(meeting.terms, [draft], meeting.state)
    position = min(position, MAX_MEETING_VOTES)
    result = client.put_vote(
        meeting.name, draft, name=name, position=position, act_id=action_id, answers_checked=True
    )
    require(result)
    return result


def amendable(meeting: Meeting) -> list[MeetingVote]:
    """Return the motions that have not been put to the vote."""
    return [
        vote
        for vote in meeting.votes
        if is_unopened(vote) and vote.draft.questions[0].counting_method.is_motion
    ]


def add_amendment(
    client: Client, meeting: Meeting, draft: VoteDraft, motion: str, action_id: bytes
) -> VoteResult:
    """Prepare a vote right before the motion that it amends. A repeat of `action_id` adds none.

    Raises LocalError too.
    """
    amended = meeting.vote(motion)
    if amended is None or amended not in amendable(meeting):
        problem = "only a motion that has not been put to the vote can be amended"
        raise local_error(problem, code="not-amendable")
    name = amendment_name(meeting, action_id, motion)
    position = meeting.agenda.index(amended) + 1
    return add_vote(client, meeting, draft, name=name, position=position, action_id=action_id)


def reword_vote(  # noqa: PLR0913 - a vote, its place, and what the officer saw
    client: Client,
    folder: Path,
    meeting: Meeting,
    vote: MeetingVote,
    draft: VoteDraft,
    *,
    position: int = 0,
    seen: str | None = None,
    is_correction: bool | None = None,
) -> VoteResult:
    """Change or move a vote that has not opened, unless somebody has changed it meanwhile.

    `seen` is the hexadecimal digest of the draft that the officer began with, if that was earlier.
    A repeat with it changes nothing. `folder` keeps the former wording for the minutes.
    With `is_correction`, the meaning is the same, and absent members' instructions stay. A change
    that could end any raises LocalError while that is None.
    """
    if seen is not None and vote.draft == draft and not position:
        return VoteResult(ActionOutcome.DONE, name=vote.name)
    position = min(position, MAX_MEETING_VOTES)
    old_digest = vote.draft.digest
    if seen not in {None, old_digest.hex()} and old_digest != draft.digest:
        raise MeetingRefused(ActionOutcome.DRAFT_CHANGED)
    if vote.has_own_election and draft != vote.draft:
        raise fixed_by_notice()
    if not vote.has_own_election:
        require_suitable(meeting.terms, [draft], meeting.state)
    require_true_candidates(with_new_choices(draft, vote))
    rewording = plan_rewording(client, folder, meeting, vote, draft)
    check_meaning(folder, rewording, is_correction=is_correction)
    record_rewording(client, folder, meeting, rewording, is_correction=bool(is_correction))
    result = client.put_vote(
        meeting.name,
        draft,
        name=vote.name,
        replaces=old_digest,
        position=position,
        answers_checked=True,
    )
    require(result)
    note_rewording(client, folder, meeting, vote, draft)
    follow_meeting(client, folder, meeting.name)
    keep_rule(client, meeting)
    return result


def show_vote(client: Client, meeting: str, name: str) -> None:
    """Put an unopened vote on the projector and the phones. The name "" takes it off."""
    shown_vote = client.get_meeting(meeting).shown
    shown_name = shown_vote.name if shown_vote else ""
    if name != shown_name:
        require(client.show_vote(meeting, name))


def show_closed(client: Client, meeting: Meeting, vote: MeetingVote) -> None:
    """Put an election that was open in advance on the screen. Any other vote is there already."""
    if vote.has_own_election and meeting.state == MeetingState.OPEN:
        show_vote(client, meeting.name, vote.name)


def remove_vote(
    client: Client, meeting: Meeting, name: str, folder: Path, *, accepts: Accepts | None = None
) -> None:
    """Delete a vote that has not opened, and its instructions and its note in `folder`.

    `accepts` gets a doubt if it has instructions.
    """
    vote = meeting.item(name)
    if vote and vote.has_own_election:
        raise fixed_by_notice()
    if (
        vote
        and vote.draft.questions
        and is_unopened(vote)
        and (count := count_instructions(folder, meeting, vote))
    ):
        warning = Message(f"{name}: this deletes the instructions of absent members ({count})")
        require_accepted(Doubt([warning], is_objection=False), accepts)
    require(client.delete_vote(meeting.name, name))
    forget_note(client, folder, meeting, name)
    follow_meeting(client, folder, meeting.name)
    keep_rule(client, meeting)
