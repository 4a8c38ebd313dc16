"""A lone ballot's latency on three nodes, over etcd's write and beside earlier commits.

    PYTHONPATH=tests:benchmarks python -P benchmarks/lone_ballot.py 5f69ddb1 --in-flight 1 64 256

All clusters run at once and take short turns, so a change in the machine's speed hits all alike.
Ballots go to the three nodes in turn. Each ratio is the median of the rounds' ratios.
"""

import argparse
import sys
import tempfile
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from statistics import median
from typing import NamedTuple

from beside_etcd.casting import etcd_keys
from beside_etcd.etcd import Etcd
from beside_etcd.load import Answers, Load, Way
from beside_etcd.processes import Processes
from beside_etcd.quorate import Quorate
from quorate_client import Client
from support.nodes.cluster import LocalCluster
from support.processes.former_program import FormerProgram

BALLOTS = {1: 150, 16: 1000, 64: 1500, 256: 2000}
"""The ballots in a round, by how many are in flight."""


class FormerCluster(LocalCluster):
    """Three nodes that run an earlier commit."""

    def __init__(self, folder: Path, program: FormerProgram) -> None:
        super().__init__(folder, make=program.make_cluster)
        self._program = program

    def start(self, name: str, *flags: str, prefix: tuple[str, ...] = ()) -> None:
        """Start one node."""
        super().start(name, *flags, prefix=(*prefix, *self._program.prefix))


class Round(NamedTuple):
    """One cluster's turn. The CPU time and the context switches are the servers', for a ballot."""

    p50_ms: float
    per_s: float
    cpu_ms: float
    switches: float


def thread_totals(cluster: Processes) -> tuple[float, int]:
    """Return the CPU seconds of all the servers' threads, and how often they were scheduled."""
    cpu_ns = 0
    switches = 0
    for process in cluster.running_now.values():
        for path in Path(f"/proc/{process.pid}/task").glob("*/schedstat"):
            running_ns, _, slices = path.read_text().split()
            cpu_ns += int(running_ns)
            switches += int(slices)
    return cpu_ns / 1e9, switches


def measure(cluster: Processes, cast: Callable[[], Answers]) -> Round:
    """Run one load."""
    cpu_before_s, switches_before = thread_totals(cluster)
    answers = cast()
    cpu_s, switches = thread_totals(cluster)
    ballots = len(answers.took_ms)
    return Round(
        p50_ms=median(answers.took_ms),
        per_s=ballots / answers.lasted_s,
        cpu_ms=(cpu_s - cpu_before_s) * 1000 / ballots,
        switches=(switches - switches_before) / ballots,
    )


def start_quorate(stack: ExitStack, cluster: LocalCluster, voters: int) -> Quorate:
    """Start a cluster, and enroll voters."""
    names = [f"voter {number}" for number in range(voters)]
    stack.enter_context(cluster)
    with Client(cluster.folder) as client:
        Quorate.enroll(client, names)
    return Quorate(cluster, names)


def table(rounds: dict[str, list[Round]], in_flight: int) -> Iterator[str]:
    """Yield a row in Markdown for each cluster."""
    for name, turns in rounds.items():
        pairs = list(zip(turns, rounds["etcd"], strict=True))
        latencies = [turn.p50_ms / etcd.p50_ms for turn, etcd in pairs]
        rates = [turn.per_s / etcd.per_s for turn, etcd in pairs]
        cells = [
            name,
            str(in_flight),
            f"{median(turn.p50_ms for turn in turns):.2f}",
            f"{median(latencies):.2f} ({min(latencies):.2f} to {max(latencies):.2f})",
            f"{median(turn.per_s for turn in turns):,.0f}",
            f"{median(rates):.2f} ({min(rates):.2f} to {max(rates):.2f})",
            f"{median(turn.cpu_ms for turn in turns):.2f}",
            f"{median(turn.switches for turn in turns):.1f}",
        ]
        yield f"| {' | '.join(cells)} |\n"


def main() -> None:
    """Print a table in Markdown."""
    parser = argparse.ArgumentParser(description="A lone ballot's latency beside etcd's write.")
    parser.add_argument("commits", nargs="*", help="to run beside this checkout")
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--in-flight", type=int, nargs="+", choices=BALLOTS, default=[1])
    parser.add_argument("--secret", action="store_true", help="cast secret ballots")
    given = parser.parse_args()
    voters = max(BALLOTS[in_flight] for in_flight in given.in_flight)

    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        load = Load(folder)
        quorates = {"this checkout": start_quorate(stack, LocalCluster(folder / "nodes"), voters)}
        for number, commit in enumerate(given.commits):
            program = FormerProgram(folder / f"program {number}", commit)
            cluster = FormerCluster(folder / f"nodes {number}", program)
            quorates[commit] = start_quorate(stack, cluster, voters)
        etcd = stack.enter_context(Etcd(folder / "etcd").running())

        sys.stdout.write(
            "| Cluster | In flight | p50, ms | Over etcd's | A second | Over etcd's "
            "| CPU, ms | Context switches |\n|---|---|---|---|---|---|---|---|\n"
        )
        for in_flight in given.in_flight:
            count = BALLOTS[in_flight]
            rounds = defaultdict[str, list[Round]](list)
            for number in range(given.rounds):
                keys = etcd_keys(f"{in_flight}/{number}", count)
                rounds["etcd"].append(measure(etcd, partial(etcd.cast, load, in_flight, keys)))
                for name, quorate in quorates.items():
                    if given.secret:
                        sealed = quorate.sealed_ballots(count)
                        cast = partial(quorate.cast_sealed, load, Way.CALLS, in_flight, sealed)
                    else:
                        cast = partial(quorate.cast, load, in_flight, quorate.ballots(count))
                    rounds[name].append(measure(quorate, cast))
            sys.stdout.writelines(table(rounds, in_flight))
            sys.stdout.flush()


if __name__ == "__main__":
    main()
