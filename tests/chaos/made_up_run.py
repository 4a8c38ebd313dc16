"""A made-up run of realistic size, to try the report with: the same seed, the same run."""

import random
from bisect import bisect_right
from collections.abc import Mapping
from dataclasses import replace

from quorate_operations.chaos.run.records import (
    NOT_DONE,
    UNKNOWN,
    CallKind,
    Fault,
    NodeFinal,
    Op,
    Run,
    Verdict,
)

NODES = ("n1", "n2", "n3", "n4", "n5")
GENTLE = (
    "kill-follower",
    "kill-leader",
    "pause-leader",
    "partition-leader",
    "partition-one-way",
    "flapping-follower",
    "packet-loss",
    "latency",
    "clock-jump",
    "slow-disk",
    "rolling-restart",
    "leader-transfer",
    "power-cut-in-snapshot",
)
HARSH = ("kill-majority", "kill-all", "power-cut-all", "power-cut-in-snapshot")
ANSWERS: Mapping[CallKind, str] = {
    "cast": "COUNTED",
    "check": "COUNTED",
    "results": "ELECTION_OPEN",
    "election": "OPEN",
    "create": "CREATED",
    "extend": "EXTENDED",
    "register": "REGISTERED",
}
PROCESSES = 24
TIMEOUT_S = 10.0
VERDICT = Verdict(lost=0, doubled=0, unresolved=0, histories=312, undecided=0, violations=())


def made_up_run(
    *, seed: int = 7, seconds: float = 600, faults: int = 100, ops: int = 20_000
) -> Run:
    """Make a run in which every promise was kept."""
    rng = random.Random(seed)  # noqa: S311 - the same each time
    done = _faults(rng, seconds, faults)
    outages = _outages(rng, done)
    calls: list[Op] = []
    think_s = PROCESSES * seconds / ops
    for number in range(PROCESSES):
        calls += _process(rng, f"p{number}", seconds, think_s, outages)
    calls.sort(key=lambda op: op.end_s)
    return Run(
        seed=seed,
        nodes=NODES,
        seconds=seconds,
        machine="2 cores, 8 GB, Linux, a made-up machine",
        faults=tuple(done),
        ops=tuple(calls),
        finals=_finals(calls),
        left_out={"full-disk": "not root: no tmpfs can be mounted", "clock-skew": "no faketime"},
        command=f"make chaos SECONDS={seconds:g} SEED={seed}",
    )


def _faults(rng: random.Random, seconds: float, count: int) -> list[Fault]:
    done: list[Fault] = []
    for number in range(count):
        harsh = rng.random() < 0.2
        start_s = seconds * (number + 0.3) / count
        lasts_s = rng.uniform(0.05, 1.3) * min(6.0, seconds / count)
        done.append(
            Fault(
                kind=rng.choice(HARSH if harsh else GENTLE),
                target=rng.choice(NODES),
                start_s=start_s,
                end_s=start_s + lasts_s,
                majority=not harsh,
            )
        )
    return done


def _outages(rng: random.Random, faults: list[Fault]) -> list[tuple[float, float]]:
    """Tell when nothing works: after a leader is lost, and until a majority is back."""
    outages: list[tuple[float, float]] = []
    for fault in faults:
        if not fault.majority:
            outages.append((fault.start_s, fault.end_s + rng.uniform(0.5, 1.5)))
        elif "leader" in fault.kind:
            outages.append((fault.start_s, fault.start_s + rng.uniform(0.3, 1.2)))
    return outages


def _process(
    rng: random.Random,
    process: str,
    seconds: float,
    think_s: float,
    outages: list[tuple[float, float]],
) -> list[Op]:
    calls: list[Op] = []
    now = rng.random() * think_s
    again: Op | None = None
    while now < seconds:
        wanted = again or _wanted(rng, process, len(calls))
        op = _call(rng, wanted, now, outages)
        calls.append(op)
        again = op if op.outcome == UNKNOWN and op.request_id else None
        now = op.end_s + rng.expovariate(1 / think_s)
    return calls


def _wanted(rng: random.Random, process: str, number: int) -> Op:
    kind = rng.choices(tuple(ANSWERS), (80, 5, 4, 4, 2, 2, 3))[0]
    outcome = ANSWERS[kind]
    if kind == "cast":
        outcome = rng.choices(("COUNTED", "ALREADY_CAST", "ELECTION_CLOSED"), (94, 4, 2))[0]
    return Op(
        process=process,
        kind=kind,
        start_s=0,
        end_s=0,
        outcome=outcome,
        election=f"e{number // 50}",
        voter=f"{process}-v{number}",
        request_id=f"{rng.getrandbits(128):032x}" if kind in {"cast", "create", "extend"} else "",
        choice=rng.choice(("yes", "no")) if kind == "cast" else "",
    )


def _call(rng: random.Random, wanted: Op, now: float, outages: list[tuple[float, float]]) -> Op:
    after = bisect_right(outages, (now, 1e9))
    back_s = max((end_s for _, end_s in outages[max(0, after - 3) : after]), default=0.0)
    waits_s = max(0.0, back_s - now) + rng.lognormvariate(-4.5, 0.5)
    outcome = "COUNTED" if wanted.outcome == UNKNOWN else wanted.outcome
    if waits_s > TIMEOUT_S or (back_s > now and rng.random() < 0.2):
        waits_s = min(waits_s, TIMEOUT_S)
        outcome = UNKNOWN if rng.random() < 0.5 else NOT_DONE
    return replace(wanted, start_s=now, end_s=now + waits_s, outcome=outcome)


def _finals(calls: list[Op]) -> tuple[NodeFinal, ...]:
    results: dict[str, dict[str, int]] = {}
    for op in calls:
        if op.kind == "cast" and op.acknowledged:
            counts = results.setdefault(op.election, {})
            counts[op.choice] = counts.get(op.choice, 0) + 1
    digest = "5f3a9c0d" * 8
    return tuple(
        NodeFinal(node=node, applied_index=len(calls), digest=digest, results=results)
        for node in NODES
    )
