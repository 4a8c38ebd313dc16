"""Connection limits for the gRPC listeners, in total and per client address.

At its limit gRPC core can only refuse the next connection, which may be a voter's. So the node
polls its own sockets and evicts connections before that, in this order:

Rule 1: a quarter of the limit is reserved for the newest connections that have made no call yet. So
clients that hold all other connections cannot lock out a new one, however slow its network.
Rule 2: other connections that have made no call are evicted first, oldest first.
Rule 3: then come the longest idle, and last those with a call in progress. A client that loses an
idle connection reconnects on its next call.

gRPC does not expose its connections, so they are found and closed through their file descriptors.
`ConnectionMonitor` runs the polls. It asks `SocketScanner` for the sockets, and `select_evictions`
for those to close.
"""

import errno
import logging
import os
import resource
import socket
import stat
from collections import defaultdict
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from itertools import count
from typing import NamedTuple

from quorate_common.connection_limiter import ConnectionLimiter, ConnectionLimits
from quorate_node.admission import limits
from quorate_node.admission.concurrency import AdmissionControl, Peer, address_key, grpc_peer_name
from quorate_node.timers import next_tick

MAX_DESCRIPTORS = 1 << 16  # probed one by one if /proc cannot be listed

_DESCRIPTORS = "/proc/self/fd"


@dataclass(frozen=True, slots=True)
class Connection:
    """An accepted connection: its socket's inode, the local port, and gRPC's name for the peer."""

    inode: int
    port: int
    peer: str
    address: str = field(init=False)
    """The key for per-address limits; see `address_key`."""

    def __post_init__(self) -> None:
        """Compute the address once, since every poll reads it."""
        object.__setattr__(self, "address", address_key(self.peer))


def _open_descriptors() -> Iterable[int]:
    """Return all open file descriptors, and possibly some closed ones."""
    try:
        return [int(name) for name in os.listdir(_DESCRIPTORS)]  # noqa: PTH208 - faster than pathlib
    except OSError:  # listing needs a descriptor, and none is left
        soft_limit, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
        return range(min(soft_limit, MAX_DESCRIPTORS))


class SocketScanner:
    """Lists and closes connections. It reserves two descriptors, so it works when none are left."""

    def __init__(self) -> None:
        self._null = os.open(os.devnull, os.O_RDONLY | os.O_CLOEXEC)
        self._scratch = os.dup(self._null)
        """The descriptor that `_borrow` uses. In between it points to the null device."""
        self._sockets: dict[int, Connection | None] = {}
        """By inode, in the order of discovery. None is a socket that is no TCP connection."""
        self._descriptors: dict[int, int] = {}
        """The descriptor of each socket at the last scan, by inode."""

    def scan(self) -> list[Connection]:
        """Return the open connections, oldest first."""
        descriptors: dict[int, int] = {}
        for descriptor in _open_descriptors():
            with suppress(OSError):  # closed in the meantime
                status = os.fstat(descriptor)
                if stat.S_ISSOCK(status.st_mode):
                    descriptors[status.st_ino] = descriptor

        sockets = {
            inode: connection for inode, connection in self._sockets.items() if inode in descriptors
        }
        for inode, descriptor in descriptors.items():
            if inode not in sockets:
                sockets[inode] = self._identify(inode, descriptor)

        self._sockets = sockets
        self._descriptors = descriptors
        return [connection for connection in sockets.values() if connection is not None]

    def disconnect(self, connection: Connection) -> None:
        """Shut down a connection. To gRPC it looks as if the client had closed it."""
        descriptor = self._descriptors.get(connection.inode)
        if descriptor is not None:
            with suppress(OSError), self._borrow(connection.inode, descriptor) as sock:
                sock.shutdown(socket.SHUT_RDWR)

    def allow_reuse(self, port: int) -> None:
        """Set SO_REUSEPORT on this process's listening sockets at a port."""
        self.scan()
        for inode, descriptor in self._descriptors.items():
            with suppress(OSError), self._borrow(inode, descriptor) as sock:
                if _listens_at(sock, port):
                    sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)

    def close(self) -> None:
        """Release the two reserved descriptors."""
        os.close(self._scratch)
        os.close(self._null)

    def _identify(self, inode: int, descriptor: int) -> Connection | None:
        """Describe a socket, or return None if it is not an open TCP connection."""
        with suppress(OSError), self._borrow(inode, descriptor) as sock:
            if sock.family in (socket.AF_INET, socket.AF_INET6):
                remote_host, remote_port, *_ = sock.getpeername()
                local_port = sock.getsockname()[1]
                return Connection(inode, local_port, grpc_peer_name(remote_host, remote_port))
        return None

    @contextmanager
    def _borrow(self, inode: int, descriptor: int) -> Generator[socket.socket]:
        """Duplicate a socket's descriptor. Raises OSError if it no longer refers to that socket.

        gRPC may close its descriptor at any time, and a file may then reuse the number.
        """
        os.dup2(descriptor, self._scratch, inheritable=False)
        try:
            if os.fstat(self._scratch).st_ino != inode:
                raise OSError(errno.EBADF, "closed meanwhile")
            sock = socket.socket(fileno=self._scratch)
            try:
                yield sock
            finally:
                sock.detach()  # or the socket object would close the scratch descriptor
        finally:
            os.dup2(self._null, self._scratch, inheritable=False)


def _listens_at(sock: socket.socket, port: int) -> bool:
    """Return whether a socket accepts TCP connections at a port."""
    if sock.family not in (socket.AF_INET, socket.AF_INET6):
        return False
    if sock.getsockname()[1] != port:
        return False
    return bool(sock.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN))


