"""A minimal HTTP/1.1 client for simulated phones: one connection for each request.

A thousand phones share the machine with the servers that they measure. A general client would use
more CPU than those servers do.
"""

import asyncio
import gzip
import ssl
from collections.abc import Callable, Mapping
from http import HTTPStatus
from typing import NamedTuple
from urllib.parse import urlencode, urlsplit

import httptools

from quorate_operations.demo.common import HOST


class Response(NamedTuple):
    """A complete response. `cookies` has those that it sets."""

    status: int
    cookies: Mapping[str, str]
    body: bytes


class Server:
    """A web server on this machine, at `url`. `tls` verifies its certificate."""

    def __init__(self, url: str, tls: ssl.SSLContext | None = None) -> None:
        self.url, self._tls, self._address = url, tls, urlsplit(url)

    async def request(
        self,
        path: str,
        form: Mapping[str, str] | None = None,
        *,
        cookie: str = "",
        on_data: Callable[[bytes], None] | None = None,
    ) -> Response:
        """GET a path, or POST a form to it. Raises OSError if the connection fails.

        With `on_data`, the body of a successful response goes there as it arrives.
        """
        body = urlencode(form or {})
        head = (
            f"{'GET' if form is None else 'POST'} {path} HTTP/1.1\r\n"
            f"Host: {self._address.netloc}\r\nOrigin: {self.url}\r\nCookie: {cookie}\r\n"
            "Accept: application/json\r\nAccept-Encoding: gzip\r\n"
            f"Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {len(body)}\r\n"
        )
        transport, exchange = await asyncio.get_running_loop().create_connection(
            lambda: _Exchange(on_data),
            HOST,
            self._address.port or 0,
            ssl=self._tls,
            server_hostname=self._address.hostname if self._tls else None,
        )
        try:
            transport.write(f"{head}\r\n{body}".encode())
            await exchange.ended.wait()
        finally:
            transport.abort()
        if exchange.response is None:
            raise ConnectionError(f"{self.url} closed the connection")
        return exchange.response


class _Exchange(asyncio.Protocol):
    """Reads one response. The `on_` methods are the parser's callbacks."""

    def __init__(self, on_data: Callable[[bytes], None] | None) -> None:
        self.ended = asyncio.Event()
        self.response: Response | None = None
        self._parser = httptools.HttpResponseParser(self)
        self._on_data = on_data
        self._cookies: dict[str, str] = {}
        self._body = bytearray()
        self._is_compressed = False

    def data_received(self, data: bytes) -> None:
        self._parser.feed_data(data)

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002
        self.ended.set()

    def on_header(self, name: bytes, value: bytes) -> None:
        if name.lower() == b"set-cookie":
            cookie, _, content = value.decode().partition(";")[0].partition("=")
            self._cookies[cookie] = content
        self._is_compressed |= name.lower() == b"content-encoding"

    def on_body(self, data: bytes) -> None:
        if self._on_data is not None and self._parser.get_status_code() == HTTPStatus.OK:
            self._on_data(data)
        else:
            self._body += data

    def on_message_complete(self) -> None:
        body = gzip.decompress(self._body) if self._is_compressed else bytes(self._body)
        self.response = Response(self._parser.get_status_code(), self._cookies, body)
        self.ended.set()
