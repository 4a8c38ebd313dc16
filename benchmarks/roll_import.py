"""Time and memory of importing a long roll, by the command and at the desk, on this machine.

    PYTHONPATH=tests .venv/bin/python -P benchmarks/roll_import.py [--voters 100000] [--beside DIR]

Each interface imports a list into an empty cluster, and then again with one address changed. CPU
time and memory are those of the command or the desk. Meanwhile somebody asks for the cluster's
status five times a second: the longest wait is what the import costs everybody else.

`--beside` names another checkout with its own `.venv`. It does the same at the same time, so that a
busy machine slows both alike, and the ratios of this checkout to that one are shown.
`--shared` replicates the officer's folder first, in this checkout only.
"""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Generator, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from pathlib import Path

import httpx2

from support.nodes.cluster import LocalCluster

QUORATE = [sys.executable, "-c", "import sys; from quorate_cli.main import main; sys.exit(main())"]
GIVEN = ("Agnes", "Björn", "Chloé", "Dmitri", "Esther", "Farid", "Gudrun")
COLUMNS = ("seconds", "CPU seconds", "peak MB", "longest wait")
TICK_S = 0.2

Usage = tuple[float, float]
"""CPU seconds, and peak memory in MB."""
Steps = tuple[Callable[[], Usage], Callable[[], Usage] | None]
"""The import, and a look at the list of members."""


def main() -> None:
    """Measure, and print a table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--voters", type=int, default=100_000)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--through", nargs="+", choices=INTERFACES, default=list(INTERFACES))
    parser.add_argument("--beside", type=Path, metavar="DIR")
    parser.add_argument("--shared", action="store_true")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if not options.json:
        _print_row("", *COLUMNS)
    for through in options.through:
        with ThreadPoolExecutor() as pool:
            other = pool.submit(_measure_beside, options, through)
            ours, theirs = dict(_measure(through, options)), other.result()
        if options.json:
            print(json.dumps(ours))
            continue
        for name, figures in ours.items():
            _print_row(name, *(f"{each:.2f}" for each in figures))
            if name in theirs:
                _print_row("  beside", *(f"{each:.2f}" for each in theirs[name]))
                ratios = zip(figures, theirs[name], strict=True)
                _print_row("  ratio", *(f"{one / two:.2f}" if two else "-" for one, two in ratios))


def _measure_beside(options: argparse.Namespace, through: str) -> dict[str, list[float]]:
    if options.beside is None:
        return {}
    command = [options.beside / ".venv/bin/python", "-P", __file__, "--json", "--through", through]
    command += [f"--voters={options.voters}", f"--nodes={options.nodes}"]
    environment = os.environ | {"PYTHONPATH": str(options.beside / "tests")}
    return json.loads(subprocess.check_output(command, env=environment))


def _measure(through: str, options: argparse.Namespace) -> Iterator[tuple[str, list[float]]]:
    rows = (
        f"{GIVEN[at % 7]} Family{at},m{at}@example.org,{at + 1},members"
        for at in range(options.voters)
    )
    members = "\n".join(["name,email,member number,group", *rows])
    with (
        tempfile.TemporaryDirectory() as scratch,
        LocalCluster(Path(scratch) / "cluster", nodes=options.nodes) as cluster,
        _sharing(Path(scratch)) if options.shared else nullcontext(),
        INTERFACES[through](Path(scratch)) as (run, look),
        ThreadPoolExecutor() as pool,
    ):
        steps = [("first", run), ("next page", look), ("later page", look), ("again", run)]
        for name, step in (each for each in steps if each[1]):
            text = members.replace(",m1@", ",moved@") if name == "again" else members
            Path(scratch, "members.csv").write_text(text, "utf-8")
            over, began = threading.Event(), time.monotonic()
            wait = pool.submit(_longest_wait, cluster, over)
            try:
                usage = step()
            finally:
                over.set()
            yield f"{through}, {name}", [time.monotonic() - began, *usage, wait.result()]


@contextmanager
def _sharing(folder: Path) -> Generator[None]:
    command = [*QUORATE, "desk", "share", "--output=handover"]
    subprocess.run(command, cwd=folder, check=True, stdout=subprocess.DEVNULL)
    yield


def _longest_wait(cluster: LocalCluster, over: threading.Event) -> float:
    waits = list[float]()
    while not waits or not over.wait(TICK_S):
        began = time.monotonic()
        cluster.status("n1")
        waits.append(time.monotonic() - began)
    return max(waits)


@contextmanager
def _command(folder: Path) -> Generator[Steps]:
    def run() -> Usage:
        command = [*QUORATE, "roll", "import", "members.csv", "--codes=letters.csv", "--json"]
        with subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL) as process:
            _, status, usage = os.wait4(process.pid, 0)
        if status:
            sys.exit("the import failed")
        return usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6

    yield run, None


@contextmanager
def _desk(folder: Path) -> Generator[Steps]:
    def run() -> Usage:
        before, _ = _usage(desk.pid)
        page = browser.post("/roll/upload", files={"file": (folder / "members.csv").read_bytes()})
        [plan] = re.findall(r'name="plan" value="(\w+)"', page.text)
        browser.post("/roll/begin", data={"plan": plan})
        while not browser.get("/roll/progress/now").json()["over"]:
            time.sleep(TICK_S)
        if "Your members are imported" not in browser.get("/roll/progress").text:
            sys.exit("the import failed")
        after, peak = _usage(desk.pid)
        return after - before, peak

    def list_members() -> Usage:
        before, _ = _usage(desk.pid)
        browser.get("/roll").raise_for_status()
        after, peak = _usage(desk.pid)
        return after - before, peak

    command = [sys.executable, "-m", "quorate_web.desk", "--cluster=cluster", "--no-browser"]
    with subprocess.Popen([*command, "--json"], cwd=folder, stdout=subprocess.PIPE) as desk:
        try:
            address, _, secret = json.loads(desk.stdout.readline())["link"].partition("/#")
            options = {"headers": {"Origin": address}, "follow_redirects": True, "timeout": 600}
            with httpx2.Client(base_url=address, **options) as browser:
                browser.post("/open", data={"secret": secret}, follow_redirects=False)
                yield run, list_members
        finally:
            desk.terminate()


def _usage(pid: int) -> Usage:
    times = Path(f"/proc/{pid}/stat").read_text("utf-8").rpartition(")")[2].split()[11:13]
    peak = Path(f"/proc/{pid}/status").read_text("utf-8").partition("VmHWM:")[2].split()[0]
    return sum(map(int, times)) / os.sysconf("SC_CLK_TCK"), int(peak) * 1024 / 1e6


def _print_row(name: str, *cells: str) -> None:
    print(f"{name:<16}", *(f"{each:>13}" for each in cells), flush=True)


INTERFACES = {"command": _command, "desk": _desk}

if __name__ == "__main__":
    main()
