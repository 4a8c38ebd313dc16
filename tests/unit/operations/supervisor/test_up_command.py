"""`quorate up` as a whole, with stand-ins for nodes; the real ones are in tests/cluster."""

import asyncio
import errno
import io
import json
import os
import signal
import subprocess
import sys
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from unittest.mock import ANY

import pytest
import time_machine

from quorate_cli.main import main
from quorate_cli.output.supervisor_events import EventPrinter, to_json
from quorate_client.errors import LocalError, NotDone
from quorate_client.profile import Node
from quorate_operations.provision import plan_cluster, provision
from quorate_operations.supervisor import run_up
from quorate_operations.supervisor.before_start import exclusive_run
from quorate_operations.supervisor.events import (
    Died,
    Event,
    NodeRow,
    Ready,
    Started,
    Stopped,
    Stopping,
    Unfit,
)
from quorate_operations.supervisor.leader import wait_until_ready
from support.fakes.client_fakes import FakeCluster
from support.processes.fake_processes import left_over
from support.processes.users import NOBODY, folder_for, needs_root, rights_of


def sleeping(_: Node) -> Sequence[str]:
    return [sys.executable, "-c", "import time; time.sleep(600)"]


def dying(_: Node) -> Sequence[str]:
    return [sys.executable, "-c", "raise SystemExit(1)"]


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    provision(tmp_path / "c", plan_cluster(nodes=1, client_port=1, lab=True))
    return tmp_path / "c"


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
async def test_a_signal_stops_it_gracefully(folder: Path, number: signal.Signals) -> None:
    events: list[Event] = []
    begun = asyncio.Event()

    def report(event: Event) -> None:
        events.append(event)
        begun.set()

    running = asyncio.create_task(run_up(folder, report, restart=False, command=sleeping))
    await begun.wait()
    os.kill(os.getpid(), number)
    await running
    assert [type(event) for event in events] == [Started, Stopping, Stopped]
    assert events[1] == Stopping(number.name)
    assert not (folder / "run.json").exists()


@pytest.mark.long
@pytest.mark.parametrize("deaf", ["ignored", "blocked"])
def test_sigterm_stops_it_whatever_signal_state_it_inherits(folder: Path, deaf: str) -> None:
    code = f"""
import asyncio, os, signal, sys
from pathlib import Path
from quorate_operations.supervisor import run_up

signals = [signal.SIGTERM, signal.SIGHUP, signal.SIGCHLD]
if {deaf == "blocked"}:
    signal.pthread_sigmask(signal.SIG_BLOCK, signals)
else:
    for number in signals:
        signal.signal(number, signal.SIG_IGN)
sleeping = [sys.executable, "-c", "import time; time.sleep(600)"]

def report(event):
    print(event.line, flush=True)
    if event.line.startswith("n1 started"):
        os.kill(os.getpid(), signal.SIGTERM)

asyncio.run(run_up(Path({str(folder)!r}), report, restart=True, command=lambda _: sleeping))
"""
    ran = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert ran.stdout.splitlines()[1:] == ["SIGTERM: stopping the nodes", "stopped"]
    assert ran.stderr == ""


async def test_it_ends_by_itself_when_every_node_is_down(folder: Path) -> None:
    with pytest.raises(NotDone, match="every node is down"):
        await run_up(folder, lambda _: None, restart=False, command=dying)


def test_a_node_to_replace_must_be_one_of_the_folders(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["up", str(folder), "--replace", "n1", "--replace", "n7"]) == 2
    assert "has no node 'n7'; it has n1" in capsys.readouterr().err
    assert not (folder / "logs").exists()


def test_a_second_one_is_refused(folder: Path) -> None:
    refused = pytest.raises(LocalError, match="another `quorate up`")
    with exclusive_run(folder), refused, exclusive_run(folder):
        pass
    with exclusive_run(folder):
        pass


@needs_root
def test_a_reused_pid_does_not_block_the_start() -> None:
    """As after a power cut: the numbers in run.json belong to daemons of the system now."""
    with folder_for(NOBODY) as folder:
        run = {"nodes": [{"name": "n1", "pid": 1}, {"name": "n2", "pid": os.getpid()}]}
        (folder / "run.json").write_text(json.dumps(run))
        with rights_of(NOBODY), exclusive_run(folder):
            pass


def test_nodes_that_run_already_are_named_with_the_command_that_ends_them(folder: Path) -> None:
    with (
        left_over(folder, "n1") as pids,
        pytest.raises(LocalError) as refused,
        exclusive_run(folder),
    ):
        pass
    assert str(refused.value).endswith(
        f"run already: n1 (pid {pids['n1']}); end them: quorate down {folder}"
    )


def test_the_command_needs_a_cluster(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["up", str(tmp_path)]) == 6
    assert "quorate init" in capsys.readouterr().err


def test_a_node_of_another_name_is_refused(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["node", "run", "--cluster", str(folder), "--name", "n7"]) == 2
    assert "has no node 'n7'; it has n1" in capsys.readouterr().err


@pytest.mark.parametrize(
    "arguments", [[], ["--name", "n1"], ["--config", "a", "--name", "n1"], ["--cluster", "c"]]
)
def test_a_node_must_be_named_in_one_way(arguments: list[str]) -> None:
    assert main(["node", "run", *arguments]) == 2


