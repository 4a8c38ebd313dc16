"""Desk views of people who signed in and could not vote, and of linking accounts to members."""

import asyncio
from datetime import UTC, datetime
from functools import partial
from typing import Any

from starlette.responses import Response

from quorate_client import NotFound
from quorate_office import sign_in
from quorate_office.accounts.model import EventKind
from quorate_office.elections import practice
from quorate_office.roll.accounts import account_of
from quorate_office.roll.directory import Directory, Member
from quorate_office.sign_in.pins import pin_of_subject
from quorate_web.desk.account_log import record
from quorate_web.desk.mail.new_codes import report_on_member
from quorate_web.desk.paging import paginate
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.request import redirect

MAX_FOUND = 20
time_of = partial(datetime.fromtimestamp, tz=UTC)


@desk_page
async def show_all(ctx: DeskContext) -> Response:
    """List the attempts."""
    attempts = await asyncio.to_thread(lambda: sign_in.list_attempts(ctx.desk.codes()))
    return ctx.render_desk("sign_in/attempts.html", page=paginate(ctx, attempts), time_of=time_of)


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show one attempt, with the members whom it may belong to."""
    wanted = ctx.query("q").strip()

    def read(directory: Directory) -> dict[str, Any]:
        codes = directory.codes
        attempt = sign_in.get_attempt(codes, ctx.query("attempt"))
        found = directory.search(wanted, limit=MAX_FOUND) if wanted else None
        members = found.members if found else sign_in.suggestions(directory, attempt)
        own = pin_of_subject(codes, attempt.issuer, attempt.subject)
        return {
            "attempt": attempt,
            "candidates": [
                (each, account_of(codes, each.login_id), sign_in.pin_of(codes, each.login_id))
                for each in members
                if each.group != practice.GROUP
            ],
            "earlier": own and directory.get(own.login),
            "member": directory.get(attempt.login),
            "more": found.total - len(members) if found else 0,
        }

    return ctx.render_desk("sign_in/attempt.html", time_of=time_of, **await ctx.members(read))


@desk_page
async def link(ctx: DeskContext) -> Response:
    """Link an attempt's account to a member. Replacing their linked account needs confirming."""
    attempt = ctx.form.value("attempt")
    login = ctx.form.value("member")
    member, pin = await ctx.members(lambda it: (it.get(login), sign_in.pin_of(it.codes, login)))
    if member is None:
        raise NotFound("there is no such member")
    if pin and not confirmed(ctx):
        return redirect("/roll/attempt", attempt=attempt, q=member.display_name)
    return await link_to(ctx, attempt, member)


async def link_to(ctx: DeskContext, attempt: str, member: Member) -> Response:
    """Link an attempt's account to a member, and go to their page."""
    desk = ctx.desk
    login = member.login_id
    await asyncio.to_thread(lambda: sign_in.get_attempt(desk.codes(), attempt))  # may be gone
    await record_link(ctx, member)
    renewals = await desk.run(lambda it: sign_in.link_attempt(it, desk.codes(), attempt, login))
    return await report_on_member(ctx, login, renewals, "linked")


async def record_link(ctx: DeskContext, member: Member) -> None:
    """Log who gives a member another account. A roll number leaves no name to erase."""
    await record(ctx, EventKind.ACCOUNT_LINKED, str(member.number))


@desk_page
async def unpin(ctx: DeskContext) -> Response:
    """Unlink a member's account, and replace the codes that it could have got."""
    desk = ctx.desk
    login = ctx.form.value("name")
    member = await ctx.members(lambda it: it.get(login))
    if member is None or not confirmed(ctx):
        return redirect("/voter", name=login)
    await record(ctx, EventKind.ACCOUNT_UNLINKED, str(member.number))
    renewals = await desk.run(lambda client: sign_in.unpin(client, desk.codes(), login))
    return await report_on_member(ctx, login, renewals, "unlinked")


@desk_page
async def dismiss(ctx: DeskContext) -> Response:
    """Drop the form's attempts from the list."""
    ids = ctx.filled.get("attempt", [])
    await asyncio.to_thread(lambda: sign_in.dismiss_attempts(ctx.desk.codes(), ids))
    return redirect("/roll/attempts")


@desk_page
async def show_other_names(ctx: DeskContext) -> Response:
    """List the members whose account has another person's name."""

    def read(directory: Directory) -> dict[str, Any]:
        page = paginate(ctx, sign_in.list_other_names(directory.codes))
        members = {each.login: directory.get(each.login) for each in page.rows}
        names = {login: it.display_name if it else login for login, it in members.items()}
        return {"names": names, "page": page}

    return ctx.render_desk("sign_in/other_names.html", time_of=time_of, **await ctx.members(read))


@desk_page
async def accept_name(ctx: DeskContext) -> Response:
    """Take a member off that list."""
    login = ctx.form.value("member")
    await asyncio.to_thread(lambda: sign_in.accept_name(ctx.desk.codes(), login))
    return redirect("/roll/other-names")
