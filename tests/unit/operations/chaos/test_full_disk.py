"""A node that a full disk ends is started again, however late it ends."""

import asyncio
from unittest.mock import AsyncMock, MagicMock

from quorate_operations.chaos.run.faults import disks


async def test_node_that_ends_just_after_the_fault_is_started_again():
    events = []
    cluster = MagicMock(start_ended=AsyncMock(side_effect=lambda _: events.append("started")))
    cluster.running = lambda _: "ended" not in events
    cluster.processes["n1"].wait = AsyncMock(return_value=disks.EXIT_DISK)
    loop = asyncio.get_running_loop()
    cluster.disks["n1"].make_room = lambda: loop.call_later(0.05, events.append, "ended")
    fault = AsyncMock(cluster=cluster, target="n1", aim_at_node=AsyncMock(return_value="n1"))

    await disks.full(fault)

    assert events == ["ended", "started"]
    assert fault.target == "n1, which ended"
