"""Desk views that add a missing member at the door, and check them in."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from starlette.responses import Response

from quorate_client import LocalError, Meeting
from quorate_office.meetings.door import set_attendance
from quorate_office.meetings.door_lists import Weights, read_weights
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.meetings.walk_ins import WalkIn, add_walk_in
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.members import MemberError, RollRefused
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.meetings.meeting_request import (
    MeetingFormPage,
    back_to,
    read_meeting,
    refusal_text,
    show_form,
)
from quorate_web.desk.refusals import describe_error, roll_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.state import keep_recent
from quorate_web.desk.weights import typed_weight
from quorate_web.server.form import Form
from quorate_web.server.i18n import lazy
from quorate_web.server.request import redirect

PATH = "/meeting/add"
_DOOR = "/meeting/door"
_MAX_DIGITS = 18


@dataclass(frozen=True, kw_only=True)
class WalkInPage(MeetingFormPage):
    """The form for a missing member."""

    template = "desk/meetings/walk_in.html"

    weights: Weights
    alike: Sequence[Member]
    """The members who may be the same person. The officer has to rule them out."""


class _Added(dict[str, int]):
    """The number of the member whom each recent form has added, for when it is sent again."""


@desk_page
async def form(ctx: DeskContext) -> Response:
    """Ask for the missing member's name."""
    return await _show(ctx, await read_meeting(ctx))


async def _show(
    ctx: DeskContext, meeting: Meeting, *errors: FieldError, alike: Sequence[Member] = ()
) -> Response:
    weights = await ctx.members(lambda directory: read_weights(directory, meeting))
    page = WalkInPage(
        meeting=meeting, filled=ctx.filled, errors=errors, weights=weights, alike=alike
    )
    return show_form(ctx, page)


@desk_page
async def add(ctx: DeskContext) -> Response:
    """Add a member and check them in, unless somebody on the list may be the same person."""
    meeting = await read_meeting(ctx, numbers=True)
    try:
        outcome = await ctx.members(lambda directory: _add(ctx, directory, meeting))
    except FormError as invalid:
        return await _show(ctx, meeting, *invalid.errors)
    except MemberError as error:
        field = "display_name" if error.field == "name" else error.field
        return await _show(ctx, meeting, FieldError(field, describe_error(error)))
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    if isinstance(outcome, list):
        return await _show(ctx, meeting, alike=outcome)

    number = outcome
    try:
        await ctx.members(
            partial(set_attendance, meeting=meeting.name, number=number, present=True)
        )
    except (MeetingRefused, LocalError) as error:
        title = lazy("The member is added, but not checked in")
        return back_to(ctx, _DOOR, "warn", [title, refusal_text(error)])
    return redirect(_DOOR, name=meeting.name, added=str(number))


def parse_walk_in(form: Form, meeting: Meeting, weight: int) -> WalkIn:
    """Return the form's new member. It asks for a group only if the meeting has several."""
    groups = meeting.terms.groups
    return WalkIn(
        name=form.value("display_name"),
        group=groups[0] if len(groups) == 1 else form.value("group"),
        member_number=form.value("member_number"),
        weight=weight,
    )


def _add(ctx: DeskContext, directory: Directory, meeting: Meeting) -> int | list[Member]:
    """Return the new member's number, or their look-alikes."""
    walk_in = parse_walk_in(ctx.form, meeting, typed_weight(ctx, directory.client))
    ruled_out = {
        int(number[:_MAX_DIGITS]) for number in ctx.form.values("none_of") if number.isdecimal()
    }
    added = ctx.desk.state.of(_Added)
    key = ctx.action_id.hex()
    with directory.codes.locked():
        if key not in added:
            outcome = add_walk_in(directory, meeting, walk_in, is_none_of=ruled_out)
            if isinstance(outcome, list):
                return outcome
            keep_recent(added, key, outcome.number)
        return added[key]
