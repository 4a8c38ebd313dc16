"""What the portal's pages share: the organisation's look, the language and the rate limit."""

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
from quorate_web.server.rendering import Renderer
from quorate_web.site.branding import with_organisation
from quorate_web.site.views import site

PAGES = Rate(120, 120, "the portal's limit on pages")
BUSY = lazy("This did not work just now. Please try again in a minute.")
_LOOK_EVERY_S = 1.0


class _Look:
    """When the organisation's settings are read next."""

    due = 0.0


def current_site(request: Request) -> DeskSite:
    """Return the desk with the look that the voting site has, or else with its last good one."""
    desk: DeskSite = request.app.state.site
    if time.monotonic() >= (look := desk.state.of(_Look)).due:
        look.due = time.monotonic() + _LOOK_EVERY_S
        with suppress(LocalError):
            configured = request.app.state.settings
            if (settings := with_organisation(configured, desk.folder)) != desk.settings:
                desk = replace(desk, settings=settings, renderer=Renderer(settings))
                request.app.state.site = desk
    return desk


class Visit:
    """One request to the portal. `client` is the network that limits count by."""

    def __init__(self, request: Request) -> None:
        self.request, self.desk = request, current_site(request)
        self.client = client_network(request.client.host[:100]) if request.client else ""
        query = request.query_params
        accepted = request.headers.get("accept-language", "")[:200]
        chosen = (query.get("language") or query.get("lang") or "")[:5]
        self.language = negotiate_language(chosen, accepted, self.desk.settings.language)

    def render(self, template: str, status: int = 200, **variables: object) -> Response:
        """Respond with one of the portal's templates."""
        common = {"again": f"{self.request.scope['path']}?", "voting_site": self.desk.served_site}
        renderer = self.desk.renderer
        common["styles"] = (
            renderer.inline_styles
        )  # a member comes once, so files only cost requests
        page = renderer.render(f"desk/portal/{template}", self.language, common | variables)
        policy = renderer.inline_policy.decode()
        return HTMLResponse(page, status, {"Content-Security-Policy": policy})


def portal_page(
    view: Callable[[Visit], Awaitable[Response]], rate: Rate = PAGES
) -> Callable[[Request], Awaitable[Response]]:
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
