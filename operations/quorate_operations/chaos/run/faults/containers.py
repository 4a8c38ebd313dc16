"""The fault that only containers have."""

from quorate_operations.chaos.run.active_fault import ActiveFault
from quorate_operations.chaos.run.cluster.compose import ComposeCluster


async def disconnect(fault: ActiveFault[ComposeCluster]) -> None:
    """Take a node's container off the network, and connect it again."""
    name = await fault.aim_at_node()
    await fault.cluster.disconnect(name)
    try:
        await fault.hold()
    finally:
        await fault.cluster.reconnect(name)
