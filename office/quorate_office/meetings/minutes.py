"""Collects what a meeting's minutes state: attendance, proxies, and each vote with its result."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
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
from quorate_client.sealed.definition import added_voters
from quorate_counting.answers import Answer
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_counting.publishing.conduct import NO_CHANGES, MemberChanges
from quorate_counting.publishing.desk_facts import NO_FACTS, DeskFacts
from quorate_counting.publishing.publication import Publication
from quorate_office.i18n import SOURCE_LANGUAGE
from quorate_office.mail.mailings import Row, read_rows
from quorate_office.meetings.attendance import Attendee, attendees, by_name, unnamed_member
from quorate_office.meetings.exclusions import lost_in_vote
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.minutes_amendments import AmendmentHistory, read_history
from quorate_office.meetings.minutes_notes import (
    corrected_field,
    earlier_field,
    read_notes,
    whole_wording_of,
    withdrawn_candidates,
    wording_of,
)
from quorate_office.meetings.participants import (
    find_namesakes,
    fixed_participants,
    forget_deleted,
    numbers_in,
    read_namesakes,
)
from quorate_office.meetings.proxy_requests import instructed_ballots
from quorate_office.publishing import find_publication
from quorate_office.results.accepted_names import accepted_names
from quorate_office.results.annulments import read_annulment
from quorate_office.results.desk_facts import read_desk_facts
from quorate_office.results.login_ids import LoginIdFinder
from quorate_office.results.member_changes import count_member_changes
from quorate_office.results.rounds import with_later_rounds
from quorate_office.results.tellers import tellers_of
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.former_names import stored_names
from quorate_office.votes.advance import as_item
from quorate_office.votes.agenda_numbers import vote_numbers
from quorate_office.votes.vote import Vote
from quorate_proto.signing.confusables import name_key
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import FieldReader, from_json, to_base64
from quorate_record.meetings import guest_name
from quorate_record.offline_votes import Hands
from quorate_record.write_in_review import Accepted


class NamedBallot(NamedTuple):
    """One member in a roll call.

    Attributes:
        answers: one for each question, which may be `SPOILT`. None if they did not vote.
        holder: the name of the person who held their proxy.
        weight: their weight when the vote opened.
        login_id: what stands beside a name that could mislead; see `results.login_ids`.
        holder_login_id: the same for the holder.
    """

    number: int
    name: str
    answers: Sequence[Answer | int] | None
    holder: str = ""
    on_paper: bool = False
    weight: int = 1
    login_id: str = ""
    holder_login_id: str = ""


class VoteRecord(NamedTuple):
    """One vote, as the minutes state it.

    Attributes:
        number: its place among the votes, from 1.
        excluded: the names of the excluded members.
        roll_call: everybody who was entitled, sorted by name.
        tellers: the people who counted its paper ballots.
        lost_proxies: each member who had no vote, with the excluded holder of their proxy.
        earlier: its former wordings.
        annulled_hands: the totals of a show of hands that was annulled.
        label: its number on the agenda, such as "2a".
        instructed: how many ballots had an instruction. None if no member gave one.
        corrected: its wordings before corrections that kept the meaning.
        accepted: the names for the spellings of its write-ins, once they are reviewed.
        history: how a motion was moved, amended and put. None if it has no amendments.
        withdrawn: the candidates who left its ballot before it opened.
    """

    number: int
    vote: MeetingVote
    excluded: tuple[str, ...] = ()
    publication: Publication | None = None
    annulment: AnnulledPart | None = None
    roll_call: Sequence[NamedBallot] = ()
    tellers: Sequence[str] = ()
    lost_proxies: Sequence[tuple[str, str]] = ()
    earlier: Sequence[str] = ()
    annulled_hands: Hands | None = None
    label: str = ""
    instructed: int | None = None
    corrected: Sequence[str] = ()
    accepted: Accepted = MappingProxyType({})
    history: AmendmentHistory | None = None
    withdrawn: Sequence[str] = ()


class Minutes(NamedTuple):
    """A meeting so far. `attendance` has those who took part, and `votes` also the unopened.

    `officers` has a row of the audit log for each person who ran it through a shared certificate.
    `notes` has the texts of `minutes_notes`, by field. `mailings` are the mails and letters that
    went out. `namesakes` has the numbers of those who shared their name when the meeting ended.
    """

    meeting: Meeting
    attendance: Sequence[Attendee]
    votes: Sequence[VoteRecord]
    officers: Sequence[AuditLogEntry] = ()
    corrections: MemberChanges = NO_CHANGES
    notes: Mapping[str, str] = MappingProxyType({})
    mailings: Sequence[Row] = ()
    facts: DeskFacts = NO_FACTS
    namesakes: Collection[int] = ()


@dataclass(frozen=True)
class SavedNotes:
    """The saved names and notes by field, and the officers whom the audit log names."""

    texts: Mapping[str, str]
    officers: Sequence[str]


def read_saved_notes(client: Client, folder: Path, meeting: Meeting) -> SavedNotes:
    """Return the starting point of an officer who fills in the minutes' names and notes."""
    rows = named_officers(client, meeting, client.read_audit_log())
    return SavedNotes(read_notes(client, folder, meeting), [row.officer for row in rows])


