"""Finds the members of a poll, and marks them for a paper ballot.

A mark lets a member vote on paper, and blocks their online ballot. An entry is a member's place in
the poll's electorate. A return slip comes back with a postal vote, and names an entry.

Rule 1. Only the outcome DONE allows a paper. After any exception, hand out nothing.
Rule 2. One attempt is one signed action, however often it is sent. Another attempt for the same
        member gets ALREADY_MARKED.
Rule 3. A sealed mark's key derives from the electorate's secret, so every desk can cast its paper.
Rule 4. In a set, a member is marked for all their ballots, in order. Each has its own outcome.
        While they can still be admitted to a ballot of their group, none is marked: a mark in the
        wrong district could not be taken back.
"""

import re
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from datetime import datetime
from hashlib import sha256
from itertools import takewhile
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    ActionOutcome,
    ElectionState,
    LocalError,
    Meeting,
    MeetingVote,
    NotFound,
    QuorateError,
    Unauthenticated,
)
from quorate_client.errors import local_error
from quorate_client.validation import from_microseconds
from quorate_common.messages import Message, message_of
from quorate_counting.display import quoted
from quorate_office.elections.corrections import find_login, require_electorate
from quorate_office.meetings import members as meeting_members
from quorate_office.paper.poll import Poll, unexpected
from quorate_office.refusal import Refused
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates.announced import is_blocked_in
from quorate_office.roll.electorates.secret import SECRET_BYTES
from quorate_office.roll.roll_copy import in_pages
from quorate_office.store.locks import retrying
from quorate_office.votes.steps import about_part
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.confusables import name_key
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import tag, u64
from quorate_proto.signing.folding import fold
from quorate_proto.v1.office_pb2 import PaperMark
from quorate_proto.v1.roll_pb2 import Voter
from quorate_record.anonymity import Ballot, anonymity_sets, exposed_papers, papers_warning
from quorate_record.crypto.onion import derive

MAX_FOUND = 50
# A scanner that types with another keyboard layout changes the punctuation.
_SLIP = re.compile(r"quorate.slip.([0-9a-f]{8}).([0-9]{1,18})", re.IGNORECASE)
_NUMBER = re.compile(r"[0-9]{1,18}")
_KEY_TAG = tag("paper-key")
_OUTCOMES_ABOUT_MEMBER = (
    ActionOutcome.DONE,
    ActionOutcome.ALREADY_MARKED,
    ActionOutcome.HAS_CAST,
    ActionOutcome.HAS_OWN_KEYS,
    ActionOutcome.NOT_ENTITLED,
)
"""The first of them that any of a member's ballots has stands for all."""
_OUTCOMES_ABOUT_POLL = {
    ActionOutcome.ELECTION_ANNULLED,
    ActionOutcome.ELECTION_CLOSED,
    ActionOutcome.ELECTION_DELETED,
    ActionOutcome.ELECTION_NOT_OPEN,
}


class Person(NamedTuple):
    """A member of a poll's electorate.

    Attributes:
        login: the login id.
        name: the display name.
        member_number: the organisation's own number for them, or empty.
        email: their address, or empty.
        member: the number of their entry.
        number: the number of their ballot: `member`, their voting card's, or 0 if they have none.
        weight: the weight of their ballot.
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
    """The answer to a mark. `at` is the time of an earlier one.

    In a set, `ballots` has each ballot's title and outcome. `outcome` is DONE if any of them is.
    """

    outcome: ActionOutcome
    person: Person
    at: datetime | None = None
    ballots: Sequence[tuple[str, ActionOutcome]] = ()


def everybody(poll: Poll) -> list[Person]:
    """Return the members of the electorate, by name."""
    return _people(poll, _named_entries(poll, None))


def ballots_of(poll: Poll, people: Iterable[Person]) -> dict[str, list[tuple[Poll, Person]]]:
    """Return each member's ballots by login id: the part of a set, and who they are in it."""
    if not poll.parts:
        return {person.login: [(poll, person)] for person in people}
    ballots: dict[str, list[tuple[Poll, Person]]] = {person.login: [] for person in people}
    for part in poll.parts:
        for person in _people(part, _named_entries(part, ballots)):
            ballots[person.login].append((part, person))
    return ballots


def by_members(poll: Poll, members: Collection[int]) -> list[Person]:
    """Return those whose entries have these numbers, by name. Erased ones are left out."""
    return _people(poll, _entries(poll, members))


def marked_earlier(poll: Poll, votes: Iterable[MeetingVote]) -> set[int]:
    """Return the members who had a mark in one of these votes of the poll's meeting, before it."""
    in_order = sorted(votes, key=lambda vote: vote.opened_us)
    members: set[int] = set()
    for vote in takewhile(lambda vote: vote.name != poll.name, in_order):
        if vote.paper_marks and not vote.deleted:
            members.update(mark.member for mark in poll.client.list_paper_marks(vote.name))
    return members


