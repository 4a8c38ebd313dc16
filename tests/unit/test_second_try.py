"""CI tries a test again only after a timeout or a set-up error, and only if it is marked."""

import os
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

TESTS = Path(__file__).parents[1]
# Every test here fails at its first try only.
FAILING_ONCE = """
import threading
import pytest
from support.suite.waiting import NeverHappenedError

seen = set()
marked = pytest.mark.second_try

def first(name):
    return name not in seen and not seen.add(name)

def once(name, error):
    if first(name):
        raise error

@pytest.fixture
def setup(request):
    once(request.node.name, request.param)

@pytest.fixture
def checked_at_the_end(request):
    yield
    once("end of " + request.node.name, AssertionError("a ballot was lost"))

@pytest.fixture(scope="module")
def shared_and_checked_at_the_end():
    yield
    once("shared", AssertionError("a ballot was lost"))

@marked
def test_assertion(): assert not first("assertion")
@marked
def test_fail(): first("fail") and pytest.fail("a ballot was lost")
@marked
def test_error(): once("error", KeyError("ballot"))
@marked
def test_waiting(): once("waiting", NeverHappenedError("the nodes agree"))
@marked
def test_timeout(): once("timeout", TimeoutError("no answer"))
def test_unmarked(): once("unmarked", TimeoutError("no answer"))

@marked
@pytest.mark.timeout(1)
def test_hang(): first("hang") and threading.Event().wait()

@marked
@pytest.mark.parametrize(
    "setup",
    [OSError(), NeverHappenedError(), AssertionError()],
    ids=["port", "start", "assertion"],
    indirect=True,
)
def test_setup(setup): pass

@marked
def test_group(): once("group", ExceptionGroup("", [TimeoutError(), AssertionError()]))

@marked
def test_timeout_in_cleanup():
    try:
        assert not first("verdict")
    finally:
        once("cleanup", TimeoutError())

@marked
def test_teardown(checked_at_the_end): once("teardown", TimeoutError())
@marked
def test_shared_teardown(shared_and_checked_at_the_end): once("shared teardown", TimeoutError())
def test_last(): pass
"""
TRIED_AGAIN = {"test_timeout", "test_hang", "test_setup[port]", "test_setup[start]"}


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    folder = tmp_path_factory.mktemp("second-try")
    (folder / "test_once.py").write_text(FAILING_ONCE)
    (folder / "pytest.ini").write_text("[pytest]\nmarkers = second_try\n")
    plugins = [
        "-p",
        "support.suite.second_try",
        "-p",
        "pytest_timeout",
        "--disable-plugin-autoload",
    ]
    ran = subprocess.run(
        [sys.executable, "-m", "pytest", *plugins, "--junitxml=report.xml"],
        cwd=folder,
        env=os.environ | {"PYTHONPATH": str(TESTS), "PYTEST_ADDOPTS": ""},
        capture_output=True,
        text=True,
        check=False,
    )
    return ran, ET.parse(folder / "report.xml").findall(".//testcase")  # noqa: S314


@pytest.mark.long
def test_only_timeouts_and_setup_errors_of_marked_tests_are_tried_again(run):
    ran, cases = run
    failed = {case.get("name") for case in cases if case.findall("failure") + case.findall("error")}
    assert {case.get("name") for case in cases} - failed == TRIED_AGAIN | {"test_last"}
    assert len(failed) == 10
    assert ran.returncode == 1


def test_every_second_try_is_reported_with_its_cause(run):
    ran, _ = run
    lines = [line for line in ran.stdout.splitlines() if line.startswith("first try of ")]
    assert "first try of test_once.py::test_timeout: TimeoutError: no answer" in lines
    assert len(lines) == len(TRIED_AGAIN)
