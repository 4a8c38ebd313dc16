"""Decides which lines of a member list are people who already have a login id.

A line that is wrongly taken for a new person gives somebody a second ballot. A line that is matched
with the wrong person sends a code to the wrong address. So:

Rule 1. A changed name matches by roll number, by member number and address, or by member number or
        a chosen column's account if it is similar. Less is not enough: clubs reuse numbers, user
        names change hands, and families share addresses.
Rule 2. A value matches only if one line and one person have it, among those still unmatched.
Rule 3. A line that agrees with somebody only in part is a doubt, which the officer can answer.
        Unanswered, the name decides, with a warning. Between namesakes it is an error.
Rule 4. A removed voter who returns gets their former login id, and so no second ballot.
Rule 5. While either of the two could vote, a doubt needs the officer's answer. So does a new line
        that has somebody's number or account, or their name or a variant of it.
Rule 6. In a whole list, any new name may be any missing person, however they are spelt. Only member
        numbers tell them apart. That needs an answer too.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from functools import cached_property, partial
from itertools import count, islice
from typing import NamedTuple

from quorate_common import sample_members
from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_office.roll.credentials import Letter
from quorate_office.roll.csv_import import Entry, member_number_key, without_leading_zeros
from quorate_office.roll.findings import Finding, note
from quorate_office.roll.similarity import (
    are_similar,
    first_name,
    is_variant,
    look_alike,
    typo_variants,
    variant_keys,
)
from quorate_proto.signing.confusables import MAX_NAME_BYTES, name_key, tidy, visual_form
from quorate_proto.signing.folding import fold
from quorate_proto.v1.roll_pb2 import Voter

MAX_CANDIDATES = 5
"""Of the people who share one value with a doubtful line."""
MAX_COMPARED = 20
"""Of the new lines that share one of the `variant_keys` with a person."""


class Person(NamedTuple):
    """Somebody with a login id. `voter` is None if they are only in the code list."""

    login_id: str
    display_name: str
    email: str
    member_number: str
    voter: Voter | None
    is_listed: bool = False
    """Whether the code list has them."""
    has_code: bool = False
    group: str = ""
    """The present one, or the last of a removed voter."""


class HalfMatch(NamedTuple):
    """A line that may be `person`. It is taken for them if `is_assumed`, and is new otherwise."""

    entry: Entry
    person: Person
    is_assumed: bool = False


class Doubt(NamedTuple):
    """A line that may be one of `candidates`. `assumed` is the one that its name points to."""

    entry: Entry
    candidates: Sequence[Person]
    assumed: Person | None

    @property
    def finding(self) -> Finding:
        """What becomes of the line if nobody answers."""
        name = self.entry.name
        line = self.entry.line
        first = self.candidates[0]
        if self.assumed:
            return assumed_same(self.entry, self.assumed)
        if first.voter and name_key(first.display_name) == name_key(name):
            message = Message(
                f"{quoted(name)} may or may not be the voter {quoted(first.login_id)}: their "
                "names, member numbers and addresses agree only in part; if they are one "
                "person, make them agree with `quorate roll edit`; if not, add this one with "
                "`quorate roll add --namesake`",
                code="match-unclear",
                name=name,
                other=first.login_id,
            )
            return Finding(line, message)
        others = ", ".join(quoted(each.display_name) for each in self.candidates)
        return note(
            line,
            f"{quoted(name)} agrees in part with {others}, and is taken for "
            "another person, with a code and a ballot of their own; if only the name has changed, "
            "keep the earlier voter instead, and correct the name with `quorate roll edit`",
        )


def assumed_same(entry: Entry, person: Person) -> Finding:
    """Warn that a line is matched although a name, a number or an address speaks against it."""
    message = Message(
        f"{quoted(entry.display_name)} is taken for the voter {quoted(person.display_name)}, and "
        "keeps that code, although their details agree only in part; if they are two people, "
        "add the new one with `quorate roll add --namesake`",
        code="match-assumed",
        name=entry.display_name,
        other=person.display_name,
    )
    return note(entry.line, message)


def person_of(voter: Voter, letter: Letter | None) -> Person:
    """Combine a voter's entries on the roll and in the code list."""
    if letter is None:
        name = voter.display_name or voter.name
        return Person(voter.name, name, "", "", voter, group=voter.group)
    return _listed(letter, letter.shown_as or voter.display_name or letter.name, voter)


