"""The desk's ASGI application: its routes and middleware."""

from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.middleware import Middleware
from starlette.routing import Mount, Route
from starlette.types import Lifespan

from quorate_web.desk import auth
from quorate_web.desk.auth import AuthMiddleware, DeskSecret
from quorate_web.desk.elections import documents
from quorate_web.desk.elections import routes as elections
from quorate_web.desk.help import help_page
from quorate_web.desk.hosting import routes as hosting
from quorate_web.desk.mail import routes as mail
from quorate_web.desk.meetings import routes as meetings
from quorate_web.desk.meetings.advance import open_with_notice
from quorate_web.desk.members import routes as members
from quorate_web.desk.nominations import routes as nominations
from quorate_web.desk.paper import routes as paper
from quorate_web.desk.refresh import RefreshMiddleware
from quorate_web.desk.request import LOGIN_PATH, RESPONSE_PATH, answer, http_error
from quorate_web.desk.settings import routes as settings
from quorate_web.desk.sharing import routes as sharing
from quorate_web.desk.sign_in import routes as sign_in
from quorate_web.desk.state import DeskSite
from quorate_web.server.middleware.logs import AccessLogMiddleware, ErrorMiddleware
from quorate_web.server.middleware.security import (
    BodyLimitMiddleware,
    CsrfMiddleware,
    SecurityHeadersMiddleware,
)
from quorate_web.server.static_files import StaticFilesApp
from quorate_web.site.views import receipt, results, site
from quorate_web.site.views.small_print import small_print_page

MAX_BODY_BYTES = 64 << 20
"""A list of 500,000 voters has 20 MiB, and a trustee's opening can be larger."""

_POST = ["POST"]
ROUTES = [
    *members.ROUTES,
    *elections.ROUTES,
    *documents.ROUTES,
    *meetings.ROUTES,
    *nominations.ROUTES,
    *paper.ROUTES,
    *mail.ROUTES,
    *hosting.ROUTES,
    *settings.ROUTES,
    *sharing.ROUTES,
    *sign_in.ROUTES,
    Route("/help/{file:path}", help_page),
    Route(RESPONSE_PATH, answer),
    Route("/result.{form:str}", results.result_file),
    Route("/about", site.about_page),  # A ballot's preview leads to this page and the next two.
    Route("/small-print", small_print_page),
    Route("/check", receipt.check_form),
    Route("/check", receipt.check, methods=_POST),
    Route("/looks/colours.css", site.colours),
    Route("/looks/logo", site.logo),
    Mount("/looks", StaticFilesApp()),
    Mount("/booth", StaticFilesApp()),  # A preview needs the voters' style sheet, which is there.
]
"""The routes that the local and the hosted desk share."""


def make_desk(
    desk: DeskSite, key: DeskSecret, lifespan: Lifespan[Starlette] | None = None
) -> Starlette:
    """Return the local desk's application, protected by `key`."""
    app = Starlette(
        routes=[
            Route(LOGIN_PATH, auth.login_form),
            Route(LOGIN_PATH, auth.log_in, methods=_POST),
            *ROUTES,
        ],
        middleware=[  # The first one is the outermost.
            Middleware(AccessLogMiddleware),
            Middleware(SecurityHeadersMiddleware, (), secure=False),
            Middleware(CsrfMiddleware, (), loopback_only=True),
            Middleware(AuthMiddleware, key),
            Middleware(RefreshMiddleware, desk.folder),
            Middleware(BodyLimitMiddleware, MAX_BODY_BYTES),
            Middleware(ErrorMiddleware),
        ],
        exception_handlers={HTTPException: http_error},
        lifespan=lifespan,
    )
    app.state.site = desk
    app.state.key = key
    app.state.open_with_notice = open_with_notice  # for the mail's views, which meetings import
    return app
