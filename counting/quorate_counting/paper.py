"""A question as one voter sees it: the order of its choices, and the candidates who have withdrawn.

1. The order is only for display. An answer always uses the definition's numbers.
2. Withdrawals never make a question unanswerable. The voter's minimum drops, and `complete` fills
   the answer up with withdrawn candidates, whom the count strikes out.

The booth has the same rules in `booth/form/offer.js`.
"""

from collections.abc import Collection
from dataclasses import replace
from hashlib import sha256
from typing import cast

from quorate_counting.answers import Answer
from quorate_counting.questions import Question


def display_order(question: Question, seed: str, withdrawn: Collection[int] = ()) -> list[int]:
    """Return the choices to offer. A shuffle depends on `seed`, and moves only candidates."""
    order = list(range(len(question.choices)))
    if question.shuffle:
        shuffled = sorted(
            question.candidates,
            key=lambda n: (sha256(f"{seed}\0{question.id}\0{n}".encode()).digest(), n),
        )
        order = shuffled + [choice for choice in order if choice not in shuffled]
    return [choice for choice in order if choice not in withdrawn]


def offered(question: Question, withdrawn: Collection[int]) -> Question:
    """Return the question with bounds that the remaining choices can meet."""
    if not withdrawn:
        return question
    candidates = len(question.candidates)
    remaining = len(question.choices) - len(withdrawn)
    shortfall = max(0, min(question.min, candidates) - (candidates - len(withdrawn)))
    return replace(
        question,
        min=max(1, question.min - shortfall),
        max=max(1, min(question.max, remaining)),
        blank=question.blank or not remaining,
    )


def named_choices(question: Question, answer: Answer) -> set[int]:
    """Return the choices that an answer chooses, ranks or scores."""
    if question.kind == "ranking":
        return {choice for rank in cast("tuple[tuple[int, ...], ...]", answer) for choice in rank}
    numbers = cast("tuple[int, ...]", answer)
    if question.kind == "choosing":
        return set(numbers)
    return {choice for choice, score in enumerate(numbers) if score >= 0}


def complete(question: Question, answer: Answer, withdrawn: Collection[int]) -> Answer:
    """Return an answer to the `offered` question as one that the definition accepts."""
    named = named_choices(question, answer)
    added = sorted(set(withdrawn) - named)[: max(0, question.min - len(named))]
    if not added or (not answer and question.blank):
        return answer
    if question.kind == "ranking":
        return (*cast("tuple[tuple[int, ...], ...]", answer), *((choice,) for choice in added))
    if question.kind == "choosing":
        return tuple(sorted([*named, *added]))
    scores = cast("tuple[int, ...]", answer) or (-1,) * len(question.choices)
    return tuple(0 if choice in added else score for choice, score in enumerate(scores))
