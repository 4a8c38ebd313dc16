"""Waiting in the event loop: for a condition, for a stop, and for work that must not be cut off."""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from typing import Any, TypeVar

T = TypeVar("T")

TIMEOUT_S = 30.0
"""How long a condition is awaited by default. It ends a stuck run, and measures nothing."""
POLL_INTERVAL_S = 0.02


async def eventually(
    probe: Callable[[], Awaitable[T | None]],
    condition: str,
    timeout_s: float = TIMEOUT_S,
    poll_s: float = POLL_INTERVAL_S,
) -> T:
    """Call `probe` until it returns neither None nor False, and return that value.

    Raises TimeoutError, whose message has `condition`.
    """
    loop = asyncio.get_running_loop()
    deadline = loop.time() + timeout_s
    while True:
        value = await probe()
        if value is not None and value is not False:
            return value
        if loop.time() > deadline:
            raise TimeoutError(f"not within {timeout_s:g} s: {condition}")
        await asyncio.sleep(poll_s)


async def finish(work: Coroutine[Any, Any, T]) -> T:
    """Complete `work` even if the caller is cancelled. The cancellation takes effect afterwards."""
    task = asyncio.create_task(work)
    try:
        return await asyncio.shield(task)
    except asyncio.CancelledError:
        await asyncio.wait({task})
        raise


async def finish_all(jobs: Iterable[Awaitable[object]]) -> None:
    """Run jobs concurrently until all have ended, and only then raise the first one's error."""
    for outcome in await asyncio.gather(*jobs, return_exceptions=True):
        if isinstance(outcome, BaseException):
            raise outcome


async def sleep_unless(stopping: asyncio.Event, seconds: float) -> bool:
    """Sleep until `seconds` have passed or `stopping` is set. Return whether to go on."""
    try:
        await asyncio.wait_for(stopping.wait(), seconds)
    except TimeoutError:
        return True
    return False
