"""The suite itself: it passes however it is started."""

import signal
import subprocess
import sys
from pathlib import Path

import pytest

from support.suite.levels import first_in_gate

pytestmark = pytest.mark.long

TESTS = Path(__file__).parents[1]


def inner_children_end_on_signals() -> None:
    """Run by the test below."""
    for number in (signal.SIGINT, signal.SIGHUP):
        with subprocess.Popen(["sleep", "60"]) as child:
            child.send_signal(number)
            assert child.wait(timeout=10) == -number


@pytest.mark.parametrize(
    "workers", first_in_gate([[], ["--numprocesses=1"]]), ids=["one process", "workers"]
)
def test_it_passes_also_where_signals_are_ignored(workers: list[str]) -> None:
    started_by = "import os, signal, sys; signal.signal(1, signal.SIG_IGN);"
    started_by += "signal.signal(2, signal.SIG_IGN); os.execv(sys.argv[1], sys.argv[1:])"
    test = ["-q", "-o", "python_functions=inner_*", __file__]
    ran = subprocess.run(
        [sys.executable, "-c", started_by, sys.executable, "-m", "pytest", *test, *workers],
        cwd=TESTS.parent,
        capture_output=True,
        text=True,
        check=False,
    )
    assert ran.returncode == 0, ran.stdout
    assert "1 passed" in ran.stdout
