"""Play the stories of some seeds, or given steps. The first failure is shrunk, and ends the run."""

import argparse
import gc
import os
import sys
import time
from collections import deque
from concurrent.futures import ProcessPoolExecutor
from itertools import cycle, islice
from multiprocessing import get_context
from typing import NamedTuple

from lifecycle.machine import explore
from lifecycle.mutations import MUTATIONS, mutated
from lifecycle.script import MISHAPS, parse_steps
from lifecycle.story import Failure, play


def main():
    parser = argparse.ArgumentParser(prog="lifecycle.run", description=__doc__)
    parser.add_argument("--seeds", type=int, default=200, help="how many")
    parser.add_argument("--first", type=int, default=1, help="the first seed")
    parser.add_argument("--seed", type=int, help="only this one")
    parser.add_argument(
        "--steps", type=parse_steps, help="no seed, but these: 'found:7 announce:12'"
    )
    parser.add_argument(
        "--seconds", type=float, default=float("inf"), help="stop after about so long"
    )
    parser.add_argument("--mutation", choices=MUTATIONS, help="put a known fault back")
    parser.add_argument("--mishap", choices=MISHAPS, default="", help="for every step of a seed")
    parser.add_argument("--nodes", type=int, choices=(1, 3), default=1, help="3: with outages")
    parser.add_argument("--trace", action="store_true", help="print every story and its kinds")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)), help="processes")
    options = parser.parse_args()
    if options.seeds < 1:
        parser.error("--seeds must be at least 1")
    with mutated(options.mutation):
        return _replay(options) if options.steps else _search(options)


class Verdict(NamedTuple):
    """What became of one seed's story. `failure` is None if it passed."""

    seed: int
    steps_taken: int
    lines: list[str]
    failure: Failure | None


def _replay(options):
    story = play(options.steps)
    if story.failure:
        _print(story.failure.report(options.mutation))
    else:
        _print(*story.lines, "passed")
    return bool(story.failure)


def _search(options):
    seeds = range(options.first, options.first + options.seeds)
    if options.seed is not None:
        seeds = [options.seed]
    began = time.monotonic()
    passed = steps = 0
    failed = None
    for verdict in _verdicts(seeds, options):
        if verdict.failure:
            failed = verdict
            _print(
                f"seed {failed.seed} fails after {failed.steps_taken} steps: "
                f"{failed.failure.message}",
                f"to replay: {_replay_command(failed.seed, options)}",
            )
            break
        if options.trace:
            _print(*verdict.lines)
        _print(f"seed {verdict.seed}: {verdict.steps_taken} steps")
        passed += 1
        steps += verdict.steps_taken
    if failed:
        _shrink(failed, options)
    took_s = time.monotonic() - began
    failures = 1 if failed else 0
    _print(f"{passed} seeds with {steps} steps passed in {took_s:.0f} s, and {failures} failed")
    return bool(failed)


def _replay_command(seed, options):
    command = f"make lifecycle SEED={seed}"
    if options.mutation:
        command += f" MUTATION={options.mutation}"
    if options.mishap:
        command += f" MISHAP={options.mishap}"
    if options.nodes == 3:
        command += " NODES=3"
    return command


def _shrink(verdict, options):
    _print("shrinking, for five minutes at most ...")
    shortest = explore(verdict.seed, mishap=options.mishap, nodes=options.nodes).failure
    if shortest:
        _print(shortest.report(options.mutation))
    else:
        _print(verdict.failure.report(options.mutation), "It did not fail again.")


def _verdicts(seeds, options):
    """Yield each seed's verdict, in order. No seed begins once the time is over."""
    deadline = time.monotonic() + options.seconds
    running = deque()
    context = get_context("spawn")
    cores = context.SimpleQueue()
    for core in islice(cycle(os.sched_getaffinity(0)), options.jobs):
        cores.put(core)
    with ProcessPoolExecutor(options.jobs, context, _keep_to_one_core, [cores]) as pool:
        for seed in seeds:
            running.append(
                pool.submit(_verdict, seed, options.mutation, options.mishap, options.nodes)
            )
            if len(running) > options.jobs:
                yield running.popleft().result()
            if time.monotonic() > deadline:
                break
        for future in running:
            yield future.result()


def _keep_to_one_core(cores):
    """The threads of a story take turns, and waking another core costs a third of their time."""
    os.sched_setaffinity(0, {cores.get()})
    gc.freeze()


def _verdict(seed, mutation, mishap, nodes):
    with mutated(mutation):
        story = explore(seed, shrink=False, mishap=mishap, nodes=nodes).story
    lines = [*story.lines, f"kinds: {' '.join(sorted(story.kinds))}"]
    return Verdict(seed, len(story.taken), lines, story.failure)


def _print(*lines):
    print(*lines, sep="\n", flush=True)  # noqa: T201


if __name__ == "__main__":
    sys.exit(main())
