"""Collects what a meeting's minutes state: attendance, proxies, and each vote with its result."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from quorate_client import AuditLogEntry, Client, Meeting, MeetingState, MeetingVote, VoteState
from quorate_client.api.audit_log import sealed_names, with_election_names
from quorate_counting.publishing.publication import Publication
from quorate_office.i18n import SOURCE_LANGUAGE
from quorate_office.meetings.attendance import Attendee, attendees, by_name
from quorate_office.meetings.participants import fixed_participants, forget_deleted, numbers_in
from quorate_office.publishing import find_publication
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_proto.signing.confusables import name_key


class VoteRecord(NamedTuple):
    """One vote. `number` is its place from 1, and `excluded` has the members' names."""

    number: int
    vote: MeetingVote
    excluded: tuple[str, ...] = ()
    publication: Publication | None = None
    annulled_because: str = ""


class Minutes(NamedTuple):
    """A meeting so far. `attendance` has those who took part, and `votes` also the unopened.

    `officers` has a row of the audit log for each person who ran it through a shared certificate.
    """

    meeting: Meeting
    attendance: Sequence[Attendee]
    votes: Sequence[VoteRecord]
    officers: Sequence[AuditLogEntry] = ()


def read_attendance(
    client: Client, folder: Path, letters: CodeList | None, name: str, *, everybody: bool = False
) -> tuple[Meeting, list[Attendee]]:
    """Return a meeting, and those who took part or else `everybody`, by name. Raises NotFound.

    Once it has ended, its totals and those who took part are as they were then.
    """
    meeting, events = client.get_meeting(name), client.list_attendance(name)
    directory = Directory(client, letters)
    if everybody:
        roll = directory.search().members
    else:
        roll = by_name(directory.by_numbers(numbers_in(meeting, events)).values())
    if meeting.is_attendance_deleted:
        forget_deleted(client, folder)
    elif meeting.state == MeetingState.ENDED:
        fixed = fixed_participants(client, folder, letters, meeting, events)
        meeting, numbers = (
            replace(meeting, presence=fixed.presence),
            {each.number for each in fixed.members},
        )
        group = meeting.terms.groups[0]
        roll = [
            *(each._replace(group=group) for each in fixed.members),
            *(each for each in roll if each.number not in numbers),
        ]
    return meeting, attendees(roll, meeting.terms, events)


def read_minutes(
    client: Client,
    folder: Path,
    letters: CodeList | None,
    name: str,
    *,
    language: str = SOURCE_LANGUAGE,
) -> Minutes:
    """Return a meeting's minutes. `letters` adds the members' own numbers. Raises NotFound."""
    meeting, attendance = read_attendance(client, folder, letters, name)
    names = distinct_names(attendance)
    votes = [
        _record(client, number, vote, names, language)
        for number, vote in enumerate(meeting.votes, 1)
    ]
    return Minutes(meeting, attendance, votes, _officers(client, meeting))


def distinct_names(attendance: Sequence[Attendee]) -> dict[int, str]:
    """Return each attendee's and holder's name, by number. Namesakes get their member number."""
    members = {each.member for each in attendance}
    members |= {proxy.holder for each in attendance for proxy in each.proxies}
    sharing = Counter(name_key(each.display_name) for each in members)
    return {
        each.number: f"{each.display_name} ({each.member_number})"
        if each.member_number and sharing[name_key(each.display_name)] > 1
        else each.display_name
        for each in members
    }


def _officers(client: Client, meeting: Meeting) -> list[AuditLogEntry]:
    """Return one row for each named officer who acted on the meeting or on one of its votes."""
    names = {meeting.name, *(vote.name for vote in meeting.votes)}
    log = client.read_audit_log()
    if any(vote.draft.secret for vote in meeting.votes):
        log = with_election_names(log, sealed_names(client.list_elections()))
    rows = (each for each in log.actions if each.officer and not each.error)
    return list({each.who: each for each in rows if each.object.get("name") in names}.values())


def _record(
    client: Client, number: int, vote: MeetingVote, names: Mapping[int, str], language: str
) -> VoteRecord:
    excluded = tuple(sorted(names.get(each, str(each)) for each in vote.draft.excluded))
    record = VoteRecord(number, vote, excluded)
    if vote.state == VoteState.PUBLISHED:
        return record._replace(publication=find_publication(client, vote.name, language=language))
    if vote.state == VoteState.ANNULLED:
        return record._replace(annulled_because=client.get_election(vote.name).annulled_because)
    return record
