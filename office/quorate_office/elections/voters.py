"""The voters of one announced election, as its officers see them.

An election's electorate is its own list of voters, fixed when it was announced. The member list
can change afterwards. This module joins the two, so it also finds the members whom the electorate
lacks, and the voters who have left the member list.
"""

from collections.abc import Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass

from quorate_client import Client
from quorate_common.recent import Recent
from quorate_office.elections.corrections import require_electorate
from quorate_office.letters.recipients import Only
from quorate_office.mail.marks import find_with_mark
from quorate_office.mail.participation import marked_for_paper
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member, members_version
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.electorates.sets import electorate_of
from quorate_office.votes.vote import Vote
from quorate_proto.signing.electorate import OWN_KEYS
from quorate_proto.v1.roll_pb2 import Voter

MAX_UNASKED_MEMBERS = 2000
"""The most members whom a page reads only because it was opened. They take about 0.1 s."""
_ABRIDGED_LENGTH = 50
_whole_lists = Recent[Mapping[str, bool]](2)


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


@dataclass(frozen=True, slots=True)
class Matches:
    """The result of a search, as login ids in the order of the list. See `describe_people`.

    Attributes:
        has_entry: for each login id, whether the electorate has it.
        voted: those who have voted, also on paper. None if officers may not see that.
        is_abridged: whether it has only the first of very many people.
    """

    has_entry: Mapping[str, bool]
    voted: frozenset[str] | None
    is_abridged: bool

    def by_status(self) -> dict[str, list[str]]:
        """Return those who have "voted", those still "waiting", and those who are "missing"."""
        missing = [login for login, has_entry in self.has_entry.items() if not has_entry]
        if self.voted is None:
            return {"voted": [], "waiting": [], "missing": missing}
        entered = [login for login, has_entry in self.has_entry.items() if has_entry]
        return {
            "voted": [login for login in entered if login in self.voted],
            "waiting": [login for login in entered if login not in self.voted],
            "missing": missing,
        }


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
    is_everybody = not text and not is_abridged

    def find() -> Mapping[str, bool]:
        found = members
        # What is kept must be read after its version, so `members` will not do for that.
        if is_everybody or (total > len(members) and not is_abridged):
            found = directory.search(text, groups=groups).members
        former = [] if is_abridged else [letter.name for letter in directory.former(text)]
        entries = _find_entries(electorate, found, former, is_everybody=is_everybody)
        return {login: entry is not None for login, entry in entries.items()}

    if is_everybody:  # each page and each tab of the list asks again
        has_entry = _whole_lists.get(_version(vote, electorate, directory), find)
    else:
        has_entry = find()
    voted = electorate.voted(only=None if is_everybody else list(has_entry))
    if voted is not None:
        voted |= _on_paper(client, vote)
    return Matches(has_entry, voted, is_abridged)


def describe_people(
    client: Client, codes: CodeList, vote: Vote, logins: Sequence[str]
) -> list[Person]:
    """Return the voters and the missing members among these login ids, in the same order."""
    electorate = require_electorate(client, codes, vote)
    directory = Directory(client, codes)
    members = {login: member for login in logins if (member := directory.get(login))}
    others = [login for login in logins if login not in members]
    entries = _find_entries(electorate, list(members.values()), others, is_everybody=False)
    details: dict[str, Letter | Member] = {**codes.get_all(others), **members}
    voted_online = electorate.voted(only=logins)
    ballots_left = electorate.ballots_left(logins) or {}
    marked = _on_paper(client, vote)

    def describe(login: str) -> Person:
        entry = entries[login]
        listed = details.get(login)
        entered_name = entry.display_name if entry else ""
        on_paper = entry is not None and login in marked
        return Person(
            login_id=login,
            display_name=listed.display_name if listed else entered_name or login,
            email=listed.email if listed else "",
            is_member=login in members,
            entry=entry,
            has_voted=None if voted_online is None else login in voted_online or on_paper,
            on_paper=on_paper,
            is_halfway=bool(ballots_left.get(login)),
        )

    return [describe(login) for login in logins if login in entries]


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


def _find_entries(
    electorate: Electorate, members: Sequence[Member], others: Sequence[str], *, is_everybody: bool
) -> dict[str, Voter | None]:
    """Return these people's entries by login id, without those who neither vote nor should.

    With `is_everybody`, all further entries follow, such as of members who have changed groups.
    """
    logins = [*(member.login_id for member in members), *others]
    listed = electorate.entries(None if is_everybody else logins)
    entries = {entry.name: entry for entry in listed if entry.salt}
    logins += sorted(entries.keys() - set(logins))

    # A member of a set can have some ballots, and lack those of their present group.
    if len(electorate.parts) > 1:
        for member in electorate.missing(None if is_everybody else members):
            entries.pop(member.login_id, None)
    rules = electorate.rules
    in_groups = {member.login_id for member in members if rules.allows_group(member.group)}
    return {login: entries.get(login) for login in logins if login in entries or login in in_groups}


def _on_paper(client: Client, vote: Vote) -> frozenset[str]:
    return frozenset() if vote.meeting else marked_for_paper(client, vote.standing)


def _version(vote: Vote, electorate: Electorate, directory: Directory) -> Hashable:
    """Return a value that changes with the electorate, the member list, or a part's state."""
    heads = [directory.client.get_roll_head(electorate=part.id) for part in electorate.parts]
    return (
        vote.name,
        tuple(part.state for part in vote.parts),
        tuple((head.root, head.checksum) for head in heads),
        directory.list,
        members_version(directory.store),
    )
