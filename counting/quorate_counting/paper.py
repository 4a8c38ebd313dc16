"""A question as one voter sees it: the order of its choices, and the candidates who have withdrawn.

"Paper" here is any ballot paper: on a web page, in a terminal or in print. A front end shows the
choices in `display_order`, checks the voter's answer against the `offered` question, and casts what
`complete` makes of it.

1. The order is only for display. An answer always uses the definition's numbers.
2. Withdrawals never make a question unanswerable. The definition cannot change, so nodes still
   demand its `min`. The voter's minimum drops, and `complete` fills the answer up with withdrawn
   candidates, whom the count strikes out. Each of them costs a cumulative vote.

The booth has the same rules in `booth/form/offer.js`.
"""

from collections.abc import Collection
from dataclasses import replace
from hashlib import sha256
from typing import cast

from quorate_counting.answers import Answer
from quorate_counting.questions import Question
from quorate_counting.written_names import join_votes, split_answer, with_written, written_votes


def display_order(question: Question, seed: str, withdrawn: Collection[int] = ()) -> list[int]:
    """Return the choices to offer. A shuffle depends on `seed`, and moves only candidates."""
    order = list(range(len(question.choices)))
    if question.shuffle:

        def ticket(choice: int) -> tuple[bytes, int]:
            return sha256(f"{seed}\0{question.id}\0{choice}".encode()).digest(), choice

        shuffled = sorted(question.candidates, key=ticket)
        other_choices = [choice for choice in order if choice not in shuffled]
        order = shuffled + other_choices
    return [choice for choice in order if choice not in withdrawn]


def offered(question: Question, withdrawn: Collection[int]) -> Question:
    """Return the question with bounds that the remaining choices can meet."""
    if not withdrawn:
        return question
    candidate_count = len(question.candidates)
    remaining_candidates = candidate_count - len(withdrawn)
    remaining_choices = len(question.choices) - len(withdrawn) + question.max_write_ins
    # The minimum drops by the candidates that a voter would have to name and no longer can.
    required_candidates = min(question.min, candidate_count)
    shortfall = max(0, required_candidates - remaining_candidates)
    lowered_min = max(1, question.min - shortfall)
    if question.counting_method.cumulative and lowered_min < question.min:
        votes = question.votes_to_spread - (question.min - lowered_min)  # the rest is for fillers
        question = replace(question, votes=votes, max_per_candidate=min(question.best, votes))
    return replace(
        question,
        min=lowered_min,
        max=max(1, min(question.max, remaining_choices)),
        blank=question.blank or len(withdrawn) == len(question.choices),
    )


def named_choices(question: Question, answer: Answer) -> set[int]:
    """Return the listed choices that an answer chooses, ranks or scores."""
    if question.kind == "ranking":
        ranks = cast("tuple[tuple[int, ...], ...]", answer)
        return {choice for rank in ranks for choice in rank}
    if question.kind == "choosing":
        chosen, _ = split_answer(answer)
        return set(chosen)
    numbers, _ = split_answer(answer)
    lowest = _lowest_naming_score(question)
    return {choice for choice, score in enumerate(numbers) if score >= lowest}


def _lowest_naming_score(question: Question) -> int:
    """Return the lowest score that names a choice. One less stands for none."""
    return 1 if question.counting_method.cumulative else 0


def complete(question: Question, answer: Answer, withdrawn: Collection[int]) -> Answer:
    """Return an answer to the `offered` question as one that the definition accepts."""
    if not answer and question.blank:
        return answer
    named = named_choices(question, answer)
    _, written_names = split_answer(answer)
    shortfall = max(0, question.min - len(named) - len(written_names))
    fillers = sorted(set(withdrawn) - named)[:shortfall]
    if not fillers:
        return answer

    if question.kind == "ranking":
        ranks = cast("tuple[tuple[int, ...], ...]", answer)
        last_ranks = [(choice,) for choice in fillers]
        return (*ranks, *last_ranks)
    if question.kind == "choosing":
        return with_written([*named, *fillers], written_names)
    lowest = _lowest_naming_score(question)
    given_scores, _ = split_answer(answer)
    scores = given_scores or (lowest - 1,) * len(question.choices)
    filled = [lowest if choice in fillers else score for choice, score in enumerate(scores)]
    return join_votes(filled, written_votes(answer))
