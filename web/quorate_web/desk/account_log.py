"""Lets any view add an entry to a hosted desk's account log, under the officer's name."""

import asyncio

from quorate_office import sharing
from quorate_office.accounts.model import EventKind
from quorate_office.accounts.store import AccountStore
from quorate_web.desk.request import DeskContext


async def record(ctx: DeskContext, kind: EventKind, subject: str) -> None:
    """Add an entry, unless the desk is local: that has no accounts.

    Raises LocalError, so that the caller does nothing that the log would lack.
    """
    if not ctx.officer:
        return

    def add() -> None:
        with AccountStore(ctx.desk.folder).changing() as accounts:
            accounts.record(kind, ctx.officer, subject)

    await asyncio.to_thread(sharing.retrying, add)
