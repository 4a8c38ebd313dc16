"""The electorates of a set's parts, as one electorate in which each member has one code.

A member's entries have the same salt, and the parts have the same secret. So all of the member's
entries give the same code. A separate code for each part derives from that one, and each entry has
the keys of its part's code.

Rule 1. A new code reaches only the entries without a ballot. The member's code is the newest.
Rule 2. No entry can be removed. So a member who is admitted to their group's parts has their unused
        entries in other parts *blocked*: those get keys that nobody knows.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from secrets import token_bytes
from typing import NamedTuple

from quorate_client import ActionOutcome, ActionResult, Client, LocalError, PutRollBatchOutcome
from quorate_counting.definition import ELECTION_CODES
from quorate_counting.display import quoted
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates.announced import Electorate, OtherBallots, Replaced
from quorate_office.roll.electorates.secret import append_secret, derive_code, require_secret
from quorate_office.roll.electorates.writing import (
    Rules,
    candidate_for,
    no_more_latecomers,
    refusal,
)
from quorate_office.roll.roll_copy import PAGE_SIZE
from quorate_office.votes.lookup import look_up, look_up_or_none, read_details
from quorate_office.votes.steps import require_announced
from quorate_office.votes.vote import Vote, VoteKind
from quorate_proto.signing.electorate import OWN_KEYS
from quorate_proto.signing.roll import SALT_BYTES
from quorate_proto.v1.roll_pb2 import Voter


class Ballot(NamedTuple):
    """A member's entry in one part."""

    part: Electorate
    entry: Voter

    @property
    def is_blocked(self) -> bool:
        """Whether no code opens it (rule 2)."""
        return self.part.is_blocked(self.entry)


def find_electorate(client: Client, codes: CodeList, name: str) -> Electorate | None:
    """Like `electorate_of`, for a name. Returns None too if nothing has the name."""
    vote = look_up_or_none(client, name, meetings=True)
    return None if vote is None else electorate_of(client, codes, vote)


def electorate_of(client: Client, codes: CodeList, vote: Vote) -> Electorate | None:
    """Return the voters of the parts that stand. A meeting's vote has those of its meeting.

    Returns None if it has no electorate, or its ballots are deleted. Raises Refused until all parts
    are announced.
    """
    if vote.kind == VoteKind.MEETING:
        return Electorate.of_meeting(client, codes, vote.name)
    require_announced(vote)
    parts = list[Electorate]()
    for part in vote.standing:
        if electorate := Electorate.of_election(client, codes, read_details(client, vote, part)):
            parts.append(electorate)
    if not parts:
        return None
    if vote.election_set is None or vote.is_part:
        return parts[0]
    groups = sorted({group for part in parts for group in part.rules.groups})
    return SetElectorate(
        client=client,
        codes=codes,
        id=vote.election_set.terms.set_id,
        name=vote.name,
        rules=Rules(groups=groups, kind=ELECTION_CODES, is_sealed=vote.is_sealed),
        officers_see_voters=parts[0].officers_see_voters,
        part_electorates=tuple(parts),
    )


def whole_electorate(electorate: Electorate) -> Electorate:
    """Return the set's electorate for that of a part, and any other as it is."""
    if not electorate.rules.part_id:
        return electorate
    whole = look_up(electorate.client, electorate.name).with_siblings
    return electorate_of(electorate.client, electorate.codes, whole) or electorate


