"""The desk's page for the officer's statement after a restore."""

import asyncio
from collections.abc import Sequence
from functools import partial

from starlette.responses import Response

from quorate_client import ActionOutcome
from quorate_common.data_format import DataFormat
from quorate_office.sealed import restored
from quorate_web.desk.fields import FieldError
from quorate_web.desk.refusals import action_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.forms import form_value
from quorate_web.server.i18n import lazy
from quorate_web.server.request import redirect


async def held_elections(ctx: DeskContext) -> list[str]:
    """Return the names of the elections that are on hold. Older nodes have none."""
    is_known = (await ctx.client.get_roll_head()).data_format >= DataFormat.SEALED_V4
    return await ctx.client.list_held_elections() if is_known else []


@desk_page
async def statement(ctx: DeskContext) -> Response:
    """Ask whether the old cluster is gone, and for its newest records."""
    return await _form(ctx)


@desk_page
async def resume(ctx: DeskContext) -> Response:
    """Resume the elections that the form showed, with the records that came with it."""
    names = [name for name in await held_elections(ctx) if name in ctx.filled.get("name", ())]
    sent = (each for each in ctx.files.values() if each.name)
    files = [(each.name, each.content) for each in sent] if names else []
    records = await asyncio.to_thread(restored.records_by_election, files, names)
    lacking = [name for name in names if name not in records]
    if lacking and not form_value(ctx.filled, "no_record"):
        error = lazy("Choose a record for each election, or state that there is no newer one.")
        return await _form(ctx, [FieldError("no_record", error)])
    if not confirmed(ctx):
        error = lazy("Confirm that the old servers are gone for good.")
        return await _form(ctx, [FieldError("sure", error)])
    for name in (*records, *lacking):  # a refused record stops the others
        act = await ctx.desk.run(partial(restored.resume, name=name, record=records.get(name)))
        if act.outcome != ActionOutcome.DONE:
            return ctx.show_message(*action_error(act), status=409)
    return redirect("/election", name=names[0]) if len(names) == 1 else redirect("/")


async def _form(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    if not (names := await held_elections(ctx)):
        return redirect("/")
    status = 422 if errors else 200
    return ctx.render_desk(
        "elections/restored.html", status, names=names, errors=errors, filled=ctx.filled
    )
