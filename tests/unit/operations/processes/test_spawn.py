"""`run.json`, log files and process exits."""

import asyncio
import json
import os
import signal
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

from quorate_client.errors import LocalError
from quorate_operations.processes.run_file import RunEntry, RunFile
from quorate_operations.processes.spawn import ChildProcess, ProcessExit, last_line, start_process

ENTRY = RunEntry("n1", "127.0.0.1:1", None, 123, "logs/n1.log")
STUBBORN = "import signal, sys, time; signal.signal(15, signal.SIG_IGN); print('up', flush=True)\n"


async def stand_in(tmp_path: Path, code: str) -> ChildProcess:
    return await start_process([sys.executable, "-c", code], tmp_path / "logs" / "n1.log")


async def output(tmp_path: Path, words: str) -> None:
    log = tmp_path / "logs" / "n1.log"
    while not (log.exists() and words in log.read_text()):  # noqa: ASYNC110  a file has no event
        await asyncio.sleep(0.01)


def test_run_json_has_the_documented_format(tmp_path: Path) -> None:
    RunFile(tmp_path).write("ab", [ENTRY])
    assert json.loads((tmp_path / "run.json").read_text()) == {
        "cluster_id": "ab",
        "nodes": [
            {
                "name": "n1",
                "endpoint": "127.0.0.1:1",
                "officer_endpoint": None,
                "pid": 123,
                "log": "logs/n1.log",
            }
        ],
    }
    assert [path.name for path in tmp_path.iterdir()] == ["run.json"]


def test_a_failed_write_leaves_the_old_run_json(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    RunFile(tmp_path).write("old", [])

    def failing(_self: Path, _target: Path) -> Path:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(Path, "replace", failing)
    with pytest.raises(LocalError, match="No space left"):
        RunFile(tmp_path).write("new", [])
    assert json.loads((tmp_path / "run.json").read_text())["cluster_id"] == "old"
    assert [path.name for path in tmp_path.iterdir()] == ["run.json"]


def test_run_json_can_be_removed_twice(tmp_path: Path) -> None:
    RunFile(tmp_path).write("ab", [])
    RunFile(tmp_path).remove()
    RunFile(tmp_path).remove()
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    ("last_line", "reason"),
    [
        ("error: port 1 is taken", "port 1 is taken"),
        ("2025-01-31 20:00:00,123 CRITICAL quorate_replication.runtime: wiped", "wiped"),
        ("2025-01-31 20:00:00,123 CRITICAL a.b: this node stops: wiped", "wiped"),
        ("an error: and CRITICAL x: in the middle", "an error: and CRITICAL x: in the middle"),
        ("", "exit status 6"),
    ],
)
def test_the_exit_reason_omits_the_log_prefix(last_line: str, reason: str) -> None:
    assert ProcessExit(6, last_line).reason == reason


@pytest.mark.parametrize(
    ("returncode", "words"), [(1, "oh no"), (74, "oh no"), (0, ""), (-9, ""), (-15, "")]
)
def test_a_killed_process_has_no_error_line(returncode: int, words: str) -> None:
    assert ProcessExit(returncode, "oh no").error_line == words


async def test_an_exit_has_the_status_and_the_last_line(tmp_path: Path) -> None:
    process = await stand_in(
        tmp_path, "import sys; sys.stderr.write('one\\ntwo \\n\\n'); sys.exit(3)"
    )
    ending = await process.wait()
    assert (ending.how, ending.last_line, process.running) == ("exit status 3", "two", False)


async def test_an_earlier_process_does_not_supply_the_last_line(tmp_path: Path) -> None:
    await (await stand_in(tmp_path, "print('earlier')")).wait()
    assert (await (await stand_in(tmp_path, "pass")).wait()).last_line == ""
    assert (tmp_path / "logs" / "n1.log").read_text() == "earlier\n"


def test_the_last_line_cannot_move_the_cursor(tmp_path: Path) -> None:
    (tmp_path / "log").write_bytes(b"a\n\x1b[2Jb\xff\n")
    assert last_line(tmp_path / "log") == " [2Jb\N{REPLACEMENT CHARACTER}"


def test_a_json_log_line_is_converted_to_text(tmp_path: Path) -> None:
    output = {
        "time": "2026-01-31T20:00:00.123Z",
        "level": "critical",
        "node": "n1",
        "logger": "a.b",
        "message": "this node stops: wiped",
    }
    (tmp_path / "log").write_text(f"{json.dumps(output)}\n")
    line = last_line(tmp_path / "log")
    assert line == "2026-01-31 20:00:00.123Z CRITICAL a.b: this node stops: wiped"
    assert ProcessExit(70, line).reason == "wiped"


def test_a_truncated_log_is_read_from_its_start(tmp_path: Path) -> None:
    (tmp_path / "log").write_text("short\n")
    assert last_line(tmp_path / "log", start=1000) == "short"


def test_a_log_that_is_not_there_has_no_last_line(tmp_path: Path) -> None:
    assert last_line(tmp_path / "log") == ""


async def test_a_killed_process_names_the_signal(tmp_path: Path) -> None:
    process = await stand_in(tmp_path, "import time; time.sleep(600)")
    process.kill()
    assert (await process.wait()).how == "SIGKILL"
    process.kill()  # nothing is left to kill


async def test_a_process_that_ignores_sigterm_is_killed(tmp_path: Path) -> None:
    process = await stand_in(tmp_path, STUBBORN + "time.sleep(600)")
    await output(tmp_path, "up")
    await process.stop(grace_s=0.05)
    assert (await process.wait()).returncode == -signal.SIGKILL


async def test_child_process_does_not_get_the_terminals_ctrl_c(tmp_path: Path) -> None:
    process = await stand_in(tmp_path, "import time; time.sleep(600)")
    assert os.getpgid(process.pid) == process.pid != os.getpgid(0)
    assert os.getsid(process.pid) == process.pid
    await process.stop()
    assert (await process.wait()).how == "SIGTERM"


async def test_a_program_that_is_not_there_is_a_local_error(tmp_path: Path) -> None:
    with pytest.raises(LocalError, match="No such file"):
        await start_process([str(tmp_path / "missing")], tmp_path / "logs" / "n1.log")


async def test_stopping_a_process_leaves_its_exit_status_to_the_waiter(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Who polls races with asyncio's watcher, which then says 255: once in a thousand times."""
    process = await stand_in(tmp_path, "import time; time.sleep(600)")
    poll = Mock(return_value=None)
    monkeypatch.setattr(subprocess.Popen, "poll", poll)
    await process.stop()
    assert (await process.wait()).returncode == -signal.SIGTERM
    poll.assert_not_called()
