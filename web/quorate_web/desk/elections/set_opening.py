"""Desk views that open a set, or finish an opening that was interrupted.

The draft of a set of secret ballots has the pages of `key_holder.py`.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import ActionResult, Client, LocalError
from quorate_common.messages import message_of
from quorate_counting.definition import Definition
from quorate_office.elections import set_announcing
from quorate_office.nominating.standing import Standing
from quorate_office.roll.electorates.writing import Progress
from quorate_office.sealed.election_files import load_setup
from quorate_web.desk.elections import progress
from quorate_web.desk.elections.drafts import count_groups, groups_left_out
from quorate_web.desk.elections.election_page import show_error
from quorate_web.desk.elections.nomination_standing import standing_of
from quorate_web.desk.elections.set_summary import (
    SetSummary,
    review_set,
    summarize_draft,
    was_interrupted,
)
from quorate_web.desk.fields import FieldError
from quorate_web.desk.hosting.before_opening import Card, check_before_opening
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page, require_confirmed
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect


@dataclass(frozen=True, kw_only=True)
class SetDraftPage(Page):
    """The summary of a set of plain elections, with the form that opens it."""

    template = "desk/elections/set_draft.html"

    file: str
    definition: Definition
    districts: SetSummary
    voters: int | None
    left_out: Mapping[str, int]
    """The size of each group that may not vote."""
    warnings: Sequence[Text]
    preflight: Card | None
    nominations: Standing | None
    problem: Text | None
    """Why the election cannot be opened yet."""
    seen: str
    """The hash of the election's file as this page shows it."""
    is_interrupted: bool
    unsure: bool
    """Whether the form came back without its confirmation box ticked."""


@desk_page
async def draft(ctx: DeskContext) -> Response:
    """Show the draft of a set of plain elections."""
    return await _show_draft(ctx, ctx.query("file"))


async def _show_draft(ctx: DeskContext, file: str, *, unsure: bool = False) -> Response:
    setup, written = load_setup(ctx.desk.folder, file)
    if written.sealed is not None:
        return redirect("/sealed", file=file)
    if job_page := progress.progress_page(ctx, written.name):
        return job_page
    review, problem = await review_set(ctx, setup)
    if review is not None and review.begun is not None:
        return redirect("/election", name=written.name)
    page = SetDraftPage(
        file=file,
        definition=written.definition,
        districts=await summarize_draft(ctx, file, written, review),
        voters=None if review is None else review.voters,
        left_out=groups_left_out(await count_groups(ctx), written.definition),
        warnings=[] if review is None else [error_text(warning) for warning in review.all_warnings],
        preflight=await check_before_opening(ctx, written.definition.groups, _draft_url(file)),
        problem=problem,
        nominations=await standing_of(ctx, setup.source),
        seen="" if review is None else review.seen,
        is_interrupted=await was_interrupted(ctx, written),
        unsure=unsure,
    )
    return ctx.render_page(page, 422 if unsure else 200)


def _draft_url(file: str) -> str:
    return f"/districts?{urlencode({'file': file})}"


@desk_page
async def announce(ctx: DeskContext) -> Response:
    """Open exactly the set that the officer has seen."""
    file = ctx.form.value("file")
    if not confirmed(ctx):
        return await _show_draft(ctx, file, unsure=True)
    setup, written = load_setup(ctx.desk.folder, file)
    seen = ctx.form.value("seen")

    def announce_set(client: Client, report: Progress) -> ActionResult:
        return set_announcing.announce(client, setup, seen=seen, progress=report)

    job = progress.Job.for_set(written.name, back_url=_draft_url(file))
    result = await progress.run(ctx, job, announce_set)
    if isinstance(result, Response):
        return result
    return ctx.after_action(result, lambda: redirect("/election", name=written.name, then="invite"))


@desk_page
async def discard(ctx: DeskContext) -> Response:
    """Delete the draft."""
    require_confirmed(ctx)
    setup, _ = load_setup(ctx.desk.folder, ctx.form.value("file"))
    result = await ctx.desk.run(lambda client: set_announcing.discard(client, setup))
    return ctx.after_action(result, lambda: redirect("/"))


@desk_page
async def finish(ctx: DeskContext) -> Response:
    """Announce the parts that an interrupted opening has left."""
    name = ctx.form.value("name")
    passphrase = ctx.form.value("passphrase")

    def finish_set(client: Client, _report: Progress) -> ActionResult:
        return set_announcing.finish(client, ctx.desk.folder, ctx.desk.codes(), name, passphrase)

    job = progress.Job.for_set(name, back_url=f"/election?{urlencode({'name': name})}")
    try:
        result = await progress.run(ctx, job, finish_set)
    except LocalError as error:
        reason = describe_error(error)
        is_typo = getattr(message_of(error), "code", "") == "passphrase-wrong"
        return await show_error(ctx, FieldError("passphrase", reason) if is_typo else reason)
    if isinstance(result, Response):
        return result
    return ctx.after_action(result, lambda: redirect("/election", name=name, then="invite"))
