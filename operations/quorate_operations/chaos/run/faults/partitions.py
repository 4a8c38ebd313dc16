"""Network partitions, in several shapes and by two methods.

A relay holds data back, and delivers it when the partition ends. Dropped packets are lost, and the
kernels on both sides must notice that themselves.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence

from quorate_operations.chaos.run.active_fault import ActiveFault
from quorate_operations.chaos.run.availability import Link, to_links
from quorate_operations.chaos.run.cluster.network import Network, links_between
from quorate_operations.chaos.run.cluster.processes import ProcessCluster

FLAP_S = (0.1, 0.8)

Method = Callable[[Network, Sequence[Link]], Awaitable[None]]
"""Makes links pass nothing."""
Shape = Callable[[ActiveFault[ProcessCluster]], Awaitable[list[Link]]]
"""Chooses the links to cut, and aims the fault at them."""


async def by_relay(network: Network, links: Sequence[Link]) -> None:
    """Hold the data back in the relays."""
    network.cut(links)


async def by_packets(network: Network, links: Sequence[Link]) -> None:
    """Drop the packets."""
    await network.drop(links)


async def partition(method: Method, shape: Shape, fault: ActiveFault[ProcessCluster]) -> None:
    """Cut the links of a shape."""
    network = fault.cluster.network
    links = await shape(fault)
    try:
        await method(network, links)
        await fault.hold()
    finally:
        await network.heal(links)


async def flap(method: Method, fault: ActiveFault[ProcessCluster]) -> None:
    """Cut one node off and heal it, again and again."""
    network = fault.cluster.network
    name, description = await choose_node(fault)
    links = network.links_of(name)
    fault.aim(description, to_links(links, unsteady=fault.planned.target == "leader"))
    try:
        for _ in fault.while_held():
            await method(network, links)
            await asyncio.sleep(fault.rng.uniform(*FLAP_S))
            await network.heal(links)
            await asyncio.sleep(fault.rng.uniform(*FLAP_S))
    finally:
        await network.heal(links)


async def choose_node(fault: ActiveFault[ProcessCluster]) -> tuple[str, str]:
    """Return the leader or a random follower, as planned, and its description."""
    leader, followers = await fault.leader_and_followers()
    if fault.planned.target == "leader":
        return leader, f"{leader} (leader)"
    return followers[0], f"{followers[0]} (follower)"


async def one_node(fault: ActiveFault[ProcessCluster]) -> list[Link]:
    """Isolate one node from all others."""
    name, description = await choose_node(fault)
    links = fault.cluster.network.links_of(name)
    fault.aim(description, to_links(links))
    return links


async def halves(fault: ActiveFault[ProcessCluster]) -> list[Link]:
    """Separate the largest minority from the majority."""
    leader, followers = await fault.leader_and_followers()
    if fault.planned.target == "leader in minority":
        nodes = [leader, *followers]
    else:
        nodes = [*followers, leader]
    minority_size = len(followers) // 2
    minority = nodes[:minority_size]
    majority = nodes[minority_size:]
    links = links_between(minority, majority)
    fault.aim(f"{_join(minority)} | {_join(majority)} ({fault.planned.target})", to_links(links))
    return links


async def bridge(fault: ActiveFault[ProcessCluster]) -> list[Link]:
    """Separate two halves, which both still reach the node between them."""
    leader, followers = await fault.leader_and_followers()
    middle = leader if fault.planned.target == "leader on the bridge" else followers[0]
    others = [name for name in (leader, *followers) if name != middle]
    left = others[: len(others) // 2]
    right = others[len(others) // 2 :]
    links = links_between(left, right)
    description = f"{_join(left)} | {middle} | {_join(right)} ({fault.planned.target})"
    fault.aim(description, to_links(links))
    return links


async def one_way(fault: ActiveFault[ProcessCluster]) -> list[Link]:
    """Cut one direction between the leader and one follower, or from the leader to all."""
    leader, followers = await fault.leader_and_followers()
    follower = followers[0]
    match fault.planned.target:
        case "leader to all":
            links = [(leader, name) for name in followers]
            description = f"{leader} (leader) to all"
        case "leader to follower":
            links = [(leader, follower)]
            description = f"{leader} (leader) to {follower}"
        case _:
            links = [(follower, leader)]
            description = f"{follower} to {leader} (leader)"
    fault.aim(description, to_links(links))
    return links


def _join(names: Iterable[str]) -> str:
    return " ".join(sorted(names))
