"""Recognises the run-off of an election. No signed document links the two, so their ballots do.

Rule 1. A run-off is for the same groups, and has exactly the questions that the result left open,
        each with its text, its open seats and the candidates who go on.
Rule 2. It is announced after the round before has ended, and within `MAX_GAP_US`.
Rule 3. If every candidate goes on, the ballot is also that of a poll that is simply held again.
        Such a run-off must have the suggested name, or a longer title that contains the first one.
Rule 4. With that name or title, officers may have edited the ballot. Each question must still
        contain the text of an open one, and have one of the candidates who go on in it.
"""

import json
from collections.abc import Iterable, Sequence
from hashlib import sha256
from typing import NamedTuple

from quorate_counting.decision import runoff_candidates, runoff_question
from quorate_counting.questions import Question
from quorate_counting.result import Result

MAX_GAP_US = 180 * 86_400 * 10**6
"""Less than a year, so that next year's election is never taken for a run-off."""
_SUGGESTED_ENDINGS = ("-runoff", " run-off")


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


def ballot_digest(groups: Iterable[str], questions: Iterable[Question]) -> bytes:
    """Return a hash of what rule 1 compares. The order of the candidates does not matter."""
    asked = [[question.text, question.seats, sorted(question.choices)] for question in questions]
    return sha256(json.dumps([sorted(groups), asked]).encode()).digest()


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
    edited = [_is_edited_from(question, expected) for question in candidate.questions]
    return bool(edited) and all(edited)  # rule 4


def is_named_after(later: tuple[str, str], earlier: tuple[str, str]) -> bool:
    """Return whether a name and a title are like those suggested for the other's run-off."""
    name, title = later
    earlier_name, earlier_title = earlier
    suggested_names = tuple(earlier_name + ending for ending in _SUGGESTED_ENDINGS)
    has_longer_title = earlier_title in title and earlier_title != title
    return name.startswith(suggested_names) or has_longer_title


def _is_edited_from(question: Question, expected: Iterable[Question]) -> bool:
    for original in expected:
        finalists = {original.choices[choice] for choice in original.candidates}
        if original.text in question.text and not finalists.isdisjoint(question.choices):
            return True
    return False
