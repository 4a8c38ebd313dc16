"""Runs a desk's background jobs, each in a thread of its own.

Rule 1. At most one job of a name runs at a time.
Rule 2. A job finds its work in the store and the cluster. So after a restart it goes on.
Rule 3. A job that fails is logged. A periodic one runs again at its next turn.
Rule 4. Of the desks that share a folder, the one with the lease "jobs" runs the `exclusive` jobs.
        The lease fences their commits. A desk that is not in service runs none.
"""

import logging
import time
from collections.abc import Callable
from contextvars import Context, copy_context
from pathlib import Path
from threading import Condition, Event, Lock, Thread
from typing import NamedTuple

from quorate_client import QuorateError
from quorate_common.logs import once_a_minute
from quorate_office import sharing
from quorate_office.folder.pins import FolderDisplacedError
from quorate_office.store.replication import leases

CLOSE_TIMEOUT_S = 5
LEASE = leases.JOBS
LEASE_S = leases.JOBS_S
POLL_S = 1.0
OFFER_EVERY_S = 15
OFFER_S = 3 * POLL_S
"""A desk that cannot do all the work lets go of the lease that often, and for that long."""
_IN_SERVICE = {sharing.State.LOCAL, sharing.State.CURRENT}
_MAY_HOLD = {*_IN_SERVICE, sharing.State.UNREACHABLE}
"""The states in which a desk keeps the lease. While UNREACHABLE, it starts no exclusive work."""

log = logging.getLogger(__name__)

Work = Callable[[Event], object]
"""A job's function. It gets the event that asks it to stop."""


class Job(NamedTuple):
    """A job that was started. Setting `stop` asks it to end."""

    stop: Event
    ended: Event


class Runner:
    """The jobs of one process. Any thread may use it."""

    def __init__(self) -> None:
        self._jobs = dict[str, Job]()
        self._lock = Lock()
        self._is_closed = False
        self._common_warnings = once_a_minute(__name__)
        self._lease_changed = Condition()  # guards the next two
        self._lease_context: Context | None = None  # while leased; it fences transactions
        self._exclusive_at_work = 0

    def start(self, name: str, work: Work) -> Job:
        """Begin a job, or return the running one of that name. It acts for the caller's officer.

        The part of `name` before any colon is logged, so it must not name a person.
        """
        with self._lock:
            if name in self._jobs:
                return self._jobs[name]
            job = Job(stop=Event(), ended=Event())
            self._jobs[name] = job
            if self._is_closed:
                job.stop.set()
        arguments = (self._run, name, work, job)
        Thread(target=copy_context().run, args=arguments, name=_loggable(name), daemon=True).start()
        return job

    def every(
        self, name: str, period_s: float, work: Callable[[], object], *, exclusive: bool = False
    ) -> Job:
        """Do some work now, and again `period_s` after each end.

        `exclusive` work waits until `compete` has the lease.
        """
        warnings = once_a_minute(__name__)

        def repeat(stop: Event) -> None:
            while not stop.is_set():
                try:
                    if exclusive:
                        self._when_leased(work, stop)
                    else:
                        work()
                except FolderDisplacedError as error:  # all jobs fail alike, so one line will do
                    self._common_warnings.warning(str(error))
                except QuorateError as error:
                    warnings.warning(f"{_loggable(name)}: {error}")
                except Exception:
                    log.exception("%s failed", _loggable(name))
                stop.wait(period_s)

        return self.start(name, repeat)

    def compete(self, folder: Path, is_able: Callable[[], bool] = lambda: True) -> None:
        """Try to get the lease of a folder's exclusive jobs, until the runner is closed.

        While `is_able` is false, the other desks get a chance to take it now and then.
        """
        warnings = once_a_minute(__name__)

        def hold_whenever_possible(stop: Event) -> None:
            while not stop.is_set():
                pause_s = POLL_S
                try:
                    if is_in_service(folder) and not sharing.is_leased_elsewhere(folder, LEASE):
                        pause_s = self._hold(folder, is_able, stop)
                except QuorateError as error:
                    warnings.warning(f"{LEASE}: {error}")
                except Exception:
                    log.exception("%s failed", LEASE)
                stop.wait(pause_s)

        self.start(LEASE, hold_whenever_possible)

    def _hold(self, folder: Path, is_able: Callable[[], bool], stop: Event) -> float:
        """Take the lease, and keep it while this desk should. Returns the pause after that."""
        was_shared = sharing.is_shared(folder)
        offer_at = time.monotonic() + OFFER_EVERY_S
        with sharing.lease(folder, LEASE, duration_s=LEASE_S) as lease:
            if lease is None:
                return POLL_S
            try:
                while not lease.is_lost and sharing.is_shared(folder) == was_shared:
                    self._set_lease_context(copy_context() if is_in_service(folder) else None)
                    if stop.wait(POLL_S) or sharing.status(folder).state not in _MAY_HOLD:
                        break
                    if was_shared and time.monotonic() >= offer_at:
                        if not is_able():
                            return OFFER_S
                        offer_at = time.monotonic() + OFFER_EVERY_S
            finally:
                self._set_lease_context(None)
                self._wait_for_exclusive_work()  # a mail that is on its way must still be noted
        return 0

    def _wait_for_exclusive_work(self) -> None:
        timeout_s = CLOSE_TIMEOUT_S - 1  # leaves `close` a second for releasing the lease
        with self._lease_changed:
            self._lease_changed.wait_for(lambda: self._exclusive_at_work == 0, timeout_s)

    def _set_lease_context(self, context: Context | None) -> None:
        with self._lease_changed:
            was_leased = self._lease_context is not None
            self._lease_context = context
            if not was_leased:
                self._lease_changed.notify_all()

    def _when_leased(self, work: Callable[[], object], stop: Event) -> None:
        """Wait until this desk has the lease, and then do the work under it."""
        with self._lease_changed:
            while self._lease_context is None and not stop.is_set():
                self._lease_changed.wait()
            if self._lease_context is None or stop.is_set():
                return
            context = self._lease_context.copy()  # only one thread at a time may enter a context
            self._exclusive_at_work += 1
        try:
            context.run(work)
        finally:
            with self._lease_changed:
                self._exclusive_at_work -= 1
                self._lease_changed.notify_all()

    def find(self, name: str) -> Job | None:
        """Return the running job of a name."""
        return self._jobs.get(name)

    def close(self) -> None:
        """Ask every job to stop, and wait a few seconds for that."""
        with self._lock:
            self._is_closed = True
            jobs = list(self._jobs.values())
        for job in jobs:
            job.stop.set()
        with self._lease_changed:  # wakes the jobs that wait for the lease
            self._lease_changed.notify_all()
        deadline = time.monotonic() + CLOSE_TIMEOUT_S
        for job in jobs:
            job.ended.wait(max(0.0, deadline - time.monotonic()))

    def _run(self, name: str, work: Work, job: Job) -> None:
        try:
            work(job.stop)
        except QuorateError as error:
            log.warning("%s: %s", _loggable(name), error)
        except Exception:
            log.exception("%s failed", _loggable(name))
        finally:
            with self._lock:
                del self._jobs[name]
            job.ended.set()


def is_in_service(folder: Path) -> bool:
    """Return whether a desk may act by itself: its folder is not shared, or is up to date."""
    return sharing.status(folder).state in _IN_SERVICE


def _loggable(name: str) -> str:
    """Return a job's name without the part after the colon, which may name a person."""
    return name.partition(":")[0]
