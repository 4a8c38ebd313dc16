"""The desk's first steps: the practice election, and how to put the voting site on the internet."""

import shlex
import sys
from functools import partial
from pathlib import Path

from starlette.responses import Response

from quorate_office import practice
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


@desk_page
async def going_public(ctx: DeskContext) -> Response:
    """Explain how members can reach the voting site from their own devices."""
    program = Path(sys.executable).with_name("quorate")  # `make start` does not put it on the PATH
    command = [program if program.exists() else program.name, "start", ctx.desk.settings.cluster]
    return ctx.render_desk(
        "elections/going_public.html", start_command=shlex.join(map(str, command))
    )
