"""Desk views of who takes part in a meeting: the door, and the proxies.

A scanned link holds a member's code. So the door's search is posted, and never shows such a text.
"""

import asyncio
from collections.abc import Sequence
from functools import partial

import zxingcpp
from starlette.exceptions import HTTPException
from starlette.responses import JSONResponse, Response

from quorate_client import LocalError, MeetingState
from quorate_office.meetings import door as steps
from quorate_office.meetings.codes import who_has_voted
from quorate_office.meetings.members import MeetingMembers, is_scanned
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.roll.directory import Directory, Member
from quorate_web.desk.fields import FieldError, FormError, read_number
from quorate_web.desk.meetings.meeting_request import (
    back_to,
    meeting_action,
    meeting_name,
    read_meeting,
    read_names,
    refusal_text,
    show,
    with_members,
)
from quorate_web.desk.paging import TablePage, fetch_page
from quorate_web.desk.refusals import DeskError, describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.forms import form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.middleware.security import PERMISSIONS
from quorate_web.server.request import redirect

DOOR, PROXIES = "/meeting/door", "/meeting/proxies"
MAX_SEARCH_CHARS = 1000
MAX_FRAME_PIXELS = 1 << 21
_MAX_FRAME_SIDE_PX = 65_535  # the decoder's limit


@desk_page
async def door(ctx: DeskContext) -> Response:
    """List the members who match the search, each with a button to check in or out."""
    meeting = await read_meeting(ctx, numbers=True)
    among = meeting.present if ctx.query("only") == "present" else None
    without = meeting.present if ctx.query("only") == "absent" else ()

    def read(members: MeetingMembers) -> tuple[TablePage[Member], dict[int, str]]:
        search = partial(members.search, ctx.query("q"), among=among, without=without)
        page = fetch_page(ctx, lambda offset, limit: search(offset=offset, limit=limit))
        shown = {each.number for each in page.rows}
        pairs = ((each.member, each.holder) for each in meeting.proxies)
        return page, members.names({n for pair in pairs if shown.intersection(pair) for n in pair})

    page, names = await with_members(ctx, meeting, read)
    voted = set[int]()
    if meeting.terms.officers_see_voters:
        voted = await ctx.desk.run(lambda client: who_has_voted(client, meeting, page.rows))
    response = show(ctx, "door.html", meeting, names=names, page=page, voted=voted)
    response.headers["Permissions-Policy"] = PERMISSIONS.replace("camera=()", "camera=(self)")
    return response


