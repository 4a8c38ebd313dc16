"""Collects what a meeting's minutes state: attendance, proxies, and each vote with its result."""

import json
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from itertools import takewhile
from pathlib import Path
from types import MappingProxyType
from typing import NamedTuple, cast

from quorate_client import (
    AuditLog,
    AuditLogEntry,
    Client,
    Meeting,
    MeetingState,
    MeetingVote,
    VoteState,
)
from quorate_client.api.audit_log import sealed_names, with_election_names
from quorate_client.api.meetings import FIRST_CARD
from quorate_client.sealed.definition import added_voters
from quorate_counting.answers import Answer
from quorate_counting.publishing.publication import Publication
from quorate_office.agenda_numbers import vote_numbers
from quorate_office.i18n import SOURCE_LANGUAGE
from quorate_office.meetings.attendance import Attendee, attendees, by_name, unnamed_member
from quorate_office.meetings.exclusions import lost_in_vote
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.minutes_notes import earlier_field, read_notes, wording_of
from quorate_office.meetings.participants import fixed_participants, forget_deleted, numbers_in
from quorate_office.meetings.proxy_requests import instructed_ballots
from quorate_office.paper_tellers import tellers_of
from quorate_office.publishing import find_publication
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.former_names import stored_names
from quorate_proto.signing.confusables import name_key
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import FieldReader, from_json, to_base64, to_json
from quorate_proto.signing.roll import Add, Change, Reissue, Remove, parse_change
from quorate_record.meetings import guest_name
from quorate_record.offline_votes import Hands


class NamedBallot(NamedTuple):
    """One member in a roll call.

    Attributes:
        answers: one for each question, which may be `SPOILT`. None if they did not vote.
        holder: the name of the person who held their proxy.
    """

    number: int
    name: str
    answers: Sequence[Answer | int] | None
    holder: str = ""
    on_paper: bool = False


class VoteRecord(NamedTuple):
    """One vote. `number` is its place from 1, and `excluded` has the members' names.

    `roll_call` has everybody who was entitled, by name. `tellers` counted its paper ballots.
    `lost_proxies` pairs each member who had no vote with the excluded holder of their proxy.
    `earlier` has its former wordings, and `annulled_hands` the totals that were annulled.
    `label` is its number on the agenda, such as "2a". `instructed` counts the ballots that had an
    instruction; it is None if no member gave one.
    """

    number: int
    vote: MeetingVote
    excluded: tuple[str, ...] = ()
    publication: Publication | None = None
    annulled_because: str = ""
    roll_call: Sequence[NamedBallot] = ()
    tellers: Sequence[str] = ()
    lost_proxies: Sequence[tuple[str, str]] = ()
    earlier: Sequence[str] = ()
    annulled_hands: Hands | None = None
    label: str = ""
    instructed: int | None = None


class Corrections(NamedTuple):
    """How often a meeting's codes were replaced, and how its members changed after it began."""

    replaced: int = 0
    added: int = 0
    removed: int = 0
    reweighted: int = 0


class Minutes(NamedTuple):
    """A meeting so far. `attendance` has those who took part, and `votes` also the unopened.

    `officers` has a row of the audit log for each person who ran it through a shared certificate.
    `notes` has the texts of `minutes_notes`, by field.
    """

    meeting: Meeting
    attendance: Sequence[Attendee]
    votes: Sequence[VoteRecord]
    officers: Sequence[AuditLogEntry] = ()
    corrections: Corrections = Corrections()
    notes: Mapping[str, str] = MappingProxyType({})


def read_attendance(
    client: Client, folder: Path, letters: CodeList | None, name: str, *, everybody: bool = False
) -> tuple[Meeting, list[Attendee]]:
    """Return a meeting, and those who took part or else `everybody`, by name. Raises NotFound.

    Once it has ended, its totals and those who took part are as they were then.
    """
    meeting = client.get_meeting(name)
    events = client.list_attendance(name)
    directory = Directory(client, letters)
    if everybody:
        roll = directory.search().members
    else:
        roll = by_name(directory.by_numbers(numbers_in(meeting, events)).values())
    if meeting.is_attendance_deleted:
        forget_deleted(client, folder)
    elif meeting.state == MeetingState.ENDED:
        fixed = fixed_participants(client, folder, letters, meeting, events)
        meeting = replace(meeting, presence=fixed.presence)
        numbers = {each.number for each in fixed.members}
        group = meeting.terms.groups[0]
        roll = [
            *(each._replace(group=group) for each in fixed.members),
            *(each for each in roll if each.number not in numbers),
        ]
    else:
        removed = numbers_in(meeting, events) - {member.number for member in roll}
        roll = [*roll, *_removed_members(directory, removed)]
    named = {each.number for each in roll if each.login_id != str(each.number)}
    guests = _guests(directory, meeting, numbers_in(meeting, events) - named)
    roll = [*(each for each in roll if each.number not in guests), *guests.values()]
    return meeting, attendees(roll, meeting.terms, events)


def _removed_members(directory: Directory, numbers: Collection[int]) -> list[Member]:
    """Return those of these numbers who were on the roll, with the names that they had."""
    names = stored_names(directory.codes, directory.head.cluster, numbers)
    return by_name(
        unnamed_member(name.number)._replace(
            login_id=name.login, display_name=name.display_name, member_number=name.member_number
        )
        for name in names.values()
    )


