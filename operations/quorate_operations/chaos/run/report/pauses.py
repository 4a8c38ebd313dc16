"""Finding the times in which the service stood still, as clients saw it.

A pause is the time from one acknowledged change to the next, while changes were pending. Only a
change that was acknowledged or never answered counts as pending, since a rejection is service too.

If no change was pending for longer than `REST_S`, the workload rested. A rest is not a pause.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import NamedTuple

from quorate_operations.chaos.run.records import CHANGES, Fault, Op

REST_S = 1.0


class Interval(NamedTuple):
    """The time between two seconds of the run."""

    start_s: float
    end_s: float


def find_pauses(ops: Iterable[Op]) -> list[Interval]:
    """Return all pauses, however short, in order. They do not overlap."""
    changes = [op for op in ops if op.kind in CHANGES]
    pending = [Interval(op.start_s, op.end_s) for op in changes if _shows_pause(op)]
    acknowledged_s = sorted(op.end_s for op in changes if op.acknowledged)

    pauses: list[Interval] = []
    for busy in merge_intervals(pending, max_gap_s=REST_S):
        first = bisect_left(acknowledged_s, busy.start_s)
        last = bisect_right(acknowledged_s, busy.end_s)
        for start_s, end_s in pairwise([busy.start_s, *acknowledged_s[first:last], busy.end_s]):
            if start_s < end_s:
                pauses.append(Interval(start_s, end_s))
    return pauses


def longest_during(pauses: Sequence[Interval], start_s: float, end_s: float) -> float | None:
    """Return the length of the longest pause that overlaps a fault, or None if none does.

    A pause that began earlier counts from the fault's start. One that outlasts the fault counts
    until the service is back.
    """
    first = bisect_right(pauses, start_s, key=lambda pause: pause.end_s)
    last = bisect_right(pauses, end_s, key=lambda pause: pause.start_s)
    lengths = (pause.end_s - max(pause.start_s, start_s) for pause in pauses[first:last])
    return max(lengths, default=None)


def times_without_majority(faults: Iterable[Fault]) -> list[Interval]:
    """Return the times in which no majority could work, in order and without overlaps."""
    outages = [Interval(fault.start_s, fault.end_s) for fault in faults if not fault.majority]
    return merge_intervals(outages)


def merge_intervals(intervals: Iterable[Interval], max_gap_s: float = 0.0) -> list[Interval]:
    """Join the intervals that are at most `max_gap_s` apart, and return them in order."""
    merged: list[Interval] = []
    for interval in sorted(intervals):
        if merged and interval.start_s <= merged[-1].end_s + max_gap_s:
            previous = merged.pop()
            merged.append(Interval(previous.start_s, max(previous.end_s, interval.end_s)))
        else:
            merged.append(interval)
    return merged


def _shows_pause(change: Op) -> bool:
    return change.acknowledged or not change.answered
