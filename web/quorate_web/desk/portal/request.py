"""The request context of the portal's pages: the organisation's look, language and rate limit."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import replace
from functools import wraps

from starlette.requests import Request
from starlette.responses import HTMLResponse, PlainTextResponse, Response

from quorate_client import LocalError
from quorate_common.address import client_network
from quorate_web.desk.state import DeskSite
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.locales import negotiate_language
from quorate_web.server.middleware.rate_limit import Rate
from quorate_web.server.page import Page
from quorate_web.server.rendering import Renderer
from quorate_web.site.branding import with_organisation
from quorate_web.site.views import site

PAGES = Rate(120, 120, "the portal's limit on pages")
BUSY = lazy("This did not work just now. Please try again in a minute.")
_RELOAD_EVERY_S = 1.0


class MemberThreads(asyncio.Semaphore):
    """Members get two of the desk's threads at most."""

    def __init__(self) -> None:
        super().__init__(2)


class _Reload:
    """The time at which the organisation's settings are read next."""

    due = 0.0


def current_site(request: Request) -> DeskSite:
    """Return the desk with the organisation's current look, or else with its last good one."""
    desk: DeskSite = request.app.state.site
    reload = desk.state.of(_Reload)
    if time.monotonic() < reload.due:
        return desk
    reload.due = time.monotonic() + _RELOAD_EVERY_S
    with suppress(LocalError):
        settings = with_organisation(request.app.state.settings, desk.folder)
        if settings != desk.settings:
            desk = replace(desk, settings=settings, renderer=Renderer(settings))
            request.app.state.site = desk
    return desk


class Visit:
    """One request to the portal.

    `client` is the network that limits count by. `root` is the portal's path on the voting site,
    or "" if it has a host name of its own.
    """

    def __init__(self, request: Request) -> None:
        self.request = request
        self.desk = current_site(request)
        self.root: str = request.app.state.root
        self.client = client_network(request.client.host[:100]) if request.client else ""
        query = request.query_params
        accepted = request.headers.get("accept-language", "")[:200]
        chosen = (query.get("language") or query.get("lang") or "")[:5]
        self.language = negotiate_language(chosen, accepted, self.desk.settings.language)

    def render_page(self, page: Page, status: int = 200) -> Response:
        """Respond with a page in the portal's layout."""
        renderer = self.desk.renderer
        layout = {
            # The links to other languages append `language=…` to this.
            "again": f"{self.request.scope['path']}?",
            "root": self.root,
            # On the voting site, links stay at whichever of its addresses the member has used.
            "voting_site": "" if self.root else self.desk.served_site,
            # A member comes once, so a file for the styles would only cost a request.
            "styles": renderer.inline_styles,
        }
        html = renderer.render(page.template, self.language, layout | page.variables())
        policy = renderer.inline_policy.decode()
        return HTMLResponse(html, status, {"Content-Security-Policy": policy})


PortalView = Callable[[Visit], Awaitable[Response]]


def portal_page(view: PortalView, rate: Rate = PAGES) -> Callable[[Request], Awaitable[Response]]:
    """Make a rate-limited endpoint of a view."""

    @wraps(view)
    async def endpoint(request: Request) -> Response:
        visit = Visit(request)
        if not visit.desk.rate_limiter.allow(rate, visit.client):
            return PlainTextResponse("Too many requests.\n", 429, {"Retry-After": "60"})
        return await view(visit)

    return endpoint


async def colours(request: Request) -> Response:
    """Return the organisation's colour as a style sheet."""
    current_site(request)
    return await site.colours(request)


async def logo(request: Request) -> Response:
    """Return the organisation's logo."""
    current_site(request)
    return await site.logo(request)
