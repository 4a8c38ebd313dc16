"""The monitoring HTTP server and its limits."""

import asyncio
import socket
from collections.abc import AsyncIterator
from unittest.mock import Mock

import pytest
from prometheus_client import CollectorRegistry

from quorate_node.monitoring import http
from quorate_node.monitoring.http import HttpServer, MonitoringEndpoints, Response, text_response
from support.nodes.cluster import eventually, free_ports


async def page(path: str) -> Response:
    if path == "/x":
        raise ValueError("secret")
    return text_response(f"at {path}")


@pytest.fixture
async def port(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[int]:
    monkeypatch.setattr(http, "CONNECTION_TIMEOUT_S", 60.0)
    monkeypatch.setattr(http, "RETRY_S", 0.01)
    free = free_ports(1)
    task = asyncio.create_task(HttpServer(f"127.0.0.1:{free}", page).run())
    yield free
    task.cancel()
    await asyncio.wait([task])


async def dial(port: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    while True:
        try:
            return await asyncio.open_connection("127.0.0.1", port)
        except ConnectionRefusedError:
            await asyncio.sleep(0.01)


async def ask(port: int, request: bytes) -> tuple[str, str]:
    """Return the first and the last line of the answer."""
    reader, writer = await dial(port)
    writer.write(request)
    head, _, body = (await reader.read()).decode().partition("\r\n\r\n")
    writer.close()
    return head.splitlines()[0], body.strip()


@pytest.mark.parametrize(
    ("request_bytes", "status", "body"),
    [
        (b"GET /a?b=c HTTP/1.1\r\nHost: x\r\n\r\n", "200 OK", "at /a"),
        (b"HEAD /a HTTP/1.1\r\n\r\n", "200 OK", ""),  # as many monitors ask
        (
            b"PUT /a HTTP/1.1\r\n\r\n",
            "405 Method Not Allowed",
            "only GET and HEAD are answered",
        ),
        (b"\x16\x03\x01 hello\r\n\r\n", "400 Bad Request", "not an HTTP/1.1 request"),
        (b"\r\n\r\n", "400 Bad Request", "not an HTTP/1.1 request"),
        (b"GET /x HTTP/1.0\r\n\r\n", "500 Internal Server Error", "internal error: see the log"),
    ],
)
async def test_get_and_head_are_answered_and_other_requests_refused_in_one_line(
    port: int, request_bytes: bytes, status: str, body: str
) -> None:
    assert await ask(port, request_bytes) == (f"HTTP/1.1 {status}", body)


async def test_overlong_request_headers_are_refused(port: int) -> None:
    reader, writer = await dial(port)
    writer.write(b"GET / HTTP/1.1\r\nx: " + b"x" * 3 * http.MAX_HEAD_BYTES)
    assert (await reader.readline()).startswith(b"HTTP/1.1 431 ")
    writer.close()


async def test_a_silent_client_is_disconnected(port: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(http, "CONNECTION_TIMEOUT_S", 0.05)
    reader, writer = await dial(port)
    writer.write(b"GET / HTTP/1.1\r\n")
    assert await reader.read() == b""
    writer.close()


async def test_the_oldest_connection_is_evicted_at_the_limit(port: int) -> None:
    silent = [await dial(port) for _ in range(http.MAX_CONNECTIONS)]
    assert await ask(port, b"GET /a HTTP/1.1\r\n\r\n") == ("HTTP/1.1 200 OK", "at /a")
    assert await silent[0][0].read() == b""
    assert not silent[-1][0].at_eof()
    for _, writer in silent:
        writer.close()


async def test_a_port_in_use_is_tried_again_until_it_is_free(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(http, "RETRY_S", 0.01)
    with socket.create_server(("127.0.0.1", 0)) as other:
        port = other.getsockname()[1]
        task = asyncio.create_task(HttpServer(f"127.0.0.1:{port}", page).run())
        await asyncio.to_thread(eventually, lambda: caplog.records or None, "a warning")
    assert await ask(port, b"GET /a HTTP/1.1\r\n\r\n") == ("HTTP/1.1 200 OK", "at /a")
    assert len([each for each in caplog.records if each.levelname == "WARNING"]) == 1
    task.cancel()
    await asyncio.wait([task])


@pytest.mark.skipif(not socket.has_dualstack_ipv6(), reason="needs IPv6")
async def test_the_ipv6_wildcard_serves_ipv4_too():
    free = free_ports(1)
    task = asyncio.create_task(HttpServer(f"[::]:{free}", page).run())
    async with asyncio.timeout(10):
        assert await ask(free, b"GET /a HTTP/1.1\r\n\r\n") == ("HTTP/1.1 200 OK", "at /a")
    _, writer = await asyncio.open_connection("::1", free)
    writer.close()
    task.cancel()
    await asyncio.wait([task])


@pytest.mark.parametrize(
    ("path", "is_healthy", "status", "body"),
    [
        ("/livez", True, 200, b"alive\n"),
        ("/livez", False, 503, b"not alive: it is starting\n"),
        ("/readyz", True, 200, b"ready\n"),
        ("/readyz", False, 503, b"not ready: it knows no leader\n"),
        ("/", True, 404, b"not found: try /metrics, /livez or /readyz\n"),
    ],
)
async def test_the_health_endpoints_fail_with_the_reason(path, is_healthy, status, body) -> None:
    reason = "" if is_healthy else "it knows no leader"
    endpoints = MonitoringEndpoints(CollectorRegistry(), lambda: is_healthy, lambda: reason)
    response = await endpoints.page(path)
    assert (response.status, response.body) == (status, body)


async def test_scrapes_share_a_rendering_until_it_is_old(monkeypatch) -> None:
    monkeypatch.setattr(http, "generate_latest", Mock(side_effect=[b"first", b"second"]))
    endpoints = MonitoringEndpoints(CollectorRegistry(), Mock(), Mock())
    bodies = []
    for now in (100.0, 100.1, 101.0):
        monkeypatch.setattr(http, "monotonic", Mock(return_value=now))
        bodies.append((await endpoints.page("/metrics")).body)
    assert bodies == [b"first", b"first", b"second"]
