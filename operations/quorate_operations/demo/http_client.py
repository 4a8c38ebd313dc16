"""A minimal HTTP/1.1 client for simulated phones. It keeps connections open, as a browser does.

A thousand phones share the machine with the servers that they measure. A general client would use
more CPU than those servers do.
"""

import asyncio
import gzip
import ssl
from collections.abc import Callable, Mapping
from http import HTTPStatus
from pathlib import Path
from typing import NamedTuple, TypeVar, cast
from urllib.parse import urlencode, urlsplit

import httptools

from quorate_operations.demo.common import HOST

OnData = Callable[[bytes], None]
_P = TypeVar("_P", bound=asyncio.Protocol)


class Response(NamedTuple):
    """A complete response. `cookies` has those that it sets."""

    status: int
    cookies: Mapping[str, str]
    body: bytes


def browser_context(certificate: Path) -> ssl.SSLContext:
    """Return a TLS context that trusts a certificate, with a key exchange as cheap as browsers'."""
    context = ssl.create_default_context(cafile=certificate)
    # Python 3.11 cannot choose X25519, and a system's first choice may be the slow P-384.
    context.set_ecdh_curve("prime256v1")
    return context


class Exchange:
    """Collects one response. `ended` gets it, or None if the connection breaks first."""

    def __init__(self, on_data: OnData | None) -> None:
        self.ended: asyncio.Future[Response | None] = asyncio.get_running_loop().create_future()
        self.status = 0
        self._on_data = on_data
        self._cookies: dict[str, str] = {}
        self._body = bytearray()
        self._is_compressed = False

    def add_header(self, name: bytes, value: bytes) -> None:
        """Take a header, whose name is in lower case."""
        if name == b"set-cookie":
            cookie, _, content = value.decode().partition(";")[0].partition("=")
            self._cookies[cookie] = content
        elif name == b"content-encoding":
            self._is_compressed = True

    def add_body(self, data: bytes) -> None:
        """Take a part of the body."""
        if self._on_data is not None and self.status == HTTPStatus.OK:
            self._on_data(data)
        else:
            self._body += data

    def end(self, *, is_complete: bool) -> None:
        """Wake the caller, if it still waits."""
        if self.ended.done():
            return
        if is_complete:
            body = gzip.decompress(self._body) if self._is_compressed else bytes(self._body)
            self.ended.set_result(Response(self.status, self._cookies, body))
        else:
            self.ended.set_result(None)


class Server:
    """One browser's connections to the web server at `url`, on this machine.

    `tls` verifies the certificate. `opened` counts the connections that were made.
    """

    def __init__(self, url: str, tls: ssl.SSLContext | None = None) -> None:
        self.url = url
        self._tls = tls
        self._address = urlsplit(url)
        self.opened = 0
        self._idle: list[_Connection] = []

    async def request(
        self,
        path: str,
        form: Mapping[str, str] | None = None,
        *,
        cookie: str = "",
        on_data: OnData | None = None,
    ) -> Response:
        """GET a path, or POST a form to it. Raises OSError if the connection fails.

        With `on_data`, the body of a successful response goes there as it arrives.
        """
        body = urlencode(form or {}).encode()
        headers = {"origin": self.url, "accept": "application/json", "accept-encoding": "gzip"}
        if cookie:
            headers["cookie"] = cookie
        if form is not None:
            headers["content-type"] = "application/x-www-form-urlencoded"
            headers["content-length"] = str(len(body))
        response = await self._send("GET" if form is None else "POST", path, headers, body, on_data)
        if response is None:
            raise ConnectionError(f"{self.url} closed the connection")
        return response

    def close(self) -> None:
        """Close the idle connections. Cancelling a request closes its own."""
        while self._idle:
            self._idle.pop().transport.abort()

    async def _send(
        self, method: str, path: str, headers: dict[str, str], body: bytes, on_data: OnData | None
    ) -> Response | None:
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        head = f"{method} {path} HTTP/1.1\r\nhost: {self._address.netloc}\r\n{lines}\r\n"
        while True:
            is_reused = bool(self._idle)
            connection = self._idle.pop() if is_reused else await self._connect(_Connection)
            if connection.is_lost:
                if is_reused:
                    continue
                return None
            exchange = Exchange(on_data)
            connection.exchange = exchange
            connection.transport.write(head.encode() + body)
            try:
                response = await exchange.ended
            except asyncio.CancelledError:
                connection.transport.abort()
                raise
            if response is not None:
                self._idle.append(connection)
            # A browser repeats a request by itself if a kept connection closes without an answer.
            if exchange.status or not is_reused:
                return response

    async def _connect(self, protocol: Callable[[], _P]) -> _P:
        _, connection = await asyncio.get_running_loop().create_connection(
            protocol,
            HOST,
            self._address.port or 0,
            ssl=self._tls,
            server_hostname=self._address.hostname if self._tls else None,
        )
        self.opened += 1
        return connection


class _Connection(asyncio.Protocol):
    """Reads one response after another. The `on_` methods are the parser's callbacks."""

    transport: asyncio.Transport

    def __init__(self) -> None:
        self.is_lost = False
        self.exchange = Exchange(None)
        self._parser = httptools.HttpResponseParser(self)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)

    def data_received(self, data: bytes) -> None:
        self._parser.feed_data(data)

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002
        self.is_lost = True
        self.exchange.end(is_complete=False)

    def on_header(self, name: bytes, value: bytes) -> None:
        self.exchange.add_header(name.lower(), value)

    def on_headers_complete(self) -> None:
        self.exchange.status = self._parser.get_status_code()

    def on_body(self, data: bytes) -> None:
        self.exchange.add_body(data)

    def on_message_complete(self) -> None:
        self.exchange.end(is_complete=True)
