"""The trustee's page, to use here or to save. Both addresses serve the same file."""

from functools import cache
from pathlib import Path

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from quorate_record.formats.trustee_page import FILE_NAME, build
from quorate_web.server.static_files import StaticFile


@cache
def _page() -> tuple[StaticFile, str]:
    """Return the page as one file, and its content security policy."""
    content, policy = build(Path(__file__).parents[2])
    return StaticFile(FILE_NAME, content), f"{policy}; frame-ancestors 'none'"


async def trustee_page(request: Request) -> Response:
    """Respond with the page, under its own policy: its script is inline."""
    file, policy = _page()
    response = file.respond(request)
    response.headers["Content-Security-Policy"] = policy
    return response


ROUTES = [Route("/trustee/", trustee_page), Route(f"/trustee/{FILE_NAME}", trustee_page)]
