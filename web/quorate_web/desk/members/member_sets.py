"""Desk views of the named sets of members, such as a board."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

from starlette.responses import Response

from quorate_office.committees.membership import MAX_SET_MEMBERS, MAX_SET_NAME_CHARS, Committees
from quorate_office.mail.committee_notices import MAIL_PREFIX
from quorate_office.mail.singles import SingleMail, read_single_mail
from quorate_office.roll.directory import Directory, Found, Member
from quorate_office.roll.member_sets import MemberSet, MemberSets
from quorate_web.desk.paging import TablePage, fetch_page
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.page import Page
from quorate_web.server.request import redirect


@dataclass(frozen=True, kw_only=True)
class SetsPage(Page):
    """All sets, with the form for a new one."""

    template = "desk/members/sets.html"

    member_sets: Sequence[MemberSet]
    unsent: Sequence[SingleMail]
    """The mails about changes that could not be sent, the oldest first."""
    max_name_chars: int = MAX_SET_NAME_CHARS


@dataclass(frozen=True, kw_only=True)
class SetPage(Page):
    """One set, with a search for members to add."""

    template = "desk/members/set.html"

    member_set: MemberSet
    others: TablePage[Member]
    """The members who match the search, and are not in the set."""
    ticked: Sequence[Member]
    """Those whom the officer had ticked before this search, and has not added yet."""
    max_name_chars: int = MAX_SET_NAME_CHARS


@desk_page
async def overview(ctx: DeskContext) -> Response:
    """List the sets."""
    member_sets = await ctx.desk.members(lambda directory: MemberSets(directory).all())
    singles = await asyncio.to_thread(read_single_mail, ctx.desk.folder, None)
    unsent = [
        single
        for single in singles
        if single.batch.election.startswith(MAIL_PREFIX) and (single.failed or single.problem)
    ]
    return ctx.render_page(SetsPage(member_sets=member_sets, unsent=unsent))


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show a set, and one page of the members who can be added."""
    return ctx.render_page(await ctx.desk.members(lambda directory: _read_page(ctx, directory)))


def _read_page(ctx: DeskContext, directory: Directory) -> SetPage:
    member_set = MemberSets(directory).get(ctx.query("set"))
    numbers = [member.number for member in member_set.members]

    def fetch(offset: int, limit: int) -> Found:
        return directory.search(
            ctx.query("q").strip(),
            groups=directory.counts().real_groups,
            without_numbers=[0, *numbers],  # 0 is that of voters who are not on the signed roll
            offset=offset,
            limit=limit,
        )

    ticked = list[Member]()
    for login in dict.fromkeys(ctx.request.query_params.getlist("member")[:MAX_SET_MEMBERS]):
        member = directory.get(login)
        if member is not None and member.number not in numbers:
            ticked.append(member)
    return SetPage(member_set=member_set, others=fetch_page(ctx, fetch), ticked=ticked)


@desk_page
async def create(ctx: DeskContext) -> Response:
    """Make a set, and go on to its members."""
    name = ctx.form.text("name")
    set_id = await ctx.desk.members(lambda directory: Committees(directory).create(name))
    return redirect("/roll/set", set=set_id)


@desk_page
async def add(ctx: DeskContext) -> Response:
    """Add the members whose boxes are ticked."""
    set_id = ctx.form.value("set")
    logins = ctx.filled.get("member", ())
    await ctx.desk.members(lambda directory: Committees(directory).add(set_id, logins))
    return redirect("/roll/set", set=set_id)


@desk_page
async def remove(ctx: DeskContext) -> Response:
    """Take one member out of a set."""
    set_id = ctx.form.value("set")
    login = ctx.form.value("member")
    await ctx.desk.members(lambda directory: Committees(directory).remove(set_id, login))
    return redirect("/roll/set", set=set_id)


@desk_page
async def rename(ctx: DeskContext) -> Response:
    """Give a set another name."""
    set_id = ctx.form.value("set")
    name = ctx.form.text("name")
    await ctx.desk.members(lambda directory: Committees(directory).rename(set_id, name))
    return redirect("/roll/set", set=set_id)


@desk_page
async def delete(ctx: DeskContext) -> Response:
    """Delete a set, if the officer has confirmed that."""
    set_id = ctx.form.value("set")
    if not confirmed(ctx):
        return redirect("/roll/set", set=set_id)
    await ctx.desk.members(lambda directory: Committees(directory).delete(set_id))
    return redirect("/roll/sets")
