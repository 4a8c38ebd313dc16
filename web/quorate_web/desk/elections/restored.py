"""The desk's page after a restore: what it has affected, and the step for each."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from functools import partial

from starlette.responses import Response

from quorate_client import Client, MeetingState
from quorate_office.elections import repeating, restores
from quorate_office.sealed import restored
from quorate_web.desk.fields import FieldError, written
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.i18n import lazy
from quorate_web.server.request import redirect

MAX_SHOWN = 50
"""Elections that are shown with their step. Each costs a few calls."""


@desk_page
async def show(ctx: DeskContext) -> Response:
    """List what the restore has affected."""
    return await _form(ctx)


@desk_page
async def hold_again(ctx: DeskContext) -> Response:
    """Draft the repeat of an election, and go to the page that opens it."""
    name = ctx.form.value("name")
    repeat = await ctx.desk.run(lambda client: repeating.hold_again(client, ctx.desk.folder, name))
    if repeat.file and not repeat.is_announced:
        return redirect("/sealed", file=repeat.file)
    return redirect("/election" if repeat.is_announced else "/draft", name=repeat.name)


@desk_page
async def settle(ctx: DeskContext) -> Response:
    """State that the restore which the page showed is dealt with."""
    found = await ctx.desk.run(restores.open_restores)
    times = (each.restore_time.ToMicroseconds() for each in found)
    seen = next((each for each in times if str(each) == ctx.form.value("restored")), None)
    if seen is None:  # another officer was first
        return redirect("/")
    act = await ctx.desk.run(lambda client: restores.settle(client, seen, act_id=ctx.action_id))
    return ctx.after_action(act, lambda: redirect("/"))


@desk_page
async def resume(ctx: DeskContext) -> Response:
    """Resume the elections that the form showed, with the records that came with it."""
    held = await ctx.desk.run(restored.held_elections)
    names = [name for name in held if name in ctx.filled.get("name", ())]
    sent = (each for each in ctx.files.values() if each.name)
    files = [(each.name, each.content) for each in sent] if names else []
    records = await asyncio.to_thread(restored.records_by_election, files, names)
    if len(records) < len(names) and not ctx.form.value("no_record"):
        error = lazy("Choose a record for each election, or state that there is no newer one.")
        return await _form(ctx, [FieldError("no_record", error)])
    if not confirmed(ctx):
        error = lazy("Confirm that the old servers are gone for good.")
        return await _form(ctx, [FieldError("sure", error)])
    act = await ctx.desk.run(lambda client: restored.resume(client, names, records))
    page = redirect("/election", name=names[0]) if len(names) == 1 else redirect("/")
    return ctx.after_action(act, lambda: page)


async def _form(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    names = await ctx.desk.run(restored.held_elections)
    found = await ctx.desk.run(restores.open_restores)
    if not names and not found:
        return redirect("/")

    def describe(client: Client) -> tuple[list[restores.Affected], int]:
        hit = restores.affected_by(client, found)
        shown = [restores.describe(client, ctx.desk.folder, each) for each in hit[:MAX_SHOWN]]
        return shown, len(hit) - len(shown)

    affected, more = await ctx.desk.run(describe)
    return ctx.render_desk(
        "elections/restored.html",
        422 if errors else 200,
        affected=affected,
        errors=errors,
        filled=ctx.filled,
        meetings=[it async for it in ctx.client.list_meetings() if it.state != MeetingState.ENDED],
        more=more,
        names=names,
        restores=found,
        suggested_end=partial(_suggested_end, await ctx.client.cluster_clock(), ctx.zone),
        zone=ctx.zone,
    )


def _suggested_end(now: datetime, zone: str, affected: restores.Affected) -> str:
    """Return the end that makes up for the time since the backup, in whole days."""
    ends = affected.election.end_time.ToDatetime(UTC)
    with suppress(OverflowError):
        ends += timedelta(days=(now - affected.restored_to).days + 1)
    return written(ends, zone)
