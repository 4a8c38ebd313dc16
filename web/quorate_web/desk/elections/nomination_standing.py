"""Reads where drafts' nominations stand, for pages that are about something else."""

import asyncio
from collections.abc import Collection
from contextlib import suppress

from quorate_client import LocalError
from quorate_office.nominating.standing import Standing, read_standing
from quorate_office.nominations.records import Source, read_calls
from quorate_office.roll.directory import Directory
from quorate_web.desk.request import DeskContext


async def read_standings(ctx: DeskContext, sources: Collection[Source]) -> dict[Source, Standing]:
    """Return the standing of each of these drafts that has a call."""

    def read(directory: Directory, called: Collection[Source]) -> dict[Source, Standing]:
        standings = [read_standing(directory, source) for source in called]
        return {standing.source: standing for standing in standings if standing}

    with suppress(LocalError):  # the members' pages report a damaged store
        calls = await asyncio.to_thread(read_calls, ctx.desk.folder) if sources else []
        if called := [call.source for call in calls if call.source in sources]:
            return await ctx.desk.members(lambda directory: read(directory, called))
    return {}


async def standing_of(ctx: DeskContext, source: Source) -> Standing | None:
    """Return the standing of one draft, if it has a call."""
    return (await read_standings(ctx, [source])).get(source)
