"""Desk views of an import that has started: its progress, and then its result."""

from collections.abc import Sequence
from dataclasses import dataclass

from starlette.responses import JSONResponse, Response

from quorate_client import PutRollBatchOutcome
from quorate_office import sharing
from quorate_office.elections import practice
from quorate_office.jobs.roll_import import ImportJob
from quorate_office.roll.importing import Imported
from quorate_office.votes.draft_files import unannounced_files
from quorate_office.votes.lookup import running_votes
from quorate_office.votes.vote import Vote
from quorate_proto.v1.office_pb2 import Draft
from quorate_web.desk.elections.home import list_elections
from quorate_web.desk.mail.new_codes import problem_text
from quorate_web.desk.members.import_state import MAX_SHOWN, officer_import, running_job
from quorate_web.desk.refusals import describe_error, roll_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

_MAX_FAILURES_SHOWN = 20
_HOW_TO_RESUME = lazy(
    "Choose the same file again. The import continues where it stopped, with the same codes."
)


@dataclass(frozen=True, kw_only=True)
class LostImportPage(Page):
    """An import that began at another desk, or before a restart."""

    template = "desk/members/lost_import.html"

    is_elsewhere: bool
    """Whether another desk is changing the code list now."""


@dataclass(frozen=True, kw_only=True)
class ProgressPage(Page):
    """An import's progress bar. Once it has ended, its result and the officer's next steps."""

    template = "desk/members/progress.html"

    job: ImportJob
    messages: Sequence[Text] = ()
    """A title, and then whatever went wrong. It is empty while the import runs."""
    is_under_way: bool = False
    """Whether a real election is open or announced."""
    can_invite: bool = False
    """Whether some new member can vote in such an election."""
    drafts: Sequence[Draft] = ()
    setups: Sequence[tuple[str, str]] = ()
    """The file and the name of each sealed election that is not announced yet."""
    earlier: Sequence[Vote] = ()
    """The elections that a new one can be copied from."""
    max_shown: int = MAX_SHOWN


@desk_page
async def progress(ctx: DeskContext) -> Response:
    """Show the import's progress, or its result. The query's `plan` is the key of its preview."""
    key = ctx.query("plan")
    if key and key != officer_import(ctx).started_key and not running_job(ctx):
        is_elsewhere = sharing.is_leased_elsewhere(ctx.desk.folder, "codes")
        return ctx.render_page(LostImportPage(is_elsewhere=is_elsewhere))
    job = _watch_job(ctx)
    if job is None:
        return redirect("/roll")
    if not job.ended.is_set():
        return ctx.render_page(ProgressPage(job=job))
    return ctx.render_page(await _result_page(ctx, job))


@desk_page
async def progress_now(ctx: DeskContext) -> Response:
    """Return the import's progress as JSON, for `live.js`."""
    job = _watch_job(ctx)
    if job is None:
        return JSONResponse({"over": True})
    is_over = job.ended.is_set()
    return JSONResponse({"over": is_over, "texts": {"done": job.done}, "values": {"bar": job.done}})


def _watch_job(ctx: DeskContext) -> ImportJob | None:
    """Return the import that any officer is running, or else the last that this one has seen."""
    state = officer_import(ctx)
    state.job = running_job(ctx) or state.job
    return state.job


async def _result_page(ctx: DeskContext, job: ImportJob) -> ProgressPage:
    elections = await list_elections(ctx)
    current = _without_practice(await ctx.desk.run(running_votes))
    files = unannounced_files(ctx.desk.folder, {election.name for election in elections})
    latecomers = job.outcome.latecomers if job.outcome else ()
    missed_by_all = {late.election.name for late in latecomers if len(late.logins) == job.new}
    return ProgressPage(
        job=job,
        messages=_describe_ending(job),
        is_under_way=bool(current),
        can_invite=job.new > 0 and any(election.name not in missed_by_all for election in current),
        drafts=[draft async for draft in ctx.client.list_drafts()],
        setups=[(file, written.name) for file, written in files.items()],
        earlier=_without_practice(elections),
    )


def _without_practice(elections: Sequence[Vote]) -> list[Vote]:
    return [election for election in elections if not practice.is_practice(election.groups)]


def _describe_ending(job: ImportJob) -> list[Text]:
    """Return how an import has ended: a title, and then whatever went wrong."""
    if job.outcome is None:
        reasons = [describe_error(job.error)] if job.error else []
        return [lazy("The import was interrupted and may be incomplete"), *reasons, _HOW_TO_RESUME]
    code_problems = _describe_unreplaced_codes(job.outcome)
    if job.outcome.changes.outcome != PutRollBatchOutcome.DONE:
        return [*roll_error(job.outcome.changes), *code_problems, _HOW_TO_RESUME]
    return [lazy("Your members are imported"), *code_problems]


def _describe_unreplaced_codes(imported: Imported) -> list[Text]:
    warning = lazy("Not all codes were replaced, so old links still work. Try each member's page.")
    if imported.new_codes.outcome != PutRollBatchOutcome.DONE:
        _title, *reasons = roll_error(imported.new_codes)
        return [warning, *reasons]
    failures = [renewal for renewal in imported.renewed if renewal.outcome is None]
    if not failures:
        return []
    reasons = [problem_text(failure, failure.login) for failure in failures[:_MAX_FAILURES_SHOWN]]
    return [warning, *reasons]
