"""A plain `pytest` runs the quick tests, and whatever is named."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.long

ROOT = Path(__file__).parents[2]
MIXED = """
import pytest
def test_quick(): pass
@pytest.mark.long
def test_slow(): pass
"""
SLOW = """
import pytest
pytestmark = pytest.mark.long
def test_module(): pass
"""


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        (["."], {"quick"}),
        (["test_mixed.py"], {"quick", "slow"}),
        (["test_mixed.py::test_slow", "test_slow.py"], {"slow", "module"}),
        (["-m", "long", "test_mixed.py"], {"slow"}),
        (["--all"], {"quick", "slow", "module"}),
    ],
)
def test_folders_give_the_quick_tests_and_files_all_of_theirs(tmp_path, arguments, expected):
    (tmp_path / "test_mixed.py").write_text(MIXED)
    (tmp_path / "test_slow.py").write_text(SLOW)
    variables = {
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        "PYTEST_PLUGINS": "xdist.plugin,support.suite.selection",
        "PYTHONPATH": str(ROOT / "tests"),
    }
    result = subprocess.run(
        [sys.executable, "-m", "pytest", "-v", *arguments],
        cwd=tmp_path,
        env=variables,
        capture_output=True,
        text=True,
        check=True,
    )
    assert set(re.findall(r"::test_(\w+) PASSED", result.stdout)) == expected


def test_a_missing_plugin_is_named_in_one_line_with_the_cure():
    without_xdist = "import sys, pytest; sys.modules['xdist'] = None; pytest.main(['-pno:xdist'])"
    result = subprocess.run(
        [sys.executable, "-c", without_xdist],
        cwd=ROOT,
        env={"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert (result.returncode, result.stdout + result.stderr) == (
        1,
        "error: the tests need pytest-xdist; run `make venv`, then .venv/bin/pytest\n",
    )
