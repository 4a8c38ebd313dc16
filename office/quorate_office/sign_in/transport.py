"""JSON requests to a sign-in provider, whose failures become a SignInError."""

import json
import ssl
import time
from collections.abc import Mapping
from contextlib import suppress
from email.utils import parsedate_to_datetime
from functools import lru_cache, partial
from http import HTTPStatus
from socket import gaierror
from typing import Any, NamedTuple
from urllib.parse import urlencode, urlsplit

from quorate_office.network import http_client
from quorate_office.sign_in import errors

DEADLINE_S = 8.0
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
        """The content if it is a JSON object, and otherwise an empty one."""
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
            # `Age` may explain why a date lies in the past, but never puts it into the future.
            ahead_with_age_s = min(0.0, ahead_s + int(self.age or 0))
            return max(ahead_s, ahead_with_age_s)
        return 0.0


def request(
    url: str, ca: str, *, form: Mapping[str, str] | None = None, authorization: str = ""
) -> Answer:
    """GET a URL that `is_safe_url`, or POST a form. Raises SignInError if the server fails.

    `ca` has the provider's own CAs in PEM. If it is empty, the system's are trusted.
    """
    host = urlsplit(url).hostname or ""
    headers = dict(_HEADERS)
    body = None
    if form is not None:
        headers["Content-Type"] = "application/x-www-form-urlencoded"
        body = urlencode(form).encode()
    if authorization:
        headers["Authorization"] = authorization
    try:
        with http_client.connect(url, deadline_s=DEADLINE_S, tls=partial(_tls_context, ca)) as http:
            response = http.request(url, max_bytes=MAX_ANSWER_BYTES, headers=headers, body=body)
    except ssl.SSLCertVerificationError as error:
        raise errors.untrusted(host=host, reason=error.verify_message) from None
    except (OSError, http_client.ProtocolError) as error:
        raise errors.down(host=host, reason=_describe_failure(error)) from None

    status = response.status
    if status >= HTTPStatus.INTERNAL_SERVER_ERROR or status == HTTPStatus.TOO_MANY_REQUESTS:
        raise errors.down(host=host, reason=f"HTTP {status}")
    if response.is_too_long:
        raise errors.down(host=host, reason=f"> {MAX_ANSWER_BYTES >> 10} KiB")
    try:
        content = json.loads(response.body)
    except (ValueError, RecursionError):
        content = None
    date = response.headers.get("Date", "")
    age = response.headers.get("Age", "")
    return Answer(status, content, date, age)


def _describe_failure(error: Exception) -> str:
    """Return a short reason. The error's own text is not used, since it may quote the answer."""
    if isinstance(error, gaierror):
        return "unknown host"
    if isinstance(error, TimeoutError):
        return "timed out"
    if isinstance(error, ssl.SSLError):
        return "no TLS"
    if isinstance(error, OSError) and error.strerror:
        return error.strerror
    return "no HTTP"


@lru_cache(maxsize=2)
def _tls_context(ca: str) -> ssl.SSLContext:
    """Return a context that trusts `ca`, or else OpenSSL's own CAs.

    The portal runs on Linux, where `truststore` would load the CAs for each connection.
    """
    context = ssl.create_default_context(cadata=ca or None)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # as browsers, and Python before 3.13
    return context
