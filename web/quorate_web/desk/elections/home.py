"""The desk's first page: the first-run checklist, and every election with its next step."""

import asyncio
from collections.abc import Sequence
from typing import NamedTuple

from starlette.responses import Response

from quorate_client import (
    ElectionState,
    LocalError,
    MeetingState,
    MeetingSummary,
    NotFound,
    QuorateError,
)
from quorate_office import practice
from quorate_office.backup_status import BackupStatus
from quorate_office.organisation import Organisation
from quorate_office.sealed.election_files import unannounced_elections
from quorate_office.sealed.restored import held_elections
from quorate_proto.v1.election_pb2 import Election
from quorate_web.desk.elections.freezes import orphaned_freezes
from quorate_web.desk.elections.status import ElectionStatus, read_status
from quorate_web.desk.paging import PAGE_SIZE
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page

MAX_DETAILED = 12
"""Elections that are shown with their next step. Each costs a few calls; the rest are listed."""
STATUS_TIMEOUT_S = 2.0
_RUNNING = {ElectionState.OPEN, ElectionState.ANNOUNCED}


class Checklist(NamedTuple):
    """Which steps of a first election are done, in their order."""

    organisation: bool
    members: bool
    election: bool
    invitations: bool


@desk_page
async def home(ctx: DeskContext) -> Response:
    """List drafts and elections, the most urgent first."""
    announced, backups = await asyncio.gather(_announced(ctx), _backup_status(ctx))
    elections = _by_urgency(ctx, announced)
    drafts = [each async for each in ctx.client.list_drafts(page_size=PAGE_SIZE)]
    found = await asyncio.gather(*(_status(ctx, each) for each in elections[:MAX_DETAILED]))
    detailed = [status for status in found if status is not None]
    real = [each for each in detailed if not practice.is_practice(each.details.election.groups)]
    held = [each for each in real if each.state != "ANNULLED"]
    checklist = Checklist(
        organisation=bool(ctx.desk.organisation.name),
        members=await _has_members(ctx),
        election=bool(held),
        invitations=any(each.next_step not in {"signatures", "invite"} for each in held),
    )
    settings_error = None
    try:
        Organisation.load(ctx.desk.folder)
    except LocalError as error:
        settings_error = describe_error(error)
    return ctx.render_desk(
        "elections/home.html",
        backups=backups,
        checklist=checklist,
        detailed=detailed,
        drafts=drafts,
        freezes=await orphaned_freezes(ctx),
        held=held,
        on_hold=await ctx.desk.run(held_elections),
        meetings=await _current_meetings(ctx),
        others=elections[MAX_DETAILED:],
        setups=unannounced_elections(ctx.desk.folder, {each.name for each in announced}),
        settings_error=settings_error,
        state_names={state.value: state.name for state in ElectionState},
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


async def _backup_status(ctx: DeskContext) -> BackupStatus | None:
    """Return the age of the last backup, or None if the nodes do not tell it in time."""
    try:
        async with asyncio.timeout(STATUS_TIMEOUT_S):
            return BackupStatus.of((await ctx.client.cluster_status()).nodes)
    except (QuorateError, TimeoutError):
        return None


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
