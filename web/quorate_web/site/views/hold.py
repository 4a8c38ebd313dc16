"""A response that stays open, for pages in Firefox. `booth/api/hold.js` gives the reason.

It helps only if the proxy takes no further request on the browser's connection. A proxy that sees
to that sends `HEADER`.
"""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import dataclass

from starlette.requests import Request
from starlette.responses import Response, StreamingResponse

from quorate_web.server.request import Site

PATH = "/hold"
HEADER = "Quorate-Hold"
HOLD_S = 45
"""Pages renew it after 30 seconds."""
CONNECTIONS_PER_HOLD = 8
"""Anybody may ask, so these responses get only a small part of the server's connections."""


@dataclass(slots=True)
class Holds:
    """Counts one process's open responses."""

    count: int = 0


async def hold(request: Request) -> Response:
    """Begin a response, and end it after HOLD_S or when the server stops."""
    if HEADER not in request.headers:
        return Response(status_code=204)
    site: Site = request.app.state.site
    holds: Holds = request.app.state.holds
    if holds.count >= site.settings.limits.connections // CONNECTIONS_PER_HOLD:
        return Response(status_code=503)
    return StreamingResponse(_wait(site, holds), media_type="text/event-stream")


async def _wait(site: Site, holds: Holds) -> AsyncIterator[bytes]:
    holds.count += 1
    try:
        yield b":\n\n"  # proxies pass an event stream on at once, and this is an empty comment
        for _ in range(HOLD_S):
            if site.meetings.is_closed:
                return
            await asyncio.sleep(1)
    finally:
        holds.count -= 1
