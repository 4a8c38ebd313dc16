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
        self._calls_this_second = 0
        self._calls_last_second = 0
        self._window_end: asyncio.Event | None = None

    async def wait(self) -> None:
        """Count a call, and return when it should be sent."""
        now = time.time()
        self._count_call(int(now))
        if max(self._calls_this_second, self._calls_last_second) <= BUSY_CALLS_PER_S:
            return
        if self._window_end is None:
            self._window_end = asyncio.Event()
            remaining_s = WINDOW_S - now % WINDOW_S
            asyncio.get_running_loop().call_later(remaining_s, self._close, self._window_end)
        await self._window_end.wait()

    def _count_call(self, second: int) -> None:
        if second != self._second:
            is_next_second = second == self._second + 1
            self._calls_last_second = self._calls_this_second if is_next_second else 0
            self._second = second
            self._calls_this_second = 0
        self._calls_this_second += 1

    def _close(self, window_end: asyncio.Event) -> None:
        self._window_end = None
        window_end.set()
