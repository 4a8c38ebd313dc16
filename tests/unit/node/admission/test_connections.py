"""A stalling client is disconnected even while connections are scanned rarely.

The socket scanner lists and closes this process's connections.

The order in which connections are evicted.
"""

import asyncio
import os
import resource
import socket
from collections.abc import Iterator
from contextlib import closing, suppress
from typing import cast

import pytest

from quorate_common.connection_limiter import ConnectionLimiter, ConnectionLimits
from quorate_node.admission import connections, limits
from quorate_node.admission.concurrency import PeerTable
from quorate_node.admission.connections import (
    Connection,
    ConnectionMonitor,
    SocketScanner,
    select_evictions,
)
from quorate_node.errors import Context
from support.nodes.cluster import TIMEOUT_S


class Silent:
    """A call whose caller sends nothing."""

    async def read(self) -> None:
        await asyncio.Event().wait()


async def test_a_client_with_stalled_calls_is_disconnected_between_scans(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(connections, "IDLE_POLL_RATIO", 10**6)
    keeper = ConnectionMonitor()
    with socket.create_server(("127.0.0.1", 0)) as listener:
        interceptor = keeper.admission(listener.getsockname()[1], ConnectionLimits(10, 10))
        tasks: list[asyncio.Task[object]] = [asyncio.create_task(keeper.run())]
        await asyncio.sleep(0)  # it has looked, and seen nobody
        with socket.create_connection(listener.getsockname()) as caller, listener.accept()[0]:
            visitor = interceptor.peers.get_or_add("ipv4:{}:{}".format(*caller.getsockname()))
            calls = [cast("Context", Silent())] * 2 * limits.MAX_PENDING_READS
            tasks += (
                asyncio.create_task(interceptor.read_message(call, visitor)) for call in calls
            )
            caller.settimeout(TIMEOUT_S)
            assert await asyncio.to_thread(caller.recv, 1) == b""
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
    keeper.close()


@pytest.fixture
def own() -> Iterator[SocketScanner]:
    sockets = SocketScanner()
    yield sockets
    sockets.close()


@pytest.mark.parametrize(
    ("family", "host", "name"),
    [
        (socket.AF_INET, "127.0.0.1", "ipv4:127.0.0.1"),
        (socket.AF_INET6, "::1", "ipv6:%5B::1%5D"),
        (socket.AF_INET6, "::ffff:127.0.0.1", "ipv4:127.0.0.1"),
    ],
)
def test_scanner_lists_a_connection_under_its_grpc_name_and_can_close_it(
    own: SocketScanner, family: socket.AddressFamily, host: str, name: str
) -> None:
    with socket.socket(family) as listener:
        try:
            listener.bind((host, 0))
        except OSError:
            pytest.skip("needs IPv6")
        listener.listen()
        port = listener.getsockname()[1]
        with socket.create_connection((host, port)) as caller:
            accepted, _ = listener.accept()
            with accepted:
                (seen,) = [each for each in own.scan() if each.port == port]
                assert seen.peer == f"{name}:{caller.getsockname()[1]}"
                own.disconnect(seen)
                assert caller.recv(1) == b""
    assert not [each for each in own.scan() if each.port == port]


@pytest.fixture
def connection() -> Iterator[tuple[socket.socket, socket.socket]]:
    """The two ends of one: the caller's and the one that was accepted."""
    with (
        socket.create_server(("127.0.0.1", 0)) as listener,
        socket.create_connection(listener.getsockname()) as caller,
    ):
        accepted, _ = listener.accept()
        with accepted:
            yield caller, accepted


def test_a_reused_descriptor_is_not_closed(
    own: SocketScanner, connection: tuple[socket.socket, socket.socket]
) -> None:
    caller, accepted = connection
    peer = "ipv4:{}:{}".format(*caller.getsockname())
    (seen,) = [each for each in own.scan() if each.peer == peer]
    one, other = socket.socketpair()
    with one, other:
        os.dup2(one.fileno(), accepted.fileno())
        own.disconnect(seen)
        one.sendall(b"x")
        assert other.recv(1) == b"x"


def test_scanner_works_when_no_descriptor_is_left(
    own: SocketScanner, connection: tuple[socket.socket, socket.socket]
) -> None:
    caller, _ = connection
    peer = "ipv4:{}:{}".format(*caller.getsockname())
    (seen,) = [each for each in own.scan() if each.peer == peer]
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    taken = [os.dup(caller.fileno())]
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(taken[0], 100) + 100, hard))
    try:
        with suppress(OSError):
            while True:
                taken.append(os.dup(taken[0]))
        assert seen in own.scan()
        own.disconnect(seen)
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
        for descriptor in taken:
            os.close(descriptor)
    assert caller.recv(1) == b""