NEW_CONNECTION_DIVISOR = 4  # a quarter of the limit is reserved for new connections (rule 1)


def select_evictions(
    limiter: ConnectionLimiter[int],
    connections: Sequence[Connection],
    find_peer: Callable[[str], Peer | None],
) -> list[Connection]:
    """Return the connections to close.

    Args:
        limiter: the listener's limiter, which knows a connection by its inode.
        connections: all connections of the listener, oldest first.
        find_peer: returns what is known of a peer, or None if it has made no call.
    """
    limiter.sync({connection.inode: connection.address for connection in connections})
    if not limiter.is_over_limit:
        return []
    reserved = limiter.limits.total // NEW_CONNECTION_DIVISOR
    order = _eviction_order(connections, find_peer, reserved)
    by_inode = {connection.inode: connection for connection in order}
    return [by_inode[inode] for inode in limiter.trim(by_inode)]


class _UsedConnection(NamedTuple):
    """A connection that has made a call."""

    connection: Connection
    is_active: bool
    last_served_s: float


def _eviction_order(
    connections: Sequence[Connection],
    find_peer: Callable[[str], Peer | None],
    reserved: int,
) -> list[Connection]:
    """Return the connections in the order of eviction."""
    unused: list[Connection] = []
    used: list[_UsedConnection] = []
    for connection in connections:
        peer = find_peer(connection.peer)
        if peer is None:
            unused.append(connection)
        else:
            used.append(_UsedConnection(connection, peer.active_calls > 0, peer.last_served_s))
    # The sort is stable, so among equals the oldest comes first.
    used.sort(key=lambda entry: (entry.is_active, entry.last_served_s))

    first_reserved = max(len(unused) - reserved, 0)
    order = unused[:first_reserved]  # rule 2
    order += [entry.connection for entry in used]  # rule 3
    order += unused[first_reserved:]  # rule 1
    return order


FEW_CONNECTIONS = 50
IDLE_POLL_RATIO = 5
"""With few connections only every fifth poll scans the sockets, at a system call each."""

log = logging.getLogger(__name__)


def hard_limit(connection_limits: ConnectionLimits) -> int:
    """Return the number at which gRPC itself refuses. It allows for arrivals between two polls."""
    return connection_limits.total + connection_limits.total // 2


def fit_limits(connections: int, per_address: int) -> ConnectionLimits:
    """Return these limits, lowered to a quarter of the process's file descriptors."""
    configured = ConnectionLimits(connections, per_address)
    descriptors, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
    if descriptors == resource.RLIM_INFINITY:
        return configured
    return configured.capped(descriptors // 4)


class ConnectionMonitor:
    """Polls the connections of all gRPC listeners and enforces their limits."""

    def __init__(self) -> None:
        self._sockets = SocketScanner()
        self._listeners: dict[int, tuple[AdmissionControl, ConnectionLimiter[int]]] = {}
        """The admission control and the connection limiter of each listener, by port."""
        self._connections: dict[str, Connection] = {}
        """The connections of all listeners at the last scan, by peer name."""
        self._names: dict[int, str] = {}
        """The listeners' names in metrics, by port."""
        self._counts: dict[str, tuple[int, int]] = {}

    @property
    def connections(self) -> Mapping[str, tuple[int, int]]:
        """The number of open and of evicted connections, by listener."""
        return self._counts

    def admission(
        self, port: int, connection_limits: ConnectionLimits, name: str = ""
    ) -> AdmissionControl:
        """Register the listener at a port, and return its admission control."""
        self._names[port] = name
        self._counts[name] = (0, 0)
        admission = AdmissionControl(self._disconnect)
        self._listeners[port] = (admission, ConnectionLimiter(connection_limits))
        return admission

    def allow_reuse(self, port: int) -> None:
        """Let a second listener of this process bind to a port, in order to replace the first."""
        self._sockets.allow_reuse(port)

    async def run(self) -> None:
        """Poll until cancelled."""
        for poll_number in count():
            try:
                if self._is_busy or poll_number % IDLE_POLL_RATIO == 0:
                    self.poll()
                else:
                    self._expire()
            except Exception:
                log.exception("could not poll the connections")
            await next_tick(limits.POLL_S)

    def poll(self) -> None:
        """Evict the connections that exceed a limit."""
        by_port: defaultdict[int, list[Connection]] = defaultdict(list)
        for connection in self._sockets.scan():
            by_port[connection.port].append(connection)
        self._connections = {
            connection.peer: connection for port in self._listeners for connection in by_port[port]
        }

        for port, (admission, limiter) in self._listeners.items():
            connections = by_port[port]
            evicted = select_evictions(limiter, connections, admission.peers.get)
            for connection in evicted:
                self._sockets.disconnect(connection)
            if evicted:
                log.warning(
                    "port %d: connection limit reached, closed %d connections", port, len(evicted)
                )

            name = self._names[port]
            _, evicted_before = self._counts[name]
            self._counts[name] = (len(connections) - len(evicted), evicted_before + len(evicted))
            admission.peers.retain({connection.peer for connection in connections})
        self._expire()

    @property
    def _is_busy(self) -> bool:
        """Whether a connection may soon be closed, which requires a recent scan."""
        has_waiting_calls = any(admission.is_waiting for admission, _ in self._listeners.values())
        return has_waiting_calls or len(self._connections) > FEW_CONNECTIONS

    def _expire(self) -> None:
        for admission, _ in self._listeners.values():
            admission.expire()

    def close(self) -> None:
        """Release the scanner's file descriptors."""
        self._sockets.close()

    def _disconnect(self, peer: str) -> None:
        connection = self._connections.pop(peer, None)
        if connection is not None:
            self._sockets.disconnect(connection)
