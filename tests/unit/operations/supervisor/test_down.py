"""`quorate down` with fake nodes: it stops this cluster's processes and no others."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_client.errors import LocalError
from quorate_operations.processes.process_table import running_nodes
from quorate_operations.provision import plan_cluster, provision
from quorate_operations.supervisor import Shutdown, shut_down
from support.nodes.cluster import eventually
from support.processes.fake_processes import left_over
from support.processes.users import NOBODY, folder_for, needs_root, rights_of

STUBBORN = "import signal, time; signal.signal(15, signal.SIG_IGN); time.sleep(600)"
UP = """
import asyncio, sys
from pathlib import Path
from quorate_operations.supervisor import run_up
from support.processes.fake_processes import like_a_node

folder = Path(sys.argv[1])
command = lambda node: like_a_node(folder / "nodes" / node.name / "node.toml")
asyncio.run(run_up(folder, lambda event: None, restart=True, command=command))
"""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    provision(tmp_path / "c", plan_cluster(nodes=3, client_port=1, lab=True))
    return tmp_path / "c"


def test_leftover_nodes_are_stopped_and_reported(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (folder / "run.json").write_text(json.dumps({"nodes": [{"name": "n3", "pid": os.getpid()}]}))
    with left_over(folder, "n1", "n2") as pids:
        assert main(["down", str(folder)]) == 0
        assert running_nodes(folder) == {}
    output = [f"{name} has stopped (pid {pid})" for name, pid in pids.items()]
    assert capsys.readouterr().out.splitlines() == output
    assert not (folder / "run.json").exists()
    assert main(["down", str(folder)]) == 0
    assert capsys.readouterr().out == f"nothing is running from {folder}\n"
    assert main(["down", str(folder), "--json"]) == 0
    assert json.loads(capsys.readouterr().out) == {"up": None, "nodes": {}, "pages": {}}


def test_nodes_are_stopped_by_a_python_that_has_no_pidfd(folder, monkeypatch):
    monkeypatch.delattr(os, "pidfd_open", raising=False)
    monkeypatch.delattr(signal, "pidfd_send_signal", raising=False)
    with left_over(folder, "n1", "n2"):
        assert main(["down", str(folder)]) == 0
        assert running_nodes(folder) == {}


def test_a_cluster_that_is_named_by_its_profile_is_the_same_cluster(folder: Path) -> None:
    with left_over(folder, "n1"):
        assert main(["down", str(folder / "cluster.toml")]) == 0
        assert running_nodes(folder) == {}


def test_nodes_that_are_paused_or_ignore_sigterm_are_stopped(folder: Path) -> None:
    with left_over(folder, "n1") as paused, left_over(folder, "n2", code=STUBBORN):
        os.kill(paused["n1"], signal.SIGSTOP)
        shut_down(folder, grace_s=0.2)
        assert running_nodes(folder) == {}


@pytest.mark.long
def test_running_up_is_stopped_first_so_that_it_restarts_nothing(folder: Path) -> None:
    command = [sys.executable, "-c", UP, str(folder)]
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    with subprocess.Popen(command, env=environment) as up:
        eventually(lambda: len(running_nodes(folder)) == 3, "its nodes run")
        pids = running_nodes(folder)
        up.send_signal(signal.SIGSTOP)  # as Ctrl-Z does
        assert shut_down(folder) == Shutdown(up.pid, pids)
        assert up.wait() == 0
        assert running_nodes(folder) == {}


def test_a_folder_without_a_cluster_is_refused(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["down", str(tmp_path)]) == 6
    assert "quorate init" in capsys.readouterr().err


@needs_root
def test_nodes_of_another_user_are_left_alone_with_the_command_that_ends_them() -> None:
    with folder_for(NOBODY) as mine:
        provision(mine / "c", plan_cluster(nodes=1, client_port=1, lab=True))
        (mine / "c").chmod(0o755)
        (mine / "c" / "nodes").chmod(0o755)
        with left_over(mine / "c", "n1") as pids:
            with (
                rights_of(NOBODY),
                pytest.raises(LocalError, match=r"is root's process") as reported,
            ):
                shut_down(mine / "c")
            assert str(reported.value).endswith(
                f'sudo -u root "$(command -v quorate)" down {mine}/c'
            )
            assert running_nodes(mine / "c") == pids
