"""The supervisor's `run.json` and logs, including on a full disk."""

import asyncio
import json
import os
import subprocess
import sys
from collections.abc import Callable, Generator
from contextlib import suppress
from pathlib import Path

import pytest

from quorate_client.profile import Node, Profile
from quorate_operations.processes.spawn import rotate_log, rotated_path, start_process
from quorate_operations.supervisor import Supervisor
from quorate_operations.supervisor.events import Died, Event, Started, Unrecorded
from quorate_operations.supervisor.run import Backoff, RunFiles

PROFILE = Profile((Node("n1", "127.0.0.1:1"), Node("n2", "127.0.0.1:2")), lab=True, cluster_id="ab")
NEEDS_ROOM = """
import pathlib, sys, time
try:
    pathlib.Path(sys.argv[1]).write_bytes(bytes(100_000))
except OSError:
    sys.exit(74)
time.sleep(600)
"""


class NoPause(Backoff):
    def delay_s(self, uptime_s: float) -> float:
        super().delay_s(uptime_s)
        return 0.0


@pytest.fixture
def small_disk(tmp_path: Path) -> Generator[Path]:
    """Mount a real file system for one megabyte, and for 64 names."""
    index = tmp_path / "disk"
    index.mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", "size=1m,nr_inodes=64", "quorate-test", str(index)]
    if os.geteuid() != 0 or subprocess.run(mount, check=False, capture_output=True).returncode != 0:
        pytest.skip("only root can mount a small disk")
    try:
        yield index
    finally:
        subprocess.run(["umount", "--lazy", str(index)], check=True)


def fill(disk: Path) -> Path:
    """Leave no room on a disk; return what takes it."""
    with (disk / "fill").open("wb", buffering=0) as stream, suppress(OSError):
        while True:
            stream.write(bytes(4096))
    return disk / "fill"


def size_of(file: Path) -> int:
    return file.stat().st_size if file.exists() else 0


async def until(look: Callable[[], object]) -> None:
    while not look():  # noqa: ASYNC110  a file has no event
        await asyncio.sleep(0.01)


async def test_a_full_disk_stops_no_healthy_node_and_all_restart_afterwards(
    small_disk: Path,
) -> None:
    events: list[Event] = []

    def command(node: Node) -> list[str]:
        code = NEEDS_ROOM if node.name == "n1" else "import time; time.sleep(600)"
        return [sys.executable, "-c", code, str(small_disk / "data")]

    def seen(kind: type[Event]) -> int:
        return sum(isinstance(event, kind) for event in events)

    async with Supervisor(
        small_disk, PROFILE, events.append, restart=True, command=command, backoff=NoPause
    ) as running:
        await until(lambda: size_of(small_disk / "data") == 100_000)
        for file in ("run.json", "data"):  # else it would find its own room again
            (small_disk / file).unlink()
        filler = fill(small_disk)
        running.kill("n1")
        running.release("n1")
        await until(lambda: seen(Died) >= 4)
        assert seen(Unrecorded) == 1
        assert not (small_disk / "run.json").exists()
        filler.unlink()
        await until(lambda: size_of(small_disk / "data") == 100_000)
        assert all(running.running(node.name) for node in PROFILE.nodes)
        assert sum(isinstance(e, Started) and e.name == "n2" for e in events) == 1


async def test_run_json_is_rewritten_once_there_is_space(
    small_disk: Path,
) -> None:
    events: list[Event] = []
    records = RunFiles(small_disk, PROFILE, lambda _: 7, events.append, interval_s=0.01)
    filler = fill(small_disk)
    records.update()
    records.update()
    assert [type(event) for event in events] == [Unrecorded]
    assert events[0].line.endswith("No space left on device; the nodes keep running without it")
    task = asyncio.create_task(records.maintain())
    filler.unlink()
    await until((small_disk / "run.json").exists)
    written = json.loads((small_disk / "run.json").read_text())
    assert [node["pid"] for node in written["nodes"]] == [7, 7]
    task.cancel()


async def test_a_node_starts_without_space_for_a_log(small_disk: Path) -> None:
    fill(small_disk)
    with suppress(OSError):
        for number in range(64):
            (small_disk / f"{number}").touch()
    process = await start_process(
        [sys.executable, "-c", "print(1)"], small_disk / "logs" / "n1.log"
    )
    assert (await process.wait()).returncode == 0


async def test_logs_and_all_that_a_node_writes_are_private_whatever_the_umask_is(
    tmp_path: Path,
) -> None:
    before = os.umask(0)
    try:
        log, file = tmp_path / "logs" / "n1.log", tmp_path / "file"
        process = await start_process([sys.executable, "-c", f"open({str(file)!r}, 'w')"], log)
    finally:
        os.umask(before)
    await process.wait()
    modes = [path.stat().st_mode & 0o777 for path in (log.parent, log, file)]
    assert modes == [0o700, 0o600, 0o600]


async def test_a_log_stays_small_while_a_node_writes_into_it(tmp_path: Path) -> None:
    log = tmp_path / "logs" / "n1.log"
    code = "import sys\nfor line in sys.stdin: pass\nwhile True: print('x' * 99, flush=True)"
    process = await start_process([sys.executable, "-c", code], log)
    try:
        for _ in range(3):
            await until(lambda: log.stat().st_size > 20_000)
            rotate_log(log, 10_000)
            assert rotated_path(log).stat().st_size > 10_000
            assert rotated_path(log).stat().st_mode & 0o077 == 0
        await until(lambda: log.stat().st_size > 0)
        assert b"\0" not in log.read_bytes()  # no hole where the old text was
    finally:
        process.kill()
        await process.wait()
    assert sorted(path.name for path in log.parent.iterdir()) == ["n1.log", "n1.log.1"]


def test_a_log_that_is_small_or_missing_is_left_alone(tmp_path: Path) -> None:
    (tmp_path / "log").write_text("few words")
    for name in ("log", "missing"):
        rotate_log(tmp_path / name, 100)
    assert [path.name for path in tmp_path.iterdir()] == ["log"]
