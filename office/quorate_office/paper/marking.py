"""Finds the members of a poll, and marks them for a paper ballot.

Rule 1. Only the outcome DONE allows a paper. After any exception, hand out nothing.
Rule 2. One attempt is one signed action, however often it is sent. Another attempt for the same
        member gets ALREADY_MARKED.
Rule 3. A sealed mark's key derives from the electorate's secret, so every desk can cast its paper.
"""

import re
from collections.abc import Collection, Iterable
from contextlib import suppress
from datetime import datetime
from hashlib import sha256
from itertools import takewhile
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    ActionOutcome,
    Meeting,
    MeetingVote,
    NotFound,
    QuorateError,
    Unauthenticated,
)
from quorate_client.errors import local_error
from quorate_client.validation import from_microseconds
from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_office.elections.corrections import find_login, require_electorate
from quorate_office.meetings import members as meeting_members
from quorate_office.paper.poll import Poll, unexpected
from quorate_office.refusal import Refused
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates.secret import SECRET_BYTES
from quorate_office.roll.roll_copy import in_pages
from quorate_office.store.locks import retrying
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.confusables import name_key
from quorate_proto.signing.encoding import tag, u64
from quorate_proto.v1.office_pb2 import PaperMark
from quorate_proto.v1.roll_pb2 import Voter
from quorate_record.anonymity import Ballot, anonymity_sets, exposed_papers, papers_warning
from quorate_record.crypto.onion import derive

MAX_FOUND = 50
# A scanner that types with another keyboard layout changes the punctuation.
_SLIP = re.compile(r"quorate.slip.([0-9a-f]{8}).([0-9]{1,18})", re.IGNORECASE)
_NUMBER = re.compile(r"[0-9]{1,18}")
_KEY = tag("paper-key")
_ABOUT_THE_MEMBER = {
    ActionOutcome.DONE,
    ActionOutcome.HAS_CAST,
    ActionOutcome.ALREADY_MARKED,
    ActionOutcome.HAS_OWN_KEYS,
    ActionOutcome.NOT_ENTITLED,
}
_NOT_NOW = {
    ActionOutcome.ELECTION_ANNULLED,
    ActionOutcome.ELECTION_CLOSED,
    ActionOutcome.ELECTION_DELETED,
    ActionOutcome.ELECTION_NOT_OPEN,
}


class Person(NamedTuple):
    """A member of a poll's electorate.

    Attributes:
        member: the number of their entry.
        number: that of their ballot: `member`, their voting card's, or 0 if they have none.
        weight: of their ballot.
        holder: the name of whoever holds their proxy in this vote.
    """

    login: str
    name: str
    member_number: str
    email: str
    member: int
    number: int
    weight: int
    holder: str = ""


class Marked(NamedTuple):
    """The answer to a mark. `at` is the time of an earlier one."""

    outcome: ActionOutcome
    person: Person
    at: datetime | None = None


def everybody(poll: Poll) -> list[Person]:
    """Return the members of the electorate, by name."""
    return _people(poll, poll.client.list_entries(poll.election.electorate))


def by_members(poll: Poll, members: Collection[int]) -> list[Person]:
    """Return those whose entries have these numbers, by name. Erased ones are left out."""
    return _people(poll, _entries(poll, members))


def marked_earlier(poll: Poll, votes: Iterable[MeetingVote]) -> set[int]:
    """Return the members who had a mark in one of these votes of the poll's meeting, before it."""
    held = sorted(votes, key=lambda each: each.opened_us)
    earlier = takewhile(lambda each: each.name != poll.name, held)
    names = (each.name for each in earlier if each.paper_marks and not each.deleted)
    return {each.member for name in names for each in poll.client.list_paper_marks(name)}


def likely_takers(poll: Poll, meeting: Meeting) -> list[list[Person]]:
    """Return who had a paper earlier in the meeting and has no mark yet, by who casts the ballot.

    Their proxies are included. Who casts must be present, so `meeting` needs its `numbers`.
    """
    holders = {it.member: it.holder for it in poll.entitled.proxies} if poll.entitled else {}
    by_caster = dict[int, list[Person]]()
    earlier = marked_earlier(poll, meeting.votes)
    for each in by_members(poll, earlier | {it for it in holders if holders[it] in earlier}):
        caster = holders.get(each.member, each.member)
        if each.number and each.number not in meeting.on_paper and caster in meeting.present:
            by_caster.setdefault(caster, []).append(each)
    return list(by_caster.values())


