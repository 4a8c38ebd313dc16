"""The desk's page for the officer's statement after a restore."""

import asyncio
from collections.abc import Sequence

from starlette.responses import Response

from quorate_office.sealed import restored
from quorate_web.desk.fields import FieldError
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.forms import form_value
from quorate_web.server.i18n import lazy
from quorate_web.server.request import redirect


@desk_page
async def statement(ctx: DeskContext) -> Response:
    """Ask whether the old cluster is gone, and for its newest records."""
    return await _form(ctx)


@desk_page
async def resume(ctx: DeskContext) -> Response:
    """Resume the elections that the form showed, with the records that came with it."""
    held = await ctx.desk.run(restored.held_elections)
    names = [name for name in held if name in ctx.filled.get("name", ())]
    sent = (each for each in ctx.files.values() if each.name)
    files = [(each.name, each.content) for each in sent] if names else []
    records = await asyncio.to_thread(restored.records_by_election, files, names)
    if len(records) < len(names) and not form_value(ctx.filled, "no_record"):
        error = lazy("Choose a record for each election, or state that there is no newer one.")
        return await _form(ctx, [FieldError("no_record", error)])
    if not confirmed(ctx):
        error = lazy("Confirm that the old servers are gone for good.")
        return await _form(ctx, [FieldError("sure", error)])
    act = await ctx.desk.run(lambda client: restored.resume(client, names, records))
    page = redirect("/election", name=names[0]) if len(names) == 1 else redirect("/")
    return ctx.after_action(act, lambda: page)


async def _form(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    if not (names := await ctx.desk.run(restored.held_elections)):
        return redirect("/")
    status = 422 if errors else 200
    return ctx.render_desk(
        "elections/restored.html", status, names=names, errors=errors, filled=ctx.filled
    )
