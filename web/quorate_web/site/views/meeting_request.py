"""Helpers for all views of a member's meeting page: the login, the member, and the live meeting.

Rule 1. The stream hands the login to the page's script, which sends it as the field `session`. So
        any web server can take over under any host name, and a page acts only for its own member.
Rule 2. The nodes say who the member is before anything is read, and it is read with their token.
"""

from collections.abc import Awaitable, Callable
from dataclasses import replace
from functools import wraps

from starlette.responses import JSONResponse, Response

from quorate_client import NotFound, Unauthenticated
from quorate_web.server.admission import connection_of
from quorate_web.server.live_meetings import LiveMeeting
from quorate_web.server.request import Endpoint, RequestContext, cross_origin, page, redirect
from quorate_web.server.session import Session, decode_session, decode_value
from quorate_web.site.meeting_member import Member

EVENTS_PATH = "/meeting/events"

_View = Callable[[RequestContext, Session], Awaitable[Response]]


def member_view(view: _View) -> Endpoint:
    """Make an endpoint of a view that needs a login, from the field `session` or the cookie."""

    @wraps(view)
    async def with_session(ctx: RequestContext) -> Response:
        posted = ctx.form.value("session")
        session = decode_session(decode_value(posted)) if posted else ctx.session
        is_script = ctx.request.scope["path"] == EVENTS_PATH or wants_json(ctx)
        try:
            if session is not None and ctx.is_form_of(session):
                ctx.reader.login = session.token
                return await view(ctx, session)
        except Unauthenticated:
            pass  # an expired login is answered like none
        except NotFound:  # or it is for other members
            if is_script:
                return JSONResponse({"outcome": "MEETING_NOT_FOUND"}, 404)
            return ctx.ask_for_own_code(meeting=meeting_name(ctx))
        if is_script:
            return JSONResponse({"outcome": "INVALID_TOKEN"}, 403)
        return redirect("/", meeting=meeting_name(ctx), lost="1")

    return cross_origin(page(with_session))


def meeting_name(ctx: RequestContext) -> str:
    """Return the name of the meeting that the form or the address is about."""
    return ctx.form.value("meeting") or ctx.query("name")


def wants_json(ctx: RequestContext) -> bool:
    """Return whether the page's script has sent the request."""
    return ctx.request.headers.get("accept", "").startswith("application/json")


async def find_member(ctx: RequestContext, session: Session) -> Member:
    """Ask the nodes who the login is in the meeting. Raises Unauthenticated and NotFound."""
    name = meeting_name(ctx)
    mine = await ctx.client.my_meeting(name, session.token)
    ctx.reader.add(name, mine.read_token)
    return Member(mine)


def favour_connection(ctx: RequestContext) -> None:
    """Keep a member's connection for their next ballot, rather than a stranger's."""
    connection = connection_of(ctx.request.scope)
    if connection is not None:
        connection.serves_member = True


async def follow_meeting(ctx: RequestContext, member: Member) -> LiveMeeting:
    """Return the meeting, with a snapshot that shows all that the member has done."""
    favour_connection(ctx)
    site = ctx.site
    read_token = member.mine.read_token
    live = await site.meetings.get(ctx.client, site.attachments, meeting_name(ctx), read_token)
    if member.is_ahead_of(live.snapshot):
        await live.read(cached=False)
    return live


def extend_session(session: Session, member: Member) -> Session:
    """Return the session with the token that lasts for the evening, if there is one."""
    mine = member.mine
    if not mine.token or mine.token_ends is None:
        return session
    return replace(session, token=mine.token, ends=mine.token_ends)
