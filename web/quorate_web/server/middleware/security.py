"""CSRF protection, security headers, and limits on the size and arrival time of a request body.

Rule 1. Every change is a POST, and its origin must be this server or another of the site's
        addresses. A request without origin headers is refused.
Rule 2. Without a certificate only loopback names and the site's addresses are served. This stops
        DNS rebinding.
Rule 3. Pages load and send nothing outside this site, and are not cached.
"""

import asyncio
import re
import time
from base64 import b64encode
from collections.abc import Callable, Collection, Sequence
from hashlib import sha256
from urllib.parse import urlsplit

from starlette.datastructures import Headers
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import PlainTextResponse, Response
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from quorate_common.address import strip_port

PERMISSIONS = "camera=(), geolocation=(), microphone=(), payment=(), usb=()"
_LOOPBACK_NAMES = frozenset({"localhost", "127.0.0.1", "[::1]"})
_SAFE_METHODS = frozenset({"GET", "HEAD"})
_PREFLIGHT = {"Access-Control-Allow-Headers": "Authorization", "Access-Control-Max-Age": "600"}


class CsrfMiddleware:
    """Refuses requests for a foreign host, and POSTs from a foreign origin.

    `loopback_only` enables rule 2. `certificate_names` returns the names in the server's own
    certificate, which are served too. With `exact`, nothing but `site_urls` is served or accepted
    as an origin.
    """

    def __init__(
        self,
        app: ASGIApp,
        site_urls: Sequence[str],
        *,
        loopback_only: bool,
        certificate_names: Callable[[], Collection[str]] = tuple,
        exact: bool = False,
    ) -> None:
        self._exact = exact
        self._certificate_names = certificate_names
        self._app = app
        self._site_urls = frozenset(site_urls)
        self._scheme = "http" if loopback_only else "https"
        names = {_host_name(url) for url in site_urls}
        if not exact:
            names |= _LOOPBACK_NAMES
        self._names = names if loopback_only or site_urls else None
        """The host names that are served. None: any."""

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass the request on, or refuse it."""
        response = self._own_response(scope) if scope["type"] == "http" else None
        app = self._app if response is None else response
        await app(scope, receive, send)

    def _own_response(self, scope: Scope) -> Response | None:
        """Return a refusal or the answer to a CORS preflight, or None to pass the request on."""
        headers = Headers(scope=scope)
        host = headers.get("host", "").lower()
        if not self._serves(strip_port(host)):
            return PlainTextResponse("These pages have another address.\n", 421)
        if scope["method"] in _SAFE_METHODS:
            return None
        # Browsers ask first before a script sends a read token to another of our addresses.
        if scope["method"] == "OPTIONS" and not self._exact:
            cors = cors_headers(Request(scope), self._site_urls)
            if cors:
                return Response(status_code=204, headers=cors | _PREFLIGHT)
        if scope["method"] != "POST":
            return PlainTextResponse("Only GET and POST.\n", 405, {"Allow": "GET, HEAD, POST"})
        if self._accepts_origin(headers, scope["scheme"], host):
            return None
        return PlainTextResponse("A form of another site was refused.\n", 403)

    def _serves(self, name: str) -> bool:
        """Return whether a request's host name is one of ours (rule 2)."""
        return self._names is None or name in self._names or name in self._certificate_names()

    def _accepts_origin(self, headers: Headers, scheme: str, host: str) -> bool:
        """Return whether a POST comes from one of our pages (rule 1)."""
        origin = headers.get("origin", "")
        if origin in self._site_urls:
            return True
        if self._exact:
            return False
        if headers.get("sec-fetch-site") == "same-origin":
            return True
        # A proxy may not forward the browser's scheme.
        return origin in (f"{scheme}://{host}", f"{self._scheme}://{host}")


def _host_name(url: str) -> str:
    """Return an address's host as the Host header has it, without the port."""
    host_and_port = urlsplit(url).netloc.rpartition("@")[2]
    return strip_port(host_and_port.lower())


def cors_headers(request: Request, site_urls: Collection[str]) -> dict[str, str]:
    """Return the CORS headers that let scripts from the site's other addresses read a response."""
    origin = request.headers.get("origin", "")
    if origin not in site_urls:
        return {}
    return {
        "Access-Control-Allow-Credentials": "true",
        "Access-Control-Allow-Origin": origin,
        "Vary": "Origin",
    }


