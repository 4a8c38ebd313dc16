"""Name resolution, listening sockets, source addresses, and closed connections."""

import socket
from unittest.mock import Mock

import pytest

from quorate_common.resolver import SocketAddress, resolve
from quorate_replication.transport.codec import encode, framed
from quorate_replication.transport.connection import (
    Connection,
    bind_source,
    listen,
    reject_self_connection,
    set_socket_options,
    source_address,
)
from quorate_replication.transport.messages import Vote


async def test_a_name_is_resolved_to_all_its_addresses() -> None:
    assert (socket.AF_INET, ("127.0.0.1", 7000)) in await resolve("localhost", 7000)


async def test_an_ip_address_is_resolved_to_itself() -> None:
    assert await resolve("127.0.0.1", 7000) == [(socket.AF_INET, ("127.0.0.1", 7000))]


async def test_a_name_is_listened_on() -> None:
    listeners = await listen("localhost:0")
    for listener in listeners:
        with listener, socket.create_connection(listener.getsockname()[:2]):
            pass


@pytest.mark.parametrize("every", ["0.0.0.0", "[::]"])  # noqa: S104 - for a moment
async def test_a_wildcard_address_listens_on_ipv4_and_ipv6(every: str) -> None:
    kinds = [socket.AF_INET, socket.AF_INET6] if socket.has_ipv6 else [socket.AF_INET]
    listeners = await listen(f"{every}:0")
    assert sorted(listener.family for listener in listeners) == kinds
    for listener in listeners:
        listener.close()


def test_a_socket_that_reached_itself_is_refused() -> None:
    with socket.socket() as sock:
        sock.bind(("127.0.0.1", 0))
        sock.connect(sock.getsockname())
        with pytest.raises(ConnectionRefusedError):
            reject_self_connection(sock)


@pytest.mark.parametrize(
    ("bind", "source"),
    [
        ("127.0.1.1:7601", "127.0.1.1"),
        ("127.255.0.9:0", "127.255.0.9"),
        ("127.0.0.1:7601", None),  # the system chooses that one anyway
        ("localhost:7601", None),
        ("0.0.0.0:7601", None),
        ("10.0.0.1:7601", None),
        ("[::1]:7601", None),
        ("[::ffff:127.0.1.1]:7601", None),
    ],
)
def test_only_a_members_own_loopback_address_is_a_source_address(
    bind: str, source: str | None
) -> None:
    assert source_address(bind) == source


@pytest.mark.parametrize(
    ("address", "source"),
    [
        (("127.0.0.1", 7601), "127.0.1.1"),
        (("127.0.1.2", 7601), "127.0.1.1"),
        (("192.0.2.1", 7601), "0.0.0.0"),  # noqa: S104  could not be reached from a loopback address
    ],
)
def test_a_source_address_is_bound_only_for_loopback_targets(
    address: SocketAddress, source: str
) -> None:
    with socket.socket() as sock:
        bind_source(sock, "127.0.1.1", address)
        assert sock.getsockname()[0] == source


def test_binding_a_source_address_reserves_no_port() -> None:
    with socket.socket() as sock:
        bind_source(sock, "127.0.1.1", ("127.0.1.2", 7601))
        assert sock.getsockname()[1] == 0  # chosen at the connect, for that connection only


def test_a_dead_link_is_noticed_within_seconds() -> None:
    with socket.socket() as sock:
        set_socket_options(sock)
        assert sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY)
        assert sock.getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE)
        assert sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT) == 4000


class RecordingConnection(Connection):
    """A connection that only records its calls."""

    def __init__(self) -> None:
        super().__init__(Mock(), Mock(is_revoked=lambda _: False))
        self.identified = Mock()
        self.on_message = Mock()


def test_a_connection_that_was_aborted_during_its_tls_handshake_is_not_identified() -> None:
    connection = RecordingConnection()
    transport = Mock()
    connection.abort()
    connection.connection_made(transport)
    transport.abort.assert_called_once()
    connection.identified.assert_not_called()


def test_nothing_is_delivered_once_a_connection_is_closed() -> None:
    connection = RecordingConnection()
    connection.on_message.side_effect = lambda _: connection.abort()
    connection.data_received(framed(encode(Vote(1))) + framed(encode(Vote(2))))
    connection.data_received(framed(encode(Vote(3))))
    connection.on_message.assert_called_once_with(Vote(1))
