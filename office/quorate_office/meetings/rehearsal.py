"""A meeting's rehearsal: a copy of its rules and agenda, for the sample members of the practice.

The real meeting is only read. Sample members get no real mail; see `elections.practice`.
"""

import re
from dataclasses import replace
from hashlib import sha256
from pathlib import Path

from quorate_client import Client, Meeting, MeetingState, VoteState
from quorate_common.sample_members import GROUP, is_practice
from quorate_counting.definition import ELECTION_CODES, MAX_TITLE_BYTES
from quorate_counting.publishing.sentences import Translate, untranslated
from quorate_counting.rules import MORE_THAN_HALF, Quorum
from quorate_office.elections import manage, practice
from quorate_office.mail import Mailer
from quorate_office.meetings.chairing import delete_meeting, end_meeting
from quorate_office.meetings.changes import change_meeting, create_meeting
from quorate_office.roll.credentials import CODES_FILE, codes_in, open_codes
from quorate_office.terms import Chosen
from quorate_office.votes.lookup import look_up
from quorate_record.meetings import ID_BYTES, MeetingTerms, VoteDraft

_REHEARSAL_NAME = re.compile(r"rehearsal-[0-9a-f]{6}")


def rehearse(
    client: Client, folder: Path, name: str, action_id: bytes, gettext: Translate = untranslated
) -> str:
    """Copy a meeting for the sample members, and return the name of the copy.

    A repeat with the same `action_id` makes no second copy. Raises LocalError and MeetingRefused.
    """
    original = client.get_meeting(name)
    practice.add_sample_members(client, folder)

    title = gettext("Rehearsal: %(title)s") % {"title": original.terms.title}
    terms = _copy_terms(original.terms, sha256(action_id).digest()[:ID_BYTES], title)
    copy_name = f"rehearsal-{terms.meeting_id.hex()[:6]}"
    chosen = Chosen(counts_ballots=True)  # the quorum counts as the real meeting's does
    create_meeting(client, open_codes(folder / CODES_FILE), terms, [copy_name], chosen=chosen)

    # The end of an item's name gives it its number; see `agenda_numbers`.
    drafts = {
        copy_name + item.name.removeprefix(name): _copy_draft(item.draft)
        for item in original.agenda
    }
    copy = client.get_meeting(copy_name)
    change_meeting(client, copy_name, copy, copy.terms, drafts)
    return copy_name


def _copy_terms(terms: MeetingTerms, meeting_id: bytes, title: str) -> MeetingTerms:
    """Return the terms without the real meeting's members, date and keys."""
    return replace(
        terms,
        meeting_id=meeting_id,
        title=title.encode()[:MAX_TITLE_BYTES].decode(errors="ignore").rstrip(),
        groups=(GROUP,),
        codes=ELECTION_CODES,
        quorum=_within_reach(terms.quorum),
        starts_us=0,
        charter=b"",
    )


def _copy_draft(draft: VoteDraft) -> VoteDraft:
    """Return a draft without its exclusions, which name real members."""
    questions = tuple(
        replace(question, quorum=_within_reach(question.quorum)) for question in draft.questions
    )
    return replace(draft, questions=questions, excluded=(), election="")


def _within_reach(quorum: Quorum | None) -> Quorum | None:
    """Return a quorum that five members can meet: a fixed number becomes more than half."""
    if quorum is None or quorum.threshold.denominator:
        return quorum
    return replace(quorum, threshold=MORE_THAN_HALF)


def end_practice(client: Client, folder: Path) -> None:
    """End every rehearsal, and then the practice. Raises LocalError and MeetingRefused.

    A meeting that an officer has made for the sample members stays, since its agenda may be real.
    """
    for summary in client.list_meetings():
        if is_practice(summary.groups):
            Mailer(folder).forget(summary.name)
            if _REHEARSAL_NAME.fullmatch(summary.name) and summary.state != MeetingState.ENDED:
                _break_off(client, folder, client.get_meeting(summary.name))
    practice.end(client, folder)


def _break_off(client: Client, folder: Path, meeting: Meeting) -> None:
    """Delete a rehearsal. One in which a vote has opened cannot be deleted, so it is ended."""
    if not any(vote.opened_us for vote in meeting.votes):
        delete_meeting(client, folder, meeting.name)
        return
    for vote in meeting.agenda:
        if vote.state in {VoteState.OPEN, VoteState.CLOSED}:
            manage.annul(client, folder, look_up(client, vote.election), "Practice")
    end_meeting(client, folder, codes_in(folder), meeting.name, force=True)
