"""The HTTP client's limits, against scripted servers on the loopback interface."""

import socket
import ssl
from collections.abc import Callable, Generator
from contextlib import closing, contextmanager, suppress
from functools import partial
from threading import Thread, Timer

import pytest

from quorate_office.network import http_client
from quorate_office.network.tls import unverified_context
from support.pages.https import write_certificate

AMPLE_S = 60
SHORT_S = 0.05
NEVER_S = 86400
"""As a socket's timeout, it leaves only the deadline to end a request."""


@contextmanager
def server(handle: Callable[[socket.socket], object]) -> Generator[str]:
    """Serve one connection, and yield the server's address."""

    def serve() -> None:
        with suppress(OSError), listener.accept()[0] as peer:
            handle(peer)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        Thread(target=serve, daemon=True).start()
        yield f"127.0.0.1:{listener.getsockname()[1]}"


def replying(*responses: bytes) -> Callable[[socket.socket], None]:
    """Answer each request with the next response, and then stay silent until the client leaves."""

    def handle(peer: socket.socket) -> None:
        for response in responses:
            peer.recv(4096)
            peer.sendall(response)
        while peer.recv(4096):
            pass

    return handle


def ok(body: bytes) -> bytes:
    return b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)


def get(address: str, *, max_bytes: int = 100, deadline_s: float = AMPLE_S) -> http_client.Response:
    with http_client.connect(
        f"http://{address}", deadline_s=deadline_s, timeout_s=NEVER_S, tls=unverified_context
    ) as connection:
        return connection.request(f"http://{address}", max_bytes=max_bytes)


@pytest.mark.parametrize(
    ("max_bytes", "body", "is_too_long"),
    [(6, b"hello", False), (5, b"hello", False), (4, b"hell", True)],
)
def test_body_is_cut_off_at_the_size_limit(max_bytes, body, is_too_long):
    with server(replying(ok(b"hello"))) as address:
        response = get(address, max_bytes=max_bytes)
    assert (response.status, response.body, response.is_too_long) == (200, body, is_too_long)


def test_limit_of_zero_does_not_wait_for_the_body():
    with server(replying(b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n")) as address:
        assert get(address, max_bytes=0).body == b""


def test_redirect_is_returned_and_not_followed():
    redirect = b"HTTP/1.1 302 Found\r\nLocation: /elsewhere\r\nContent-Length: 0\r\n\r\n"
    with server(replying(redirect)) as address:
        response = get(address)
    assert (response.status, response.headers["Location"]) == (302, "/elsewhere")


@pytest.mark.parametrize(
    "beginning",
    [
        b"HTTP/1.1 200 OK\r\nX-Unfinished: ",
        b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhe",
        b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nhe",
    ],
    ids=["headers", "body", "body that ends with the connection"],
)
def test_unfinished_response_ends_at_the_deadline(beginning):
    with server(replying(beginning)) as address, pytest.raises(TimeoutError, match="longer than"):
        get(address, deadline_s=SHORT_S)


def test_request_after_the_deadline_is_not_sent():
    with server(replying(ok(b"1"), ok(b"2"))) as address:
        connection = http_client.Connection(f"http://{address}", AMPLE_S, unverified_context)
        connection.request(f"http://{address}", max_bytes=1)
        connection.abort()
        with pytest.raises(TimeoutError):
            connection.request(f"http://{address}", max_bytes=1)
        connection.close()


def test_requests_share_one_connection():
    with (
        server(replying(ok(b"1"), ok(b"2"))) as address,
        http_client.connect(
            f"http://{address}", deadline_s=AMPLE_S, tls=unverified_context
        ) as site,
    ):
        bodies = [site.request(f"http://{address}", max_bytes=1).body for _ in range(2)]
    assert bodies == [b"1", b"2"]


def test_server_of_another_protocol_raises_protocol_error_that_does_not_quote_it():
    with (
        server(replying(b"220 mail ready\r\n\r\n")) as address,
        pytest.raises(http_client.ProtocolError, match=r"^no valid HTTP response$"),
    ):
        get(address)


def test_closed_port_raises_the_error_of_the_socket():
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        with pytest.raises(ConnectionRefusedError):
            get(f"127.0.0.1:{unused.getsockname()[1]}")


def test_request_has_only_the_callers_headers_and_is_not_logged(caplog):
    caplog.set_level("DEBUG")
    requests = []

    def handle(peer: socket.socket) -> None:
        for _ in range(2):
            requests.append(peer.recv(4096).decode())
            peer.sendall(b"HTTP/1.1 204 No Content\r\nSet-Cookie: a=b\r\n\r\n")

    with server(handle) as address:
        url = f"http://{address}/secret?c=d#e"
        with http_client.connect(url, deadline_s=AMPLE_S, tls=unverified_context) as site:
            for _ in range(2):
                site.request(url, max_bytes=1, headers={"Accept-Encoding": "br"})
    expected = f"GET /secret?c=d HTTP/1.1\r\nHost: {address}\r\nAccept-Encoding: br\r\n\r\n"
    assert requests == [expected, expected]
    assert "secret" not in caplog.text


def test_callers_tls_context_decides_whether_a_certificate_is_trusted(tmp_path):
    write_certificate(tmp_path, ["vote.example.org"])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "web.pem", tmp_path / "web.key")

    def serve(peer: socket.socket) -> None:
        with context.wrap_socket(peer, server_side=True) as encrypted:
            replying(ok(b"hello"), b"HTTP/1.1 200 OK\r\nX-Unfinished: ")(encrypted)

    with server(serve) as address:
        url = f"https://{address}"
        with http_client.connect(url, deadline_s=AMPLE_S, tls=unverified_context) as site:
            assert site.request(url, max_bytes=5).body == b"hello"

    with server(serve) as address:
        url = f"https://{address}"
        trusting_nobody = partial(ssl.SSLContext, ssl.PROTOCOL_TLS_CLIENT)
        with (
            http_client.connect(url, deadline_s=AMPLE_S, tls=trusting_nobody) as site,
            pytest.raises(ssl.SSLCertVerificationError),
        ):
            site.request(url, max_bytes=5)

    with server(serve) as address:
        url = f"https://{address}"
        connection = http_client.Connection(url, NEVER_S, unverified_context)
        connection.request(url, max_bytes=5)
        Timer(SHORT_S, connection.abort).start()
        with closing(connection), pytest.raises((OSError, http_client.ProtocolError)):
            connection.request(url, max_bytes=5)
