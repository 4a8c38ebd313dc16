"""Loggers that clients can trigger are rate limited."""

import logging
import sys

import pytest

from quorate_common.logs import BURST
from quorate_node.monitoring.logs import RateLimitFilter


class Log(logging.Handler):
    def __init__(self) -> None:
        super().__init__()
        self.now = 0.0
        self.lines: list[str] = []
        self.addFilter(RateLimitFilter(lambda: self.now))

    def emit(self, record: logging.LogRecord) -> None:
        self.lines.append(self.format(record))


@pytest.fixture
def log() -> Log:
    return Log()


def report(log: Log, name: str, text: str, *, with_stack: bool = False) -> None:
    stack = sys.exc_info() if with_stack else None
    log.handle(logging.LogRecord(name, logging.ERROR, "", 0, "%s", (text,), stack))


def test_a_flood_of_lines_is_suppressed_and_counted(log: Log) -> None:
    for _ in range(1000):
        report(log, "grpc._cython.cygrpc", "gone")
    assert log.lines == ["gone"] * BURST
    log.now = 5
    report(log, "asyncio", "gone")
    assert log.lines[BURST:] == [f"gone ({1000 - BURST} similar lines suppressed)"]


def test_other_loggers_are_not_rate_limited(log: Log) -> None:
    for _ in range(1000):
        report(log, "quorate_node.process", "ready")
    assert len(log.lines) == 1000


def test_grpcs_tracebacks_are_not_logged(log: Log) -> None:
    try:
        int("x")
    except ValueError:
        report(log, "grpc", "gone", with_stack=True)
        report(log, "quorate_node.services.common", "failed", with_stack=True)
    assert log.lines[0] == "gone"
    assert "Traceback" in log.lines[1]
