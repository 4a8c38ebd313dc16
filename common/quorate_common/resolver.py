"""Name resolution for a node's peers and a client's nodes.

The system's resolver blocks and cannot be cancelled. A stopped container's name, for example, keeps
it waiting for ten seconds or more. These rules keep such a name from delaying any other.

Rule 1: each lookup has a thread of its own. It waits behind no other, and shutdown does not wait.
Rule 2: the unanswered lookups of one name are limited.
Rule 3: an address counts however late it comes, and is kept until another arrives. Even "no such
name" does not drop it, since the system says that too when only a name server has failed.
"""

import asyncio
import ipaddress
import socket
import threading
from collections.abc import Awaitable, Callable
from concurrent.futures import Future

from quorate_common.address import split_address

SocketAddress = tuple[str, int] | tuple[str, int, int, int] | tuple[int, bytes]
"""An address as `getaddrinfo` returns it."""
ResolvedAddress = tuple[int, SocketAddress]
"""An address family and an address of it."""
Resolver = Callable[[str, int], Awaitable[list[ResolvedAddress]]]
"""Resolves a host and port to their current addresses. Raises OSError."""

MAX_LOOKUPS = 4
MAX_URGENT_LOOKUPS = 2 * MAX_LOOKUPS
"""The higher limit leaves room to look up a peer that returns while its old lookups still hang."""


async def resolve(host: str, port: int) -> list[ResolvedAddress]:
    """Ask the system's resolver, in a new thread unless the host is an IP address."""
    if _is_ip_address(host):
        return _getaddrinfo(host, port, socket.AI_NUMERICHOST)
    return await _getaddrinfo_in_thread(host, port)


def _is_ip_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


def _getaddrinfo(host: str, port: int, flags: int = 0) -> list[ResolvedAddress]:
    records = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=flags)
    return [(family, address) for family, _, _, _, address in records]


async def _getaddrinfo_in_thread(host: str, port: int) -> list[ResolvedAddress]:
    # Not `loop.getaddrinfo`: uvloop runs two lookups at a time for the whole process.
    answer: Future[list[ResolvedAddress]] = Future()
    answer.set_running_or_notify_cancel()  # so the thread can finish after its caller is gone

    def look_up() -> None:
        try:
            addresses = _getaddrinfo(host, port)
        except Exception as error:  # noqa: BLE001 - passed on to the caller
            answer.set_exception(error)
        else:
            answer.set_result(addresses)

    threading.Thread(target=look_up, name=f"resolve {host}", daemon=True).start()
    return await asyncio.wrap_future(answer)


class PeerName:
    """The lookups of one `host:port`, and their latest answer."""

    def __init__(self, address: str, resolver: Resolver) -> None:
        self._address = address
        self._resolver = resolver
        self._lookups: set[asyncio.Task[None]] = set()
        self.addresses: list[ResolvedAddress] = []
        """The latest addresses. It is empty only before the first."""
        self.error: Exception | None = None
        """Why the latest `refresh` brought no answer."""

    @property
    def needs_lookup(self) -> bool:
        """Whether the host is a name. An IP address needs neither a thread nor a descriptor."""
        host, _ = split_address(self._address)
        return not _is_ip_address(host)

    async def refresh(self, timeout_s: float, *, is_urgent: bool) -> None:
        """Look the name up, and wait until any of its lookups ends, for at most `timeout_s`.

        At the limit (rule 2) no new lookup starts, and this waits for the earlier ones.
        """
        limit = MAX_URGENT_LOOKUPS if is_urgent else MAX_LOOKUPS
        if len(self._lookups) < limit:
            lookup = asyncio.create_task(self._look_up())
            self._lookups.add(lookup)
            lookup.add_done_callback(self._lookups.discard)
        ended, _ = await asyncio.wait(
            self._lookups, timeout=timeout_s, return_when=asyncio.FIRST_COMPLETED
        )
        if not ended:
            self.error = TimeoutError()

    async def close(self) -> None:
        """Abandon the unanswered lookups."""
        for lookup in self._lookups:
            lookup.cancel()
        await asyncio.gather(*self._lookups, return_exceptions=True)

    async def _look_up(self) -> None:
        try:
            host, port = split_address(self._address)
            self.addresses = await self._resolver(host, port)
        except (OSError, ValueError, RuntimeError) as error:
            # ValueError: the name is malformed. RuntimeError: no thread could be started.
            self.error = error
        else:
            self.error = None
