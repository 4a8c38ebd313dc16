"""An asynchronous client in an event loop of its own: what `sync.Client` runs in."""

import asyncio
import os
import threading
from collections.abc import Awaitable, Callable, Generator
from contextlib import contextmanager
from types import TracebackType
from typing import ParamSpec, Self, TypeVar

from quorate_client.aio import AsyncClient
from quorate_client.errors import UsageError, closed
from quorate_client.profile import Profile
from quorate_client.transport.loops import forgiving

P = ParamSpec("P")
T = TypeVar("T")


class Running:
    """See `sync.Client`."""

    def __init__(
        self,
        profile: Profile | str | os.PathLike[str],
        *,
        timeout_s: float = 30.0,
        attempt_timeout_s: float = 2.0,
    ) -> None:
        self._client = AsyncClient(
            profile, timeout_s=timeout_s, attempt_timeout_s=attempt_timeout_s
        )
        self._runner = asyncio.Runner()
        self._in_use = threading.Lock()
        self._closed = False

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        self.close()

    def close(self) -> None:
        """Close every connection, and the event loop."""
        if self._closed:
            return
        with self._turn():
            try:
                forgiving(self._runner).run(self._client.close())
            finally:
                self._closed = True
                self._runner.close()

    def _run(self, method: Callable[P, Awaitable[T]], *args: P.args, **kwargs: P.kwargs) -> T:
        async def called() -> T:
            return await method(*args, **kwargs)

        with self._turn():
            return forgiving(self._runner).run(called())

    @contextmanager
    def _turn(self) -> Generator[None]:
        """Have the event loop to oneself; UsageError where that cannot be."""
        if self._closed:
            raise closed()
        if _in_event_loop():
            raise UsageError("an event loop runs in this thread; use AsyncClient there")
        if not self._in_use.acquire(blocking=False):
            raise UsageError("another thread is using this client; give each thread its own")
        try:
            yield
        finally:
            self._in_use.release()


def _in_event_loop() -> bool:
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True
