"""Faults of the nodes' host: nobody reads their logs, or their data folders vanish."""

import asyncio
from collections.abc import Sequence

from quorate_operations.chaos.run.active_fault import ActiveFault
from quorate_operations.chaos.run.availability import to_nodes
from quorate_operations.chaos.run.cluster.base import NodeError
from quorate_operations.chaos.run.cluster.processes import ProcessCluster
from quorate_operations.chaos.run.waiting import finish
from quorate_operations.processes.spawn import EXIT_CONFIG

KILLED = "leader killed"
STOPPED = "leader stopped"
MOVED = "moved away"
REPLACED = "replaced by a copy"


async def stalled_log(fault: ActiveFault[ProcessCluster]) -> None:
    """Stop reading all logs, and restart the leader, which gives every node something to log.

    The logs stay stalled until the others have a new leader, and the old one is back. Raises
    TimeoutError or NodeError if that does not happen.
    """
    cluster = fault.cluster
    leader = await fault.leader()
    fault.aim(f"all nodes ({leader}: {fault.planned.target})", to_nodes(leader))
    pipes = [cluster.processes[name].log_pipe for name in cluster.healthy]
    try:
        for pipe in pipes:
            pipe.stall()
        if fault.planned.target == KILLED:
            await cluster.kill(leader)
        else:
            await cluster.stop(leader)
        await cluster.leader()
        await fault.hold()
        await cluster.start(leader)
        await cluster.wait_ready()
    finally:
        for pipe in pipes:
            pipe.resume()


async def vanished_folder(fault: ActiveFault[ProcessCluster]) -> None:
    """Move the data folders of running nodes away, or replace them, and restart from the copies.

    A node that has something to write must end. If it goes on acknowledging, the checker misses
    those ballots. Raises NodeError if it ends for another reason, or makes a new folder.
    """
    cluster = fault.cluster
    manner = fault.rng.choice((MOVED, REPLACED))
    names = await fault.aim_at_nodes(f", {manner}")
    try:
        await finish(_swap_folders(cluster, names, manner))
        await fault.hold()
        for name in names:
            if not cluster.running(name) and await cluster.processes[name].wait() != EXIT_CONFIG:
                raise NodeError(cluster.describe_exit(name))
            if manner == MOVED and cluster.disks[name].data.exists():
                raise NodeError(f"{name} made a new folder in place of the one that was moved")
    finally:
        await finish(_kill_and_put_back(cluster, names))
    await cluster.start_ended(names)


async def _swap_folders(cluster: ProcessCluster, names: Sequence[str], manner: str) -> None:
    """Take the folders from under the nodes.

    The nodes are paused meanwhile. A copy of changing files could be torn, and would lack what
    was rightly acknowledged before the originals were deleted.
    """

    async def swap(name: str) -> None:
        disk = cluster.disks[name]
        await cluster.pause(name)
        try:
            await cluster.processes[name].wait_paused()
            await asyncio.to_thread(disk.move_data_away)
            if manner == REPLACED:
                await disk.put_data_back()
        finally:
            await cluster.resume(name)

    await cluster.for_each(swap, names)


async def _kill_and_put_back(cluster: ProcessCluster, names: Sequence[str]) -> None:
    await cluster.for_each(cluster.kill, names)
    await cluster.for_each(lambda name: cluster.disks[name].put_data_back(), names)
