"""Older names for `doubts.assess`, for withheld ballots alone."""

from quorate_counting.doubts import Doubts, assess
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.rules import Headcount


def with_withheld(
    question: Question,
    result: Result,
    votes: int,
    *,
    at_most: bool = False,
    ballots: int | None = None,
) -> Result:
    """Return the result to show beside withheld ballots; see `doubts.py`.

    `votes` is what the withheld ballots count for. `ballots` is their number, by default `votes`.
    """
    withheld = Headcount(votes if ballots is None else ballots, votes)
    doubts = Doubts(withheld=withheld, withheld_at_most=at_most)
    return assess(question, result, doubts, weighted=True).result


def could_change(
    question: Question, result: Result, votes: int, ballots: int | None = None
) -> bool:
    """Return whether this many withheld votes could change a question's outcome."""
    return with_withheld(question, result, votes, ballots=ballots).decision == "undecided"
