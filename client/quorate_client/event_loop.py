"""Event loops for gRPC in a process that has several, concurrently or in sequence.

gRPC shares one completion queue among all loops. If a call is abandoned and its loop closed, its
completion still arrives, and the loop that receives it prints a traceback. So does a loop that
wakes after another has emptied or closed the queue. Nothing waits for these events.
"""

import asyncio
import errno
from collections.abc import Coroutine
from typing import Any, TypeVar

T = TypeVar("T")


def run(work: Coroutine[Any, Any, T]) -> T:
    """Like `asyncio.run`, but without gRPC's tracebacks about closed loops."""
    with asyncio.Runner() as runner:
        return silence_late_grpc_errors(runner).run(work)


def silence_late_grpc_errors(runner: asyncio.Runner) -> asyncio.Runner:
    """Make a runner ignore gRPC events for closed loops. Return the runner."""
    runner.get_loop().set_exception_handler(_handle_exception)
    return runner


def _handle_exception(loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
    error = context.get("exception")
    is_from_grpc = "PollerCompletionQueue" in context["message"]
    is_loop_closed = str(error) == "Event loop is closed"
    is_queue_drained = isinstance(error, OSError) and error.errno in (errno.EAGAIN, errno.EBADF)
    if is_from_grpc and (is_loop_closed or is_queue_drained):
        return
    loop.default_exception_handler(context)
