"""The portal's ASGI application: its routes and middleware."""

from collections.abc import Sequence

from starlette.applications import Starlette
from starlette.middleware import Middleware
from starlette.routing import Route
from starlette.types import ASGIApp

from quorate_office.accounts.address import ANSWER_PATH, NOMINATE_PATH, PORTAL_PATH
from quorate_office.sign_in.flow import CALLBACK_PATH, PAGE_PATH, START_PATH
from quorate_web.desk.portal import absent, nominate, send_link, sign_in
from quorate_web.desk.portal.request import colours, logo
from quorate_web.desk.portal.sign_in_service import SignInService
from quorate_web.desk.state import DeskSite
from quorate_web.server.middleware.logs import AccessLogMiddleware, ErrorMiddleware
from quorate_web.server.middleware.security import (
    BodyLimitMiddleware,
    CsrfMiddleware,
    SecurityHeadersMiddleware,
    except_at,
)
from quorate_web.server.static_files import StaticFilesApp
from quorate_web.site.views.portal import with_upload_limit
from quorate_web.site.views.site import alive

MAX_BODY_BYTES = 2 << 10
BODY_TIMEOUT_S = 5.0


def make_portal(desk: DeskSite, origin: str) -> Starlette:
    """Return the application of a portal that has its own `origin`. Call `close_portal`."""
    routes = [
        Route(PAGE_PATH, sign_in.offer),
        Route(START_PATH, sign_in.start),
        Route(CALLBACK_PATH, sign_in.callback),
        Route(sign_in.OTHERS_PATH, sign_in.others),
        Route("/looks/portal-code.js", StaticFilesApp()),
        Route("/looks/colours.css", colours),
        Route("/looks/logo", logo),
        Route("/looks/icon.svg", StaticFilesApp()),
        Route("/booth/style.css", StaticFilesApp()),
    ]
    middleware = [
        Middleware(SecurityHeadersMiddleware, (), secure=origin.startswith("https:")),
        Middleware(_with_origin_check, origin),
    ]
    app = _make_app(desk, "", routes, middleware)
    app.state.sign_in = SignInService(desk, origin)
    return app


def make_site_portal(desk: DeskSite) -> Starlette:
    """Return the application of a portal that browsers reach through the voting site.

    The web server checks each request's origin, sets the security headers, and serves the files.
    """
    return _make_app(desk, PORTAL_PATH, (), ())


def _make_app(
    desk: DeskSite, root: str, routes: Sequence[Route], middleware: Sequence[Middleware]
) -> Starlette:
    """Return an application with the pages of every portal below the path `root`, and `routes`."""
    app = Starlette(
        routes=[
            Route(f"{root}/", send_link.form),
            Route(f"{root}/", send_link.ask, methods=["POST"]),
            Route(f"{root}/sent", send_link.sent),
            Route(f"{root}/proxy", absent.entrance),
            Route(f"{root}/proxy", absent.form, methods=["POST"]),
            Route(f"{root}{absent.INSTRUCTIONS_PATH}", absent.instructions, methods=["POST"]),
            Route(f"{root}{NOMINATE_PATH}", nominate.nominate),
            Route(f"{root}{NOMINATE_PATH}", nominate.propose, methods=["POST"]),
            Route(f"{root}{nominate.TAKE_BACK_PATH}", nominate.take_back, methods=["POST"]),
            Route(f"{root}{ANSWER_PATH}", nominate.answer_form),
            Route(f"{root}{ANSWER_PATH}", nominate.answer, methods=["POST"]),
            Route(f"{root}{nominate.PHOTO_PATH}", nominate.photo),
            Route(f"{root}/ready", alive),  # its pages say what does not work
            *routes,
        ],
        middleware=[
            Middleware(AccessLogMiddleware),
            *middleware,
            Middleware(ErrorMiddleware),
            Middleware(_with_body_limits, root),
        ],
    )
    # Such a redirect names the Host header's server, which behind the voting site is not public.
    app.router.redirect_slashes = not root
    app.state.site = desk
    app.state.settings = desk.settings
    app.state.root = root
    return app


def _with_origin_check(app: ASGIApp, origin: str) -> ASGIApp:
    """Return the application behind the check of each request's origin."""
    checked = CsrfMiddleware(app, (origin,), loopback_only=False, exact=True)
    # The voting site asks for instructions, from its own origin.
    return except_at(absent.INSTRUCTIONS_PATH, app, checked)


def _with_body_limits(app: ASGIApp, root: str) -> ASGIApp:
    """Return the application behind the limit on each request's size."""
    with_small_body = BodyLimitMiddleware(app, MAX_BODY_BYTES, BODY_TIMEOUT_S)
    # A proxy form may be as large as a ballot.
    with_forms = except_at(f"{root}/proxy", BodyLimitMiddleware(app), with_small_body)
    return except_at(f"{root}{ANSWER_PATH}", with_upload_limit(app), with_forms)


async def close_portal(app: Starlette) -> None:
    """Close the connections that a portal keeps open."""
    await app.state.sign_in.close()
