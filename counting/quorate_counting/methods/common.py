"""Helpers that several counters share: totalling scores, and filling seats with tie-breaks.

A packed scoring answer has one byte for each choice: its score + 1, or 0 for none. A missing score
counts as the lowest.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import groupby

from quorate_counting.answers import Profile
from quorate_counting.questions import Question
from quorate_counting.result import Tie
from quorate_counting.tie_break import Lot


def score_distribution(question: Question, profile: Profile) -> list[list[int]]:
    """Return, for each choice, how many voters gave it each score from 0 up."""
    given = [[0] * (question.best + 2) for _ in question.choices]
    for packed, weight in profile.items():
        for row, byte in zip(given, packed, strict=True):
            row[byte] += weight
    return [[row[0] + row[1], *row[2:]] for row in given]


def total_scores(question: Question, profile: Profile) -> list[int]:
    """Return the points of each choice."""
    table = score_distribution(question, profile)
    return [sum(score * given for score, given in enumerate(row)) for row in table]


def head_to_head(profile: Profile, among: Sequence[int]) -> dict[int, int]:
    """Return how often each of these choices was scored higher than another of them."""
    higher = dict.fromkeys(among, 0)
    pairs = [(a, b) for place, a in enumerate(among) for b in among[place + 1 :]]
    for packed, weight in profile.items():
        for a, b in pairs:
            # A missing score equals 0.
            if (first := packed[a] or 1) != (second := packed[b] or 1):
                higher[a if first > second else b] += weight
    return higher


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

    If a group of tied choices exceeds the vacancies, `tie_breakers` are tried in turn, and then the
    lot. Seats stay empty where a tie stands.
    """
    seated: tuple[int, ...] = ()
    for level in order:
        vacancies = seats - len(seated)
        if len(level) > vacancies:
            chosen, ties = (
                _break_tie(level, vacancies, lot, tie_breakers, step) if vacancies else ((), ())
            )
            return seated + chosen, ties
        seated += level
    return seated, ()


def _break_tie(
    among: tuple[int, ...], vacancies: int, lot: Lot, tie_breakers: Sequence[TieBreaker], step: str
) -> Seated:
    if not tie_breakers:
        if not lot.breaks_ties:
            return (), (Tie(step, among, (), lot.name),)
        drawn = tuple(sorted(lot.order(among)[:vacancies]))
        return drawn, (Tie(step, among, drawn, lot.name),)
    (name, measure), *others = tie_breakers
    order = group_by_value(measure(among))
    if len(order) == 1:
        return _break_tie(among, vacancies, lot, others, step)
    left: tuple[int, ...] = ()
    for level in order:
        if len(left) < vacancies:
            left += level
    chosen, ties = fill_seats(order, vacancies, lot, others, step)
    return chosen, (Tie(step, among, left, name), *ties)