def _guests(directory: Directory, meeting: Meeting, numbers: Collection[int]) -> dict[int, Member]:
    """Return those of these numbers who are guests. Only the electorate has their names."""
    if not numbers or not meeting.terms.has_electorate:
        return {}
    known = MeetingMembers(directory, meeting.terms).guests
    guests = {number: each for number, each in known.items() if number in numbers}
    if others := sorted(set(numbers) - guests.keys()):
        added = added_voters(directory.client.get_roll_log(electorate=meeting.terms.meeting_id))
        for number in (each for each in others if each in added and added[each][0] == GUEST):
            guests[number] = unnamed_member(number)._replace(login_id=guest_name(number))
    return guests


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
        _with_names(client, folder, meeting, _record(client, number, vote, names, language), names)
        for number, vote in enumerate(meeting.votes, 1)
    ]
    labels = vote_numbers(meeting)
    votes = [each._replace(label=labels[each.vote.name]) for each in votes]
    instructed = instructed_ballots(client, folder, meeting)
    votes = [each._replace(instructed=instructed.get(each.vote.name)) for each in votes]
    log = client.read_audit_log()
    officers = named_officers(client, meeting, log)
    corrections = _corrections(client, meeting, log)
    notes = read_notes(client, folder, meeting)
    votes = [_with_history(client, meeting, each, names, notes, log) for each in votes]
    return Minutes(meeting, attendance, votes, officers, corrections, notes)


def _corrections(client: Client, meeting: Meeting, log: AuditLog) -> Corrections:
    """Count the changes of a meeting's electorate."""
    if not meeting.terms.has_electorate:
        return Corrections()
    own = to_base64(meeting.terms.meeting_id)
    begin = "meeting-begin", own
    before = takewhile(lambda row: (row.what, row.object.get("meeting")) != begin, log.actions)
    early = {it.object.get("seq") for it in before if it.object.get("electorate") == own}
    return _count_changes(client, meeting.terms.meeting_id, early)


def _count_changes(client: Client, electorate: bytes, early: Collection[object]) -> Corrections:
    """Count new codes, and other changes outside the batches `early`, but no cards or guests."""
    counts = Counter[type]()
    struck = set[int]()
    guests = set[int]()
    for batch in map(json.loads, client.get_roll_log(electorate=electorate)):
        for act in (parse_change(to_json(each)) for each in batch["acts"]):
            if isinstance(act, Add) and act.group == GUEST:
                guests.add(act.number)
            is_member = act.number < FIRST_CARD and act.number not in guests
            is_correction = isinstance(act, Reissue) or batch["seq"] not in early
            kind = Add if act.number in struck else type(act)  # a change brings them back
            counts[kind] += is_correction and is_member
            (struck.add if kind is Remove else struck.discard)(act.number)
    return Corrections(counts[Reissue], counts[Add], counts[Remove], counts[Change])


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


def named_officers(client: Client, meeting: Meeting, log: AuditLog) -> list[AuditLogEntry]:
    """Return one row for each named officer who acted on the meeting or on one of its votes."""
    names = {meeting.name, *(vote.name for vote in meeting.votes)}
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


def _with_history(  # noqa: PLR0913, PLR0917 - a vote, and the minutes' sources
    client: Client,
    meeting: Meeting,
    record: VoteRecord,
    names: Mapping[int, str],
    notes: Mapping[str, str],
    log: AuditLog,
) -> VoteRecord:
    """Add a vote's earlier wordings, its lost proxies, and the totals of annulled hands."""
    vote = record.vote
    own = (to_base64(meeting.terms.meeting_id), record.vote.name)
    lines = [it for it in notes.get(earlier_field(vote.name), "").splitlines() if it]
    is_unchanged = lines[-1:] == [wording_of(vote.draft)]  # the last rewording was refused
    record = record._replace(earlier=lines[:-1] if is_unchanged else lines)
    if not (vote.presence and vote.opened_us):
        return record
    lost = [
        (names.get(member, str(member)), names.get(holder, str(holder)))
        for member, holder in lost_in_vote(client, meeting, vote, log)
    ]
    record = record._replace(lost_proxies=sorted(lost))
    for row in log.actions if vote.hands_us and vote.state == VoteState.ANNULLED else ():
        if row.what == "meeting-hands" and (row.object["meeting"], row.object["vote"]) == own:
            hands = FieldReader(dict(row.object)).inner("hands", Hands.read)
            record = record._replace(annulled_hands=hands)
    return record


def _with_names(
    client: Client, folder: Path, meeting: Meeting, record: VoteRecord, names: Mapping[int, str]
) -> VoteRecord:
    """Add the tellers and the roll call of a published vote."""
    vote = record.vote
    if record.publication is None:
        return record
    if vote.paper_ballots:
        record = record._replace(tellers=tellers_of(folder, client.get_election(vote.name)))
    if not vote.draft.roll_call or vote.deleted:
        return record
    entitled = client.get_entitled(meeting.name, vote.name)
    holders = {each.member: names.get(each.holder, str(each.holder)) for each in entitled.proxies}
    given = {each.member: each for each in client.list_roll_call(vote.name)}
    ballots = (
        NamedBallot(
            number,
            names.get(number, str(number)),
            cast("Sequence[Answer | int]", from_json(given[number].vote))
            if number in given
            else None,
            holders.get(number, ""),
            number in given and given[number].on_paper,
        )
        for number in entitled.voters.values()
    )
    return record._replace(roll_call=sorted(ballots, key=lambda it: (name_key(it.name), it.number)))