def search(poll: Poll, text: str) -> list[Person]:
    """Return the first members who match part of a name, a number or an address."""
    directory = Directory(poll.client, poll.codes)
    groups = poll.election.groups
    within = groups if poll.election.meeting else None  # an election keeps who has changed groups
    logins = [each.login_id for each in directory.search(text, groups=within).members]
    logins += [each.name for each in directory.former(text)]
    digits = text.replace("-", "").replace(" ", "")
    found = {it.number: it for it in _entries(poll, map(int, _NUMBER.findall(digits)[:1]))}
    found = found if digits.isdecimal() else {}
    for names in in_pages(logins):
        if len(found) <= MAX_FOUND:
            entries = poll.client.list_entries(poll.election.electorate, names=names)
            found |= {each.number: each for each in entries}
    return _people(poll, found.values())


def find(poll: Poll, text: str) -> Person:
    """Return the member with exactly this login id, name, member number, address or slip.

    Raises NotFound and LocalError.
    """
    if is_scanned(text):
        return scanned(poll, text)
    try:
        name = poll.election.meeting or poll.name
        login = find_login(require_electorate(poll.client, poll.codes, name), text)
    except NotFound:
        digits = text.replace("-", "")  # the number on a slip
        if _NUMBER.fullmatch(digits) and (found := by_members(poll, [int(digits)])):
            return found[0]
        raise
    return by_login(poll, login)


def by_login(poll: Poll, login: str) -> Person:
    """Return the member with exactly this login id. Raises NotFound."""
    for person in _by_login(poll, login) if login else ():
        return person
    raise NotFound(f"{quoted(login)} is not among the voters of {poll.name}")


def slip_code(poll: Poll, member: int) -> str:
    """Return the text of a return slip's QR code. It names an entry, and is no secret."""
    return f"quorate-slip:{poll.subject[:4].hex()}:{member}"


def is_scanned(text: str) -> bool:
    """Return whether a text comes from a QR code, and not from a search. It may be secret."""
    return bool(_SLIP.search(text)) or meeting_members.is_scanned(text)


def scanned(poll: Poll, text: str) -> Person:
    """Return the member whose slip, invitation or door code this is. Raises LocalError."""
    found = list[Person]()
    election = poll.election
    if slip := _SLIP.search(text):
        if slip[1].lower() == poll.subject[:4].hex():
            found = by_members(poll, [int(slip[2])])
    elif election.meeting:
        terms = poll.client.get_meeting(election.meeting).terms
        members = meeting_members.MeetingMembers(Directory(poll.client, poll.codes), terms)
        found = _by_login(poll, member.login_id) if (member := members.scanned(text)) else []
    elif code := meeting_members.code_in(text):
        with suppress(Unauthenticated):
            key = poll.client.voter_by_code(code=code)
            found = (
                _by_login(poll, key.name) if key.electorate in {b"", election.electorate} else []
            )
    if not found:
        raise local_error(
            "this QR code belongs to none of these voters; it may be from another election; "
            "search by name instead",
            code="paper-scan-unknown",
        )
    return found[0]


def mark(poll: Poll, person: Person, *, attempt: bytes) -> Marked:
    """Let a member vote on paper, and no longer online. `attempt` is the same in a retry.

    Raises Refused if the poll takes no marks, and Unknown if the mark may have been made.
    """
    if not poll.is_marking:
        raise poll.refusal()
    if not person.number:
        return Marked(ActionOutcome.NOT_ENTITLED, person)
    secret = poll.secret()  # a folder without it has no business with this electorate's marks
    poll.register()
    sql = "SELECT 1 FROM paper_counts WHERE subject = ? AND marks IS NOT NULL"
    if poll.is_awaited and poll.store.query(sql, (poll.subject,)):
        raise already_confirmed()
    key = b""
    if poll.sealed:
        key = (
            _derive_key(poll, secret[-SECRET_BYTES:], person.number).public_key().public_bytes_raw()
        )
    act_id = sha256(poll.subject + u64(person.number) + attempt).digest()[:ID_BYTES]
    act = poll.client.mark_paper(poll.name, person.number, key=key, act_id=act_id)
    if act.outcome in _NOT_NOW:
        raise poll.again().refusal()
    if act.outcome not in _ABOUT_THE_MEMBER:
        raise unexpected(act.outcome, act.refused_because)
    times = list[int]()
    with suppress(QuorateError):  # the outcome stands, and the desk's job notes every mark too
        if act.outcome == ActionOutcome.DONE:
            note_marks(poll, [person.number])
        elif act.outcome == ActionOutcome.ALREADY_MARKED:
            marks = poll.client.list_paper_marks(poll.name)
            times = [each.at_us for each in marks if each.number == person.number]
    return Marked(act.outcome, person, from_microseconds(times[0]) if times else None)


