"""A playbook outlasts a closed terminal, but neither Ctrl-C nor the death of its command."""

import os
import signal
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import pytest

from quorate_operations.deploy import hangup
from support.nodes.cluster import eventually

COMMAND = """
from pathlib import Path
from quorate_operations.deploy.ansible import Tools
Tools(Path("log"), print).play("upgrade", Path("hosts.yml"), {})
Path("words").touch()
"""
PLAYBOOK = """#!/bin/sh
cd "$HOME"; echo $$ >pid.new; mv pid.new pid
until [ -e go-on ]; do sleep 0.02; done
echo 'starting the services'; touch finished
"""


@contextmanager
def playing(folder):
    """Run a command that is in the middle of a playbook, as a terminal's foreground job."""
    playbook = folder / "ansible-playbook"
    playbook.write_text(PLAYBOOK)
    playbook.chmod(0o755)
    environment = os.environ | {"HOME": str(folder), "PATH": f"{folder}:{os.environ['PATH']}"}
    with subprocess.Popen(
        ["env", "--default-signal", sys.executable, "-c", COMMAND],
        cwd=folder,
        env=environment,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
    ) as command:
        try:
            # The command opens its log once it watches the playbook.
            eventually(lambda: (folder / "pid").exists() and (folder / "log").exists(), "it plays")
            yield command
        finally:
            (folder / "go-on").touch()


def is_running(pid):
    try:
        return bool(Path(f"/proc/{pid}/cmdline").read_bytes())  # a zombie has none
    except OSError:
        return False


@pytest.mark.long
def test_hangup_ends_the_command_only_after_its_playbook(tmp_path):
    with playing(tmp_path) as command:
        os.killpg(command.pid, signal.SIGHUP)
    assert (tmp_path / "finished").exists()
    assert command.returncode == -signal.SIGHUP
    assert not (tmp_path / "words").exists()


@pytest.mark.long
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_playbook_ends_with_an_interrupted_command(tmp_path, number):
    with playing(tmp_path) as command:
        pid = int((tmp_path / "pid").read_text())
        os.killpg(command.pid, number)
        eventually(lambda: not is_running(pid), "the playbook has ended")
    assert not (tmp_path / "finished").exists()


def test_ignored_hangup_is_not_acted_on_afterwards():
    hangups = []
    former_handler = signal.signal(signal.SIGHUP, lambda number, _: hangups.append(number))
    try:
        with hangup.ignored():
            signal.raise_signal(signal.SIGHUP)
        assert hangups == []
        signal.raise_signal(signal.SIGHUP)
        assert hangups == [signal.SIGHUP]
    finally:
        signal.signal(signal.SIGHUP, former_handler)
