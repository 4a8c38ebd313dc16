"""HTTP/1.1 connections: uvicorn's protocol on httptools, with timeouts and connection limits.

Rule 1. The TLS handshake, and then the headers of the first request, must each arrive within
        HEADERS_S. A request's headers have at most MAX_HEADER_BYTES.
Rule 2. A connection is closed when the client has read nothing of a response for STALLED_S, or has
        sent no further request for that long. A client that reads slowly has all the time it needs.
Rule 3. The connection limiter knows whether each connection is busy or idle. It admits a connection
        before the TLS handshake, since an unfinished handshake costs memory too.

The connection limiter has a limit for each client address, and one in total:

Rule 4. At a limit, a new connection replaces one that has no request under way. Idle keep-alive
        connections go first, since browsers reopen them unnoticed; then those that have not sent a
        request yet. The oldest goes first.
Rule 5. A new connection is refused only when all the others are busy.
Rule 6. A trusted proxy counts towards the server's limit only.
"""

import asyncio
import fcntl
import socket
import ssl
import sys
import termios
from collections.abc import Collection, Iterable
from contextlib import suppress
from ipaddress import IPv6Address, ip_address
from typing import Any, cast

from uvicorn import Config
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol, RequestResponseCycle
from uvicorn.server import ServerState

from quorate_common.address import client_network
from quorate_common.connection_limiter import ConnectionLimiter, ConnectionLimits
from quorate_common.logs import once_a_minute
from quorate_web.server.settings import Network

HEADERS_S = 10.0
STALLED_S = 30.0
MAX_HEADER_BYTES = 32 << 10
"""Also covers the framing and trailers of a chunked body. httptools has no limit of its own."""
MAX_PIPELINED = 8
"""Unanswered requests on one connection. Browsers send one at a time."""
WRITE_BUFFER_BYTES = 64 << 10
IDLE_UNSENT_BYTES = 32 << 10
"""This much of a response fits into the kernel's buffer, from where it is sent after a close."""
TLS_SHUTDOWN_S = 24 * 3600.0
"""The event loop drops unsent data this long after a close. Rule 2 ends stalled connections."""
_BYTES_ACKED = slice(120, 128)  # in Linux's `struct tcp_info`


def in_networks(address: str, networks: Iterable[Network]) -> bool:
    """Return whether an address is in one of the networks."""
    try:
        known = ip_address(address)
    except ValueError:
        return False
    plain = known.ipv4_mapped or known if isinstance(known, IPv6Address) else known
    return any(plain in network for network in networks)


class WebConnectionLimiter(ConnectionLimiter["HttpConnection"]):
    """The open connections of one server process."""

    def __init__(self, limits: ConnectionLimits, trusted: Collection[Network]) -> None:
        super().__init__(limits)
        self._trusted = trusted
        self._log = once_a_minute(__name__)

    def accept(self, connection: "HttpConnection", peer: str) -> bool:
        """Count a new connection from an address, or return False if there is no room for it."""
        address = None if in_networks(peer, self._trusted) else client_network(peer)
        overflow = self.admit(connection, address)
        if overflow is None:
            return True
        setting = "connections_per_address" if overflow.is_per_address else "connections"
        effect = "closing idle connections" if overflow.evicted else "refusing new connections"
        self._log.warning(f"limits.{setting} ({overflow.limit}) is reached: {effect}")
        if overflow.evicted:
            overflow.evicted.abort()
        return overflow.evicted is not None


class _JoinedWrites:
    """A transport that sends a response's headers together with its body.

    uvicorn writes them separately, which costs a second TLS record, system call and packet.
    """

    def __init__(self, transport: asyncio.Transport) -> None:
        self._transport = transport
        self._held = b""

    def __getattr__(self, name: str) -> object:
        return getattr(self._transport, name)

    def write(self, data: bytes) -> None:
        """Hold headers back until the next write, or the event loop's next turn."""
        if not self._held and data.startswith(b"HTTP/"):
            self._held = data
            asyncio.get_running_loop().call_soon(self.flush)
        else:
            data, self._held = self._held + data, b""
            self._transport.write(data)

    def flush(self) -> None:
        """Write what is held back."""
        if self._held and not self._transport.is_closing():
            self.write(b"")

    def close(self) -> None:
        """Close the transport after all that was written."""
        self.flush()
        self._transport.close()


