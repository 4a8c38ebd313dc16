"""The desk's first page: current troubles, and each election with its next step.

A new organisation sees the way to its first election instead.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

from starlette.responses import Response

from quorate_client import (
    LocalError,
    MeetingState,
    MeetingSummary,
    NotFound,
    QuorateError,
)
from quorate_counting.publishing.headline import Headline, headline
from quorate_counting.publishing.question_wording import wording
from quorate_office.checks.continuous.troubles import Kind, Trouble
from quorate_office.elections import practice
from quorate_office.mail.untold import Untold
from quorate_office.nominating.standing import Standing
from quorate_office.nominations.records import Source, SourceKind
from quorate_office.organisation.settings import Organisation
from quorate_office.results.decisions import new_year_offset_s
from quorate_office.votes.draft_files import unannounced_files
from quorate_office.votes.lookup import announced_names, as_votes, interrupted_sets
from quorate_office.votes.vote import Vote, VoteKind
from quorate_proto.v1.election_pb2 import Election, Restore
from quorate_proto.v1.office_pb2 import Draft, RollFreeze
from quorate_web.desk.continuous_checks import TroubleReport, current_troubles, report_troubles
from quorate_web.desk.elections.freezes import orphaned_freezes
from quorate_web.desk.elections.nomination_standing import read_standings
from quorate_web.desk.elections.progress import is_running
from quorate_web.desk.elections.set_summary import was_interrupted
from quorate_web.desk.elections.status import ElectionStatus, find_status
from quorate_web.desk.hosting.chores import Chores, read_chores
from quorate_web.desk.mail.mail_state import untold_removals
from quorate_web.desk.paging import PAGE_SIZE
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, offline_page
from quorate_web.desk.settings import recovery
from quorate_web.desk.sign_in.offer import Waiting, count_attempts
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page

MAX_DETAILED = 12
"""Elections that are shown with their next step. Each costs a few calls; the rest are listed."""
MAX_DECISIONS = 6
"""Decisions that are shown, apart from the elections. The register has all."""
LATEST_DECISIONS = 2
"""So many are shown even if they are finished."""
SECOND_CHANCE_S = 2.0
"""How long to wait for the elections when no majority seems to be there."""
_NO_MAJORITY = {Kind.NO_VOTING, Kind.CUT_OFF}
_MAJORITY_TROUBLES = {*_NO_MAJORITY, Kind.NODE_DOWN}
_DISABLING = {*_NO_MAJORITY, Kind.DESK_DISK, Kind.DESK_CERTIFICATE, Kind.CA_CERTIFICATE}
"""The troubles that explain why the elections cannot be shown."""


class Setup(NamedTuple):
    """The file of a sealed election or a set that is not announced yet."""

    file: str
    title: str
    is_interrupted: bool


@dataclass(frozen=True, kw_only=True)
class HomePage(Page):
    """The desk's first page."""

    template = "desk/elections/home.html"

    detailed: Sequence[ElectionStatus]
    """The most urgent elections."""
    others: Sequence[Vote]
    decisions: Sequence[ElectionStatus]
    """The unfinished decisions, and the latest."""
    outcomes: Mapping[str, Sequence[Headline]]
    """The different outcomes of each of those that is published, by its name."""
    drafts: Sequence[Draft]
    setups: Sequence[Setup]
    nominations: Mapping[Source, Standing]
    interrupted: Sequence[Vote]
    """The sets that lack some of their parts."""
    being_opened: Sequence[str]
    """The names of those on which this desk is working."""
    meetings: Sequence[MeetingSummary]
    has_members: bool
    is_nameless: bool
    """Whether the organisation has not entered its name yet."""

    # The notices above the lists
    trouble: TroubleReport
    error_text: Callable[[str], Text]
    settings_error: Text | None
    is_recovery_unsaved: bool
    chores: Chores
    restores: Sequence[Restore]
    on_hold: Sequence[str]
    attempts: Waiting
    freezes: Sequence[RollFreeze]
    removals: Sequence[Untold]


@dataclass(frozen=True, kw_only=True)
class TroublesPage(Page):
    """The first page while the cluster cannot list its elections."""

    template = "desk/unreachable.html"

    trouble: TroubleReport
    error_text: Callable[[str], Text]


@offline_page
async def home(ctx: DeskContext) -> Response:
    """Show troubles, drafts and elections. If the cluster fails, show the troubles alone."""
    troubles = await current_troubles(ctx)
    seems_stopped = any(trouble.key.kind in _NO_MAJORITY for trouble in troubles)
    if not ctx.is_unreachable:
        try:
            async with asyncio.timeout(SECOND_CHANCE_S if seems_stopped else None):
                announced = await _announced(ctx)
            if seems_stopped:  # a majority has answered after all
                troubles = _without(troubles, _MAJORITY_TROUBLES)
            return ctx.render_page(await _home_page(ctx, announced, troubles))
        except (QuorateError, TimeoutError):
            is_explained = any(
                trouble.is_urgent and trouble.key.kind in _DISABLING for trouble in troubles
            )
            if not is_explained:
                raise
    report = await report_troubles(ctx, troubles)
    return ctx.render_page(TroublesPage(trouble=report, error_text=error_text), 503)


def _without(troubles: Sequence[Trouble], kinds: set[Kind]) -> list[Trouble]:
    return [trouble for trouble in troubles if trouble.key.kind not in kinds]


