"""The JavaScript passes oxlint, by the rules of `.oxlintrc.json`. They forbid import cycles."""

import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
OXLINT = shutil.which("oxlint")


@pytest.mark.skipif(OXLINT is None, reason="needs oxlint: conda-forge's package, or npm's")
def test_the_linter_finds_nothing() -> None:
    command = [str(OXLINT), "--format=unix", "--deny-warnings", "web"]
    linted = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert linted.returncode == 0, linted.stdout + linted.stderr
