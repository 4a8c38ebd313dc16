"""Decides which lines of a member list are people who already have a login id.

A line that is wrongly taken for a new person gives somebody a second ballot. A line that is matched
with the wrong person sends a code to the wrong address. So:

Rule 1. Lines are matched by roll number, else member number, else e-mail address, else name. Two
        of these that agree come before one alone, because families share numbers and addresses.
Rule 2. A value matches only if one line and one person have it, among those still unmatched.
Rule 3. A line that may be either of two people is an error. Nothing is guessed.
Rule 4. A removed voter who returns gets their former login id, and so no second ballot.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import count
from typing import NamedTuple

from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_office.roll.credentials import Letter
from quorate_office.roll.csv_import import Entry, member_number_key
from quorate_office.roll.findings import Finding
from quorate_proto.signing.confusables import MAX_NAME_BYTES, name_key, tidy, visual_form
from quorate_proto.v1.roll_pb2 import Voter

MIN_TYPO_CHECK_LENGTH = 8
"""In a shorter name, a typo cannot be distinguished from a different name."""
_SUFFIX = re.compile(r" \([^()]*\)$")  # as namesakes have it


class Person(NamedTuple):
    """Somebody with a login id. `voter` is None if they are only in the code list."""

    login_id: str
    display_name: str
    email: str
    member_number: str
    voter: Voter | None


def person_of(voter: Voter, letter: Letter | None) -> Person:
    """Combine a voter's entries on the roll and in the code list."""
    letter = letter or Letter(voter.number, voter.name, voter.group, voter.weight, "", "")
    name = letter.shown_as or voter.display_name or voter.name
    return Person(voter.name, name, letter.email, letter.member_number, voter)


def known_people(roll: Iterable[Voter], letters: Iterable[Letter]) -> list[Person]:
    """Return the voters, and then those who were removed or whose import was interrupted."""
    listed = {letter.name: letter for letter in letters}
    people = [person_of(voter, listed.pop(voter.name, None)) for voter in roll]
    return people + [
        Person(each.name, each.display_name, each.email, each.member_number, None)
        for each in listed.values()
    ]


def typo_variants(name: str) -> set[str]:
    """Return variants of a name. Two names share one if they differ by at most one letter.

    Case, accents and word order are ignored. Names with digits must match exactly.
    """
    key = name_key(_SUFFIX.sub("", name))
    if len(key) < MIN_TYPO_CHECK_LENGTH or any(map(str.isdecimal, key)):
        return {key}
    return {key, *(key[:place] + key[place + 1 :] for place in range(len(key)))}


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


class _Traits(NamedTuple):
    """The comparable values of a line or a person. An empty one was not given."""

    roll_number: int
    number: str
    email: str
    name: str
    loose_name: str
    login_id: str


def _traits(each: Entry | Person) -> _Traits:
    if isinstance(each, Entry):
        on_roll, name, login_id = each.number, each.name, each.name
    else:
        on_roll, name = each.voter.number if each.voter else 0, each.display_name
        login_id = each.login_id
    number, email = member_number_key(each.member_number), each.email.lower()
    return _Traits(on_roll, number, email, tidy(name), name_key(name), tidy(login_id))


_Check = Callable[[int, int], bool]


class Matcher:
    """Matches a list's lines with people. Lines and people are identified by their index."""

    def __init__(self, entries: Sequence[Entry], people: Sequence[Person]) -> None:
        self._entries, self._people = entries, people
        self._lines = {at: _traits(e) for at, e in enumerate(entries) if people and e.name}
        self._left = {at: _traits(person) for at, person in enumerate(people)}
        self._on_roll = {person.login_id for person in people if person.voter}
        self.found: dict[int, Person] = {}
        """The person of each line that has one."""
        self._match()

    def _match(self) -> None:
        self._pair(("roll_number",), self._has_no_other_login_id)
        self._pair(("number", "name"))
        self._pair(("email", "name"))
        self._pair(("number", "loose_name"))
        self._pair(("email", "loose_name"), self._numbers_agree)
        self._pair(("number", "email"), self._unless_names_disagree())
        self._pair(("number",), self._unless_names_disagree())
        names_allow = self._unless_names_disagree()
        self._pair(("email",), lambda *at: names_allow(*at) and self._may_own_address(*at))
        names_allow = self._unless_line_is_another()
        for field in ("name", "login_id", "name", "loose_name"):
            self._pair((field,), self._by_name(field, names_allow))

    def _pair(self, fields: Sequence[str], allows: _Check | None = None) -> None:
        """Match those who alone share these values (rule 2)."""
        if not self._lines or not self._left:
            return
        lines, people = _index(self._lines, fields), _index(self._left, fields)
        for values, (line, *others) in lines.items():
            candidates = people.get(values, [])
            candidates = [at for at in candidates if self._people[at].voter] or candidates
            if others or len(candidates) != 1 or (allows and not allows(line, candidates[0])):
                continue
            self.found[line] = self._people[candidates[0]]
            del self._lines[line], self._left[candidates[0]]

    def _has_no_other_login_id(self, line: int, at: int) -> bool:
        name = self._entries[line].name
        return name not in self._on_roll or name in self._people[at][:2]

    def _numbers_agree(self, line: int, at: int) -> bool:
        one, other = self._lines[line].number, self._left[at].number
        return not one or not other or one == other

    def _may_own_address(self, line: int, at: int) -> bool:
        """A relative may have inherited a removed voter's address, so their name must be close."""
        person, name = self._people[at], self._entries[line].name
        is_close = person.voter or typo_variants(name) & typo_variants(person.display_name)
        return bool(is_close) and self._numbers_agree(line, at)

    def _unless_names_disagree(self) -> _Check:
        """Refuse a pair if the line has another voter's name, or another line has the person's."""
        listed = {each.loose_name for each in self._lines.values()}
        voters = {each.loose_name for at, each in self._left.items() if self._people[at].voter}

        def allows(line: int, at: int) -> bool:
            new, former = self._lines[line].loose_name, self._left[at].loose_name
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
            mine, theirs = self._lines[line], self._left[at]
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
        """Yield the unmatched lines that may be an unmatched voter on the signed roll (rule 3)."""
        voters = {
            at: each
            for at, each in self._left.items()
            if self._people[at].voter and each.roll_number
        }
        indexes = {field: _index(voters, (field,)) for field in ("number", "loose_name", "email")}
        for line, traits in self._lines.items():
            others = (
                at
                for field, index in indexes.items()
                for at in index.get((getattr(traits, field),), ())
                if field != "email" or self._numbers_agree(line, at)
            )
            if (at := next(others, None)) is not None:
                entry, other = self._entries[line], self._people[at].login_id
                message = Message(
                    f"{quoted(entry.name)} may or may not be the voter {quoted(other)}: their "
                    "names, member numbers and addresses agree only in part; if they are one "
                    "person, make them agree with `quorate roll edit`; if not, add this one with "
                    "`quorate roll add --namesake`",
                    code="match-unclear",
                    name=entry.name,
                    other=other,
                )
                yield line, Finding(entry.line, message)


def _index(
    traits: dict[int, _Traits], fields: Sequence[str]
) -> dict[tuple[object, ...], list[int]]:
    index = defaultdict[tuple[object, ...], list[int]](list)
    for at, each in traits.items():
        if all(values := tuple(getattr(each, field) for field in fields)):
            index[values].append(at)
    return index
