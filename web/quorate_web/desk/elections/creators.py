"""Desk views for elections that voters create: who may create them, and taking one over."""

from collections.abc import Sequence
from dataclasses import dataclass

from starlette.responses import Response

from quorate_web.desk.elections.drafts import count_groups
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.form import FormFields
from quorate_web.server.page import Page
from quorate_web.server.request import redirect


@dataclass(frozen=True, kw_only=True)
class CreatorsPage(Page):
    """The form that says which voters may create elections."""

    template = "desk/elections/creators.html"

    groups: Sequence[str]
    filled: FormFields
    is_saved: bool


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show who may create elections, as a form."""
    creators = await ctx.client.get_creators()  # None means every voter
    allowed_groups = list(creators or ())
    member_groups = await count_groups(ctx)
    page = CreatorsPage(
        groups=sorted({*member_groups, *allowed_groups}),
        filled={"groups": allowed_groups, "everyone": ["yes" if creators is None else ""]},
        is_saved=bool(ctx.query("saved")),
    )
    return ctx.render_page(page)


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Set who may create elections."""
    groups = None if ctx.form.is_set("everyone") else ctx.form.values("groups")
    result = await ctx.client.set_creator_groups(groups, act_id=ctx.action_id)
    return ctx.after_action(result, lambda: redirect("/settings/creators", saved="yes"))


@desk_page
async def take_over(ctx: DeskContext) -> Response:
    """Transfer a voter's election to another voter, or to the officers."""
    name = ctx.form.value("name")
    new_owner = ctx.form.text("to")
    result = await ctx.client.take_over_election(name, to=new_owner, act_id=ctx.action_id)
    return ctx.after_action(result, lambda: redirect("/election", name=name))
