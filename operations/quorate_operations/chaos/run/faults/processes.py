"""Faults of whole nodes, in any cluster: kills, pauses and restarts."""

import asyncio

from quorate_operations.chaos.run.active_fault import ActiveFault
from quorate_operations.chaos.run.availability import to_nodes
from quorate_operations.chaos.run.cluster.base import Cluster

STORM_UPTIME_S = (0.05, 0.5)


async def kill(fault: ActiveFault[Cluster]) -> None:
    """Kill the target nodes at the same moment, and restart them in random order."""
    names = await fault.aim_at_nodes()
    await fault.cluster.for_each(fault.cluster.kill, names)
    await fault.hold()
    fault.rng.shuffle(names)
    await fault.cluster.start_ended(names)


async def pause(fault: ActiveFault[Cluster]) -> None:
    """Freeze a node, which then gives neither answers nor errors, and let it continue."""
    name = await fault.aim_at_node()
    await fault.cluster.pause(name)
    try:
        await fault.hold()
    finally:
        await fault.cluster.resume(name)


async def restart_storm(fault: ActiveFault[Cluster]) -> None:
    """Kill the target nodes again and again, each time while they are still starting."""
    cluster = fault.cluster
    names = await fault.aim_at_nodes()
    await cluster.for_each(cluster.kill, names)
    for _ in fault.while_held():
        await cluster.for_each(cluster.start, names)
        await asyncio.sleep(fault.rng.uniform(*STORM_UPTIME_S))
        await cluster.for_each(cluster.kill, names)
    await cluster.start_ended(names)


async def rolling_restart(fault: ActiveFault[Cluster]) -> None:
    """Stop and start one node after another. Each is ready again before the next stops."""
    cluster = fault.cluster
    names = list(cluster.healthy)
    fault.rng.shuffle(names)
    fault.aim(", ".join(names), *(to_nodes(name) for name in names))
    for name in names:
        await cluster.stop(name)
        await fault.hold()
        await cluster.start(name)
        await cluster.wait_ready(name)


async def leader_transfer(fault: ActiveFault[Cluster]) -> None:
    """Stop the leader with SIGTERM, on which it hands over its leadership, and restart it."""
    name = await fault.aim_at_node()
    await fault.cluster.stop(name)
    await fault.hold()
    await fault.cluster.start_ended([name])
