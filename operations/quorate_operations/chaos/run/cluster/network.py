"""The connections between the nodes. Each directed link runs through its own relay.

The link (a, b) carries the connections that a opens to b. A consensus message from a to b uses only
that link, so cutting one link is a one-way partition.

All nodes find b at the same endpoint, its proxy. The proxy recognises the caller by the loopback
address that each node has for itself. Clients do not go through proxies.
"""

import asyncio
import random
from collections.abc import Iterable
from dataclasses import replace
from itertools import permutations, product

from quorate_operations.chaos.run.availability import Link
from quorate_operations.chaos.run.cluster.packets import Flow, PacketFilter
from quorate_operations.chaos.run.cluster.relays import HOST, Conditions, Proxy, Relay


def links_between(group: Iterable[str], other_group: Iterable[str]) -> list[Link]:
    """Return the links between two disjoint groups of nodes, in both directions."""
    links: list[Link] = []
    for node, other_node in product(group, other_group):
        links += [(node, other_node), (other_node, node)]
    return links


class Network:
    """All links between the nodes. `heal` undoes every fault."""

    def __init__(self, rng: random.Random) -> None:
        self._rng = rng
        self._endpoints: dict[str, str] = {}
        self._proxies: dict[str, Proxy] = {}
        self._packet_filter = PacketFilter()

    @property
    def links(self) -> list[Link]:
        """All links."""
        return [(caller, called) for caller, called in permutations(self._endpoints, 2)]

    def links_of(self, name: str) -> list[Link]:
        """Return the links to and from one node."""
        return [link for link in self.links if name in link]

    def node_endpoint(self, name: str) -> str:
        """Return the `host:port` at which a node listens for its peers."""
        return self._endpoints[name]

    def proxy_endpoint(self, name: str) -> str:
        """Return the `host:port` at which the peers find a node."""
        return f"{HOST}:{self._proxies[name].port}"

    def add(self, name: str, endpoint: str) -> None:
        """Link a node with all others. No other node may have the host of its `endpoint`."""
        others = list(self._endpoints)
        self._endpoints[name] = endpoint
        self._proxies[name] = Proxy({})
        for caller, called in links_between([name], others):
            relay = Relay(self._endpoints[called], self._rng)
            self._proxies[called].relays[self._host(caller)] = relay

    async def remove(self, name: str) -> None:
        """Close a node's proxy, and break its connections."""
        host = self._host(name)
        del self._endpoints[name]
        proxy = self._proxies.pop(name)
        await proxy.close()
        incoming = list(proxy.relays.values())
        outgoing = [other_proxy.relays.pop(host) for other_proxy in self._proxies.values()]
        await asyncio.gather(*(relay.close() for relay in incoming + outgoing))

    async def close(self) -> None:
        """Remove all nodes."""
        for name in list(self._endpoints):
            await self.remove(name)

    def cut(self, links: Iterable[Link]) -> None:
        """Hold back all data until the links are healed."""
        for relay in self._relays(links):
            relay.set_conditions(replace(relay.conditions, is_cut=True))

    def delay(self, links: Iterable[Link], delay_s: float, jitter_s: float) -> None:
        """Delay all data by `delay_s`, and by up to `jitter_s` more."""
        for relay in self._relays(links):
            relay.set_conditions(replace(relay.conditions, delay_s=delay_s, jitter_s=jitter_s))

    def reset(self, links: Iterable[Link]) -> None:
        """Break the present connections. New ones can be opened."""
        for relay in self._relays(links):
            relay.reset()

    async def drop(self, links: Iterable[Link], probability: float = 1.0) -> None:
        """Drop each packet with this probability. It needs a private network namespace."""
        await self._packet_filter.drop([self._flow(link) for link in links], probability)

    async def heal(self, links: Iterable[Link]) -> None:
        """End the cuts, delays and packet loss on these links."""
        links = list(links)
        for relay in self._relays(links):
            relay.set_conditions(Conditions())
        await self._packet_filter.accept([self._flow(link) for link in links])

    def _relays(self, links: Iterable[Link]) -> list[Relay]:
        return [self._proxies[called].relays[self._host(caller)] for caller, called in links]

    def _flow(self, link: Link) -> Flow:
        caller, called = link
        return Flow(self._host(caller), self._proxies[called].port)

    def _host(self, name: str) -> str:
        host, _, _ = self._endpoints[name].rpartition(":")
        return host
