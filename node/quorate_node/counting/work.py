"""Estimates the work of a count, to decide whether it needs a child process.

Starting an interpreter costs more than counting a small election. A long count in a thread would
compete with the event loop and the Raft thread for the interpreter's lock.

The estimate depends only on the election, never on a clock, and never affects a result. It assumes
the costliest possible answers. Its unit is a step: about one pass through a counter's inner loop.
"""

from collections.abc import Iterable

from quorate_counting.questions import Question

MAX_STEPS_IN_THREAD = 200_000
_STEPS_PER_QUESTION = 1000
_STEPS_PER_ANSWER = 10
_STEPS_PER_NUMBER = 20
"""The steps for computing and encoding one number of the result."""


def is_small(questions: Iterable[tuple[Question, int]], weight: int) -> bool:
    """Return whether a thread may count these questions, each with its number of distinct answers.

    `weight` is the total weight of all ballots.
    """
    steps = sum(_estimate_steps(question, answers, weight) for question, answers in questions)
    return steps <= MAX_STEPS_IN_THREAD


def _estimate_steps(question: Question, answers: int, weight: int) -> int:
    """Estimate the steps for counting one question, which has `answers` distinct answers."""
    choices = len(question.choices)
    seats = question.seats
    reading_steps = answers * (_STEPS_PER_ANSWER + choices)  # one pass over all answers
    row_steps = choices * _STEPS_PER_NUMBER  # one number for each choice, such as a round's totals
    # Each estimate covers the method's own work. The return statement adds what all methods share.
    match question.counting_method.counter:
        case "plurality" | "yes_or_no":
            counting_steps = 0
        case "highest_averages":
            counting_steps = seats * (choices + _STEPS_PER_NUMBER)
        case "majority_judgment":
            counting_steps = choices * row_steps
        case "irv" | "scottish_stv":
            counting_steps = choices * row_steps + 2 * reading_steps
        case "schulze":
            counting_steps = choices * row_steps + 2 * reading_steps + choices**3
        case "star":  # for each seat, all choices may tie and be compared in pairs
            counting_steps = seats * (2 * row_steps + reading_steps + answers * choices**2 // 2)
        case "meek":
            # Only elected candidates make a round iterate. The iterations have no simple bound, and
            # a small surplus among many votes converges slowly, so this errs towards the child.
            iterations = choices * (weight + 30 * seats) if seats > 1 else 0
            counting_steps = (
                2 * choices * row_steps
                + 2 * reading_steps
                + iterations * (answers * seats + choices)
            )
        case _:  # no estimate
            counting_steps = MAX_STEPS_IN_THREAD
    return _STEPS_PER_QUESTION + reading_steps + 2 * row_steps + counting_steps
