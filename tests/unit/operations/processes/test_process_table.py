"""Finding a cluster's nodes in the process table, without pid files."""

import signal
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

import pytest

from quorate_operations.processes import process_table
from quorate_operations.processes.process_table import (
    ProcessHandle,
    check_command,
    node_command,
    parse_node_config,
    quorate_command,
    replace_command,
    running_nodes,
)
from support.nodes.cluster import eventually
from support.processes.fake_processes import SLEEPS, left_over, like_a_node, sleeper


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    for name in ("n1", "n2"):
        (tmp_path / "c" / "nodes" / name).mkdir(parents=True)
        (tmp_path / "c" / "nodes" / name / "node.toml").touch()
    return tmp_path / "c"


def test_no_module_is_imported_from_the_current_folder(tmp_path: Path) -> None:
    config = tmp_path / "node.toml"
    for command in (
        node_command(config),
        replace_command(config),
        check_command(tmp_path, as_json=True),
    ):
        assert command[:4] == [sys.executable, "-P", "-m", "quorate_node"]


def test_a_node_is_found_by_any_path_to_its_folder(folder: Path, tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to(folder)
    with left_over(tmp_path / "link", "n1") as pids:
        assert running_nodes(folder) == running_nodes(tmp_path / "link") == pids
        assert running_nodes(tmp_path) == {}


def test_a_node_is_found_whose_folder_is_on_another_disk(folder: Path, tmp_path: Path) -> None:
    (folder / "nodes" / "n2").rename(tmp_path / "disk")
    (folder / "nodes" / "n2").symlink_to(tmp_path / "disk")
    config = folder / "nodes" / "n2" / "node.toml"
    assert node_command(config)[-1] == str(tmp_path / "disk" / "node.toml")
    with sleeper(like_a_node(tmp_path / "disk" / "node.toml")) as process:
        eventually(lambda: running_nodes(folder) == {"n2": process.pid}, "it is found")


def test_a_node_that_was_started_with_a_relative_path_is_found(folder: Path) -> None:
    with sleeper(like_a_node(Path("n1/node.toml")), cwd=folder / "nodes") as process:
        eventually(lambda: running_nodes(folder) == {"n1": process.pid}, "it is found")


def test_a_process_that_only_names_the_settings_is_not_a_node(folder: Path) -> None:
    config = str(folder / "nodes" / "n1" / "node.toml")
    with (
        sleeper([sys.executable, "-c", SLEEPS, config]),  # as an editor would
        sleeper([sys.executable, "-c", SLEEPS, "--config", config]),
        left_over(folder, "n2") as pids,
    ):
        assert running_nodes(folder) == pids


@pytest.mark.parametrize(
    ("arguments", "config"),
    [
        (["python", "-P", "-m", "quorate_node", "--config", "a"], "a"),
        (["python", "/usr/bin/quorate-node", "--log-level", "info", "--config=a=b", ""], "a=b"),
        (["quorate-node", "--config", "a", "--replace"], "a"),
        (["quorate-node", "--config"], None),
        (["quorate-node", "--config", "a", "--check"], None),
        (["quorate-node", "health", "--config", "a"], None),
        (["quorate-node"], None),
        (["vim", "quorate_node.md"], None),
        ([""], None),
    ],
)
def test_node_is_recognized_by_its_command_line(
    arguments: Sequence[str], config: str | None
) -> None:
    assert parse_node_config(arguments) == config


def test_suggested_commands_are_quoted_for_a_shell() -> None:
    assert quorate_command("down", Path("my votes")) == "quorate down 'my votes'"
    assert quorate_command("up", Path("-c"), "--replace", "n1") == "quorate up ./-c --replace n1"
    as_root = quorate_command("down", Path("c"), user="root")
    assert as_root == 'sudo -u root "$(command -v quorate)" down c'


MAIN_THREAD_ENDS = """
import ctypes, sys, threading
threading.Thread(target=sys.stdin.read).start()
ctypes.CDLL(None).pthread_exit(0)
"""


def test_unreaped_process_counts_as_exited_once_its_last_thread_has_ended():
    with subprocess.Popen([sys.executable, "-c", MAIN_THREAD_ENDS], stdin=subprocess.PIPE) as child:
        handle = ProcessHandle(child.pid)
        status = Path(f"/proc/{child.pid}/status")
        eventually(lambda: "zombie" in status.read_text(), "the main thread has ended")
        assert not handle.wait(0)
        handle.signal(signal.SIGKILL)
        assert handle.wait(60)
    with pytest.raises(ProcessLookupError):
        ProcessHandle(child.pid)


def test_a_process_that_has_reused_the_pid_gets_no_signal(tmp_path, monkeypatch):
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as child:
        # Under this pid, the handle sees a process that started earlier.
        (tmp_path / str(child.pid)).symlink_to("/proc/1")
        with monkeypatch.context() as earlier:
            earlier.setattr(process_table, "PROC", tmp_path)
            handle = ProcessHandle(child.pid)
        handle.signal(signal.SIGKILL)
        assert handle.wait(0)
    assert child.returncode == 0
