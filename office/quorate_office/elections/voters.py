"""The voters of one announced election, as its officers see them.

An election's electorate is its own list of voters, fixed when it was announced. The member list
can change afterwards. This module joins the two, so it also finds the members whom the electorate
lacks, and the voters who have left the member list.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Literal, NamedTuple

from quorate_client import Client
from quorate_office.elections.corrections import require_electorate
from quorate_office.letters.recipients import Only
from quorate_office.mail.marks import find_with_mark
from quorate_office.mail.participation import marked_for_paper
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.electorates.sets import electorate_of
from quorate_office.votes.vote import Vote
from quorate_proto.signing.electorate import OWN_KEYS
from quorate_proto.v1.roll_pb2 import Voter

MAX_UNASKED_MEMBERS = 2000
"""The most members whom a page reads only because it was opened. They take about 0.1 s."""
_ABRIDGED_LENGTH = 50


@dataclass(frozen=True, slots=True)
class Person:
    """A voter of an election, or a member of its groups who is missing from its electorate.

    Attributes:
        is_member: whether they are on the member list now.
        entry: their entry in the electorate. None if they are missing from it.
        has_voted: None if officers may not see that. A mark for a paper ballot counts as a vote.
        is_halfway: whether they have cast some of their ballots in a set, and not all.
    """

    login_id: str
    display_name: str
    email: str
    is_member: bool
    entry: Voter | None = None
    has_voted: bool | None = None
    on_paper: bool = False
    is_halfway: bool = False

    @property
    def has_own_keys(self) -> bool:
        """Whether they vote with keys of their own, and so without a code."""
        return self.entry is not None and self.entry.group == OWN_KEYS

    @property
    def status(self) -> Literal["missing", "voted", "waiting", ""]:
        """The tab of the voter list that shows them. Empty if officers may not see who voted."""
        if self.entry is None:
            return "missing"
        if self.has_voted is None:
            return ""
        return "voted" if self.has_voted else "waiting"


class Matches(NamedTuple):
    """The result of a search. If it `is_abridged`, it has only the first of very many people."""

    people: list[Person]
    is_abridged: bool


def search_people(
    client: Client, codes: CodeList, vote: Vote, text: str = "", *, may_abridge: bool = False
) -> Matches:
    """Return the voters and the missing members who match `text`, or all of them."""
    electorate = require_electorate(client, codes, vote)
    directory = Directory(client, codes)
    # Anybody can be added to named voters, but only a search offers that.
    own_groups = () if electorate.rules.is_named else electorate.rules.groups
    groups = None if text else own_groups

    members, total = directory.search(text, groups=groups, limit=_ABRIDGED_LENGTH)
    is_abridged = may_abridge and total > MAX_UNASKED_MEMBERS
    if total > len(members) and not is_abridged:
        members = directory.search(text, groups=groups).members
    people = _current_members(members)
    if not is_abridged:
        people |= _former_members(directory, text)
    logins = list(people) if text or is_abridged else None
    return Matches(_join_electorate(vote, electorate, people, members, logins), is_abridged)


def find_person(client: Client, codes: CodeList, vote: Vote, login: str) -> Person | None:
    """Return the voter or the missing member who has this login id."""
    electorate = require_electorate(client, codes, vote)
    directory = Directory(client, codes)
    member = directory.get(login)
    members = [member] if member else []
    people = _current_members(members)
    former_members = _former_members(directory, "")
    if login in former_members:
        people[login] = former_members[login]
    matches = _join_electorate(vote, electorate, people, members, [login])
    return matches[0] if matches else None


def missing_members(client: Client, codes: CodeList, vote: Vote) -> list[Member]:
    """Return the members of an election's groups who are not in its electorate, by name."""
    electorate = electorate_of(client, codes, vote)
    if electorate is None:
        return []
    directory = Directory(client, codes)

    def members_of(logins: Iterable[str]) -> list[Member]:
        return [member for member in map(directory.get, logins) if member is not None]

    def find(only: Only) -> list[str]:
        missing = electorate.missing(None if only is None else members_of(only))
        return [member.login_id for member in missing]

    # Nobody is missing once voting has ended, and a restore can lose a latecomer's entry.
    restored_us = vote.leading.restore.restore_time.ToMicroseconds()
    scope = f"{electorate.id.hex()} {vote.ends.isoformat()} {restored_us} {directory.list}"
    members = members_of(find_with_mark(directory.store, (vote.name, "missing"), scope, find))
    return sorted(members, key=lambda member: (member.display_name.casefold(), member.login_id))


def _current_members(members: Sequence[Member]) -> dict[str, Person]:
    return {
        member.login_id: Person(member.login_id, member.display_name, member.email, is_member=True)
        for member in members
    }


def _former_members(directory: Directory, text: str) -> dict[str, Person]:
    return {
        letter.name: Person(letter.name, letter.display_name, letter.email, is_member=False)
        for letter in directory.former(text)
    }


def _join_electorate(
    vote: Vote,
    electorate: Electorate,
    people: dict[str, Person],
    members: Sequence[Member],
    logins: list[str] | None,
) -> list[Person]:
    """Add the entries of `logins` (None: all), and drop those who neither vote nor should."""
    entries = {entry.name: entry for entry in electorate.entries(logins) if entry.salt}
    people = dict(people)
    directory = Directory(electorate.client, electorate.codes)
    for login in sorted(entries.keys() - people.keys()):  # such as those who have changed groups
        if member := directory.get(login):
            people |= _current_members([member])
        else:
            display_name = entries[login].display_name or login
            people[login] = Person(login, display_name, email="", is_member=False)

    rules = electorate.rules
    in_groups = {member.login_id for member in members if rules.allows_group(member.group)}
    voted_online = electorate.voted(only=logins)
    ballots_left = electorate.ballots_left(logins) or {}
    marked = (
        frozenset[str]() if vote.meeting else marked_for_paper(electorate.client, vote.standing)
    )
    # A member of a set can have some ballots, and lack those of their present group.
    is_set = len(electorate.parts) > 1
    missing = electorate.missing(None if logins is None else members) if is_set else []
    lacks_ballot = {member.login_id for member in missing}

    joined = list[Person]()
    for login, person in people.items():
        entry = None if login in lacks_ballot else entries.get(login)
        if entry is None and login not in in_groups:
            continue
        on_paper = entry is not None and login in marked
        has_voted = None
        if voted_online is not None:
            has_voted = login in voted_online or on_paper
        is_halfway = bool(ballots_left.get(login))
        joined.append(
            replace(
                person, entry=entry, has_voted=has_voted, on_paper=on_paper, is_halfway=is_halfway
            )
        )
    return joined
