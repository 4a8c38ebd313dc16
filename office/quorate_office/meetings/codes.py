"""A meeting's own list of members, and what to do about a lost or misused voting code.

A meeting can have an *electorate*: its own signed copy of the members of its groups. Codes for that
meeting alone are derived from a secret that is stored beside the member list.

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
from quorate_counting.definition import ELECTION_CODES
from quorate_office.elections import corrections
from quorate_office.elections.corrections import NewCode
from quorate_office.meetings.proxy_requests import follow_meeting
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.results.code_count import begin_count
from quorate_office.roll import code_log
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates.announced import Electorate, Replaced
from quorate_office.roll.electorates.secret import delete_secrets, make_secret
from quorate_office.roll.electorates.writing import is_written
from quorate_office.roll.shares.units import with_unit_of
from quorate_office.votes.vote import Vote
from quorate_record.meetings import MeetingTerms

log = logging.getLogger(__name__)


@contextmanager
def creating(client: Client, codes: CodeList | None, terms: MeetingTerms) -> Generator[None]:
    """Store a new meeting's secret, and delete it if the meeting is refused. Raises LocalError."""
    if not terms.has_electorate:
        yield
        return
    if codes is None:
        raise LocalError(
            "a meeting with its own list of members needs the member list's folder; run this "
            "there, or give --codes"
        )
    make_secret(codes, terms.meeting_id)
    begin_count(client, codes, terms.meeting_id, terms.codes)
    if terms.codes == ELECTION_CODES and not is_written(client, terms.meeting_id):
        code_log.begin_log(client, codes.store, terms.meeting_id, issues=())
    try:
        yield
    except (MeetingRefused, InvalidRequest):
        if not is_written(client, terms.meeting_id):
            code_log.drop_log(codes.store, terms.meeting_id)
        delete_secrets(codes, [terms.meeting_id])
        raise


def follow_members(client: Client, codes: CodeList | None, meeting: Meeting) -> QuorateError | None:
    """Bring a meeting's electorate and unit of weights in step with the member list.

    Returns the error that prevented it, if any. By rule 2 it is not raised.
    """
    if meeting.state == MeetingState.ENDED:
        return None
    try:
        has_outdated_unit = with_unit_of(codes, meeting.terms) != meeting.terms
        if meeting.terms.has_electorate:
            member_list = CodeList(Path(os.devnull), live=True) if codes is None else codes
            if electorate := Electorate.of(client, member_list, meeting.name):
                electorate.sync()
        if has_outdated_unit:
            old = client.get_meeting(meeting.name).terms
            terms = with_unit_of(codes, old)
            if terms != old:
                require(client.put_meeting(meeting.name, terms, replaces=old.digest))
    except QuorateError as error:
        log.info("%s does not follow the member list here: %s", meeting.name, error)
        return error
    return None


def require_entry(directory: Directory, meeting: Meeting, member: Member) -> None:
    """Make sure that a member is in the meeting's electorate. Raises QuorateError if not."""
    client = directory.client
    codes = directory.codes
    problem = follow_members(client, codes, meeting)
    if not meeting.terms.has_electorate or meeting.state == MeetingState.ENDED:
        return
    entries = client.list_entries(meeting.terms.meeting_id, names=[member.login_id])
    if member.number not in {entry.number for entry in entries}:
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
    codes = directory.codes
    name = member.display_name
    require_entry(directory, meeting, member)
    vote = Vote.of_meeting(meeting.name, meeting.terms, meeting.state)
    new_code = corrections.replace_code(
        client, codes, vote, member.login_id, email=email or None, everywhere=everywhere
    )
    follow_meeting(client, directory.store.folder)
    if new_code.here.outcome == Replaced.OWN_KEYS:
        problem = Message(
            f"{name} has keys of their own, and no code", code="meeting-own-keys", name=name
        )
        return new_code._replace(here=new_code.here._replace(outcome=None, problem=problem))
    return new_code


def who_has_voted(client: Client, meeting: Meeting, members: Iterable[Member]) -> set[int]:
    """Return the numbers of these members who have cast their own ballot in the open vote.

    It is empty unless the terms say that officers see that. There are at most 1,000 `members`.
    """
    vote = meeting.current
    if not meeting.terms.officers_see_voters or vote is None or vote.state != VoteState.OPEN:
        return set()
    names = [member.login_id for member in members]
    entries = client.list_entries(meeting.terms.meeting_id, names=names, voted_in=vote.name)
    return {entry.number for entry in entries}


def dispute(client: Client, meeting: Meeting, vote: MeetingVote, member: Member) -> int:
    """Record that a member disowns what their code cast in a vote, also for others.

    Returns how many ballots that is. They still count. Raises LocalError and MeetingRefused.
    """
    proxies = client.get_entitled(meeting.name, vote.name).proxies
    cards = [proxy.card for proxy in proxies if proxy.holder == member.number]
    numbers = [member.number, *cards]
    disputed = 0
    for number in numbers:
        result = client.record_dispute(vote.name, number)
        if result.outcome in {ActionOutcome.DONE, ActionOutcome.ALREADY_DISPUTED}:
            disputed += 1
        elif result.outcome != ActionOutcome.HAS_NOT_CAST:
            raise MeetingRefused(result.outcome, result.refused_because)
    if not disputed:
        raise local_error(
            f"the code of {member.display_name} cast no ballot in this vote; if somebody else has "
            "it, replace it",
            code="meeting-code-unused",
            name=member.display_name,
        )
    return disputed
