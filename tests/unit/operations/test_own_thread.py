"""Work that blocks its own event loop holds up no other."""

import asyncio
from threading import Event

import pytest

from quorate_operations.processes import own_thread
from quorate_operations.processes.own_thread import run_in_own_thread
from support.nodes.cluster import TIMEOUT_S


async def test_work_that_hangs_is_left_behind_and_cancelled_once_it_wakes(monkeypatch):
    monkeypatch.setattr(own_thread, "STOP_TIMEOUT_S", 0.01)
    hangs = Event()
    disk_answers = Event()
    has_ended = Event()

    async def work():
        hangs.set()
        disk_answers.wait(TIMEOUT_S)
        try:
            await asyncio.Event().wait()
        finally:
            has_ended.set()

    task = asyncio.create_task(run_in_own_thread(work(), "test"))
    assert await asyncio.to_thread(hangs.wait, TIMEOUT_S)
    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task
    assert not has_ended.is_set()
    disk_answers.set()
    assert await asyncio.to_thread(has_ended.wait, TIMEOUT_S)


async def test_a_failure_of_the_work_reaches_the_caller():
    async def work():
        raise ValueError("it broke")

    with pytest.raises(ValueError, match="it broke"):
        await run_in_own_thread(work(), "test")