@desk_page
async def read_frame(ctx: DeskContext) -> Response:
    """Return the text of the QR code in a camera's picture, which has one byte for each pixel."""
    frame, width = ctx.files.get("frame"), _number(ctx, "width")
    size = len(frame.content) if frame else 0
    if frame is None or not 0 < width <= size <= MAX_FRAME_PIXELS or size % width:
        raise HTTPException(400)
    if max(width, size // width) > _MAX_FRAME_SIDE_PX:
        raise HTTPException(400)
    picture = memoryview(frame.content).cast("B", shape=[size // width, width])
    formats = zxingcpp.BarcodeFormats(zxingcpp.BarcodeFormat.QRCode)  # a global would leak at exit
    codes = await asyncio.to_thread(zxingcpp.read_barcodes, picture, formats)
    return JSONResponse({"text": codes[0].text if codes else ""})


@desk_page
async def quorum(ctx: DeskContext) -> Response:
    """Show the attendance alone. Pages with long lists poll this instead of themselves."""
    return show(ctx, "attendance.html", await read_meeting(ctx))


@meeting_action(DOOR)
async def find(ctx: DeskContext) -> Response:
    """Check in the member whose code was scanned. Any other text is searched for."""
    text = form_value(ctx.filled, "q").strip()[:MAX_SEARCH_CHARS]
    if not is_scanned(text):
        return redirect(DOOR, name=meeting_name(ctx), q=text)
    moved = await ctx.desk.members(lambda it: steps.check_in_scanned(it, meeting_name(ctx), text))
    return _report(ctx, moved, present=True)


@meeting_action(DOOR)
async def check(ctx: DeskContext) -> Response:
    """Check a member in or out."""
    name, present = meeting_name(ctx), "arrives" in ctx.filled
    number = _number(ctx, "arrives" if present else "leaves")
    moved = await ctx.desk.members(
        lambda it: steps.set_attendance(it, name, number, present=present)
    )
    return _report(ctx, moved, present=present)


def _number(ctx: DeskContext, field: str) -> int:
    try:
        return read_number(field, form_value(ctx.filled, field))
    except FormError:
        raise DeskError(lazy("This person is not on the member list.")) from None


def _report(ctx: DeskContext, moved: steps.Movement, *, present: bool) -> Response:
    if not present:
        tone, title = "info", lazy("%(name)s is checked out", name=moved.name)
    elif moved.is_new:
        tone, title = "good", lazy("%(name)s is checked in", name=moved.name)
    else:
        tone, title = "warn", lazy("%(name)s is checked in already", name=moved.name)
    return back_to(ctx, DOOR, tone, [title, *map(error_text, moved.notes)])


@desk_page
async def proxies(ctx: DeskContext) -> Response:
    """List the proxies, with the form for another."""
    return await _show_proxies(ctx)


async def _show_proxies(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    meeting = await read_meeting(ctx, numbers=True)
    numbers = {number for each in meeting.proxies for number in (each.member, each.holder)}
    names = await read_names(ctx, meeting, numbers)
    if numbers - names.keys() and meeting.state != MeetingState.ENDED:
        await ctx.desk.run(lambda client: steps.end_stale_proxies(client, meeting.name))
        meeting = await read_meeting(ctx, numbers=True)
    return show(
        ctx,
        "proxies.html",
        meeting,
        422 if errors else 200,
        errors=errors,
        filled=ctx.filled,
        names=names,
        proxies=sorted(meeting.proxies, key=lambda each: names.get(each.member, "").casefold()),
    )


@desk_page
async def suggest(ctx: DeskContext) -> Response:
    """Return the names of a few members who match what has been typed."""
    meeting, text = await read_meeting(ctx), ctx.query("q")[:MAX_SEARCH_CHARS]
    return JSONResponse({"names": await with_members(ctx, meeting, lambda it: it.suggest(text))})


@desk_page
async def give_proxy(ctx: DeskContext) -> Response:
    """Record a proxy."""
    meeting = await read_meeting(ctx)

    def give(directory: Directory) -> list[Text]:
        members = MeetingMembers(directory, meeting.terms)
        member, holder = _read_proxy(ctx, members)
        unique = members.names([member.number, holder.number])
        warning = steps.give_proxy(directory, meeting.name, member, holder).warning
        names = {"holder": unique[holder.number], "member": unique[member.number]}
        title = lazy("%(holder)s holds the proxy of %(member)s", **names)
        return [title, error_text(warning)] if warning else [title]

    try:
        texts = await ctx.desk.members(give)
    except FormError as invalid:
        return await _show_proxies(ctx, invalid.errors)
    except MeetingRefused as error:
        field = "member" if error.outcome.name == "PROXY_EXISTS" else "holder"
        return await _show_proxies(ctx, [FieldError(field, refusal_text(error))])
    return back_to(ctx, PROXIES, "warn" if texts[1:] else "good", texts)


def _read_proxy(ctx: DeskContext, members: MeetingMembers) -> list[Member]:
    """Return the member and the holder. Raises FormError."""
    found, errors = list[Member](), list[FieldError]()
    for field in ("member", "holder"):
        try:
            found.append(members.find(form_value(ctx.filled, field).strip()))
        except LocalError as error:
            errors.append(FieldError(field, describe_error(error)))
    if errors:
        raise FormError(*errors)
    return found


@meeting_action(PROXIES)
async def revoke_proxy(ctx: DeskContext) -> Response:
    """End a proxy."""
    member = _number(ctx, "member")
    await ctx.desk.run(lambda client: steps.revoke_proxy(client, meeting_name(ctx), member))
    return back_to(ctx, PROXIES, "info", [lazy("The proxy is revoked")])
