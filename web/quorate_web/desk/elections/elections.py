"""Desk views for an announced election: its page, and the officers' actions."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlencode

from starlette.responses import JSONResponse, Response

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    ElectionDetails,
    GetResultsOutcome,
    LocalError,
)
from quorate_client.validation import from_microseconds, parse_time
from quorate_common.sample_members import is_practice
from quorate_counting.decision import runoff_candidates, runoff_question
from quorate_counting.publishing.percentages import percentage
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.rule_wording import describe_withdrawal
from quorate_counting.publishing.sections import sections
from quorate_counting.questions import Question
from quorate_counting.result import QuorumCheck
from quorate_office.elections import manage, restores
from quorate_office.elections.closing import closing_warnings, paper_deadline_after_closing
from quorate_office.elections.decisions import standing
from quorate_office.elections.runoff import default_name
from quorate_office.jobs.turnout import history
from quorate_office.letters.wording import Wording
from quorate_office.mail import Kind, Request
from quorate_office.roll.directory import Member
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.shares.units import weight_unit
from quorate_office.sealed.election_key import ElectionKey
from quorate_proto.signing.encoding import to_base64
from quorate_web.desk.elections.election_form import usual_end
from quorate_web.desk.elections.progress import progress_page
from quorate_web.desk.elections.relay_state import progress_of, relay_of, trustee_page_hash
from quorate_web.desk.elections.status import ElectionStatus, read_status
from quorate_web.desk.elections.turnout_chart import turnout_chart
from quorate_web.desk.fields import FieldError, FormError, read_timestamp, written
from quorate_web.desk.hosting.before_opening import preflight_for
from quorate_web.desk.mail.mail_state import sender_of, site_for
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.desk.sign_in.offer import count_attempts, public_link
from quorate_web.server.form import form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect


@desk_page
async def election(ctx: DeskContext) -> Response:
    """Show an election's state."""
    if not ctx.is_refresh and (page := progress_page(ctx, ctx.query("name"))):
        return page
    return await _show(ctx, ctx.query("name"))


@desk_page
async def counted(ctx: DeskContext) -> Response:
    """Report to the "Counting" page whether to reload."""
    results = await ctx.client.get_results(ctx.query("name"))
    over = results.outcome != GetResultsOutcome.COUNTING
    return JSONResponse({"over": over, "texts": {}, "values": {}})


async def _show(
    ctx: DeskContext,
    name: str,
    error: Text | FieldError | None = None,
    *,
    is_stuck: bool = False,
) -> Response:
    found = await read_status(ctx, name)
    if ctx.query("then") == found.next_step == "invite" and not ctx.desk.sign_in_with:
        return redirect("/mail", election=name, opened=found.state)
    now = found.details
    publication = found.publication
    turnout = found.details.election.turnout
    samples = (
        await asyncio.to_thread(history, ctx.desk.folder, now) if found.state == "OPEN" else []
    )
    relay = relay_of(ctx.desk, found.sealed) if found.next_step == "trustees" else None
    site = site_for(ctx.desk, ctx.desk.organisation, now.election.groups).rstrip("/")
    runoff = (
        await _runoff(ctx, publication, is_sealed=bool(found.sealed))
        if publication and found.needs_runoff
        else None
    )
    opens_runoff = runoff and not found.sealed and not found.has_runoff and not now.election.meeting
    here = f"/election?{urlencode({'name': name})}"
    has_link = "extend" in found.allowed and not now.election.meeting
    return ctx.render_desk(
        "elections/election.html",
        200 if error is None else 422,
        affected=await _affected(ctx, found),
        attempts=await count_attempts(ctx),
        auditors_link=await _auditors_link(ctx, found, site),
        chart=turnout_chart(samples, now) if samples else None,
        done=ctx.query("done"),
        ends=written(from_microseconds(now.election.end_time.ToMicroseconds()), ctx.zone),
        error=None if isinstance(error, FieldError) else error,
        errors=[error] if isinstance(error, FieldError) else [],
        closing_warnings=list(map(error_text, closing_warnings(now.election))),
        early_deadline=paper_deadline_after_closing(now),
        filled=ctx.filled,
        is_practice=is_practice(now.election.groups),
        is_stuck=is_stuck,
        it=found,
        key=await asyncio.to_thread(_key_state, ctx.desk.folder, found),
        list_unit=await _list_unit(ctx, found),
        missing=await _missing(ctx, found),
        outcomes=sections(publication, ctx.gettext) if publication else [],
        has_mail_account=ctx.desk.organisation.mail.is_set_up,
        preflight=await preflight_for(ctx, now.election.groups, here) if opens_runoff else None,
        progress=await progress_of(ctx.desk, relay),
        public_link=public_link(ctx.desk, name, now.election.groups) if has_link else None,
        setup_file=relay.setup.file.name if relay else "",
        trustee_page_hash=trustee_page_hash,
        quorums=_quorums(now),
        runoff=runoff,
        runoff_title=Wording(ctx.title_language).plain("runoff.title", title=now.definition.title),
        share=percentage(turnout.voted, turnout.eligible, gettext=ctx.gettext),
        standing=_standing(ctx, now),
        title=await _title(ctx, now),
        unit=now.definition.weight_unit,
        voting_site=site,
        zone=ctx.form.value("zone") or ctx.zone,
    )