@dataclass(frozen=True, slots=True, kw_only=True)
class SetElectorate(Electorate):
    """A set's voters. Its `id` is the set's, which the cluster has no entries for."""

    part_electorates: tuple[Electorate, ...]

    @property
    def parts(self) -> Sequence[Electorate]:
        """The electorates that the cluster has."""
        return self.part_electorates

    # ------------------------------------------------------------------ reading

    def ballots(self, only: Iterable[str] | None = None) -> dict[str, list[Ballot]]:
        """Return each member's ballots in the set's order, by login id. None is blocked."""
        usable = dict[str, list[Ballot]]()
        for login, ballots in self._all_ballots(only).items():
            if own := [ballot for ballot in ballots if not ballot.is_blocked]:
                usable[login] = own
        return usable

    def _all_ballots(self, only: Iterable[str] | None) -> dict[str, list[Ballot]]:
        logins = None if only is None else set(only)
        by_login = defaultdict[str, list[Ballot]](list)
        for part in self.parts:
            for entry in part.entries(logins):
                by_login[entry.name].append(Ballot(part, entry))
        return dict(sorted(by_login.items()))

    def entries(self, only: Iterable[str] | None = None) -> Iterator[Voter]:
        """Yield one entry for each member: the first that has their newest code."""
        for ballots in self.ballots(only).values():
            yield _newest(ballots).entry

    def entries_with_erased(self) -> list[Voter]:
        """Raise LocalError, since a set has no record."""
        parts = ", ".join(quoted(part.name) for part in self.parts)
        raise LocalError(f"each part has its own record and voters; name one of these: {parts}")

    def letters(self, only: Iterable[str] | None = None) -> list[Letter]:
        """Return one letter for each member."""
        entries_by_part = defaultdict[bytes, list[Voter]](list)
        for ballots in self.ballots(only).values():
            part, entry = _newest(ballots)
            # A secret ballot that uses no weights has the weight 1 for everybody.
            entry.weight = max(ballot.entry.weight for ballot in ballots)
            entries_by_part[part.id].append(entry)
        letters = list[Letter]()
        for part in self.parts:
            letters += part.letters_of(entries_by_part[part.id])
        return sorted(letters, key=lambda letter: letter.name)

    def missing(self, only: Collection[Member] | None = None) -> list[Member]:
        """Return the members who lack a ballot of their group, of all or `only` some, by name."""
        directory = Directory(self.client, self.codes)
        logins = None if only is None else [member.login_id for member in only]
        members = dict[str, Member]()
        for part in self.parts:
            candidates = part.missing(only)
            if self.client.get_election(part.name).corrections.rekeyed:
                blocked = (entry.name for entry in part.entries(logins) if part.is_blocked(entry))
                candidates += filter(None, map(directory.get, blocked))
            for member in candidates:
                if part.rules.allows_group(member.group):
                    members[member.login_id] = member
        return sorted(
            members.values(), key=lambda member: (member.display_name.casefold(), member.login_id)
        )

    def voted(self, vote: str = "", only: Collection[str] | None = None) -> frozenset[str] | None:
        """Return the login ids of those who have cast all their ballots, if officers may know."""
        del vote  # only a meeting has votes
        left = self.ballots_left(only)
        return None if left is None else frozenset(login for login in left if not left[login])

    def ballots_left(self, only: Collection[str] | None = None) -> dict[str, list[str]] | None:
        """Return the names of the parts that each member has left, if they have cast any ballot.

        Returns None if officers may not know.
        """
        voted_by_part = dict[bytes, frozenset[str]]()
        for part in self.parts:
            voted = part.voted(only=only)
            if voted is None:
                return None
            voted_by_part[part.id] = voted
        have_begun = frozenset[str]().union(*voted_by_part.values())
        # Beyond a page of names, reading everybody takes fewer calls.
        ballots = self.ballots(have_begun if len(have_begun) <= PAGE_SIZE else None)
        return {
            login: [part.name for part, _ in ballots[login] if login not in voted_by_part[part.id]]
            for login in have_begun & ballots.keys()
        }

    def disputed(self, vote: str, entries: Iterable[Voter]) -> set[str]:
        """Return the login ids of those who disown their ballot in any part."""
        del vote, entries  # a member's entry is that of one part
        return {login for part in self.parts for login in part.disputed(part.name, part.entries())}

    def lacks_ballot(self, login: str) -> bool:
        """Return whether a member lacks any ballot of their group."""
        member = Directory(self.client, self.codes).get(login)
        return member is not None and bool(self.missing([member]))

    def other_ballots(self, login: str) -> OtherBallots:
        """Return what has become of a member's ballots in the parts of other groups."""
        group = self.client.get_voter(login).group
        others = OtherBallots(blocked=[], kept=[])
        for ballot in self._all_ballots([login]).get(login, ()):
            if not ballot.part.rules.allows_group(group):
                names = others.blocked if ballot.is_blocked else others.kept
                names.append(ballot.part.name)
        return others

    # ------------------------------------------------------------------ changing

    def check_admission(self, voter: Voter) -> None:
        """Raise LocalError unless each part for a voter's group has them, or can take them."""
        own_parts = self._parts_for(voter.group)
        if not own_parts:
            Electorate.check_admission(self, voter)  # names the groups
        for part in own_parts:
            if any(part.entries([voter.name])):
                continue
            part.check_admission(voter)
            corrections = self.client.get_election(part.name).corrections
            if corrections.added >= corrections.may_add:
                raise no_more_latecomers()

    def admit(self, logins: Iterable[str]) -> list[str]:
        """Give members all ballots of their group (rule 2), and return those who lacked any."""
        voters = [self.client.get_voter(login) for login in sorted(set(logins))]
        for voter in voters:
            self.check_admission(voter)
        return [voter.name for voter in voters if self._admit(voter)]

    def _admit(self, voter: Voter) -> bool:
        ballots = self._all_ballots([voter.name]).get(voter.name, [])
        own_parts = self._parts_for(voter.group)
        new_parts = [part for part in own_parts if all(part != ballot.part for ballot in ballots)]
        usable = [ballot for ballot in ballots if not ballot.is_blocked]
        blocked = [ballot for ballot in ballots if ballot.is_blocked and ballot.part in own_parts]

        candidate = candidate_for(self.client, self.codes, voter)
        salt = ballots[0].entry.salt if ballots else token_bytes(SALT_BYTES)
        candidate = candidate._replace(salt=salt)
        if usable:  # the invitation that they have opens the new ballots too
            part, entry = _newest(usable)
            [letter] = part.letters_of([entry])
            if entry.group != OWN_KEYS:
                candidate = candidate._replace(election_code=letter.code, has_own_keys=False)
        for part in new_parts:
            result = part.add([candidate])
            if result.outcome != PutRollBatchOutcome.DONE and not any(part.entries([voter.name])):
                raise refusal(result)

        for ballot in usable:
            if ballot.part not in own_parts:
                ballot.part.block(ballot.entry)
        if blocked:  # their former keys are spent, so it takes a new code
            current = self._all_ballots([voter.name])[voter.name]
            self._give_new_code([ballot for ballot in current if ballot.part in own_parts])
        return bool(new_parts or blocked)

    def _parts_for(self, group: str) -> list[Electorate]:
        return [part for part in self.parts if part.rules.allows_group(group)]

    def replace_unused_codes(self) -> list[str]:
        """Give those who have a ballot left a code from a new secret. Returns who got one."""
        require_secret(self.codes, self.parts[0].id, self.name)
        append_secret(self.codes, *(part.id for part in self.parts))
        have_voted: Collection[str] = self.voted() or ()
        return [
            login
            for login, ballots in self.ballots().items()
            if login not in have_voted and self._give_new_code(ballots)
        ]

    def _give_new_code(self, ballots: Sequence[Ballot]) -> bool:
        """Give one member's ballots a code that none has had. Return whether any took it."""
        with_code = [ballot for ballot in ballots if ballot.entry.group != OWN_KEYS]
        if not with_code or not with_code[0].entry.salt:  # an erased entry has no salt
            return False
        secret = require_secret(self.codes, with_code[0].part.id, self.name)
        version = max(part.code_version(entry) for part, entry in with_code) + 1
        code = derive_code(secret, with_code[0].entry.salt, version)
        outcomes = [part.give_code(entry, code) for part, entry in with_code]
        return Replaced.REPLACED in outcomes

    def dispute(self, login: str, vote: str = "") -> ActionResult:
        """Record that a member disowns every ballot that stands in their name."""
        del vote  # only a meeting has votes
        self.entry(login)  # raises NotFound
        results = [part.dispute(login) for part, _ in self.ballots([login])[login]]
        for result in results:
            if result.outcome in {ActionOutcome.DONE, ActionOutcome.ALREADY_DISPUTED}:
                return result
        return results[0]


def _newest(ballots: Sequence[Ballot]) -> Ballot:
    """Return the first of a member's ballots that has their newest code (rule 1)."""
    if len({ballot.entry.code_check for ballot in ballots}) == 1:
        return ballots[0]
    return max(ballots, key=lambda ballot: ballot.part.code_version(ballot.entry))
