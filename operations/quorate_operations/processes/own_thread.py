"""Runs a coroutine on an event loop of its own, so that a disk that hangs holds up only that."""

import asyncio
from collections.abc import Coroutine
from concurrent.futures import Future
from threading import Thread

from quorate_client import event_loop
from quorate_operations.processes.tasks import wait_first

STOP_TIMEOUT_S = 5.0
"""How long cancelled work may take to end. Its thread is then left behind."""


async def run_in_own_thread(work: Coroutine[None, None, None], name: str) -> None:
    """Await `work`, which runs in a daemon thread. Cancelling the caller cancels it too."""
    stop = Future[None]()
    ended = Future[None]()
    ended.set_running_or_notify_cancel()  # from now on, only the thread can settle it

    async def wait_for_stop() -> None:
        await asyncio.shield(asyncio.wrap_future(stop))

    def run() -> None:
        try:
            event_loop.run(wait_first(work, wait_for_stop()))
        except BaseException as error:  # noqa: BLE001 - the caller raises it
            ended.set_exception(error)
        else:
            ended.set_result(None)

    Thread(target=run, name=name, daemon=True).start()
    result = asyncio.wrap_future(ended)
    try:
        await asyncio.shield(result)
    except asyncio.CancelledError:
        stop.set_result(None)
        await asyncio.wait([result], timeout=STOP_TIMEOUT_S)
        raise
