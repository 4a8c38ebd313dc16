"""Desk views that delete an election's ballots or mail records, or set a retention period."""

import asyncio
import re
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta
from functools import partial

from starlette.responses import Response

from quorate_client import ActionResult, Client
from quorate_client.api.deletion import SECOND
from quorate_office.elections import deleting
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election
from quorate_record.retention import MAX_RETENTION_S
from quorate_web.desk.elections.elections import ask_to_confirm, submit
from quorate_web.desk.elections.status import find_status
from quorate_web.desk.fields import FieldError
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import lazy
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

DAY = timedelta(days=1)
MAX_DAYS = MAX_RETENTION_S * SECOND // DAY
_DAYS = re.compile(r"[0-9]{1,5}")


@dataclass(frozen=True, kw_only=True)
class RetentionPage(Page):
    """The retention period, after which a finished election's ballots are deleted."""

    template = "desk/elections/retention.html"

    seconds: int
    """0 if there is no period."""
    days: int
    """0 unless the period is a whole number of days."""
    is_saved: bool
    filled: FormFields
    errors: Sequence[FieldError]


@dataclass(frozen=True, kw_only=True)
class RetentionReviewPage(Page):
    """The question before a new retention period is set."""

    template = "desk/elections/retention_review.html"

    days: int
    due: Sequence[Election]
    """The elections whose ballots it deletes at once."""


@desk_page
async def delete(ctx: DeskContext) -> Response:
    """Delete a finished election's ballots."""
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)

    def delete_ballots(client: Client, vote: Vote) -> ActionResult:
        return deleting.delete(client, ctx.desk.folder, vote, action_id=ctx.action_id)

    return await submit(ctx, delete_ballots)


@desk_page
async def pack_mail(ctx: DeskContext) -> Response:
    """Pack a finished election's mail records."""
    name = ctx.form.value("name")
    status = await find_status(ctx, name)
    if not status.may_forget_mail:
        return redirect("/election", name=name)
    await asyncio.to_thread(mailer_for(ctx.desk).pack, name)
    return ctx.show_message(
        lazy("The e-mail records are packed"),
        lazy("They still show who was sent which e-mail."),
    )


@desk_page
async def forget_mail(ctx: DeskContext) -> Response:
    """Delete a finished election's mail records."""
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    name = ctx.form.value("name")
    status = await find_status(ctx, name)
    if status.may_forget_mail:
        await asyncio.to_thread(mailer_for(ctx.desk).forget, name)
    return redirect("/election", name=name)


@desk_page
async def retention(ctx: DeskContext) -> Response:
    """Show the retention period as a form."""
    return await _show_form(ctx)


@desk_page
async def set_retention(ctx: DeskContext) -> Response:
    """Switch the period off, or show what a new one deletes and set it once that is confirmed."""
    period = None
    if not ctx.form.is_set("off"):
        text = ctx.form.text("days")
        if not _DAYS.fullmatch(text) or not 1 <= int(text) <= MAX_DAYS:
            error = lazy("Enter a number of days from 1 to %(most)s.", most=MAX_DAYS)
            return await _show_form(ctx, [FieldError("days", error)])
        days = int(text)
        period = days * DAY
        if not confirmed(ctx):
            due = await ctx.desk.run(partial(deleting.plan_retention, period=period))
            return ctx.render_page(RetentionReviewPage(days=days, due=due))
    result = await ctx.client.set_retention(period, act_id=ctx.action_id)
    return ctx.after_action(result, lambda: redirect("/settings/retention", saved="yes"))


async def _show_form(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    period = await ctx.client.get_retention() or timedelta(0)
    whole_days, rest = divmod(period, DAY)
    page = RetentionPage(
        seconds=period // SECOND,
        days=0 if rest else whole_days,
        is_saved=bool(ctx.query("saved")),
        filled=ctx.filled,
        errors=errors,
    )
    return ctx.render_page(page, 422 if errors else 200)
