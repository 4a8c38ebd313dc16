"""The benchmark of a whole election passes at a small size."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

SCRIPT = Path(__file__).parents[2] / "benchmarks/whole_election.py"
pytestmark = [pytest.mark.cluster, pytest.mark.extended]


@pytest.mark.skipif(not shutil.which("caddy"), reason="needs Debian's package caddy")
@pytest.mark.timeout(600)
@pytest.mark.parametrize(
    ("options", "kills"), [(["--members=40"], 0), (["--members=200", "--kill-desk"], 6)]
)
def test_the_result_equals_the_acknowledged_ballots(options, kills):
    env = {name: each for name, each in os.environ.items() if name != "PYTEST_VERSION"}  # no forks
    said = subprocess.check_output([sys.executable, SCRIPT, *options], env=env, text=True)
    assert f"Desk kills: {kills}.\nThe result equals the acknowledged ballots" in said
