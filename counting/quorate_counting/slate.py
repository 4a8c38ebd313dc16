"""The slate: the candidates who take part in a count, which may differ from the ballot's choices.

1. A withdrawn candidate is struck from every answer, so later preferences move up. An answer that
   named nobody else is void.
2. Under the single transferable vote, none of the above stands once for each seat. When it is
   elected, its surplus passes to its next copy.

The counters see only the slate, whose choices are renumbered. If Ben withdraws from Ann (0),
Ben (1) and Cyn (2), the slate is Ann (0) and Cyn (1). `counter.count` calls `translate` for the
answers, and `restore` for the result, which then has the ballot's numbers again.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from typing import TypeVar, cast

from quorate_counting.answers import Profile, pack, unpack
from quorate_counting.questions import Question
from quorate_counting.result import NO_CHOICE, Result, Round

_T = TypeVar("_T")


def why_cannot_withdraw(question: Question, choice: int, withdrawn: Collection[int] = ()) -> str:
    """Return why a choice cannot withdraw after those in `withdrawn`, or "" if it can."""
    if question.counting_method.is_motion:
        return "a motion has no candidates"
    if choice not in question.candidates:
        return "this choice is not a candidate"
    if choice in withdrawn:
        return "this candidate has already withdrawn"
    return ""


class Slate:
    """A renumbering of a question's choices.

    Attributes:
        originals: for each choice of the slate, its number on the ballot.
        question: the question with the slate's choices.
    """

    def __init__(self, question: Question, withdrawn: Collection[int]) -> None:
        self._ballot_question = question
        self._withdrawn = tuple(choice for choice in question.candidates if choice in withdrawn)
        self.originals: list[int] = []
        self._slate_numbers: list[range] = []
        """For each choice of the ballot, its numbers on the slate: none, one or several."""
        has_copies_of_none = (
            question.counting_method.transfers_surplus and question.none_of_the_above
        )
        for choice, name in enumerate(question.choices):
            if choice in self._withdrawn:
                copies = 0
            elif has_copies_of_none and name == question.none_of_the_above:
                copies = question.seats
            else:
                copies = 1
            first_number = len(self.originals)
            self.originals += [choice] * copies
            self._slate_numbers.append(range(first_number, first_number + copies))

        self._is_same_as_ballot = self.originals == list(range(len(question.choices)))
        self.question = replace(
            question,
            choices=self._select_for_slate(question.choices),
            list_sizes=self._select_for_slate(question.list_sizes),
            details=(),
        )

    def translate(self, profile: Profile) -> tuple[Profile, int]:
        """Return answers in the slate's numbers, and the weight of those that name nobody on it."""
        if self._is_same_as_ballot:
            return profile, 0
        translated = Counter[bytes]()
        for packed, weight in profile.items():
            translated[self._translate_answer(packed)] += weight
        void = translated.pop(b"", 0)
        return translated, void

    def restore(self, result: Result) -> Result:
        """Return the slate's result in the ballot's numbers."""
        if self._is_same_as_ballot:
            return result
        # The table of pairs is restored in two steps: its columns here, and its rows below.
        pairs = [self._restore_amounts(row) for row in result.pairs]
        ties = (
            replace(
                tie,
                among=self._restore_choices(tie.among),
                chosen=self._restore_choices(tie.chosen),
            )
            for tie in result.ties
        )
        zeros = (0,) * len(self._ballot_question.choices)
        # Some methods have no `counts`. But a result without a valid answer always has zeros there.
        has_counts = bool(result.counts) or not result.valid
        return replace(
            result,
            elected=self._restore_choices(result.elected),
            counts=self._restore_amounts(result.counts) if has_counts else (),
            order=tuple(map(self._restore_choices, result.order)),
            rounds=tuple(map(self._restore_round, result.rounds)),
            ties=tuple(ties),
            pairs=self._restore_values(pairs, zeros),
            grades=self._restore_values(result.grades, (0,) * (self._ballot_question.best + 1)),
            dropped=self._restore_choices(result.dropped),
            withdrawn=self._withdrawn,
        )

    def _translate_answer(self, packed: bytes) -> bytes:
        """Return an answer in the slate's numbers. It is blank if it names nobody on the slate."""
        answer = unpack(self._ballot_question, packed)
        if self._ballot_question.kind == "ranking":
            ranks = self._translate_ranks(cast("Sequence[Sequence[int]]", answer))
            return pack(self.question, ranks)

        entries = cast("Sequence[int]", answer)
        if self._ballot_question.kind == "choosing":
            chosen = [number for choice in entries for number in self._slate_numbers[choice]]
            return pack(self.question, chosen)

        scores = self._select_for_slate(entries)
        no_score = 0 if self.question.counting_method.cumulative else -1
        if all(score <= no_score for score in scores):
            return b""
        return pack(self.question, scores)

    def _translate_ranks(self, ballot_ranks: Sequence[Sequence[int]]) -> list[list[int]]:
        """Return ranks without the withdrawn candidates.

        The further copies of none of the above follow its first, each in a rank of its own.
        """
        ranks: list[list[int]] = []
        for ballot_rank in ballot_ranks:
            standing = [
                self._slate_numbers[choice] for choice in ballot_rank if self._slate_numbers[choice]
            ]
            if standing:
                ranks.append([numbers[0] for numbers in standing])
            for numbers in standing:
                ranks += [[copy] for copy in numbers[1:]]
        return ranks

    def _restore_round(self, count_round: Round) -> Round:
        return replace(
            count_round,
            of=NO_CHOICE if count_round.of == NO_CHOICE else self.originals[count_round.of],
            votes=self._restore_amounts(count_round.votes),
            elected=self._restore_choices(count_round.elected),
            keep=self._restore_values(count_round.keep, 0),
        )

    def _select_for_slate(self, by_choice: Sequence[_T]) -> tuple[_T, ...]:
        """Return values by the slate's choices, from values by the ballot's."""
        return tuple(by_choice[choice] for choice in self.originals) if by_choice else ()

    def _restore_choices(self, numbers: Iterable[int]) -> tuple[int, ...]:
        """Return the ballot's numbers of these choices of the slate."""
        return tuple(self.originals[number] for number in numbers)

    def _restore_amounts(self, amounts: Sequence[int]) -> tuple[int, ...]:
        """Return amounts by the ballot's choices, those of copies added up."""
        return tuple(sum(amounts[number] for number in numbers) for numbers in self._slate_numbers)

    def _restore_values(self, values: Sequence[_T], missing: _T) -> tuple[_T, ...]:
        """Return values by the ballot's choices: the first copy's, or `missing` if withdrawn."""
        if not values:
            return ()
        return tuple(values[numbers[0]] if numbers else missing for numbers in self._slate_numbers)
