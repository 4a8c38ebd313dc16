"""Fixed seeds for Hypothesis and `random`: the same code meets the same examples in every run.

HYPOTHESIS_PROFILE chooses other examples. `soak` takes them from `--hypothesis-seed`, or fresh ones
without it. So does `long`, with thousands of them: add `--timeout=0`.
"""

import os
import random

import pytest
from hypothesis import settings
from hypothesis.internal.conjecture import providers


def ignore_source_constants() -> None:
    """Keep Hypothesis from drawing the constants of imported modules. It has no setting for that.

    In an editable install, a seed's examples would depend on the tests that ran before.
    """
    providers.is_local_module_file = lambda _: False


def load_profile() -> None:
    """Set Hypothesis up. Call it before any test module is imported."""
    fixed = settings(
        derandomize=True,
        database=None,
        deadline=None,  # a slow machine is not a wrong one
        suppress_health_check=["too_slow"],  # likewise
        max_examples=30,
        stateful_step_count=40,
        print_blob=True,
    )
    fresh = settings(fixed, derandomize=False)
    settings.register_profile("ci", fixed)
    settings.register_profile("soak", fresh)
    settings.register_profile("long", fresh, max_examples=5_000, stateful_step_count=100)
    settings.load_profile(os.environ.get("HYPOTHESIS_PROFILE", "ci"))
    ignore_source_constants()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Seed `random` for this test, whatever ran before it."""
    seed = item.config.getoption("--hypothesis-seed")
    if seed is not None or settings().derandomize:
        random.seed(f"{seed} {item.nodeid}")
