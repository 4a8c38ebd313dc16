"""Desk views that delete an election's ballots or mail records, or set a retention period."""

import asyncio
import re
from collections.abc import Sequence
from datetime import timedelta
from functools import partial

from starlette.responses import Response

from quorate_client.api.deletion import SECOND
from quorate_office.elections import deleting
from quorate_record.action_types import MAX_RETENTION_S
from quorate_web.desk.elections.elections import ask_to_confirm, submit
from quorate_web.desk.elections.status import read_status
from quorate_web.desk.fields import FieldError
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.i18n import lazy
from quorate_web.server.request import redirect

DAY = timedelta(days=1)
MAX_DAYS = MAX_RETENTION_S * SECOND // DAY
_DAYS = re.compile(r"[0-9]{1,5}")


@desk_page
async def delete(ctx: DeskContext) -> Response:
    """Delete a finished election's ballots."""
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    work = partial(deleting.delete, folder=ctx.desk.folder, act_id=ctx.action_id)
    return await submit(ctx, lambda client, name: work(client, name=name)[0])


@desk_page
async def forget_mail(ctx: DeskContext) -> Response:
    """Delete a finished election's mail records."""
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    name = ctx.form.value("name")
    if (await read_status(ctx, name)).may_forget_mail:
        await asyncio.to_thread(mailer_for(ctx.desk).forget, name)
    return redirect("/election", name=name)


@desk_page
async def retention(ctx: DeskContext) -> Response:
    """Show the retention period as a form."""
    return await _form(ctx)


@desk_page
async def set_retention(ctx: DeskContext) -> Response:
    """Switch the period off, or show what a new one deletes and set it once that is confirmed."""
    period = None
    if not ctx.form.value("off"):
        days = ctx.form.text("days")
        if not _DAYS.fullmatch(days) or not 1 <= int(days) <= MAX_DAYS:
            error = lazy("Enter a number of days from 1 to %(most)s.", most=MAX_DAYS)
            return await _form(ctx, [FieldError("days", error)])
        period = int(days) * DAY
        if not confirmed(ctx):
            due = await ctx.desk.run(partial(deleting.plan_retention, period=period))
            return ctx.render_desk("elections/retention_review.html", days=int(days), due=due)
    act = await ctx.client.set_retention(period, act_id=ctx.action_id)
    return ctx.after_action(act, lambda: redirect("/settings/retention", saved="yes"))


async def _form(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    period = await ctx.client.get_retention()
    return ctx.render_desk(
        "elections/retention.html",
        422 if errors else 200,
        days=period // DAY if period and not period % DAY else 0,
        errors=errors,
        filled=ctx.filled,
        is_saved=bool(ctx.query("saved")),
        seconds=period // SECOND if period else 0,
    )