def likely_takers(poll: Poll, meeting: Meeting) -> list[list[Person]]:
    """Return the members who will probably want a paper, grouped by who casts their ballot.

    They had a paper earlier in the meeting, or their proxy holder had, and have no mark yet. The
    person who casts must be present, so `meeting` needs its `numbers`.
    """
    holder_of = proxy_holders(poll)
    had_paper = marked_earlier(poll, meeting.votes)
    represented = {member for member, holder in holder_of.items() if holder in had_paper}
    by_caster: dict[int, list[Person]] = {}
    for person in by_members(poll, had_paper | represented):
        caster = holder_of.get(person.member, person.member)
        if person.number and person.number not in meeting.on_paper and caster in meeting.present:
            by_caster.setdefault(caster, []).append(person)
    return list(by_caster.values())


def search(poll: Poll, text: str) -> list[Person]:
    """Return the first members who match part of a name, a number or an address."""
    directory = Directory(poll.client, poll.codes)
    # An election keeps the members who have changed groups since it was announced.
    groups = poll.election.groups if poll.election.meeting else None
    logins = [member.login_id for member in directory.search(text, groups=groups).members]
    logins += [former.name for former in directory.former(text)]

    digits = text.replace("-", "").replace(" ", "")  # the number on a slip
    number = _NUMBER.search(digits) if digits.isdecimal() else None
    entries = _entries(poll, [int(number[0])] if number else _represented_by_guests(poll, text))
    matches = {entry.name: entry for entry in entries}
    for names in in_pages(logins):
        if len(matches) > MAX_FOUND:
            break
        for entry in _named_entries(poll, names):
            matches[entry.name] = entry
    return _people(poll, matches.values())


def _represented_by_guests(poll: Poll, text: str) -> list[int]:
    """Return the members whose proxy a guest with such a name holds. A guest has no ballot."""
    holder_of = proxy_holders(poll)
    guests = {
        holder.number
        for holder in _entries(poll, holder_of.values())
        if holder.group == GUEST and fold(text) in fold(holder.display_name)
    }
    return [member for member, holder in holder_of.items() if holder in guests]


def find(poll: Poll, text: str) -> Person:
    """Return the member with exactly this login id, name, member number, address or slip.

    Raises NotFound and LocalError.
    """
    if is_scanned(text):
        return scanned(poll, text)
    try:
        login = find_login(require_electorate(poll.client, poll.codes, poll.vote), text)
    except NotFound:
        digits = text.replace("-", "")  # the number on a slip
        people = by_members(poll, [int(digits)]) if _NUMBER.fullmatch(digits) else []
        if not people:
            raise
        return people[0]
    return by_login(poll, login)


def by_login(poll: Poll, login: str) -> Person:
    """Return the member with exactly this login id. Raises NotFound."""
    people = _by_login(poll, login) if login else []
    if not people:
        raise NotFound(f"{quoted(login)} is not among the voters of {poll.name}")
    return people[0]


def slip_code(poll: Poll, member: int) -> str:
    """Return the text of a return slip's QR code. It names an entry, and is no secret."""
    return f"quorate-slip:{_slip_tag(poll)}:{member}"


def _slip_tag(poll: Poll) -> str:
    """Return the part of a slip's code that tells it from another poll's."""
    return poll.subject[:4].hex()


def is_scanned(text: str) -> bool:
    """Return whether a text comes from a QR code, and not from a search. It may be secret."""
    return bool(_SLIP.search(text)) or meeting_members.is_scanned(text)


def scanned(poll: Poll, text: str) -> Person:
    """Return the member whose slip, invitation or door code this is. Raises LocalError."""
    people = _find_scanned(poll, text)
    if not people:
        raise local_error(
            "this QR code belongs to none of these voters; it may be from another election; "
            "search by name instead",
            code="paper-scan-unknown",
        )
    return people[0]


def _find_scanned(poll: Poll, text: str) -> list[Person]:
    election = poll.election
    if slip := _SLIP.search(text):
        poll_tag, number = slip.groups()
        return by_members(poll, [int(number)]) if poll_tag.lower() == _slip_tag(poll) else []
    if election.meeting:
        terms = poll.client.get_meeting(election.meeting).terms
        members = meeting_members.MeetingMembers(Directory(poll.client, poll.codes), terms)
        member = members.scanned(text)
        return _by_login(poll, member.login_id) if member else []
    if code := meeting_members.code_in(text):
        with suppress(Unauthenticated):
            voter = poll.client.voter_by_code(code=code)
            own_ids = {counted.election.electorate for counted in poll.counted_polls}
            if voter.electorate in {b"", *own_ids}:  # a lasting code, or this poll's
                return _by_login(poll, voter.name)
    return []


