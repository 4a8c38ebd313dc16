"""The report as JSON.

These keys are always present:

- `version`: 1. It changes if a key is removed or changes its meaning.
- `passed`: whether every guarantee held.
- `seed`, `command` (which replays the schedule), `machine`, `nodes`.
- `seconds` as requested, `lasted_s` until the last call or fault ended, and `stopped`: why the run
  ended early, or null.
- `faults`: `events` lists each fault with its times, `done` sums them up by kind, and `left_out`
  has the reason for each kind that was impossible.
- `calm` and `whole`: the longest pause and the latency outside faults, and in the whole run.
- `slow_casts`: the `count` of casts that waited long beside a healthy majority (see `slow_casts`),
  and the 50 `longest`, each with its `attempts`. They do not change `passed`.
- `calls`: the outcomes by kind of call. `rejected`: the rejections by kind and outcome.
- `acknowledged` and `throughput_per_s`: the acknowledged changes, repetitions included.
- `ballots`: the checker's `lost`, `doubled` and `unresolved`, and the sum
  `acknowledged - annulled - missing + surplus = counted` (see `figures.BallotSum`).
- `unknown`: the `changes` that got no answer, and how many were `resolved` by another call.
- `linearizability`: the decided `histories`, and the `undecided` ones.
- `digests`: whether they are `equal`, the `silent` nodes, and the final state of the `nodes`.
- `violations`: their `count`, and the `first` 50.

A latency is null if no cast was acknowledged. A pause is null if no change was pending.
"""

from dataclasses import asdict

from quorate_operations.chaos.run.records import Attempt, Fault, Run, Verdict
from quorate_operations.chaos.run.report.figures import Figures, compute_figures
from quorate_operations.chaos.run.report.periods import FaultFigures, Latency, Service
from quorate_operations.chaos.run.report.slow_casts import SlowCast

VERSION = 1
MAX_LISTED_VIOLATIONS = 50
MAX_LISTED_SLOW_CASTS = 50
_MILLISECONDS = 3  # decimal places
_MICROSECONDS = 6

Document = dict[str, object]


def build_document(run: Run, verdict: Verdict) -> Document:
    """Return the JSON report."""
    figures = compute_figures(run)
    return {
        "version": VERSION,
        "passed": verdict.passed,
        "seed": run.seed,
        "command": run.command,
        "machine": run.machine,
        "nodes": list(run.nodes),
        "seconds": run.seconds,
        "lasted_s": round(figures.lasted_s, _MILLISECONDS),
        "stopped": run.stopped or None,
        "faults": {
            "events": [_fault_event(fault) for fault in run.faults],
            "done": [_fault_group(group) for group in figures.periods.faults],
            "left_out": dict(run.left_out),
        },
        "calm": _service(figures.periods.calm),
        "whole": _service(figures.periods.whole),
        "slow_casts": {
            "count": len(figures.slow_casts),
            "longest": [_slow_cast(slow) for slow in figures.slow_casts[:MAX_LISTED_SLOW_CASTS]],
        },
        "calls": {kind: asdict(calls) for kind, calls in figures.calls.items()},
        "acknowledged": figures.acknowledged,
        "throughput_per_s": round(figures.throughput, 3),
        "rejected": _rejections(figures),
        "ballots": _ballots(verdict, figures),
        "unknown": {"changes": figures.unknown, "resolved": figures.resolved},
        "linearizability": {"histories": verdict.histories, "undecided": verdict.undecided},
        "digests": _digests(run, figures),
        **run.further_figures(),
        "violations": _violations(verdict),
    }


def _ballots(verdict: Verdict, figures: Figures) -> Document:
    ballots = figures.ballots
    return {
        "acknowledged": ballots.acknowledged,
        "annulled": ballots.annulled,
        "missing": ballots.missing,
        "surplus": ballots.surplus,
        "counted": ballots.counted,
        "lost": verdict.lost,
        "doubled": verdict.doubled,
        "unresolved": verdict.unresolved,
    }


def _digests(run: Run, figures: Figures) -> Document:
    nodes = {
        final.node: {
            "applied_index": final.applied_index,
            "digest": final.digest,
            "ballots": final.ballots,
        }
        for final in run.finals
    }
    return {"equal": figures.digests_equal, "silent": list(figures.silent), "nodes": nodes}


def _violations(verdict: Verdict) -> Document:
    listed = verdict.violations[:MAX_LISTED_VIOLATIONS]
    return {
        "count": len(verdict.violations),
        "first": [{"rule": violation.rule, "what": violation.evidence} for violation in listed],
    }


def _slow_cast(slow: SlowCast) -> Document:
    cast = slow.cast
    return {
        "process": cast.process,
        "request_id": cast.request_id,
        "by_stream": cast.by_stream,
        "start_s": round(cast.start_s, _MILLISECONDS),
        "waited_s": round(slow.waited_s, _MILLISECONDS),
        "outcome": cast.outcome,
        "faults": [_fault_event(fault) for fault in slow.faults],
        "attempts": [_attempt(attempt) for attempt in cast.attempts],
    }


def _attempt(attempt: Attempt) -> Document:
    return {
        "node": attempt.node,
        "start_s": round(attempt.start_s, _MILLISECONDS),
        "end_s": round(attempt.end_s, _MILLISECONDS),
        "result": attempt.result,
    }


def _fault_event(fault: Fault) -> Document:
    return {
        "kind": fault.kind,
        "target": fault.target,
        "start_s": round(fault.start_s, _MILLISECONDS),
        "end_s": round(fault.end_s, _MILLISECONDS),
        "majority": fault.majority,
    }


def _fault_group(group: FaultFigures) -> Document:
    return {
        "kind": group.kind,
        "majority": group.majority,
        "times": group.times,
        "seconds": round(group.seconds, _MILLISECONDS),
        **_service(group.service),
        "longest_pause_alone_s": _round_pause(group.alone_s),
    }


def _service(service: Service) -> Document:
    return {"longest_pause_s": _round_pause(service.pause_s), "latency": _latency(service.latency)}


def _round_pause(seconds: float | None) -> float | None:
    return None if seconds is None else round(seconds, _MILLISECONDS)


def _latency(latency: Latency | None) -> Document | None:
    if latency is None:
        return None
    return {
        "casts": latency.casts,
        "median_s": round(latency.median_s, _MICROSECONDS),
        "p99_s": round(latency.p99_s, _MICROSECONDS),
        "longest_s": round(latency.longest_s, _MICROSECONDS),
    }


def _rejections(figures: Figures) -> dict[str, dict[str, int]]:
    by_kind: dict[str, dict[str, int]] = {}
    for (kind, outcome), count in figures.rejected.items():
        by_kind.setdefault(kind, {})[outcome] = count
    return by_kind
