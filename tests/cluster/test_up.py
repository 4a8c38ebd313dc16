"""`quorate up` with real nodes, as people run it: in a process of its own."""

import json
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

import pytest

from quorate_operations.processes.process_table import running_nodes
from quorate_operations.provision import plan_cluster, provision
from support.nodes.cluster import TIMEOUT_S, eventually, free_ports
from support.processes import programs
from support.processes.signals import STOPPING

pytestmark = [pytest.mark.cluster, pytest.mark.extended]
QUORATE = [
    sys.executable,
    "-P",
    "-c",
    "import sys; from quorate_cli.main import main; sys.exit(main())",
]


class Up:
    """A running `quorate up --json`."""

    def __init__(self, folder: Path, process: subprocess.Popen[str]) -> None:
        self.folder = folder
        self.process = process

    def until(self, kind: str, **members: object) -> dict[str, object]:
        """Read events until one of this kind with these members; fail if the output ends."""
        assert self.process.stdout is not None
        for line in self.process.stdout:
            event: dict[str, object] = json.loads(line)
            if event["event"] == kind and members.items() <= event.items():
                return event
        raise AssertionError(f"ended without {kind}: {self.process.wait()}")

    def until_all(self, *kinds: str) -> dict[str, dict[str, object]]:
        """Read events until there was one of each kind, in any order; return the first of each."""
        assert self.process.stdout is not None
        seen: dict[str, dict[str, object]] = {}
        for line in self.process.stdout:
            event: dict[str, object] = json.loads(line)
            seen.setdefault(str(event["event"]), event)
            if seen.keys() >= set(kinds):
                return seen
        raise AssertionError(f"ended with {seen}: {self.process.wait()}")

    def pids(self) -> dict[str, int]:
        run = json.loads((self.folder / "run.json").read_text())
        return {node["name"]: node["pid"] for node in run["nodes"]}

    def end(self, number: signal.Signals = signal.SIGTERM) -> int:
        self.process.send_signal(number)
        return self.process.wait(timeout=TIMEOUT_S)


def make(folder: Path) -> Path:
    first = free_ports(9)
    plan = plan_cluster(nodes=3, client_port=first, officer_port=first + 3, peer_port=first + 6)
    provision(folder, plan)
    return folder


def hostile(folder: Path) -> Path:
    """Return a folder to stand in, with files in it that have the names of Python's own modules."""
    folder.mkdir(exist_ok=True)
    for name in ("tomllib", "secrets", "queue", "grpc"):
        (folder / f"{name}.py").write_text("raise SystemExit('a stranger was run')")
    return folder


@contextmanager
def up(folder: Path, *options: str) -> Generator[Up]:
    """Run it; whatever happens, nothing of it is left."""
    command = [*QUORATE, "up", str(folder), "--json", *options]
    here = hostile(folder.parent / "course")
    with (
        (folder.parent / "errors").open("w") as errors,
        subprocess.Popen(
            command, stdout=subprocess.PIPE, stderr=errors, text=True, cwd=here
        ) as process,
    ):
        try:
            yield Up(folder, process)
        finally:
            process.terminate()
            process.wait(timeout=TIMEOUT_S)


def alive(pid: int) -> bool:
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    return True


@pytest.mark.parametrize("number", STOPPING)
def test_it_serves_and_ends_in_order(tmp_path: Path, number: signal.Signals) -> None:
    with up(make(tmp_path / "c")) as running:
        ready = running.until("ready")
        pids = running.pids()
        assert ready["leader"] in pids
        assert running.end(number) == 0
        assert not any(map(alive, pids.values()))
        assert not (running.folder / "run.json").exists()


def test_a_node_that_is_killed_comes_back(tmp_path: Path) -> None:
    with up(make(tmp_path / "c"), "--restart") as running:
        leader = str(running.until("ready")["leader"])
        old = running.pids()[leader]
        os.kill(old, signal.SIGKILL)
        assert running.until("died", name=leader)["how"] == "SIGKILL"
        assert running.until("started", name=leader)["pid"] != old
        assert eventually(lambda: running.pids()[leader] != old, "run.json tells the new process")


def test_another_node_leads_when_the_leader_is_killed(tmp_path: Path) -> None:
    with up(make(tmp_path / "c")) as running:
        leader = str(running.until("ready")["leader"])
        os.kill(running.pids()[leader], signal.SIGKILL)
        assert running.until("died", name=leader)["restart_in_s"] is None
        assert running.until("leading")["leader"] != leader


def lose_disk(folder: Path, name: str) -> None:
    """Leave an empty data folder."""
    data = folder / "nodes" / name / "data"
    shutil.rmtree(data)
    data.mkdir(0o700)


def test_a_node_whose_disk_was_lost_stays_down_with_its_reason_until_it_is_replaced(
    tmp_path: Path,
) -> None:
    folder = make(tmp_path / "c")
    with up(folder) as running:
        running.until("ready")
    lose_disk(folder, "n2")
    with up(folder, "--restart") as running:
        seen = running.until_all("unfit", "ready")
        assert seen["unfit"]["name"] == "n2"
        assert str(seen["unfit"]["to_do"]).endswith(f"quorate up {folder} --replace n2")
        assert "this node stops" not in str(seen["unfit"]["why"])
        assert running.pids()["n2"] is None
        assert seen["ready"]["leader"] in {"n1", "n3"}
        assert running.end() == 0
    with up(folder, "--replace", "n2") as running:
        running.until("ready")

        def every_node_is_ready() -> bool:
            status = programs.run("quorate", "status", "--cluster", folder, "--json")
            return status.returncode == 0 and all(
                n["ready"] for n in json.loads(status.stdout)["nodes"]
            )

        assert eventually(every_node_is_ready, "n2 has caught up and votes")
        assert running.end() == 0


def test_a_second_up_is_refused_and_one_of_a_copy_finds_its_ports_in_use(tmp_path: Path) -> None:
    copy = tmp_path / "copy"
    with up(make(tmp_path / "c")) as running:
        running.until("ready")
        second = programs.run("quorate", "up", running.folder)
        assert second.returncode == 6
        assert "another `quorate up`" in second.stderr
        assert all(map(alive, running.pids().values()))

        subprocess.run(["cp", "-a", str(running.folder), str(copy)], check=True)
        (copy / "run.json").unlink()
        second = programs.run("quorate", "up", copy)
        assert second.returncode == 4  # it may be tried again
        assert "did not start" in second.stderr
        assert second.stderr.count("\n") == 1
        assert not (copy / "run.json").exists()


def test_nodes_that_outlived_a_killed_up_are_named_and_ended_by_down(tmp_path: Path) -> None:
    folder = make(tmp_path / "c")
    with up(folder) as running:
        running.until("ready")
        pids = running.pids()
        assert running.end(signal.SIGKILL) == -signal.SIGKILL
    try:
        second = programs.run("quorate", "up", folder)
        assert second.returncode == 6
        assert f"n1 (pid {pids['n1']})" in second.stderr
        assert second.stderr.endswith(f"end them: quorate down {folder}\n")
    finally:
        programs.run("quorate", "down", folder).check_returncode()
    assert running_nodes(folder) == {}
    assert not (folder / "run.json").exists()
