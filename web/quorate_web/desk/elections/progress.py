"""Announces or counts an election as a job, because a large one takes a while.

A small election's request waits for the job. Otherwise the officer gets a page with its progress.
The job goes on without that page. If the desk stops, the officer presses the button again.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from threading import Event

from starlette.responses import JSONResponse, RedirectResponse, Response

from quorate_client import ActionOutcome, ActionResult, Client, LocalError, NotDone, QuorateError
from quorate_office.roll.electorates.writing import Progress
from quorate_web.desk.refusals import action_error, describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.state import keep_recent
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.request import redirect

MAX_AWAITED_VOTERS = 1000
AWAIT_S = 2.0
_POLL_S = 0.02


@dataclass(slots=True)
class Announcing:
    """A job that announces. `back` is its draft's address, and `then` the one to go on to."""

    title: str
    back: str
    then: str
    done: int = 0
    total: int = 0
    outcome: ActionResult | Exception | None = None
    voters: int = 0
    is_reported: bool = False


@dataclass(slots=True, kw_only=True)
class Counting(Announcing):
    """A job that counts, in steps. `respond` shows its outcome, and what can be done next."""

    respond: Callable[[DeskContext, ActionResult | LocalError], Awaitable[Response]]


@dataclass(slots=True)
class _Jobs:
    by_title: dict[str, Announcing] = field(default_factory=dict[str, Announcing])


def progress_page(ctx: DeskContext, title: str) -> Response | None:
    """Return the way to an election's job while it runs, or until somebody has seen it fail."""
    job = ctx.desk.state.of(_Jobs).by_title.get(title)
    if job is None or job.is_reported:
        return None
    is_done = isinstance(job.outcome, ActionResult) and job.outcome.outcome == ActionOutcome.DONE
    return None if is_done else redirect("/announcing", name=title)


async def run(
    ctx: DeskContext, job: Announcing, work: Callable[[Client, Progress], ActionResult]
) -> ActionResult | Response:
    """Return the outcome of `work` or raise its error; for a large election, its progress page."""
    jobs = ctx.desk.state.of(_Jobs).by_title
    if (running := jobs.get(job.title)) and running.outcome is None:  # a second click
        job = running
    else:
        keep_recent(jobs, job.title, job)
        ctx.desk.state.jobs.start(f"announce:{id(job)}", lambda stop: _work(ctx, job, work, stop))
    until = asyncio.get_running_loop().time() + AWAIT_S
    while job.outcome is None:
        is_large = (job.voters or job.total) > MAX_AWAITED_VOTERS
        if is_large and asyncio.get_running_loop().time() > until:
            return redirect("/announcing", name=job.title)
        await asyncio.sleep(_POLL_S)
    job.is_reported = True
    if isinstance(job.outcome, Exception):
        raise job.outcome
    return job.outcome


def _work(
    ctx: DeskContext, job: Announcing, work: Callable[[Client, Progress], ActionResult], stop: Event
) -> None:
    def report(done: int, total: int) -> None:
        job.done = done
        job.total = total
        if stop.is_set():
            raise NotDone("the desk is stopping")

    try:
        with ctx.desk.connect() as client:
            job.outcome = work(client, report)
    except Exception as error:  # noqa: BLE001 - the request that shows the outcome raises it
        job.outcome = error


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show the progress, or what has come of it."""
    job = ctx.desk.state.of(_Jobs).by_title.get(ctx.query("name"))
    if job is None:  # the desk has restarted, or another one has the job
        return ctx.show_message(
            lazy("The work may have been interrupted"),
            lazy("Go to the election. If it still offers this step, press the button again."),
        )
    problems: tuple[Text, ...]
    outcome = job.outcome
    job.is_reported = outcome is not None
    match outcome:
        case None:
            problems = ()
        case ActionResult() | LocalError() if isinstance(job, Counting):
            return await job.respond(ctx, outcome)
        case ActionResult(outcome=ActionOutcome.DONE):
            return RedirectResponse(job.then, 303)
        case ActionResult() as act:
            problems = action_error(act)[1:]
        case QuorateError() as error:
            problems = (describe_error(error),)
        case error:
            raise error
    status = 409 if problems else 200
    return ctx.render_desk(
        "elections/announcing.html",
        status,
        job=job,
        counts=isinstance(job, Counting),
        problems=problems,
    )


@desk_page
async def now(ctx: DeskContext) -> Response:
    """Return the progress as JSON."""
    job = ctx.desk.state.of(_Jobs).by_title.get(ctx.query("name"))
    done = job.done if job else 0
    shown = ctx.site.renderer.localizers[ctx.language].format_number(done)
    is_over = job is None or job.outcome is not None
    return JSONResponse({"over": is_over, "texts": {"done": shown}, "values": {"bar": done}})
