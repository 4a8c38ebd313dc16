"""Helpers that several counters share: totalling scores, and filling seats with tie-breaks.

A packed scoring answer has one byte for each choice: its score + 1, or 0 for none. A missing score
counts as the lowest.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import combinations, groupby

from quorate_counting.answers import Profile
from quorate_counting.questions import Question
from quorate_counting.result import Tie
from quorate_counting.tie_break import Lot


def score_distribution(question: Question, profile: Profile) -> list[list[int]]:
    """Return, for each choice, how many voters gave it each score from 0 up."""
    voters_by_byte = [[0] * (question.best + 2) for _ in question.choices]
    for packed, weight in profile.items():
        for row, byte in zip(voters_by_byte, packed, strict=True):
            row[byte] += weight
    # The bytes 0 (no score) and 1 (the score 0) count alike.
    return [[row[0] + row[1], *row[2:]] for row in voters_by_byte]


def total_scores(question: Question, profile: Profile) -> list[int]:
    """Return the points of each choice."""
    return [sum_points(row) for row in score_distribution(question, profile)]


def sum_points(voters_by_score: Sequence[int]) -> int:
    """Return the points in one row of `score_distribution`."""
    return sum(score * voters for score, voters in enumerate(voters_by_score))


def head_to_head(profile: Profile, among: Sequence[int]) -> dict[int, int]:
    """Return how often each of these choices was scored higher than another of them."""
    wins = dict.fromkeys(among, 0)
    pairs = list(combinations(among, 2))
    for packed, weight in profile.items():
        for first, second in pairs:
            # A missing score (the byte 0) equals the score 0 (the byte 1).
            first_byte = packed[first] or 1
            second_byte = packed[second] or 1
            if first_byte > second_byte:
                wins[first] += weight
            elif second_byte > first_byte:
                wins[second] += weight
    return wins


TieBreaker = tuple[str, Callable[[Sequence[int]], Mapping[int, int]]]
"""A tie-break's name, and a function that gives each tied choice a value. Higher wins."""

Seated = tuple[tuple[int, ...], tuple[Tie, ...]]
"""The elected choices, the best first, and the ties that arose."""


def group_by_value(values: Mapping[int, int]) -> list[tuple[int, ...]]:
    """Return choices by descending value, tied ones together in ballot order."""
    ordered = sorted(values, key=lambda choice: (-values[choice], choice))
    return [tuple(level) for _, level in groupby(ordered, key=values.__getitem__)]


def fill_seats(
    order: Iterable[tuple[int, ...]],
    seats: int,
    lot: Lot,
    tie_breakers: Sequence[TieBreaker] = (),
    step: str = "elect",
) -> Seated:
    """Give `seats` to the first choices of an order.

    `order` consists of levels: groups of tied choices. If a level exceeds the vacancies,
    `tie_breakers` are tried in turn, and then the lot. Seats stay empty where a tie stands.
    `step` is the `Tie.step` of the ties that are recorded.
    """
    seated: tuple[int, ...] = ()
    for level in order:
        vacancies = seats - len(seated)
        if not vacancies:
            break
        if len(level) > vacancies:
            chosen, ties = _break_tie(level, vacancies, lot, tie_breakers, step)
            return seated + chosen, ties
        seated += level
    return seated, ()


def _break_tie(
    among: tuple[int, ...], vacancies: int, lot: Lot, tie_breakers: Sequence[TieBreaker], step: str
) -> Seated:
    """Select as many of the tied choices as there are vacancies."""
    if not tie_breakers:
        if not lot.breaks_ties:
            return (), (Tie(step, among, (), lot.name),)
        drawn = tuple(sorted(lot.order(among)[:vacancies]))
        return drawn, (Tie(step, among, drawn, lot.name),)

    name, measure = tie_breakers[0]
    later_breakers = tie_breakers[1:]
    order = group_by_value(measure(among))
    if len(order) == 1:  # this tie-break does not tell them apart
        return _break_tie(among, vacancies, lot, later_breakers, step)

    # Record the best levels, which are enough for the vacancies, as this tie-break's selection.
    # If the last of them is still too large, `fill_seats` tries the later tie-breaks on it.
    still_in: tuple[int, ...] = ()
    for level in order:
        if len(still_in) < vacancies:
            still_in += level
    chosen, later_ties = fill_seats(order, vacancies, lot, later_breakers, step)
    return chosen, (Tie(step, among, still_in, name), *later_ties)
