"""The page that compares the desk's files with the roll, and repairs them."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass

from starlette.responses import Response

from quorate_office.checks.on_demand import FolderReport, check_folder, count_mailings
from quorate_office.roll.members import RollRefused
from quorate_web.desk.long_history import reads_all
from quorate_web.desk.refusals import roll_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page


@dataclass(frozen=True, kw_only=True)
class RepairPage(Page):
    """The findings about the desk's folder, and the forms that repair it."""

    template = "desk/settings/check.html"
    report: FolderReport | None
    """None until the officer starts the check of a large store."""
    error_text: Callable[[str], Text] = error_text
    """Makes one of the report's messages translatable."""


@desk_page
async def check(ctx: DeskContext) -> Response:
    """Show the findings. A POST repairs first, and if confirmed gives the listed members codes."""
    is_repair = ctx.request.method == "POST"
    mailings = await asyncio.to_thread(count_mailings, ctx.desk.folder)
    if not is_repair and not reads_all(ctx, mailings):
        return ctx.render_page(RepairPage(report=None))
    try:
        report = await asyncio.to_thread(
            check_folder,
            ctx.desk.folder,
            ctx.desk.connect,
            repair=is_repair,
            new_codes_for=ctx.form.value("members") if confirmed(ctx) else "",
        )
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    return ctx.render_page(RepairPage(report=report))