def read_attendance(
    client: Client, folder: Path, codes: CodeList | None, name: str, *, everybody: bool = False
) -> tuple[Meeting, list[Attendee]]:
    """Return a meeting, and those who took part or else `everybody`, by name. Raises NotFound.

    Once it has ended, its totals and those who took part are as they were then.
    """
    meeting = client.get_meeting(name)
    events = client.list_attendance(name)
    directory = Directory(client, codes)
    participants = numbers_in(meeting, events)
    if everybody:
        roll = directory.search().members
    else:
        roll = by_name(directory.by_numbers(participants).values())

    if meeting.is_attendance_deleted:
        forget_deleted(client, folder)
    elif meeting.state == MeetingState.ENDED:
        fixed = fixed_participants(client, folder, codes, meeting, events)
        meeting = replace(meeting, presence=fixed.presence)
        numbers = {member.number for member in fixed.members}
        # Their groups are not stored. `attendees` needs one of the meeting's, and any will do.
        group = meeting.terms.groups[0]
        as_they_were = [member._replace(group=group) for member in fixed.members]
        roll = as_they_were + [member for member in roll if member.number not in numbers]
    else:
        removed = participants - {member.number for member in roll}
        roll = [*roll, *_removed_members(directory, removed)]

    # An `unnamed_member` has its number as its login id, and may be a guest.
    named = {member.number for member in roll if member.login_id != str(member.number)}
    guests = _guests(directory, meeting, participants - named)
    members = [member for member in roll if member.number not in guests]
    return meeting, attendees([*members, *guests.values()], meeting.terms, events)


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
    current = MeetingMembers(directory, meeting.terms).guests
    guests = {number: guest for number, guest in current.items() if number in numbers}
    others = sorted(set(numbers) - guests.keys())
    if others:  # a guest who has left the electorate is still in its log, without a name
        added = added_voters(directory.client.get_roll_log(electorate=meeting.terms.meeting_id))
        former_guests = {number for number, (group, _) in added.items() if group == GUEST}
        for number in others:
            if number in former_guests:
                guests[number] = unnamed_member(number)._replace(login_id=guest_name(number))
    return guests


def read_minutes(  # noqa: PLR0913 - some only choose the wording
    client: Client,
    folder: Path,
    codes: CodeList | None,
    name: str,
    *,
    language: str = SOURCE_LANGUAGE,
    region: str = "",
) -> Minutes:
    """Return a meeting's minutes. `codes` adds the members' own numbers. Raises NotFound."""
    meeting, attendance = read_attendance(client, folder, codes, name)
    login_ids = dict[int, str]()
    if any(vote.draft.roll_call for vote in meeting.votes):
        login_ids = LoginIdFinder(client, codes).find_by_number(_people(attendance))
    namesakes = read_namesakes(client, folder, meeting)
    names = distinct_names(attendance, namesakes)
    reader = _VoteReader(client, folder, meeting, names, language, region, login_ids)
    with_questions = [item for item in meeting.agenda if item.draft.questions]
    records = [reader.read(number, vote) for number, vote in enumerate(with_questions, 1)]
    labels = vote_numbers(meeting)
    instructed = instructed_ballots(client, folder, meeting)
    log = client.read_audit_log()
    officers = named_officers(client, meeting, log)
    corrections = count_member_changes(client, meeting, log)
    notes = read_notes(client, folder, meeting)
    publications = {record.vote.name: record.publication for record in records}
    votes = [
        record._replace(
            history=read_history(meeting, record.vote, publications, notes, log),
            label=labels[record.vote.name],
            instructed=instructed.get(record.vote.name),
            earlier=_earlier_wordings(record.vote, notes),
            corrected=_corrected_wordings(record.vote, notes),
            withdrawn=withdrawn_candidates(record.vote, notes),
            lost_proxies=reader.read_lost_proxies(record.vote, log),
            annulled_hands=_annulled_hands(meeting, record.vote, log),
            accepted=accepted_names(log, record.vote.name) if record.roll_call else {},
        )
        for record in records
    ]
    mailings = read_rows(client, folder, meeting)
    facts = read_desk_facts(client, folder, Vote.of_meeting(name, meeting.terms, meeting.state))
    return Minutes(
        meeting, attendance, votes, officers, corrections, notes, mailings, facts, namesakes
    )


