"""HTTP requests to servers outside the cluster, such as voting sites and sign-in providers.

Rule 1. Every caller states a size limit, a deadline, and which certificates it trusts.
Rule 2. The deadline covers all requests of a connection. The timeouts of httpx2 would not do,
        since they start again with every byte that a slow server sends.
Rule 3. Redirects are not followed and proxies are not used, so a request reaches only the server
        that its caller has named.

So requests go straight to a transport of httpx2. Its `Client` would also add headers, keep cookies,
decompress bodies, and log URLs, whose paths may be secret.

A request raises OSError if the connection fails or times out, and ProtocolError if the server does
not speak HTTP.
"""

import socket
import ssl
from collections.abc import Callable, Generator, Mapping
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from threading import Event, Timer
from typing import Any
from urllib.parse import urlsplit

TlsFactory = Callable[[], ssl.SSLContext]
"""Makes the context that verifies a server. It is called only for HTTPS, since it loads the CAs."""


class ProtocolError(Exception):
    """The URL or the response is invalid. The message quotes neither."""


@dataclass(frozen=True, slots=True)
class Response:
    """A server's response. If `is_too_long`, the body was cut off at the caller's limit."""

    status: int
    headers: Mapping[str, str]
    """Names match in any case. The values of a repeated header are joined by commas."""
    body: bytes
    is_too_long: bool


class Connection:
    """A connection to one server. Get it from `connect`. It opens with the first request."""

    def __init__(self, url: str, timeout_s: float, tls: TlsFactory) -> None:
        import httpx2  # noqa: PLC0415 - few commands need it, and every command would load it

        self._transport = httpx2.HTTPTransport(verify=urlsplit(url).scheme == "https" and tls())
        self._extensions = {"timeout": httpx2.Timeout(timeout_s).as_dict(), "trace": self._trace}
        self._socket: socket.socket | None = None
        self.aborted = Event()

    def request(
        self,
        url: str,
        *,
        max_bytes: int,
        headers: Mapping[str, str] | None = None,
        body: bytes | None = None,
    ) -> Response:
        """GET a URL of this server, or POST `body` to it. With `max_bytes=0`, read no body."""
        import httpx2  # noqa: PLC0415 - as above

        method = "GET" if body is None else "POST"
        content = bytearray()
        try:
            request = httpx2.Request(
                method, url, headers=headers, content=body, extensions=self._extensions
            )
            request.headers.setdefault("Accept-Encoding", "identity")
            with closing(self._transport.handle_request(request)) as response:
                for chunk in response.iter_raw() if max_bytes else ():
                    content += chunk
                    if len(content) > max_bytes:
                        break
        except httpx2.InvalidURL:
            raise ProtocolError("no valid URL") from None
        except httpx2.TransportError as error:
            raise _socket_error(error) or ProtocolError("no valid HTTP response") from None
        is_too_long = len(content) > max_bytes
        del content[max_bytes:]
        return Response(response.status_code, response.headers, bytes(content), is_too_long)

    def abort(self) -> None:
        """End the request that is under way, and fail all later ones. Any thread may call it."""
        self.aborted.set()
        if self._socket is not None:
            with suppress(OSError):  # it is closed already
                # This wakes a blocked read. SSLSocket's own method would also drop the TLS state,
                # which the reading thread still uses.
                socket.socket.shutdown(self._socket, socket.SHUT_RDWR)

    def close(self) -> None:
        """Close the socket."""
        self._transport.close()

    def _trace(self, event: str, details: Mapping[str, Any]) -> None:
        """Note each new socket for `abort`, and send nothing after that."""
        if event in {"connection.connect_tcp.complete", "connection.start_tls.complete"}:
            self._socket = details["return_value"].get_extra_info("socket")
        # While connecting, there was no socket to shut down.
        if event == "http11.send_request_headers.started" and self.aborted.is_set():
            raise TimeoutError


@contextmanager
def connect(
    url: str, *, deadline_s: float, tls: TlsFactory, timeout_s: float | None = None
) -> Generator[Connection]:
    """Yield a connection to a URL's server. Raises TimeoutError if the block exceeds the deadline.

    Args:
        url: its scheme says whether `tls` is needed.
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
        if not connection.aborted.is_set():
            raise
    finally:
        timer.cancel()
        connection.close()
    if connection.aborted.is_set():  # even without an error: a body cut off may look complete
        raise TimeoutError(f"it takes longer than {deadline_s:g} seconds")


def _socket_error(error: BaseException | None) -> OSError | None:
    """Return the error that httpx2 has wrapped. Its type tells users what to repair."""
    while error is not None:
        if error.args and isinstance(error.args[0], OSError):
            return error.args[0]
        error = error.__cause__
    return None