def _listed(letter: Letter, name: str, voter: Voter | None) -> Person:
    details = letter.name, name, letter.email, letter.member_number, voter
    group = (voter or letter).group
    return Person(*details, is_listed=True, has_code=bool(letter.code), group=group)


def known_people(roll: Iterable[Voter], letters: Iterable[Letter]) -> list[Person]:
    """Return the voters, and then those who were removed or whose import was interrupted."""
    people = {(each := person_of(voter, None)).login_id: each for voter in roll}
    for letter in letters:
        voter = people[letter.name].voter if letter.name in people else None
        people[letter.name] = (
            person_of(voter, letter) if voter else _listed(letter, letter.display_name, None)
        )
    return list(people.values())


def find_renamed(new: Sequence[Entry], others: Sequence[Voter]) -> Iterator[Finding]:
    """Yield notes for new voters who may be on the roll under another name.

    Args:
        new: voters in the file who are not on the roll.
        others: voters on the roll who are not in the file.
    """
    written = {each: e for e in new if others for each in typo_variants(e.display_name)}
    reported = set[int]()
    for voter in others if written else ():
        former = voter.display_name or voter.name
        close = (written[each] for each in typo_variants(former) if each in written)
        entry = min(close, key=lambda each: each.line, default=None)  # a set has no order
        if entry is not None and entry.line not in reported:
            reported.add(entry.line)
            message = Message(
                f"{quoted(entry.display_name)} is new, and {quoted(former)} is on the roll "
                "but not in the list; if they are one person, first correct the name "
                "with `quorate roll edit`, or that person gets two ballots",
                code="maybe-renamed",
                name=entry.display_name,
                other=former,
            )
            yield note(entry.line, message)


def whole_groups(listed: Counter[str], absent: Counter[str], new: Counter[str]) -> set[str]:
    """Return the groups of which a file is the whole list, given its numbers of people by group.

    A file that names no voter has only latecomers. A group without a line has a list of its own,
    unless all its voters may be among the new names.
    """

    def is_whole(known: int, missing: int, added: int) -> bool:
        return known > 0 and (known >= missing or 2 * (known + added) > known + missing)

    has_all = is_whole(listed.total(), absent.total(), new.total())
    return {
        group
        for group in {*listed, *absent, *new}
        if is_whole(listed[group], absent[group], new[group])
        or (has_all and (listed[group] or new[group] or absent[group] <= new.total()))
    }


def interchangeable(
    new: Sequence[Entry], missing: Sequence[Person], voting: AbstractSet[str] | None = None
) -> tuple[list[Entry], list[Person]]:
    """Return the new and the missing people who may be each other (rule 6).

    With `voting`, one of the two must be in such a group.
    """

    def kind(each: Entry | Person) -> tuple[bool, bool]:
        return bool(each.member_number), voting is None or each.group in voting

    def fits(each: Entry | Person, others: set[tuple[bool, bool]]) -> bool:
        has_number, can_vote = kind(each)
        return any((can_vote or votes) and not (has_number and number) for number, votes in others)

    come = set(map(kind, new))
    gone = set(map(kind, missing))
    return [it for it in new if fits(it, gone)], [it for it in missing if fits(it, come)]


def _variants(
    entries: Iterable[Entry], people: Iterable[Person], gone: AbstractSet[str]
) -> Iterator[HalfMatch]:
    """Yield the lines that have a variant of a person's name. `gone` has login ids."""
    named = defaultdict[str, list[Entry]](list)
    are_numbered = True
    for entry in entries:
        are_numbered &= bool(entry.member_number)
        for key in variant_keys(entry.display_name, is_query=False):
            named[key].append(entry)
    for person in people if named else ():
        if are_numbered and person.member_number:
            continue
        names = {person.display_name, person.login_id}
        keys = (key for name in names for key in variant_keys(name, is_query=True) if key in named)
        for entry in {it.line: it for key in keys for it in named[key][:MAX_COMPARED]}.values():
            if _has_variant(entry, person, is_gone=person.login_id in gone):
                yield HalfMatch(entry, person)