async def _home_page(
    ctx: DeskContext, announced: Sequence[Election], troubles: Sequence[Trouble]
) -> HomePage:
    names = announced_names(announced)
    files = unannounced_files(ctx.desk.folder, names)
    drafted = [written.name for written in files.values()]
    interrupted = await ctx.desk.run(partial(interrupted_sets, elections=announced, drafts=drafted))
    interrupted_names = {vote.name for vote in interrupted}
    waiting_parts = {part for vote in interrupted for part in vote.unannounced}
    elections = [
        election
        for election in await _listed(ctx, announced)
        if election.name not in interrupted_names
    ]
    drafts = [
        draft
        async for draft in ctx.client.list_drafts(page_size=PAGE_SIZE)
        if draft.name not in waiting_parts
    ]
    statuses = await asyncio.gather(
        *(_status(ctx, election) for election in elections[:MAX_DETAILED])
    )
    has_members = await _has_members(ctx)
    if not has_members:  # there is nothing to lose yet
        troubles = _without(troubles, {Kind.NO_BACKUP})
    settings_error = _settings_error(ctx)
    decisions = await _decisions(ctx, announced)
    sources = [Source(SourceKind.DRAFT, draft.name) for draft in drafts]
    sources += [Source(SourceKind.FILE, file) for file in files]
    return HomePage(
        detailed=[status for status in statuses if status is not None],
        others=elections[MAX_DETAILED:],
        decisions=decisions,
        outcomes={status.vote.name: _outcomes(ctx, status) for status in decisions},
        drafts=drafts,
        setups=[
            Setup(file, written.definition.title, await was_interrupted(ctx, written))
            for file, written in files.items()
            if written.name not in interrupted_names
        ],
        nominations=await read_standings(ctx, sources),
        interrupted=interrupted,
        being_opened=[name for name in interrupted_names if is_running(ctx, name)],
        meetings=await _current_meetings(ctx),
        has_members=has_members,
        is_nameless=not ctx.desk.organisation.name and not settings_error,
        trouble=await report_troubles(ctx, troubles),
        error_text=error_text,
        settings_error=settings_error,
        is_recovery_unsaved=await asyncio.to_thread(recovery.is_unsaved, ctx),
        chores=await read_chores(ctx),
        restores=await ctx.client.list_restores(),
        on_hold=await ctx.client.list_held_elections(),
        attempts=await count_attempts(ctx),
        freezes=await orphaned_freezes(ctx),
        removals=await untold_removals(ctx, names),
    )


def _settings_error(ctx: DeskContext) -> Text | None:
    try:
        Organisation.load(ctx.desk.folder)
    except LocalError as error:
        return describe_error(error)
    return None


async def list_elections(ctx: DeskContext) -> Sequence[Vote]:
    """Return the running elections by their end, and then the others, the latest first.

    Decisions and the votes of meetings are left out. A set stands in the place of its parts.
    """
    return await _listed(ctx, await _announced(ctx))


async def _listed(ctx: DeskContext, announced: Sequence[Election]) -> Sequence[Vote]:
    return _by_urgency(ctx, await ctx.desk.run(partial(as_votes, elections=announced)))


async def _announced(ctx: DeskContext) -> list[Election]:
    return [
        election
        async for election in ctx.client.list_elections(page_size=PAGE_SIZE, past_decisions=False)
    ]


def _by_urgency(ctx: DeskContext, announced: Sequence[Vote]) -> Sequence[Vote]:
    is_practising = practice.is_running(ctx.desk.folder)

    def is_listed(election: Vote) -> bool:
        if election.meeting or election.kind == VoteKind.DECISION:
            return False
        if practice.is_practice(election.groups):
            # A confirmed result cannot be annulled, so it outlasts the practice.
            return is_practising and not election.is_annulled
        return True

    return sorted(filter(is_listed, announced), key=_urgency)


def _urgency(election: Vote) -> tuple[int, int]:
    if election.is_running or election.paper.awaited:
        return 0, election.ends_us
    return 1, -election.ends_us


async def _decisions(ctx: DeskContext, announced: Sequence[Election]) -> list[ElectionStatus]:
    unfinished = [Vote.of_election(election) for election in announced if election.is_decision]
    names = [election.name for election in sorted(unfinished, key=_urgency)]
    offset_s = new_year_offset_s(ctx.desk.organisation.time_zone)
    latest = await ctx.client.list_decisions(page_size=LATEST_DECISIONS, utc_offset_s=offset_s)
    names += [decision.name for decision in latest.decisions if decision.name not in names]
    return await asyncio.gather(*(find_status(ctx, name) for name in names[:MAX_DECISIONS]))


def _outcomes(ctx: DeskContext, status: ElectionStatus) -> list[Headline]:
    publication = status.publication
    if publication is None or status.state != "PUBLISHED":
        return []
    by_word = dict[str, Headline]()
    for question, result in publication.counted:
        outcome = headline(wording(publication, question, result, ctx.gettext))
        by_word[outcome.word] = outcome
    return list(by_word.values())


async def _current_meetings(ctx: DeskContext) -> list[MeetingSummary]:
    meetings = ctx.client.list_meetings()
    return [meeting async for meeting in meetings if meeting.state != MeetingState.ENDED]


async def _status(ctx: DeskContext, election: Vote) -> ElectionStatus | None:
    try:
        return await find_status(ctx, election.name)
    except NotFound:  # annulled and deleted since it was listed
        return None


async def _has_members(ctx: DeskContext) -> bool:
    async for voter in ctx.client.list_voters():
        if voter.group != practice.GROUP:
            return True
    return False
