"""Gives child processes default signal handling, however the test suite was started.

`nohup` ignores SIGHUP, and `make test &` in a script ignores SIGINT. A child inherits an ignored
signal, but a handled signal is reset to its default. So the suite installs a handler that does
nothing: this process still ignores the signal, and its children do not.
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
"""The signals that stop a program, as test parameters. The gate runs only SIGTERM."""
NUMBERS = (signal.SIGINT, signal.SIGHUP, signal.SIGTERM, signal.SIGQUIT)
Handler = Callable[[int, FrameType | None], None]


def ignored() -> list[int]:
    """Return the signals of `NUMBERS` that this process ignores."""
    return [int(number) for number in NUMBERS if signal.getsignal(number) is signal.SIG_IGN]


def ignore_alone(numbers: Iterable[int]) -> None:
    """Ignore these signals in this process, and let its children have the default."""
    for number in numbers:
        signal.signal(number, _nothing)


def _nothing(_number: int, _frame: FrameType | None) -> None:
    """Ignore a signal."""
