"""Desk views of people who signed in and could not vote, and of linking accounts to members."""

import asyncio
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime

from starlette.responses import Response

from quorate_client import NotFound
from quorate_office import sign_in
from quorate_office.accounts.model import EventKind
from quorate_office.roll.directory import Directory, Member
from quorate_office.sign_in import Attempt, Pin
from quorate_office.sign_in.review import (
    AttemptReview,
    find_candidate,
    member_names,
    review_attempt,
)
from quorate_web.desk.account_log import record
from quorate_web.desk.mail.new_codes import report_on_member
from quorate_web.desk.paging import TablePage, paginate
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.page import Page
from quorate_web.server.request import redirect


def time_of(unix_time: float) -> datetime:
    """Return the time of an attempt or a pin, as the templates' filters take it."""
    return datetime.fromtimestamp(unix_time, UTC)


@dataclass(frozen=True, kw_only=True)
class AttemptsPage(Page):
    """The people who have signed in, but cannot vote."""

    template = "desk/sign_in/attempts.html"
    attempts: TablePage[Attempt]
    time_of: Callable[[float], datetime] = time_of


@dataclass(frozen=True, kw_only=True)
class AttemptPage(Page):
    """One of those people, and the members whom their account could be linked to."""

    template = "desk/sign_in/attempt.html"
    review: AttemptReview
    time_of: Callable[[float], datetime] = time_of


@dataclass(frozen=True, kw_only=True)
class OtherNamesPage(Page):
    """The members whose linked account has another person's name."""

    template = "desk/sign_in/other_names.html"
    pins: TablePage[Pin]
    member_names: Mapping[str, str]
    """By login."""
    time_of: Callable[[float], datetime] = time_of


@desk_page
async def show_all(ctx: DeskContext) -> Response:
    """List the attempts."""
    attempts = await asyncio.to_thread(lambda: sign_in.list_attempts(ctx.desk.codes()))
    return ctx.render_page(AttemptsPage(attempts=paginate(ctx, attempts)))


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show one attempt, with the members whom it may belong to."""
    attempt_id = ctx.query("attempt")
    search = ctx.query("q").strip()
    review = await ctx.members(lambda directory: review_attempt(directory, attempt_id, search))
    return ctx.render_page(AttemptPage(review=review))


@desk_page
async def link(ctx: DeskContext) -> Response:
    """Link an attempt's account to a member. Replacing their linked account needs confirming."""
    attempt_id = ctx.form.value("attempt")
    login = ctx.form.value("member")
    candidate = await ctx.members(lambda directory: find_candidate(directory, login))
    if candidate is None:
        raise NotFound("there is no such member")
    if candidate.pin and not confirmed(ctx):
        return redirect("/roll/attempt", attempt=attempt_id, q=candidate.member.display_name)
    return await link_to(ctx, attempt_id, candidate.member)


async def link_to(ctx: DeskContext, attempt: str, member: Member) -> Response:
    """Link an attempt's account to a member, and go to their page."""
    desk = ctx.desk
    login = member.login_id
    # This raises if another officer has dealt with the attempt, so that no link is logged.
    await asyncio.to_thread(lambda: sign_in.get_attempt(desk.codes(), attempt))
    await record_link(ctx, member)
    renewals = await desk.run(
        lambda client: sign_in.link_attempt(client, desk.codes(), attempt, login)
    )
    return await report_on_member(ctx, login, renewals, "linked")


async def record_link(ctx: DeskContext, member: Member) -> None:
    """Log who gives a member another account. A roll number leaves no name to erase."""
    await record(ctx, EventKind.ACCOUNT_LINKED, str(member.number))


@desk_page
async def unpin(ctx: DeskContext) -> Response:
    """Unlink a member's account, and replace the codes that it could have got."""
    desk = ctx.desk
    login = ctx.form.value("name")
    member = await ctx.members(lambda directory: directory.get(login))
    if member is None or not confirmed(ctx):
        return redirect("/voter", name=login)
    await record(ctx, EventKind.ACCOUNT_UNLINKED, str(member.number))
    renewals = await desk.run(lambda client: sign_in.unpin(client, desk.codes(), login))
    return await report_on_member(ctx, login, renewals, "unlinked")


@desk_page
async def dismiss(ctx: DeskContext) -> Response:
    """Drop the form's attempts from the list."""
    ids = ctx.form.values("attempt")
    await asyncio.to_thread(lambda: sign_in.dismiss_attempts(ctx.desk.codes(), ids))
    return redirect("/roll/attempts")


@desk_page
async def show_other_names(ctx: DeskContext) -> Response:
    """List the members whose account has another person's name."""

    def read_page(directory: Directory) -> OtherNamesPage:
        pins = paginate(ctx, sign_in.list_other_names(directory.codes))
        return OtherNamesPage(pins=pins, member_names=member_names(directory, pins.rows))

    return ctx.render_page(await ctx.members(read_page))


@desk_page
async def accept_name(ctx: DeskContext) -> Response:
    """Confirm that the person who has signed in under another name is the member."""
    login = ctx.form.value("member")
    await asyncio.to_thread(lambda: sign_in.accept_name(ctx.desk.codes(), login))
    return redirect("/roll/other-names")
