"""Desk views for elections that voters create: who may create them, and taking one over."""

from starlette.responses import Response

from quorate_web.desk.elections.drafts import count_groups
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.request import redirect


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show who may create elections, as a form."""
    allowed = await ctx.client.get_creators()
    return ctx.render_desk(
        "elections/creators.html",
        filled={"groups": list(allowed or ()), "everyone": ["yes" if allowed is None else ""]},
        groups=sorted({*await count_groups(ctx), *(allowed or ())}),
        is_saved=bool(ctx.query("saved")),
    )


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Set who may create elections."""
    groups = None if ctx.form.value("everyone") else list(ctx.filled.get("groups", ()))
    act = await ctx.client.set_creator_groups(groups, act_id=ctx.action_id)
    return ctx.after_action(act, lambda: redirect("/settings/creators", saved="yes"))


@desk_page
async def take_over(ctx: DeskContext) -> Response:
    """Transfer a voter's election to another voter, or to the officers."""
    name = ctx.form.value("name")
    to = ctx.form.text("to")
    act = await ctx.client.take_over_election(name, to=to, act_id=ctx.action_id)
    return ctx.after_action(act, lambda: redirect("/election", name=name))
