"""Skipped tests: one line that says what they need, and in CI a failure.

With QUORATE_NO_SKIPS set, as by `.ci/run`, a skip whose reason is not in ALLOWED fails the run.
A reason names a missing program as "Debian's package NAME" or "conda-forge's package NAME".
"""

import os
import re
from collections.abc import Sequence
from pathlib import Path

import pytest

ALLOWED = ("needs IPv6", "needs br_netfilter")
"""Features of the kernel, which CI cannot install."""
PACKAGE = re.compile(r"(?:Debian|conda-forge)'s package ([\w-]+)")


def summary(reasons: Sequence[str]) -> str:
    """Return the line for these reasons, one for each skipped test."""
    if not reasons:
        return "No test was skipped."
    packages = sorted({name for reason in reasons for name in PACKAGE.findall(reason)})
    causes = [f"missing {', '.join(packages)}"] if packages else []
    other_reasons = [reason for reason in reasons if not PACKAGE.search(reason)]
    causes += sorted({" ".join(reason.split()) for reason in other_reasons})
    noun = "tests" if len(reasons) > 1 else "test"
    line = f"Skipped {len(reasons)} {noun}: {'; '.join(causes)}."
    if packages:
        line += f" To install: scripts/install-test-tools {' '.join(packages)}"
    return line


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--skip-summary", type=Path, help="write the line about skips to this file")


def pytest_sessionfinish(session: pytest.Session) -> None:
    if session.exitstatus == pytest.ExitCode.OK and _forbidden(session.config):
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    config = terminalreporter.config
    if hasattr(config, "workerinput"):
        return
    reasons = _reasons(config)
    if file := config.getoption("--skip-summary"):
        file.write_text(summary(reasons) + "\n")
    if forbidden := _forbidden(config):
        terminalreporter.write_line(f"error: CI must not skip. {summary(forbidden)}", red=True)
    elif reasons and not file:
        terminalreporter.write_line(summary(reasons))


def _forbidden(config: pytest.Config) -> list[str]:
    if not os.environ.get("QUORATE_NO_SKIPS") or hasattr(config, "workerinput"):
        return []
    return [reason for reason in _reasons(config) if reason not in ALLOWED]


def _reasons(config: pytest.Config) -> list[str]:
    """Return why each test or whole file was skipped. An expected failure is a skip too."""
    stats = config.pluginmanager.getplugin("terminalreporter").stats
    skipped = [report.longrepr[2].removeprefix("Skipped: ") for report in stats.get("skipped", ())]
    return skipped + ["expected to fail" for _ in stats.get("xfailed", ())]