class HttpConnection(HttpToolsProtocol):
    """One accepted socket, from before its TLS handshake until it is closed."""

    def __init__(
        self, config: Config, state: ServerState, limiter: WebConnectionLimiter, tcp: socket.socket
    ) -> None:
        super().__init__(config, state, {})
        self._limiter = limiter
        self._tcp = tcp
        self._timer: asyncio.TimerHandle | None = None
        self._active_at = 0.0
        self._header_bytes = 0
        self._unanswered: list[RequestResponseCycle] = []

    async def start(self, tls: ssl.SSLContext | None) -> None:
        """Hand the socket to the event loop, which makes the handshake if there is `tls`."""
        timeouts: dict[str, Any] = (
            {"ssl_handshake_timeout": HEADERS_S, "ssl_shutdown_timeout": TLS_SHUTDOWN_S}
            if tls
            else {}
        )
        try:
            self._tcp.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            await self.loop.connect_accepted_socket(lambda: self, self._tcp, ssl=tls, **timeouts)
        except OSError:  # no TLS, or not in time
            self._limiter.release(self)

    def abort(self) -> None:
        """Close the connection at once, also during its handshake."""
        if self._timer is not None:
            self.transport.abort()
            return
        with suppress(OSError):  # it is closed already
            self._tcp.shutdown(socket.SHUT_RDWR)

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        """Wait for the first request."""
        super().connection_made(cast("asyncio.Transport", _JoinedWrites(transport)))
        transport.set_write_buffer_limits(WRITE_BUFFER_BYTES)
        self._timer = self.loop.call_later(HEADERS_S, self.abort)

    def connection_lost(self, exc: Exception | None) -> None:
        """Free the connection's slot."""
        super().connection_lost(exc)
        for cycle in self._unanswered:  # uvicorn notifies only the last of pipelined requests
            cycle.disconnected = True
            cycle.message_event.set()
        if self._timer is not None:
            self._timer.cancel()
        self._limiter.release(self)

    def data_received(self, data: bytes) -> None:
        """Parse the data, and refuse a request whose headers do not end."""
        self._header_bytes += len(data)
        super().data_received(data)
        if self._header_bytes > MAX_HEADER_BYTES and not self.transport.is_closing():
            self.send_400_response("The request's headers are too large.")

    def on_headers_complete(self) -> None:
        """Become busy with a request."""
        if len(self._unanswered) >= MAX_PIPELINED:
            raise ValueError("too many pipelined requests")  # uvicorn answers 400, and closes
        super().on_headers_complete()
        self._unanswered.append(self.cycle)
        self._limiter.mark_busy(self)
        if not self._active_at and self._timer is not None:  # the first request
            self._timer.cancel()
            self._timer = self.loop.call_later(STALLED_S, self._check_progress, 0)
        self._active_at = self.loop.time()

    def on_body(self, body: bytes) -> None:
        """Leave a body to its own limit."""
        self._header_bytes -= len(body)
        super().on_body(body)

    def on_message_complete(self) -> None:
        """Count the next request's headers from zero."""
        self._header_bytes = 0
        super().on_message_complete()

    def on_response_complete(self) -> None:
        """Become idle, unless the response is still buffered or the next request is here."""
        del self._unanswered[0]
        super().on_response_complete()
        self._active_at = self.loop.time()
        if not self._unanswered and self._unsent() <= IDLE_UNSENT_BYTES:
            self._limiter.mark_idle(self)

    def _check_progress(self, acknowledged_before: int) -> None:
        """Close the connection unless something has happened on it within STALLED_S."""
        now, acknowledged, unsent = self.loop.time(), self._acknowledged(), self._unsent()
        waits_for_us = self._unanswered and not unsent and not self.transport.is_closing()
        if waits_for_us or (unsent and acknowledged != acknowledged_before):
            self._active_at = now
        if (left_s := self._active_at + STALLED_S - now) > 0:
            self._timer = self.loop.call_later(left_s, self._check_progress, acknowledged)
        else:
            self.abort()

    def _unsent(self) -> int:
        """Return the bytes that the client has not acknowledged: ours, and the kernel's."""
        queued = b""
        with suppress(OSError, ValueError):  # the socket is closed, or this is not Linux
            queued = fcntl.ioctl(self._tcp.fileno(), termios.TIOCOUTQ, bytes(4))
        return int.from_bytes(queued, sys.byteorder) + self.transport.get_write_buffer_size()

    def _acknowledged(self) -> int:
        """Return the bytes that the client has acknowledged. Our buffers do not show a slow one."""
        info = b""
        with suppress(OSError, AttributeError):  # the socket is closed, or this is not Linux
            info = self._tcp.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, _BYTES_ACKED.stop)
        return int.from_bytes(info[_BYTES_ACKED], sys.byteorder)
