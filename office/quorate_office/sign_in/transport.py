"""Requests to a provider: with verified TLS, within a time and a size, and without redirects."""

import json
import ssl
import time
from collections.abc import Mapping
from contextlib import closing, suppress
from email.utils import parsedate_to_datetime
from functools import lru_cache
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from socket import gaierror
from typing import Any, NamedTuple
from urllib.parse import urlencode, urlsplit

from quorate_office.sign_in import errors

TIMEOUT_S = 8.0
MAX_ANSWER_BYTES = 512 << 10
_HEADERS = {"Accept": "application/json", "User-Agent": "Quorate"}


class Answer(NamedTuple):
    """A response. `content` is its JSON, or None. `date` and `age` are its headers."""

    status: int
    content: Any
    date: str
    age: str = ""

    @property
    def fields(self) -> dict[str, Any]:
        """The content if it is an object, and otherwise none."""
        return self.content if isinstance(self.content, dict) else {}

    @property
    def is_ok(self) -> bool:
        """Whether the status is 200."""
        return self.status == HTTPStatus.OK

    @property
    def clock_ahead_s(self) -> float:
        """How far the provider's clock is at least ahead of ours; 0 if it does not say.

        A cache adds `Age`. It may keep the first `Date`, as Google's does, or write its own.
        """
        with suppress(ValueError, OverflowError):
            ahead_s = parsedate_to_datetime(self.date).timestamp() - time.time()
            return max(ahead_s, min(0.0, ahead_s + int(self.age or 0)))
        return 0.0


def request(
    url: str, ca: str, *, form: Mapping[str, str] | None = None, authorization: str = ""
) -> Answer:
    """GET a URL that `is_safe_url`, or POST a form. Raises SignInError if the server fails."""
    parts = urlsplit(url)
    deadline = time.monotonic() + TIMEOUT_S
    host = parts.hostname or ""
    headers = dict(_HEADERS)
    if form is not None:
        headers["Content-Type"] = "application/x-www-form-urlencoded"
    if authorization:
        headers["Authorization"] = authorization
    path = (parts.path or "/") + (parts.query and f"?{parts.query}")
    if parts.scheme == "https":
        tls = _tls_context(ca)
        connection: HTTPConnection = HTTPSConnection(parts.netloc, timeout=TIMEOUT_S, context=tls)
    else:
        connection = HTTPConnection(parts.netloc, timeout=TIMEOUT_S)
    try:
        with closing(connection):
            method, body = ("GET", None) if form is None else ("POST", urlencode(form).encode())
            connection.request(method, path, body, headers)
            with connection.getresponse() as response:
                content = _read(response, deadline)
    except ssl.SSLCertVerificationError as error:
        raise errors.untrusted(host=host, reason=error.verify_message) from None
    except (OSError, HTTPException) as error:  # its text may quote the answer
        raise errors.down(host=host, reason=_reason(error)) from None
    status = response.status
    if status >= HTTPStatus.INTERNAL_SERVER_ERROR or status == HTTPStatus.TOO_MANY_REQUESTS:
        raise errors.down(host=host, reason=f"HTTP {status}")
    if len(content) > MAX_ANSWER_BYTES:
        raise errors.down(host=host, reason=f"> {MAX_ANSWER_BYTES >> 10} KiB")
    try:
        parsed = json.loads(content)
    except (ValueError, RecursionError):
        parsed = None
    return Answer(status, parsed, response.getheader("Date", ""), response.getheader("Age", ""))


def _read(response: HTTPResponse, deadline: float) -> bytes:
    content = b""
    while len(content) <= MAX_ANSWER_BYTES and (part := response.read1(64 << 10)):
        content += part
        if time.monotonic() > deadline:
            raise TimeoutError
    return content


def _reason(error: Exception) -> str:
    if isinstance(error, gaierror):
        return "unknown host"
    if isinstance(error, TimeoutError):
        return "timed out"
    if isinstance(error, ssl.SSLError):
        return "no TLS"
    return (isinstance(error, OSError) and error.strerror) or "no HTTP"


@lru_cache(maxsize=2)
def _tls_context(ca: str) -> ssl.SSLContext:
    """The portal runs on Linux, where `truststore` would load the CAs for each connection."""
    context = ssl.create_default_context(cadata=ca or None)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # as browsers, and Python before 3.13
    return context
