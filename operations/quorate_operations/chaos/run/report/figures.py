"""The numbers of the report, computed from the record alone."""

from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from quorate_operations.chaos.run.records import CHANGES, NOT_DONE, UNKNOWN, CallKind, Op, Run
from quorate_operations.chaos.run.report.periods import Periods, measure_periods
from quorate_operations.chaos.run.report.slow_casts import SlowCast, find_slow_casts


@dataclass(frozen=True, slots=True)
class CallFigures:
    """The calls of one kind. A change is acknowledged or rejected, and a read is answered."""

    calls: int
    acknowledged: int
    rejected: int
    answered: int
    not_done: int
    unknown: int


@dataclass(frozen=True, slots=True)
class BallotSum:
    """The sum that leads from the answers that voters got to the first node's final results.

    `casts - repeated = acknowledged`, and `acknowledged - annulled - missing + surplus = counted`.

    Attributes:
        casts: the casts that were told COUNTED.
        acknowledged: the different ballots among those casts.
        annulled: acknowledged ballots in elections that an officer annulled.
        missing: how many ballots the results have fewer than were acknowledged.
        surplus: how many they have more, as when a voter never got the answer.
        counted: the ballots in the results, or None if no node reported its final state.
    """

    casts: int
    acknowledged: int
    annulled: int = 0
    missing: int = 0
    surplus: int = 0
    counted: int | None = None

    @property
    def repeated(self) -> int:
        """The casts that repeated a ballot, and got its first answer again."""
        return self.casts - self.acknowledged


@dataclass(frozen=True, slots=True)
class Figures:
    """The figures of a run.

    Attributes:
        lasted_s: when the last call or fault ended.
        acknowledged: the acknowledged changes, repetitions included.
        rejected: the rejections by kind of call and outcome, the most frequent first.
        unknown: the changes that got no answer.
        resolved: those of them whose outcome another call revealed.
        silent: the nodes that reported no final state.
        digests: the different digests among the final states.
    """

    lasted_s: float
    calls: Mapping[CallKind, CallFigures]
    acknowledged: int
    rejected: Mapping[tuple[CallKind, str], int]
    ballots: BallotSum
    unknown: int
    resolved: int
    periods: Periods
    slow_casts: tuple[SlowCast, ...]
    silent: tuple[str, ...]
    digests: frozenset[str]

    @property
    def digests_equal(self) -> bool:
        """Whether every node reported the same final digest."""
        return not self.silent and len(self.digests) == 1

    @property
    def throughput(self) -> float:
        """The acknowledged changes per second."""
        return self.acknowledged / self.lasted_s if self.lasted_s else 0.0


def compute_figures(run: Run) -> Figures:
    """Compute the figures of a run."""
    calls = _count_calls(run.ops)
    rejected = Counter((op.kind, op.outcome) for op in run.ops if _classify(op) == "rejected")
    unknown = [op for op in run.ops if op.kind in CHANGES and op.outcome == UNKNOWN]
    settled_requests = {_request_of(op) for op in run.ops if _settles_request(op)}
    reporting_nodes = {final.node for final in run.finals}
    return Figures(
        lasted_s=duration_s(run),
        calls=calls,
        acknowledged=sum(of_kind.acknowledged for of_kind in calls.values()),
        rejected=dict(rejected.most_common()),
        ballots=_sum_ballots(run),
        unknown=len(unknown),
        resolved=sum(_request_of(op) in settled_requests for op in unknown),
        periods=measure_periods(run),
        slow_casts=find_slow_casts(run),
        silent=tuple(sorted(set(run.nodes) - reporting_nodes)),
        digests=frozenset(final.digest for final in run.finals),
    )


def duration_s(run: Run) -> float:
    """Return when the last call or fault ended."""
    last_call_s = max((op.end_s for op in run.ops), default=0.0)
    last_fault_s = max((fault.end_s for fault in run.faults), default=0.0)
    return max(last_call_s, last_fault_s)


def _sum_ballots(run: Run) -> BallotSum:
    casts = [op for op in run.ops if op.kind == "cast" and op.acknowledged]
    election_of_ballot = {_request_of(op): op.election for op in casts}
    if not run.finals:
        return BallotSum(casts=len(casts), acknowledged=len(election_of_ballot))

    final = run.finals[0]
    acknowledged = Counter(election_of_ballot.values())
    counted = Counter({name: sum(counts.values()) for name, counts in final.results.items()})
    withdrawn = {op.election for op in run.ops if op.kind == "withdraw" and op.acknowledged}
    # Subtracting counters keeps only the elections with a positive difference.
    uncounted = acknowledged - counted
    annulled = sum(uncounted[election] for election in withdrawn)
    return BallotSum(
        casts=len(casts),
        acknowledged=acknowledged.total(),
        annulled=annulled,
        missing=uncounted.total() - annulled,
        surplus=(counted - acknowledged).total(),
        counted=final.ballots,
    )


def _count_calls(ops: Sequence[Op]) -> dict[CallKind, CallFigures]:
    classes_by_kind: defaultdict[CallKind, Counter[str]] = defaultdict(Counter)
    for op in ops:
        classes_by_kind[op.kind][_classify(op)] += 1
    return {
        kind: CallFigures(
            calls=classes.total(),
            acknowledged=classes["acknowledged"],
            rejected=classes["rejected"],
            answered=classes["answered"],
            not_done=classes[NOT_DONE],
            unknown=classes[UNKNOWN],
        )
        for kind, classes in sorted(classes_by_kind.items())
    }


def _classify(op: Op) -> str:
    """Return "acknowledged", "rejected", "answered", NOT_DONE or UNKNOWN."""
    if not op.answered:
        return op.outcome
    if op.kind not in CHANGES:
        return "answered"
    return "acknowledged" if op.acknowledged else "rejected"


def _settles_request(op: Op) -> bool:
    """Return whether a call reveals the outcome of its request. A check may come too early."""
    if op.kind == "check":
        return op.outcome in {"COUNTED", "NOT_COUNTED"}
    return op.kind in CHANGES and op.answered


def _request_of(op: Op) -> tuple[str, ...]:
    """Identify a call's request: by its id or, if it has none, by its content."""
    if op.request_id:
        return (op.request_id,)
    return (op.kind, op.election, op.voter)
