"""Instructions that a node executes for a ballot, beside earlier commits. Needs valgrind.

    PYTHONPATH=tests:benchmarks python -P benchmarks/instructions.py dc8bcef HEAD

A count does not depend on the machine's speed, but the node's timers go on while valgrind slows it
down. So the instructions of an idle node are subtracted. One call is in flight, because timing
would decide how many share a batch. All commits use today's libraries.
"""

import argparse
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from statistics import median

from beside_etcd.load import Load, Way
from beside_etcd.quorate import Quorate
from quorate_client import Client
from support.nodes.cluster import LocalCluster, eventually
from support.processes.former_program import FormerProgram

BALLOTS, ROUNDS, IDLE_S = 50, 3, 5


class CountedNode(LocalCluster):
    """A cluster of one node, which runs a commit's program under callgrind."""

    def __init__(self, folder: Path, program: FormerProgram) -> None:
        super().__init__(folder, nodes=1, make=program.make_cluster)
        self._program = program

    def start(self, name: str, *flags: str, prefix: tuple[str, ...] = ()) -> None:
        """Start the node, and wait until it is ready. It counts nothing yet."""
        prefix += (*self._program.prefix, "PYTHONHASHSEED=0", "valgrind", "--tool=callgrind")
        prefix += ("--instr-atstart=no", "--fair-sched=yes")
        super().start(name, *flags, prefix=(*prefix, f"--callgrind-out-file={self.folder}/count"))
        eventually(lambda: self.is_ready(name) or None, "the node under valgrind", 300)

    def control(self, *command: str) -> None:
        """Send callgrind a command."""
        pid = self.processes[self.names[0]].pid
        words = ["vgdb", f"--pid={pid}", *command]
        subprocess.run(words, check=True, capture_output=True)

    def count(self, work: Callable[[], object]) -> tuple[int, float]:
        """Return the node's instructions during some work, and the seconds."""
        self.control("zero")
        began = time.monotonic()
        work()
        seconds = time.monotonic() - began
        self.control("dump")
        dump = max(self.folder.glob("count.*"), key=lambda path: int(path.suffix[1:]))
        return int(re.findall(r"(?m)^totals: (\d+)", dump.read_text())[0]), seconds


def measure(folder: Path, load: Load, commit: str) -> dict[str, list[float]]:
    """Return the instructions for one ballot of each workload, in each round."""
    program = FormerProgram(folder / "program", commit)
    names = [f"voter {number}" for number in range((1 + ROUNDS) * BALLOTS)]
    with CountedNode(folder / "cluster", program) as node:
        with Client(node.folder) as client:
            Quorate.enroll(client, names)
        quorate = Quorate(node, names)
        plain, batched = quorate.ballots(len(names)), quorate.ballots(len(names))
        sealed = quorate.sealed_ballots(len(names))
        workloads: dict[str, Callable[[slice], object]] = {
            "ballot": lambda part: quorate.cast(load, 1, plain[part]),
            "batched": lambda part: quorate.cast_many(load, Way.CALLS, 1, batched[part], BALLOTS),
            "secret": lambda part: quorate.cast_sealed(load, Way.CALLS, 1, sealed[part]),
        }
        warm_up, *rounds = (slice(at, at + BALLOTS) for at in range(0, len(names), BALLOTS))
        for cast in workloads.values():
            cast(warm_up)
        node.control("instrumentation", "on")
        idle, idle_s = node.count(partial(time.sleep, IDLE_S))
        found = dict[str, list[float]]()
        for name, cast in workloads.items():
            counts = (node.count(partial(cast, part)) for part in rounds)
            found[name] = [(count - idle * took_s / idle_s) / BALLOTS for count, took_s in counts]
        return found


def main() -> None:
    """Print a line for each commit and workload."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commits", nargs="+")
    commits = parser.parse_args().commits
    with tempfile.TemporaryDirectory() as scratch:
        load, first = Load(Path(scratch)), dict[str, list[float]]()
        for commit in commits:
            found = measure(Path(tempfile.mkdtemp(dir=scratch)), load, commit)
            first = first or found
            for name, counts in found.items():
                sys.stdout.write(
                    f"{commit} {name}: {median(counts):,.0f} ({min(counts):,.0f} to "
                    f"{max(counts):,.0f}), {median(counts) / median(first[name]):.2f} times\n"
                )


if __name__ == "__main__":
    main()