def test_a_node_takes_the_place_of_the_command(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    calls: list[tuple[str, list[str]]] = []

    def execv(program: str, command: list[str]) -> None:
        calls.append((program, command))

    monkeypatch.setattr(os, "execv", execv)
    config = folder / "nodes" / "n1" / "node.toml"
    command = [sys.executable, "-P", "-m", "quorate_node", "--config", str(config)]
    assert main(["node", "run", "--cluster", str(folder), "--name", "n1"]) == 0
    assert main(["node", "run", "--config", str(config)]) == 0
    assert calls == [(sys.executable, command)] * 2


@time_machine.travel(datetime(2030, 1, 31, 20, 0, 0, 250_000, UTC), tick=False)
def test_events_are_json_lines_for_programs() -> None:
    assert json.loads(to_json(Died("n1", "SIGKILL", "a\nb", None))) == {
        "event": "died",
        "name": "n1",
        "how": "SIGKILL",
        "last_line": "a\nb",
        "restart_in_s": None,
        "time": "2030-01-31T20:00:00.250Z",
    }
    assert "\n" not in to_json(Died("n1", "SIGKILL", "a\nb", None))
    assert json.loads(to_json(Ready("n1", 3, ())))["nodes"] == []


def test_the_reason_why_a_node_stays_down_is_in_text_and_json(
    capsys: pytest.CaptureFixture[str],
) -> None:
    event = Unfit("n1", "its port is taken.")
    assert json.loads(to_json(event)) == {
        "event": "unfit",
        "name": "n1",
        "why": "its port is taken.",
        "to_do": "",
        "time": ANY,
    }
    EventPrinter(as_json=False)(event)
    assert capsys.readouterr().out.strip() == "n1 stays down: its port is taken."


@time_machine.travel(datetime(2030, 1, 31, 20, 0, 0, 250_000, UTC), tick=False)
def test_events_in_the_log_begin_with_their_time(monkeypatch, tmp_path):
    log = tmp_path / "up.log"
    with log.open("w") as stream:
        monkeypatch.setattr(sys, "stdout", stream)
        EventPrinter(as_json=False, log=log)(Stopped())
    assert log.read_text() == "2030-01-31T20:00:00.250Z stopped\n"


def test_the_hint_comes_last(capsys: pytest.CaptureFixture[str]) -> None:
    EventPrinter(as_json=False)(Unfit("n1", "its disk is empty.", "run: this"))
    assert capsys.readouterr().out.strip() == "n1 stays down: its disk is empty; run: this"


def test_a_node_that_somebody_stopped_has_not_died() -> None:
    assert Died("n3", "exit status 0", "", None).line == "n3 stopped (exit status 0)"
    assert Died("n3", "exit status 0", "", 2.0).line == "n3 stopped (exit status 0); back in 2 s"


async def test_the_ready_event_reports_a_node_that_is_down() -> None:
    with FakeCluster() as cluster:
        cluster.state.ready = {"n1", "n2"}
        events: list[Event] = []
        ready = await wait_until_ready(cluster.profile, events.append, lambda name: name != "n3")
    assert events == [ready]
    assert [(row.ready, row.running) for row in ready.nodes] == [(True, True)] * 2 + [
        (False, False)
    ]


@pytest.mark.parametrize(
    ("running", "ready", "cells"),
    [
        (True, True, ["follower", "ready"]),
        (True, False, ["follower", "not ready yet"]),
        (False, False, ["-", "down"]),
    ],
)
def test_the_table_tells_a_node_that_is_down_from_one_that_is_not_ready(
    capsys: pytest.CaptureFixture[str], running: bool, ready: bool, cells: list[str]
) -> None:
    row = NodeRow("n1", "h:1", "h:2", role="follower", ready=ready, running=running)
    EventPrinter(as_json=False)(Ready("n2", 3, (row,)))
    last = capsys.readouterr().out.splitlines()[-1].strip()
    assert last.split(maxsplit=4) == ["n1", "h:1", "h:2", *" ".join(cells).split(maxsplit=1)]


def test_names_are_printed_as_they_are(capsys: pytest.CaptureFixture[str]) -> None:
    EventPrinter(as_json=False)(Died("[bold]n1", "SIGKILL", "\x1b[2J :smile:", 2.0))
    words = "[bold]n1 died: SIGKILL; back in 2 s; its last line: \\x1b[2J :smile:"
    assert capsys.readouterr().out.strip() == words


def test_output_resumes_after_a_full_disk(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    class Disk(io.StringIO):
        full = False

        def flush(self) -> None:
            if self.full:
                raise OSError(errno.ENOSPC, "No space left on device")

    disk = Disk()
    monkeypatch.setattr(sys, "stdout", disk)
    printer = EventPrinter(as_json=False)
    disk.full = True
    printer(Stopping("one"))
    disk.full = False
    printer(Stopping("two"))
    assert disk.getvalue() == "one: stopping the nodes\ntwo: stopping the nodes\n"


def test_unencodable_characters_are_escaped(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    with (tmp_path / "log").open("w", encoding="ascii") as stream:
        monkeypatch.setattr(sys, "stdout", stream)
        EventPrinter(as_json=False)(Unfit("n1", "Zoë/node.toml is missing"))
    output = (tmp_path / "log").read_text(encoding="ascii")
    assert output == "n1 stays down: Zo\\xeb/node.toml is missing\n"


@pytest.mark.parametrize("as_json", [False, True])
def test_a_broken_pipe_only_silences_the_output(
    monkeypatch: pytest.MonkeyPatch, as_json: bool
) -> None:
    reader, writer = os.pipe()
    os.close(reader)
    with os.fdopen(writer, "w") as stream:
        monkeypatch.setattr(sys, "stdout", stream)
        printer = EventPrinter(as_json=as_json)
        for _ in range(3):
            printer(Stopped())
