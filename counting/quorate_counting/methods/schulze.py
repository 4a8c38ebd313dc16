"""`schulze/1`: the Schulze (beatpath) method, a Condorcet method, with winning votes.

M. Schulze, "A new monotonic, clone-independent, reversal symmetric, and Condorcet-consistent
single-winner election method", Social Choice and Welfare 36 (2011).

1. A ballot prefers each ranked choice to those ranked lower and to all unranked ones. Choices of
   equal rank are tied, as are all unranked choices.
2. Of two choices, the one that more voters prefer wins the comparison. A win is stronger if more
   voters prefer the winner, or, if that is equal, if fewer prefer the loser.
3. A path of wins is as strong as its weakest link. a is ahead of b if the strongest path from a to
   b is stronger than any from b to a.
4. The order begins with the choices that no other is ahead of, and continues likewise with the
   rest. The first `seats` are elected. The lot decides a tie for the last seats.
5. With `no_opinion`, a ballot does not compare unranked choices with anything.
6. With a default option, another option is dropped before rule 3 unless more voters prefer it to
   the default than the reverse, at least by its ratio, and at least `option_quorum` of them. This
   is the rule of Debian's constitution, section A.5.
"""

from collections.abc import Sequence
from typing import cast

from quorate_counting.answers import Profile, unpack
from quorate_counting.methods.common import fill_seats
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.tie_break import Lot

Matrix = list[list[int]]


def count(question: Question, profile: Profile, lot: Lot) -> Result:
    """Count by strongest paths."""
    valid = sum(profile.values())
    preferred = pairwise_matrix(question, profile)
    dropped = _dropped(question, preferred)
    kept = [choice for choice in range(len(preferred)) if choice not in dropped]
    levels = _ranking(_strongest_paths([[preferred[a][b] for b in kept] for a in kept], valid))
    order = tuple(tuple(kept[place] for place in level) for level in levels)
    elected, ties = fill_seats(order, question.seats, lot)
    return Result(
        blank=0,
        valid=valid,
        elected=elected,
        order=order,
        ties=ties,
        pairs=tuple(map(tuple, preferred)),
        dropped=dropped,
    )


def _dropped(question: Question, preferred: Matrix) -> tuple[int, ...]:
    """Return the options that fail against the default option."""
    if not question.default_option:
        return ()
    default = question.choices.index(question.default_option)
    ratios = dict(question.ratios)

    def passes(option: int) -> bool:
        pro = preferred[option][default]
        con = preferred[default][option]
        more, fewer = ratios.get(question.choices[option], (1, 1))
        return pro > con and pro * fewer >= con * more and pro >= question.option_quorum

    return tuple(option for option in question.candidates if not passes(option))


def pairwise_matrix(question: Question, profile: Profile) -> Matrix:
    """Return how many voters prefer each choice (row) to each other one (column).

    A row is one large integer with a bit field for each column, wide enough for all votes. A ballot
    thus updates a whole row in one addition.
    """
    choices = range(len(question.choices))
    lane = sum(profile.values()).bit_length()
    bits = [1 << lane * choice for choice in choices]
    everybody = sum(bits)
    rows = [0 for _ in choices]
    for packed, weight in profile.items():
        ranks = cast("tuple[tuple[int, ...], ...]", unpack(question, packed))
        behind = everybody
        if question.no_opinion:
            behind = sum(bits[choice] for rank in ranks for choice in rank)
        for rank in ranks:
            for choice in rank:
                behind ^= bits[choice]
            votes = behind * weight
            for choice in rank:
                rows[choice] += votes
    full = (1 << lane) - 1
    return [[row >> lane * choice & full for choice in choices] for row in rows]


def _strongest_paths(preferred: Matrix, valid: int) -> Matrix:
    """Return the strength of the strongest path between each two choices (Floyd-Warshall).

    A win by w votes to l has strength w * (valid + 1) + valid - l, which orders wins by rule 2.
    Strength 0 means that there is no path.
    """
    choices = range(len(preferred))
    paths = [
        [
            preferred[a][b] * (valid + 1) + valid - preferred[b][a]
            if preferred[a][b] > preferred[b][a]
            else 0
            for b in choices
        ]
        for a in choices
    ]
    for over in choices:
        onward = paths[over]
        for a in choices:
            if (there := paths[a][over]) and a != over:
                paths[a] = [
                    max(known, min(there, further))
                    for known, further in zip(paths[a], onward, strict=True)
                ]
    return paths


def _ranking(paths: Sequence[Sequence[int]]) -> tuple[tuple[int, ...], ...]:
    """Return the order, equal ones together."""
    left: list[int] = list(range(len(paths)))
    levels: list[tuple[int, ...]] = []
    while left:
        level = tuple(b for b in left if all(paths[a][b] <= paths[b][a] for a in left))
        levels.append(level)
        left = [choice for choice in left if choice not in level]
    return tuple(levels)
