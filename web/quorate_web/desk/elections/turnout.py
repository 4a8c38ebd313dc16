"""The turnout of all open elections: its page, and the task that samples it for the charts."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import NamedTuple

from starlette.responses import JSONResponse, Response

from quorate_client.validation import from_microseconds
from quorate_office.jobs import turnout as sampling
from quorate_proto.v1.election_pb2 import Turnout
from quorate_web.desk.paging import PAGE_SIZE
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.state import DeskSite
from quorate_web.server.page import Page


class TurnoutRow(NamedTuple):
    """An election's turnout. `left_s` is the time to its end, by the cluster's clock."""

    name: str
    title: str
    ends: datetime
    left_s: int
    turnout: Turnout


@dataclass(frozen=True, kw_only=True)
class TurnoutPage(Page):
    """The turnout of every open election, at the time `clock`."""

    template = "desk/elections/turnout.html"

    clock: datetime
    rows: Sequence[TurnoutRow]


@desk_page
async def turnout(ctx: DeskContext) -> Response:
    """Show the turnout of every open election."""
    clock = await ctx.client.cluster_clock()
    rows = await _turnout_rows(ctx, clock)
    return ctx.render_page(TurnoutPage(clock=clock, rows=rows))


@desk_page
async def turnout_now(ctx: DeskContext) -> Response:
    """Return the turnout as JSON, keyed by the ids of the page's elements."""
    clock = await ctx.client.cluster_clock()
    rows = await _turnout_rows(ctx, clock)
    localizer = ctx.site.renderer.localizers[ctx.language]
    texts = {"clock": localizer.format_timestamp(clock)}
    for number, row in enumerate(rows):
        texts[f"voted-{number}"] = localizer.format_number(row.turnout.voted)
        texts[f"eligible-{number}"] = localizer.format_number(row.turnout.eligible)
        texts[f"left-{number}"] = localizer.format_duration(row.left_s)
    values = {f"bar-{number}": row.turnout.voted for number, row in enumerate(rows)}
    # The page has a row for each election that it names. It reloads when those change.
    has_changed = ctx.request.query_params.getlist("name") != [row.name for row in rows]
    return JSONResponse({"over": has_changed, "texts": texts, "values": values})


async def _turnout_rows(ctx: DeskContext, clock: datetime) -> Sequence[TurnoutRow]:
    elections = [
        election
        async for election in ctx.client.list_elections(page_size=PAGE_SIZE, past_decisions=False)
    ]
    rows = list[TurnoutRow]()
    for name in sampling.followed(elections):
        details = await ctx.client.get_election_details(name, as_officer=True)
        election = details.election
        ends = from_microseconds(election.end_time.ToMicroseconds())
        left_s = max(0, int((ends - clock).total_seconds()))
        rows.append(TurnoutRow(name, details.definition.title, ends, left_s, election.turnout))
    return rows


def schedule(desk: DeskSite) -> None:
    """Sample the turnout while the desk runs."""

    def sample() -> None:
        with desk.connect() as client:
            sampling.sample(client, desk.folder)

    desk.state.jobs.every("turnout", sampling.SAMPLE_EVERY_S, sample, exclusive=True)
