"""Which of a meeting's votes are roll calls, unless the officer chooses for one vote.

Rule 1. A secret vote is never a roll call, nor is one that opens with the notice.
Rule 2. A new vote follows the meeting's terms. An amendment follows its motion, unless that is
        secret.
Rule 3. Only a vote's draft decides. When the terms change, the unopened votes follow them.
"""

from collections.abc import Mapping
from dataclasses import replace

from quorate_client import Meeting, MeetingVote
from quorate_office.meetings.votes import is_unopened
from quorate_record.meetings import VoteDraft


def inherited(meeting: Meeting, motion: MeetingVote | None = None, *, secret: bool = False) -> bool:
    """Return whether a new vote is a roll call. `motion` is the vote that it amends, if any."""
    if secret:
        return False
    if motion is None or motion.draft.secret:
        return meeting.terms.roll_call
    return motion.draft.roll_call


def after_change(meeting: Meeting, old: VoteDraft, *, secret: bool) -> bool:
    """Return whether an edited vote is a roll call, if the officer has only set its secrecy."""
    if meeting.terms.roll_call and secret != old.secret:
        return not secret
    return old.roll_call


def follow_terms(
    meeting: Meeting, changed: Mapping[str, VoteDraft], *, roll_call: bool
) -> dict[str, VoteDraft]:
    """Return the `changed` drafts and those of the other unopened votes, after rule 3."""
    drafts = dict(changed)
    if roll_call == meeting.terms.roll_call:
        return drafts
    for vote in filter(is_unopened, meeting.votes):
        draft = drafts.get(vote.name, vote.draft)
        may_name_voters = not (draft.secret or draft.in_advance)
        drafts[vote.name] = replace(draft, roll_call=roll_call and may_name_voters)
    return drafts
