"""Signals as a child expects them, however the test suite itself was started.

`nohup` ignores SIGHUP, and `make test &` in a script ignores SIGINT; a process started by
a process that ignores a signal ignores it, too. What is *handled*, though, has its default in every
program that is started: so a handler that does nothing goes on ignoring it, here alone.
"""

import signal
from collections.abc import Callable, Iterable
from types import FrameType

import pytest

STOPPING = [
    signal.SIGTERM,
    pytest.param(signal.SIGINT, marks=pytest.mark.extended),
    pytest.param(signal.SIGHUP, marks=pytest.mark.extended),
]
"""For tests that hold for each of them: the first stands for all in the gate."""
NUMBERS = (signal.SIGINT, signal.SIGHUP, signal.SIGTERM, signal.SIGQUIT)
Handler = Callable[[int, FrameType | None], None]


def ignored() -> list[int]:
    """Return which of them this process ignores."""
    return [int(number) for number in NUMBERS if signal.getsignal(number) is signal.SIG_IGN]


def ignore_alone(numbers: Iterable[int]) -> None:
    """Ignore these in this process, and let its children have the default."""
    for number in numbers:
        signal.signal(number, _nothing)


def _nothing(_number: int, _frame: FrameType | None) -> None:
    """Handle a signal by going on."""
