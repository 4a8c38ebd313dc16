"""The data that the timeline draws: counts over time, bars for faults, and the axes' ticks."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from math import ceil, floor, log10

from quorate_operations.chaos.run.records import NOT_DONE, UNKNOWN, Fault, Run
from quorate_operations.chaos.run.report.figures import duration_s

MAX_BINS = 300
MIN_BIN_S = 1.0
_ROUNDING_ERROR = 1e-9


@dataclass(frozen=True, slots=True)
class Bins:
    """The run in equal periods, with the calls that ended in each.

    Attributes:
        acknowledged: the acknowledged casts.
        not_done: the calls of any kind that definitely failed.
        unknown: the calls of any kind whose outcome was unknown.
    """

    width_s: float
    acknowledged: Sequence[int]
    not_done: Sequence[int]
    unknown: Sequence[int]

    @property
    def span_s(self) -> float:
        """The time that all bins cover."""
        return self.width_s * len(self.acknowledged)

    @property
    def peak(self) -> float:
        """The highest rate of acknowledged casts per second."""
        return max(self.acknowledged) / self.width_s


@dataclass(frozen=True, slots=True)
class Bar:
    """One fault, or several of one kind that are too close to be drawn apart."""

    start_s: float
    end_s: float
    majority: bool
    targets: tuple[str, ...]


def bin_calls(run: Run) -> Bins:
    """Count the calls over time, in at least one bin and at most `MAX_BINS`."""
    span_s = duration_s(run)
    if not run.stopped:
        span_s = max(span_s, run.seconds)
    width_s = max(MIN_BIN_S, round_step(span_s, MAX_BINS))
    bin_count = max(1, ceil(span_s / width_s))

    acknowledged = [0] * bin_count
    not_done = [0] * bin_count
    unknown = [0] * bin_count
    for op in run.ops:
        index = min(bin_count - 1, int(op.end_s / width_s))
        if op.outcome == NOT_DONE:
            not_done[index] += 1
        elif op.outcome == UNKNOWN:
            unknown[index] += 1
        elif op.kind == "cast" and op.acknowledged:
            acknowledged[index] += 1
    return Bins(width_s, acknowledged, not_done, unknown)


def fault_lanes(faults: Iterable[Fault], closest_s: float) -> dict[str, list[Bar]]:
    """Return the bars of each kind of fault. Faults closer than `closest_s` share a bar.

    The bars of a lost majority come last, so that they are drawn on top.
    """
    faults_by_kind: dict[str, list[Fault]] = {}
    for fault in sorted(faults, key=lambda fault: fault.start_s):
        faults_by_kind.setdefault(fault.kind, []).append(fault)

    lanes: dict[str, list[Bar]] = {}
    for kind, of_kind in faults_by_kind.items():
        majority_kept = [fault for fault in of_kind if fault.majority]
        majority_lost = [fault for fault in of_kind if not fault.majority]
        lanes[kind] = _to_bars(majority_kept, closest_s) + _to_bars(majority_lost, closest_s)
    return lanes


def round_step(span: float, parts: int) -> float:
    """Return the smallest round step that divides `span` into at most `parts` parts.

    A round step is 1, 2 or 5 times a power of ten.
    """
    if span <= 0:
        return 1.0
    exact_step = span / parts
    power = 10.0 ** floor(log10(exact_step))
    for factor in (1, 2, 5):
        if power * factor >= exact_step * (1 - _ROUNDING_ERROR):
            return power * factor
    return power * 10


def ticks(span: float, parts: int) -> list[float]:
    """Return the ticks of an axis from zero to `span`."""
    step = round_step(span, parts)
    steps = floor(span / step + _ROUNDING_ERROR)
    return [step * number for number in range(steps + 1)]


def _to_bars(faults: Iterable[Fault], closest_s: float) -> list[Bar]:
    bars: list[Bar] = []
    for fault in faults:
        if bars and fault.start_s - bars[-1].end_s < closest_s:
            previous = bars.pop()
            end_s = max(previous.end_s, fault.end_s)
            targets = (*previous.targets, fault.target)
            bars.append(Bar(previous.start_s, end_s, fault.majority, targets))
        else:
            bars.append(Bar(fault.start_s, fault.end_s, fault.majority, (fault.target,)))
    return bars
