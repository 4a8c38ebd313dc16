"""A backup scheduler in a thread of the test's process."""

import asyncio
import sys
from contextlib import contextmanager, suppress
from functools import partial
from threading import Thread

from quorate_client import LocalError, event_loop
from quorate_operations.backups.schedule import Schedule
from quorate_operations.backups.scheduler import Scheduler
from quorate_operations.backups.target import Target


@contextmanager
def scheduled(cluster, folder, server=None, **options):
    """Run an hourly scheduler, which looks at the cluster often, and copies to any `server`."""
    recipient = cluster.folder / "backup.pub"
    target = server and Target.parse(server.url)
    scheduler = Scheduler(
        cluster.folder, folder, recipient, Schedule(**options), poll_s=0.3, off_site=target
    )
    with suppress(LocalError):  # a test may have put a file in the way
        scheduler.prepare()
    stop = []

    async def run():
        task = asyncio.create_task(scheduler.run(partial(print, file=sys.stderr)))
        while not stop:  # noqa: ASYNC110 - set by another thread
            await asyncio.sleep(0.1)
        task.cancel()
        with suppress(asyncio.CancelledError):
            await task

    thread = Thread(target=event_loop.run, args=(run(),))
    thread.start()
    try:
        yield
    finally:
        stop.append(True)
        thread.join()
