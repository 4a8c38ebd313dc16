"""The minutes' account of a motion with amendments: moved as, amended, and put as."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from quorate_client import AuditLog, Meeting, MeetingVote
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sentences import Translate
from quorate_office.meetings.amendments import (
    Amendment,
    Outcome,
    amendments_of,
    describe_outcome,
    moved_wording,
    outcome_of,
    was_edited_since,
)
from quorate_office.votes.agenda_numbers import holdings_of


class AmendmentHistory(NamedTuple):
    """A motion's amendments.

    Attributes:
        moved_as: its wording before them, or "" unless the notes have it.
        unsure: the adopted ones after which it was edited, perhaps by an earlier release or at
            another desk, and of which the notes say nothing.
    """

    moved_as: str
    amendments: Sequence[Amendment]
    unsure: Sequence[Amendment]


def read_history(
    meeting: Meeting,
    motion: MeetingVote,
    publications: Mapping[str, Publication | None],
    notes: Mapping[str, str],
    audit_log: AuditLog,
) -> AmendmentHistory | None:
    """Return a motion's history, or None if it has no amendments."""
    outcomes = {name: outcome_of(publication) for name, publication in publications.items()}
    amendments = amendments_of(meeting, motion, outcomes, notes)
    if amendments and holdings_of(meeting, motion.name)[-1] != motion:
        # Those that came after this vote belong to its repeat.
        amendments = [
            amendment for amendment in amendments if 0 < amendment.vote.opened_us < motion.opened_us
        ]
    if not amendments:
        return None
    unsure = [
        amendment
        for amendment in amendments
        if _is_left_out(amendment)
        and not amendment.is_answered
        and was_edited_since(meeting, motion, amendment, audit_log)
    ]
    return AmendmentHistory(moved_wording(meeting, motion, notes), amendments, unsure)


def _is_left_out(amendment: Amendment) -> bool:
    return amendment.outcome == Outcome.ADOPTED and not amendment.is_in_wording


def describe_history(
    history: AmendmentHistory, motion: MeetingVote, gettext: Translate
) -> list[tuple[str, str]]:
    """Return each line's label and wording. The last one introduces the motion's own wording."""
    lines = list[tuple[str, str]]()
    if history.moved_as:
        lines.append((gettext("Moved as"), history.moved_as))
    for amendment in history.amendments:
        lines.append((describe_outcome(amendment, gettext), amendment.wording))
        if remark := _describe_mismatch(history, amendment, gettext):
            lines.append((remark.format(amendment.number), ""))

    if not motion.opened_us:
        label = gettext("Last wording")
    elif any(amendment.is_in_wording for amendment in history.amendments):
        label = gettext("Put to the vote as amended")
    else:
        label = gettext("Put to the vote as")
    lines.append((label + gettext(":"), ""))
    return lines


def _describe_mismatch(history: AmendmentHistory, amendment: Amendment, gettext: Translate) -> str:
    """Return the sentence for an amendment whose outcome the motion's wording has not followed."""
    if amendment.is_in_wording and amendment.outcome != Outcome.ADOPTED:
        return gettext("The motion was reworded for amendment {}, and not changed back.")
    if not _is_left_out(amendment):
        return ""
    if amendment.is_answered:
        return gettext("After amendment {}, the chair let the motion's wording stay as it was.")
    if amendment in history.unsure:
        return gettext("It is not recorded whether the motion's wording includes amendment {}.")
    return gettext("The motion's wording was not changed for amendment {}.")
