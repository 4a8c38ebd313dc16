"""The desk's page for a cluster clock that is ahead, with the cure."""

from starlette.responses import Response

from quorate_office.checks.continuous.clocks import ClockAhead, describe_span, ended_early
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.request import redirect


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show the servers' time, and the elections that the wrong time has closed."""
    status = await ctx.client.cluster_status()
    ahead = ClockAhead.of(status.nodes)
    if ahead is None:
        return redirect("/")
    closed = await ctx.desk.run(lambda client: ended_early(client, ahead.nodes_time))
    return ctx.render_desk(
        "elections/clock.html",
        ahead_by=describe_span(ahead.by, ctx.language),
        servers_time=ahead.nodes_time,
        closed=closed,
    )


@desk_page
async def set_back(ctx: DeskContext) -> Response:
    """Set the cluster clock back to the servers' time."""
    act = await ctx.client.set_clock_back(act_id=ctx.action_id)
    return ctx.after_action(act, lambda: redirect("/"))
