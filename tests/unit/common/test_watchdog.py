"""The watchdog ends a process whose loop is stuck, and no other."""

import asyncio
import threading
from itertools import count

import pytest

from quorate_common import output_queue
from quorate_common import watchdog as watchdog_module
from quorate_common.watchdog import EXIT_STUCK, STUCK_TICKS, watchdog


@pytest.fixture
def exited(monkeypatch):
    """An event that takes the place of the process's exit. It has the `status`."""
    event = threading.Event()

    def exit_process(status):
        event.status = status
        event.set()

    monkeypatch.setattr(output_queue.os, "_exit", exit_process)
    monkeypatch.setattr(watchdog_module, "TICK_S", 0.001)
    return event


def run_for_ticks(call_soon, progress):
    """Watch a loop for twice as many ticks as a stuck one gets."""
    ticks = threading.Semaphore(0)

    def count_tick():
        ticks.release()
        return progress()

    with watchdog("the loop", call_soon, count_tick):
        for _ in range(2 * STUCK_TICKS):
            assert ticks.acquire(timeout=30)


async def test_a_stuck_loop_ends_the_process_and_its_stack_is_logged(exited, caplog):
    def wait_for_the_disk():
        assert exited.wait(30)

    with watchdog("the loop", asyncio.get_running_loop().call_soon_threadsafe):
        wait_for_the_disk()
    assert exited.status == EXIT_STUCK
    assert "in wait_for_the_disk" in caplog.text
    assert "the loop was stuck" in caplog.records[-1].message


def test_a_loop_that_answers_now_and_then_is_not_stuck(exited):
    calls = count()

    def answer_rarely(callback):
        if next(calls) % (STUCK_TICKS - 1) == 0:
            callback()

    run_for_ticks(answer_rarely, progress=lambda: None)
    assert not exited.is_set()


async def test_a_blocked_loop_whose_work_goes_on_is_not_stuck(exited):
    run_for_ticks(asyncio.get_running_loop().call_soon_threadsafe, progress=count().__next__)
    assert not exited.is_set()
