"""Desk views for what decision rules ask of officers: withdrawal, casting vote and run-off."""

from dataclasses import dataclass
from datetime import datetime
from functools import partial

from starlette.responses import Response

from quorate_client import ActionOutcome, ActionResult, Client, LocalError, WrittenElection
from quorate_client.validation import parse_time
from quorate_office.elections import decision_rules, drafting
from quorate_office.elections.capacity import capacity_warnings
from quorate_office.roll.electorates.writing import Progress
from quorate_office.sealed.election_files import file_for
from quorate_office.votes.vote import Vote
from quorate_web.desk.elections import progress
from quorate_web.desk.elections.election_page import show_error
from quorate_web.desk.elections.elections import ask_to_confirm, submit
from quorate_web.desk.fields import DeskForm, FieldError, FormError, read_timestamp
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.i18n import lazy
from quorate_web.server.request import redirect


@desk_page
async def withdraw(ctx: DeskContext) -> Response:
    """Record that a candidate has withdrawn."""
    details = await ctx.client.get_election_details(ctx.form.value("name"))
    candidacies = dict[str, decision_rules.Candidacy]()
    for index, question in enumerate(details.definition.questions):
        for choice in question.candidates:
            candidate = question.choices[choice]
            candidacies[f"{index}.{choice}"] = decision_rules.Candidacy(question, candidate)
    chosen = candidacies.get(ctx.form.value("candidate"))
    if chosen is None:
        return await show_error(ctx, lazy("Choose the candidate who has withdrawn."))
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)

    def record_withdrawal(client: Client, vote: Vote) -> ActionResult:
        return decision_rules.withdraw(client, vote.name, chosen, action_id=ctx.action_id)

    return await submit(ctx, record_withdrawal)


@desk_page
async def casting_vote(ctx: DeskContext) -> Response:
    """Record the chair's casting vote."""
    question_id = ctx.form.value("question")
    vote = ctx.form.value("vote")
    if vote not in {"yes", "no"}:
        return await show_error(ctx, lazy("Choose how the chair has voted."))
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)

    def give_vote(client: Client, tied: Vote) -> ActionResult:
        return decision_rules.give_casting_vote(
            client, tied.name, question_id, yes=vote == "yes", action_id=ctx.action_id
        )

    return await submit(ctx, give_vote)


@dataclass(frozen=True)
class RunoffForm:
    """The officer's choices for a run-off."""

    first_round: str
    name: str
    title: str
    ends: datetime


def parse_runoff(form: DeskForm) -> RunoffForm:
    """Read the form for a run-off. Raises FormError."""
    name = form.text("runoff_name")
    if not name:
        raise FormError(FieldError("runoff_name", lazy("Enter a name for the run-off.")))
    ends = read_timestamp("runoff_ends", form.text("runoff_ends"), form.text("zone"))
    return RunoffForm(form.value("name"), name, form.text("runoff_title"), parse_time(ends))


@desk_page
async def runoff(ctx: DeskContext) -> Response:
    """Announce the run-off. A sealed one is written to a file, and its setup begins."""
    try:
        form = parse_runoff(ctx.form)
        plan = partial(
            decision_rules.plan_runoff,
            first=form.first_round,
            name=form.name,
            ends=form.ends,
            title=form.title,
            language=ctx.desk.organisation.document_language(),
            folder=ctx.desk.folder,
        )
        planned = await ctx.desk.run(plan)
        if planned.sealed is not None:
            path = file_for(ctx.desk.folder, form.name)
            await ctx.desk.run(lambda client: decision_rules.write_runoff(client, planned, path))
            return redirect("/sealed", file=path.name)
        if not confirmed(ctx):
            return await ask_to_confirm(ctx)
        return await announce_further_vote(ctx, planned)
    except FormError as invalid:
        return await show_error(ctx, invalid.errors[0].message)
    except LocalError as error:
        return await show_error(ctx, describe_error(error))


async def announce_further_vote(ctx: DeskContext, planned: WrittenElection) -> Response:
    """Announce a plain run-off or new vote on a seat. With a warning, stop at its draft."""
    folder = ctx.desk.folder

    def must_stop_at_draft(client: Client) -> bool:
        if not capacity_warnings(client, folder, planned.definition):
            return False
        return not drafting.progress(client, planned).is_announced

    def create(client: Client, report: Progress) -> ActionResult:
        return drafting.create(client, planned, codes=ctx.desk.codes(), report=report)

    if await ctx.desk.run(must_stop_at_draft):
        saved = await ctx.desk.run(
            lambda client: drafting.save_draft(client, folder, planned, replaces=b"")
        )
        return await _show_outcome(ctx, saved.act, "/draft", planned.name)
    result = await progress.run(ctx, progress.Job.for_draft(planned.name), create)
    if isinstance(result, Response):
        return result
    return await _show_outcome(ctx, result, "/election", planned.name)


async def _show_outcome(ctx: DeskContext, result: ActionResult, path: str, name: str) -> Response:
    """Go on to the new vote's page at `path`, or show why it was not created."""
    if result.outcome == ActionOutcome.DRAFT_CHANGED:
        taken = lazy("A draft has that name already. Choose another name, or discard the draft.")
        return await show_error(ctx, taken)
    return ctx.after_action(result, lambda: redirect(path, name=name))
