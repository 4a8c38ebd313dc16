"""Candidates' photos and long statements, by their hash."""

import re

from starlette.exceptions import HTTPException
from starlette.responses import Response

from quorate_client import NotFound
from quorate_common.attachments import photo_type
from quorate_web.server.request import RequestContext, page

_IMMUTABLE = "private, max-age=86400, immutable"


@page
async def attachment(ctx: RequestContext) -> Response:
    """Return a file. Anything but a photo is plain text, so that no browser runs it."""
    digest = ctx.request.path_params["digest"]
    if not re.fullmatch("[0-9a-f]{64}", digest):
        raise HTTPException(404)
    try:
        content = await ctx.site.attachments.get(ctx.client, digest)
    except NotFound:
        raise HTTPException(404) from None
    media_type = photo_type(content) or "text/plain"
    return Response(content, media_type=media_type, headers={"Cache-Control": _IMMUTABLE})
