"""Standard output and error for servers, which must not wait for their reader.

A write to a pipe, a socket or a terminal blocks when the reader stalls, or after Ctrl-S. Within
`queue_output`, text goes into a bounded queue, and a thread for each stream writes it.

Rule 1: printing and logging never block, and never raise OSError.
Rule 2: lines that do not fit or cannot be written are dropped. Their number is logged as soon as
the stream takes lines again.
Rule 3: a process that ends waits at most `DRAIN_TIMEOUT_S` for its last lines.
Rule 4: after `exit_at_once`, what other threads print is dropped. Supervisors take a process's last
line for the reason of its exit.
"""

import io
import logging
import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Generator
from contextlib import contextmanager
from queue import SimpleQueue
from typing import TYPE_CHECKING, NoReturn, TextIO

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer

log = logging.getLogger(__name__)

MAX_QUEUED_WRITES = 4096
"""The capacity of each stream's queue. A write is a line, or a whole log record."""
DRAIN_TIMEOUT_S = 2.0
BATCH_PAUSE_S = 0.01
"""The pause after a write. A busy server's lines then share a wake-up and a system call."""

_exiting_threads: set[int] = set()


def _pause() -> None:
    threading.Event().wait(BATCH_PAUSE_S)  # `time.sleep` fails under libfaketime, as in chaos runs


class _QueuedStream(io.RawIOBase):
    """A binary stream whose bytes a thread passes on to `target`."""

    def __init__(self, target: io.RawIOBase) -> None:
        self._target = target
        self.name = getattr(target, "name", "")
        self.start()

    def start(self) -> None:
        """Begin with an empty queue and a new thread."""
        # A SimpleQueue takes no lock that a signal handler could find held.
        self._queue: SimpleQueue[bytes | threading.Event] = SimpleQueue()
        self._overflowed_lines = 0  # counted by those who print
        self._failed_lines = 0  # counted by the thread
        self._reported_lines = 0
        threading.Thread(target=self._run, name="output", daemon=True).start()

    def writable(self) -> bool:
        return True

    def isatty(self) -> bool:
        return self._target.isatty()

    def fileno(self) -> int:
        return self._target.fileno()

    def write(self, data: "ReadableBuffer") -> int:
        content = bytes(data)
        if _exiting_threads and threading.get_ident() not in _exiting_threads:
            return len(content)  # rule 4
        if self._queue.qsize() < MAX_QUEUED_WRITES:
            self._queue.put(content)
        else:
            self._overflowed_lines += content.count(b"\n")
        return len(content)

    def mark(self) -> threading.Event:
        """Return an event that is set once all that is queued now was written or dropped."""
        reached = threading.Event()
        self._queue.put(reached)
        return reached

    def _run(self) -> None:
        if sys.platform != "win32":  # a process that waits in `sigwait` must get its signals
            signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        while True:
            batch = [self._queue.get()]
            while not self._queue.empty() and len(batch) < MAX_QUEUED_WRITES:
                batch.append(self._queue.get())
            content = b"".join(item for item in batch if isinstance(item, bytes))
            if content and self._write_all(content):
                self._report_drops()
            for item in batch:
                if isinstance(item, threading.Event):
                    item.set()
            _pause()

    def _write_all(self, content: bytes) -> bool:
        """Write to the target, however long that takes. Return whether it worked."""
        try:
            while content:
                written = self._target.write(content)
                if written is None:  # somebody has made the descriptor non-blocking
                    _pause()
                else:
                    content = content[written:]
        except (OSError, ValueError):  # a full disk, a reader that has gone, a closed stream
            self._failed_lines += content.count(b"\n")
            return False
        return True

    def _report_drops(self) -> None:
        dropped = self._overflowed_lines + self._failed_lines - self._reported_lines
        has_room = self._queue.qsize() < MAX_QUEUED_WRITES  # or the report would be dropped too
        if dropped and has_room:
            self._reported_lines += dropped
            log.warning("%d lines were dropped, because the output did not take them", dropped)


_streams: list[_QueuedStream] = []


@contextmanager
def queue_output() -> Generator[None]:
    """Queue `sys.stdout` and `sys.stderr` within a block. Start logging inside it."""
    stdout = sys.stdout
    stderr = sys.stderr
    sys.stdout = _queued(stdout)
    sys.stderr = _queued(stderr)
    try:
        yield
    finally:
        drain()
        _streams.clear()
        sys.stdout = stdout
        sys.stderr = stderr


def _queued(stream: TextIO) -> TextIO:
    """Return a queued stream to the same file, or the stream itself if it has no file."""
    # The thread writes below Python's buffer, whose lock the interpreter needs at exit.
    buffer = getattr(stream, "buffer", None)
    target = getattr(buffer, "raw", buffer)
    if not isinstance(target, io.RawIOBase):
        return stream
    stream.flush()
    queued = _QueuedStream(target)
    _streams.append(queued)
    return io.TextIOWrapper(queued, stream.encoding, "backslashreplace", line_buffering=True)


def restart_after_fork() -> None:
    """Give a forked process its own queues. It has inherited none of the threads."""
    for stream in _streams:
        stream.start()


def drain() -> None:
    """Wait until the queued lines are written, but not for long (rule 3)."""
    deadline = time.monotonic() + DRAIN_TIMEOUT_S
    marks = [stream.mark() for stream in _streams]
    for reached in marks:
        reached.wait(max(0.0, deadline - time.monotonic()))


def exit_at_once(status: int, report: Callable[[], None]) -> NoReturn:
    """End the process from any thread, after `report` has logged why, or has failed to."""
    _exiting_threads.add(threading.get_ident())
    try:
        report()
        drain()
    finally:
        os._exit(status)
