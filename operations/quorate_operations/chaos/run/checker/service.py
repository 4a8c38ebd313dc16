"""The check that service returns soon after a fault, and goes on while a majority can work.

The time limit runs from the first change that was requested after the fault's end. If a majority
can work during the fault, another limit runs from its start.

- Any answer that went through the log proves service, even a rejection. INVALID_TOKEN does not,
  because a node gives it by itself.
- A limit counts only if a client is still waiting when it expires.
- A limit does not count if another fault overlaps it, since the two may leave no majority. Of
  such faults, the one that is undone last is judged.
"""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from itertools import accumulate

from quorate_operations.chaos.run.records import CHANGES, Fault, Op, Run, Violation

BACK_WITHIN_S = 15.0
"""How soon a change must be answered."""
STILL_WAITING_S = 5.0
"""A client counts as still waiting if it gave up at most this long before the limit."""


class _Changes:
    """The times at which a run's changes were requested and answered."""

    def __init__(self, run: Run) -> None:
        changes = [op for op in run.ops if op.kind in CHANGES]
        changes.sort(key=lambda op: op.start_s)
        self._starts = [op.start_s for op in changes]
        self._ends = [op.end_s for op in changes]
        # For each change, the earliest answer to it or to any change that started later.
        answers_backwards = (_answered_s(op) for op in reversed(changes))
        self._first_answers = list(accumulate(answers_backwards, min))
        self._first_answers.reverse()

    def first_after(self, since_s: float) -> tuple[float, float]:
        """Return the first start and the first answer of the changes since then, or infinity."""
        index = bisect_left(self._starts, since_s)
        if index == len(self._starts):
            return math.inf, math.inf
        return self._starts[index], self._first_answers[index]

    def was_awaited(self, since_s: float, due_s: float) -> bool:
        """Return whether a client still waited at `due_s` for a change since `since_s`."""
        first = bisect_left(self._starts, since_s)
        last = bisect_right(self._starts, due_s)
        return max(self._ends[first:last], default=-math.inf) > due_s - STILL_WAITING_S


def check_service(run: Run) -> Iterator[Violation]:
    """Yield the faults during or after which no change was answered in time."""
    changes = _Changes(run)
    run_end_s = max((op.end_s for op in run.ops), default=run.seconds)
    for fault in run.faults:
        if fault.majority:
            yield from _check_period(run, changes, fault, fault.start_s, fault.end_s)
        yield from _check_period(run, changes, fault, fault.end_s, run_end_s)


def _check_period(
    run: Run, changes: _Changes, fault: Fault, since_s: float, until_s: float
) -> Iterator[Violation]:
    asked_s, answered_s = changes.first_after(since_s)
    due_s = asked_s + BACK_WITHIN_S
    if answered_s <= due_s or due_s > until_s:
        return
    if asked_s > since_s + BACK_WITHIN_S or not changes.was_awaited(since_s, due_s):
        return
    other_faults = (other for other in run.faults if other is not fault)
    if any(other.start_s <= due_s and other.end_s > since_s for other in other_faults):
        return
    yield Violation(
        "service-not-back",
        f"{fault.kind} of {fault.target} at {fault.start_s:.3f}-{fault.end_s:.3f} s:"
        f" no change asked for from {asked_s:.3f} s on was answered by {due_s:.3f} s",
    )


def _answered_s(op: Op) -> float:
    went_through_log = op.answered and op.outcome != "INVALID_TOKEN"
    return op.end_s if went_through_log else math.inf
