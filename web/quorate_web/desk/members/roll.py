"""Desk views of the whole roll: the list of members, and its export."""

import asyncio
from datetime import datetime
from functools import partial
from typing import NamedTuple

from starlette.concurrency import run_in_threadpool
from starlette.responses import Response

from quorate_office.elections import practice
from quorate_office.roll.accounts import account_of, exported_accounts
from quorate_office.roll.csv_table import roll_as_csv
from quorate_office.roll.directory import Counts, Directory
from quorate_office.roll.languages import language_of, own_languages
from quorate_office.roll.members import Member
from quorate_office.roll.shares.units import settled_unit, weight_unit
from quorate_office.roll.unfinished_import import import_warnings
from quorate_office.sealed.freezes import planned_ends
from quorate_web.desk.elections.freezes import orphaned_freezes
from quorate_web.desk.paging import (
    CURRENT,
    PAGE_SIZE,
    TablePage,
    fetch_page,
)
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.desk.sign_in.offer import count_attempts
from quorate_web.server.i18n.errors import error_text


class _Listing(NamedTuple):
    """A page of members. If they have shares of a `unit`, `total` is that of their group."""

    accounts: dict[str, str]
    counts: Counts
    page: TablePage[Member]
    unit: str
    total: int
    spoken: dict[str, str]


async def frozen_until(ctx: DeskContext) -> datetime | None:
    """Return the end of the last sealed election that freezes the roll, if there is one."""
    elections = [each async for each in ctx.client.list_elections(page_size=PAGE_SIZE)]
    ends = [
        e.end_time.ToDatetime()
        for e in elections
        if e.sealed and not e.electorate and e.state in CURRENT
    ]
    announced = {each.name for each in elections}
    if planned := await asyncio.to_thread(planned_ends, ctx.desk.folder, announced):
        now = await ctx.client.cluster_clock()
        ends += [end.replace(tzinfo=None) for end in planned if end > now]
    return max(ends, default=None)


@offline_page
async def roll(ctx: DeskContext) -> Response:
    """Show the members who match the query, or ask for a list if there are none yet."""
    wanted = ctx.query("q").strip()
    group = ctx.query("group")

    def read(directory: Directory) -> _Listing:
        search = partial(
            directory.search, wanted, group=group, without_email=ctx.query("email") == "none"
        )
        page = fetch_page(ctx, lambda at, most: search(offset=at, limit=most))
        unit = weight_unit(directory.codes).text
        weights = directory.count_signed().items() if unit else ()
        total = sum(
            weight * n for (of, weight), n in weights if of != practice.GROUP and group in {"", of}
        )
        accounts = {it.login_id: account_of(directory.codes, it.login_id) for it in page.rows}
        spoken = {it.login_id: language_of(directory.codes, it.login_id) for it in page.rows}
        return _Listing(accounts, directory.counts(), page, unit, total, spoken)

    if ctx.is_unreachable:

        def read_copy() -> _Listing:
            with ctx.desk.connect() as client:
                return read(Directory.offline(client, ctx.desk.codes()))

        copied = (await run_in_threadpool(read_copy))._asdict()
        return ctx.render_desk("members/list.html", freezes=[], frozen_until=None, **copied)
    found = await ctx.desk.members(read)
    if not (wanted or group) and found.counts.by_group.keys() <= {practice.GROUP}:
        return ctx.render_desk("members/upload.html", samples=found.page.rows)
    warnings = await asyncio.to_thread(lambda: import_warnings(ctx.desk.codes()))
    return ctx.render_desk(
        "members/list.html",
        attempts=await count_attempts(ctx),
        freezes=await orphaned_freezes(ctx),
        frozen_until=await frozen_until(ctx),
        warnings=list(map(error_text, warnings)),
        **found._asdict(),
    )


@desk_page
async def export(ctx: DeskContext) -> Response:
    """Download the roll as CSV, without codes."""
    everybody = [each async for each in ctx.client.list_voters(page_size=PAGE_SIZE)]
    unit = await asyncio.to_thread(lambda: settled_unit(ctx.desk.codes()))
    accounts = await asyncio.to_thread(lambda: exported_accounts(ctx.desk.codes()))
    own = await asyncio.to_thread(lambda: own_languages(ctx.desk.codes()))
    written = roll_as_csv(everybody, unit, accounts, own).encode("utf-8-sig")  # the mark, for Excel
    headers = {"Content-Disposition": 'attachment; filename="member-list.csv"'}
    return Response(written, media_type="text/csv", headers=headers)
