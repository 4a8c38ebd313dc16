"""The page that shuts a former officer out: their passkeys, their certificate, and the codes."""

from collections.abc import Sequence
from dataclasses import dataclass

from starlette.responses import Response

from quorate_office.accounts.model import Officer
from quorate_office.roll.renewal import replace_unused_codes
from quorate_web.desk.mail.new_codes import send_new_codes
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

PATH = "/settings/shut-out"
_MAX_DIGITS = 9


@dataclass(frozen=True, kw_only=True)
class ShutOutPage(Page):
    """The steps, in the order in which they must be taken."""

    template = "desk/sharing/shut_out.html"
    colleagues: Sequence[Officer]
    """The other officers of a hosted desk."""
    done: str
    new_codes: int
    """How many codes were just replaced."""


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show the steps. The hosted desk's page of officers handles the form that removes one."""
    colleagues: list[Officer] = []
    if ctx.desk.hosted:
        accounts = await ctx.request.app.state.access.accounts()
        colleagues = [officer for officer in accounts.officers if officer.name != ctx.officer]
    count = ctx.query("count")[:_MAX_DIGITS]
    page = ShutOutPage(
        colleagues=colleagues,
        done=ctx.query("done"),
        new_codes=int(count) if count.isdecimal() else 0,
    )
    return ctx.render_page(page)


@desk_page
async def replace_codes(ctx: DeskContext) -> Response:
    """Replace the unused codes, and send the invitations that are out again."""
    if not confirmed(ctx):
        return redirect(PATH)
    logins = await ctx.desk.run(lambda client: replace_unused_codes(client, ctx.desk.codes()))
    resends = await send_new_codes(ctx, logins)
    return redirect(PATH, done="resent" if resends else "replaced", count=str(len(logins)))
