"""Standard streams and interrupt handling at process start.

Rule 1. The three streams always exist, so no file or socket gets their descriptors. A closed stream
is replaced by /dev/null.
Rule 2. Every name can be printed: characters that the encoding lacks are escaped.
Rule 3. No input crashes a command: undecodable bytes are kept, and match no name.
Rule 4. On Windows, pipes and files get UTF-8 and unchanged line endings, whatever the code page.

Imports and parsing take half a second or more. A KeyboardInterrupt during that time could surface
as a traceback, as another error or not at all. Nothing has been done yet, so the process exits at
once. After that, an interrupted command reports its state, including the id of a ballot in flight.
SIGTERM (`timeout`) and SIGHUP (a closed terminal) are treated like Ctrl-C.

This module and `main.py` import almost nothing, so that the guard is in place early.
"""

import contextlib
import os
import select
import signal
import sys
from collections.abc import Callable
from pathlib import Path
from stat import S_ISREG
from types import FrameType
from typing import TextIO

from quorate_common.system import TERMINATION_SIGNALS, WINDOWS

INTERRUPTED = 130
"""The exit status after Ctrl-C. By the shells' convention, it is 128 plus SIGINT's number."""
_STDERR = 2


def prepare_streams() -> None:
    """Establish rules 1 to 4."""
    # `open` returns the lowest free descriptor, so this fills those of closed streams.
    while (descriptor := os.open(os.devnull, os.O_RDWR)) <= _STDERR:
        os.set_inheritable(descriptor, True)
    os.close(descriptor)
    sys.stdout = _prepare_output(sys.stdout)
    sys.stderr = _prepare_output(sys.stderr)
    reconfigure: Callable[..., None] | None = getattr(sys.stdin, "reconfigure", None)
    if reconfigure is not None:
        reconfigure(encoding="utf-8" if WINDOWS else None, errors="surrogateescape")


def abandon(stream: TextIO) -> TextIO:
    """Drop the stream's unwritten data, and return /dev/null to use in its place.

    Otherwise Python would try to flush the data again at exit.
    """
    with contextlib.suppress(OSError):  # no descriptor: someone else's stream
        devnull = os.open(os.devnull, os.O_WRONLY)
        os.dup2(devnull, stream.fileno())
        os.close(devnull)
    return _open_devnull()


def is_discarded(stream: TextIO) -> bool:
    """Return whether the stream replaces one that was closed or abandoned."""
    return getattr(stream, "name", None) == os.devnull


def is_reader_gone(stream: TextIO) -> bool:
    """Return whether the stream is a pipe or terminal whose other end is closed."""
    if is_discarded(stream):
        return False  # it never had a reader
    if not hasattr(select, "poll"):
        return False  # on Windows only a write finds out
    poller = select.poll()
    try:
        poller.register(stream.fileno(), 0)
    except OSError:  # no descriptor: someone else's stream
        return False
    return any(event & (select.POLLERR | select.POLLHUP) for _, event in poller.poll(0))


def is_file(stream: TextIO) -> bool:
    """Return whether the stream is a regular file."""
    with contextlib.suppress(OSError):  # no descriptor: someone else's stream
        return S_ISREG(os.fstat(stream.fileno()).st_mode)
    return False


def _prepare_output(stream: TextIO | None) -> TextIO:
    """Apply rules 1, 2 and 4 to an output stream. Python sets a closed one to None."""
    if stream is None:
        return _open_devnull()
    # Somebody else's stream may have no such method.
    reconfigure: Callable[..., None] | None = getattr(stream, "reconfigure", None)
    if reconfigure is not None:
        if WINDOWS:
            reconfigure(encoding="utf-8", newline="\n")
        reconfigure(errors="backslashreplace")
    return stream


def _open_devnull() -> TextIO:
    return Path(os.devnull).open("w", encoding="utf-8" if WINDOWS else None)


class StartupInterruptGuard:
    """Context manager in which Ctrl-C exits with one line, until `enable_interrupts`."""

    def __enter__(self) -> None:
        numbers = (signal.SIGINT, *TERMINATION_SIGNALS)
        self._former_handlers = {number: signal.getsignal(number) for number in numbers}
        # Any other handler belongs to the parent process or to an embedding program.
        if self._former_handlers[signal.SIGINT] is signal.default_int_handler:
            signal.signal(signal.SIGINT, _exit_at_once)

    def __exit__(self, *_: object) -> None:
        for number, handler in self._former_handlers.items():
            if handler is not None:  # None means that it was not installed from Python
                signal.signal(number, handler)


def enable_interrupts() -> None:
    """Let Ctrl-C raise KeyboardInterrupt again: the command can now report its state."""
    if signal.getsignal(signal.SIGINT) is _exit_at_once:
        signal.signal(signal.SIGINT, signal.default_int_handler)
        for number in TERMINATION_SIGNALS:
            if signal.getsignal(number) is signal.SIG_DFL:
                signal.signal(number, _interrupt)


def _interrupt(_number: int, _frame: FrameType | None) -> None:
    signal.raise_signal(signal.SIGINT)  # reaches any SIGINT handler, such as an event loop's


def _exit_at_once(_number: int, _frame: FrameType | None) -> None:
    try:
        os.write(_STDERR, b"error: interrupted before anything was done\n")
    finally:
        os._exit(INTERRUPTED)
