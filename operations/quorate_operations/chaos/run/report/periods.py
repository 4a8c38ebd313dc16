"""The pauses and latencies of the service: outside faults, during each kind, and overall."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from statistics import quantiles

from quorate_operations.chaos.run.records import Fault, Run
from quorate_operations.chaos.run.report.active_faults import ActiveFaults, FaultGroup
from quorate_operations.chaos.run.report.pauses import Interval, find_pauses, longest_during


@dataclass(frozen=True, slots=True)
class Latency:
    """The durations of acknowledged casts, each with its retries and failover."""

    casts: int
    median_s: float
    p99_s: float
    longest_s: float


@dataclass(frozen=True, slots=True)
class Service:
    """The quality of service in a period.

    Attributes:
        pause_s: the longest pause, or None if no change was pending.
        latency: None if no cast was acknowledged.
    """

    pause_s: float | None
    latency: Latency | None


@dataclass(frozen=True, slots=True)
class FaultFigures:
    """The faults of one `FaultGroup`, and the service during them.

    Attributes:
        times: their number.
        seconds: their total duration.
        alone_s: the longest pause that no other kind of fault overlaps.
    """

    kind: str
    majority: bool
    times: int
    seconds: float
    service: Service
    alone_s: float | None


@dataclass(frozen=True, slots=True)
class Periods:
    """The service outside all faults, in the whole run, and by fault in order of appearance."""

    calm: Service
    whole: Service
    faults: tuple[FaultFigures, ...]


def measure_periods(run: Run) -> Periods:
    """Assign each pause and each acknowledged cast to the faults that it overlaps."""
    active_faults = ActiveFaults(run.faults)

    pauses = find_pauses(run.ops)
    pauses_by_causes: defaultdict[frozenset[FaultGroup], list[Interval]] = defaultdict(list)
    for pause in pauses:
        pauses_by_causes[active_faults.during(pause.start_s, pause.end_s)].append(pause)

    all_durations: list[float] = []
    calm_durations: list[float] = []
    durations_by_group: defaultdict[FaultGroup, list[float]] = defaultdict(list)
    for op in run.ops:
        if op.kind != "cast" or not op.acknowledged:
            continue
        duration_s = op.end_s - op.start_s
        all_durations.append(duration_s)
        groups = active_faults.during(op.start_s, op.end_s)
        if not groups:
            calm_durations.append(duration_s)
        for group in groups:
            durations_by_group[group].append(duration_s)

    fault_figures = tuple(
        FaultFigures(
            kind=group.kind,
            majority=group.majority,
            times=len(faults),
            seconds=sum(fault.end_s - fault.start_s for fault in faults),
            service=Service(_longest_in(faults, pauses), latency_of(durations_by_group[group])),
            alone_s=_longest_in(faults, pauses_by_causes[frozenset({group})]),
        )
        for group, faults in _group_faults(run.faults).items()
    )
    return Periods(
        calm=Service(_longest(pauses_by_causes[frozenset()]), latency_of(calm_durations)),
        whole=Service(_longest(pauses), latency_of(all_durations)),
        faults=fault_figures,
    )


def latency_of(durations_s: Iterable[float]) -> Latency | None:
    """Sum up the durations of casts, with interpolated percentiles. Return None for none."""
    durations = sorted(durations_s)
    if not durations:
        return None
    longest_s = durations[-1]
    if len(durations) == 1:  # `quantiles` needs two
        return Latency(casts=1, median_s=longest_s, p99_s=longest_s, longest_s=longest_s)
    percentiles = dict(enumerate(quantiles(durations, n=100, method="inclusive"), start=1))
    return Latency(len(durations), percentiles[50], percentiles[99], longest_s)


def _group_faults(faults: Iterable[Fault]) -> dict[FaultGroup, list[Fault]]:
    by_group: dict[FaultGroup, list[Fault]] = {}
    for fault in sorted(faults, key=lambda fault: fault.start_s):
        by_group.setdefault(FaultGroup(fault.kind, fault.majority), []).append(fault)
    return by_group


def _longest(pauses: Iterable[Interval]) -> float | None:
    return max((pause.end_s - pause.start_s for pause in pauses), default=None)


def _longest_in(faults: Iterable[Fault], pauses: Sequence[Interval]) -> float | None:
    lengths = (longest_during(pauses, fault.start_s, fault.end_s) for fault in faults)
    return max((length for length in lengths if length is not None), default=None)