def mark(poll: Poll, person: Person, *, attempt: bytes) -> Marked:
    """Let a member vote on paper, and no longer online. `attempt` is the same in a retry.

    Raises Refused if the poll takes no marks, and Unknown if the mark may have been made.
    """
    if not poll.is_marking:
        raise poll.refusal()
    if poll.parts:
        return _mark_in_set(poll, person, attempt)
    if not person.number:
        return Marked(ActionOutcome.NOT_ENTITLED, person)
    secret = poll.secret()  # a folder without it has no business with this electorate's marks
    poll.register()
    _require_unconfirmed(poll)

    public_key = b""
    if poll.sealed:  # rule 3
        latest_secret = secret[-SECRET_BYTES:]
        public_key = _derive_key(poll, latest_secret, person.number).public_key().public_bytes_raw()
    action_id = sha256(poll.subject + u64(person.number) + attempt).digest()[:ID_BYTES]  # rule 2
    result = poll.client.mark_paper(poll.name, person.number, key=public_key, act_id=action_id)
    if result.outcome in _OUTCOMES_ABOUT_POLL:
        raise poll.again().refusal()
    if result.outcome not in _OUTCOMES_ABOUT_MEMBER:
        raise unexpected(result.outcome, result.refused_because)

    marked_at = None
    with suppress(QuorateError):  # the outcome stands, and the desk's job notes every mark too
        if result.outcome == ActionOutcome.DONE:
            note_marks(poll, [person.number])
        elif result.outcome == ActionOutcome.ALREADY_MARKED:
            marked_at = _time_of_mark(poll, person)
    return Marked(result.outcome, person, marked_at)


def _mark_in_set(poll: Poll, person: Person, attempt: bytes) -> Marked:
    """Apply rule 4. Nothing is marked if the count of any of the member's ballots is confirmed."""
    ballots = ballots_of(poll, [person])[person.login]
    if lacking := _lacking_parts(poll, person, [part.name for part, _ in ballots]):
        refusals = [(part.title, ActionOutcome.NOT_ENTITLED) for part in lacking]
        return Marked(ActionOutcome.NOT_ENTITLED, person, ballots=refusals)
    for part, _ in ballots:
        if not part.is_marking:
            raise LocalError(about_part(part.title, message_of(part.refusal())))
        _require_unconfirmed(part)
    answers = [mark(part, in_part, attempt=attempt) for part, in_part in ballots]
    if not answers:
        return Marked(ActionOutcome.NOT_ENTITLED, person)
    leading = min(answers, key=lambda answer: _OUTCOMES_ABOUT_MEMBER.index(answer.outcome))
    titles = [part.title for part, _ in ballots]
    outcomes = [answer.outcome for answer in answers]
    return Marked(leading.outcome, person, leading.at, list(zip(titles, outcomes, strict=True)))


def _lacking_parts(poll: Poll, person: Person, own_names: Collection[str]) -> list[Poll]:
    """Return the open parts that are for a member's present group, and do not have them."""
    try:
        group = poll.client.get_voter(person.login).group
    except NotFound:  # they have left the member list
        return []
    others = [part for part in poll.parts if part.name not in own_names]
    open_parts = [part for part in others if part.election.state == ElectionState.OPEN]
    return [part for part in open_parts if group in part.election.groups]


def _require_unconfirmed(poll: Poll) -> None:
    sql = "SELECT 1 FROM paper_counts WHERE subject = ? AND marks IS NOT NULL"
    if poll.is_awaited and poll.store.query(sql, (poll.subject,)):
        raise already_confirmed()


def _time_of_mark(poll: Poll, person: Person) -> datetime | None:
    for paper_mark in poll.client.list_paper_marks(poll.name):
        if paper_mark.number == person.number:
            return from_microseconds(paper_mark.at_us)
    return None


def exposed_weights(poll: Poll, marks: Iterable[PaperMark]) -> list[int]:
    """Return the weights whose papers, with these marks, would show the tellers whose they are."""
    ballots = [Ballot(mark.number, mark.weight, on_paper=True) for mark in marks]
    if not (poll.warns_of_exposure and ballots):
        return []
    return exposed_papers(anonymity_sets(ballots, poll.entitled))


def secrecy_warning(poll: Poll, people: Collection[Person]) -> Message | None:
    """Return a warning if these members' papers, marked or about to be, would not be secret."""
    if poll.parts:
        return _secrecy_warning_in_set(poll, people)
    new_marks = {
        person.number: PaperMark(number=person.number, weight=person.weight)
        for person in people
        if person.number
    }
    if not new_marks:
        return None
    weights = {mark.weight for mark in new_marks.values()}
    all_marks = new_marks | {mark.number: mark for mark in poll.marks}
    exposed = [weight for weight in exposed_weights(poll, all_marks.values()) if weight in weights]
    return papers_warning(exposed, unit_of(poll)) if exposed else None


