"""How soon a restarted majority serves, while a fault stays on the third node.

    PYTHONPATH=tests python benchmarks/lasting_faults.py [--rounds 5] [--down 10] [--json]

Each fault of `make chaos LASTING=` befalls the leader of a new cluster, whose nodes have names. In
each round, a healthy node is killed, which ends the majority. After `--down` seconds it is started.
The times run from that start until the healthy nodes follow one leader, and until a new client,
which begins at the faulty node, has logged in and has its ballot counted. In the cluster without a
fault, two nodes are killed and started.

It needs root. Exits with 1 if a leader ever takes more than 5 s.
"""

import argparse
import asyncio
import json
import random
import statistics
import sys
import tempfile
import time
from contextlib import AsyncExitStack
from pathlib import Path

from chaos.faults.lasting import LASTING_FAULTS, lasting_fault, why_not_lasting
from chaos.faulty_first import faulty_first
from chaos.stage import Stage
from quorate_client import CastBallotOutcome, QuorateError
from quorate_operations.chaos.run.cluster import namespace
from support.nodes.one_ballot import prepare_ballot

NO_FAULT = "none"
GOAL_S = 5.0
GIVE_UP_S = 60.0


async def restart_majority(stage: Stage, number: int, down_s: float) -> dict[str, float]:
    """Take round `number`. Return the seconds until there was a leader, and a counted ballot."""
    ballot = await prepare_ballot(stage.profile)
    survivor = stage.healthy[number % len(stage.healthy)]
    restarted = [name for name in stage.healthy if name != survivor]
    await stage.for_each(stage.kill, restarted)
    await asyncio.sleep(down_s)
    started = time.monotonic()
    await stage.for_each(stage.start, restarted)
    await stage.wait_ready(timeout_s=GIVE_UP_S)
    leader_s = time.monotonic() - started
    outcome = await ballot.cast(GIVE_UP_S)
    ballot_s = time.monotonic() - started
    if outcome != CastBallotOutcome.COUNTED:
        raise QuorateError(f"the ballot was not counted: {outcome.name}")
    return {"leader": leader_s, "ballot": ballot_s}


async def measure(folder: Path, fault: str, options: argparse.Namespace) -> dict[str, list[float]]:
    """Return the seconds of each round, to a leader and to a ballot."""
    seconds: dict[str, list[float]] = {"leader": [], "ballot": []}
    async with AsyncExitStack() as stack:
        rng = random.Random(fault)  # noqa: S311 - not for keys
        stage = await stack.enter_async_context(Stage(folder / fault, rng=rng, by_name=True))
        if fault != NO_FAULT:
            await stack.enter_async_context(lasting_fault(stage, fault, of_leader=True))
            stack.enter_context(faulty_first(stage.faulty))
        for number in range(options.rounds):
            times = await restart_majority(stage, number, options.down)
            for event, time_s in times.items():
                seconds[event].append(time_s)
    return seconds


def summarize(seconds: list[float]) -> str:
    """Return the median, with the range in brackets."""
    return f"{statistics.median(seconds):.1f} s ({min(seconds):.1f} to {max(seconds):.1f})"


def main() -> None:
    """Run the benchmark."""
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--down", type=float, default=10.0, metavar="SECONDS")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    namespace.enter()
    for fault in LASTING_FAULTS:
        if reason := why_not_lasting(fault):
            sys.exit(f"error: this machine cannot make {fault}: {reason}")
    results = {}
    with tempfile.TemporaryDirectory(prefix="quorate-lasting-") as folder:
        for fault in (NO_FAULT, *LASTING_FAULTS):
            results[fault] = asyncio.run(measure(Path(folder), fault, options))
    if options.json:
        print(json.dumps(results, indent=2))
    else:
        print(f"{'fault':<14}{'a leader':<24}a first ballot   (goal: a leader in {GOAL_S:g} s)")
        for fault, seconds in results.items():
            print(f"{fault:<14}{summarize(seconds['leader']):<24}{summarize(seconds['ballot'])}")
    sys.exit(any(max(seconds["leader"]) > GOAL_S for seconds in results.values()))


if __name__ == "__main__":
    main()
