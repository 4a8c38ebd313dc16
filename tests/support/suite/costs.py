"""The seconds that each test file takes, with its fixtures, for the summary of `.ci/run`.

With QUORATE_COSTS set, a run appends a line `SECONDS FILE` to that file for each test file.
"""

import os
from collections import defaultdict
from pathlib import Path

import pytest

_seconds = defaultdict(float)
_file = os.environ.pop("QUORATE_COSTS", "")  # workers and runs inside tests report to nobody


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    _seconds[report.nodeid.partition("::")[0]] += report.duration


def pytest_sessionfinish() -> None:
    if _file:
        with Path(_file).open("a") as file:
            file.writelines(f"{seconds:.1f} {name}\n" for name, seconds in _seconds.items())
