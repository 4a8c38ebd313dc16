"""Desk views that erase the name of a member or a former one."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from starlette.responses import Response

from quorate_client import Client, NotFound
from quorate_office.committees import register
from quorate_office.erasure import Eraser, Erasure, ErasureIncomplete, ErasureRefused
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.directory import Directory
from quorate_office.roll.members import RollRefused
from quorate_web.desk.fields import FieldError
from quorate_web.desk.long_history import reads_all, reads_all_members
from quorate_web.desk.paging import TablePage, paginate
from quorate_web.desk.refusals import describe_error, roll_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.desk.state import DeskSite
from quorate_web.server.i18n import lazy
from quorate_web.server.page import Page

_UNKNOWN_NAME = FieldError(
    "name", lazy("Nobody has this name. Check its spelling. It may be erased already.")
)


@dataclass(frozen=True, kw_only=True)
class FormerMembersPage(Page):
    """The removed members who are still in the code list, and a search for others."""

    template = "desk/members/former.html"

    page: TablePage[Letter]
    typed_name: str
    errors: Sequence[FieldError]


@dataclass(frozen=True, kw_only=True)
class ErasurePage(Page):
    """The plan of an erasure, or its result."""

    template = "desk/members/erase.html"

    erasure: Erasure
    is_done: bool
    is_searched: bool
    """Whether `erasure.remains` has the texts and files that mention the person."""
    is_outline: bool
    """Whether the desk's own files were not read either, so that `erasure.files` is empty."""
    short_path: Callable[[Path | str], str]
    """Returns a file's path relative to the desk's folder, if the file is in it."""


@desk_page
async def former(ctx: DeskContext) -> Response:
    """List the removed members who are still in the code list."""
    return await _show_former(ctx)


@desk_page
async def ask(ctx: DeskContext) -> Response:
    """Show what erasing a person would do, and ask for confirmation."""
    name = ctx.query("name")
    outline = await ctx.desk.members(partial(_outline_if_long, ctx, name))
    if outline is not None:
        return _render_erasure(ctx, outline, is_done=False, is_searched=False, is_outline=True)
    try:
        login = await ctx.desk.run(lambda client: _eraser(ctx.desk, client).find(name))
    except NotFound:
        login = name
    return await _show_plan(ctx, login)


@desk_page
async def erase(ctx: DeskContext) -> Response:
    """Erase a person, and list what remains."""
    desk = ctx.desk
    login = ctx.form.value("name")
    if not confirmed(ctx):
        return await _show_plan(ctx, login)
    try:
        erasure = await desk.run(lambda client: _eraser(desk, client).erase(login))
    except (ErasureRefused, NotFound):
        return await _show_plan(ctx, login)  # The plan names the obstacle.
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
    return _render_erasure(ctx, erasure, is_done=True, is_searched=True)


def _eraser(desk: DeskSite, client: Client) -> Eraser:
    return Eraser(client, [desk.folder], [desk.codes_file])


def _outline_if_long(ctx: DeskContext, login: str, directory: Directory) -> Erasure | None:
    """Return the outline of erasing a member, unless the page may read the whole member list."""
    member = directory.get(login)
    if member is None or reads_all_members(ctx, directory.counts().total):
        return None
    return _eraser(ctx.desk, directory.client).outline(member, directory)


async def _show_former(ctx: DeskContext, *errors: FieldError, typed_name: str = "") -> Response:
    letters = await ctx.desk.members(lambda directory: directory.former())
    page = FormerMembersPage(page=paginate(ctx, letters), typed_name=typed_name, errors=errors)
    return ctx.render_page(page, 404 if errors else 200)


async def _show_plan(ctx: DeskContext, login: str) -> Response:
    decisions = await ctx.desk.run(lambda client: register.count(client, register.Selection()))
    is_searched = reads_all(ctx, decisions)
    try:
        plan = await ctx.desk.run(
            lambda client: _eraser(ctx.desk, client).plan(login, skip_mentions=not is_searched)
        )
    except NotFound:
        return await _show_former(ctx, _UNKNOWN_NAME, typed_name=login)
    return _render_erasure(ctx, plan, is_done=False, is_searched=is_searched)


def _render_erasure(
    ctx: DeskContext,
    erasure: Erasure,
    *,
    is_done: bool,
    is_searched: bool,
    is_outline: bool = False,
) -> Response:
    short_path = partial(_relative_path, ctx.desk.folder.resolve())
    page = ErasurePage(
        erasure=erasure,
        is_done=is_done,
        is_searched=is_searched,
        is_outline=is_outline,
        short_path=short_path,
    )
    return ctx.render_page(page)


def _relative_path(folder: Path, path: Path | str) -> str:
    if folder in Path(path).parents:
        return str(Path(path).relative_to(folder))
    return str(path)
