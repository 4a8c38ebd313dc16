"""The Raft thread: a member with a real disk and network, in its own event loop.

`RaftEngine` is the `Engine` that a node gives to its `Replica`. It builds a `Driver`, and hands
each request over to it in the Raft thread.

Calls and callbacks cross threads with `call_soon_threadsafe`, so a slow disk and a slow client do
not block each other. A watchdog ends the process if the Raft thread, or the thread for its
slow jobs, is stuck.
"""

import asyncio
import logging
import random
import sys
import threading
import time
import traceback
from collections.abc import Callable, Coroutine
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Generic, TypeVar

import uvloop

from quorate_common.pauses import PauseDetector
from quorate_common.watchdog import watchdog
from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.engine import EngineStatus, ProposalResult, Role, S, StateMachine
from quorate_replication.errors import FailStop, as_fail_stop
from quorate_replication.raft.driver import Driver
from quorate_replication.raft.peer_rpc import RpcChannel
from quorate_replication.runtime import (
    RESERVED_DESCRIPTORS,
    DescriptorReserve,
    Job,
    JobRunner,
    MetricsHooks,
    RaftOptions,
    fail_stop,
    post,
)
from quorate_replication.storage.data_dir import is_needed_at_start
from quorate_replication.storage.disk import OsDisk
from quorate_replication.storage.pinned_disk import PinnedDisk
from quorate_replication.transport.messages import RpcRequest, RpcResponse
from quorate_replication.transport.tcp import TlsNetwork

log = logging.getLogger(__name__)


T = TypeVar("T")
HANG_TIMEOUT_S = 1.0
"""Without a step for this long, the thread counts as hung. An idle one steps ten times as often."""
_THREAD_NAME = "the Raft thread"


