"""The base class, settings and sockets shared by inbound and outbound TLS connections.

Rule: once a connection is `closed`, nothing more is read from it.

The socket helpers listen, and set keepalive options that detect dead links.
"""

import asyncio
import errno
import ipaddress
import socket
import ssl
import traceback
from abc import abstractmethod
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass
from typing import cast

from quorate_common.address import split_address
from quorate_common.resolver import ResolvedAddress, SocketAddress, resolve
from quorate_replication.errors import EngineStartError
from quorate_replication.runtime import DescriptorReserve
from quorate_replication.transport.codec import Deframer, decode
from quorate_replication.transport.interface import HandshakeHandler, NetworkEvents
from quorate_replication.transport.messages import HandshakeMessage, Message, WireError
from quorate_replication.transport.tls import peer_name


@dataclass(frozen=True, slots=True)
class Timeouts:
    """Connection timeouts in seconds. The defaults suit latencies up to about 200 ms."""

    resolve_s: float = 1.0
    """The wait for the resolver's answer. A later answer serves the next attempt."""
    connect_s: float = 2.0
    """The wait for a TCP connection, for each IP address of a name."""
    handshake_s: float = 5.0
    """The wait for an inbound TLS handshake and `Hello` together. A dialer gives each this long.

    A slow disk blocks a member between the steps. So a dialer waits longer after each failure, up
    to `MAX_HANDSHAKE_GROWTH` times as long.
    """
    called_s: float = 1.0
    """The further wait for an unanswered TLS handshake, once the peer itself has called."""
    stall_s: float = 5.0
    """The wait for a peer to read anything while the send buffer is full."""
    redial_s: tuple[float, float] = (0.1, 1.0)
    """The first and the longest delay between two dials. Half of each delay is random."""
    slow_redial_s: float = 5.0
    """The delay between two dials of a member that rejected this one or has the wrong identity."""
    duplicate_check_s: float = 2.5
    """How long to watch a member's connection when another run of it connects. It exceeds the
    interval between its status requests (`quorate_node.cluster.peers`).
    """
    flush_s: float = 0.5
    """The wait for queued messages to be sent at shutdown."""
    accept_s: float = 0.1
    """The delay between two attempts to accept, when no file descriptor is left."""


MAX_HANDSHAKE_GROWTH = 4
REVOCATION_CHECK_S = 1.0  # between two checks of a peer's certificate


@dataclass(frozen=True, slots=True)
class LocalNode:
    """The parts of this member that connections use. `handshake` and `events` must not raise."""

    name: str
    handshake: HandshakeHandler
    events: NetworkEvents
    timeouts: Timeouts
    source: str | None
    """The address to dial from; see `source_address`."""
    descriptors: DescriptorReserve
    """A reserve for inbound connections, in case clients on another port use up all others."""
    is_revoked: Callable[[bytes], bool]
    """Returns whether a certificate (DER) is revoked."""
    on_call: Callable[[str], None]
    """Is called with the name of each peer whose connection is accepted."""


class Connection(asyncio.Protocol):
    """Reads frames from a socket after the TLS handshake."""

    def __init__(self, sock: socket.socket, local: LocalNode) -> None:
        self.sock = sock
        self._is_revoked = local.is_revoked
        self.closed = False
        """Set as soon as either side ends the connection."""
        self.ended = asyncio.Event()
        """Set once asyncio has released the connection."""
        self.transport: asyncio.Transport | None = None
        """None until the TLS handshake is done."""
        self._deframer = Deframer()

    @abstractmethod
    def identified(self, name: str | None) -> None:
        """Handle the end of the TLS handshake with the member that the certificate names."""

    @abstractmethod
    def on_message(self, message: Message | HandshakeMessage) -> None:
        """Handle a received message."""

    @abstractmethod
    def disconnect(self, why: str) -> None:
        """Log the peer's error and `abort`."""

    @abstractmethod
    def lost(self, error: Exception | None) -> None:
        """Handle the end of the connection."""

    def abort(self) -> None:
        """End it at once, even in the middle of a TLS handshake."""
        self.closed = True
        if self.transport is not None:
            self.transport.abort()
        else:
            # asyncio still owns the socket. It closes the socket when the handshake fails.
            with suppress(OSError):
                self.sock.shutdown(socket.SHUT_RDWR)

    def _disconnect_if_revoked(self) -> bool:
        """Disconnect if the peer's certificate is revoked, or else schedule the next check.

        Returns whether the connection is over.
        """
        if self.closed or self.transport is None:
            return True
        tls = self.transport.get_extra_info("ssl_object")
        if self._is_revoked(tls.getpeercert(binary_form=True)):
            self.disconnect("its certificate was revoked")
            return True
        asyncio.get_running_loop().call_later(REVOCATION_CHECK_S, self._disconnect_if_revoked)
        return False

    # ------------------------------------------------------------------ asyncio's calls

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)
        if self.closed:
            self.transport.abort()
        elif not self._disconnect_if_revoked():
            self.identified(peer_name(transport.get_extra_info("peercert")))

    def data_received(self, data: bytes) -> None:
        if self.closed:
            return
        self._deframer.feed(data)
        while not self.closed:
            try:
                frame = self._deframer.next_frame()
                if frame is None:
                    return
                message = decode(frame)
            except WireError as error:
                self.disconnect(str(error))
                return
            self.on_message(message)

    def eof_received(self) -> None:
        """Abort, since the peer will not read queued messages."""
        self.abort()

    def connection_lost(self, exc: Exception | None) -> None:
        self.closed = True
        self.lost(exc)
        self.ended.set()


