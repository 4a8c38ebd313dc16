"""The connection limiter: decides which connections a listener admits and which it evicts.

It does no I/O. The listener reports its connections and closes the ones that are evicted.

Rule 1. There is a limit for the whole listener, and optionally one for each client address.
Rule 2. At a limit, a new connection evicts one that the eviction policy chooses among those that
        share the limit. It is refused only if the policy chooses none.
Rule 3. A connection without an address, such as a trusted proxy's, counts towards the total only.

A listener that accepts its own connections calls `admit`. gRPC does not report the connections that
it accepts, so its listeners poll their sockets and call `sync` and `trim`.
"""

import random
from collections import OrderedDict
from collections.abc import Callable, Hashable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Generic, TypeVar

C = TypeVar("C", bound=Hashable)
NEW_SHARE = 1 / 16
"""New connections count as a flood once they take more than this share of a limit."""


@dataclass(frozen=True, slots=True)
class ConnectionLimits:
    """The most connections that a listener keeps, in total and from one address."""

    total: int
    per_address: int

    def capped(self, total: int) -> "ConnectionLimits":
        """Return both limits, lowered in proportion if they allow more than `total`."""
        total = min(self.total, max(total, 1))
        return ConnectionLimits(total, max(self.per_address * total // self.total, 1))


@dataclass(slots=True)
class Pool(Generic[C]):
    """The connections that share one limit. Busy ones are only counted."""

    limit: int
    size: int = 0
    new: OrderedDict[C, None] = field(default_factory=OrderedDict)
    """Connections that have not sent a request yet, oldest first."""
    idle: OrderedDict[C, None] = field(default_factory=OrderedDict)
    """Connections between two requests, longest idle first."""
    favoured: OrderedDict[C, None] = field(default_factory=OrderedDict)
    """Idle connections that are expected to be used again. They are not in `idle`."""


def evict_oldest(pool: Pool[C]) -> C | None:
    """Choose the longest idle connection, or else the oldest new one, but never a busy one.

    While there is no flood, a favoured connection is chosen before a new one, so that a few new
    connections do not just evict each other. During a flood, favoured connections are kept.
    """
    is_flood = len(pool.new) > pool.limit * NEW_SHARE
    if pool.idle:
        candidates = pool.idle
    elif pool.favoured and not is_flood:
        candidates = pool.favoured
    else:
        candidates = pool.new
    return next(iter(candidates), None)


def evict_random(pool: Pool[C]) -> C | None:
    """Choose any new connection. A flood is then not certain to displace a particular one."""
    return random.choice(tuple(pool.new)) if pool.new else None  # noqa: S311 - not a secret


@dataclass(frozen=True, slots=True)
class Overflow(Generic[C]):
    """The result of admitting a connection when a limit is reached."""

    limit: int
    is_per_address: bool
    evicted: C | None
    """The connection to close. If None, the new connection is refused."""


class ConnectionLimiter(Generic[C]):
    """Counts the open connections of one listener."""

    def __init__(
        self, limits: ConnectionLimits, policy: Callable[[Pool[C]], C | None] = evict_oldest
    ) -> None:
        self.limits = limits
        self._policy = policy
        self._all: Pool[C] = Pool(limits.total)
        self._by_address: dict[str, Pool[C]] = {}
        self._addresses: dict[C, str | None] = {}

    def __contains__(self, connection: C) -> bool:
        return connection in self._addresses

    def admit(self, connection: C, address: str | None = None) -> Overflow[C] | None:
        """Count a new connection unless it is refused. Return None if no limit was reached."""
        address_pool = None if address is None else self._by_address.get(address)
        is_per_address = False
        pool = self._all
        if address_pool is not None and address_pool.size >= address_pool.limit:
            is_per_address = True
            pool = address_pool

        overflow = None
        if pool.size >= pool.limit:
            overflow = Overflow(pool.limit, is_per_address, self._policy(pool))
            if overflow.evicted is None:
                return overflow
            self.release(overflow.evicted)
        self._add(connection, address)
        return overflow

    def mark_busy(self, connection: C) -> None:
        """Protect a connection from eviction while it has a request in progress."""
        for pool in self._pools_of(connection):
            pool.idle.pop(connection, None)
            pool.new.pop(connection, None)
            pool.favoured.pop(connection, None)

    def mark_idle(self, connection: C, *, is_favoured: bool = False) -> None:
        """Allow a connection to be evicted again."""
        self.mark_busy(connection)  # takes it out of the queue that it is in
        for pool in self._pools_of(connection):
            queue = pool.favoured if is_favoured else pool.idle
            queue[connection] = None

    def release(self, connection: C) -> None:
        """Stop counting a connection. Does nothing if it is not counted."""
        self.mark_busy(connection)
        for pool in self._pools_of(connection):
            pool.size -= 1
        address = self._addresses.pop(connection, None)
        if address is not None and not self._by_address[address].size:
            del self._by_address[address]

    def sync(self, addresses: Mapping[C, str]) -> None:
        """Count exactly these connections, even beyond the limits."""
        for connection in self._addresses.keys() - addresses.keys():
            self.release(connection)
        for connection, address in addresses.items():
            if connection not in self._addresses:
                self._add(connection, address)

    @property
    def is_over_limit(self) -> bool:
        """Whether `trim` has anything to evict."""
        return any(pool.size > pool.limit for pool in (self._all, *self._by_address.values()))

    def trim(self, order: Iterable[C]) -> list[C]:
        """Evict connections in the given order until all limits hold, and return them."""
        evicted: list[C] = []
        for connection in order:
            if any(pool.size > pool.limit for pool in self._pools_of(connection)):
                self.release(connection)
                evicted.append(connection)
        return evicted

    def _add(self, connection: C, address: str | None) -> None:
        if address is not None and address not in self._by_address:
            self._by_address[address] = Pool(self.limits.per_address)
        self._addresses[connection] = address
        for pool in self._pools_of(connection):
            pool.size += 1
            pool.new[connection] = None

    def _pools_of(self, connection: C) -> tuple[Pool[C], ...]:
        """Return the pools in which a connection is counted: the total, and its address's."""
        if connection not in self._addresses:
            return ()
        address = self._addresses[connection]
        if address is None:
            return (self._all,)
        return (self._all, self._by_address[address])
