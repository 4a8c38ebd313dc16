"""The hosted desk's ASGI application: the desk's routes, behind the sign-in."""

import time
from collections.abc import Callable

from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.middleware import Middleware
from starlette.requests import Request
from starlette.responses import PlainTextResponse, Response
from starlette.types import ASGIApp, Receive, Scope, Send

from quorate_office.accounts.store import AccountStore
from quorate_web.desk.app import ROUTES
from quorate_web.desk.hosted import officers, projector
from quorate_web.desk.hosted.access import Access
from quorate_web.desk.hosted.gate import PUBLIC_ROUTES, SessionMiddleware
from quorate_web.desk.hosted.passkeys import RelyingParty
from quorate_web.desk.hosted.sessions import Sessions
from quorate_web.desk.meetings.advance import open_with_notice
from quorate_web.desk.refresh import RefreshMiddleware
from quorate_web.desk.request import http_error
from quorate_web.desk.state import DeskSite
from quorate_web.server.middleware.logs import AccessLogMiddleware, ErrorMiddleware
from quorate_web.server.middleware.security import CsrfMiddleware, SecurityHeadersMiddleware


class _ReadinessMiddleware:
    """Answers `/ready` for any host, since health checks do not use the public name.

    The desk is ready even if no node answers: its pages tell the officers so.
    """

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        is_check = scope.get("path") == "/ready" and scope.get("method") in {"GET", "HEAD"}
        app = PlainTextResponse("ready\n") if is_check else self._app
        await app(scope, receive, send)


async def _http_error(request: Request, error: Exception) -> Response:
    """Render an HTTP error as a page for an officer, and as plain text for anybody else."""
    if "officer" in request.scope["state"]:
        return await http_error(request, error)
    status = error.status_code if isinstance(error, HTTPException) else 500
    return PlainTextResponse("This request is not valid.\n", status)


def make_hosted_desk(
    desk: DeskSite, origin: str, clock: Callable[[], float] = time.time
) -> Starlette:
    """Return the application of a desk that browsers reach at `origin`."""
    secure = origin.startswith("https:")
    store = AccountStore(desk.folder)
    sessions = Sessions(store, secure=secure, clock=clock)
    access = Access(desk.folder, store, RelyingParty(origin, desk.folder, clock), sessions)
    app = Starlette(
        routes=[*PUBLIC_ROUTES, *officers.ROUTES, *projector.ROUTES, *ROUTES],
        middleware=[  # The first one is the outermost.
            Middleware(AccessLogMiddleware),
            Middleware(SecurityHeadersMiddleware, (), secure=secure),
            Middleware(ErrorMiddleware),
            Middleware(_ReadinessMiddleware),
            Middleware(CsrfMiddleware, (origin,), loopback_only=False, exact=True),
            Middleware(RefreshMiddleware, desk.folder),
            Middleware(SessionMiddleware, access),
        ],
        exception_handlers={HTTPException: _http_error},
    )
    app.state.site = desk
    app.state.access = access
    app.state.open_with_notice = open_with_notice
    # The views that hand out keys are shared with the local desk, so they find these here.
    app.state.confirm_key_download = officers.confirm_key_download
    app.state.confirm_handover = officers.confirm_handover
    return app
