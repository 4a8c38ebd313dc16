"""Desk views for the practice election."""

from functools import partial

from starlette.responses import Response

from quorate_office.elections import practice
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.request import redirect


@desk_page
async def begin(ctx: DeskContext) -> Response:
    """Begin a practice election, and show it."""
    work = partial(practice.begin, folder=ctx.desk.folder, language=ctx.language)
    return redirect("/election", name=await ctx.desk.run(work))


@desk_page
async def draft_secret_ballot(ctx: DeskContext) -> Response:
    """Begin a practice with the draft of a secret ballot, and show that."""
    work = partial(practice.draft_secret_ballot, folder=ctx.desk.folder, language=ctx.language)
    return redirect("/secret", file=(await ctx.desk.run(work)).name)


@desk_page
async def confirm_end(ctx: DeskContext) -> Response:
    """Say what ending the practice removes, and ask first."""
    if not practice.is_running(ctx.desk.folder):
        return redirect("/")
    return ctx.render_desk("elections/practice.html")


@desk_page
async def end(ctx: DeskContext) -> Response:
    """End the practice."""
    await ctx.desk.run(partial(practice.end, folder=ctx.desk.folder))
    return redirect("/")
