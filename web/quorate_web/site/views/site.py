"""The site's fixed content: booth, colour, logo and about page; and the health checks."""

from dataclasses import dataclass
from functools import cache
from hashlib import sha256

from starlette.requests import Request
from starlette.responses import FileResponse, PlainTextResponse, Response
from starlette.staticfiles import NotModifiedResponse

from quorate_office.checks.cluster_header import CLUSTER_HEADER
from quorate_web.server.middleware.security import content_security_policy, cors_headers
from quorate_web.server.page import Page
from quorate_web.server.request import RequestContext, page
from quorate_web.server.settings import LOGO_TYPES
from quorate_web.server.static_files import REVALIDATE, colour_styles, static_files

LOGO_KEPT_S = 3600
"""How long browsers keep a logo. Its file can be replaced while pages name the former version."""


@dataclass(frozen=True, kw_only=True)
class AboutPage(Page):
    """The explanation of how voting works."""

    template = "about.html"


def revalidated(request: Request, response: Response) -> Response:
    """Return a response that has an ETag, or 304 if the browser has that version."""
    response.headers["Cache-Control"] = REVALIDATE
    is_unchanged = request.headers.get("if-none-match", "") == response.headers["etag"]
    return NotModifiedResponse(response.headers) if is_unchanged else response


@page
async def about_page(ctx: RequestContext) -> Response:
    """Explain how voting works, and whom voters must trust."""
    return ctx.render_page(AboutPage())


async def booth(request: Request) -> Response:
    """Return the booth's page, under a policy that names the scripts inside it."""
    response = static_files()["/booth/"].respond(request)
    urls = tuple(request.app.state.site.settings.urls)
    response.headers["Content-Security-Policy"] = _booth_policy(urls)
    response.headers["No-Vary-Search"] = "params"  # one cached copy serves every link
    response.headers["Cache-Control"] = REVALIDATE  # so no link may pin it with `?v=`
    return response


@cache
def _booth_policy(site_urls: tuple[str, ...]) -> str:
    return content_security_policy(site_urls, static_files()["/booth/"].content.decode())


async def alive(_request: Request) -> Response:
    """Report to a load balancer that this server runs, whether or not a node answers."""
    return PlainTextResponse("alive\n")


async def ready(request: Request) -> Response:
    """Report to another page or a load balancer whether ballots can be cast here now."""
    headers = cors_headers(request, request.app.state.site.settings.urls)
    readiness = request.app.state.readiness
    if await readiness.is_ready():
        headers[CLUSTER_HEADER] = readiness.cluster.hex()
        return PlainTextResponse("ready\n", headers=headers)
    return PlainTextResponse("no node answers\n", 503, headers)


async def colours(request: Request) -> Response:
    """Return the organisation's colour as a style sheet."""
    return colour_styles(request.app.state.site.settings.colour).respond(request)


async def logo(request: Request) -> Response:
    """Return the organisation's logo."""
    site = request.app.state.site
    file = site.settings.logo
    if file is None or not (site.logo or file.is_file()):
        return PlainTextResponse("There is none.\n", 404)
    media_type = LOGO_TYPES[file.suffix.lower()]
    if site.logo:  # A shared desk's logo comes from the cluster, and is in no file.
        headers = {"ETag": f'"{sha256(site.logo).hexdigest()}"'}
        response = Response(site.logo, headers=headers, media_type=media_type)
    else:
        response = FileResponse(file, media_type=media_type, stat_result=file.stat())
    response = revalidated(request, response)
    if request.url.query == site.renderer.logo_query:
        response.headers["Cache-Control"] = f"max-age={LOGO_KEPT_S}"
    return response
