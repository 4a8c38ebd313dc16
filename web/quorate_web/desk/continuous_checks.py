"""The desk's watch for trouble, and what the first page shows of it."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple
from zoneinfo import ZoneInfo

from quorate_client import LocalError, QuorateError
from quorate_office.checks.continuous.commands import Commands, commands_for
from quorate_office.checks.continuous.rule import Trouble
from quorate_office.checks.continuous.settings import load_alerts
from quorate_office.checks.continuous.wording import Notice, notices
from quorate_office.jobs.continuous_checks import Installation, Watch
from quorate_office.mail.health import MailHealth
from quorate_web.desk.hosting.guides import installation_of, quoted_program
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.request import DeskContext
from quorate_web.desk.state import DeskSite

STATUS_TIMEOUT_S = 4.0  # enough to ask the others after a node that is cut off
SURVEY_TIMEOUT_S = 0.5  # a server that is switched off delays the page by this much


class _Watching:
    """The desk's in-memory state of troubles."""

    watch: Watch | None = None


def watch_of(desk: DeskSite) -> Watch:
    """Return the desk's one watch."""
    state = desk.state.of(_Watching)
    if state.watch is None:
        installation = Installation(
            folder=desk.folder,
            cluster=desk.settings.cluster,
            mailer=lambda: mailer_for(desk),
            mail=desk.state.of(MailHealth),
            expects_backups=desk.hosted,
            commands=lambda: _commands(desk),
        )
        state.watch = Watch(installation)
    return state.watch


def _commands(desk: DeskSite) -> Commands:
    return commands_for(installation_of(desk), quoted_program(), desk.settings.cluster.absolute())


async def current_troubles(ctx: DeskContext) -> list[Trouble]:
    """Return what is wrong now. Unlike a mail, this does not wait to see whether it lasts."""
    nodes = None
    with suppress(QuorateError, TimeoutError):
        async with asyncio.timeout(STATUS_TIMEOUT_S):
            status = await ctx.client.cluster_status()
        nodes = (await ctx.client.survey_nodes(status, timeout_s=SURVEY_TIMEOUT_S)).nodes
    return await asyncio.to_thread(watch_of(ctx.desk).troubles, nodes)


class TroubleReport(NamedTuple):
    """The variable `trouble` of desk/troubles.html."""

    notices: Sequence[Notice]
    is_anybody_told: bool


async def report_of(ctx: DeskContext, troubles: Sequence[Trouble]) -> TroubleReport:
    """Return some troubles in the officer's language."""
    watch = watch_of(ctx.desk)

    def is_anybody_told() -> bool:
        with suppress(LocalError):
            is_mailed = watch.recipients() and not watch.refusal
            return bool(is_mailed or load_alerts(ctx.desk.folder).heartbeat)
        return False

    found = notices(troubles, ctx.language, ZoneInfo(ctx.zone), _commands(ctx.desk))
    return TroubleReport(found, await asyncio.to_thread(is_anybody_told))
