"""The suite's plugins, and the order of its tests in parallel workers (pytest-xdist).

The tests of a file stay together, since they share a cluster; so do all that share the cluster of
containers. What takes long begins first.
"""

import gc
import os
import sys
from collections.abc import Generator
from contextlib import suppress
from pathlib import Path

import pytest
from xdist.remote import Producer
from xdist.scheduler import LoadFileScheduling
from xdist.workermanage import WorkerController

from quorate_office.mail.providers import PROVIDERS
from quorate_office.organisation.mail_account import parse_server
from support.nodes.cluster import LocalCluster
from support.processes.signals import ignore_alone, ignored
from support.raft.single_raft_node import lone
from support.suite import cheap_hashing, costs, seeds, selection, skips

__all__ = ["lone"]  # a fixture

seeds.load_profile()

TESTS = Path(__file__).parent
TOOLS = TESTS.parent / ".cache/tools/bin"  # of scripts/install-test-tools
FAILURE_LINES = 60
MADE_UP_DOMAINS = ("example.org", "example.com", "example.net", "example", "invalid", "test")
IGNORED = ignored()  # before anything is changed
# Tests of real processes, which a busy machine can make late. Not chaos or the simulation: there, a
# run that does not end is a finding.
SECOND_TRY_FOLDERS = ("browser", "cluster", "compose", "conformance", "hostile", "release", "web")
REAL_HASHING_FOLDERS = ("compose", "release")
OWN_CONTAINERS = ("compose/test_tour", "compose/test_readme")
LONGEST_FIRST = (
    "simulation",
    *OWN_CONTAINERS,  # before the shared cluster is up
    "compose",
    "chaos",
    "porcupine",
    "lifecycle",
    "release",
    "cluster",
    "hostile",  # takes every core by itself: not beside the simulation, chaos and the type checkers
    "web",
    "browser",
    "property",
    "conformance",
    "unit/web",  # has the type checker
    "unit",
)


class Together(LoadFileScheduling):
    """A file to a worker, except for tests that share more, or nothing."""

    def _split_scope(self, nodeid: str) -> str:
        file: str = super()._split_scope(nodeid)
        if file.startswith(("tests/chaos/test_chaos.py", "tests/lifecycle/")):
            return nodeid
        if file.startswith("tests/browser/") and "firefox" in nodeid.partition("[")[2]:
            return "firefox"  # they share its start
        if file.removeprefix("tests/").startswith(OWN_CONTAINERS):
            return file
        return "compose" if file.startswith("tests/compose/") else file


def pytest_xdist_make_scheduler(config: pytest.Config, log: Producer) -> Together:
    return Together(config, log)


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    pluginmanager.register(costs)
    pluginmanager.register(seeds)
    pluginmanager.register(selection)
    pluginmanager.register(skips)


def pytest_configure(config: pytest.Config) -> None:
    """Let whatever the tests start react to signals, also under `nohup` and in the background."""
    told: dict[str, list[int]] = getattr(config, "workerinput", {})
    ignore_alone(told.get("ignored", IGNORED))
    if told and sys.platform == "linux":
        # Workers and their children fill the cores, and switch less often under this policy.
        with suppress(OSError):
            os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
    os.environ["PATH"] = f"{TOOLS}{os.pathsep}{os.environ['PATH']}"
    providers = (parse_server(each.server).host for each in PROVIDERS.values())
    os.environ["QUORATE_UNCHECKED_DOMAINS"] = ",".join((*MADE_UP_DOMAINS, *providers))
    if "QUORATE_SECOND_TRY" in os.environ:
        config.pluginmanager.import_plugin("support.suite.second_try")


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: WorkerController) -> None:
    """Tell a worker (xdist) which signals it is to ignore as well: it is a child like any other."""
    node.workerinput["ignored"] = IGNORED


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Show with a failure what its nodes said last: CI keeps no folders."""
    report = yield
    if report.failed and isinstance(item, pytest.Function):
        for given in (item.funcargs or {}).values():
            if isinstance(given, LocalCluster):
                report.sections += given.log_tails()
    return report


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    """Show a long run's failure at once: its summary comes late, and never if it is killed."""
    is_from_worker = hasattr(report, "node")
    if report.failed and (is_from_worker or "long" in report.keywords):
        ending = report.longreprtext.splitlines()[-FAILURE_LINES:]
        print(f"\nfailed: {report.nodeid}", *ending, sep="\n", flush=True)  # noqa: T201


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Keep the garbage collector off the modules and tests, which all live to the end."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    items.sort(key=_turn)
    for item in items:
        folder = item.path.relative_to(TESTS).parts[0]
        if folder in SECOND_TRY_FOLDERS:
            item.add_marker(pytest.mark.second_try)
        if item.get_closest_marker("extended"):
            item.add_marker(pytest.mark.long)
        if folder in REAL_HASHING_FOLDERS:
            item.add_marker(pytest.mark.real_hashing)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    is_real = item.get_closest_marker("real_hashing")
    cheap_hashing.set_cost(cheap_hashing.REAL if is_real else cheap_hashing.CHEAP)


def _turn(item: pytest.Item) -> int:
    name = item.path.relative_to(TESTS).as_posix()
    return next(turn for turn, begins in enumerate(LONGEST_FIRST) if name.startswith(begins))
