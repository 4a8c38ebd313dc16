"""The batch window: when a request waits for others, and for how long."""

import asyncio

from quorate_replication.proposer import BatchWindow

HOUR_S = 3600.0


def after_a_round_of_two(waited: asyncio.Event) -> BatchWindow:
    callers = BatchWindow(waited.set)
    with callers, callers:
        assert callers.is_ready(2)
        callers.reset()
    callers.last_round_s = HOUR_S
    return callers


async def test_a_batch_is_ready_once_it_has_as_many_requests_as_the_last() -> None:
    callers = after_a_round_of_two(asyncio.Event())
    with callers:
        assert not callers.is_ready(1)
        with callers:
            assert callers.is_ready(2)


async def test_a_lone_request_waits_only_right_after_concurrent_ones() -> None:
    waited = asyncio.Event()
    callers = after_a_round_of_two(waited)
    with callers:
        assert not callers.is_ready(1)
        await waited.wait()
        assert callers.is_ready(1)
        callers.reset()
    with callers:
        assert callers.is_ready(1)


async def test_a_lost_round_delays_the_next_only_briefly() -> None:
    waited = asyncio.Event()
    callers = after_a_round_of_two(waited)
    with callers:
        callers.reset()
        with callers:
            assert not callers.is_ready(1)
            await waited.wait()
            assert callers.is_ready(1)
