"""Compares the names that voters wrote in, for the officer who reviews them.

Similar spellings are only suggested. Every spelling needs the officer's own decision.
`quorate_client.write_in_rules` has the decisions that are refused.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from quorate_client import write_in_rules
from quorate_client.write_in_rules import Problem
from quorate_common.messages import Message
from quorate_counting.naming import find_name
from quorate_counting.questions import Question
from quorate_counting.written_names import tidy_name
from quorate_office.roll.similarity import look_alike, variant_keys
from quorate_record.resemblance import Name

MAX_COMPARED = 1000
"""The spellings of one question that get suggestions: those with the most votes."""
# Voters choose the spellings, so these limits bound the work of comparing them.
_MAX_NAMES_COMPARED = 10
_MAX_CHARS_FOR_TYPOS = 50

Decisions = Mapping[str, str | None]
"""For each decided spelling, the name that it counts for, or None if it is invalid."""


class Spelling(NamedTuple):
    """A distinct text that voters wrote, with what it looks like."""

    text: str
    votes: int
    like_choices: tuple[str, ...] = ()
    """The similar choices that can still get votes."""
    like_withdrawn: tuple[str, ...] = ()
    like_spelling: str = ""
    """A similar spelling with at least as many votes, which stands before this one."""


@dataclass(frozen=True)
class WrittenQuestion:
    """A question with its write-ins. Similar ones stand together, those with most votes first."""

    question: Question
    withdrawn: Sequence[str]
    spellings: Sequence[Spelling]

    @property
    def standing(self) -> list[str]:
        """The listed choices that a spelling can count for."""
        return [choice for choice in self.question.choices if choice not in self.withdrawn]

    def name_for(self, typed: str) -> str:
        """Return a typed name as it is signed: as on the ballot, or else tidied."""
        choices = self.question.choices
        for text in (typed, tidy_name(typed)):
            choice = find_name(choices, text)
            if choice is not None:
                return choices[choice]
        return tidy_name(typed)


def compare_spellings(
    question: Question, withdrawn: Collection[int], votes_by_spelling: Mapping[str, int]
) -> WrittenQuestion:
    """Return a question's spellings with their suggestions."""
    withdrawn_names = [question.choices[choice] for choice in withdrawn]
    by_votes = sorted(votes_by_spelling, key=lambda text: (-votes_by_spelling[text], text))
    choice_index = _NameIndex()
    for choice in question.choices:
        choice_index.add(choice)

    # Each group is a spelling, followed by the later ones that look like it.
    groups = dict[str, list[Spelling]]()
    group_index = _NameIndex()
    for text in by_votes[:MAX_COMPARED]:
        like_listed = choice_index.find(text)
        like_spellings = group_index.find(text)
        spelling = Spelling(
            text,
            votes_by_spelling[text],
            like_choices=tuple(name for name in like_listed if name not in withdrawn_names),
            like_withdrawn=tuple(name for name in like_listed if name in withdrawn_names),
            like_spelling=like_spellings[0] if like_spellings else "",
        )
        groups.setdefault(spelling.like_spelling or text, []).append(spelling)
        if not like_spellings:
            group_index.add(text)

    spellings = list[Spelling]()
    for group in sorted(groups.values(), key=_total_votes, reverse=True):
        spellings += group
    spellings += [Spelling(text, votes_by_spelling[text]) for text in by_votes[MAX_COMPARED:]]
    return WrittenQuestion(question, withdrawn_names, spellings)


def _total_votes(group: Sequence[Spelling]) -> int:
    return sum(spelling.votes for spelling in group)


class _NameIndex:
    """Finds the names that look like a text, without comparing it with all of them."""

    def __init__(self) -> None:
        self._names = list[str]()
        self._positions_by_person = dict[str, list[int]]()
        self._positions_by_variant = dict[str, list[int]]()

    def add(self, name: str) -> None:
        position = len(self._names)
        self._names.append(name)
        for key in Name(name).keys:
            self._positions_by_person.setdefault(key, []).append(position)
        if len(name) <= _MAX_CHARS_FOR_TYPOS:
            for key in variant_keys(name, is_query=False):
                self._positions_by_variant.setdefault(key, []).append(position)

    def find(self, text: str) -> list[str]:
        """Return the similar names, in the order in which they were added."""
        similar = set[int]()
        for key in Name(text).keys:
            similar.update(self._positions_by_person.get(key, ()))
        shared_keys = Counter[int]()
        if len(text) <= _MAX_CHARS_FOR_TYPOS:
            for key in sorted(variant_keys(text, is_query=True)):
                shared_keys.update(self._positions_by_variant.get(key, ()))
        for position, _ in shared_keys.most_common(_MAX_NAMES_COMPARED):
            if look_alike(text, self._names[position]):
                similar.add(position)
        return [self._names[position] for position in sorted(similar)]


def find_problems(written: WrittenQuestion, decisions: Decisions) -> Iterator[Problem]:
    """Yield the decisions that break a rule. Their names have passed `name_for`."""
    return write_in_rules.find_problems(written.question.choices, written.withdrawn, decisions)


def find_doubts(written: WrittenQuestion, decisions: Decisions) -> Iterator[Message]:
    """Yield a warning for each decision that goes against a suggestion."""
    for spelling in written.spellings:
        text = spelling.text
        name = decisions[text]
        if spelling.like_withdrawn:
            if name is not None and name not in spelling.like_choices:
                other = spelling.like_withdrawn[0]
                warning = f"{text!r} counts, although it looks like {other!r}, who has withdrawn"
                yield Message(warning, code="write-in-like-withdrawn", spelling=text, other=other)
            continue
        suggested = list(spelling.like_choices)
        if name_of_similar := decisions.get(spelling.like_spelling):
            suggested.append(name_of_similar)
        if suggested and name not in suggested:
            other = suggested[0]
            warning = f"{text!r} does not count for {other!r}, although it looks similar"
            yield Message(warning, code="write-in-like-other", spelling=text, other=other)
