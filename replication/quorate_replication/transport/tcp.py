"""The real transport: TLS 1.3 over TCP. See `interface` for its rules.

Nothing is sent or received without TLS, and no connection error escapes. The `events` and
`handshake` callbacks must not raise.
"""

import asyncio
from collections.abc import Callable, Mapping
from functools import partial

from quorate_common.resolver import Resolver, resolve
from quorate_replication.runtime import RESERVED_DESCRIPTORS, DescriptorReserve, PeerTls
from quorate_replication.transport.connection import (
    LocalNode,
    Timeouts,
    listen,
    source_address,
)
from quorate_replication.transport.dialer import Dialer
from quorate_replication.transport.interface import HandshakeHandler, NetworkEvents
from quorate_replication.transport.listener import Listener
from quorate_replication.transport.messages import Message
from quorate_replication.transport.tls import PeerContexts, check_own_name


class TlsNetwork:
    """Connections to the other members. `bind` is the host:port to listen on."""

    def __init__(  # noqa: PLR0913 - the last two are for tests
        self,
        name: str,
        bind: str,
        tls: PeerTls,
        handshake: HandshakeHandler,
        *,
        resolver: Resolver = resolve,
        timeouts: Timeouts | None = None,
    ) -> None:
        self._name = name
        self._bind = bind
        self._tls = tls
        self._handshake = handshake
        self._resolver = resolver
        self._timeouts = timeouts or Timeouts()
        self._listener: Listener | None = None
        self._dialers: dict[str, Dialer] = {}
        self._make_dialer: Callable[[str, tuple[str, ...]], Dialer]  # `start` sets it
        self._leaving_tasks: set[asyncio.Task[None]] = set()  # they close removed peers' dialers
        self._stopping = False
        self._descriptors = DescriptorReserve()  # empty until `start`
        self.port = 0
        """The port that it listens on, or 0 before `start`."""

    async def start(self, events: NetworkEvents) -> None:
        check_own_name(self._tls, self._name)
        tls = PeerContexts(self._tls)
        sockets = await listen(self._bind)
        self.port = sockets[0].getsockname()[1]

        self._descriptors = DescriptorReserve(RESERVED_DESCRIPTORS)
        local = LocalNode(
            name=self._name,
            handshake=self._handshake,
            events=events,
            timeouts=self._timeouts,
            source=source_address(self._bind),
            descriptors=self._descriptors,
            is_revoked=self._tls.is_revoked,
            on_call=self._on_call,
        )
        self._listener = Listener(local, tls)
        self._listener.open(sockets)
        self._make_dialer = partial(Dialer, local, tls, resolver=self._resolver)

    def _on_call(self, peer: str) -> None:
        """Dial a peer back at once when it has connected to us."""
        dialer = self._dialers.get(peer)
        if dialer is not None:
            dialer.dial_now()

    def set_peers(self, peers: Mapping[str, tuple[str, ...]]) -> None:
        if self._listener is None or self._stopping:
            return
        for peer, addresses in peers.items():
            dialer = self._dialers.get(peer)
            if dialer is None:
                self._dialers[peer] = self._make_dialer(peer, addresses)
            else:
                dialer.addresses = addresses

        for peer in self._dialers.keys() - peers.keys():
            removed = self._dialers.pop(peer)
            task = asyncio.get_running_loop().create_task(removed.leave())
            self._leaving_tasks.add(task)
            task.add_done_callback(self._leaving_tasks.discard)
        self._listener.keep_only(peers)

    def send(self, peer: str, message: Message) -> bool:
        """See `Network`. Raises WireError for a message that may not be sent."""
        dialer = self._dialers.get(peer)
        return dialer is not None and dialer.send(message)

    def room(self, peer: str) -> int:
        dialer = self._dialers.get(peer)
        return 0 if dialer is None else dialer.room

    async def stop(self) -> None:
        """See `Network`. No event is reported once this has begun."""
        self._stopping = True
        if self._listener is not None:
            await self._listener.close()
        closings = [dialer.close() for dialer in self._dialers.values()]
        await asyncio.gather(*closings, *self._leaving_tasks)
        self._descriptors.release()
