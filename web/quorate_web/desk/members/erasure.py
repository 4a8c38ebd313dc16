"""Desk views that erase a member or a former one."""

from pathlib import Path

from starlette.responses import Response

from quorate_client import Client, NotFound
from quorate_office.erasure import Eraser, Erasure, ErasureIncomplete, ErasureRefused
from quorate_office.roll.members import RollRefused
from quorate_web.desk.fields import FieldError
from quorate_web.desk.paging import paginate
from quorate_web.desk.refusals import describe_error, roll_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.desk.state import DeskSite
from quorate_web.server.i18n import lazy

_UNKNOWN = FieldError(
    "name", lazy("Nobody has this name. Check its spelling. It may be erased already.")
)


def _eraser(desk: DeskSite, client: Client) -> Eraser:
    return Eraser(client, [desk.folder], [desk.codes_file])


@desk_page
async def former(ctx: DeskContext) -> Response:
    """List the removed members who are still in the code list."""
    return await _former(ctx)


async def _former(ctx: DeskContext, *errors: FieldError, typed: str = "") -> Response:
    letters = await ctx.desk.members(lambda directory: directory.former())
    return ctx.render_desk(
        "members/former.html",
        404 if errors else 200,
        errors=errors,
        page=paginate(ctx, letters),
        typed=typed,
    )


@desk_page
async def ask(ctx: DeskContext) -> Response:
    """Show what erasing a person would do, and ask for confirmation."""
    name = ctx.query("name")
    try:
        login = await ctx.desk.run(lambda client: _eraser(ctx.desk, client).find(name))
    except NotFound:
        login = name
    return await _ask(ctx, login)


async def _ask(ctx: DeskContext, login: str) -> Response:
    try:
        plan = await ctx.desk.run(lambda client: _eraser(ctx.desk, client).plan(login))
    except NotFound:
        return await _former(ctx, _UNKNOWN, typed=login)
    return _render(ctx, plan, done=False)


@desk_page
async def erase(ctx: DeskContext) -> Response:
    """Erase a person, and list what remains."""
    desk = ctx.desk
    login = ctx.form.value("name")
    if not confirmed(ctx):
        return await _ask(ctx, login)
    try:
        erasure = await desk.run(lambda client: _eraser(desk, client).erase(login))
    except (ErasureRefused, NotFound):
        return await _ask(ctx, login)
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    except ErasureIncomplete as error:
        return ctx.show_message(
            lazy("The erasure is not complete"),
            describe_error(error.reason),
            lazy("Press the button to finish it."),
            status=503,
            again=ctx.filled,
        )
    desk.state.forget_people()
    return _render(ctx, erasure, done=True)


def _render(ctx: DeskContext, erasure: Erasure, *, done: bool) -> Response:
    folder = ctx.desk.folder.resolve()

    def short(path: Path | str) -> str:
        return str(Path(path).relative_to(folder) if folder in Path(path).parents else path)

    return ctx.render_desk("members/erase.html", done=done, erasure=erasure, short=short)
