"""The short name of a meeting's vote, such as "Budget"."""

from quorate_office.meetings.votes import title_for
from quorate_record.meetings import VoteDraft


def subject_of(draft: VoteDraft) -> str:
    """Return what a vote's title says beyond the wording of its only question."""
    first, *others = draft.questions
    if others:
        return draft.title
    return draft.title.removesuffix(first.text).removesuffix(title_for(first.text)).rstrip(": ")
