"""A pool of gRPC channels, one per endpoint.

`ChannelPool.ready` lends a channel only once it is connected. So NotConnected means that nothing
was sent, and the attempt failed definitely. `diagnosis.py` finds the cause.

The operating system resolves a host name, again for each new channel. gRPC gets only the addresses.
"""

import asyncio
import time
from collections.abc import AsyncGenerator, Callable, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass

import grpc
from grpc import aio

from quorate_client.errors import closed_error
from quorate_client.transport.batching import Batcher
from quorate_client.transport.diagnosis import PROBE_TIMEOUT_S, Diagnosis, diagnose, diagnose_lookup
from quorate_client.transport.tls import Tls
from quorate_common.address import grpc_target, split_address
from quorate_common.resolver import PeerName, ResolvedAddress, resolve

FIRST_CONNECT_TIMEOUT_S = 1.0  # doubles after each timeout, for slow networks, until it connects
MAX_CONNECT_TIMEOUT_S = 8.0
FIRST_POLL_S = 0.001  # the pause between two checks of a channel that is connecting
MAX_POLL_S = 0.02
POLL_GROWTH = 1.25
KNOWN_NAME_TIMEOUT_S = 0.2  # if a lookup takes longer, the name's last addresses are used

NO_PROXY_OPTIONS: tuple[tuple[str, int | str], ...] = (
    # A ballot goes to the node that the profile names, never through a proxy of the environment.
    ("grpc.enable_http_proxy", 0),  # http_proxy and similar variables
    ("grpc.address_http_proxy_enabled_addresses", ""),  # GRPC_ADDRESS_HTTP_PROXY
)
OPTIONS: tuple[tuple[str, int], ...] = (
    # A node that restarts is back within a second; gRPC's own backoff goes up to two minutes.
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1000),
    # Despite its name, this is the handshake timeout.
    ("grpc.min_reconnect_backoff_ms", int(MAX_CONNECT_TIMEOUT_S * 1000)),
    # Channels to one address share connections and their backoff unless told not to: then a
    # replaced channel would wait out the backoff of the one that it replaces.
    ("grpc.use_local_subchannel_pool", 1),
    # retry_policy.py retries, because it knows which attempts failed definitely.
    ("grpc.enable_retries", 0),
    # A connection that died unnoticed (a router forgot it, a node was cut off) is dropped before
    # a call needs it. Nodes allow a ping every five seconds, even without calls.
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 3_000),
    ("grpc.http2.ping_timeout_ms", 3_000),  # gRPC waits this long for a ping; a minute by default
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.max_pings_without_data", 0),  # no limit of our own
    # Bandwidth probes are pings too. On a slow link their answers wait behind a download, and the
    # ping timeout would end it. A fixed window takes their place: 5 MB/s at 50 ms round trip.
    ("grpc.http2.bdp_probe", 0),
    ("grpc.http2.lookahead_bytes", 256 << 10),
)


class NotConnected(Exception):  # noqa: N818 - an outcome of an attempt, handled in call.py
    """The endpoint was not reached; nothing was sent."""

    def __init__(self, diagnosis: Diagnosis) -> None:
        super().__init__(diagnosis.reason)
        self.diagnosis = diagnosis


class _ConnectFailed(Exception):  # noqa: N818 - an outcome of an attempt, handled here
    """gRPC failed to connect, for a reason not yet diagnosed."""


@dataclass(slots=True)
class Lease:
    """A connected channel, lent for one attempt."""

    channel: aio.Channel
    batcher: Batcher
    users: int = 0  # the attempts that hold it
    retired: bool = False  # it is lent no more, and closes after its last user
    answered_at: float = 0.0  # when a call was last answered on it, by the monotonic clock
    addresses: Sequence[ResolvedAddress] = ()  # that it dials, if the endpoint has a host name

    async def close(self) -> None:
        """Close the channel; calls in flight fail."""
        await self.batcher.close()
        await self.channel.close()


