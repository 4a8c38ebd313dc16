"""The desk's page for setting the cluster clock back.

Elections open and end by the cluster clock, which never runs backwards by itself. If a server's
clock was wrong for a while, the cluster clock stays ahead until an officer sets it back.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from starlette.responses import Response

from quorate_office.checks.clocks import ClockAhead, describe_span, ended_early
from quorate_proto.v1.election_pb2 import Election
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.page import Page
from quorate_web.server.request import redirect


@dataclass(frozen=True, kw_only=True)
class ClockPage(Page):
    """The offer to set the cluster clock back."""

    template = "desk/elections/clock.html"

    ahead_by: str
    servers_time: datetime
    closed: Sequence[Election]
    """The elections that have ended too early."""


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show the servers' time, and the elections that the wrong time has closed."""
    status = await ctx.client.cluster_status()
    ahead = ClockAhead.of(status.nodes)
    if ahead is None:
        return redirect("/")
    closed = await ctx.desk.run(lambda client: ended_early(client, ahead.nodes_time))
    page = ClockPage(
        ahead_by=describe_span(ahead.by, ctx.language),
        servers_time=ahead.nodes_time,
        closed=closed,
    )
    return ctx.render_page(page)


@desk_page
async def set_back(ctx: DeskContext) -> Response:
    """Set the cluster clock back to the servers' time."""
    result = await ctx.client.set_clock_back(act_id=ctx.action_id)
    return ctx.after_action(result, lambda: redirect("/"))
