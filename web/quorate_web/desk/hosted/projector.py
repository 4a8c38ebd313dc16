"""The projector's link: it shows one meeting's screen without a sign-in, and nothing else.

Its token is in the fragment, which browsers never send, so no log has it. A script exchanges it for
a cookie. The accounts keep its hash, so it works at every desk that shares them.
"""

from contextlib import suppress
from dataclasses import dataclass, field
from urllib.parse import urlencode

from starlette.responses import Response
from starlette.routing import Route

from quorate_client import Meeting, NotFound
from quorate_web.desk.hosted.access import access_of, signed_in
from quorate_web.desk.meetings.chair import projector_page
from quorate_web.desk.meetings.meeting_request import back_to, read_meeting
from quorate_web.desk.request import DeskContext, NeedsServersPage, desk_page, offline_page
from quorate_web.server.i18n import lazy
from quorate_web.server.page import Page

PATH = "/projector"
_OPEN = f"{PATH}/open"
_COOKIE = "projector"


@dataclass(frozen=True, kw_only=True)
class ProjectorLinkPage(Page):
    """A new link for the projector."""

    template = "desk/hosted/projector_link.html"

    link: str = field(repr=False)
    meeting: Meeting


@dataclass(frozen=True, kw_only=True)
class ProjectorOpenPage(Page):
    """The page that a link opens, or the notice that the link no longer works."""

    template = "desk/hosted/projector_open.html"

    is_refused: bool


@desk_page
async def make_link(ctx: DeskContext) -> Response:
    """Show a new link. The meeting's earlier one stops working."""
    meeting = await read_meeting(ctx)
    access = access_of(ctx)
    me = signed_in(ctx).officer
    meeting_id = meeting.terms.meeting_id
    token = await access.change(lambda accounts: accounts.link_projector(meeting_id, me))
    query = urlencode({"name": meeting.name})
    link = f"{access.party.origin}{_OPEN}?{query}#{token}"
    return ctx.render_page(ProjectorLinkPage(link=link, meeting=meeting))


@desk_page
async def revoke_link(ctx: DeskContext) -> Response:
    """End the meeting's link."""
    meeting = await read_meeting(ctx)
    await access_of(ctx).change(
        lambda accounts: accounts.unlink_projector(meeting.terms.meeting_id)
    )
    return back_to(ctx, "/meeting", "info", [lazy("The projector's link no longer works")])


@offline_page
async def open_link(ctx: DeskContext) -> Response:
    """Serve the script that sends the link's token. The page is the same for all."""
    return ctx.render_page(ProjectorOpenPage(is_refused=False))


@offline_page
async def keep_token(ctx: DeskContext) -> Response:
    """Put a token that works into the cookie."""
    access = access_of(ctx)
    token = ctx.form.value("token")
    accounts = await access.accounts()
    if not accounts.projected_meeting(token):
        return Response(status_code=403)
    response = Response(status_code=204)
    secure = access.party.origin.startswith("https:")
    response.set_cookie(_COOKIE, token, path=PATH, secure=secure, httponly=True, samesite="strict")
    return response


@offline_page
async def screen(ctx: DeskContext) -> Response:
    """Show the projector page of the meeting that the cookie's token is for."""
    token = ctx.request.cookies.get(_COOKIE, "")
    accounts = await access_of(ctx).accounts()
    meeting_id = accounts.projected_meeting(token)
    if not meeting_id:
        return _refuse_link(ctx)
    if ctx.is_unreachable:
        return ctx.render_page(NeedsServersPage(), 503)
    # An unknown name is answered like another meeting's, which may be for members only.
    with suppress(NotFound):
        meeting = await read_meeting(ctx)
        if meeting.terms.meeting_id.hex() == meeting_id:
            return await projector_page(ctx, ctx.query("name"), read_only=True)
    return _refuse_link(ctx)


def _refuse_link(ctx: DeskContext) -> Response:
    # After an error status, a screen that refreshes itself would keep its last picture.
    status = 200 if ctx.is_refresh else 403
    return ctx.render_page(ProjectorOpenPage(is_refused=True), status)


_POST = ["POST"]
PUBLIC_ROUTES = [
    Route(PATH, screen),
    Route(_OPEN, open_link),
    Route(_OPEN, keep_token, methods=_POST),
]
ROUTES = [
    Route("/meeting/projector/link", make_link, methods=_POST),
    Route("/meeting/projector/revoke", revoke_link, methods=_POST),
]