class ChannelPool:
    """The channels that share one TLS configuration, or None for plaintext.

    `typed` means that a user typed the endpoints, so that an unknown host name is their mistake.
    `node_at` returns the name of the node that should be at an endpoint, if that is known.
    """

    def __init__(
        self, tls: Tls | None, *, typed: bool, node_at: Callable[[str], str | None] = lambda _: None
    ) -> None:
        self._node_at = node_at
        self._tls = tls
        self._typed = typed
        # Each of these is by endpoint.
        self._leases: dict[str, Lease] = {}
        self._connect_timeouts_s: dict[str, float] = {}
        self._names: dict[str, PeerName] = {}
        self._closed = False

    @asynccontextmanager
    async def ready(
        self, endpoint: str, timeout_s: float = MAX_CONNECT_TIMEOUT_S
    ) -> AsyncGenerator[Lease]:
        """Lend the connected channel to `endpoint`.

        Raises NotConnected if it does not connect in time, and UsageError if the pool is closed.
        """
        connect_timeout_s = self._connect_timeouts_s.get(endpoint, FIRST_CONNECT_TIMEOUT_S)
        if endpoint not in self._leases and not self._closed:
            await self._look_up(endpoint, min(connect_timeout_s, timeout_s))
        if self._closed:  # perhaps during the lookup
            raise closed_error()

        lease = self._leases.get(endpoint)
        if lease is None:
            channel = self._open(endpoint)
            lease = Lease(channel, Batcher(channel), addresses=self._names[endpoint].addresses)
            self._leases[endpoint] = lease

        lease.users += 1
        try:
            if lease.channel.get_state() is not grpc.ChannelConnectivity.READY:
                await self._connect(endpoint, lease, connect_timeout_s, timeout_s)
            self._connect_timeouts_s.pop(endpoint, None)
            yield lease
        finally:
            lease.users -= 1
            if lease.retired and lease.users == 0:
                await lease.close()

    async def _connect(
        self, endpoint: str, lease: Lease, connect_timeout_s: float, attempt_timeout_s: float
    ) -> None:
        """Wait until a channel is connected. Otherwise retire it, and raise NotConnected."""
        try:
            await _wait_connected(lease.channel, min(connect_timeout_s, attempt_timeout_s))
        except TimeoutError as error:
            self.retire(endpoint, lease)
            self._connect_timeouts_s[endpoint] = min(2 * connect_timeout_s, MAX_CONNECT_TIMEOUT_S)
            raise NotConnected(Diagnosis("no connection in time")) from error
        except _ConnectFailed as error:
            self.retire(endpoint, lease)
            raise NotConnected(await self._diagnose(endpoint, lease)) from error

    async def _diagnose(self, endpoint: str, lease: Lease) -> Diagnosis:
        """Return why a channel could not connect."""
        diagnosis = await diagnose(
            endpoint,
            None if self._tls is None else self._tls.trust,
            typed=self._typed,
            addresses=lease.addresses,
            node=self._node_at(endpoint),
        )
        name = self._names[endpoint]
        if not diagnosis.misconfigured or not name.needs_lookup:
            return diagnosis

        # Any container may take a dead node's address. So the server there says something about
        # the node only if the name still leads to it.
        await name.refresh(PROBE_TIMEOUT_S, is_urgent=False)
        if name.error is not None:
            host, _ = split_address(endpoint)
            return diagnose_lookup(host, name.error, typed=False)  # it had an address before
        if set(name.addresses).isdisjoint(lease.addresses):
            return Diagnosis("its address has changed")
        return diagnosis

    def retire(self, endpoint: str, lease: Lease) -> None:
        """Drop a channel that may be dead, so that the next attempt reconnects.

        Closing a channel cancels its calls, so it stays open until its last user returns it.
        """
        lease.retired = True
        if self._leases.get(endpoint) is lease:
            del self._leases[endpoint]

    def retire_if_silent(self, endpoint: str, lease: Lease, *, since: float) -> None:
        """Retire a channel after a timeout, unless another call got a response on it meanwhile."""
        if lease.answered_at < since:  # the node is frozen or cut off
            self.retire(endpoint, lease)

    async def close(self) -> None:
        """Close every channel; calls in flight are cancelled."""
        self._closed = True
        leases = list(self._leases.values())
        self._leases = {}
        for lease in leases:
            await lease.close()
        for name in self._names.values():
            await name.close()

    async def _look_up(self, endpoint: str, timeout_s: float) -> None:
        """Find the endpoint's current addresses. Raises NotConnected if it has none."""
        name = self._names.setdefault(endpoint, PeerName(endpoint, resolve))
        if not name.needs_lookup:
            return
        if name.addresses:
            timeout_s = KNOWN_NAME_TIMEOUT_S
        await name.refresh(timeout_s, is_urgent=False)
        if not name.addresses:
            host, _ = split_address(endpoint)
            raise NotConnected(diagnose_lookup(host, name.error, typed=self._typed))

    def _open(self, endpoint: str) -> aio.Channel:
        addresses = [address for _, address in self._names[endpoint].addresses]
        # An endpoint that is an IP address was not looked up.
        target = grpc_target(addresses) if addresses else endpoint
        # The node's certificate must name the endpoint's host, whatever address is dialled.
        options = (*OPTIONS, *NO_PROXY_OPTIONS, ("grpc.default_authority", endpoint))
        if self._tls is None:
            return aio.insecure_channel(target, options=options)
        return aio.secure_channel(target, self._tls.credentials, options=options)


async def _wait_connected(channel: aio.Channel, timeout_s: float) -> None:
    """Wait until `channel` is connected. Raises _ConnectFailed at a failure, and TimeoutError.

    This polls, because gRPC's `wait_for_state_change` cannot be cancelled, and prints a traceback
    if the state changes after its event loop is closed.
    """
    deadline = time.monotonic() + timeout_s
    state = channel.get_state(try_to_connect=True)
    pause_s = FIRST_POLL_S
    while state is not grpc.ChannelConnectivity.READY:
        if state in (
            grpc.ChannelConnectivity.TRANSIENT_FAILURE,
            grpc.ChannelConnectivity.SHUTDOWN,
        ):
            raise _ConnectFailed
        # The state counts first: gRPC goes on connecting while the event loop does not run.
        if time.monotonic() >= deadline:
            raise TimeoutError
        await asyncio.sleep(pause_s)
        pause_s = min(POLL_GROWTH * pause_s, MAX_POLL_S)
        state = channel.get_state(try_to_connect=True)
