"""Freezes of the roll whose setup is not at this desk: listing them, and ending one."""

from functools import partial

from starlette.responses import Response

from quorate_office.sealed import freezes
from quorate_proto.v1.office_pb2 import RollFreeze
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.request import redirect


async def orphaned_freezes(ctx: DeskContext) -> list[RollFreeze]:
    """Return the freezes that no page of an election or of a setup can end."""
    return await ctx.desk.run(lambda client: freezes.orphaned_freezes(client, ctx.desk.folder))


@desk_page
async def unfreeze(ctx: DeskContext) -> Response:
    """Abandon an election that is not announced."""
    for each in await ctx.client.list_freezes() if confirmed(ctx) else ():
        if each.election_id.hex() == ctx.form.value("freeze"):
            act = await ctx.desk.run(partial(freezes.abandon_freeze, election_id=each.election_id))
            return ctx.after_action(act, lambda: redirect("/roll"))
    return redirect("/roll")
