"""What a command leaves that is killed while it writes keys, and what the next one does with it."""

import fcntl
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from quorate_operations.joining import add_node
from quorate_operations.provision import plan_cluster, provision
from quorate_operations.provision.scratch import remove_abandoned, scratch

BEGINNING = """
import datetime, os, pathlib, signal, sys
from quorate_operations.certificates.renewing import renew
from quorate_operations.joining import add_node
from quorate_operations.provision import plan_cluster, provision
top, plan = pathlib.Path(sys.argv[1]), plan_cluster(nodes=1, client_port=7401)
"""
KILLED = "os.rename = os.replace = lambda *_: os.kill(os.getpid(), signal.SIGKILL)\n"
WAITING = """
rename = os.rename
def after_a_line(*paths):
    print(flush=True)
    sys.stdin.readline()
    rename(*paths)
os.rename = after_a_line
"""


@pytest.fixture
def top(tmp_path: Path) -> Path:
    provision(tmp_path / "c", plan_cluster(nodes=3, client_port=7401))
    (tmp_path / "empty").mkdir()
    return tmp_path


def program(top: Path, lines: str) -> list[str]:
    return [sys.executable, "-c", BEGINNING + lines, str(top)]


@pytest.mark.parametrize(
    "deed",
    [
        "add_node(top / 'c', 'n4')",
        "add_node(top / 'c', 'n3', anew=True)",
        "renew(top / 'c', [], datetime.datetime.now(datetime.UTC))",
        "provision(top / 'new', plan)",
        "provision(top / 'empty', plan)",
    ],
)
def test_what_a_killed_command_has_left_goes_when_it_is_repeated(top: Path, deed: str) -> None:
    (own := top / "c/.n4.original").mkdir()  # somebody's, and none of ours
    assert subprocess.run(program(top, KILLED + deed), check=False).returncode == -signal.SIGKILL
    assert set(top.rglob(".*")) > {own}
    subprocess.run(program(top, deed), check=True)
    assert set(top.rglob(".*")) == {own}


def test_what_a_command_is_still_writing_is_left_to_it(top: Path) -> None:
    line = program(top, WAITING + "add_node(top / 'c', 'n4')")
    with subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as other:
        assert other.stdout is not None
        assert other.stdout.readline()
        add_node(top / "c", "n5", "127.0.0.1:7405")
        other.communicate()
    assert other.returncode == 0
    assert (top / "c/nodes/n4/node.key").is_file()
    assert not list(top.rglob(".*"))


def test_a_folder_that_is_removed_before_it_is_locked_is_made_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    flock = fcntl.flock

    def overtaken(descriptor: int, how: int) -> None:
        monkeypatch.setattr(fcntl, "flock", flock)
        remove_abandoned(tmp_path)
        flock(descriptor, how)

    monkeypatch.setattr(fcntl, "flock", overtaken)
    with scratch(tmp_path) as folder:
        assert folder.is_dir()
