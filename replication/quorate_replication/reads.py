"""Reads of the state from the node's event loop: local ones, and linearizable ones.

Waking the engine's thread costs more than most queries, and a barrier also costs a round of
messages. So the requests of one loop iteration share both. None waits for another to arrive.

Rule 1: a barrier asks for its read index only after all its callers have arrived.
Rule 2: their queries then run without a return to the event loop. A retry may run them twice.
"""

import asyncio
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any, TypeVar

from quorate_replication.engine import Engine
from quorate_replication.errors import NotCommitted
from quorate_replication.proposer import RETRY_S
from quorate_replication.runtime import post, set_exception, set_result
from quorate_replication.state.machine import Elections

T = TypeVar("T")
READ_INDEX_RETRY_S = 0.5  # without an answer; an earlier question may still be answered

_Read = tuple[Callable[[Elections], Any], asyncio.Future[Any]]
_STOPPED = "this node has stopped; nothing was read"


class Reader:
    """Batches the reads and the barriers of one replica. Create it in the event loop."""

    def __init__(self, engine: Engine[Elections]) -> None:
        self._engine = engine
        self._loop = asyncio.get_running_loop()
        self._next_reads: list[_Read] = []
        self._next_latest: list[_Read] = []
        self._reading: set[asyncio.Future[Any]] = set()
        self._barriers: set[asyncio.Task[None]] = set()
        self._stopped = False

    def stop(self) -> None:
        """Fail the local reads under way and all later ones, once the engine has stopped."""
        self._stopped = True
        for future in self._reading:
            set_exception(future, NotCommitted(_STOPPED))

    async def read(self, query: Callable[[Elections], T]) -> T:
        """See `Replica.read`."""
        if self._stopped:
            raise NotCommitted(_STOPPED)
        future: asyncio.Future[T] = self._loop.create_future()
        if not self._next_reads:
            self._loop.call_soon(self._send_reads)
        self._next_reads.append((query, future))
        self._reading.add(future)
        try:
            return await future
        finally:
            self._reading.discard(future)

    def _send_reads(self) -> None:
        reads = self._next_reads
        self._next_reads = []
        self._engine.inspect(partial(self._run_reads, reads))

    def _run_reads(self, reads: Sequence[_Read], state: Elections) -> None:  # the engine's thread
        results = list[Callable[[], None]]()
        for query, future in reads:
            try:
                results.append(partial(set_result, future, query(state)))
            except Exception as error:  # noqa: BLE001 - it belongs to the caller, whatever it is
                results.append(partial(set_exception, future, error))
        post(self._loop, _deliver, results)

    async def read_latest(self, query: Callable[[Elections], T], timeout_s: float) -> T:
        """See `Replica.read_latest`."""
        future: asyncio.Future[T] = self._loop.create_future()
        if not self._next_latest:
            task = self._loop.create_task(self._run_barrier(), name="read barrier")
            self._barriers.add(task)
            task.add_done_callback(self._barriers.discard)
        self._next_latest.append((query, future))
        expiry = self._loop.call_later(timeout_s, _expire, future)
        try:
            return await future
        finally:
            expiry.cancel()

    async def _run_barrier(self) -> None:
        """Retry ReadIndex while a caller waits. A request may be lost or find no leader."""
        reads, self._next_latest = self._next_latest, []  # rule 1
        asked: set[asyncio.Future[bool]] = set()
        while not all(caller.done() for _, caller in reads):
            confirmed: asyncio.Future[bool] = self._loop.create_future()
            self._engine.read_index(partial(self._on_read_index, reads, confirmed))
            asked.add(confirmed)
            done, asked = await asyncio.wait(
                asked, timeout=READ_INDEX_RETRY_S, return_when=asyncio.FIRST_COMPLETED
            )
            if done and not any(each.result() for each in done):
                await asyncio.sleep(RETRY_S)

    def _on_read_index(  # in the engine's thread
        self, reads: Sequence[_Read], confirmed: asyncio.Future[bool], is_ready: bool
    ) -> None:
        if is_ready:
            self._engine.inspect(partial(self._run_reads, [*reads, (lambda _: True, confirmed)]))
        else:
            post(self._loop, set_result, confirmed, False)


def _deliver(results: Sequence[Callable[[], None]]) -> None:
    for deliver in results:
        deliver()


def _expire(future: asyncio.Future[Any]) -> None:
    set_exception(future, NotCommitted("the cluster has no leader; nothing was read"))
