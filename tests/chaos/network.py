"""The connections between the nodes of a stage: each directed link runs through its own relay.

A link (a, b) is what a dials b for. A message of consensus from a to b uses (a, b) only, so that a
cut of one link is a one-way cut. All find b at the same place, its door, as the members' list has
it; who calls there is told apart by the loopback address that each node has for itself, and dials
from. Clients of the cluster are no links: they reach every node.
"""

import asyncio
import random
from collections.abc import Iterable
from itertools import permutations

from chaos.name_server import host_of
from chaos.packets import Packets
from chaos.relays import HOST, Door, Relay

Link = tuple[str, str]


def between(some: Iterable[str], others: Iterable[str]) -> list[Link]:
    """Return the links between two groups of nodes, both ways."""
    pairs = [(a, b) for a in some for b in others if a != b]
    return [*pairs, *((b, a) for a, b in pairs)]


class Network:
    """All links; whatever is done to them is undone by `heal`."""

    def __init__(self, rng: random.Random, *, by_name: bool = False) -> None:
        self.by_name = by_name
        """Whether nodes are found by their names in `name_server.py`, and not by an address."""
        self._rng = rng
        self._homes: dict[str, str] = {}
        self._doors: dict[str, Door] = {}
        self._callers: dict[str, dict[str, Relay]] = {}  # of each node, by address
        self._packets = Packets()

    @property
    def links(self) -> tuple[Link, ...]:
        """Those between all that are there."""
        return tuple(permutations(self._homes, 2))

    def home(self, name: str) -> str:
        """Where a node listens for the others (host:port); nobody else has that host."""
        return self._homes[name]

    def door(self, name: str) -> str:
        """Where the others find it."""
        host = host_of(name) if self.by_name else HOST
        return f"{host}:{self._doors[name].port}"

    def add(self, name: str, home: str) -> None:
        """Open a node's door, and let it call at those of the others."""
        self._callers[name] = {
            _host(other): Relay(home, self._rng) for other in self._homes.values()
        }
        for other, callers in self._callers.items():
            if other != name:
                callers[_host(home)] = Relay(self._homes[other], self._rng)
        self._homes[name] = home
        self._doors[name] = Door(self._callers[name])

    async def remove(self, name: str) -> None:
        """Close a node's door, and break off its links."""
        home = self._homes.pop(name)
        await self._doors.pop(name).close()
        gone = [*self._callers.pop(name).values()]
        gone += [callers.pop(_host(home)) for callers in self._callers.values()]
        await asyncio.gather(*(relay.close() for relay in gone))

    def of(self, name: str) -> list[Link]:
        """Return the links to and from one node."""
        return [link for link in self.links if name in link]

    def cut(self, links: Iterable[Link]) -> None:
        """Let nothing pass; it comes late, once the link is healed."""
        for relay in self._of(links):
            relay.weather.cut = True
            relay.changed()

    def delay(self, links: Iterable[Link], delay_s: float, jitter_s: float) -> None:
        """Let everything take that long, each way."""
        for relay in self._of(links):
            relay.weather.delay_s, relay.weather.jitter_s = delay_s, jitter_s

    def reset(self, links: Iterable[Link]) -> None:
        """Break the connections there are; new ones can be made."""
        for relay in self._of(links):
            relay.reset()

    async def drop(self, links: Iterable[Link], probability: float = 1.0) -> None:
        """Drop packets, each with that probability; see `Packets`."""
        await self._packets.drop(map(self._way, links), probability)

    async def heal(self, links: Iterable[Link] | None = None) -> None:
        """Let these links (or all) be as they should."""
        healed = self.links if links is None else tuple(links)
        for relay in self._of(healed):
            relay.weather.cut, relay.weather.delay_s, relay.weather.jitter_s = False, 0.0, 0.0
            relay.changed()
        await self._packets.pass_all(map(self._way, healed))

    async def close(self) -> None:
        """Break everything off."""
        for name in tuple(self._homes):
            await self.remove(name)

    def _of(self, links: Iterable[Link]) -> list[Relay]:
        return [self._callers[called][_host(self._homes[caller])] for caller, called in links]

    def _way(self, link: Link) -> tuple[str, int]:
        caller, called = link
        return _host(self._homes[caller]), self._doors[called].port


def _host(endpoint: str) -> str:
    return endpoint.rpartition(":")[0]