def exposed_weights(poll: Poll, marks: Iterable[PaperMark]) -> list[int]:
    """Return the weights whose papers, with these marks, would show the tellers whose they are."""
    ballots = [Ballot(each.number, each.weight, on_paper=True) for each in marks]
    if poll.definition.roll_call or not ballots:
        return []
    return exposed_papers(anonymity_sets(ballots, poll.entitled))


def secrecy_warning(poll: Poll, people: Collection[Person]) -> Message | None:
    """Return a warning if these members' papers, marked or about to be, would not be secret."""
    marks = {it.number: PaperMark(number=it.number, weight=it.weight) for it in people if it.number}
    weights = {each.weight for each in marks.values()}
    if weights:
        marks |= {each.number: each for each in poll.marks}
    exposed = [each for each in exposed_weights(poll, marks.values()) if each in weights]
    return papers_warning(exposed, unit_of(poll)) if exposed else None


def unit_of(poll: Poll) -> str | None:
    """Return the unit in which a warning names weights, or None if the ballots have none."""
    has_weights = poll.sealed.classes[1:] if poll.sealed else poll.uses_weights
    return poll.unit.text if has_weights else None


def already_confirmed() -> Refused:
    """Return the refusal of a change that comes after the tellers' confirmation."""
    problem = (
        "the tellers have confirmed the count, so it cannot change any more; `quorate paper "
        "finish` completes it"
    )
    return Refused("ALREADY_CONFIRMED", Message(problem, code="paper-confirmed"))


def note_marks(poll: Poll, numbers: Iterable[int]) -> None:
    """Note that the cluster has had these marks, so that each gets its mail."""
    rows = [(poll.subject, number) for number in numbers]

    def note() -> None:
        with poll.store.transaction() as database:
            database.executemany("INSERT OR IGNORE INTO paper_notices VALUES (?, ?, 0, 0)", rows)

    if rows:
        retrying(note)


def key_of(poll: Poll, secret: bytes, number: int, public: bytes) -> Ed25519PrivateKey:
    """Return the private key of a sealed mark. Raises LocalError if it is not this folder's."""
    for end in range(len(secret), 0, -SECRET_BYTES):
        key = _derive_key(poll, secret[end - SECRET_BYTES : end], number)
        if key.public_key().public_bytes_raw() == public:
            return key
    raise local_error(
        "a member was marked at a desk that does not share its data with this one; count the "
        "papers there",
        code="paper-key-missing",
    )


def _derive_key(poll: Poll, secret: bytes, number: int) -> Ed25519PrivateKey:
    seed = derive(secret, poll.election.sealed, _KEY + u64(number))
    return Ed25519PrivateKey.from_private_bytes(seed)


def _entries(poll: Poll, numbers: Iterable[int]) -> list[Voter]:
    pages = in_pages(sorted(set(numbers) - {0}))
    electorate = poll.election.electorate
    return [it for page in pages for it in poll.client.list_entries(electorate, numbers=page)]


def _by_login(poll: Poll, login: str) -> list[Person]:
    return _people(poll, poll.client.list_entries(poll.election.electorate, names=[login]))


def _people(poll: Poll, entries: Iterable[Voter]) -> list[Person]:
    known = [each for each in entries if each.salt]
    entitled = poll.entitled
    numbers = {each.number for each in known}
    ballots = {member: number for number, member in entitled.voters.items()} if entitled else {}
    held = {it.member: it.holder for it in entitled.proxies} if entitled else {}
    holders = _entries(poll, (held[each] for each in numbers & held.keys()))
    holder_names = {each.number: each.display_name or each.name for each in holders}
    people = list[Person]()
    for entry in known:
        listed = poll.codes.get(entry.name)
        number = entry.number
        ballot = ballots.get(number, 0) if entitled else number
        weight = (entitled and entitled.weight_of(ballot)) or entry.weight or 1
        people.append(
            Person(
                login=entry.name,
                name=(listed and listed.display_name) or entry.display_name or entry.name,
                member_number=listed.member_number if listed else "",
                email=listed.email if listed else "",
                member=number,
                number=ballot,
                weight=weight if poll.uses_weights else 1,
                holder=holder_names.get(held.get(number, 0), ""),
            )
        )
    return sorted(people, key=lambda each: (name_key(each.name), each.login))
