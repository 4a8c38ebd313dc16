"""Connects the desk to its continuous checks, and gives the first page their findings."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple
from zoneinfo import ZoneInfo

from quorate_client import QuorateError
from quorate_client.survey import has_ready_majority
from quorate_office.checks.continuous.commands import Commands, commands_for
from quorate_office.checks.continuous.troubles import Trouble
from quorate_office.checks.continuous.wording import Notice, notices
from quorate_office.jobs.continuous_checks import Installation, Monitor
from quorate_office.mail.health import MailHealth
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_web.desk.hosting.guides import installation_of, quoted_program
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.request import DeskContext
from quorate_web.desk.state import DeskSite

STATUS_TIMEOUT_S = 4.0  # enough to ask the others after a node that is cut off
SURVEY_TIMEOUT_S = 0.5  # a server that was just switched off delays the page by this much


class _MonitorState:
    """Holds the desk's monitor, which is made at its first use."""

    monitor: Monitor | None = None


def monitor_of(desk: DeskSite) -> Monitor:
    """Return the desk's one monitor."""
    state = desk.state.of(_MonitorState)
    if state.monitor is None:
        installation = Installation(
            folder=desk.folder,
            cluster=desk.settings.cluster,
            mailer=lambda: mailer_for(desk),
            mail=desk.state.of(MailHealth),
            expects_backups=desk.hosted,
            commands=lambda: _commands(desk),
        )
        state.monitor = Monitor(installation)
    return state.monitor


def _commands(desk: DeskSite) -> Commands:
    return commands_for(installation_of(desk), quoted_program(), desk.settings.cluster.absolute())


async def current_troubles(ctx: DeskContext) -> list[Trouble]:
    """Return the troubles of this moment. Unlike an alert, this does not wait for them to last."""
    nodes = None
    with suppress(QuorateError, TimeoutError):
        nodes = await _ask_nodes(ctx)
    return await asyncio.to_thread(monitor_of(ctx.desk).troubles, nodes)


async def _ask_nodes(ctx: DeskContext) -> Sequence[NodeStatus]:
    """Return the nodes' status, without waiting for those that are known to be down."""
    async with asyncio.timeout(STATUS_TIMEOUT_S):
        status = await ctx.client.cluster_status()

    # The monitor asks these in every round, and the status shows when they return.
    known_down = monitor_of(ctx.desk).down_nodes()
    not_ready = {node.name for node in status.nodes if not node.ready}
    if has_ready_majority(status) and not_ready <= known_down:
        return status.nodes

    survey = await ctx.client.survey_nodes(status, timeout_s=SURVEY_TIMEOUT_S)
    return survey.nodes


class TroubleReport(NamedTuple):
    """The variable `trouble` of desk/troubles.html."""

    notices: Sequence[Notice]
    is_anybody_told: bool


async def report_troubles(ctx: DeskContext, troubles: Sequence[Trouble]) -> TroubleReport:
    """Return the notices for some troubles in the officer's language, and whether alerts work."""
    region = ctx.desk.organisation.region
    worded = notices(troubles, ctx.language, ZoneInfo(ctx.zone), _commands(ctx.desk), region)
    is_anybody_told = await asyncio.to_thread(monitor_of(ctx.desk).reaches_anybody)
    return TroubleReport(worded, is_anybody_told)
