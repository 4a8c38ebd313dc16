"""The voters' ASGI application: its routes and middleware."""

import asyncio
from collections.abc import Callable, Collection

from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.middleware import Middleware
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Mount, Route
from starlette.types import ASGIApp

from quorate_web.server import messages
from quorate_web.server.admission import AdmissionMiddleware, AdmissionQueue
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.middleware.links import LinkRepairMiddleware
from quorate_web.server.middleware.logs import AccessLogMiddleware, ErrorMiddleware
from quorate_web.server.middleware.security import (
    BodyLimitMiddleware,
    CsrfMiddleware,
    SecurityHeadersMiddleware,
    except_at,
)
from quorate_web.server.readiness import Readiness
from quorate_web.server.rendering import Renderer
from quorate_web.server.request import RequestContext, Site, cross_origin
from quorate_web.server.settings import Settings
from quorate_web.server.static_files import StaticFilesApp
from quorate_web.site.record_cache import RecordCache
from quorate_web.site.views import (
    attachments,
    ballot,
    documents,
    elections,
    hold,
    login,
    meeting,
    portal,
    receipt,
    results,
    site,
)
from quorate_web.site.views.relay import RelayMiddleware
from quorate_web.site.views.sealed_api import ROUTES as SEALED
from quorate_web.site.views.small_print import small_print_page
from quorate_web.site.views.trustee_page import ROUTES as TRUSTEE_PAGE

_ROUTES = [  # tried in this order
    Mount("/sealed", routes=SEALED),
    Route("/booth/", site.booth),
    Route("/", login.login_form),
    Route("/challenge", login.challenge, methods=["POST"]),
    Route("/login", login.log_in, methods=["POST"]),
    Route("/resume", login.resume, methods=["POST"]),
    Route("/welcome", login.welcome),
    Route("/read", login.read_link, methods=["POST"]),
    Route("/switch", login.switch, methods=["POST"]),
    Route("/add-person", login.add_person, methods=["POST"]),
    Route("/refused-sign-in", login.refused_sign_in),
    Route("/logout", login.log_out, methods=["POST"]),
    Route("/elections", elections.my_elections),
    Route("/ballot", ballot.ballot, methods=["GET", "POST"]),
    Route("/review", ballot.check_ballot, methods=["POST"]),
    Route("/cast", ballot.cast, methods=["POST"]),
    Route("/attachments/{digest}", cross_origin(attachments.attachment)),
    Route("/time-left", ballot.time_left),
    Route("/receipt", receipt.receipt, methods=["GET", "POST"]),
    Route("/receipt.ballot", receipt.receipt_file),
    Route("/check", receipt.check_form),
    Route("/check", receipt.check, methods=["POST"]),
    Route("/result", results.result),
    Route("/result.{form:str}", results.result_file),
    Route("/certificate", results.site_certificate),
    *meeting.ROUTES,
    *documents.ROUTES,
    *TRUSTEE_PAGE,
    Route(portal.PREFIX + "{page:path}", portal.portal, methods=["GET", "POST"]),
    Route("/about", site.about_page),
    Route("/small-print", small_print_page),
    Route("/alive", site.alive),
    Route("/ready", site.ready),
    Route(hold.PATH, hold.hold),
    Route("/looks/colours.css", site.colours),
    Route("/looks/logo", site.logo),
    Mount("/looks", StaticFilesApp()),
    Route("/booth/index.html", site.booth),
    Mount("/booth", StaticFilesApp()),
]
_BALLOTS = frozenset(
    {"/cast", "/meeting/cast", "/meeting/cast-all", "/meeting/cast-each", "/sealed/cast"}
)
"""The paths that a busy server serves first."""
_NEVER_QUEUED = ("/alive", "/ready", hold.PATH, "/looks/", "/booth/", portal.PREFIX)
"""They cost little, and a busy server must not look dead. The portal has slots of its own."""


def make_app(
    settings: Settings,
    client: ClusterClient,
    certificate_names: Callable[[], Collection[str]] = tuple,
) -> Starlette:
    """Return the application. `certificate_names` returns the host names of its certificate."""
    client.reads_as_officer = False
    site_urls = settings.urls
    queue = AdmissionQueue()
    is_plain_http = settings.certificate is None and not settings.behind_proxy
    app = Starlette(
        routes=_ROUTES,
        middleware=[  # The first one is the outermost.
            Middleware(AccessLogMiddleware),
            Middleware(SecurityHeadersMiddleware, site_urls, secure=not is_plain_http),
            Middleware(RelayMiddleware),
            Middleware(
                CsrfMiddleware,
                site_urls,
                loopback_only=is_plain_http,
                certificate_names=certificate_names,
            ),
            Middleware(LinkRepairMiddleware),
            Middleware(_with_body_limits),
            Middleware(ErrorMiddleware),
            Middleware(AdmissionMiddleware, queue, _BALLOTS, _NEVER_QUEUED),
        ],
        exception_handlers={HTTPException: _http_error},
    )
    app.state.site = Site(settings, client, Renderer(settings))
    app.state.queue = queue
    app.state.portal_slots = asyncio.Semaphore(portal.SLOTS)
    app.state.upload_slots = asyncio.Semaphore(portal.SLOTS)
    app.state.holds = hold.Holds()
    app.state.records = RecordCache(client)
    app.state.readiness = Readiness(client)
    return app


def _with_body_limits(app: ASGIApp) -> ASGIApp:
    """Return the application behind the limit on each request's size."""
    return except_at(portal.UPLOAD_PATH, portal.with_upload_limit(app), BodyLimitMiddleware(app))


async def _http_error(request: Request, error: Exception) -> Response:
    """Render an HTTP error as a page."""
    status = error.status_code if isinstance(error, HTTPException) else 500
    return RequestContext(request, {}).show_message(messages.http_error_text(status), status=status)
