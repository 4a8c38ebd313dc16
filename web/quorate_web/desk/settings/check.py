"""The page that compares the desk's files with the roll, and repairs them."""

import asyncio

from starlette.responses import Response

from quorate_office.checks.on_demand import check_folder
from quorate_office.roll.members import RollRefused
from quorate_web.desk.refusals import roll_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.i18n.errors import error_text


@desk_page
async def check(ctx: DeskContext) -> Response:
    """Show what is wrong. A form repairs it first, or gives the listed members new codes."""
    try:
        found = await asyncio.to_thread(
            check_folder,
            ctx.desk.folder,
            ctx.desk.connect,
            repair=ctx.request.method == "POST",
            new_codes_for=ctx.form.value("members") if confirmed(ctx) else "",
        )
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    return ctx.render_desk("settings/check.html", found=found, error_text=error_text)
