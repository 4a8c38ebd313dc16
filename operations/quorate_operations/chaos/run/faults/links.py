"""Faults of links that work badly: latency, packet loss and broken connections."""

import asyncio

from quorate_operations.chaos.run.active_fault import ActiveFault
from quorate_operations.chaos.run.availability import Harm, Link
from quorate_operations.chaos.run.cluster.processes import ProcessCluster
from quorate_operations.chaos.run.faults.partitions import choose_node

ALL_LINKS = "all links"
"""The target that means every link. Any other target means the links of one node."""

DELAY_S = (0.005, 0.06)
LOSS_PROBABILITY = (0.02, 0.2)
RESET_INTERVAL_S = (0.05, 0.5)


async def latency(fault: ActiveFault[ProcessCluster]) -> None:
    """Delay all data, with as much jitter again."""
    network = fault.cluster.network
    links, description = await _choose_links(fault)
    fault.aim(description)
    delay_s = fault.rng.uniform(*DELAY_S)
    network.delay(links, delay_s, jitter_s=delay_s)
    try:
        await fault.hold()
    finally:
        await network.heal(links)


async def loss(fault: ActiveFault[ProcessCluster]) -> None:
    """Drop some of the packets."""
    network = fault.cluster.network
    links, description = await _choose_links(fault)
    fault.aim(description, Harm(all_links=fault.planned.target == ALL_LINKS))
    try:
        await network.drop(links, fault.rng.uniform(*LOSS_PROBABILITY))
        await fault.hold()
    finally:
        await network.heal(links)


async def resets(fault: ActiveFault[ProcessCluster]) -> None:
    """Break the connections again and again."""
    links, description = await _choose_links(fault)
    harm = Harm(
        links=frozenset(links),
        all_links=fault.planned.target == ALL_LINKS,
        unsteady=fault.planned.target == "leader",
    )
    fault.aim(description, harm)
    for _ in fault.while_held():
        fault.cluster.network.reset(links)
        await asyncio.sleep(fault.rng.uniform(*RESET_INTERVAL_S))


async def _choose_links(fault: ActiveFault[ProcessCluster]) -> tuple[list[Link], str]:
    """Return the planned links, and their description."""
    network = fault.cluster.network
    if fault.planned.target == ALL_LINKS:
        return network.links, ALL_LINKS
    name, description = await choose_node(fault)
    return network.links_of(name), f"the links of {description}"
