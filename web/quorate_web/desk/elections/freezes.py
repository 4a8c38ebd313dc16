"""Freezes of the roll whose setup is not at this desk: listing them, and ending one."""

import asyncio
from contextlib import suppress
from functools import partial
from pathlib import Path

from starlette.responses import Response

from quorate_client import LocalError
from quorate_common.data_format import DataFormat
from quorate_office.sealed.actions import abandon_freeze
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_proto.v1.office_pb2 import RollFreeze
from quorate_web.desk.elections.sealed import unannounced_elections
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.forms import form_value
from quorate_web.server.request import redirect


async def orphaned_freezes(ctx: DeskContext) -> list[RollFreeze]:
    """Return the freezes that no page of an election or of a setup can end."""
    if (await ctx.client.get_roll_head()).data_format < DataFormat.SEALED_V4:
        return []  # older nodes list none
    setups = [each for each in await ctx.client.list_freezes() if not each.announced]
    own = await asyncio.to_thread(_frozen_setups, ctx.desk.folder) if setups else ()
    return [each for each in setups if each.election_id not in own]


def _frozen_setups(folder: Path) -> set[bytes]:
    found = set[bytes]()
    for file, _ in unannounced_elections(folder, ()):
        with suppress(LocalError):
            setup = SetupFolder(folder / file)
            if setup.definition() is not None and (draft := setup.draft()) is not None:
                found.add(draft.election_id)
    return found


@desk_page
async def unfreeze(ctx: DeskContext) -> Response:
    """Abandon an election that is not announced."""
    for each in await ctx.client.list_freezes() if confirmed(ctx) else ():
        if each.election_id.hex() == form_value(ctx.filled, "freeze"):
            act = await ctx.desk.run(partial(abandon_freeze, election_id=each.election_id))
            return ctx.after_action(act, lambda: redirect("/roll"))
    return redirect("/roll")
