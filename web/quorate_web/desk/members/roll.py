"""Desk views of the whole roll: the list of members, and its export."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from starlette.concurrency import run_in_threadpool
from starlette.responses import Response

from quorate_office.registrar import overview
from quorate_office.roll.directory import Directory, Found, Member
from quorate_office.roll.unfinished_import import import_warnings
from quorate_proto.v1.office_pb2 import RollFreeze
from quorate_web.desk.elections.freezes import orphaned_freezes
from quorate_web.desk.fields import FieldError
from quorate_web.desk.paging import TablePage, fetch_page
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.desk.sign_in.offer import Waiting, count_attempts
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page


@dataclass(frozen=True, kw_only=True)
class MemberSearch:
    """The members that the officer asks for. Empty values match everybody."""

    text: str
    group: str
    without_email: bool


@dataclass(frozen=True, kw_only=True)
class Listing:
    """One page of the members who match a search."""

    page: TablePage[Member]
    summary: overview.ListSummary


@dataclass(frozen=True, kw_only=True)
class MemberListPage(Page):
    """The list of members. Without a cluster it has only the listing."""

    template = "desk/members/list.html"

    listing: Listing
    attempts: Waiting | None = None
    """The sign-ins that an officer should look at."""
    freezes: Sequence[RollFreeze] = ()
    """The freezes of the roll that no election's page can end."""
    frozen_until: datetime | None = None
    warnings: Sequence[Text] = ()


@dataclass(frozen=True, kw_only=True)
class UploadPage(Page):
    """The form that asks for a member list."""

    template = "desk/members/upload.html"

    errors: Sequence[FieldError] = ()
    samples: Sequence[Member] = ()
    """The sample members of the practice election, while there are no real ones."""


async def frozen_until(ctx: DeskContext) -> datetime | None:
    """Return the end of the last sealed election that freezes the roll, if there is one."""
    return await ctx.desk.run(lambda client: overview.frozen_until(client, ctx.desk.folder))


@offline_page
async def roll(ctx: DeskContext) -> Response:
    """Show the members who match the query, or ask for a list if there are none yet."""
    search = MemberSearch(
        text=ctx.query("q").strip(),
        group=ctx.query("group"),
        without_email=ctx.query("email") == "none",
    )
    if ctx.is_unreachable:
        listing = await run_in_threadpool(_read_offline_listing, ctx, search)
        return ctx.render_page(MemberListPage(listing=listing))

    listing = await ctx.desk.members(lambda directory: _read_listing(ctx, directory, search))
    if not (search.text or search.group or listing.summary.counts.real_groups):
        return ctx.render_page(UploadPage(samples=listing.page.rows))
    warnings = await asyncio.to_thread(lambda: import_warnings(ctx.desk.codes()))
    page = MemberListPage(
        listing=listing,
        attempts=await count_attempts(ctx),
        freezes=await orphaned_freezes(ctx),
        frozen_until=await frozen_until(ctx),
        warnings=[error_text(warning) for warning in warnings],
    )
    return ctx.render_page(page)


def _read_listing(ctx: DeskContext, directory: Directory, search: MemberSearch) -> Listing:
    def fetch(offset: int, limit: int) -> Found:
        return directory.search(
            search.text,
            group=search.group,
            without_email=search.without_email,
            offset=offset,
            limit=limit,
        )

    page = fetch_page(ctx, fetch)
    return Listing(page=page, summary=overview.summarize_list(directory, page.rows, search.group))


def _read_offline_listing(ctx: DeskContext, search: MemberSearch) -> Listing:
    """Read the members from the store's copy of the roll, without asking the cluster."""
    with ctx.desk.connect() as client:
        return _read_listing(ctx, Directory.offline(client, ctx.desk.codes()), search)


@desk_page
async def export(ctx: DeskContext) -> Response:
    """Download the roll as CSV, without codes."""
    text = await ctx.desk.run(lambda client: overview.export_members(client, ctx.desk.codes()))
    content = text.encode("utf-8-sig")  # Excel recognises UTF-8 only by its byte order mark.
    headers = {"Content-Disposition": 'attachment; filename="member-list.csv"'}
    return Response(content, media_type="text/csv", headers=headers)
