"""The portal's ASGI application: its routes and middleware."""

from functools import partial

from starlette.applications import Starlette
from starlette.middleware import Middleware
from starlette.routing import Route
from starlette.types import ASGIApp, Receive, Scope, Send

from quorate_office.sign_in.flow import CALLBACK_PATH, PAGE_PATH, START_PATH
from quorate_web.desk.portal import absent, send_link, sign_in
from quorate_web.desk.portal.request import colours, logo
from quorate_web.desk.portal.sign_in_service import SignInService
from quorate_web.desk.state import DeskSite
from quorate_web.server.middleware.logs import AccessLogMiddleware, ErrorMiddleware
from quorate_web.server.middleware.security import (
    BodyLimitMiddleware,
    CsrfMiddleware,
    SecurityHeadersMiddleware,
)
from quorate_web.server.static_files import StaticFilesApp
from quorate_web.site.views.site import alive

MAX_BODY_BYTES = 2 << 10
BODY_TIMEOUT_S = 5.0


def _with_request_checks(app: ASGIApp, origin: str) -> ASGIApp:
    """Return the application behind the checks of each request's origin and size."""
    from_own_origin = partial(CsrfMiddleware, site_urls=(origin,), loopback_only=False, exact=True)
    with_small_body = BodyLimitMiddleware(app, MAX_BODY_BYTES, BODY_TIMEOUT_S)
    by_path: dict[str, ASGIApp] = {
        "/proxy": from_own_origin(BodyLimitMiddleware(app)),  # it may be as large as a ballot
        absent.INSTRUCTIONS_PATH: with_small_body,  # the voting site asks, from its own origin
    }
    default = from_own_origin(with_small_body)

    async def dispatch(scope: Scope, receive: Receive, send: Send) -> None:
        checked = by_path.get(scope.get("path", ""), default)
        await checked(scope, receive, send)

    return dispatch


def make_portal(desk: DeskSite, origin: str) -> Starlette:
    """Return the application of a portal that browsers reach at `origin`. Call `close_portal`."""
    app = Starlette(
        routes=[
            Route("/", send_link.form),
            Route("/", send_link.ask, methods=["POST"]),
            Route("/sent", send_link.sent),
            Route(PAGE_PATH, sign_in.offer),
            Route(START_PATH, sign_in.start),
            Route(CALLBACK_PATH, sign_in.callback),
            Route(sign_in.OTHERS_PATH, sign_in.others),
            Route("/proxy", absent.entrance),
            Route("/proxy", absent.form, methods=["POST"]),
            Route(absent.INSTRUCTIONS_PATH, absent.instructions, methods=["POST"]),
            Route("/looks/portal-code.js", StaticFilesApp()),
            Route("/ready", alive),  # its pages say what does not work
            Route("/looks/colours.css", colours),
            Route("/looks/logo", logo),
            Route("/looks/icon.svg", StaticFilesApp()),
            Route("/booth/style.css", StaticFilesApp()),
        ],
        middleware=[
            Middleware(AccessLogMiddleware),
            Middleware(SecurityHeadersMiddleware, (), secure=origin.startswith("https:")),
            Middleware(ErrorMiddleware),
            Middleware(_with_request_checks, origin),
        ],
    )
    app.state.site = desk
    app.state.settings = desk.settings
    app.state.sign_in = SignInService(desk, origin)
    return app


async def close_portal(app: Starlette) -> None:
    """Close the connections that a portal keeps open."""
    await app.state.sign_in.close()
