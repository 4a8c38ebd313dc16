"""An election from a new desk to next year's stays within its budget of words and clicks."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]


pytestmark = [pytest.mark.long, pytest.mark.extended, pytest.mark.usefixtures("chromium")]


def walk(*options):
    script = [sys.executable, "-P", ROOT / "benchmarks/words.py", *options]
    environment = os.environ | {"PYTHONPATH": ROOT / "tests"}
    return subprocess.check_output(script, env=environment, text=True)


def test_hosted_desk_takes_twelve_clicks_to_the_invitations():
    assert "Start to invitations: 12 clicks" in walk("--hosted")  # version 0.7 takes 14


def test_each_path_is_within_its_goal():
    said = walk()

    def counted(path, unit):
        return int(re.search(rf"{path}:.*?(\d+) {unit}", said)[1])

    for unit, most in {"clicks": 18, "screens": 9, "words": 1400}.items():
        assert counted("Start to invitations", unit) <= most, said
    assert counted("Next year", "clicks") <= 12, said
    assert counted("Voter", "words") <= 170, said
    assert [int(each) <= 667 for each in re.findall(r"ends at (\d+) px", said)] == [True, True]
