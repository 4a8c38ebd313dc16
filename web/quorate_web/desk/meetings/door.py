"""Desk views of who takes part in a meeting: the door, and the proxies.

A scanned link holds a member's code. So the door's search is posted, and never shows such a text.
"""

import asyncio
from collections.abc import Mapping, Sequence

import zxingcpp
from starlette.exceptions import HTTPException
from starlette.responses import JSONResponse, Response

from quorate_client import Client, LocalError, Meeting, VoteState
from quorate_office.meetings import attendance
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.members import Member, search_members
from quorate_web.desk.fields import FieldError, FormError, read_number
from quorate_web.desk.meetings.meeting_request import (
    back_to,
    meeting_action,
    meeting_name,
    read_meeting,
    read_members,
    refusal_text,
    show,
)
from quorate_web.desk.paging import paginate
from quorate_web.desk.refusals import DeskError, describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.forms import form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.middleware.security import PERMISSIONS
from quorate_web.server.request import redirect

DOOR, PROXIES = "/meeting/door", "/meeting/proxies"
MAX_SEARCH_CHARS = 1000
MAX_FRAME_PIXELS = 1 << 21
_MAX_FRAME_SIDE_PX = 65_535  # the decoder's limit
_QR_CODES = zxingcpp.BarcodeFormats(zxingcpp.BarcodeFormat.QRCode)


@desk_page
async def door(ctx: DeskContext) -> Response:
    """List the members who match the search, each with a button to check in or out."""
    meeting = await read_meeting(ctx, numbers=True)
    members = await read_members(ctx, meeting)
    found = search_members(members, ctx.query("q"))
    if only := ctx.query("only"):
        found = [each for each in found if (each.number in meeting.present) == (only == "present")]
    response = show(
        ctx,
        "door.html",
        meeting,
        names=attendance.unique_names(members),
        page=paginate(ctx, found),
        total=len(members),
    )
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
    codes = await asyncio.to_thread(zxingcpp.read_barcodes, picture, _QR_CODES)
    return JSONResponse({"text": codes[0].text if codes else ""})


@desk_page
async def quorum(ctx: DeskContext) -> Response:
    """Show the attendance alone. Pages with long lists poll this instead of themselves."""
    return show(ctx, "attendance.html", await read_meeting(ctx))


@meeting_action(DOOR)
async def find(ctx: DeskContext) -> Response:
    """Check in the member whose code was scanned. Any other text is searched for."""
    text = form_value(ctx.filled, "q").strip()[:MAX_SEARCH_CHARS]
    if not attendance.is_scanned(text):
        return redirect(DOOR, name=meeting_name(ctx), q=text)
    meeting = await read_meeting(ctx, numbers=True)
    members = await read_members(ctx, meeting)

    def look_up(client: Client) -> Member | None:
        return attendance.scanned_member(client, CodeList(ctx.desk.letters), members, text)

    if (member := await ctx.desk.run(look_up)) is None:
        raise DeskError(lazy("This code belongs to no member of the meeting. Search by name."))
    return await _set_attendance(ctx, meeting, members, member.number, present=True)


@meeting_action(DOOR)
async def check(ctx: DeskContext) -> Response:
    """Check a member in or out."""
    meeting = await read_meeting(ctx, numbers=True)
    members, present = await read_members(ctx, meeting), "arrives" in ctx.filled
    number = _number(ctx, "arrives" if present else "leaves")
    return await _set_attendance(ctx, meeting, members, number, present=present)


def _number(ctx: DeskContext, field: str) -> int:
    try:
        return read_number(field, form_value(ctx.filled, field))
    except FormError:
        raise DeskError(lazy("There is no such voter on the roll.")) from None


