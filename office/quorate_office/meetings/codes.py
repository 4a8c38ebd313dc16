"""A meeting's own list of members, and the cures for a code that went astray.

Rule 1. The secret of the codes is stored before the meeting exists, and the entries are written
        after that. So the next `follow_members` finishes a creation that was interrupted.
Rule 2. The electorate follows the member list before whatever depends on it. What cannot follow
        waits for the next time, and never keeps a vote from opening.
"""

import logging
import os
from collections.abc import Generator, Iterable
from contextlib import contextmanager
from pathlib import Path

from quorate_client import (
    ActionOutcome,
    Client,
    InvalidRequest,
    LocalError,
    Meeting,
    MeetingState,
    MeetingVote,
    QuorateError,
    VoteState,
)
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_office.elections import corrections
from quorate_office.elections.corrections import NewCode
from quorate_office.meetings.proxy_requests import follow_meeting
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates.announced import Electorate, Replaced
from quorate_office.roll.electorates.secret import delete_secrets, make_secret
from quorate_office.roll.shares.units import with_unit_of
from quorate_record.meetings import MeetingTerms

log = logging.getLogger(__name__)


@contextmanager
def creating(letters: CodeList | None, terms: MeetingTerms) -> Generator[None]:
    """Store a new meeting's secret, and delete it if the meeting is refused. Raises LocalError."""
    if not terms.has_electorate:
        yield
        return
    if letters is None:
        raise LocalError(
            "a meeting with its own list of members needs the member list's folder; run this "
            "there, or give --codes"
        )
    make_secret(letters, terms.meeting_id)
    try:
        yield
    except (MeetingRefused, InvalidRequest):
        delete_secrets(letters, [terms.meeting_id])
        raise


def follow_members(
    client: Client, letters: CodeList | None, meeting: Meeting
) -> QuorateError | None:
    """Bring a meeting's electorate and unit in step with the member list. Return why it failed."""
    if meeting.state == MeetingState.ENDED:
        return None
    try:
        is_outdated = with_unit_of(letters, meeting.terms) != meeting.terms
        if meeting.terms.has_electorate:
            listed = CodeList(Path(os.devnull), live=True) if letters is None else letters
            if electorate := Electorate.of(client, listed, meeting.name):
                electorate.sync()
        if is_outdated:
            old = client.get_meeting(meeting.name).terms
            if (terms := with_unit_of(letters, old)) != old:
                require(client.put_meeting(meeting.name, terms, replaces=old.digest))
    except QuorateError as error:
        log.info("%s does not follow the member list here: %s", meeting.name, error)
        return error
    return None


def require_entry(directory: Directory, meeting: Meeting, member: Member) -> None:
    """Follow the member list. Raises QuorateError, with the reason, if the member stays outside."""
    client = directory.client
    letters = directory.codes
    problem = follow_members(client, letters, meeting)
    if not meeting.terms.has_electorate or meeting.state == MeetingState.ENDED:
        return
    entries = client.list_entries(meeting.terms.meeting_id, names=[member.login_id])
    if member.number not in {each.number for each in entries}:
        raise problem or local_error(
            f"{member.display_name} cannot join the meeting during a secret vote; try again when "
            "it is counted",
            code="meeting-member-waits",
            name=member.display_name,
        )


def replace_code(
    directory: Directory,
    meeting: Meeting,
    member: Member,
    *,
    email: str = "",
    everywhere: bool = False,
) -> NewCode:
    """Give a member and their voting cards new keys, as `corrections.replace_code` does."""
    client = directory.client
    letters = directory.codes
    name = member.display_name
    require_entry(directory, meeting, member)
    done = corrections.replace_code(
        client, letters, meeting.name, member.login_id, email=email or None, everywhere=everywhere
    )
    follow_meeting(client, directory.store.folder)
    if done.here.outcome == Replaced.OWN_KEYS:
        problem = Message(
            f"{name} has keys of their own, and no code", code="meeting-own-keys", name=name
        )
        return done._replace(here=done.here._replace(outcome=None, problem=problem))
    return done


def who_has_voted(client: Client, meeting: Meeting, members: Iterable[Member]) -> set[int]:
    """Return the numbers of these members who have cast their own ballot in the open vote.

    It is empty unless the terms say that officers see that. There are at most 1,000 `members`.
    """
    vote = meeting.current
    if not meeting.terms.officers_see_voters or vote is None or vote.state != VoteState.OPEN:
        return set()
    names = [each.login_id for each in members]
    entries = client.list_entries(meeting.terms.meeting_id, names=names, voted_in=vote.name)
    return {each.number for each in entries}


def dispute(client: Client, meeting: Meeting, vote: MeetingVote, member: Member) -> int:
    """Record that a member disowns what their code cast in a vote, also for others.

    Returns how many ballots that is. They still count. Raises LocalError and MeetingRefused.
    """
    proxies = client.get_entitled(meeting.name, vote.name).proxies
    numbers = [member.number, *(each.card for each in proxies if each.holder == member.number)]
    disputed = 0
    for number in numbers:
        act = client.record_dispute(vote.name, number)
        if act.outcome in {ActionOutcome.DONE, ActionOutcome.ALREADY_DISPUTED}:
            disputed += 1
        elif act.outcome != ActionOutcome.HAS_NOT_CAST:
            raise MeetingRefused(act.outcome, act.refused_because)
    if not disputed:
        raise local_error(
            f"the code of {member.display_name} cast no ballot in this vote; if somebody else has "
            "it, replace it",
            code="meeting-code-unused",
            name=member.display_name,
        )
    return disputed
