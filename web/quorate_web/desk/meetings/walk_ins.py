"""Desk views that add a missing member at the door, and check them in."""

from collections.abc import Sequence

from starlette.responses import Response

from quorate_client import LocalError, Meeting
from quorate_office.meetings.door import set_attendance
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.meetings.walk_ins import WalkIn, add_walk_in
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.members import MemberError, RollRefused
from quorate_office.roll.shares.units import weight_unit
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.meetings.meeting_request import back_to, read_meeting, refusal_text, show
from quorate_web.desk.refusals import describe_error, roll_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.state import keep_recent
from quorate_web.desk.weights import typed_weight
from quorate_web.server.i18n import lazy
from quorate_web.server.request import redirect

PATH = "/meeting/add"
_DOOR = "/meeting/door"


class _Added(dict[str, int]):
    """The number of the member whom each recent form has added, for when it is sent again."""


@desk_page
async def form(ctx: DeskContext) -> Response:
    """Ask for the missing member's name."""
    return await _show(ctx, await read_meeting(ctx))


async def _show(
    ctx: DeskContext, meeting: Meeting, *errors: FieldError, alike: Sequence[Member] = ()
) -> Response:
    is_weighted, unit = await ctx.members(
        lambda it: (it.counts(meeting.terms.groups).is_weighted, weight_unit(it.codes).text)
    )
    return show(
        ctx,
        "walk_in.html",
        meeting,
        422 if errors else 200,
        alike=alike,
        errors=errors,
        filled=ctx.filled,
        is_weighted=is_weighted,
        unit=unit,
    )


@desk_page
async def add(ctx: DeskContext) -> Response:
    """Add a member and check them in, unless somebody on the list may be the same person."""
    meeting = await read_meeting(ctx, numbers=True)
    try:
        found = await ctx.members(lambda directory: _add(ctx, directory, meeting))
    except FormError as invalid:
        return await _show(ctx, meeting, *invalid.errors)
    except MemberError as error:
        field = "display_name" if error.field == "name" else error.field
        return await _show(ctx, meeting, FieldError(field, describe_error(error)))
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    if isinstance(found, list):
        return await _show(ctx, meeting, alike=found)
    try:
        await ctx.members(lambda it: set_attendance(it, meeting.name, found, present=True))
    except (MeetingRefused, LocalError) as error:
        title = lazy("The member is added, but not checked in")
        return back_to(ctx, _DOOR, "warn", [title, refusal_text(error)])
    return redirect(_DOOR, name=meeting.name, added=str(found))


def _add(ctx: DeskContext, directory: Directory, meeting: Meeting) -> int | list[Member]:
    """Return the new member's number, or their look-alikes."""
    name, group, number = (
        ctx.form.value(field) for field in ("display_name", "group", "member_number")
    )
    groups = meeting.terms.groups
    weight = typed_weight(ctx, directory.client)
    new = WalkIn(name, groups[0] if len(groups) == 1 else group, number, weight)
    seen = ctx.filled.get("none_of", ())
    ruled_out = {int(each[:18]) for each in seen if each.isdecimal()}
    added = ctx.desk.state.of(_Added)
    key = ctx.action_id.hex()
    with directory.codes.locked():
        if key not in added:
            found = add_walk_in(directory, meeting, new, is_none_of=ruled_out)
            if isinstance(found, list):
                return found
            keep_recent(added, key, found.number)
        return added[key]
