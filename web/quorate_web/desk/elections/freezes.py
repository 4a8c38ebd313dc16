"""Desk views for orphaned freezes of the roll.

A sealed election can freeze the roll during its setup. If that setup's files are lost, or are at
another desk, its own page cannot end the freeze. The member list offers to end it instead.
"""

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
    """End a freeze, and so abandon its election, which is not announced yet."""
    if not confirmed(ctx):
        return redirect("/roll")
    for freeze in await ctx.client.list_freezes():
        if freeze.election_id.hex() == ctx.form.value("freeze"):
            abandon = partial(freezes.abandon_freeze, election_id=freeze.election_id)
            result = await ctx.desk.run(abandon)
            return ctx.after_action(result, lambda: redirect("/roll"))
    return redirect("/roll")
