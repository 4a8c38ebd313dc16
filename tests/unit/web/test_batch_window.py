"""Calls leave together under load, and at once otherwise."""

import asyncio
from types import SimpleNamespace

from quorate_web.server import batch_window
from quorate_web.server.batch_window import BUSY_CALLS_PER_S, BatchWindow


def waits(window):
    """Make a call, and return whether it has to wait."""
    call = window.wait()
    try:
        call.send(None)
    except StopIteration:
        return False
    call.close()
    return True


async def test_calls_wait_only_under_load_and_a_cancelled_one_delays_no_other(monkeypatch):
    clock = SimpleNamespace(time=lambda: 100.0)
    monkeypatch.setattr(batch_window, "time", clock)
    window = BatchWindow()
    assert not any(waits(window) for _ in range(BUSY_CALLS_PER_S))
    assert waits(window)
    await asyncio.gather(window.wait(), window.wait())
    clock.time = lambda: 101.0
    assert waits(window)
    clock.time = lambda: 102.0
    assert not waits(window)
