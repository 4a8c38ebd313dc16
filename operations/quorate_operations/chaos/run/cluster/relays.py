"""TCP relays that can delay, hold back or break connections, without root.

Data that a delay or a cut holds back arrives later and in order, as TCP's retransmissions do. A
connection that is opened during a cut is accepted, but passes nothing. Bytes are never lost or
changed, except by `reset`.
"""

import asyncio
import contextlib
import random
import socket
import struct
from collections import deque
from dataclasses import dataclass
from typing import NamedTuple, cast

HOST = "127.0.0.1"
_MAX_HELD_BYTES = 256 * 1024  # in one direction; beyond that the sender must wait
_NO_LINGER = struct.pack("ii", 1, 0)  # for SO_LINGER: closing then sends a reset


@dataclass(frozen=True, slots=True)
class Conditions:
    """The faults on all connections of one relay."""

    is_cut: bool = False
    delay_s: float = 0.0
    jitter_s: float = 0.0


class _Chunk(NamedTuple):
    """Received data, and the time on the event loop's clock at which it is to be passed on."""

    due_s: float
    data: bytes


class _Side(asyncio.Protocol):
    """One of the two sockets of a relayed connection. Its `peer` writes what it reads."""

    def __init__(self, relay: "Relay", peer: "_Side | None" = None) -> None:
        self.peer = peer
        self.has_ended = False
        self._relay = relay
        self._loop = asyncio.get_running_loop()
        self._transport: asyncio.Transport | None = None
        self._held: deque[_Chunk] = deque()
        self._held_bytes = 0
        self._timer: asyncio.TimerHandle | None = None
        self.is_write_buffer_full = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._relay.sides.add(self)
        if self.peer is None:  # this is the caller's side
            self._transport.pause_reading()
            self._relay.connect(self)

    def data_received(self, data: bytes) -> None:
        self._held.append(_Chunk(self._loop.time() + self._relay.draw_delay_s(), data))
        self._held_bytes += len(data)
        self.forward()

    def connection_lost(self, exc: Exception | None) -> None:
        del exc
        self.has_ended = True
        self.forward()
        if self.peer is None:
            self._relay.sides.discard(self)

    def pause_writing(self) -> None:
        self._set_write_buffer_full(is_full=True)

    def resume_writing(self) -> None:
        self._set_write_buffer_full(is_full=False)

    def forward(self) -> None:
        """Pass the data that is due to the peer, and then the end of the connection."""
        if self.peer is not None and not self._relay.conditions.is_cut:
            # Only the oldest chunk's time is looked at, so jitter cannot reorder data.
            while self._held and self._held[0].due_s <= self._loop.time():
                data = self._held.popleft().data
                self._held_bytes -= len(data)
                self.peer.write(data)
            if self._held and self._timer is None:
                self._timer = self._loop.call_at(self._held[0].due_s, self._on_timer)
            if self.has_ended and not self._held:
                self.peer.close()
                self._relay.sides.discard(self)
        self.update_flow_control()

    def write(self, data: bytes) -> None:
        """Write to this side's socket, unless it is closed."""
        if self._transport is not None and not self._transport.is_closing():
            self._transport.write(data)

    def close(self) -> None:
        """Close this side's socket in good order."""
        if self._transport is not None:
            self._transport.close()

    def abort(self) -> None:
        """Close this side's socket with a reset, and discard the held data."""
        self._held.clear()
        self._held_bytes = 0
        if self._timer is not None:
            self._timer.cancel()
        if self._transport is None:
            return
        with contextlib.suppress(OSError):  # it is closed already
            connection = self._transport.get_extra_info("socket")
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _NO_LINGER)
        self._transport.abort()

    def update_flow_control(self) -> None:
        """Read only while there is a peer that keeps up, and little data is held."""
        if self._transport is None or self._transport.is_closing():
            return
        peer_keeps_up = self.peer is not None and not self.peer.is_write_buffer_full
        if peer_keeps_up and self._held_bytes <= _MAX_HELD_BYTES:
            self._transport.resume_reading()
        else:
            self._transport.pause_reading()

    def _set_write_buffer_full(self, *, is_full: bool) -> None:
        self.is_write_buffer_full = is_full
        if self.peer is not None:
            self.peer.update_flow_control()

    def _on_timer(self) -> None:
        self._timer = None
        self.forward()


class Relay:
    """Relays the connections of one caller to `target`, which is `host:port`."""

    def __init__(self, target: str, rng: random.Random) -> None:
        self.conditions = Conditions()
        self.sides: set[_Side] = set()
        self._target = target
        self._rng = rng
        self._dialling: set[asyncio.Task[None]] = set()
        self._accepted_during_cut: list[_Side] = []

    def set_conditions(self, conditions: Conditions) -> None:
        """Change the faults, on open connections too."""
        self.conditions = conditions
        for side in list(self.sides):
            side.forward()
        waiting_callers = self._accepted_during_cut
        self._accepted_during_cut = []
        for caller in waiting_callers:
            self.connect(caller)

    def draw_delay_s(self) -> float:
        """Return the delay for one chunk of data."""
        return self.conditions.delay_s + self._rng.uniform(0, self.conditions.jitter_s)

    async def adopt(self, connection: socket.socket) -> None:
        """Relay a connection that a proxy has accepted."""
        with contextlib.suppress(OSError):  # the caller has gone again
            loop = asyncio.get_running_loop()
            await loop.connect_accepted_socket(lambda: _Side(self), connection)

    def connect(self, caller: _Side) -> None:
        """Connect a caller to the target, now or after the cut."""
        if self.conditions.is_cut:
            self._accepted_during_cut.append(caller)
            return
        task = asyncio.create_task(self._dial(caller))
        self._dialling.add(task)
        task.add_done_callback(self._dialling.discard)

    def reset(self) -> None:
        """Break every connection. Both ends get a reset."""
        for side in list(self.sides):
            side.abort()

    async def close(self) -> None:
        """Stop dialling, and break every connection."""
        for task in self._dialling:
            task.cancel()
        await asyncio.gather(*self._dialling, return_exceptions=True)
        self.reset()

    async def _dial(self, caller: _Side) -> None:
        if caller.has_ended:
            return
        called = _Side(self, peer=caller)
        host, _, port = self._target.rpartition(":")
        try:
            await asyncio.get_running_loop().create_connection(lambda: called, host, int(port))
        except OSError:  # the node is down
            caller.abort()
            return
        caller.peer = called
        if caller.has_ended:
            called.abort()
        caller.forward()
        called.forward()


class Proxy:
    """Listens on a free `port`, and hands each connection to the relay for its source address.

    `relays` has the relays by that address. Other callers are turned away.
    """

    def __init__(self, relays: dict[str, Relay]) -> None:
        self.relays = relays
        self._listener = socket.create_server((HOST, 0))
        self._listener.setblocking(False)
        self.port: int = self._listener.getsockname()[1]
        self._accepting = asyncio.create_task(self._accept_forever())

    async def close(self) -> None:
        """Stop listening."""
        self._accepting.cancel()
        await asyncio.wait({self._accepting})
        self._listener.close()

    async def _accept_forever(self) -> None:
        loop = asyncio.get_running_loop()
        while True:
            connection, (host, _) = await loop.sock_accept(self._listener)
            relay = self.relays.get(host)
            if relay is None:
                connection.close()
            else:
                await relay.adopt(connection)
