"""Desk views for the practice election, in which five sample members vote."""

from dataclasses import dataclass
from functools import partial

from starlette.responses import Response

from quorate_office.elections import practice
from quorate_office.meetings.rehearsal import end_practice
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.page import Page
from quorate_web.server.request import redirect


@dataclass(frozen=True, kw_only=True)
class EndPracticePage(Page):
    """The question before the practice is ended."""

    template = "desk/elections/practice.html"


@desk_page
async def begin(ctx: DeskContext) -> Response:
    """Begin a practice election, and show it."""
    name = await ctx.desk.run(
        lambda client: practice.begin(client, ctx.desk.folder, language=ctx.language)
    )
    return redirect("/election", name=name)


@desk_page
async def draft_secret_ballot(ctx: DeskContext) -> Response:
    """Begin a practice with the draft of a secret ballot, and show that."""
    path = await ctx.desk.run(
        lambda client: practice.draft_secret_ballot(client, ctx.desk.folder, language=ctx.language)
    )
    return redirect("/secret", file=path.name)


@desk_page
async def confirm_end(ctx: DeskContext) -> Response:
    """Say what ending the practice removes, and ask first."""
    if not practice.is_running(ctx.desk.folder):
        return redirect("/")
    return ctx.render_page(EndPracticePage())


@desk_page
async def end(ctx: DeskContext) -> Response:
    """End the practice."""
    await ctx.desk.run(partial(end_practice, folder=ctx.desk.folder))
    return redirect("/")
