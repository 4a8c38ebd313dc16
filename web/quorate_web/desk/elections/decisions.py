"""Desk views for what decision rules ask of officers: withdrawal, casting vote and run-off."""

from hashlib import sha256

from starlette.responses import Response

from quorate_client import ActionOutcome, GetResultsOutcome, WrittenElection
from quorate_client.files.io import read_file, write_file
from quorate_client.validation import parse_time
from quorate_common.files.parsing import parse_toml
from quorate_common.messages import message_of
from quorate_office.election_toml import (
    ElectionFileError,
    format_election_file,
    parse_election_table,
)
from quorate_office.publishing import read_publication
from quorate_office.runoff import plan_runoff
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.encoding import digest, to_json
from quorate_web.desk.elections.drafts import check_end
from quorate_web.desk.elections.elections import ask_to_confirm, show_error
from quorate_web.desk.elections.sealed import file_for
from quorate_web.desk.elections.status import find_election
from quorate_web.desk.fields import FieldError, FormError, moment_of
from quorate_web.desk.refusals import ACTION_ERRORS, DeskError
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.forms import form_value
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect


@desk_page
async def withdraw(ctx: DeskContext) -> Response:
    """Record that a candidate has withdrawn."""
    name = form_value(ctx.filled, "name")
    questions = (await ctx.client.get_election_details(name)).definition.questions
    candidates = {
        f"{number}.{choice}": (question.id, question.choices[choice])
        for number, question in enumerate(questions)
        for choice in question.candidates
    }
    if (chosen := candidates.get(form_value(ctx.filled, "candidate"))) is None:
        return await show_error(ctx, lazy("Choose the candidate who has withdrawn."))
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    act = await ctx.client.withdraw_candidate(name, *chosen, act_id=ctx.action_id)
    return ctx.after_action(act, lambda: redirect("/election", name=name))


@desk_page
async def casting_vote(ctx: DeskContext) -> Response:
    """Record the chair's casting vote."""
    name, question, vote = (form_value(ctx.filled, key) for key in ("name", "question", "vote"))
    if vote not in {"yes", "no"}:
        return await show_error(ctx, lazy("Choose how the chair has voted."))
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    act = await ctx.client.give_casting_vote(
        name, question, yes=vote == "yes", act_id=ctx.action_id
    )
    return ctx.after_action(act, lambda: redirect("/election", name=name))


@desk_page
async def runoff(ctx: DeskContext) -> Response:
    """Announce the run-off. A sealed one is written to a file, and its setup begins."""
    try:
        planned = await _plan(ctx)
        await check_end(ctx, planned)
    except FormError as invalid:
        return await show_error(ctx, invalid.errors[0].message)
    content = format_election_file(planned.name, planned.definition, planned.sealed)
    try:
        parse_election_table(parse_toml(content))  # checks the name and the title
    except ElectionFileError as refused:
        return await show_error(ctx, error_text(message_of(refused)))
    if present := await find_election(ctx, planned.name):
        if present.definition_hash != digest(to_json(planned.definition.as_json())):
            return await show_error(ctx, ACTION_ERRORS[ActionOutcome.NAME_TAKEN])
        return redirect("/election", name=planned.name)  # the form was sent twice
    if planned.sealed is None:
        return await _announce(ctx, planned) if confirmed(ctx) else await ask_to_confirm(ctx)
    path = file_for(ctx.desk.folder, planned.name)
    if path.exists() and read_file(path) != content.encode():
        error = lazy("This name is taken by the file %(file)s. Choose another one.", file=str(path))
        return await show_error(ctx, error)
    write_file(path, content.encode())
    return redirect("/sealed", file=path.name)


async def _plan(ctx: DeskContext) -> WrittenElection:
    """Return the run-off that the form describes. Raises FormError and LocalError."""
    first = form_value(ctx.filled, "name")
    keys = ("runoff_name", "runoff_title", "runoff_ends", "zone")
    name, title, ends, zone = (form_value(ctx.filled, key).strip() for key in keys)
    if not name:
        raise FormError(FieldError("runoff_name", lazy("Enter a name for the run-off.")))
    results = await ctx.client.get_results(first)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        raise DeskError(lazy("Nothing is counted yet."))
    now = await ctx.client.get_election_details(first)
    e = now.election.sealed
    sealed = await ctx.client.get_sealed_election(first, e=e) if e else None
    return plan_runoff(
        read_publication(first, results, now, sealed=sealed),
        name=name,
        ends=parse_time(moment_of("runoff_ends", ends, zone)),
        title=title,
        sealed=sealed,
    )


async def _announce(ctx: DeskContext, planned: WrittenElection) -> Response:
    """Draft and announce. Each has an id of its own, so a repeated form resumes."""
    name, definition = planned.name, planned.definition
    draft_id = sha256(ctx.action_id).digest()[:ID_BYTES]
    act = await ctx.client.put_draft(name, definition, replaces=b"", act_id=draft_id)
    if act.outcome in {ActionOutcome.DONE, ActionOutcome.DRAFT_CHANGED}:  # it may be the same one
        seen = digest(to_json(definition.as_json()))
        act = await ctx.client.announce_election(name, seen, act_id=ctx.action_id)
    if act.outcome == ActionOutcome.DRAFT_CHANGED:
        error = lazy("A draft has that name already. Choose another name, or discard the draft.")
        return await show_error(ctx, error)
    return ctx.after_action(act, lambda: redirect("/election", name=name))
