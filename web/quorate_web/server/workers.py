"""Worker processes, which accept connections from one listening socket and share nothing else.

Rule 1. Workers are forked before any event loop or gRPC channel exists. The only threads are those
of `output_queue`, which hold no lock that a worker needs.
Rule 2. A worker that fails is replaced after RESTART_S. The others serve meanwhile.
Rule 3. Workers stop when their parent has gone, even if it was killed.
"""

import logging
import multiprocessing
import os
import signal
import threading
import time
from collections.abc import Callable
from multiprocessing.process import BaseProcess

from quorate_common import output_queue

log = logging.getLogger(__name__)

RESTART_S = 1.0
_STOP = {signal.SIGINT, signal.SIGTERM}
_HANDLED = {*_STOP, signal.SIGCHLD, signal.SIGHUP}


def run_workers(count: int, work: Callable[[], None]) -> None:
    """Run `work` in `count` processes, until a signal has stopped them all."""
    # Blocked signals stay pending, so `sigwait` misses none that arrives between two calls.
    signal.pthread_sigmask(signal.SIG_BLOCK, _HANDLED)
    workers = [_start(work) for _ in range(count)]
    is_stopping = False
    while workers:
        if signal.sigwait(_HANDLED) in _STOP:
            is_stopping = True
            for worker in workers:
                worker.terminate()  # A second signal makes a worker stop at once.
        ended = [worker for worker in workers if not worker.is_alive()]
        for worker in ended:
            workers.remove(worker)
            if not is_stopping:
                log.error("a worker has ended with status %s: starting another", worker.exitcode)
                time.sleep(RESTART_S)
                workers.append(_start(work))


def _start(work: Callable[[], None]) -> BaseProcess:
    worker = multiprocessing.get_context("fork").Process(target=_work, args=(work,))
    worker.start()
    return worker


def _work(work: Callable[[], None]) -> None:
    """Set a new worker process up, and run `work` in it."""
    output_queue.restart_after_fork()
    os.setpgid(0, 0)  # Ctrl-C reaches the parent alone, which passes it on
    threading.Thread(target=_stop_after_parent, daemon=True).start()
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, _HANDLED)
    try:
        work()
    except Exception:
        log.exception("a worker has failed")
        raise SystemExit(1) from None
    finally:
        output_queue.drain()  # a worker ends without leaving its parent's `queue_output`


def _stop_after_parent() -> None:
    """Wait until the parent has gone, and then stop this worker gracefully (rule 3)."""
    parent = multiprocessing.parent_process()
    if parent is not None:
        parent.join()
        os.kill(os.getpid(), signal.SIGTERM)
