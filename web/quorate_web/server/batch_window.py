"""A batch window for a busy web server's calls to the nodes.

The client batches calls that are made at the same time. Voters' calls arrive one by one, though,
and a message of one call costs nearly as much CPU as a message of ten: here, in the node and in
Raft. So under load, calls wait for the next multiple of WINDOW_S and leave together. The multiples
are those of the wall clock, so that the windows of several web servers coincide.
"""

import asyncio
import time

WINDOW_S = 0.05
BUSY_CALLS_PER_S = 50
"""Below this rate no call waits, since a window would rarely hold a second one."""


class BatchWindow:
    """Delays calls by at most WINDOW_S, while there are many."""

    def __init__(self) -> None:
        self._second = 0
        self._calls = 0
        self._calls_before = 0
        self._end: asyncio.Event | None = None

    async def wait(self) -> None:
        """Count a call, and return when it should be sent."""
        now = time.time()
        if int(now) != self._second:
            self._calls_before = self._calls if int(now) == self._second + 1 else 0
            self._second = int(now)
            self._calls = 0
        self._calls += 1
        if max(self._calls, self._calls_before) <= BUSY_CALLS_PER_S:
            return
        if self._end is None:
            self._end = asyncio.Event()
            asyncio.get_running_loop().call_later(WINDOW_S - now % WINDOW_S, self._close, self._end)
        await self._end.wait()

    def _close(self, end: asyncio.Event) -> None:
        self._end = None
        end.set()
