"""Finding the casts that waited long although a majority of the nodes was working.

A majority *stands* from the moment that the nodes are ready, until a fault leaves too few that can
work. It is *settled* once it has stood for `SETTLED_AFTER_S`. A cast is slow if it waited longer
than `SLOW_S` while a majority was settled without a break, whatever its outcome.

A slow cast breaks no guarantee, since a busy machine can cause it too.
"""

import math
from dataclasses import dataclass, replace

from quorate_operations.chaos.run.records import SLOW_S, Fault, Op, Run
from quorate_operations.chaos.run.report.pauses import Interval, times_without_majority

SETTLED_AFTER_S = 5.0


@dataclass(frozen=True, slots=True)
class SlowCast:
    """A slow cast, and the faults that overlap it."""

    cast: Op
    faults: tuple[Fault, ...]

    @property
    def waited_s(self) -> float:
        """How long the whole call took."""
        return self.cast.end_s - self.cast.start_s


def find_slow_casts(run: Run) -> tuple[SlowCast, ...]:
    """Return the slow casts, the longest first."""
    settled_times = _find_settled_times(run)
    slow_casts: list[SlowCast] = []
    for op in run.ops:
        if op.kind != "cast" or op.end_s - op.start_s <= SLOW_S:
            continue
        if any(_overlap_s(op, settled) > SLOW_S for settled in settled_times):
            faults = tuple(fault for fault in run.faults if _overlap_s(op, fault) >= 0)
            slow_casts.append(SlowCast(op, faults))
    return tuple(sorted(slow_casts, key=lambda slow: slow.waited_s, reverse=True))


def _find_settled_times(run: Run) -> list[Interval]:
    settled_times: list[Interval] = []
    stands_since_s = 0.0  # a run begins when all nodes are ready
    until_ready = [replace(fault, end_s=fault.ready_s or fault.end_s) for fault in run.faults]
    for outage in times_without_majority(until_ready):
        settled_times.append(Interval(stands_since_s + SETTLED_AFTER_S, outage.start_s))
        stands_since_s = outage.end_s
    settled_times.append(Interval(stands_since_s + SETTLED_AFTER_S, math.inf))
    return settled_times


def _overlap_s(cast: Op, period: Interval | Fault) -> float:
    """Return the time that both have in common, which is negative if they are apart."""
    return min(cast.end_s, period.end_s) - max(cast.start_s, period.start_s)
