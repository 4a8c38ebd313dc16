"""Which of a meeting's votes can open with the notice. Every check raises LocalError.

Such a vote is an ordinary election, which knows nothing of the hall: not who is present, who is
excluded, or who the tellers are. Its wording cannot change after an amendment, so it cannot be a
motion.
"""

from collections.abc import Iterable

from quorate_client import LocalError, Meeting, MeetingState, VoteState
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_counting.decision import needs_meeting
from quorate_office.votes.advance import advance_definition
from quorate_record.formats.charter import has_tellers
from quorate_record.meetings import MeetingTerms, VoteDraft

NOT_IN_HALL = Message(
    "voting on this item opens with the notice, so the meeting takes no vote on it",
    code="advance-not-in-hall",
)


def require_suitable(
    terms: MeetingTerms, drafts: Iterable[VoteDraft], state: MeetingState = MeetingState.PLANNED
) -> None:
    """Refuse the drafts that are marked to open with the notice, and cannot."""
    for draft in drafts:
        if not draft.in_advance:
            continue
        if state != MeetingState.PLANNED:
            raise local_error(
                "the meeting has begun, so voting can no longer open with the notice",
                code="advance-too-late",
            )
        _require_plain_ballot(terms, draft)
        if draft.secret and has_tellers(terms.charter):
            raise bypasses_tellers()


def _require_plain_ballot(terms: MeetingTerms, draft: VoteDraft) -> None:
    questions = advance_definition(draft, terms).questions
    if not questions or any(question.counting_method.is_motion for question in questions):
        raise local_error(
            "only an election can open with the notice, since a motion may still be amended",
            code="advance-motion",
        )
    if draft.excluded or draft.roll_call:
        raise local_error(
            "an election that opens with the notice excludes nobody, and is no roll call; remove "
            "that, or hold it in the meeting",
            code="advance-named",
        )
    if any(map(needs_meeting, questions)):
        raise local_error(
            "members who vote in advance are not present, so the majority cannot be of those "
            "present; choose another, or hold the election in the meeting",
            code="advance-of-present",
        )


def bypasses_tellers() -> LocalError:
    """Return the refusal of a meeting with both tellers and a secret election in advance."""
    return local_error(
        "a secret election that opens with the notice has its key at the desk, and so would bypass "
        "the tellers; hold it in the meeting, or do without tellers",
        code="advance-tellers",
    )


def require_room_for_tellers(meeting: Meeting) -> None:
    """Refuse tellers for a meeting that has a secret election in advance."""
    for vote in meeting.advance_votes:
        if vote.draft.secret and vote.state != VoteState.ANNULLED:
            raise bypasses_tellers()


def fixed_by_notice() -> LocalError:
    """Return the refusal to change or remove an item whose election has opened."""
    return local_error(
        "the notice has fixed this election; withdraw a candidate there, or annul it and add "
        "another",
        code="advance-fixed",
    )
