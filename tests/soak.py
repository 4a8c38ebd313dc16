"""Run the simulator, chaos, the lifecycle and the property tests on fresh seeds: `make soak`.

Each part gets an equal share of the time, finishes what it has begun, and stops at its first
failure. The summary has the commands that replay the failures. The exit status is then 1.
"""

import argparse
import math
import os
import random
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from itertools import count, cycle
from pathlib import Path

ROOT = Path(__file__).parents[1]
PYTHON = shlex.quote(os.path.relpath(sys.executable, ROOT))
PROPERTIES = f"{PYTHON} -m pytest -q -m 'hypothesis or randomized'"
REPLAY = re.compile(r"make (?:simulate|lifecycle) SEED=.*")
CHAOS_OVERHEAD_S = 30  # for starting the cluster and judging the history

Part = Callable[[int, float], Iterator[str]]
"""Yields shell commands, given the first seed and the seconds that they may take."""


def simulator(seed: int, _seconds: float) -> Iterator[str]:
    batch = 4 * (os.cpu_count() or 1)
    for first in count(seed, batch):
        yield f"make simulate SEEDS={batch} FIRST={first}"
        yield f"make simulate SEEDS={batch} FIRST={first} LIVENESS=1"


def chaos(seed: int, seconds: float) -> Iterator[str]:
    yield f"make chaos SEED={seed} SECONDS={max(5, round(seconds - CHAOS_OVERHEAD_S))}"


def lifecycle(seed: int, seconds: float) -> Iterator[str]:
    flags = f"--first {seed} --seeds {math.ceil(100 * seconds)} --seconds {math.ceil(seconds)}"
    yield f"PYTHONPATH=tests {PYTHON} -m lifecycle.run {flags}"


def properties(seed: int, _seconds: float) -> Iterator[str]:
    """One file at a time, in random order: a short soak does not reach them all."""
    listing = f"{PROPERTIES} -q --collect-only --ignore tests/lifecycle"
    ran = subprocess.run(
        shlex.split(listing), cwd=ROOT, capture_output=True, text=True, check=False
    )
    if ran.returncode:
        yield listing  # it fails again, and shows why
    files = re.findall(r"(?m)^(\S+\.py): \d+$", ran.stdout)
    random.shuffle(files)
    for each, file in enumerate(cycle(files), seed):
        variables = f"HYPOTHESIS_PROFILE=soak PYTHONHASHSEED={each}"
        yield f"{variables} {PROPERTIES} --hypothesis-seed={each} {file}"


def soak(parts: Mapping[str, Part], seconds: float) -> int:
    """Run every part, print the summary, and return the exit status."""
    end = time.monotonic() + seconds
    status, summary = 0, []
    for done, (name, part) in enumerate(parts.items()):
        began = time.monotonic()
        share_s = max(1, (end - began) / (len(parts) - done))
        seed = random.SystemRandom().randrange(1, 2**31)
        replays = []
        for command in part(seed, share_s):
            if (replays := _run(command)) or time.monotonic() >= began + share_s:
                break
        verdict, took_s = "FAILED" if replays else "passed", time.monotonic() - began
        summary.append(f"{name:<10} {verdict} in {took_s:4.0f} s, from seed {seed}")
        summary += [f"  replay: {replay}" for replay in replays]
        status |= bool(replays)
    print("", *summary, sep="\n")  # noqa: T201
    return status


def _run(command: str) -> list[str]:
    """Run a command. If it fails, return the replay commands that it printed, or else itself."""
    print(f"\n$ {command}", flush=True)  # noqa: T201
    replays = []
    with subprocess.Popen(
        ["sh", "-c", command],
        cwd=ROOT,
        env=os.environ | {"MAKEFLAGS": "--no-print-directory", "PYTHONUNBUFFERED": "1"},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as process:
        for line in process.stdout:
            print(line, end="", flush=True)  # noqa: T201
            replays += REPLAY.findall(line)
    return (replays or [command]) if process.returncode else []


def main() -> int:
    parser = argparse.ArgumentParser(prog="soak", description=__doc__)
    parser.add_argument("--minutes", type=float, default=10, help="for all parts together (10)")
    minutes = parser.parse_args().minutes
    if not 0 < minutes < math.inf:
        parser.error(f"--minutes must be a number greater than 0, got {minutes:g}")
    parts = {part.__name__: part for part in (simulator, chaos, lifecycle, properties)}
    try:
        return soak(parts, 60 * minutes)
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main())
