"""Ends a server whose event loop or worker thread is stuck, so that it is restarted.

A call to a disk has no timeout of its own. The watchdog gives every such wait a limit.

Rule 1: a thread is stuck if it has run none of the watchdog's callbacks for `STUCK_TICKS` ticks.
Rule 2: ticks are counted, and no clock is read. So a pause or a sleep of the whole process counts
as one tick, however long it lasts.
Rule 3: the watchdog itself waits for nothing. It opens no file, not even for a stack's source
lines, and logs through `output_queue`.
"""

import asyncio
import logging
import sys
import threading
import traceback
from collections.abc import Awaitable, Callable, Generator
from contextlib import contextmanager, suppress
from functools import partial

from quorate_common.output_queue import exit_at_once

log = logging.getLogger(__name__)

EXIT_STUCK = 76
TICK_S = 5.0
STUCK_TICKS = 12

CallSoon = Callable[[Callable[[], None]], object]
"""Has the watched thread call a function. It is called in the watchdog's thread."""


@contextmanager
def watchdog(
    name: str, call_soon: CallSoon, progress: Callable[[], object] = lambda: None
) -> Generator[None]:
    """Watch a thread within a block. `name` is for the log, as in "the event loop".

    A change in the value of `progress` also shows that the thread is not stuck. It is for long
    work that keeps the thread from calling back.
    """
    stopped = threading.Event()
    watch = partial(_watch, name, call_soon, progress, stopped)
    thread = threading.Thread(target=watch, name="watchdog", daemon=True)
    thread.start()
    try:
        yield
    finally:
        stopped.set()
        thread.join()  # `progress` may be valid only within the block


async def watched(serving: Awaitable[None]) -> None:
    """Run a server's main coroutine under a watchdog."""
    with watchdog("the event loop", asyncio.get_running_loop().call_soon_threadsafe):
        await serving


def _watch(
    name: str,
    call_soon: CallSoon,
    progress: Callable[[], object],
    stopped: threading.Event,
) -> None:
    answered = threading.Event()
    last_progress = progress()
    silent_ticks = 0
    while silent_ticks < STUCK_TICKS:
        with suppress(RuntimeError):  # the thread has ended, and the block is about to
            call_soon(answered.set)
        if stopped.wait(TICK_S):
            return
        current_progress = progress()
        is_alive = answered.is_set() or current_progress != last_progress
        silent_ticks = 0 if is_alive else silent_ticks + 1
        last_progress = current_progress
        answered.clear()
    exit_at_once(EXIT_STUCK, partial(_report, name))


def _report(name: str) -> None:
    log.error("the stacks of all threads, innermost call last:\n%s", _format_stacks())
    # This line comes last, because supervisors show a process's last line.
    log.critical(
        "this process stops: %s was stuck for %.0f s. Start it again; if this comes back, the"
        " stacks above show what it waits for, such as a disk",
        name,
        STUCK_TICKS * TICK_S,
    )


def _format_stacks() -> str:
    """Return each thread's calls. They have no values, and so no secrets."""
    thread_names = {thread.ident: thread.name for thread in threading.enumerate()}
    lines: list[str] = []
    for thread_id, innermost in sys._current_frames().items():  # noqa: SLF001 - documented
        lines.append(f"thread {thread_names.get(thread_id, thread_id)}:")
        calls = list(traceback.walk_stack(innermost))
        for frame, line_number in reversed(calls):
            code = frame.f_code
            lines.append(f"  {code.co_filename}:{line_number} in {code.co_name}")
    return "\n".join(lines)
