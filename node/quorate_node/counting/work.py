"""Estimates the work of a count, to decide whether it needs a child process.

Starting an interpreter costs more than counting a small election. A long count in a thread would
compete with the event loop and the Raft thread for the interpreter's lock.

The estimate depends only on the election, never on a clock, and never affects a result. It is for
the worst answers, in steps of about one pass through a counter's inner loop.
"""

from collections.abc import Iterable

from quorate_counting.questions import Question

MAX_STEPS_IN_THREAD = 200_000
_STEPS_PER_QUESTION = 1000
_STEPS_PER_ANSWER = 10
_STEPS_PER_NUMBER = 20
"""For a number in the result, which is computed and encoded."""


def is_small(questions: Iterable[tuple[Question, int]], weight: int) -> bool:
    """Return whether a thread may count these questions, each with its number of distinct answers.

    `weight` is the total weight of all ballots.
    """
    return sum(_steps(*each, weight) for each in questions) <= MAX_STEPS_IN_THREAD


def _steps(question: Question, answers: int, weight: int) -> int:
    choices = len(question.choices)
    seats = question.seats
    reading = answers * (_STEPS_PER_ANSWER + choices)
    row = choices * _STEPS_PER_NUMBER
    match question.counting_method.counter:
        case "plurality" | "yes_or_no":
            counting = 0
        case "highest_averages":
            counting = seats * (choices + _STEPS_PER_NUMBER)
        case "majority_judgment":
            counting = choices * row
        case "irv" | "scottish_stv":
            counting = choices * row + 2 * reading
        case "schulze":
            counting = choices * row + 2 * reading + choices**3
        case "star":  # for each seat, all choices may tie and be compared in pairs
            counting = seats * (2 * row + reading + answers * choices**2 // 2)
        case "meek":
            # Only elected candidates make a round iterate. The iterations have no simple bound, and
            # a small surplus among many votes converges slowly, so this errs towards the child.
            iterations = choices * (weight + 30 * seats) if seats > 1 else 0
            counting = 2 * choices * row + 2 * reading + iterations * (answers * seats + choices)
        case _:  # no estimate
            counting = MAX_STEPS_IN_THREAD
    return _STEPS_PER_QUESTION + reading + 2 * row + counting
