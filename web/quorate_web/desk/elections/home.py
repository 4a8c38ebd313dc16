"""The desk's first page: troubles, the way to a first election, and each election's next step."""

import asyncio
from collections.abc import Sequence

from starlette.responses import Response

from quorate_client import (
    ElectionState,
    LocalError,
    MeetingState,
    MeetingSummary,
    NotFound,
    QuorateError,
)
from quorate_office.checks.continuous.rule import Kind, Trouble
from quorate_office.elections import practice
from quorate_office.elections.restores import open_restores
from quorate_office.organisation.settings import Organisation
from quorate_office.sealed.election_files import unannounced_elections
from quorate_office.sealed.restored import held_elections
from quorate_proto.v1.election_pb2 import Election
from quorate_web.desk.continuous_checks import current_troubles, report_of
from quorate_web.desk.elections.freezes import orphaned_freezes
from quorate_web.desk.elections.status import ElectionStatus, read_status
from quorate_web.desk.paging import PAGE_SIZE
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, offline_page
from quorate_web.desk.settings import recovery
from quorate_web.desk.sign_in.offer import count_attempts
from quorate_web.server.i18n.errors import error_text

MAX_DETAILED = 12
"""Elections that are shown with their next step. Each costs a few calls; the rest are listed."""
SECOND_CHANCE_S = 2.0
"""How long to wait for the elections when no majority seems to be there."""
_OF_A_MAJORITY = {Kind.NO_VOTING, Kind.NODE_DOWN}
_DISABLING = {Kind.NO_VOTING, Kind.DESK_DISK, Kind.DESK_CERTIFICATE, Kind.CA_CERTIFICATE}
"""The troubles that explain why the elections cannot be shown."""
_RUNNING = {ElectionState.OPEN, ElectionState.ANNOUNCED}


@offline_page
async def home(ctx: DeskContext) -> Response:
    """Show what is wrong, and then drafts and elections. Without those, show the troubles alone."""
    troubles = await current_troubles(ctx)
    is_stopped = any(each.key.kind is Kind.NO_VOTING for each in troubles)
    if not ctx.is_unreachable:
        try:
            async with asyncio.timeout(SECOND_CHANCE_S if is_stopped else None):
                announced = await _announced(ctx)
            if is_stopped:  # a majority has answered after all
                troubles = [each for each in troubles if each.key.kind not in _OF_A_MAJORITY]
            return await _overview(ctx, announced, troubles)
        except (QuorateError, TimeoutError):
            if not any(each.is_urgent and each.key.kind in _DISABLING for each in troubles):
                raise
    trouble = await report_of(ctx, troubles)
    return ctx.render_desk("unreachable.html", 503, error_text=error_text, trouble=trouble)


async def _overview(
    ctx: DeskContext, announced: Sequence[Election], troubles: Sequence[Trouble]
) -> Response:
    elections = _by_urgency(ctx, announced)
    drafts = [each async for each in ctx.client.list_drafts(page_size=PAGE_SIZE)]
    found = await asyncio.gather(*(_status(ctx, each) for each in elections[:MAX_DETAILED]))
    detailed = [status for status in found if status is not None]
    has_members = await _has_members(ctx)
    if not has_members:  # there is nothing to lose yet
        troubles = [each for each in troubles if each.key.kind is not Kind.NO_BACKUP]
    settings_error = None
    try:
        Organisation.load(ctx.desk.folder)
    except LocalError as error:
        settings_error = describe_error(error)
    return ctx.render_desk(
        "elections/home.html",
        attempts=await count_attempts(ctx),
        detailed=detailed,
        drafts=drafts,
        error_text=error_text,
        freezes=await orphaned_freezes(ctx),
        has_members=has_members,
        is_nameless=not ctx.desk.organisation.name and not settings_error,
        is_recovery_unsaved=await asyncio.to_thread(recovery.is_unsaved, ctx),
        on_hold=await ctx.desk.run(held_elections),
        restores=await ctx.desk.run(open_restores),
        meetings=await _current_meetings(ctx),
        others=elections[MAX_DETAILED:],
        setups=unannounced_elections(ctx.desk.folder, {each.name for each in announced}),
        settings_error=settings_error,
        state_names={state.value: state.name for state in ElectionState},
        trouble=await report_of(ctx, troubles),
    )


async def list_elections(ctx: DeskContext) -> Sequence[Election]:
    """Return the running elections by their end, and then the others, the latest first.

    The votes of meetings are left out.
    """
    return _by_urgency(ctx, await _announced(ctx))


async def _announced(ctx: DeskContext) -> list[Election]:
    return [each async for each in ctx.client.list_elections(page_size=PAGE_SIZE)]


def _by_urgency(ctx: DeskContext, announced: Sequence[Election]) -> Sequence[Election]:
    def urgency(election: Election) -> tuple[bool, int]:
        ends = election.end_time.ToMicroseconds()
        return (
            (False, ends) if election.state in _RUNNING or election.paper.awaited else (True, -ends)
        )

    is_practising = practice.is_running(ctx.desk.folder)  # a confirmed result outlasts it
    found = [
        each
        for each in announced
        if not each.meeting
        and not (
            practice.is_practice(each.groups)
            and (each.state == ElectionState.ANNULLED or not is_practising)
        )
    ]
    return sorted(found, key=urgency)


async def _current_meetings(ctx: DeskContext) -> list[MeetingSummary]:
    if not (await ctx.client.get_roll_head()).takes_details:  # older nodes have no meetings
        return []
    return [each async for each in ctx.client.list_meetings() if each.state != MeetingState.ENDED]


async def _status(ctx: DeskContext, election: Election) -> ElectionStatus | None:
    try:
        return await read_status(ctx, election.name)
    except NotFound:  # annulled and deleted since it was listed
        return None


async def _has_members(ctx: DeskContext) -> bool:
    async for voter in ctx.client.list_voters():
        if voter.group != practice.GROUP:
            return True
    return False
