"""Desk authentication, by the secret in the link that the officer's terminal shows.

Other users of the machine can reach the port too. The secret is in the link's fragment, which
browsers never send: a script submits it, or the officer pastes it. The browser then gets a cookie
with a random name, so two desks on one machine do not overwrite each other's.

Browsers send a cookie to every port of a host, so another user's server may learn it. On Linux the
desk therefore also checks which user owns the connection.
"""

import os
from collections import deque
from contextlib import suppress
from dataclasses import dataclass
from hmac import compare_digest
from pathlib import Path
from secrets import token_urlsafe

from starlette.datastructures import Headers
from starlette.requests import cookie_parser
from starlette.responses import Response
from starlette.types import ASGIApp, Receive, Scope, Send

from quorate_common.system import LINUX
from quorate_web.desk.manual import manual_files
from quorate_web.desk.request import LOGIN_PATH, DeskContext, offline_page
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.middleware.rate_limit import Rate
from quorate_web.server.page import Page
from quorate_web.server.request import rate_limited, redirect

SECRET_BYTES = 24
_KEPT_CONNECTIONS = 32
_LOGIN_RATE = Rate(20, 20)
_PUBLIC_PATHS = ("/booth/", "/looks/", LOGIN_PATH)

_CONNECTIONS = Path("/proc/net/tcp")
"""Linux's table of TCP sockets. It writes an address as `HOST:PORT`, in hexadecimal."""
_LOCAL_ADDRESS_COLUMN = 1
_REMOTE_ADDRESS_COLUMN = 2
_UID_COLUMN = 7
_ROOT_UID = 0


def is_from_other_user(scope: Scope) -> bool:
    """Return whether another user's process sent the request. False if that is unknown."""
    client = scope.get("client")
    server = scope.get("server")
    if not LINUX or not client or not server:
        return False
    _, client_port = client
    _, server_port = server
    return socket_owner(client_port, server_port) not in {None, _ROOT_UID, os.getuid()}


def socket_owner(port: int, to: int | None) -> int | None:
    """Return the user (uid) whose connection leads from `port` to the port `to` on this machine."""
    local_suffix = f":{port:04X}"
    remote_suffix = f":{to or 0:04X}"
    # The kernel writes the table as it is read, and is slow at that. So the rest is left unread.
    with suppress(OSError), _CONNECTIONS.open(encoding="ascii") as rows:
        for row in rows:
            if local_suffix not in row:
                continue
            columns = row.split()
            local_address = columns[_LOCAL_ADDRESS_COLUMN]
            remote_address = columns[_REMOTE_ADDRESS_COLUMN]
            if local_address.endswith(local_suffix) and remote_address.endswith(remote_suffix):
                return int(columns[_UID_COLUMN])
    return None


class DeskSecret:
    """The link's secret, and the cookie that it is exchanged for."""

    def __init__(self) -> None:
        self.secret = token_urlsafe(SECRET_BYTES)
        self.cookie = f"desk-{token_urlsafe(6)}"
        """The cookie's name."""
        self.value = token_urlsafe(SECRET_BYTES)
        """The cookie's value."""

    def matches_secret(self, typed: str) -> bool:
        """Return whether the text is the secret, or the link that ends with it."""
        given = typed.strip().rpartition("#")[2]
        return compare_digest(given.encode(errors="replace"), self.secret.encode())

    def matches_cookie(self, cookie: str) -> bool:
        """Return whether this is the desk's cookie value."""
        return compare_digest(cookie.encode(errors="replace"), self.value.encode())


class AuthMiddleware:
    """Routes every request without the cookie to the login form."""

    def __init__(self, app: ASGIApp, key: DeskSecret) -> None:
        self._app = app
        self._key = key
        self._own_connections = deque[object](maxlen=_KEPT_CONNECTIONS)

    def _is_from_other_user(self, scope: Scope) -> bool:
        """Look each connection up only once: that is slow among thousands, and pages poll.

        The server makes one address object for each connection, so these are compared by identity.
        An equal address may belong to a later connection of another user.
        """
        client = scope.get("client")
        if any(known is client for known in self._own_connections):
            return False
        if is_from_other_user(scope):
            return True
        self._own_connections.append(client)
        return False

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass the request on, or replace it by one for the login form."""
        if scope["type"] == "http" and not _is_public(scope) and not self._is_officer(scope):
            scope = dict(scope, path=LOGIN_PATH, raw_path=LOGIN_PATH.encode(), method="GET")
        await self._app(scope, receive, send)

    def _is_officer(self, scope: Scope) -> bool:
        cookies = cookie_parser(Headers(scope=scope).get("cookie", ""))
        has_cookie = self._key.matches_cookie(cookies.get(self._key.cookie, ""))
        return has_cookie and not self._is_from_other_user(scope)


def _is_public(scope: Scope) -> bool:
    is_manual = scope["method"] == "GET" and scope["path"] in manual_files()
    return is_manual or scope["path"].startswith(_PUBLIC_PATHS)


@dataclass(frozen=True, kw_only=True)
class DeskLoginPage(Page):
    """The form that asks for the link in the terminal."""

    template = "desk/login.html"

    error: Text | None = None


@offline_page
async def login_form(ctx: DeskContext) -> Response:
    """Ask for the secret."""
    return ctx.render_page(DeskLoginPage(), 403)


@offline_page
async def log_in(ctx: DeskContext) -> Response:
    """Give a browser the cookie if it has the secret."""
    key: DeskSecret = ctx.request.app.state.key
    if not ctx.allows(_LOGIN_RATE):
        return rate_limited(ctx)
    if not key.matches_secret(ctx.form.value("secret")):
        error = lazy("That is not the link in your terminal.")
        return ctx.render_page(DeskLoginPage(error=error), 403)
    response = redirect("/")
    response.set_cookie(key.cookie, key.value, httponly=True, samesite="strict")
    return response
