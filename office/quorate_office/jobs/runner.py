"""Runs a desk's background jobs, each in a thread of its own.

Rule 1. At most one job of a name runs at a time.
Rule 2. A job finds its work in the store and the cluster. So after a restart it goes on.
Rule 3. A job that fails is logged. A periodic one runs again at its next turn.
"""

import logging
import time
from collections.abc import Callable
from contextvars import copy_context
from threading import Event, Lock, Thread
from typing import NamedTuple

from quorate_client import QuorateError
from quorate_common.logs import once_a_minute

CLOSE_TIMEOUT_S = 5

log = logging.getLogger(__name__)

Work = Callable[[Event], object]
"""Gets the event that asks it to stop."""


class Job(NamedTuple):
    """A job that was started. Setting `stop` asks it to end."""

    stop: Event
    ended: Event


class Runner:
    """The jobs of one process. Any thread may use it."""

    def __init__(self) -> None:
        self._jobs = dict[str, Job]()
        self._lock, self._is_closed = Lock(), False

    def start(self, name: str, work: Work) -> Job:
        """Begin a job, or return the running one of that name. It acts for the caller's officer.

        The part of `name` before any colon is logged, so it must not name a person.
        """
        with self._lock:
            if (job := self._jobs.get(name)) is not None:
                return job
            job = self._jobs[name] = Job(Event(), Event())
            if self._is_closed:
                job.stop.set()
        arguments = (self._run, name, work, job)
        Thread(target=copy_context().run, args=arguments, name=_kind(name), daemon=True).start()
        return job

    def every(self, name: str, period_s: float, work: Callable[[], object]) -> Job:
        """Do some work now, and again `period_s` after each end."""
        warnings = once_a_minute(__name__)

        def repeat(stop: Event) -> None:
            while not stop.is_set():
                try:
                    work()
                except QuorateError as error:
                    warnings.warning(f"{_kind(name)}: {error}")
                except Exception:
                    log.exception("%s failed", _kind(name))
                stop.wait(period_s)

        return self.start(name, repeat)

    def find(self, name: str) -> Job | None:
        """Return the running job of a name."""
        return self._jobs.get(name)

    def close(self) -> None:
        """Ask every job to stop, and wait a few seconds for that."""
        with self._lock:
            self._is_closed, jobs = True, list(self._jobs.values())
        for job in jobs:
            job.stop.set()
        deadline = time.monotonic() + CLOSE_TIMEOUT_S
        for job in jobs:
            job.ended.wait(max(0.0, deadline - time.monotonic()))

    def _run(self, name: str, work: Work, job: Job) -> None:
        try:
            work(job.stop)
        except QuorateError as error:
            log.warning("%s: %s", _kind(name), error)
        except Exception:
            log.exception("%s failed", _kind(name))
        finally:
            with self._lock:
                del self._jobs[name]
            job.ended.set()


def _kind(name: str) -> str:
    return name.partition(":")[0]
