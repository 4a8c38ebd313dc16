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
    dropped = _find_dropped(question, preferred)

    # The paths run only through the choices that remain, which are renumbered for that.
    remaining = [choice for choice in range(len(preferred)) if choice not in dropped]
    remaining_pairs = [[preferred[row][column] for column in remaining] for row in remaining]
    levels = _rank_by_paths(_find_strongest_paths(remaining_pairs, valid))
    order = tuple(tuple(remaining[index] for index in level) for level in levels)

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


def _find_dropped(question: Question, preferred: Matrix) -> tuple[int, ...]:
    """Return the options that fail against the default option."""
    if not question.default_option:
        return ()
    default = question.choices.index(question.default_option)
    dropped: list[int] = []
    for option in question.candidates:
        pro = preferred[option][default]
        con = preferred[default][option]
        if not beats_default(question, option, pro, con):
            dropped.append(option)
    return tuple(dropped)


def beats_default(question: Question, option: int, pro: int, con: int) -> bool:
    """Return whether an option passes rule 6, with these votes for and against it."""
    ratio_pro, ratio_con = dict(question.ratios).get(question.choices[option], (1, 1))
    meets_ratio = pro * ratio_con >= con * ratio_pro
    return pro > con and meets_ratio and pro >= question.option_quorum


def pairwise_matrix(question: Question, profile: Profile) -> Matrix:
    """Return how many voters prefer each choice (row) to each other one (column).

    A row is one large integer with a bit field for each column, wide enough for all votes. A ballot
    thus updates a whole row in one addition.
    """
    choices = range(len(question.choices))
    field_bits = sum(profile.values()).bit_length()
    one_vote = [1 << (field_bits * choice) for choice in choices]  # a 1 in that choice's column
    all_columns = sum(one_vote)
    rows = [0 for _ in choices]
    for packed, weight in profile.items():
        ranks = cast("tuple[tuple[int, ...], ...]", unpack(question, packed))
        # The columns of the choices that this ballot puts behind the current rank.
        columns_behind = all_columns
        if question.no_opinion:
            columns_behind = sum(one_vote[choice] for rank in ranks for choice in rank)
        for rank in ranks:
            for choice in rank:
                columns_behind ^= one_vote[choice]  # clears this choice's column
            votes = columns_behind * weight
            for choice in rank:
                rows[choice] += votes

    field_mask = (1 << field_bits) - 1
    return [[(row >> (field_bits * choice)) & field_mask for choice in choices] for row in rows]


def _find_strongest_paths(preferred: Matrix, valid: int) -> Matrix:
    """Return the strength of the strongest path between each two choices (Floyd-Warshall).

    A win by `pro` votes to `con` has the strength pro * (valid + 1) + valid - con. This one number
    orders wins as rule 2 does: by more `pro`, then by fewer `con`. Strength 0 means no path.
    """
    choices = range(len(preferred))
    paths = [[0 for _ in choices] for _ in choices]
    for start in choices:
        for end in choices:
            pro = preferred[start][end]
            con = preferred[end][start]
            if pro > con:
                paths[start][end] = pro * (valid + 1) + valid - con

    for via in choices:
        for start in choices:
            strength_to_via = paths[start][via]
            if strength_to_via and start != via:
                paths[start] = [
                    max(best_so_far, min(strength_to_via, strength_from_via))
                    for best_so_far, strength_from_via in zip(paths[start], paths[via], strict=True)
                ]
    return paths


def _rank_by_paths(paths: Sequence[Sequence[int]]) -> tuple[tuple[int, ...], ...]:
    """Return the choices in the order of rule 4, equal ones together."""
    unranked = list(range(len(paths)))

    def is_unbeaten(choice: int) -> bool:
        return all(paths[rival][choice] <= paths[choice][rival] for rival in unranked)

    levels: list[tuple[int, ...]] = []
    while unranked:
        level = tuple(filter(is_unbeaten, unranked))
        levels.append(level)
        unranked = [choice for choice in unranked if choice not in level]
    return tuple(levels)
