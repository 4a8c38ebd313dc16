"""What a Raft node needs from the process that it runs in.

- Its options, the hooks for metrics, and the runner of slow jobs.
- A reserve of file descriptors.
- Helpers for calls across threads, for the garbage collector, and for exiting at a failure.
"""

import asyncio
import errno
import gc
import logging
import os
from collections.abc import Callable, Generator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from threading import Lock
from typing import NoReturn, Protocol, TypeVar, cast

from quorate_common.data_format import LATEST_FORMAT
from quorate_common.output_queue import exit_at_once
from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.errors import FailStop

log = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class PeerTls:
    """PEM files for peer connections; see `transport.tls`.

    The owner validates them. Both functions are called in the Raft thread.
    """

    ca: Path
    certificate: Path
    """Names the member: `urn:quorate:node:NAME` among its subject alternative names."""
    key: Path
    renewals: Callable[[], int] = lambda: 0
    """Counts renewals of the files. A change reloads them for the next connection."""
    is_revoked: Callable[[bytes], bool] = lambda _: False
    """Whether a certificate (DER) is revoked."""


@dataclass(frozen=True, slots=True)
class RaftOptions:
    """A member's identity, peers, data folder and timing."""

    cluster_id: str
    name: str
    members: ClusterConfig
    """The members in the settings, including this one: for bootstrap and as address hints."""
    bind: str
    """host:port that this member listens on for its peers."""
    data: Path
    """An existing folder that no other member uses."""
    tls: PeerTls
    replace: bool = False
    """The folder is empty because its disk was lost: catch up before voting."""
    snapshot_entries: int = 20_000
    """The number of entries between snapshots and log compactions."""
    election_timeout_s: tuple[float, float] = (0.5, 1.0)
    """The range from which each election timeout is drawn."""
    heartbeat_s: float = 0.1
    max_format: int = LATEST_FORMAT
    """The newest supported data format. Upgrade tests lower it."""
    allowed_format: Callable[[], int] = lambda: LATEST_FORMAT
    """Returns the newest format that no operator's hold forbids. It must not block."""


class MetricsHooks:
    """No-op hooks to override. They must be fast and must not raise."""

    def synced(self, seconds: float) -> None:
        """Report how long a sync of the log took. Called in the Raft thread."""

    def committed(self, seconds: float, commands: int) -> None:
        """Report the latency of an applied batch of this member. Called in the node's loop."""


T = TypeVar("T")
Job = Generator[None, None, T]
"""Slow work to run off the Raft thread, as a generator that returns its result.

It yields wherever a crash may interrupt it. The simulator spreads its steps over virtual time.
"""


def run_job(job: Job[T]) -> T:
    """Run a job to its end in the calling thread, and return its result."""
    while True:
        try:
            next(job)
        except StopIteration as end:
            return cast("T", end.value)


class JobRunner(Protocol):
    """Runs one job after another."""

    def run(self, job: Job[T], done: Callable[[T], None]) -> None:
        """Run `job`, then call `done` with its result in the Raft thread.

        An exception stops the node: DiskFailure for an OSError, otherwise FailStop. So a job must
        return recoverable errors as its result.
        """
        ...


RESERVED_DESCRIPTORS = 16
"""Enough for the disk's open files, or for a few peer connections."""
_OUT_OF_DESCRIPTORS = (errno.EMFILE, errno.ENFILE)


class DescriptorReserve:
    """Opens and closes files with descriptors held in reserve. Thread-safe.

    Unauthenticated connections can use up all descriptors, so the disk and the peer transport each
    hold a reserve. When none is free, a reserved one is closed. A closed file's descriptor returns
    to the reserve atomically, so that no connection can take it.
    """

    def __init__(self, reserve: int = 0) -> None:
        self._size = reserve
        self._reserved: list[int] = []
        self._lock = Lock()
        # The reserved descriptors are duplicates of this one.
        self._dev_null = os.open(os.devnull, os.O_RDONLY | os.O_CLOEXEC) if reserve else -1
        self.fill()

    def open(self, path: Path, flags: int, mode: int = 0o600) -> int:
        """Return a new descriptor. Raises OSError."""
        descriptor = self.obtain(lambda: os.open(path, flags | os.O_CLOEXEC, mode))
        self.fill()
        return descriptor

    def obtain(self, call: Callable[[], T]) -> T:
        """Run `call`, which needs a descriptor, freeing a reserved one if necessary."""
        while True:
            try:
                return call()
            except OSError as error:
                if error.errno not in _OUT_OF_DESCRIPTORS:
                    raise
                if not self._release_one():
                    raise

    @contextmanager
    def lend(self, count: int) -> Generator[None]:
        """Release some descriptors for code that opens files itself, such as the resolver."""
        for _ in range(count):
            self._release_one()
        try:
            yield
        finally:
            self.fill()

    def close(self, descriptor: int) -> None:
        """Close a descriptor, and refill the reserve with it if necessary."""
        with self._lock:
            if len(self._reserved) < self._size:
                # dup2 closes the file and takes over its number in one step.
                os.dup2(self._dev_null, descriptor, inheritable=False)
                self._reserved.append(descriptor)
            else:
                os.close(descriptor)

    def release(self) -> None:
        """Close all reserved descriptors."""
        self._size = 0
        while self._release_one():
            pass
        if self._dev_null >= 0:
            os.close(self._dev_null)
            self._dev_null = -1

    def _release_one(self) -> bool:
        """Close one reserved descriptor. Return False if the reserve is empty."""
        with self._lock:
            if self._reserved:
                os.close(self._reserved.pop())
                return True
            return False

    def fill(self) -> None:
        """Refill the reserve as far as possible."""
        with self._lock:
            while len(self._reserved) < self._size:
                try:
                    self._reserved.append(os.dup(self._dev_null))
                except OSError:
                    return


def post(loop: asyncio.AbstractEventLoop, call: Callable[..., object], *args: object) -> None:
    """Schedule a call in another thread's loop, unless that loop was closed at shutdown."""
    try:
        loop.call_soon_threadsafe(call, *args)
    except RuntimeError:
        log.debug("a call came after its loop was closed")


def set_result(future: asyncio.Future[T], value: T) -> None:
    """Complete a future, unless it is done or cancelled."""
    if not future.done():
        future.set_result(value)


def set_exception(future: asyncio.Future[T], error: Exception) -> None:
    """Fail a future, unless it is done or cancelled."""
    if not future.done():
        future.set_exception(error)


@contextmanager
def gc_paused() -> Generator[None]:
    """Pause garbage collection while loading, which creates many objects and no cycles."""
    gc.disable()
    try:
        yield
    finally:
        gc.enable()


def freeze_gc() -> None:
    """Exclude all existing objects from later garbage collections.

    A full collection stops all threads. With 9,000 elections this cuts the longest pause from 30-37
    ms to 5-8 ms (`benchmarks/snapshot_stall.py`, 2 cores). Call it only once, at the end of
    startup: a frozen object that becomes cyclic garbage is never freed.
    """
    gc.collect()
    gc.freeze()


def fail_stop(error: FailStop) -> NoReturn:
    """Exit at once. Acknowledged data is on disk, and the other members continue."""
    exit_at_once(error.exit_status, lambda: log.critical("this node stops: %s", error))