def _has_variant(entry: Entry, person: Person, *, is_gone: bool) -> bool:
    """Member numbers tell any two people apart, and addresses those with different spellings."""
    if entry.member_number and person.member_number:
        return False
    typos = not (entry.email and leaves_address(person.email, entry.email))
    is_alike = look_alike if is_gone and typos else partial(is_variant, typos=typos)
    names = {person.display_name, person.login_id}
    return any(is_alike(entry.display_name, name) for name in names)


def leaves_address(former: str, new: str) -> bool:
    """Return whether a change of address leaves earlier mail, with its code, in another mailbox."""
    return former.lower() not in ("", new.lower())


def with_login_ids(
    entries: Sequence[Entry], found: Mapping[int, Person], people: Sequence[Person]
) -> Iterator[Entry]:
    """Yield the entries with their login ids. `found` has the known people by index."""
    # A name on the unsigned roll is not avoided: `_conflict` reports it.
    unsigned = {each.login_id for each in people if each.voter and not each.voter.number}
    unsigned.difference_update(person.login_id for person in found.values())
    ids = LoginIds(
        each.login_id
        for each in (people if len(found) < len(entries) else ())
        if each.login_id not in unsigned
    )
    for at, entry in enumerate(entries):
        if (person := found.get(at)) is None:
            yield entry.with_login_id(entry.name and ids.make(entry.name))
            continue
        # An export has login ids, and an older list may have nothing else. Neither undoes a
        # correction.
        is_bare = entry.number or not (entry.member_number or entry.email)
        keeps = entry.name == tidy(person.display_name) or (
            is_bare and entry.name == tidy(person.login_id)
        )
        name = person.display_name if keeps else entry.name
        lost_zeros = entry.member_number == without_leading_zeros(person.member_number)
        number = person.member_number if lost_zeros else entry.member_number
        if (name, number) != (entry.name, entry.member_number):
            entry = entry._replace(name=name, member_number=number)  # noqa: PLW2901
        yield entry.with_login_id(person.login_id)


def is_listed_as(entry: Entry, person: Person) -> bool:
    """Return whether nothing tells somebody who is added by hand from a person."""
    mine = _Traits(entry)
    theirs = _Traits(person)
    has_details = mine.number == theirs.number and bool(mine.number or mine.email == theirs.email)
    return has_details and mine.loose_name == theirs.loose_name


def is_in_doubt(entry: Entry, person: Person, voting: Callable[[], AbstractSet[str]]) -> bool:
    """Return whether somebody who is added by hand may be a person whom they have not matched.

    `voting` gives the groups that have something to vote on (rule 5).
    """
    mine = _Traits(entry)
    theirs = _Traits(person)
    has_number = bool(mine.number) and mine.number == theirs.number
    has_email = bool(mine.email) and mine.email == theirs.email
    is_close = has_email and typo_variants(entry.name) & typo_variants(person.display_name)
    agrees = bool(fold(mine.loose_name) == fold(theirs.loose_name) or has_number or is_close)
    if person.voter and agrees:
        return True
    is_relative = person.voter and not (mine.first_name and mine.first_name == theirs.first_name)
    has_name = _has_variant(entry, person, is_gone=not person.voter)
    is_half_match = agrees or has_name or (has_email and not is_relative)
    return is_half_match and not voting().isdisjoint((entry.group, person.group))


class LoginIds:
    """Makes login ids for new voters: the name, with a serial number if it is taken."""

    def __init__(self, taken: Iterable[str]) -> None:
        self._taken = set(map(visual_form, taken))
        self._serials = defaultdict[str, Iterator[int]](lambda: count(2))

    def make(self, name: str) -> str:
        """Return an unused login id, and mark it as taken."""
        login_id = name
        while visual_form(login_id) in self._taken:
            suffix = f" ({next(self._serials[name])})"
            stem = name.encode()[: MAX_NAME_BYTES - len(suffix)].decode(errors="ignore")
            login_id = stem.rstrip() + suffix
        self._taken.add(visual_form(login_id))
        return login_id


