"""Helpers for asyncio that leave no task or signal handler behind."""

import asyncio
import contextlib
import signal
from collections.abc import AsyncGenerator, Callable, Coroutine, Generator, Iterable
from contextlib import contextmanager
from typing import TypeVar

T = TypeVar("T")


@contextlib.asynccontextmanager
async def running(
    jobs: Iterable[Coroutine[None, None, T]],
) -> AsyncGenerator[list[asyncio.Task[T]]]:
    """Run the coroutines as tasks, and cancel those that are left at the end of the block."""
    tasks = [asyncio.create_task(job) for job in jobs]
    try:
        yield tasks
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


async def wait_first(*waits: Coroutine[None, None, object]) -> None:
    """Run the coroutines until one ends, raise its exception if any, and cancel the rest."""
    async with running(waits) as tasks:
        finished, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        for task in finished:
            task.result()


async def wait_all(jobs: Iterable[Coroutine[None, None, object]]) -> None:
    """Run the coroutines concurrently. The first exception is raised and cancels the rest."""
    async with running(jobs) as tasks:
        await asyncio.gather(*tasks)


@contextmanager
def handle_signals(on_signal: Callable[[str], None]) -> Generator[None]:
    """Call `on_signal` with the signal's name on SIGINT, SIGTERM and SIGHUP.

    SIGINT and SIGHUP stay ignored if they already are, as under `nohup` or in a script's background
    job. Blocked signals are unblocked, because the nodes would inherit the mask. SIGCHLD is
    restored so that their exits are noticed.
    """
    loop = asyncio.get_running_loop()
    caught = [
        number
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
        if number == signal.SIGTERM or signal.getsignal(number) is not signal.SIG_IGN
    ]
    if signal.getsignal(signal.SIGCHLD) is signal.SIG_IGN:
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, [*caught, signal.SIGCHLD])
    for number in caught:
        loop.add_signal_handler(number, on_signal, number.name)
    try:
        yield
    finally:
        for number in caught:
            loop.remove_signal_handler(number)
