"""An older name for `doubts.assess`, for disputed ballots alone."""

from quorate_counting.doubts import Doubts, Effect, assess
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.rules import Headcount

__all__ = ["Effect", "effect_of"]


def effect_of(question: Question, result: Result, disputed: Headcount, *, weighted: bool) -> Effect:
    """Return what the disputed ballots mean for one question."""
    return assess(question, result, Doubts(disputed=disputed), weighted=weighted).disputes
