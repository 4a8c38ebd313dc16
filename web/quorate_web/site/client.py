"""The cluster, as a page needs it: a client for voters whose keys and ballots are elsewhere."""

import asyncio
from collections.abc import AsyncGenerator
from contextlib import asynccontextmanager, suppress
from dataclasses import replace

from quorate_client import AsyncClient, Profile, QuorateError
from quorate_client.methods.logins import Logins
from quorate_client.sealed.relaying import Relaying
from quorate_web.site.settings import Settings

TIMEOUT_S = 20.0
"""For a whole call, failover included: browsers and people wait for a minute at most."""
IN_TOUCH_S = 5.0


class PageClient(AsyncClient, Logins, Relaying):
    """See `AsyncClient`, `Logins` and `Relaying`."""


def client_of(settings: Settings) -> PageClient:
    """Return a client without an officer's certificate, whatever the cluster file names."""
    profile = replace(Profile.load(settings.cluster), officers={})
    return PageClient(profile, timeout_s=TIMEOUT_S)


@asynccontextmanager
async def in_touch(client: PageClient) -> AsyncGenerator[None]:
    """Ask the nodes now and then, though nobody visits: their answers tell of new members."""

    async def ask() -> None:
        while True:
            await asyncio.sleep(IN_TOUCH_S)
            with suppress(QuorateError):
                await client.get_roll_head()

    asking = asyncio.create_task(ask())
    try:
        yield
    finally:
        asking.cancel()