class RaftEngine(Generic[S]):
    """The Raft thread; see `engine.Engine`.

    Args:
        options: the member's identity and settings.
        machine: the state machine to replicate.
        on_applied: called in the Raft thread after entries were applied; must not block.
        on_failure: called in the Raft thread when the node must stop. The default exits.
        rpc: the node's peer RPC, which shares the Raft connections.
        metrics: notified of the duration of each log sync.
    """

    def __init__(  # noqa: PLR0913 - injected dependencies
        self,
        options: RaftOptions,
        machine: StateMachine[S],
        on_applied: Callable[[], None],
        on_failure: Callable[[FailStop], None] = fail_stop,
        *,
        rpc: RpcChannel | None = None,
        metrics: MetricsHooks | None = None,
    ) -> None:
        self._metrics = metrics or MetricsHooks()
        self._pauses = PauseDetector()
        self._loop = uvloop.new_event_loop()
        self._background = _Worker(self._loop, options.data, self._on_job_done, on_failure)
        self._descriptors = DescriptorReserve(RESERVED_DESCRIPTORS)
        self.disk = PinnedDisk(options.data, is_needed_at_start, self._descriptors, self._time_sync)
        """The data folder. Its owner calls `check` on a timer."""
        self._driver = Driver(
            options,
            machine,
            disk=self.disk,
            network=partial(TlsNetwork, options.name, options.bind, options.tls),
            background=self._background,
            rng=random.SystemRandom(),
            on_applied=on_applied,
            on_failure=on_failure,
            on_rpc=self._on_rpc,
            without_pauses=self._pauses.without_pauses,
        )
        self._rpc = rpc
        if rpc is not None:
            rpc.send = partial(post, self._loop, self._send)
            rpc.send_here = self._send
        self._thread = threading.Thread(target=self._run, name="raft", daemon=True)
        self._watching = ExitStack()

    @property
    def status(self) -> EngineStatus:
        """The latest status. While the thread hangs, for example on its disk, it has no leader.

        A thread that hangs cannot update its status. So the reader's thread corrects it here.
        """
        status = self._driver.status
        timeout_s = HANG_TIMEOUT_S + self._driver.disk_allowance_s
        hang_s = time.monotonic() - self._driver.last_step_at
        if hang_s <= timeout_s:
            return status
        running_s = self._pauses.without_pauses(hang_s)
        is_disk_hanging = running_s > timeout_s / 2 and self._is_in_disk_call()
        slow_sync_s = running_s if is_disk_hanging else status.slow_sync_s
        return replace(
            status, role=Role.FOLLOWER, leader="", caught_up=False, slow_sync_s=slow_sync_s
        )

    @property
    def state(self) -> S:
        return self._driver.state

    async def start(self) -> None:
        self._thread.start()
        # Loading a large snapshot blocks the loop. Unlike a wait for the disk, it uses the CPU.
        cpu_clock = time.pthread_getcpuclockid(self._thread.ident or 0)
        call_soon = self._loop.call_soon_threadsafe
        try:
            with watchdog(_THREAD_NAME, call_soon, partial(time.clock_gettime_ns, cpu_clock)):
                await self._run_in_thread(self._driver.start())
        except BaseException:
            await self._end_thread()
            raise
        self._watching.enter_context(watchdog(_THREAD_NAME, call_soon))
        self._watching.enter_context(self._background.watched())

    async def stop(self) -> None:
        await self._run_in_thread(self._driver.stop())
        await self._end_thread()

    def submit(self, entry: bytes, done: Callable[[ProposalResult], None]) -> None:
        post(self._loop, self._driver.submit, entry, done)

    def propose_config(
        self, config: ClusterConfig, done: Callable[[ProposalResult], None], *, forced: bool
    ) -> None:
        post(self._loop, partial(self._driver.propose_config, config, done, forced=forced))

    def read_index(self, ready: Callable[[bool], None]) -> None:
        post(self._loop, self._driver.read_index, ready)

    def hand_over(self) -> None:
        post(self._loop, self._driver.hand_over)

    def inspect(self, job: Callable[[S], None]) -> None:
        post(self._loop, self._driver.inspect, job)

    def _on_job_done(self, call: Callable[[], object]) -> None:
        self._driver.run_callback(call)

    def _on_rpc(self, peer: str, message: RpcRequest | RpcResponse) -> None:
        if self._rpc is not None:
            self._rpc.received(peer, message)

    def _send(self, peer: str, message: RpcRequest | RpcResponse) -> None:
        is_sent = self._driver.send(peer, message)
        if not is_sent and self._rpc is not None:
            self._rpc.unsent(message)

    def _is_in_disk_call(self) -> bool:
        """Return whether the thread is in a call to its disk. Any can hang, not only a sync."""
        frame = sys._current_frames().get(self._thread.ident or 0)  # noqa: SLF001 - documented
        if frame is None:
            return False
        modules = {caller.f_globals.get("__name__") for caller, _ in traceback.walk_stack(frame)}
        return OsDisk.__module__ in modules or PinnedDisk.__module__ in modules

    def _time_sync(self, sync: Callable[[int], None], descriptor: int) -> None:
        """Time log syncs. Snapshot syncs run in another thread and are skipped."""
        began_at = time.perf_counter()
        sync(descriptor)
        if threading.current_thread() is self._thread:
            self._metrics.synced(self._pauses.without_pauses(time.perf_counter() - began_at))

    # ------------------------------------------------------------------ the thread

    def _run(self) -> None:
        asyncio.set_event_loop(self._loop)
        self._pauses.start()
        try:
            self._loop.run_forever()
        finally:
            self._pauses.stop()
            self._loop.run_until_complete(self._loop.shutdown_default_executor())
            self._loop.close()

    async def _run_in_thread(self, coroutine: Coroutine[object, object, None]) -> None:
        await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(coroutine, self._loop))

    async def _end_thread(self) -> None:
        await asyncio.to_thread(self._background.close)
        self._watching.close()
        post(self._loop, self._loop.stop)
        await asyncio.to_thread(self._thread.join)
        self.disk.close()
        self._descriptors.release()


class _Worker(JobRunner):
    """One thread for slow jobs; see `JobRunner`."""

    def __init__(
        self,
        loop: asyncio.AbstractEventLoop,
        folder: Path,
        on_done: Callable[[Callable[[], object]], None],
        on_failure: Callable[[FailStop], None],
    ) -> None:
        self._loop = loop
        self._folder = folder
        self._on_done = on_done
        self._on_failure = on_failure
        self._pool = ThreadPoolExecutor(1, thread_name_prefix="raft-background")
        self._closed = False
        self._steps = 0

    def watched(self) -> AbstractContextManager[None]:
        """Return the watchdog for this thread. A job may take long, but none of its steps."""
        return watchdog("the snapshot thread", self._pool.submit, lambda: self._steps)

    def run(self, job: Job[T], done: Callable[[T], None]) -> None:
        self._pool.submit(self._run, job, done)

    def _run(self, job: Job[T], done: Callable[[T], None]) -> None:
        try:
            while not self._closed:
                next(job)  # raises StopIteration with the result
                self._steps += 1
            job.close()
        except StopIteration as end:
            post(self._loop, self._on_done, partial(done, end.value))
        except Exception as error:  # noqa: BLE001 - any error stops the node
            post(self._loop, self._on_failure, as_fail_stop(error, self._folder))

    def close(self) -> None:
        """Abandon the current job at its next step, and start no other."""
        self._closed = True
        self._pool.shutdown(wait=True, cancel_futures=True)
