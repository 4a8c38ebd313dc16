"""Quorate beside etcd, on this machine, in one run; docs/reference/performance.md is made of it.

make bench [ROUNDS=5] [PARTS="voters casting start-up deaths restarts sizes sealed-size"]
"""

import argparse
import asyncio
import json
import os
import platform
import shlex
import signal
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from beside_etcd import etcd as etcds
from beside_etcd import start_up, voters
from beside_etcd.casting import MANY, rounds
from beside_etcd.deaths import called, deaths
from beside_etcd.etcd import Etcd
from beside_etcd.load import Load
from beside_etcd.processes import Processes
from beside_etcd.quorate import Quorate
from beside_etcd.report import write_report
from beside_etcd.sizes import sealed_size, sizes
from quorate_operations.chaos.run.cluster import namespace
from rolling_restart import NODES, measure
from support.nodes.cluster import free_ports

PARTS = ("voters", "casting", "start-up", "deaths", "restarts", "sizes", "sealed-size")
IDLE_S = 10.0
PORTS = 300 + NODES  # the four kinds of a node's ports begin a hundred apart


def main() -> None:
    """Measure, and write tables, plots and all figures."""
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n", maxsplit=1)[0])
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)}; else all")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--deaths", type=int, default=20, help="of each kind")
    parser.add_argument("--out", type=Path, default=Path("bench"), help="a folder")
    given = parser.parse_args()
    given.parts = given.parts or PARTS
    if unknown := set(given.parts).difference(PARTS):
        parser.error(f"no such part: {', '.join(sorted(unknown))}")
    namespace.enter()  # so that the packets that are dropped are nobody else's
    given.out.mkdir(parents=True, exist_ok=True)
    kept = given.out / "results.json"
    found: dict[str, object] = json.loads(kept.read_text()) if kept.exists() else {}
    found |= {"machine": machine(), "command": _command(given)}
    if why_not := etcds.why_not():
        sys.stderr.write(f"without etcd: {why_not}\n")
    with tempfile.TemporaryDirectory() as folder:
        if set(given.parts) - {"restarts", "start-up"}:
            found |= _under_load(Path(folder), given, has_etcd=not why_not)
        if "restarts" in given.parts:
            found["restarts"] = _restarts(Path(folder) / "restarted", given.rounds)
    if "start-up" in given.parts:
        found["start-up"] = start_up.rounds(given.rounds)
    kept.write_text(json.dumps(found, indent=1) + "\n")
    write_report(found, given.out)
    print((given.out / "report.md").read_text())


def _command(given: argparse.Namespace) -> str:
    parts = [] if given.parts == PARTS else [f"PARTS={' '.join(given.parts)}"]
    return shlex.join(["make", "bench", f"ROUNDS={given.rounds}", *parts])


def _under_load(folder: Path, given: argparse.Namespace, *, has_etcd: bool) -> dict[str, object]:
    """Measure all that needs the load's program."""
    load = Load(folder)
    found: dict[str, object] = {}
    if "voters" in given.parts:
        found["voters"] = voters.rounds(load, folder, given.rounds, has_etcd=has_etcd)
    if {"casting", "deaths"} & set(given.parts):
        found |= _together(load, folder, given, has_etcd=has_etcd)
    if "sizes" in given.parts:
        found["sizes"] = sizes(load, folder)
    if "sealed-size" in given.parts:
        found["sealed-size"] = [sealed_size(load, folder)]
    return found


def _together(
    load: Load, folder: Path, given: argparse.Namespace, *, has_etcd: bool
) -> dict[str, object]:
    """Measure what both clusters do while both are there."""
    found: dict[str, object] = {}
    with ExitStack() as stack:
        quorate = stack.enter_context(Quorate.running(folder / "quorate", MANY))
        if "casting" in given.parts:
            etcds = folder if has_etcd else None
            found["casting"] = rounds(load, quorate, etcds, given.rounds)
        etcd = stack.enter_context(Etcd(folder / "etcd").running()) if has_etcd else None
        clusters = [each for each in (etcd, quorate) if each is not None]
        if "casting" in given.parts:
            found["idle"] = {each.name: _idle_percent(each) for each in clusters}
        if "deaths" in given.parts:
            found["deaths"] = {
                f"{each.name}, {called(by)}": deaths(each, by, given.deaths)
                for by in (signal.SIGKILL, signal.SIGSTOP)
                for each in clusters
            }
    return found


def _restarts(folder: Path, rounds: int) -> dict[str, list[float]]:
    """Return the longest pauses, in seconds, that a client felt while a node was restarted."""
    pauses = asyncio.run(measure(folder, free_ports(PORTS), rounds, deaths=False))
    return {
        "nobody": pauses.quiet,
        "a follower": pauses.follower_restarted,
        "the leader": pauses.leader_restarted,
    }


def _idle_percent(cluster: Processes) -> float:
    """Return what each server of an idle cluster uses of a core, in percent."""
    time.sleep(2)
    before = cluster.cpu_s()
    time.sleep(IDLE_S)
    return (cluster.cpu_s() - before) / IDLE_S / len(cluster.running_now) * 100


def machine() -> str:
    """Name the machine."""
    lines = Path("/proc/cpuinfo").read_text(encoding="utf-8").splitlines()
    model = next((line.split(": ")[1] for line in lines if line.startswith("model name")), "?")
    return f"{os.cpu_count()} x {model}, Python {platform.python_version()}"


if __name__ == "__main__":
    main()
