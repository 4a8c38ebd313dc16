"""`majority-judgment/1`: the choice with the best median grade is elected.

M. Balinski, R. Laraki, "Majority Judgment" (MIT Press 2010).

1. A missing grade counts as the worst, so all choices have the same number of grades.
2. A choice's grade is the median of its grades; of two medians, the lower.
3. If choices have the same median, one median grade is removed from each and the new medians are
   compared, until they differ. Choices with identical grades are tied, and the lot decides.

Removing medians moves outwards from the middle of the sorted grades, alternating between the lower
and the upper side. So only positions where some choice's grade changes need comparing, however many
voters there are.
"""

from bisect import bisect_right
from collections.abc import Sequence
from itertools import accumulate, groupby

from quorate_counting.answers import Profile
from quorate_counting.methods.common import fill_seats, score_distribution
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.tie_break import Lot


def count(question: Question, profile: Profile, lot: Lot) -> Result:
    """Count by median grades."""
    valid = sum(profile.values())
    table = score_distribution(question, profile)
    order = order_by_grades(table, valid)
    elected, ties = fill_seats(order, question.seats, lot)
    return Result(
        blank=0,
        valid=valid,
        elected=elected,
        order=order,
        ties=ties,
        grades=tuple(map(tuple, table)),
    )


def order_by_grades(table: Sequence[Sequence[int]], valid: int) -> tuple[tuple[int, ...], ...]:
    """Return the choices by their grades, the best first, equal ones together.

    `table[choice][grade]` of the `valid` voters gave a choice that grade.
    """
    # Think of each choice's grades as a sorted list. These are the positions where each grade ends.
    grade_ends = [list(accumulate(row)) for row in table]
    # The two median positions, which coincide if the number of voters is odd.
    lower_median = (valid - 1) // 2
    upper_median = valid // 2

    # The distances from the middle at which some choice's grade changes.
    changes = {0}
    for ends in grade_ends:
        changes.update(lower_median - (end - 1) for end in ends)
        changes.update(end - upper_median for end in ends)
    # The positions to compare, in the order in which rule 3 would remove their grades.
    positions: list[int] = []
    for distance in sorted(changes):
        if 0 <= distance <= lower_median:
            positions += [lower_median - distance, upper_median + distance]

    # Each choice's grades at these positions, negated so that the best choice sorts first.
    sort_keys = [[-bisect_right(ends, position) for position in positions] for ends in grade_ends]
    ordered = sorted(range(len(table)), key=lambda choice: (sort_keys[choice], choice))
    return tuple(tuple(level) for _, level in groupby(ordered, key=sort_keys.__getitem__))
