"""`plurality/1`, `approval/1`, `score/1` and `cumulative/1`: the highest totals are elected.

1. A chosen choice gets the ballot's whole weight. A scored choice gets its score times the weight,
   and nothing if it has no score. Cumulative votes count like a score.
2. The `seats` choices with the highest totals are elected. The lot decides only a tie for the last
   seats.
3. A choice with a total of 0 is not elected, even if a seat stays empty.
"""

from quorate_counting.answers import Profile, unpack_numbers
from quorate_counting.methods.common import fill_seats, group_by_value, total_scores
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.tie_break import Lot


def count(question: Question, profile: Profile, lot: Lot) -> Result:
    """Add up each choice's total."""
    if question.kind == "scoring":
        counts = total_scores(question, profile)
    else:
        counts = [0] * len(question.choices)
        for packed, weight in profile.items():
            for choice in unpack_numbers(question, packed):
                counts[choice] += weight
    order = group_by_value({choice: total for choice, total in enumerate(counts) if total})
    elected, ties = fill_seats(order, question.seats, lot)
    return Result(
        blank=0,
        valid=sum(profile.values()),
        elected=elected,
        counts=tuple(counts),
        ties=ties,
    )
