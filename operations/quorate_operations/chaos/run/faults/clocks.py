"""Faults of one node's wall clock."""

import asyncio

from quorate_operations.chaos.run.active_fault import ActiveFault
from quorate_operations.chaos.run.cluster.processes import ProcessCluster

JUMP_S = (5.0, 120.0)
DRIFT = 0.2  # seconds gained or lost in each second
_DRIFT_STEP_S = 0.05


async def jump(fault: ActiveFault[ProcessCluster]) -> None:
    """Set the clock forward or back, and then right again."""
    offset_s = fault.rng.choice((-1, 1)) * fault.rng.uniform(*JUMP_S)
    name = await fault.aim_at_node(f" by {offset_s:+.0f} s")
    clocks = fault.cluster.clocks
    try:
        clocks.set(name, offset_s)
        await fault.hold()
    finally:
        clocks.set(name, 0.0)


async def skew(fault: ActiveFault[ProcessCluster]) -> None:
    """Let the clock run too fast or too slow, and then set it right."""
    drift = fault.rng.choice((-DRIFT, DRIFT))
    name = await fault.aim_at_node(f" at {1 + drift:.0%} speed")
    clocks = fault.cluster.clocks
    try:
        for passed_s in fault.while_held():
            clocks.set(name, drift * passed_s)
            await asyncio.sleep(_DRIFT_STEP_S)
    finally:
        clocks.set(name, 0.0)
