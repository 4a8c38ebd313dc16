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
    """Return the choices by their grades, the best first, equal ones together."""
    ends = [list(accumulate(row)) for row in table]
    lower, upper = (valid - 1) // 2, valid // 2  # the median positions, which may coincide
    changes = {0}
    for end in ends:
        changes.update(lower - (each - 1) for each in end)
        changes.update(each - upper for each in end)
    steps = sorted(step for step in changes if 0 <= step <= lower)

    def merit(choice: int) -> list[int]:
        """Return the sequence of removed medians, without repetitions that all choices share."""
        places = (place for step in steps for place in (lower - step, upper + step))
        return [bisect_right(ends[choice], place) for place in places]

    merits = [merit(choice) for choice in range(len(table))]
    ordered = sorted(range(len(table)), key=lambda choice: ([-g for g in merits[choice]], choice))
    return tuple(tuple(level) for _, level in groupby(ordered, key=merits.__getitem__))
