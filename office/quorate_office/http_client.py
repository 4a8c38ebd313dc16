"""HTTP requests to servers outside the cluster, such as voting sites and sign-in providers.

Rule 1. Every caller states a size limit, a deadline, and which certificates it trusts.
Rule 2. The deadline covers all requests of a connection. A socket's timeout alone would not do,
        since it starts again with every byte that a slow server sends.
Rule 3. Redirects are not followed and proxies are not used, so a request reaches only the server
        that its caller has named.

A request raises OSError if the connection fails or times out, and ProtocolError if the server does
not speak HTTP.
"""

import socket
import ssl
from collections.abc import Callable, Generator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException, HTTPMessage, HTTPSConnection
from threading import Event, Timer
from typing import cast
from urllib.parse import urlsplit

from quorate_common.address import format_host

ProtocolError = HTTPException
"""Its text may quote whatever the server has sent."""

TlsFactory = Callable[[], ssl.SSLContext]
"""Makes the context that verifies a server. It is called only for HTTPS, since it loads the CAs."""


@dataclass(frozen=True, slots=True)
class Response:
    """A server's response. If `is_too_long`, the body was cut off at the caller's limit."""

    status: int
    headers: HTTPMessage
    body: bytes
    is_too_long: bool


class Connection:
    """A connection to one server. Get it from `connect`. It opens with the first request."""

    def __init__(self, url: str, timeout_s: float, tls: TlsFactory) -> None:
        parts = urlsplit(url)
        host = parts.hostname or ""
        self._http: HTTPConnection
        if parts.scheme == "https":
            self._http = HTTPSConnection(host, parts.port or 443, timeout=timeout_s, context=tls())
        else:
            self._http = HTTPConnection(host, parts.port or 80, timeout=timeout_s)
        # `http.client` forgets its socket while it reads a response with "Connection: close".
        self._socket: socket.socket | None = None
        self._aborted = Event()

    @property
    def origin(self) -> str:
        """The scheme, host and port, as a browser writes them in its `Origin` header."""
        scheme = "https" if isinstance(self._http, HTTPSConnection) else "http"
        port = "" if self._http.port == self._http.default_port else f":{self._http.port}"
        return f"{scheme}://{format_host(self._http.host)}{port}"

    @property
    def is_aborted(self) -> bool:
        """Whether `abort` was called."""
        return self._aborted.is_set()

    def request(
        self,
        target: str,
        *,
        max_bytes: int,
        headers: Mapping[str, str] | None = None,
        body: bytes | None = None,
    ) -> Response:
        """GET a path with its query, or POST `body` to it. With `max_bytes=0`, read no body."""
        self._open()
        method = "GET" if body is None else "POST"
        self._http.request(method, target, body, headers or {})
        with self._http.getresponse() as response:
            content = response.read(max_bytes + 1) if max_bytes else b""
        is_too_long = len(content) > max_bytes
        if is_too_long or not max_bytes:
            self.close()  # the unread rest would be taken for the next response
        return Response(response.status, response.headers, content[:max_bytes], is_too_long)

    def peer_certificate(self) -> bytes:
        """Return the certificate of an HTTPS server, in DER."""
        self._open()
        return cast(ssl.SSLSocket, self._socket).getpeercert(binary_form=True) or b""

    def abort(self) -> None:
        """End the request that is under way, and fail all later ones. Any thread may call it."""
        self._aborted.set()
        if self._socket is not None:
            with suppress(OSError):  # it is closed already
                # This wakes a blocked read. SSLSocket's own method would also drop the TLS state,
                # which the reading thread still uses.
                socket.socket.shutdown(self._socket, socket.SHUT_RDWR)

    def close(self) -> None:
        """Close the socket. A further request opens a new one."""
        self._http.close()

    def _open(self) -> None:
        if self._http.sock is None and not self.is_aborted:
            self._http.connect()
            self._socket = self._http.sock
        if self.is_aborted:  # perhaps while connecting, when there was no socket to shut down
            raise TimeoutError


@contextmanager
def connect(
    url: str, *, deadline_s: float, tls: TlsFactory, timeout_s: float | None = None
) -> Generator[Connection]:
    """Yield a connection to a URL's server. Raises TimeoutError if the block exceeds the deadline.

    Args:
        url: only its scheme, host and port are used.
        deadline_s: the time for the whole block. Resolving the name and connecting cannot be
            interrupted, so they may overrun it.
        tls: decides which certificates are trusted.
        timeout_s: how long the server may be silent. The default is the deadline.
    """
    connection = Connection(url, timeout_s or deadline_s, tls)
    timer = Timer(deadline_s, connection.abort)
    timer.daemon = True
    timer.start()
    try:
        yield connection
    except (OSError, ProtocolError):
        if not connection.is_aborted:
            raise
    finally:
        timer.cancel()
        connection.close()
    if connection.is_aborted:  # even without an error: a body that was cut off may look complete
        raise TimeoutError(f"it takes longer than {deadline_s:g} seconds")


def target_of(url: str) -> str:
    """Return the path and the query of a URL, as `Connection.request` takes them."""
    parts = urlsplit(url)
    path = parts.path or "/"
    return f"{path}?{parts.query}" if parts.query else path
