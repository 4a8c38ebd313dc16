"""What the operator of a packaged server has left to do, for the desk's first page.

Nothing has failed, so these are no troubles, and cause no alert.
"""

import asyncio
import os
from typing import NamedTuple

from quorate_office.checks.backup_status import BackupStatus
from quorate_operations import packaged
from quorate_web.desk.hosting.guides import installation_of
from quorate_web.desk.request import DeskContext


class Chores(NamedTuple):
    """Whether a single server keeps its backups only on itself, and whether a reboot is due."""

    lacks_off_site: bool = False
    awaits_reboot: bool = False


async def read_chores(ctx: DeskContext) -> Chores:
    """Return the chores of this desk's server. Other installations have none."""
    if installation_of(ctx.desk) != "server":
        return Chores()
    status = await ctx.client.cluster_status()
    backups = BackupStatus.of(status.nodes)
    has_only_local_backups = backups.last is not None and backups.off_site is None
    return Chores(
        lacks_off_site=has_only_local_backups and len(status.nodes) == 1,
        awaits_reboot=await asyncio.to_thread(packaged.awaits_reboot, os.getpid()),
    )
