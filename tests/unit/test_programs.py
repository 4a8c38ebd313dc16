"""The suite's own control of processes."""

import fcntl
import subprocess
import sys

import pytest

from quorate_record.trustees import keystore
from support.processes import programs

# Linux frees a dying process's memory before it closes its files.
HOLDER = """
import fcntl, signal
memory = b"x" * 200_000_000
fcntl.flock(lock := open("lock", "w"), fcntl.LOCK_EX)
print(flush=True)
signal.pause()
"""


def test_a_killed_group_has_released_the_locks_of_a_wrapped_program(tmp_path):
    command = ["sh", "-c", '"$@"; exit', "sh", sys.executable, "-c", HOLDER]
    with subprocess.Popen(
        command, cwd=tmp_path, stdout=subprocess.PIPE, start_new_session=True
    ) as wrapper:
        assert wrapper.stdout.readline() == b"\n"
        programs.kill_group(wrapper)
        with (tmp_path / "lock").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    assert wrapper.returncode < 0


@pytest.mark.long
def test_only_the_tests_hash_cheaply():
    program = "from quorate_record.trustees import keystore; print(keystore.SCRYPT_COST)"
    assert int(subprocess.check_output([sys.executable, "-c", program])) == 1 << 16
    assert keystore.SCRYPT_COST == 2
