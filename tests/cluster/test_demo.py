"""`quorate demo` with few voters: it passes, and leaves nothing behind."""

import json
import os
import re
import signal
import subprocess
import sys
import threading
from collections.abc import Generator
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest

from support.nodes.cluster import TIMEOUT_S, eventually
from support.processes.signals import STOPPING

pytestmark = pytest.mark.cluster
QUORATE = [
    sys.executable,
    "-c",
    "import sys; from quorate_cli.main import main; sys.exit(main())",
]
VOTERS = 40
KILLED = re.compile("killed the leader, (n[0-9]),")


@contextmanager
def demo(scratch: Path, *options: str, who: str = "--voters") -> Generator[subprocess.Popen[str]]:
    """Run it, with its temporary folder in `scratch`. A failure or timeout kills it all."""
    command = [*QUORATE, "demo", who, str(VOTERS), "--seed", "1", "--json", *options]
    with subprocess.Popen(
        command,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        env=os.environ | {"TMPDIR": str(scratch)},
    ) as process:
        try:
            yield process
            process.wait(TIMEOUT_S)
        except BaseException:
            process.kill()  # Popen's exit would wait for it without a limit
            for pid in nodes_of(scratch):
                with suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            raise


def nodes_of(scratch: Path) -> list[int]:
    """The processes that have something to do with `scratch`."""
    found: list[int] = []
    for command in Path("/proc").glob("[0-9]*/cmdline"):
        try:
            if f"{scratch}/".encode() in command.read_bytes():
                found.append(int(command.parent.name))
        except OSError:
            continue  # it ended just now
    return found


@pytest.mark.extended
def test_with_sealed_ballots_everybody_who_cheats_is_named(tmp_path: Path) -> None:
    with demo(tmp_path, "--sealed") as process:
        out, err = process.communicate()
    assert process.returncode == 0, err
    report = json.loads(out)
    assert report["passed"] is True
    assert (report["cast"], report["lost"], report["flaws"]) == (VOTERS, [], [])
    assert [attempt["is_found_out"] for attempt in report["attempts"]] == [True] * 7
    assert not list(tmp_path.iterdir())


@pytest.mark.extended
def test_a_meeting_counts_every_phone_and_proxy_though_two_servers_die(tmp_path: Path) -> None:
    with demo(tmp_path, "--meeting", who="--phones") as process:
        out, err = process.communicate()
    assert process.returncode == 0, out + err
    report = json.loads(out)
    acknowledged = report["told"]["acknowledged"]
    assert (report["proxies"], sum(acknowledged.values())) == (2, VOTERS + 2)
    assert [node["counts"] for node in report["nodes"].values()] == [acknowledged] * 3
    assert KILLED.findall(err) == [report["killed"]]
    assert report["failovers"] >= VOTERS // 3
    assert report["outcome"].startswith("Adopted")
    assert nodes_of(tmp_path) == []
    assert not list(tmp_path.iterdir())


def test_every_acknowledged_ballot_is_counted_though_the_leader_is_killed(tmp_path: Path) -> None:
    with demo(tmp_path, "--seconds", "8") as process:
        out, err = process.communicate()
    assert process.returncode == 0, err
    report = json.loads(out)
    assert report["passed"] is True
    assert report["problems"] == []
    assert sum(report["told"]["acknowledged"].values()) == VOTERS
    assert report["killed"] in report["nodes"]
    assert len({node["digest"] for node in report["nodes"].values()}) == 1
    assert not list(tmp_path.iterdir())
    assert not nodes_of(tmp_path)


@pytest.mark.extended
def test_it_stands_another_node_being_killed_by_hand_and_can_keep_its_folder(
    tmp_path: Path,
) -> None:
    with demo(tmp_path, "--seconds", "10", "--keep") as process:
        assert process.stderr is not None
        killed = next(filter(None, map(KILLED.match, process.stderr)))[1]
        # What it prints from here on must be read, or it would wait for us.
        said, read = list[str](), process.stderr.read
        rest = threading.Thread(target=lambda: said.append(read()))
        rest.start()
        run = next(tmp_path.glob("*/cluster/run.json"))
        nodes = json.loads(run.read_text())["nodes"]
        os.kill(next(node["pid"] for node in nodes if node["name"] != killed), signal.SIGKILL)
        assert process.stdout is not None
        out = process.stdout.read()
        rest.join()
    assert process.returncode == 0, out
    assert json.loads(out)["passed"] is True
    assert not nodes_of(tmp_path)
    assert str(next(tmp_path.glob("*/cluster/logs/n1.log")).parent) in said[0]


@pytest.mark.long
@pytest.mark.parametrize("number", STOPPING)
def test_nothing_is_left_when_it_is_interrupted(tmp_path: Path, number: signal.Signals) -> None:
    with demo(tmp_path) as process:
        eventually(lambda: nodes_of(tmp_path) or None, "nodes run")
        process.send_signal(number)
        process.communicate(timeout=TIMEOUT_S)
    assert process.returncode == 130
    assert not nodes_of(tmp_path)
    assert not list(tmp_path.iterdir())
