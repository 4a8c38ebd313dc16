"""Desk views for the officers' actions on an announced election, such as extending or annulling."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from starlette.responses import Response

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    LocalError,
)
from quorate_office.elections import manage, restores
from quorate_office.elections.uninvited import count_uninvited
from quorate_office.jobs.runner import is_in_service
from quorate_office.mail import Kind, Request
from quorate_office.mail.untold import Untold
from quorate_office.votes.lookup import look_up, look_up_or_none
from quorate_office.votes.vote import Vote
from quorate_web.desk.elections.election_page import show_error
from quorate_web.desk.elections.status import find_status
from quorate_web.desk.fields import FormError
from quorate_web.desk.mail.mail_state import sender_of, untold_removal
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.i18n import End, lazy
from quorate_web.server.page import Page
from quorate_web.server.request import redirect


@dataclass(frozen=True, kw_only=True)
class RemovedPage(Page):
    """The step after annulling an election to which members were invited, and nobody voted in."""

    template = "desk/elections/removed.html"

    untold: Untold


@dataclass(frozen=True, kw_only=True)
class UninvitedPage(Page):
    """The question whether to end voting, although some members have not been invited."""

    template = "desk/elections/uninvited.html"

    vote: Vote
    uninvited: int


@desk_page
async def extend(ctx: DeskContext) -> Response:
    """Extend the election. With `tell`, mail the members about it."""
    try:
        ends = ctx.form.timestamp("ends", ctx.form.value("zone"))
    except FormError as invalid:
        return await show_error(ctx, invalid.errors[0].message)
    mails_members = ctx.form.is_set("tell")

    def extend_and_mail(client: Client, vote: Vote) -> ActionResult:
        result = manage.extend(client, vote, ends, action_id=ctx.action_id)
        if mails_members and result.outcome == ActionOutcome.DONE:
            sender_of(ctx.desk).start(Request(vote.name, Kind.EXTENSION))
        return result

    return await submit(ctx, extend_and_mail, done="told" if mails_members else "extended")


@desk_page
async def reopen(ctx: DeskContext) -> Response:
    """Reopen an election that is held after a restore, and mail its members."""
    try:
        ends = ctx.form.timestamp("ends", ctx.form.value("zone"))
    except FormError as invalid:
        return await show_error(ctx, invalid.errors[0].message)
    # A restored desk sends nothing until it is put into service, so members would not be told.
    if not await asyncio.to_thread(is_in_service, ctx.desk.folder):
        return await show_error(ctx, lazy("First put this desk into service"))
    has_mail_account = ctx.desk.organisation.mail.is_set_up

    def reopen_and_mail(client: Client, vote: Vote) -> ActionResult:
        reopened = restores.reopen(client, vote, ends, action_id=ctx.action_id)
        if has_mail_account and reopened.act.outcome == ActionOutcome.DONE:
            sender_of(ctx.desk).start(reopened.mail)
        return reopened.act

    done = "reopened" if has_mail_account else "reopened-untold"
    return await submit(ctx, reopen_and_mail, done=done)


@desk_page
async def close(ctx: DeskContext) -> Response:
    """Close the election now. If members are uninvited, ask again first."""
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    if not ctx.form.is_set("anyway"):
        vote = await ctx.desk.run(partial(look_up, name=ctx.form.value("name"), as_officer=True))
        uninvited = await ctx.desk.run(partial(count_uninvited, folder=ctx.desk.folder, vote=vote))
        if uninvited:
            return ctx.render_page(UninvitedPage(vote=vote, uninvited=uninvited))
    return await submit(ctx, partial(manage.close, action_id=ctx.action_id))


@desk_page
async def annul(ctx: DeskContext) -> Response:
    """Annul the election with a reason. One without ballots is deleted."""
    name = ctx.form.value("name")
    reason = ctx.form.text("reason")
    try:
        manage.check_reason(reason)
        if not confirmed(ctx):
            return await ask_to_confirm(ctx)
        vote = await ctx.desk.run(partial(look_up, name=name, removed=True))
        ended = await ctx.desk.run(
            lambda client: manage.annul(
                client, ctx.desk.folder, vote, reason, action_id=ctx.action_id
            )
        )
    except LocalError as error:
        return await show_error(ctx, describe_error(error))
    if ended.act.outcome == ActionOutcome.DONE:  # an election that stays gives ANNULLED
        if untold := await untold_removal(ctx, name):
            return ctx.render_page(RemovedPage(untold=untold))
        rest = await ctx.desk.run(partial(look_up_or_none, name=vote.whole))
        if vote.is_part and rest is not None:
            return redirect("/election", name=vote.whole)  # the other parts are left
        return ctx.show_message(
            lazy("%(name)s is annulled", name=name),
            lazy("Nobody had voted, so the election was deleted. You can use its name again."),
        )
    return ctx.after_action(ended.act, lambda: redirect("/election", name=name))


@desk_page
async def publish(ctx: DeskContext) -> Response:
    """Publish the result."""
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    return await submit(ctx, partial(manage.publish, action_id=ctx.action_id))


@desk_page
async def confirm(ctx: DeskContext) -> Response:
    """Confirm a sealed election's outcome as final."""
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    status = await find_status(ctx, ctx.form.value("name"))
    if until := await ctx.desk.run(partial(manage.open_to_complaints_until, status=status)):
        error = lazy(
            "The time for complaints ends: %(when)s. You can confirm the result only after that.",
            when=End(until),
        )
        return await show_error(ctx, error)
    return await submit(ctx, lambda client, vote: manage.confirm(client, ctx.desk.folder, vote).act)


async def submit(
    ctx: DeskContext, action: Callable[[Client, Vote], ActionResult], *, done: str = ""
) -> Response:
    """Run an action on the election that the form names, and show the election again.

    `done` selects the confirmation that the page then shows.
    """
    name = ctx.form.value("name")
    try:
        result = await ctx.desk.run(lambda client: action(client, look_up(client, name)))
    except LocalError as error:
        return await show_error(ctx, describe_error(error))
    return ctx.after_action(result, lambda: redirect("/election", name=name, done=done))


async def ask_to_confirm(ctx: DeskContext) -> Response:
    """Show the election again, because the confirmation box is not ticked."""
    return await show_error(ctx, lazy("Tick the box to confirm. This cannot be undone."))
