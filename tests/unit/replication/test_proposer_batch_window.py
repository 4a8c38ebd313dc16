"""Who waits for others, so that they share a round, and for how long."""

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


async def test_a_round_leaves_as_soon_as_it_has_as_many_as_the_last() -> None:
    callers = after_a_round_of_two(asyncio.Event())
    with callers:
        assert not callers.is_ready(1)
        with callers:
            assert callers.is_ready(2)


async def test_a_member_that_stays_alone_waits_once_and_then_never_again() -> None:
    waited = asyncio.Event()
    callers = after_a_round_of_two(waited)
    with callers:
        assert not callers.is_ready(1)
        await waited.wait()
        assert callers.is_ready(1)
        callers.reset()
    with callers:
        assert callers.is_ready(1)


async def test_a_round_that_never_comes_back_is_not_waited_for_long() -> None:
    waited = asyncio.Event()
    callers = after_a_round_of_two(waited)
    with callers:
        callers.reset()
        with callers:
            assert not callers.is_ready(1)
            await waited.wait()
            assert callers.is_ready(1)
