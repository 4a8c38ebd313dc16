"""Event loops for gRPC, in a process that has several: side by side, or one after the other.

gRPC has one queue for them all. When a call is given up and its loop is closed, its end still
arrives there, and whichever loop takes it out prints a traceback. Nobody waits for it any more.
"""

import asyncio
from collections.abc import Coroutine
from typing import Any, TypeVar

T = TypeVar("T")


def run(work: Coroutine[Any, Any, T]) -> T:
    """Do as `asyncio.run`, in a loop that is `forgiving`."""
    with asyncio.Runner() as runner:
        return forgiving(runner).run(work)


def forgiving(runner: asyncio.Runner) -> asyncio.Runner:
    """Let a runner say nothing of what gRPC has for loops that are closed; return it."""
    runner.get_loop().set_exception_handler(_unless_too_late)
    return runner


def _unless_too_late(loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
    is_grpcs = "PollerCompletionQueue" in context["message"]
    if not (is_grpcs and str(context.get("exception")) == "Event loop is closed"):
        loop.default_exception_handler(context)
