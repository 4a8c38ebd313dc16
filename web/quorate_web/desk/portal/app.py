"""The portal's ASGI application: its routes and middleware."""

from starlette.applications import Starlette
from starlette.middleware import Middleware
from starlette.routing import Route

from quorate_web.desk.portal import send_link
from quorate_web.desk.portal.request import colours, logo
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


def make_portal(desk: DeskSite, origin: str) -> Starlette:
    """Return the application of a portal that browsers reach at `origin`."""
    app = Starlette(
        routes=[
            Route("/", send_link.form),
            Route("/", send_link.ask, methods=["POST"]),
            Route("/sent", send_link.sent),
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
            Middleware(CsrfMiddleware, (origin,), loopback_only=False, exact=True),
            Middleware(BodyLimitMiddleware, MAX_BODY_BYTES, BODY_TIMEOUT_S),
        ],
    )
    app.state.site, app.state.settings = desk, desk.settings
    return app