class _Traits:
    """The comparable values of a line or a person. An empty one was not given.

    They are computed when needed: a long list would not fit in memory with all of them.
    """

    __slots__ = ("_loose_name", "_of", "account")

    def __init__(self, of: Entry | Person, account: str = "") -> None:
        self._of = of
        self._loose_name = ""
        self.account = account

    @property
    def roll_number(self) -> int:
        if isinstance(self._of, Entry):
            return self._of.number
        return self._of.voter.number if self._of.voter else 0

    @property
    def number(self) -> str:
        return member_number_key(self._of.member_number)

    @property
    def email(self) -> str:
        return self._of.email.lower()

    @property
    def name(self) -> str:
        return tidy(self._written)

    @property
    def loose_name(self) -> str:
        self._loose_name = self._loose_name or name_key(self._written)
        return self._loose_name

    @property
    def first_name(self) -> str:
        return first_name(self._written)

    @property
    def login_id(self) -> str:
        return tidy(self._of.name if isinstance(self._of, Entry) else self._of.login_id)

    @property
    def _written(self) -> str:
        return self._of.name if isinstance(self._of, Entry) else self._of.display_name


_Check = Callable[[int, int], bool]
_Indexed = Iterable[tuple[int, _Traits]]


class Matcher:
    """Matches a list's lines with people. Lines and people are identified by their index.

    `answers` settles doubts: by line number, a candidate's login id, or "" for another person.
    `accounts` has the comparable accounts, of lines by line number and of people by login id.
    If their column is a guess, they only raise doubts and tell namesakes apart.
    """

    def __init__(
        self,
        entries: Sequence[Entry],
        people: Sequence[Person],
        answers: Mapping[int, str] | None = None,
        accounts: Mapping[int | str, str] | None = None,
        *,
        are_accounts_guessed: bool = False,
    ) -> None:
        self._entries = entries
        self._people = people
        accounts = accounts or {}
        self._accounts, self._answered = accounts, set[int]()
        lines = ((at, _Traits(e)) for at, e in enumerate(entries) if people and e.name)
        self.found: dict[int, Person] = {}
        """The person of each line that has one."""
        if not any(each.number for each in entries):  # most of a long list needs no more than this
            pairs = self._pairs(lines, enumerate(map(_Traits, people)), ("number", "name"))
            self.found = {line: people[at] for line, at in pairs}
        taken = {each.login_id for each in self.found.values()}
        self._left = {
            at: _Traits(p, accounts.get(p.login_id, ""))
            for at, p in enumerate(people)
            if p.login_id not in taken
        }
        unmatched = (each for each in enumerate(entries) if each[0] not in self.found)
        self._lines = {
            at: _Traits(entry, accounts.get(entry.line, ""))
            for at, entry in unmatched
            if people and entry.name
        }
        self.unanswered: dict[int, Doubt] = {}
        self._match(are_accounts_guessed=are_accounts_guessed)
        self._settle(answers or {})

    @cached_property
    def _on_roll(self) -> set[str]:
        return {person.login_id for person in self._people if person.voter}

    def _match(self, *, are_accounts_guessed: bool) -> None:
        self._pair(("roll_number",), self._has_no_other_login_id)
        self._pair(("number", "name"))
        self._pair(("email", "name"))
        self._pair(("number", "loose_name"))
        self._pair(("email", "loose_name"), self._numbers_agree)
        self._pair(("account", "loose_name"), self._numbers_agree)
        self._pair(("number", "email"), self._unless_names_disagree())
        names_allow = self._unless_names_disagree()
        self._pair(("number",), lambda *at: names_allow(*at) and self._has_similar_name(*at))
        if not are_accounts_guessed:
            self._pair(("account",), lambda *at: names_allow(*at) and self._is_respelled(*at))
        names_allow = self._unless_line_is_another()
        for field in ("name", "login_id", "name", "loose_name"):
            self._pair((field,), self._by_name(field, names_allow))
        self._pair_aliases()

    def _pair_aliases(self) -> None:
        """Match those who are still named as an earlier release read their line."""
        named = {each.name: at for at, each in self._left.items() if each.name == each.login_id}
        uses = Counter(alias for entry in self._entries for alias in entry.aliases)
        for line in list(self._lines):
            for alias in self._entries[line].aliases:
                if uses[alias] == 1 and alias in named and self._numbers_agree(line, named[alias]):
                    self._join(line, named.pop(alias))
                    break

    def _join(self, line: int, at: int) -> None:
        self.found[line] = self._people[at]
        del self._lines[line], self._left[at]

    def _pair(self, fields: Sequence[str], allows: _Check | None = None) -> None:
        """Match those who alone share these values (rule 2)."""
        if self._lines and self._left:
            for line, at in self._pairs(self._lines.items(), self._left.items(), fields):
                if allows is None or allows(line, at):
                    self._join(line, at)

    def _pairs(
        self, lines: _Indexed, people: _Indexed, fields: Sequence[str]
    ) -> Iterator[tuple[int, int]]:
        """Yield lines with the one voter who shares their values, or else the one former voter."""
        line_of = _owners(_keys(lines, fields))
        voters = dict[int, int | None]()
        others = dict[int, int | None]()
        for key, at in _keys(people, fields) if line_of else ():
            if (line := line_of.get(key)) is not None:
                owners = voters if self._people[at].voter else others
                owners[line] = None if line in owners else at
        del line_of
        for line in sorted(voters | others if others else voters):
            if (only := voters.get(line, others.get(line))) is not None:
                yield line, only

    def _has_no_other_login_id(self, line: int, at: int) -> bool:
        name = self._entries[line].name
        return name not in self._on_roll or name in self._people[at][:2]

    def _numbers_agree(self, line: int, at: int) -> bool:
        one = self._lines[line].number
        other = self._left[at].number
        return not one or not other or one == other

    def _has_similar_name(self, line: int, at: int) -> bool:
        return are_similar(self._entries[line].name, self._people[at].display_name)

    def _is_respelled(self, line: int, at: int) -> bool:
        return self._numbers_agree(line, at) and self._has_similar_name(line, at)

    def _unless_names_disagree(self) -> _Check:
        """Refuse a pair if the line has another voter's name, or another line has the person's."""
        listed = {each.loose_name for each in self._lines.values()}
        voters = {each.loose_name for at, each in self._left.items() if self._people[at].voter}

        def allows(line: int, at: int) -> bool:
            new = self._lines[line].loose_name
            former = self._left[at].loose_name
            return new == former or (new not in voters and former not in listed)

        return allows

    def _unless_line_is_another(self) -> _Check:
        """Refuse a pair if the line has the number or address of a voter whom no line names."""
        listed = {each.loose_name for each in self._lines.values()}
        unnamed = {
            value
            for at, each in self._left.items()
            if self._people[at].voter and each.loose_name not in listed
            for value in (each.number, each.email)
            if value
        }

        def allows(line: int, at: int) -> bool:
            mine = self._lines[line]
            theirs = self._left[at]
            return unnamed.isdisjoint({mine.number, mine.email} - {theirs.number, theirs.email})

        return allows

    def _by_name(self, field: str, allows: _Check) -> _Check:
        shared = {name for (name,), all_ in _index(self._left, ("name",)).items() if all_[1:]}

        def check(line: int, at: int) -> bool:
            voter = self._people[at].voter
            if field == "loose_name" and voter and not voter.number:
                return False  # a voter on the unsigned roll has no display name
            if field == "login_id" and self._lines[line].name in shared:
                return False
            return self._numbers_agree(line, at) and allows(line, at)

        return check

    def doubts(self) -> Iterator[tuple[int, Finding]]:
        """Yield the lines with unanswered doubts, each with its warning or error (rule 3)."""
        for line, doubt in self.unanswered.items():
            yield line, doubt.finding

    def half_matches(
        self, identified: Sequence[Entry], voting: AbstractSet[str]
    ) -> list[HalfMatch]:
        """Return the lines that need an answer (rule 5), each with one person who it may be.

        Args:
            identified: the entries with their login ids and groups.
            voting: the groups that have something to vote on.
        """
        found = [
            HalfMatch(identified[line], each, doubt.assumed is not None)
            for line, doubt in self.unanswered.items()
            for each in ([doubt.assumed] if doubt.assumed else doubt.candidates)
        ]
        settled = self.found.keys() | self._answered
        new = {line: identified[line] for line in self._lines if line not in settled}
        found += (HalfMatch(new[line], each) for line, each in self._beside_listed(new.keys()))
        listed = {each.login_id for each in self.found.values()}
        people = [each for each in self._people if each.group != sample_members.GROUP]
        # A file of latecomers lacks everybody, so there only the removed are gone.
        is_late = not listed and len(self._entries) != len(self._on_roll)
        gone = {each.login_id for each in people if not is_late or not each.voter} - listed
        signed = (each for each in people if not each.voter or each.voter.number)
        found += _variants(new.values(), signed, gone)
        by_line = dict[int, HalfMatch]()
        for each in found:
            if not voting.isdisjoint((each.entry.group, each.person.group)):
                by_line.setdefault(each.entry.line, each)
        return [by_line[line] for line in sorted(by_line)]

    def _beside_listed(self, new: AbstractSet[int]) -> Iterator[tuple[int, Person]]:
        """Yield the new lines that may repeat a person who has a line already."""
        lines = {line: self._lines[line] for line in new}
        for fields in (("number",), ("account",), ("loose_name",), ("email", "first_name")):
            index = _index(lines, fields)
            for person in self.found.values() if index else ():
                traits = _Traits(person, self._accounts.get(person.login_id, ""))
                for line in index.pop(tuple(getattr(traits, field) for field in fields), ()):
                    yield line, person

    def _settle(self, answers: Mapping[int, str]) -> None:
        """Apply the answers, and then the assumptions. Nobody is given to two lines."""
        doubts = dict(self._find_doubts())
        claims = Counter(answers.get(doubt.entry.line) for doubt in doubts.values())
        for line, doubt in doubts.items():
            answer = answers.get(doubt.entry.line)
            chosen = next((each for each in doubt.candidates if each.login_id == answer), None)
            if chosen and claims[answer] == 1:
                self.found[line] = chosen
            elif answer == "":
                self._answered.add(line)
            else:
                assumed = (
                    None if doubt.assumed and claims[doubt.assumed.login_id] else doubt.assumed
                )
                self.unanswered[line] = doubt._replace(assumed=assumed)
                if assumed:
                    self.found[line] = assumed

    def _find_doubts(self) -> Iterator[tuple[int, Doubt]]:
        """Yield unmatched lines that share a value with somebody unmatched, namesakes first."""
        voters = {at: each for at, each in self._left.items() if each.roll_number}
        removed = {at: each for at, each in self._left.items() if not self._people[at].voter}
        indexes = {"loose_name": _index(voters, ("loose_name",))}
        for field in ("number", "email", "account"):
            indexes[field] = _index(voters | removed, (field,))
        sources = [*indexes.items(), ("loose_name", _index(removed, ("loose_name",)))]
        assumed = {
            line: self._people[found[0]]
            for name, (line, *others) in _index(self._lines, ("loose_name",)).items()
            if not others and len(found := indexes["loose_name"].get(name, [])) == 1
            if not self._may_be_namesake(line, found[0])
        }
        for line, traits in self._lines.items():
            candidates = {
                at: self._people[at]
                for field, index in sources
                for at in islice(index.get((getattr(traits, field),), ()), MAX_CANDIDATES)
            }
            if candidates:
                yield line, Doubt(self._entries[line], [*candidates.values()], assumed.get(line))

    def _may_be_namesake(self, line: int, at: int) -> bool:
        """Another number is a renumbering, except with another address or among latecomers."""
        mine = self._lines[line].email
        theirs = self._left[at].email
        is_partial = 2 * len(self._entries) <= len(self._on_roll)
        has_moved = bool(mine and theirs) and mine != theirs
        return not self._numbers_agree(line, at) and (is_partial or has_moved)


def _keys(traits: _Indexed, fields: Sequence[str]) -> Iterator[tuple[str, int]]:
    """Yield those who have all of these fields, after one text for their values."""
    for at, each in traits:
        key = ""
        for field in fields:
            if not (value := getattr(each, field)):
                break
            key += repr(value)
        else:
            yield key, at


def _owners(keys: Iterable[tuple[str, int]]) -> dict[str, int | None]:
    """Return who has each key, or None if several have it."""
    owners = dict[str, int | None]()
    for key, at in keys:
        owners[key] = None if key in owners else at
    return owners


def _index(
    traits: dict[int, _Traits], fields: Sequence[str]
) -> dict[tuple[object, ...], list[int]]:
    index = defaultdict[tuple[object, ...], list[int]](list)
    for at, each in traits.items():
        if all(values := tuple(getattr(each, field) for field in fields)):
            index[values].append(at)
    return index
