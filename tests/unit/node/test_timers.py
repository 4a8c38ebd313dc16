"""`wait_for_change` misses no change of the state."""

import asyncio
from collections.abc import Callable
from typing import cast

from quorate_node.timers import wait_for_change
from quorate_replication import Replica
from quorate_replication.engine import Engine


def replica_and_its_news() -> tuple[Replica, Callable[[], None]]:
    reported = list[Callable[[], None]]()
    replica = Replica(lambda applied: cast(Engine, reported.append(applied)), "n1", int)
    return replica, reported[0]


async def test_a_change_between_the_read_and_the_sleep_is_not_missed() -> None:
    replica, applied = replica_and_its_news()
    since = replica.changes
    applied()
    await replica.wait_for_change(since)
    await wait_for_change(replica, since)


async def test_each_change_in_the_raft_thread_wakes_the_sleeper() -> None:
    replica, applied = replica_and_its_news()
    for _ in range(3):
        sleeping = asyncio.create_task(replica.wait_for_change())
        await asyncio.sleep(0)
        assert not sleeping.done()
        await asyncio.to_thread(applied)
        await sleeping
