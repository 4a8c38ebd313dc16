"""Recognises the run-off of an election. No signed document links the two, so their ballots do.

Rule 1. A run-off is for the same groups, and has exactly the questions that the result left open,
        each with its text, its open seats and the candidates who go on.
Rule 2. It is announced after the round before has ended, and within `MAX_GAP_US`.
Rule 3. If every candidate goes on, the run-off has the same ballot as a poll that is simply held
        again. It must then have the suggested name, or a longer title that contains the first
        round's title.
Rule 4. Officers may have edited the ballot if it has the suggested name, or if its longer title
        calls it a run-off. Each question must still contain the text of an open question, and offer
        at least one of that question's candidates who go on.
Rule 5. A text such as "Elect three" is wrong for fewer seats. So if the first round has filled some
        seats, a question under rule 4 may have any text. It must then have exactly the open seats
        and the candidates who go on.
"""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from quorate_counting.ballot_digest import ballot_digest
from quorate_counting.decision import runoff_candidates, runoff_question
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.vocabulary import Words

MAX_GAP_US = 180 * 86_400 * 10**6
"""Less than a year, so that next year's election is never taken for a run-off."""
_SUGGESTED_ENDINGS = ("-runoff", " run-off")
_RUNOFF = Words(r"\b<questions.runoff>\b")


class RoundFacts(NamedTuple):
    """What the rules compare of an election. `ballot` is from `ballot_digest`.

    An election that was removed has no `questions` any more.
    """

    name: str
    title: str
    ballot: bytes
    announced_us: int
    ends_us: int
    groups: Sequence[str]
    questions: Sequence[Question] = ()


def open_questions(counted: Iterable[tuple[Question, Result]]) -> list[Question]:
    """Return the questions of the run-off that follows these results; often none."""
    return [
        runoff_question(question, result)
        for question, result in counted
        if runoff_candidates(question, result)
    ]


def is_runoff(candidate: RoundFacts, before: RoundFacts, expected: Sequence[Question]) -> bool:
    """Return whether an election is the run-off of `before`, which left `expected` open."""
    if not expected or not 0 <= candidate.announced_us - before.ends_us <= MAX_GAP_US:
        return False
    is_named = is_named_after((candidate.name, candidate.title), (before.name, before.title))
    if candidate.ballot == ballot_digest(before.groups, expected):
        return is_named or candidate.ballot != before.ballot  # rule 3
    if not is_named or sorted(candidate.groups) != sorted(before.groups):
        return False
    if not _has_suggested_name(candidate.name, before.name) and not says_runoff(candidate.title):
        return False  # such as "Board 2031" after "Board"
    edited = [
        _is_edited_from(question, expected) or _is_for_the_rest(question, before, expected)
        for question in candidate.questions
    ]
    return bool(edited) and all(edited)  # rules 4 and 5


def says_runoff(title: str) -> bool:
    """Return whether a title calls its election a run-off, in any language."""
    return _RUNOFF.search(title) is not None


def is_named_after(later: tuple[str, str], earlier: tuple[str, str]) -> bool:
    """Return whether a name and a title are like those suggested for the other's run-off."""
    name, title = later
    earlier_name, earlier_title = earlier
    has_longer_title = earlier_title in title and earlier_title != title
    return _has_suggested_name(name, earlier_name) or has_longer_title


def _has_suggested_name(name: str, earlier_name: str) -> bool:
    return name.startswith(tuple(earlier_name + ending for ending in _SUGGESTED_ENDINGS))


def _is_for_the_rest(question: Question, before: RoundFacts, expected: Iterable[Question]) -> bool:
    seats_before = {asked.text: asked.seats for asked in before.questions}
    for original in expected:
        has_fewer_seats = original.seats < seats_before.get(original.text, 0)
        has_same_choices = sorted(question.choices) == sorted(original.choices)
        if has_fewer_seats and has_same_choices and question.seats == original.seats:
            return True
    return False


def _is_edited_from(question: Question, expected: Iterable[Question]) -> bool:
    for original in expected:
        finalists = {original.choices[choice] for choice in original.candidates}
        if original.text in question.text and not finalists.isdisjoint(question.choices):
            return True
    return False
