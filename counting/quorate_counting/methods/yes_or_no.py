"""`motion/1` and `yes-no-abstain/1`: the yes, no and abstain votes, added up.

1. A motion's `counts` are its yes, no and abstain votes. A ballot from a file that marks several is
   void.
2. For candidates, `grades` are each one's no, abstain and yes votes, and `counts` the yes votes. A
   candidate that a ballot skips gets an abstention.

`decision.py` compares these totals with the majority.
"""

from quorate_counting.answers import Profile
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.tie_break import Lot

_GRADE_OF_BYTE = (1, 0, 1, 2)
"""The grade (0 no, 1 abstain, 2 yes) for each byte of a packed answer.

The byte is the grade + 1, or 0 for a skipped candidate, who gets an abstention.
"""


def count(question: Question, profile: Profile, _lot: Lot) -> Result:
    """Add up the votes."""
    valid = sum(profile.values())
    if question.counting_method.is_motion:
        counts = [0] * len(question.choices)
        for packed, weight in profile.items():
            if len(packed) == 1:
                counts[packed[0]] += weight
        void = valid - sum(counts)
        return Result(blank=0, valid=sum(counts), void=void, elected=(), counts=tuple(counts))

    grades = [[0, 0, 0] for _ in question.choices]
    for packed, weight in profile.items():
        for row, byte in zip(grades, packed, strict=True):
            row[_GRADE_OF_BYTE[byte]] += weight
    yes_votes = tuple(row[-1] for row in grades)
    return Result(
        blank=0, valid=valid, elected=(), counts=yes_votes, grades=tuple(map(tuple, grades))
    )