def test_a_port_can_be_bound_again_after_allow_reuse(own: SocketScanner) -> None:
    with socket.create_server(("127.0.0.1", 0)) as former, socket.socket() as newer:
        newer.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        with pytest.raises(OSError, match="in use"):
            newer.bind(former.getsockname())
        own.allow_reuse(former.getsockname()[1])
        newer.bind(former.getsockname())
        newer.listen()


def open_connections(*peers: str) -> list[Connection]:
    return [Connection(inode, 7401, f"ipv4:{peer}") for inode, peer in enumerate(peers)]


def evicted(here, peer_of, total, per_address) -> list[Connection]:
    return select_evictions(ConnectionLimiter(ConnectionLimits(total, per_address)), here, peer_of)


def test_nothing_is_evicted_below_the_limit() -> None:
    here = open_connections("192.0.2.1:1", "192.0.2.1:2")
    assert evicted(here, PeerTable().get, 2, 2) == []


def test_connections_without_a_call_are_evicted_first_oldest_first() -> None:
    here, visitors = open_connections("192.0.2.1:1", "192.0.2.2:2", "192.0.2.3:3"), PeerTable()
    visitors.get_or_add(here[0].peer)
    assert evicted(here, visitors.get, 2, 3) == [here[1]]
    assert evicted(here, visitors.get, 1, 3) == [here[1], here[2]]


def test_busy_connections_do_not_lock_out_a_new_one() -> None:
    here, visitors = open_connections(*(f"192.0.2.{each}:1" for each in range(9))), PeerTable()
    for each in here[:-1]:
        visitors.get_or_add(each.peer).active_calls = 1
    assert evicted(here, visitors.get, 8, 8) == [here[0]], "the newest had no time for a call yet"


def test_an_ipv6_network_counts_as_one_address() -> None:
    here = [Connection(host, 7401, f"ipv6:%5B2001:db8::{host}%5D:1000") for host in range(1, 5)] + [
        Connection(5, 7401, "ipv6:%5B2001:db8:0:1::1%5D:1000")
    ]
    assert evicted(here, PeerTable().get, 100, 2) == here[:2]


def test_a_connection_with_an_active_call_is_evicted_last() -> None:
    here, visitors = open_connections("192.0.2.1:1", "192.0.2.2:2"), PeerTable()
    for each in here:
        visitors.get_or_add(each.peer).last_served_s = each.inode
    visitors.get_or_add(here[0].peer).active_calls = 1
    assert evicted(here, visitors.get, 1, 2) == [here[1]]


def test_an_address_over_its_limit_evicts_only_its_own_connections() -> None:
    here = open_connections("192.0.2.9:1", *(f"192.0.2.1:{port}" for port in range(2, 6)))
    assert evicted(here, PeerTable().get, 100, 2) == here[1:3]


def test_allow_reuse_leaves_listeners_at_other_ports_alone() -> None:
    with (
        socket.create_server(("127.0.0.1", 0)) as replaced,
        socket.create_server(("127.0.0.1", 0)) as other,
        closing(SocketScanner()) as scanner,
    ):
        scanner.allow_reuse(replaced.getsockname()[1])
        assert replaced.getsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT)
        assert not other.getsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT)


def test_unix_sockets_are_neither_connections_nor_listeners(own: SocketScanner) -> None:
    left, right = socket.socketpair()
    with left, right:
        assert os.fstat(left.fileno()).st_ino not in {connection.inode for connection in own.scan()}
        own.allow_reuse(1)  # such a socket has no port to compare
