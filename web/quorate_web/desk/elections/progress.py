"""Announces or counts an election as a job, because a large one takes a while.

A small election's request waits for the job. Otherwise the officer gets a page with its progress.
The job goes on without that page. If the desk stops, the officer presses the button again.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from threading import Event
from typing import Self
from urllib.parse import urlencode

from starlette.responses import JSONResponse, RedirectResponse, Response

from quorate_client import ActionOutcome, ActionResult, Client, LocalError, NotDone, QuorateError
from quorate_office.roll.electorates.writing import Progress
from quorate_web.desk.refusals import action_error, describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.state import keep_recent
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

MAX_AWAITED_VOTERS = 1000
"""Up to this size, a request waits for its job however long that takes."""
AWAIT_S = 2.0
"""How long the request for a larger election waits, before it shows the progress page."""
_POLL_S = 0.02

Work = Callable[[Client, Progress], ActionResult]


@dataclass(slots=True)
class Job:
    """The state of the work on one election. Its thread writes it, and requests read it."""

    title: str
    back_url: str
    """The page to go back to after a failure."""
    next_url: str
    """The page to go on to after success."""
    done: int = 0
    total: int = 0
    outcome: ActionResult | Exception | None = None
    """None while the job runs."""
    voters: int = 0
    """The election's size, if `total` counts something other than voters."""
    is_reported: bool = False
    """Whether an officer has seen the outcome."""
    has_several_ballots: bool = False
    """Whether it works through several ballots, which takes a while even with few voters."""

    @classmethod
    def for_draft(cls, name: str) -> Self:
        """Return the job that announces a plain election."""
        query = urlencode({"name": name})
        return cls(name, back_url=f"/draft?{query}", next_url=f"/election?{query}")

    @classmethod
    def for_set(cls, name: str, *, back_url: str) -> Self:
        """Return the job that announces a set."""
        query = urlencode({"name": name, "then": "invite"})
        return cls(name, back_url=back_url, next_url=f"/election?{query}", has_several_ballots=True)

    @property
    def is_large(self) -> bool:
        """Whether it may take so long that the officer should see its progress."""
        if self.has_several_ballots:
            return self.total > 0
        return (self.voters or self.total) > MAX_AWAITED_VOTERS


@dataclass(slots=True, kw_only=True)
class CountingJob(Job):
    """A job that counts, in steps. `respond` shows its outcome, and what can be done next."""

    respond: Callable[[DeskContext, ActionResult | LocalError], Awaitable[Response]]


@dataclass(slots=True)
class _Jobs:
    by_title: dict[str, Job] = field(default_factory=dict[str, Job])


@dataclass(frozen=True, kw_only=True)
class JobPage(Page):
    """A job's progress, or the reasons why it failed."""

    template = "desk/elections/announcing.html"

    job: Job
    is_counting: bool
    problems: Sequence[Text]


def _jobs(ctx: DeskContext) -> dict[str, Job]:
    return ctx.desk.state.of(_Jobs).by_title


def is_running(ctx: DeskContext, title: str) -> bool:
    """Return whether this desk is announcing or counting an election."""
    job = _jobs(ctx).get(title)
    return job is not None and job.outcome is None


def progress_page(ctx: DeskContext, title: str) -> Response | None:
    """Redirect to an election's job while it runs, or until somebody has seen it fail."""
    job = _jobs(ctx).get(title)
    if job is None or job.is_reported:
        return None
    if isinstance(job.outcome, ActionResult) and job.outcome.outcome == ActionOutcome.DONE:
        return None
    return redirect("/announcing", name=title)


async def run(ctx: DeskContext, job: Job, work: Work) -> ActionResult | Response:
    """Start `work` as a job, and return its result or raise its error.

    If a large election takes too long, return a redirect to its progress page instead.
    """
    jobs = _jobs(ctx)
    earlier_job = jobs.get(job.title)
    if earlier_job is not None and earlier_job.outcome is None:  # a second click
        job = earlier_job
    else:
        keep_recent(jobs, job.title, job)
        ctx.desk.state.jobs.start(f"announce:{id(job)}", lambda stop: _work(ctx, job, work, stop))

    loop = asyncio.get_running_loop()
    deadline = loop.time() + AWAIT_S
    while job.outcome is None:
        if job.is_large and loop.time() > deadline:
            return redirect("/announcing", name=job.title)
        await asyncio.sleep(_POLL_S)
    job.is_reported = True
    if isinstance(job.outcome, Exception):
        raise job.outcome
    return job.outcome


def _work(ctx: DeskContext, job: Job, work: Work, stop: Event) -> None:
    """Run in the job's thread, and leave the result or the error in `job.outcome`."""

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
    """Show a job's progress, or its outcome."""
    job = _jobs(ctx).get(ctx.query("name"))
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
        case ActionResult() | LocalError() if isinstance(job, CountingJob):
            return await job.respond(ctx, outcome)
        case ActionResult(outcome=ActionOutcome.DONE):
            return RedirectResponse(job.next_url, 303)
        case ActionResult() as refusal:
            problems = action_error(refusal)[1:]  # without the heading: the page has its own
        case QuorateError() as error:
            problems = (describe_error(error),)
        case error:
            raise error
    page = JobPage(job=job, is_counting=isinstance(job, CountingJob), problems=problems)
    return ctx.render_page(page, 409 if problems else 200)


@desk_page
async def poll(ctx: DeskContext) -> Response:
    """Return a job's progress as JSON, for the page's script."""
    job = _jobs(ctx).get(ctx.query("name"))
    done = job.done if job else 0
    done_text = ctx.site.renderer.localizers[ctx.language].format_number(done)
    is_over = job is None or job.outcome is not None
    return JSONResponse({"over": is_over, "texts": {"done": done_text}, "values": {"bar": done}})