@dataclass(frozen=True)
class _VoteReader:
    """Reads a meeting's votes from the cluster. `names` has the attendees' names, by number."""

    client: Client
    folder: Path
    meeting: Meeting
    names: Mapping[int, str]
    language: str
    region: str
    login_ids: Mapping[int, str]

    def read(self, number: int, vote: MeetingVote) -> VoteRecord:
        """Return a vote with its result, tellers and roll call, or with why it was annulled."""
        excluded = sorted(self._name(member) for member in vote.draft.excluded)
        record = VoteRecord(number, vote, tuple(excluded))
        if vote.state == VoteState.ANNULLED:
            annulment = read_annulment(vote.draft.title, self.client.get_results(vote.election))
            return record._replace(annulment=annulment)
        if vote.state != VoteState.PUBLISHED:
            return record
        publication = find_publication(
            self.client, vote.election, language=self.language, region=self.region
        )
        if publication is None:
            return record
        publication = as_item(publication, self.meeting)
        record = record._replace(publication=with_later_rounds(self.client, publication))
        if vote.paper_ballots:
            election = self.client.get_election(vote.election)
            record = record._replace(tellers=tellers_of(self.folder, election))
        if vote.draft.roll_call and not vote.deleted:
            record = record._replace(roll_call=self._read_roll_call(vote))
        return record

    def read_lost_proxies(self, vote: MeetingVote, log: AuditLog) -> list[tuple[str, str]]:
        """Return the names of each member who lost their vote, and of their excluded holder."""
        if not (vote.presence and vote.opened_us):
            return []
        lost = lost_in_vote(self.client, self.meeting, vote, log)
        return sorted((self._name(member), self._name(holder)) for member, holder in lost)

    def _read_roll_call(self, vote: MeetingVote) -> list[NamedBallot]:
        entitled = self.client.get_entitled(self.meeting.name, vote.name)
        holders = {proxy.member: proxy.holder for proxy in entitled.proxies}
        rows = {row.member: row for row in self.client.list_roll_call(vote.name)}
        ballots = list[NamedBallot]()
        for number in entitled.voters.values():
            ballot = NamedBallot(number, self._name(number), None)
            ballot = ballot._replace(login_id=self.login_ids.get(number, ""))
            if holder := holders.get(number):
                holder_login_id = self.login_ids.get(holder, "")
                ballot = ballot._replace(holder=self._name(holder), holder_login_id=holder_login_id)
            ballot = ballot._replace(weight=entitled.weights.get(number, 1))
            if number in rows:
                answers = cast("Sequence[Answer | int]", from_json(rows[number].vote))
                ballot = ballot._replace(answers=answers, on_paper=rows[number].on_paper)
            ballots.append(ballot)
        return sorted(ballots, key=lambda ballot: (name_key(ballot.name), ballot.number))

    def _name(self, number: int) -> str:
        return self.names.get(number, str(number))


def _earlier_wordings(vote: MeetingVote, notes: Mapping[str, str]) -> list[str]:
    note = notes.get(earlier_field(vote.name), "")
    return _replaced_wordings(note, wording_of(vote.draft), whole_wording_of(vote.draft))


def _corrected_wordings(vote: MeetingVote, notes: Mapping[str, str]) -> list[str]:
    note = notes.get(corrected_field(vote.name), "")
    return _replaced_wordings(note, whole_wording_of(vote.draft))


def _replaced_wordings(note: str, *current: str) -> list[str]:
    wordings = [line for line in note.splitlines() if line]
    # A wording is stored before it is replaced. If that was refused, it is still the current one.
    if wordings and wordings[-1] in current:
        wordings.pop()
    return wordings


def _annulled_hands(meeting: Meeting, vote: MeetingVote, log: AuditLog) -> Hands | None:
    """Return the totals of an annulled show of hands, as the officer signed them."""
    was_held = vote.presence and vote.opened_us and vote.hands_us
    if not was_held or vote.state != VoteState.ANNULLED:
        return None
    meeting_id = to_base64(meeting.terms.meeting_id)
    for row in reversed(log.actions):
        if row.what != "meeting-hands":
            continue
        if row.object["meeting"] == meeting_id and row.object["vote"] == vote.name:
            return FieldReader(dict(row.object)).inner("hands", Hands.read)
    return None


def _people(attendance: Sequence[Attendee]) -> set[Member]:
    """Return the attendees and their holders."""
    members = set[Member]()
    for attendee in attendance:
        members.add(attendee.member)
        members.update(proxy.holder for proxy in attendee.proxies)
    return members


def distinct_names(attendance: Sequence[Attendee], former: Collection[int]) -> dict[int, str]:
    """Return each attendee's and holder's name, by number. Namesakes get their member number.

    `former` has the numbers of those who were namesakes, even if the other has been erased since.
    """
    members = _people(attendance)
    namesakes = find_namesakes({member.number: member.display_name for member in members})
    namesakes.update(former)
    names = dict[int, str]()
    for member in members:
        name = member.display_name
        if member.member_number and member.number in namesakes:
            name += f" ({member.member_number})"
        names[member.number] = name
    return names


def named_officers(client: Client, meeting: Meeting, log: AuditLog) -> list[AuditLogEntry]:
    """Return one row for each named officer who acted on the meeting or on one of its votes."""
    names = {meeting.name, *(vote.election for vote in meeting.agenda)}
    if any(vote.draft.secret for vote in meeting.agenda):
        log = with_election_names(log, sealed_names(client.list_elections(past_decisions=False)))
    rows = dict[str, AuditLogEntry]()
    for row in log.actions:
        if row.officer and not row.error and row.object.get("name") in names:
            rows[row.who] = row
    return list(rows.values())
