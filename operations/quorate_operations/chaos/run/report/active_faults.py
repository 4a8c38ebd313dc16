"""An index of the kinds of fault that were active at each time."""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Iterable
from typing import NamedTuple

from quorate_operations.chaos.run.records import Fault


class FaultGroup(NamedTuple):
    """The faults of one row in the report: those of one kind that kept, or lost, the majority."""

    kind: str
    majority: bool


class ActiveFaults:
    """Finds the faults that were active during a call, by binary search."""

    def __init__(self, faults: Iterable[Fault]) -> None:
        starting: defaultdict[float, list[FaultGroup]] = defaultdict(list)
        ending: defaultdict[float, list[FaultGroup]] = defaultdict(list)
        for fault in faults:
            group = FaultGroup(fault.kind, fault.majority)
            starting[fault.start_s].append(group)
            ending[fault.end_s].append(group)
        self._times = sorted(starting.keys() | ending.keys())

        # The segments alternate: before the first time, at it, between it and the second, at the
        # second, and so on. A time is a segment of its own because a fault includes both its ends.
        self._segments: list[frozenset[FaultGroup]] = [frozenset()]
        active: Counter[FaultGroup] = Counter()
        for time_s in self._times:
            active += Counter(starting[time_s])
            self._segments.append(frozenset(active))
            active -= Counter(ending[time_s])
            self._segments.append(frozenset(active))

    def during(self, start_s: float, end_s: float) -> frozenset[FaultGroup]:
        """Return the groups that were active at any time from `start_s` to `end_s`."""
        first = self._segment_index(start_s)
        last = self._segment_index(end_s)
        return self._segments[first].union(*self._segments[first + 1 : last + 1])

    def _segment_index(self, time_s: float) -> int:
        earlier_times = bisect_left(self._times, time_s)
        is_listed = earlier_times < len(self._times) and self._times[earlier_times] == time_s
        return 2 * earlier_times + 1 if is_listed else 2 * earlier_times
