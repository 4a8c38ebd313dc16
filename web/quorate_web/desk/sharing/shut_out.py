"""The page that shuts a former officer out: their passkeys, their certificate, and the codes."""

from starlette.responses import Response

from quorate_office.roll.renewal import replace_unused_codes
from quorate_web.desk.mail.new_codes import send_new_codes
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.request import redirect

PATH = "/settings/shut-out"


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show the steps. The hosted desk's page of officers handles the form that removes one."""
    accounts = await ctx.request.app.state.access.accounts() if ctx.desk.hosted else None
    count = ctx.query("count")[:9]
    return ctx.render_desk(
        "sharing/shut_out.html",
        colleagues=[it for it in accounts.officers if it.name != ctx.officer] if accounts else [],
        count=int(count) if count.isdecimal() else 0,
        done=ctx.query("done"),
    )


@desk_page
async def replace_codes(ctx: DeskContext) -> Response:
    """Replace the unused codes, and send the invitations that are out again."""
    if not confirmed(ctx):
        return redirect(PATH)
    logins = await ctx.desk.run(lambda client: replace_unused_codes(client, ctx.desk.codes()))
    resends = await send_new_codes(ctx, logins)
    return redirect(PATH, done="resent" if resends else "replaced", count=str(len(logins)))