def _secrecy_warning_in_set(poll: Poll, people: Collection[Person]) -> Message | None:
    """Return the first part's warning that there is. Few of a district may vote on paper."""
    for part, in_part in by_part(poll, people):
        if warning := secrecy_warning(part, in_part):
            return about_part(part.title, warning)
    return None


def by_part(poll: Poll, people: Iterable[Person]) -> list[tuple[Poll, list[Person]]]:
    """Return each of `Poll.counted_polls`, with those of these members who have a ballot in it."""
    members: dict[str, list[Person]] = {part.name: [] for part in poll.counted_polls}
    for ballots in ballots_of(poll, people).values():
        for part, person in ballots:
            members[part.name].append(person)
    return [(part, members[part.name]) for part in poll.counted_polls]


def unit_of(poll: Poll) -> str | None:
    """Return the unit in which a warning names weights, or None if the ballots have none."""
    has_weights = len(poll.sealed.classes) > 1 if poll.sealed else poll.uses_weights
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
    """Return the private key of a sealed mark. Raises LocalError if it is not this folder's.

    `secret` grows by one part whenever an officer is shut out. The mark may be from any part.
    """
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
    seed = derive(secret, poll.election.sealed, _KEY_TAG + u64(number))
    return Ed25519PrivateKey.from_private_bytes(seed)


def _entries(poll: Poll, numbers: Iterable[int]) -> list[Voter]:
    entries: list[Voter] = []
    for page in in_pages(sorted(set(numbers) - {0})):
        for counted in poll.counted_polls:
            entries += poll.client.list_entries(counted.election.electorate, numbers=page)
    return entries


def _named_entries(poll: Poll, logins: Iterable[str] | None) -> Collection[Voter]:
    """Return the entries of these members, or of all. In a set, that of their last ballot."""
    pages: Sequence[list[str] | None] = [None] if logins is None else list(in_pages(logins))
    entries = dict[str, Voter]()
    for counted in poll.counted_polls:
        election = counted.election
        for names in pages:
            for entry in poll.client.list_entries(election.electorate, names=names):
                if is_blocked_in(election, entry):
                    continue
                if earlier := entries.get(entry.name):  # a ballot by heads has the weight 1
                    entry.weight = max(entry.weight, earlier.weight)
                entries[entry.name] = entry
    return entries.values()


def _by_login(poll: Poll, login: str) -> list[Person]:
    return _people(poll, _named_entries(poll, [login]))


def proxy_holders(poll: Poll) -> dict[int, int]:
    """Return who holds each represented member's proxy, by the numbers of their entries."""
    if not poll.entitled:
        return {}
    return {proxy.member: proxy.holder for proxy in poll.entitled.proxies}


def represented_by(poll: Poll, people: Iterable[Person]) -> dict[int, list[Person]]:
    """Return the members for whom each of these holders votes, by the number of their entry."""
    holder_of = proxy_holders(poll)
    wanted = {person.member for person in people}
    members = [member for member, holder in holder_of.items() if holder in wanted]
    represented = dict[int, list[Person]]()
    for person in by_members(poll, members):
        represented.setdefault(holder_of[person.member], []).append(person)
    return represented


def _people(poll: Poll, entries: Iterable[Voter]) -> list[Person]:
    """Return the members of these entries, by name. Erased ones, without a salt, are left out."""
    unerased = [entry for entry in entries if entry.salt]
    entitled = poll.entitled
    ballot_of = {member: ballot for ballot, member in entitled.voters.items()} if entitled else {}
    holder_of = proxy_holders(poll)
    holders = _entries(poll, (holder_of.get(entry.number, 0) for entry in unerased))
    holder_names = {holder.number: holder.display_name or holder.name for holder in holders}
    letters = poll.codes.get_all([entry.name for entry in unerased])

    people: list[Person] = []
    for entry in unerased:
        listed = letters.get(entry.name)
        listed_name = listed.display_name if listed else ""
        ballot = entry.number
        weight = entry.weight or 1
        if entitled:
            ballot = ballot_of.get(entry.number, 0)
            weight = entitled.weight_of(ballot) or weight
        person = Person(
            login=entry.name,
            name=listed_name or entry.display_name or entry.name,
            member_number=listed.member_number if listed else "",
            email=listed.email if listed else "",
            member=entry.number,
            number=ballot,
            weight=weight if poll.uses_weights else 1,
            holder=holder_names.get(holder_of.get(entry.number, 0), ""),
        )
        people.append(person)
    return sorted(people, key=lambda person: (name_key(person.name), person.login))
