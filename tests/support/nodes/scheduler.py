"""A backup scheduler in a thread of the test's process."""

import asyncio
import sys
from contextlib import contextmanager, suppress
from functools import partial
from threading import Event, Thread

from quorate_client import LocalError, event_loop
from quorate_operations.backups.schedule import Schedule
from quorate_operations.backups.scheduler import Scheduler
from quorate_operations.backups.target import Target


@contextmanager
def scheduled(cluster, folder, server=None, report=None, **options):
    """Run an hourly backup scheduler that polls often. It also copies to `server`, if given."""
    recipient = cluster.folder / "backup.pub"
    target = Target.parse(server.url) if server else None
    scheduler = Scheduler(
        cluster.folder, folder, recipient, Schedule(**options), poll_s=0.3, off_site=target
    )
    with suppress(LocalError):  # a test may have put a file in the way
        scheduler.prepare()
    stopping = Event()

    async def run():
        task = asyncio.create_task(scheduler.run(report or partial(print, file=sys.stderr)))
        while not stopping.is_set():  # noqa: ASYNC110 - set by another thread
            await asyncio.sleep(0.1)
        task.cancel()
        with suppress(asyncio.CancelledError):
            await task

    thread = Thread(target=event_loop.run, args=(run(),))
    thread.start()
    try:
        yield
    finally:
        stopping.set()
        thread.join()
