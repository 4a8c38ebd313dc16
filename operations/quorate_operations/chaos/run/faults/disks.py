"""Faults of a running node's disk: it is slow, stalled or full."""

import asyncio
from contextlib import suppress

from quorate_operations.chaos.run.active_fault import ActiveFault
from quorate_operations.chaos.run.cluster.base import NodeError
from quorate_operations.chaos.run.cluster.disks import Stall
from quorate_operations.chaos.run.cluster.processes import ProcessCluster
from quorate_operations.chaos.run.waiting import eventually, finish

EXIT_DISK = 74  # a node's exit status if its disk refuses a write
ENDING_S = 2.0  # a write that fails at the last moment ends its node only after the fault
STALL_S = (0.05, 0.3)
BETWEEN_STALLS_S = 0.02


async def slow(fault: ActiveFault[ProcessCluster]) -> None:
    """Stall the disk briefly, again and again."""
    name = await fault.aim_at_node()
    stalls: list[Stall] = []
    total_s = 0.0
    while total_s < fault.planned.seconds:
        frozen_s = fault.rng.uniform(*STALL_S)
        stalls.append(Stall(frozen_s, BETWEEN_STALLS_S))
        total_s += frozen_s + BETWEEN_STALLS_S
    await fault.cluster.disks[name].freeze(stalls)


async def stalled(fault: ActiveFault[ProcessCluster]) -> None:
    """Let the disk take no write."""
    name = await fault.aim_at_node()
    await fault.cluster.disks[name].freeze([Stall(fault.planned.seconds, 0.0)])


async def full(fault: ActiveFault[ProcessCluster]) -> None:
    """Fill the disk. A node that has something to write must end, and is restarted with room.

    Raises NodeError if it ends for another reason.
    """
    cluster = fault.cluster
    name = await fault.aim_at_node()
    disk = cluster.disks[name]

    async def has_ended() -> bool:
        return not cluster.running(name)

    try:
        await finish(asyncio.to_thread(disk.fill))
        await fault.hold()
    finally:
        disk.make_room()
    with suppress(TimeoutError):  # it had nothing to write
        await eventually(has_ended, "the node ends", ENDING_S)
    if not cluster.running(name):
        if await cluster.processes[name].wait() != EXIT_DISK:
            raise NodeError(cluster.describe_exit(name))
        fault.target += ", which ended"
    await cluster.start_ended([name])