def content_security_policy(site_urls: Sequence[str], inline: str = "") -> str:
    """Return the policy of a page. It allows the styles, scripts and icon in the HTML `inline`."""
    sources = " ".join(("'self'", *site_urls))
    has_inline_icon = 'href="data:' in inline
    directives = (
        "default-src 'none'",
        _inline_directive("script", inline),
        "worker-src 'self'",
        _inline_directive("style", inline),
        "img-src 'self' blob: data:" if has_inline_icon else "img-src 'self' blob:",
        f"connect-src {sources}",
        f"form-action {sources}",
        "base-uri 'none'",
        "frame-ancestors 'none'",
        "require-trusted-types-for 'script'",
        "trusted-types quorate",  # to start a worker: its address must be one of ours
    )
    return "; ".join(directives)


def _inline_directive(tag: str, html: str) -> str:
    """Return the directive that allows our own files, and each `tag` element of the HTML."""
    directive = f"{tag}-src 'self'"
    for content in re.findall(f"<{tag}>(.*?)</{tag}>", html, re.DOTALL):
        digest = b64encode(sha256(content.encode()).digest()).decode()
        directive += f" 'sha256-{digest}'"
    return directive


class SecurityHeadersMiddleware:
    """Adds the security headers that a view has not set. Pages may also send to `site_urls`.

    `secure` adds HSTS, for sites that browsers reach over HTTPS.
    """

    def __init__(self, app: ASGIApp, site_urls: Sequence[str], *, secure: bool) -> None:
        self._app = app
        headers = {
            "Content-Security-Policy": content_security_policy(site_urls),
            "Cross-Origin-Opener-Policy": "same-origin",
            "Cross-Origin-Resource-Policy": "same-origin",
            "Permissions-Policy": PERMISSIONS,
            # Not no-referrer: browsers would send `Origin: null` with forms, and the CSRF check
            # could not recognise a form from another of our web servers.
            "Referrer-Policy": "strict-origin",
            "X-Content-Type-Options": "nosniff",
        }
        if secure:
            headers["Strict-Transport-Security"] = "max-age=31536000"
        self._headers = Headers({**headers, "Cache-Control": "no-store"}).raw

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Add the headers to the response."""
        if scope["type"] != "http":
            await self._app(scope, receive, send)
            return

        async def send_with_headers(message: Message) -> None:
            if message["type"] == "http.response.start":
                view_headers = message.get("headers", ())
                view_names = {name for name, _ in view_headers}
                defaults = [header for header in self._headers if header[0] not in view_names]
                message["headers"] = [*view_headers, *defaults]
            await send(message)

        await self._app(scope, receive, send_with_headers)


MAX_BODY_BYTES = 256 << 10
"""A ballot of 100 questions with 40 choices each has 60 KiB."""
BODY_TIMEOUT_S = 15.0


class BodyLimitMiddleware:
    """Refuses a body that is larger than `max_bytes` (413) or too slow (408)."""

    def __init__(
        self, app: ASGIApp, max_bytes: int = MAX_BODY_BYTES, timeout_s: float | None = None
    ) -> None:
        self._app = app
        self._timeout_s = timeout_s
        self._max_bytes = max_bytes

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Handle the request within the limits."""
        if scope["type"] != "http":
            await self._app(scope, receive, send)
            return
        deadline = time.monotonic() + (self._timeout_s or BODY_TIMEOUT_S)
        received = 0
        complete = False

        async def limited_receive() -> Message:
            nonlocal received, complete
            if complete:  # the next message is that the browser has gone
                return await receive()
            try:
                async with asyncio.timeout(deadline - time.monotonic()):
                    message = await receive()
            except TimeoutError:
                raise HTTPException(408) from None
            received += len(message.get("body", b""))
            complete = not message.get("more_body", False)
            if received > self._max_bytes:
                raise HTTPException(413)
            return message

        await self._app(scope, limited_receive, send)


def except_at(path: str, exception: ASGIApp, default: ASGIApp) -> ASGIApp:
    """Return an application that is `default`, but `exception` at one path."""

    async def dispatch(scope: Scope, receive: Receive, send: Send) -> None:
        app = exception if scope.get("path") == path else default
        await app(scope, receive, send)

    return dispatch
