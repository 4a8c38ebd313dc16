"""Concurrent calls with the same key share one execution ("single flight").

Nothing is kept once a call has ended. A caller that is cancelled does not cancel the call.
"""

import asyncio
from collections.abc import Callable, Coroutine, Hashable
from functools import partial
from typing import Any, TypeVar

from quorate_client import NotDone

A = TypeVar("A")


class SharedCalls:
    """The calls under way. A key must hold everything that the answer depends on."""

    def __init__(self) -> None:
        self._calls: dict[Hashable, asyncio.Task[Any]] = {}

    async def join(self, key: Hashable, call: Callable[[], Coroutine[None, None, A]]) -> A:
        """Return the answer of the call under way, or else of a new one. Raises what it raises."""
        task: asyncio.Task[A] | None = self._calls.get(key)
        if task is None or task.done():
            task = asyncio.create_task(call())
            self._calls[key] = task
            task.add_done_callback(partial(self._forget, key))
        return await asyncio.shield(task)

    async def join_next(self, key: Hashable, call: Callable[[], Coroutine[None, None, A]]) -> A:
        """Like `join`, but never with a call that has already begun, which may miss a write.

        If no node answers the call under way, this one fails too, and does not wait twice.
        """
        earlier = self._calls.get(key)
        if earlier is not None and not earlier.done():
            await asyncio.wait([earlier])
            error = None if earlier.cancelled() else earlier.exception()
            if isinstance(error, NotDone):
                raise error
        return await self.join(key, call)

    def _forget(self, key: Hashable, task: asyncio.Task[Any]) -> None:
        if self._calls.get(key) is task:
            del self._calls[key]
        if not task.cancelled():
            task.exception()  # If all callers have gone, asyncio would log it as never retrieved.