def describe_error(error: BaseException) -> str:
    """Return in a few words why a connection failed."""
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"its certificate is refused: {error.verify_message}"
    if isinstance(error, ssl.SSLError) and error.reason:
        return f"TLS: {error.reason.lower().replace('_', ' ')}"
    if isinstance(error, TimeoutError):
        return "no answer in time"
    return getattr(error, "strerror", None) or str(error) or type(error).__name__


def clear_tracebacks(error: BaseException) -> None:
    """Free the 256 KiB of buffers that a failed TLS handshake holds.

    The error and its frames form a cycle that references asyncio's buffers. Only a rare full
    garbage collection would free it, so unauthenticated clients could consume hundreds of
    megabytes.
    """
    cause: BaseException | None = error
    while cause is not None:
        traceback.clear_frames(cause.__traceback__)
        cause = cause.__context__


BACKLOG = 128
_USUAL_LOOPBACK = "127.0.0.1"
_EVERY_ADDRESS = ("0.0.0.0", "::")  # noqa: S104 - used only if the settings ask for it
_BIND_ADDRESS_NO_PORT = 24
"""Linux's option to choose the source port only at `connect`. `socket` has it from Python 3.12."""
_SOCKET_OPTIONS = (
    (socket.IPPROTO_TCP, "TCP_NODELAY", 1),
    (socket.SOL_SOCKET, "SO_KEEPALIVE", 1),
    (socket.IPPROTO_TCP, "TCP_KEEPIDLE", 2),  # seconds of silence before the first probe
    (socket.IPPROTO_TCP, "TCP_KEEPINTVL", 1),
    (socket.IPPROTO_TCP, "TCP_KEEPCNT", 3),
    (socket.IPPROTO_TCP, "TCP_USER_TIMEOUT", 4_000),  # milliseconds that sent bytes go unanswered
)


def set_socket_options(sock: socket.socket) -> None:
    """Disable Nagle's algorithm and detect dead links within seconds, where supported."""
    for level, name, value in _SOCKET_OPTIONS:
        option = getattr(socket, name, None)
        if option is not None:
            sock.setsockopt(level, option, value)


def source_address(bind: str) -> str | None:
    """Return the member's own loopback address, or None if it does not listen on one.

    It dials other loopback addresses from there. So a packet filter can distinguish and partition
    members on one machine.
    """
    host, _ = split_address(bind)
    return host if _is_loopback(host) and host != _USUAL_LOOPBACK else None


def bind_source(sock: socket.socket, source: str, address: SocketAddress) -> None:
    """Bind a socket to `source` if `address` is a loopback address. Raises OSError.

    No other address is reachable from a loopback address.
    """
    if _is_loopback(str(address[0])):
        sock.setsockopt(socket.IPPROTO_IP, _BIND_ADDRESS_NO_PORT, 1)
        sock.bind((source, 0))


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.IPv4Address(host).is_loopback
    except ValueError:
        return False


def reject_self_connection(sock: socket.socket) -> None:
    """Raise ConnectionRefusedError if a dialed socket is connected to itself.

    The kernel may choose the dialed port as the source port while nothing listens on it. That
    connection would keep the port's member from starting.
    """
    if sock.getsockname() == sock.getpeername():
        raise ConnectionRefusedError("nobody listens there")


async def listen(bind: str) -> list[socket.socket]:
    """Return sockets that listen on every address of `host:port`. Raises EngineStartError.

    0.0.0.0 and [::] each mean every address of this machine, IPv4 and IPv6, as gRPC has it.
    """
    try:
        host, port = split_address(bind)
        hosts = _EVERY_ADDRESS if host in _EVERY_ADDRESS else (host,)
        resolved: list[ResolvedAddress] = []
        for listen_host in hosts:
            resolved += await resolve(listen_host, port)
        return _listen_on_all(dict.fromkeys(resolved))  # without duplicates
    except (OSError, ValueError) as error:
        reason = getattr(error, "strerror", None) or error
        raise EngineStartError(f"cannot listen for peers on {bind}: {reason}") from error


def _listen_on_all(resolved: Iterable[ResolvedAddress]) -> list[socket.socket]:
    """Listen on those of the addresses that this machine has. Raises OSError if it has none."""
    listeners: list[socket.socket] = []
    last_error = OSError("it has no address")
    for family, address in resolved:
        try:
            listeners.append(_open_listener(family, address))
        except OSError as error:
            if error.errno not in (errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT):
                for listener in listeners:
                    listener.close()
                raise
            last_error = error  # `localhost` may have an address that this machine lacks
    if not listeners:
        raise last_error
    return listeners


def _open_listener(family: int, address: SocketAddress) -> socket.socket:
    listener = socket.socket(family, socket.SOCK_STREAM)
    try:
        listener.setblocking(False)
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # a restart need not wait
        if family == socket.AF_INET6:
            listener.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        listener.bind(address)
        listener.listen(BACKLOG)
    except BaseException:
        listener.close()
        raise
    return listener
