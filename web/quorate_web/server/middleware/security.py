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
_LOCAL = frozenset({"localhost", "127.0.0.1", "[::1]"})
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
        hosts = {urlsplit(each).netloc.rpartition("@")[2].lower() for each in site_urls}
        names = {strip_port(host) for host in hosts}.union(() if exact else _LOCAL)
        self._names = names if loopback_only or site_urls else None

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass the request on, or refuse it."""
        if scope["type"] == "http" and (refusal := self._refusal(scope)):
            await refusal(scope, receive, send)
            return
        await self._app(scope, receive, send)

    def _refusal(self, scope: Scope) -> Response | None:
        headers = Headers(scope=scope)
        host = headers.get("host", "").lower()
        name = strip_port(host)
        if not (self._names is None or name in self._names or name in self._certificate_names()):
            return PlainTextResponse("These pages have another address.\n", 421)
        if scope["method"] in _SAFE_METHODS:
            return None
        is_preflight = scope["method"] == "OPTIONS" and not self._exact  # for a read token
        if is_preflight and (allowed := cors_headers(Request(scope), self._site_urls)):
            return Response(status_code=204, headers=allowed | _PREFLIGHT)
        if scope["method"] != "POST":
            return PlainTextResponse("Only GET and POST.\n", 405, {"Allow": "GET, HEAD, POST"})
        origin = headers.get("origin", "")
        schemes = {scope["scheme"], self._scheme}  # a proxy may not forward the browser's scheme
        is_own = headers.get("sec-fetch-site") == "same-origin" or any(
            origin == f"{scheme}://{host}" for scheme in schemes
        )
        if origin in self._site_urls or (is_own and not self._exact):
            return None
        return PlainTextResponse("A form of another site was refused.\n", 403)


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

    def allowed(tag: str) -> str:
        texts = re.findall(f"<{tag}>(.*?)</{tag}>", inline, re.DOTALL)
        hashes = (b64encode(sha256(each.encode()).digest()).decode() for each in texts)
        return f"{tag}-src 'self'" + "".join(f" 'sha256-{each}'" for each in hashes)

    sources = " ".join(("'self'", *site_urls))
    return "; ".join(
        (
            "default-src 'none'",
            allowed("script"),
            "worker-src 'self'",
            allowed("style"),
            "img-src 'self' blob:" + (" data:" if 'href="data:' in inline else ""),
            f"connect-src {sources}",
            f"form-action {sources}",
            "base-uri 'none'",
            "frame-ancestors 'none'",
            "require-trusted-types-for 'script'",
            "trusted-types quorate",  # to start a worker: its address must be one of ours
        )
    )


class SecurityHeadersMiddleware:
    """Adds the headers. Forms and scripts may also send to `site_urls`.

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
                own = message.get("headers", ())
                names = {name for name, _ in own}
                defaults = [each for each in self._headers if each[0] not in names]
                message["headers"] = [*own, *defaults]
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
