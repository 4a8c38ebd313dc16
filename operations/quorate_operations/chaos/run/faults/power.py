"""Power cuts, in which a node loses its memory and all writes that it has not synced."""

from collections.abc import Sequence

from quorate_operations.chaos.run.active_fault import ActiveFault
from quorate_operations.chaos.run.cluster.processes import ProcessCluster


async def power_cut(fault: ActiveFault[ProcessCluster]) -> None:
    """Cut the power of the target nodes at the same moment, and restart them."""
    names = await fault.aim_at_nodes()
    await cut_power(fault.cluster, names)
    await fault.hold()
    await fault.cluster.start_ended(names)


async def cut_power(cluster: ProcessCluster, names: Sequence[str]) -> None:
    """End these nodes, and leave them only what their disks hold at this moment."""
    await cluster.for_each(cluster.pause, names)
    try:
        await cluster.for_each(lambda name: cluster.disks[name].capture(), names)
    finally:
        await cluster.for_each(cluster.kill, names)
    await cluster.for_each(lambda name: cluster.disks[name].roll_back(), names)