async def _set_attendance(
    ctx: DeskContext, before: Meeting, members: Sequence[Member], number: int, *, present: bool
) -> Response:
    require(await ctx.client.set_attendance(before.name, number, present=present))
    names = attendance.unique_names(members)
    name = names.get(number, str(number))
    if present and number in before.present:
        return back_to(ctx, DOOR, "warn", [lazy("%(name)s is checked in already", name=name)])
    if present:
        texts = [lazy("%(name)s is checked in", name=name), *_on_arrival(before, names, number)]
        return back_to(ctx, DOOR, "good", texts)
    texts = [lazy("%(name)s is checked out", name=name), *_on_leaving(before, names, number)]
    return back_to(ctx, DOOR, "info", texts)


def _represented(meeting: Meeting, names: Mapping[int, str], holder: int) -> str:
    held = (each.member for each in meeting.proxies if each.holder == holder)
    return ", ".join(sorted(names.get(each, str(each)) for each in held))


def _on_arrival(before: Meeting, names: Mapping[int, str], number: int) -> list[Text]:
    texts = [
        lazy("Their proxy for %(name)s has ended.", name=names.get(each.holder, ""))
        for each in before.proxies
        if each.member == number
    ]
    if held := _represented(before, names, number):
        texts.append(lazy("They also vote for: %(names)s.", names=held))
    is_voting = before.current is not None and before.current.state == VoteState.OPEN
    if is_voting and before.entitled and number not in before.entitled.present:
        texts.append(lazy("A vote is open already. They can vote from the next one on."))
    return texts


def _on_leaving(before: Meeting, names: Mapping[int, str], number: int) -> list[Text]:
    if held := _represented(before, names, number):
        return [lazy("Until they return, nobody represents: %(names)s.", names=held)]
    return [
        lazy("%(name)s votes for them from the next vote on.", name=names.get(each.holder, ""))
        for each in before.proxies
        if each.member == number and each.holder in before.present
    ]


@desk_page
async def proxies(ctx: DeskContext) -> Response:
    """List the proxies, with the form for another."""
    meeting = await read_meeting(ctx, numbers=True)
    return _show_proxies(ctx, meeting, await read_members(ctx, meeting))


def _show_proxies(
    ctx: DeskContext, meeting: Meeting, members: Sequence[Member], errors: Sequence[FieldError] = ()
) -> Response:
    names = attendance.unique_names(members)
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
async def give_proxy(ctx: DeskContext) -> Response:
    """Record a proxy."""
    meeting = await read_meeting(ctx, numbers=True)
    members = await read_members(ctx, meeting)
    try:
        member, holder = _read_proxy(ctx, members)
        given = await ctx.desk.run(
            lambda client: attendance.give_proxy(
                client, CodeList(ctx.desk.letters), meeting.name, member, holder
            )
        )
    except FormError as invalid:
        return _show_proxies(ctx, meeting, members, invalid.errors)
    except MeetingRefused as error:
        field = "member" if error.outcome.name == "PROXY_EXISTS" else "holder"
        return _show_proxies(ctx, meeting, members, [FieldError(field, refusal_text(error))])
    names = {"holder": holder.display_name, "member": member.display_name}
    texts = [lazy("%(holder)s holds the proxy of %(member)s", **names)]
    if not given.derived:
        texts.append(
            lazy("This desk lacks the holder's code, so this proxy cannot vote in secret.")
        )
    return back_to(ctx, PROXIES, "good" if given.derived else "warn", texts)


def _read_proxy(ctx: DeskContext, members: Sequence[Member]) -> tuple[Member, Member]:
    """Return the member and the holder. Raises FormError."""
    found, errors = list[Member](), list[FieldError]()
    for field in ("member", "holder"):
        try:
            found.append(attendance.find_member(members, form_value(ctx.filled, field).strip()))
        except LocalError as error:
            errors.append(FieldError(field, describe_error(error)))
    if errors:
        raise FormError(*errors)
    if found[0] == found[1]:
        raise FormError(FieldError("holder", lazy("Choose two different members.")))
    return found[0], found[1]


@meeting_action(PROXIES)
async def revoke_proxy(ctx: DeskContext) -> Response:
    """End a proxy."""
    member = _number(ctx, "member")
    require(await ctx.client.revoke_proxy(meeting_name(ctx), member))
    return back_to(ctx, PROXIES, "info", [lazy("The proxy is revoked")])
