"""Desk views for filling a seat again, when its winner declines or must choose."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import Client, LocalError, NotFound
from quorate_client.validation import parse_time
from quorate_common.messages import message_of
from quorate_office.elections import decision_rules, refilling
from quorate_office.elections.refilling import Refill
from quorate_office.meetings import votes
from quorate_office.meetings.doubts import DoubtError
from quorate_office.meetings.refilling import add_refill
from quorate_office.results.seats import note_new_vote, read_seats
from quorate_office.sealed.election_files import file_for
from quorate_office.votes.lookup import look_up, look_up_or_none
from quorate_web.desk.elections.decisions import announce_further_vote
from quorate_web.desk.elections.election_form import usual_end
from quorate_web.desk.fields import FieldError, FormError, read_timestamp
from quorate_web.desk.hosting.before_opening import Card, check_before_opening
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page, readable_codes
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

_FIELD_OF_ERROR = {
    "seat-winner-stands": "added",
    "seat-without-candidate": "added",
    "end-passed": "ends",
}


@dataclass(frozen=True, kw_only=True)
class SeatPage(Page):
    """The form for a new vote on one seat."""

    template = "desk/elections/seat.html"

    refill: Refill
    obstacle: Text | None
    """Why no new vote can open now."""
    draft_url: str
    """The page of the new vote's draft, if an earlier attempt has left one."""
    ends: str
    zone: str
    preflight: Card | None
    filled: FormFields
    errors: Sequence[FieldError]
    error: Text | None
    unsure: bool


@desk_page
async def form(ctx: DeskContext) -> Response:
    """Show the form for a new vote on a seat."""
    return await _show(ctx, await _read_refill(ctx, ctx.query("name"), ctx.query("seat")))


@desk_page
async def fill(ctx: DeskContext) -> Response:
    """Open the new vote. A secret ballot is written to a file, and its setup begins."""
    refill = await _read_refill(ctx, ctx.form.value("name"), ctx.form.value("seat"))
    seen_name = ctx.form.value("new_name")
    if seen_name != refill.name:  # a second click, or a colleague was faster
        if await ctx.desk.run(partial(look_up_or_none, name=seen_name)):
            return await _note(ctx, seen_name)
        return redirect("/election/seat", name=refill.seat.first.name, seat=str(refill.seat.number))
    names = [*ctx.form.values("candidates"), *ctx.form.lines("added")]
    try:
        if refill.seat.first.meeting:
            return await _open_in_meeting(ctx, refill, names)
        return await _open(ctx, refill, names)
    except FormError as invalid:
        return await _show(ctx, refill, invalid.errors[0])
    except LocalError as error:
        code = getattr(message_of(error), "code", "")
        if code == "seat-unnoted":  # the new vote's page says so, and offers the remark
            return redirect("/election", name=refill.name)
        field = _FIELD_OF_ERROR.get(code)
        problem = describe_error(error)
        return await _show(ctx, refill, FieldError(field, problem) if field else problem)


@desk_page
async def remark(ctx: DeskContext) -> Response:
    """Add the remark that an interruption has kept from the first result."""
    return await _note(ctx, ctx.form.value("name"))


async def _note(ctx: DeskContext, name: str) -> Response:
    await ctx.desk.run(partial(note_new_vote, folder=ctx.desk.folder, name=name))
    return redirect("/election", name=name)


async def _open(ctx: DeskContext, refill: Refill, names: Sequence[str]) -> Response:
    folder = ctx.desk.folder
    ends = parse_time(read_timestamp("ends", ctx.form.text("ends"), ctx.form.text("zone")))
    planned = await ctx.desk.run(
        lambda client: refilling.plan_refill(client, folder, refill, names, ends)
    )
    if planned.sealed is None:
        if not confirmed(ctx):
            return await _show(ctx, refill, unsure=True)
        return await announce_further_vote(ctx, planned)

    path = file_for(folder, planned.name)
    await ctx.desk.run(lambda client: decision_rules.write_runoff(client, planned, path))
    return redirect("/sealed", file=path.name)


async def _open_in_meeting(ctx: DeskContext, refill: Refill, names: Sequence[str]) -> Response:
    if not confirmed(ctx):
        return await _show(ctx, refill, unsure=True)
    folder = ctx.desk.folder
    meeting = refill.seat.first.meeting

    def add_and_open(client: Client) -> None:
        name = add_refill(client, folder, refill, names)
        # After a doubt the vote waits on the agenda, whose button shows the doubt and asks.
        with suppress(DoubtError):
            codes = readable_codes(ctx)
            votes.open_vote(client, folder, meeting, name, codes=codes, accepts=lambda _: False)

    await ctx.desk.run(add_and_open)
    return redirect("/meeting", name=meeting)


async def _read_refill(ctx: DeskContext, name: str, number: str) -> Refill:
    """Return the next new vote on the seat that a link or a form names. Raises NotFound."""
    folder = ctx.desk.folder
    language = ctx.title_language

    def read(client: Client) -> Refill:
        for seat in read_seats(client, folder, look_up(client, name)):
            if (seat.first.name, str(seat.number)) == (name, number):
                return refilling.prepare(client, folder, seat, language)
        raise NotFound(f"nobody has won this seat in {name}")

    return await ctx.desk.run(read)


async def _show(
    ctx: DeskContext,
    refill: Refill,
    error: FieldError | Text | None = None,
    *,
    unsure: bool = False,
) -> Response:
    seat = refill.seat
    obstacle = None
    try:
        await ctx.desk.run(partial(refilling.require_ready, seat=seat))
    except LocalError as refusal:
        obstacle = describe_error(refusal)
    preflight = None
    if not (obstacle or seat.first.is_sealed or seat.first.meeting):
        query = urlencode({"name": seat.first.name, "seat": seat.number})
        preflight = await check_before_opening(ctx, seat.groups, f"/election/seat?{query}")
    page = SeatPage(
        refill=refill,
        obstacle=obstacle,
        draft_url=await _draft_url(ctx, refill),
        ends=usual_end(await ctx.client.cluster_clock(), ctx.zone),
        zone=ctx.form.value("zone") or ctx.zone,
        preflight=preflight,
        filled=ctx.filled,
        errors=[error] if isinstance(error, FieldError) else [],
        error=None if isinstance(error, FieldError) else error,
        unsure=unsure,
    )
    return ctx.render_page(page, 422 if error or unsure else 200)


async def _draft_url(ctx: DeskContext, refill: Refill) -> str:
    draft = await ctx.desk.run(partial(refilling.find_draft, folder=ctx.desk.folder, refill=refill))
    if draft is None:
        return ""
    if draft.file:
        return f"/sealed?{urlencode({'file': draft.file.name})}"
    return f"/draft?{urlencode({'name': draft.name})}"
