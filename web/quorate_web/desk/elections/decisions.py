"""Desk views for what decision rules ask of officers: withdrawal, casting vote and run-off."""

from functools import partial
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import ActionOutcome, ActionResult, LocalError, WrittenElection
from quorate_client.validation import parse_time
from quorate_office.capacity import capacity_warnings
from quorate_office.elections import decisions, drafting
from quorate_office.sealed.election_files import file_for
from quorate_web.desk.elections import progress
from quorate_web.desk.elections.elections import ask_to_confirm, show_error, submit
from quorate_web.desk.fields import FormError, read_timestamp
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.i18n import lazy
from quorate_web.server.request import redirect


@desk_page
async def withdraw(ctx: DeskContext) -> Response:
    """Record that a candidate has withdrawn."""
    name = ctx.form.value("name")
    questions = (await ctx.client.get_election_details(name)).definition.questions
    candidates = {
        f"{number}.{choice}": decisions.Candidacy(question, question.choices[choice])
        for number, question in enumerate(questions)
        for choice in question.candidates
    }
    if (chosen := candidates.get(ctx.form.value("candidate"))) is None:
        return await show_error(ctx, lazy("Choose the candidate who has withdrawn."))
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    return await submit(ctx, partial(decisions.withdraw, who=chosen, act_id=ctx.action_id))


@desk_page
async def casting_vote(ctx: DeskContext) -> Response:
    """Record the chair's casting vote."""
    question = ctx.form.value("question")
    vote = ctx.form.value("vote")
    if vote not in {"yes", "no"}:
        return await show_error(ctx, lazy("Choose how the chair has voted."))
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    give = partial(decisions.give_casting_vote, yes=vote == "yes", act_id=ctx.action_id)
    return await submit(ctx, partial(give, question_id=question))


@desk_page
async def runoff(ctx: DeskContext) -> Response:
    """Announce the run-off. A sealed one is written to a file, and its setup begins."""
    keys = ("runoff_name", "runoff_title", "runoff_ends", "zone")
    name, title, ends, zone = (ctx.form.text(key) for key in keys)
    if not name:
        return await show_error(ctx, lazy("Enter a name for the run-off."))
    plan = partial(decisions.plan_runoff, first=ctx.form.value("name"), name=name)
    try:
        end = parse_time(read_timestamp("runoff_ends", ends, zone))
        language = ctx.desk.organisation.document_language()
        planned = await ctx.desk.run(partial(plan, ends=end, title=title, language=language))
        if planned.sealed is not None:
            path = file_for(ctx.desk.folder, name)
            await ctx.desk.run(partial(decisions.write_runoff, planned=planned, file=path))
            return redirect("/sealed", file=path.name)
        if not confirmed(ctx):
            return await ask_to_confirm(ctx)
        return await _announce(ctx, planned)
    except FormError as invalid:
        return await show_error(ctx, invalid.errors[0].message)
    except LocalError as error:
        return await show_error(ctx, describe_error(error))


async def _announce(ctx: DeskContext, planned: WrittenElection) -> Response:
    """Announce a plain run-off. If it will hit a limit, stop at its draft, which says so."""
    name = planned.name
    desk = ctx.desk
    query = urlencode({"name": planned.name})
    act: ActionResult | Response
    warnings = await desk.run(lambda it: capacity_warnings(it, desk.folder, planned.definition))
    if warnings and not (await desk.run(lambda it: drafting.progress(it, planned))).is_announced:
        save = partial(drafting.save_draft, folder=desk.folder, written=planned, replaces=b"")
        act = (await desk.run(save)).act
        page = "/draft"
    else:
        job = progress.Announcing(name, f"/draft?{query}", f"/election?{query}")
        page = "/election"
        act = await progress.run(
            ctx, job, lambda it, step: drafting.create(it, planned, codes=desk.codes(), report=step)
        )
    if isinstance(act, Response):
        return act
    if act.outcome == ActionOutcome.DRAFT_CHANGED:
        taken = lazy("A draft has that name already. Choose another name, or discard the draft.")
        return await show_error(ctx, taken)
    return ctx.after_action(act, lambda: redirect(page, name=name))
