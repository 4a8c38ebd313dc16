"""The candidates who take part in a count, where they differ from the ballot's choices.

1. A withdrawn candidate is struck from every answer, so later preferences move up. An answer that
   named nobody else is void.
2. Under the single transferable vote, none of the above stands once for each seat. When it is
   elected, its surplus passes to its next copy.

The counters see only the slate. The result has the ballot's numbers again.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from typing import TypeVar, cast

from quorate_counting.answers import Profile, pack, unpack
from quorate_counting.questions import Question
from quorate_counting.result import Result, Round

_T = TypeVar("_T")


def why_cannot_withdraw(question: Question, choice: int, withdrawn: Collection[int] = ()) -> str:
    """Return why a choice cannot withdraw after those in `withdrawn`, or "" if it can."""
    if question.counting_method.is_motion:
        return "a motion has no candidates"
    if choice not in question.candidates:
        return "this choice is not a candidate"
    return "this candidate has already withdrawn" if choice in withdrawn else ""


class Slate:
    """A renumbering of a question's choices.

    Attributes:
        originals: for each choice of the slate, its number on the ballot.
        question: the question with the slate's choices.
    """

    def __init__(self, question: Question, withdrawn: Collection[int]) -> None:
        self._ballot = question
        self._withdrawn = tuple(each for each in question.candidates if each in withdrawn)
        reopens = question.counting_method.transfers_surplus and question.none_of_the_above
        self.originals: list[int] = []
        self._numbers: list[range] = []  # for each choice of the ballot, its numbers on the slate
        for choice, name in enumerate(question.choices):
            copies = question.seats if reopens and name == question.none_of_the_above else 1
            first = len(self.originals)
            self.originals += [] if choice in self._withdrawn else [choice] * copies
            self._numbers.append(range(first, len(self.originals)))
        self._is_same = self.originals == list(range(len(question.choices)))
        self.question = replace(
            question,
            choices=self._select(question.choices),
            list_sizes=self._select(question.list_sizes),
            details=(),
        )

    def translate(self, profile: Profile) -> tuple[Profile, int]:
        """Return answers in the slate's numbers, and the weight of those that name nobody on it."""
        if self._is_same:
            return profile, 0
        translated = Counter[bytes]()
        for packed, weight in profile.items():
            translated[self._translate(packed)] += weight
        void = translated.pop(b"", 0)
        return translated, void

    def restore(self, result: Result) -> Result:
        """Return the slate's result in the ballot's numbers."""
        if self._is_same:
            return result
        pairs = [self._spread(row) for row in result.pairs]
        ties = (
            replace(tie, among=self._named(tie.among), chosen=self._named(tie.chosen))
            for tie in result.ties
        )
        zeros = (0,) * len(self._ballot.choices)
        return replace(
            result,
            elected=self._named(result.elected),
            counts=self._spread(result.counts) if result.counts or not result.valid else (),
            order=tuple(map(self._named, result.order)),
            rounds=tuple(map(self._restore_round, result.rounds)),
            ties=tuple(ties),
            pairs=self._first(pairs, zeros),
            grades=self._first(result.grades, (0,) * (self._ballot.best + 1)),
            dropped=self._named(result.dropped),
            withdrawn=self._withdrawn,
        )

    def _translate(self, packed: bytes) -> bytes:
        answer = unpack(self._ballot, packed)
        if self._ballot.kind == "ranking":
            ranks: list[list[int]] = []
            for rank in cast("Sequence[Sequence[int]]", answer):
                standing = [self._numbers[choice] for choice in rank if self._numbers[choice]]
                if standing:
                    ranks.append([numbers[0] for numbers in standing])
                    ranks += ([copy] for numbers in standing for copy in numbers[1:])
            return pack(self.question, ranks)
        given = cast("Sequence[int]", answer)
        if self._ballot.kind == "choosing":
            return pack(self.question, [n for choice in given for n in self._numbers[choice]])
        scores = self._select(given)
        return pack(self.question, scores) if any(score >= 0 for score in scores) else b""

    def _restore_round(self, each: Round) -> Round:
        return replace(
            each,
            of=self.originals[each.of] if each.of >= 0 else -1,
            votes=self._spread(each.votes),
            elected=self._named(each.elected),
            keep=self._first(each.keep, 0),
        )

    def _select(self, by_choice: Sequence[_T]) -> tuple[_T, ...]:
        return tuple(by_choice[choice] for choice in self.originals) if by_choice else ()

    def _named(self, numbers: Iterable[int]) -> tuple[int, ...]:
        return tuple(self.originals[number] for number in numbers)

    def _spread(self, amounts: Sequence[int]) -> tuple[int, ...]:
        """Return amounts by the ballot's choices, those of copies added up."""
        return tuple(sum(amounts[n] for n in numbers) for numbers in self._numbers)

    def _first(self, values: Sequence[_T], missing: _T) -> tuple[_T, ...]:
        """Return values by the ballot's choices: the first copy's, or `missing` if withdrawn."""
        return tuple(values[n[0]] if n else missing for n in self._numbers) if values else ()