async def _affected(ctx: DeskContext, status: ElectionStatus) -> restores.Affected | None:
    """Return what a restore means for the election, if it may have lost ballots."""
    election = status.details.election
    if not election.HasField("restore") or election.meeting:
        return None
    return await ctx.desk.run(lambda client: restores.describe(client, ctx.desk.folder, election))


async def _title(ctx: DeskContext, now: ElectionDetails) -> str:
    """Return what members call it. Of a secret vote, only its meeting knows that."""
    election = now.election
    vote = None
    if election.meeting and election.sealed:
        vote = (await ctx.client.get_meeting(election.meeting)).vote(election.name)
    return vote.draft.title if vote else election.title or now.definition.title


async def _list_unit(ctx: DeskContext, status: ElectionStatus) -> str:
    """Return the unit in which a forgotten member's share is typed."""
    with suppress(LocalError):  # the members' pages report a damaged code list
        if status.has_cures and not ctx.is_refresh:
            return (await asyncio.to_thread(lambda: weight_unit(ctx.desk.codes()))).text
    return ""


async def _missing(ctx: DeskContext, status: ElectionStatus) -> list[Member]:
    """Return the members of a running election's groups who are not in its electorate."""

    def find(client: Client) -> list[Member]:
        electorate = Electorate.of(client, ctx.desk.codes(), status.details.election.name)
        return electorate.missing() if electorate else []

    try:
        return await ctx.desk.run(find) if status.has_cures and not ctx.is_refresh else []
    except LocalError:  # the members' pages report a damaged code list
        return []


async def _auditors_link(ctx: DeskContext, status: ElectionStatus, site: str) -> str:
    """Return the link that reads an election for members only, or an empty string."""
    election = status.details.election
    if not (election.members_only and site) or election.meeting or ctx.is_refresh:
        return ""
    token = to_base64(await ctx.client.get_read_token(election.name))
    return f"{site}/result?{urlencode({'name': election.name})}#t={token}"


class KeyState(NamedTuple):
    """What the page must ask for, to use the key that the officer holds."""

    is_missing: bool = False
    has_passphrase: bool = True
    is_copy: bool = False


def _key_state(folder: Path, status: ElectionStatus) -> KeyState | None:
    """Return the state of the officer's key, while the election needs it."""
    sealed = status.sealed
    if sealed is None or not status.is_held:
        return None
    is_due = bool(sealed.response.waits_for)
    if not is_due and "extend" not in status.allowed:
        return None
    key = ElectionKey.find(folder, sealed.definition.election_id)
    try:
        file = key.read()
    except LocalError:
        return KeyState(is_missing=True)
    if not is_due:  # the page refreshes itself, and testing a passphrase is slow
        return KeyState()
    return KeyState(has_passphrase=file.has_passphrase(), is_copy=key.is_copy)


async def show_error(
    ctx: DeskContext, error: Text | FieldError, *, is_stuck: bool = False
) -> Response:
    """Show the election that a form names, with the form's error.

    `is_stuck` offers to continue the count despite evidence.
    """
    return await _show(ctx, ctx.form.value("name") or ctx.query("name"), error, is_stuck=is_stuck)


