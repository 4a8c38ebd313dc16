"""Pins each lifecycle test to one core."""

import os
from contextlib import suppress
from pathlib import Path

import pytest


def _run_on(cores):
    """Move every thread of this process. Linux keeps an affinity for each, and some may end."""
    for thread in Path("/proc/self/task").iterdir():
        with suppress(ProcessLookupError):
            os.sched_setaffinity(int(thread.name), cores)


@pytest.fixture(autouse=True)
def _one_core():
    """Keep a story to one core, as `make lifecycle` does. That saves a quarter of its CPU time."""
    cores = sorted(os.sched_getaffinity(0))
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    _run_on({cores[worker % len(cores)]})
    yield
    _run_on(cores)