def _quorums(now: ElectionDetails) -> dict[QuorumCheck, list[int]]:
    """Return the turnout against each quorum, with the numbers of the questions that have it."""
    checks = now.quorums
    sharing = dict[QuorumCheck, list[int]]()
    for number, question in enumerate(now.definition.questions, 1):
        if question.id in checks:
            sharing.setdefault(checks[question.id], []).append(number)
    return sharing


def _standing(
    ctx: DeskContext, now: ElectionDetails
) -> list[tuple[Question, dict[str, str], list[str]]]:
    """Return each question with who can withdraw, by their value in the form, and the effects."""
    found = list[tuple[Question, dict[str, str], list[str]]]()
    for number, question in enumerate(now.definition.questions):
        if left := standing(now, question):
            names = {f"{number}.{at}": question.choices[at] for at in left}
            found.append((question, names, describe_withdrawal(question, ctx.gettext)))
    return found


class RunoffOffer(NamedTuple):
    """The suggested name and end of a run-off."""

    name: str
    ends: str
    most_votes_win: bool


async def _runoff(ctx: DeskContext, first: Publication, *, is_sealed: bool) -> RunoffOffer:
    questions = (runoff_question(*each) for each in first.counted if runoff_candidates(*each))
    return RunoffOffer(
        default_name(first.name, ctx.desk.organisation.document_language(), is_sealed=is_sealed),
        usual_end(await ctx.client.cluster_clock(), ctx.zone),
        all(each.counting_method.most_votes_win for each in questions),
    )


@desk_page
async def extend(ctx: DeskContext) -> Response:
    """Extend the election. With `tell`, mail the members about it."""
    filled = ctx.filled
    try:
        text = read_timestamp("ends", form_value(filled, "ends"), form_value(filled, "zone"))
    except FormError as invalid:
        return await show_error(ctx, invalid.errors[0].message)
    tells = bool(form_value(filled, "tell"))

    def work(client: Client, name: str) -> ActionResult:
        act = manage.extend(client, name, parse_time(text), act_id=ctx.action_id)
        if tells and act.outcome == ActionOutcome.DONE:
            sender_of(ctx.desk).start(Request(name, Kind.EXTENSION))
        return act

    return await submit(ctx, work, done="told" if tells else "extended")


@desk_page
async def close(ctx: DeskContext) -> Response:
    """Close the election now."""
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    return await submit(ctx, partial(manage.close, act_id=ctx.action_id))


@desk_page
async def annul(ctx: DeskContext) -> Response:
    """Annul the election with a reason. One without ballots is deleted."""
    name = ctx.form.value("name")
    reason = ctx.form.text("reason")
    work = partial(manage.annul, folder=ctx.desk.folder, reason=reason, act_id=ctx.action_id)
    try:
        manage.check_reason(reason)
        if not confirmed(ctx):
            return await ask_to_confirm(ctx)
        act = (await ctx.desk.run(partial(work, name=name))).act
    except LocalError as error:
        return await show_error(ctx, describe_error(error))
    if act.outcome == ActionOutcome.DONE:
        return ctx.show_message(
            lazy("%(name)s is annulled", name=name),
            lazy("Nobody had voted, so the election was deleted. You can use its name again."),
        )
    return ctx.after_action(act, lambda: redirect("/election", name=name))


@desk_page
async def publish(ctx: DeskContext) -> Response:
    """Publish the result."""
    return await submit(ctx, partial(manage.publish, act_id=ctx.action_id))


@desk_page
async def confirm(ctx: DeskContext) -> Response:
    """Confirm a sealed election's outcome as final."""
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    return await submit(ctx, lambda client, name: manage.confirm(client, ctx.desk.folder, name).act)


async def submit(
    ctx: DeskContext, action: Callable[[Client, str], ActionResult], *, done: str = ""
) -> Response:
    """Do something with the election that the form names, and show it with the news `done`."""
    name = ctx.form.value("name")
    try:
        act = await ctx.desk.run(lambda client: action(client, name))
    except LocalError as error:
        return await show_error(ctx, describe_error(error))
    return ctx.after_action(act, lambda: redirect("/election", name=name, done=done))


async def ask_to_confirm(ctx: DeskContext) -> Response:
    """Show the election again, because the confirmation box is not ticked."""
    return await show_error(ctx, lazy("Tick the box to confirm. This cannot be undone."))
