"""Desk views for a call: making and changing it, its list, the ballot, and printing."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial

from starlette.responses import Response

from quorate_client import LocalError
from quorate_client.validation import from_microseconds
from quorate_common.address import is_local_url
from quorate_counting.people import awaits_candidates, elects_people
from quorate_counting.publishing.desk_facts import Declaration
from quorate_counting.publishing.parts import Phrasing
from quorate_counting.publishing.report import Outcome, declared_outcome, describe_several_winners
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.nominating import calls, declaring, filling
from quorate_office.nominating.ballots import Ballot
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.letters import LETTERS_PER_PAGE, render_letters
from quorate_office.nominating.overview import Overview, read_overview
from quorate_office.nominating.reach import Reach
from quorate_office.nominations.records import Source, forget_call, read_calls
from quorate_office.roll.directory import Directory, Member
from quorate_web.desk.documents import document_response
from quorate_web.desk.elections.election_form import usual_end
from quorate_web.desk.fields import FieldError, FormError, format_timestamp, read_number
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.meetings.meeting_request import refusal_text
from quorate_web.desk.nominations.call_request import (
    as_form_error,
    back_to_list,
    read_portal,
    source_of,
    with_call,
)
from quorate_web.desk.refusals import DeskError
from quorate_web.desk.request import DeskContext, desk_page, require_confirmed
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import lazy
from quorate_web.server.page import Page

_CALL_FIELDS = {
    "nominations-no-question": "questions",
    "nominations-deadline-passed": "deadline",
    "nominations-seconders": "seconders",
}


@dataclass(frozen=True, kw_only=True)
class _CallFormPage(Page):
    """A page with the form of a call's terms."""

    source: Source
    ballot: Ballot
    portal: str
    is_portal_local: bool
    has_mail: bool
    zone: str
    filled: FormFields
    errors: Sequence[FieldError]


@dataclass(frozen=True, kw_only=True)
class CallPage(_CallFormPage):
    """The form that calls for nominations."""

    template = "desk/nominations/call.html"

    annulled: Sequence[LiveCall]
    """The calls of annulled elections, which a draft can take over."""


@dataclass(frozen=True, kw_only=True)
class ListPage(_CallFormPage):
    """A call's nominations, with the officer's next steps."""

    template = "desk/nominations/list.html"

    overview: Overview
    done: str
    outcome_of: Callable[[Declaration], Outcome]
    letters_per_page: int = LETTERS_PER_PAGE


@dataclass(frozen=True, kw_only=True)
class RecordPage(Page):
    """The record of a call's nominations, to print."""

    template = "desk/nominations/record.html"

    source: Source
    overview: Overview
    now: datetime
    outcome_of: Callable[[Declaration], Outcome]
    several_winners: Sequence[str]


def _has_mail(ctx: DeskContext) -> bool:
    return ctx.desk.organisation.mail.is_set_up


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show the list of nominations, or the form for a call if there is none."""
    source = source_of(ctx)
    known_calls = await ctx.desk.run(lambda _: read_calls(ctx.desk.folder))
    if any(call.source == source for call in known_calls):
        return await show_list(ctx)
    return await _show_call_form(ctx)


async def _show_call_form(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    source = source_of(ctx)
    ballot = await ctx.desk.members(partial(calls.require_ballot, source=source))
    filled = ctx.filled if errors else _proposed_call(ctx, ballot, await ctx.client.cluster_clock())
    portal = await read_portal(ctx)
    page = CallPage(
        source=source,
        ballot=ballot,
        portal=portal,
        is_portal_local=bool(portal) and is_local_url(portal),
        has_mail=_has_mail(ctx),
        zone=ctx.zone,
        filled=filled,
        errors=errors,
        annulled=await ctx.desk.members(calls.annulled_calls) if ballot.has_attachments else (),
    )
    return ctx.render_page(page, 422 if errors else 200)


def _proposed_call(ctx: DeskContext, ballot: Ballot, now: datetime) -> FormFields:
    """Return the form with the questions that await candidates, or else those about people."""
    questions = ballot.questions.items()
    keys = [key for key, question in questions if awaits_candidates(question)]
    keys = keys or [key for key, question in questions if elects_people(question)]
    deadline = _proposed_deadline(ballot, now, ctx.zone)
    return {"questions": keys, "deadline": [deadline], "seconders": ["0"]}


def _proposed_deadline(ballot: Ballot, now: datetime, zone: str) -> str:
    """Return the usual end, or the day before the meeting or the opening if that is earlier."""
    usual = usual_end(now, zone)
    day_before = from_microseconds(ballot.starts_us) - timedelta(days=1)
    if day_before <= now:
        return usual
    return min(usual, format_timestamp(day_before, zone))  # these texts sort by time


async def show_list(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    """Show the list, with the errors of one of its forms."""
    overview = await with_call(ctx, partial(read_overview, has_mail=_has_mail(ctx)))
    call = overview.call
    settings = {
        "deadline": [format_timestamp(from_microseconds(call.deadline_us), ctx.zone)],
        "seconders": [str(call.seconders)],
    }
    portal = await read_portal(ctx)
    page = ListPage(
        source=call.source,
        ballot=overview.ballot,
        portal=portal,
        is_portal_local=bool(portal) and is_local_url(portal),
        has_mail=_has_mail(ctx),
        zone=ctx.zone,
        filled={**settings, **ctx.filled},
        errors=errors,
        overview=overview,
        done=ctx.query("done"),
        outcome_of=partial(declared_outcome, phrasing=Phrasing(ctx.gettext)),
    )
    return ctx.render_page(page, 422 if errors else 200)


@desk_page
async def make(ctx: DeskContext) -> Response:
    """Call for nominations."""
    source = source_of(ctx)
    portal = await read_portal(ctx)

    def make_call(directory: Directory) -> None:
        deadline = ctx.form.timestamp("deadline", ctx.zone)
        seconders = ctx.form.number("seconders", 0)
        keys = ctx.form.values("questions")
        try:
            calls.make_call(directory, source, keys, deadline, seconders, portal=portal)
        except LocalError as error:
            raise as_form_error(error, _CALL_FIELDS) from None

    try:
        await ctx.desk.members(make_call)
    except FormError as invalid:
        return await _show_call_form(ctx, invalid.errors)
    return back_to_list(ctx)


@desk_page
async def take_over(ctx: DeskContext) -> Response:
    """Give a draft the nominations of an annulled election."""
    call_id = ctx.form.value("call")
    await ctx.desk.members(partial(calls.take_over_call, new=source_of(ctx), call_id=call_id))
    return back_to_list(ctx, "saved")


@desk_page
async def change(ctx: DeskContext) -> Response:
    """Move the deadline, change the number of seconders, or add questions."""
    try:
        change_call = partial(
            calls.change_call,
            deadline=ctx.form.timestamp("deadline", ctx.zone),
            seconders=ctx.form.number("seconders", 0),
            added_keys=ctx.form.values("questions"),
        )
        await with_call(ctx, change_call, _CALL_FIELDS)
    except FormError as invalid:
        return await show_list(ctx, invalid.errors)
    return back_to_list(ctx, "saved")


@desk_page
async def close(ctx: DeskContext) -> Response:
    """End the members' time now."""
    await with_call(ctx, calls.close_call)
    return back_to_list(ctx)


@desk_page
async def delete(ctx: DeskContext) -> Response:
    """Delete the call, and all its nominations."""
    require_confirmed(ctx)
    source = source_of(ctx)
    await ctx.desk.run(lambda _: forget_call(ctx.desk.folder, source, keeps_ballot=True))
    return back_to_list(ctx)


def _read_number(field: str, text: str) -> int:
    """Return a number that no officer types, so that its form has no place for an error."""
    try:
        return read_number(field, text)
    except FormError as invalid:
        raise DeskError(invalid.errors[0].message) from None


@desk_page
async def assign(ctx: DeskContext) -> Response:
    """Say which question some nominations are for, after the draft has changed."""
    office = _read_number("office", ctx.form.value("office"))
    await with_call(
        ctx, partial(calls.assign_question, office=office, key=ctx.form.value("question"))
    )
    return back_to_list(ctx, "saved")


@desk_page
async def fill(ctx: DeskContext) -> Response:
    """Put the nominees on the ballot. With `yes_or_no`, that office gets a vote on each."""
    office = ctx.form.value("yes_or_no")
    yes_or_no = _read_number("yes_or_no", office) if office else None
    await _change_ballot(ctx, partial(filling.put_on_ballot, yes_or_no=yes_or_no))
    return back_to_list(ctx, "filled")


async def _change_ballot(ctx: DeskContext, work: Callable[[LiveCall], None]) -> None:
    try:
        await with_call(ctx, work)
    except MeetingRefused as refusal:
        raise DeskError(refusal_text(refusal)) from None


@desk_page
async def declare(ctx: DeskContext) -> Response:
    """Declare an office's candidates elected without a vote, or the office vacant."""
    office = _read_number("office", ctx.form.value("office"))
    seen = ctx.form.value("seen")
    language = ctx.desk.organisation.language
    await _change_ballot(
        ctx, partial(declaring.declare, office=office, seen=seen, language=language)
    )
    return back_to_list(ctx, "saved")


@desk_page
async def take_back_declaration(ctx: DeskContext) -> Response:
    """Put a declared office to the vote again."""
    office = _read_number("office", ctx.form.value("office"))
    await _change_ballot(ctx, partial(declaring.take_back, office=office))
    return back_to_list(ctx, "saved")


@desk_page
async def mail_declarations(ctx: DeskContext) -> Response:
    """Mail the declarations to the members, since no election opens."""
    await with_call(ctx, declaring.mail_declarations)
    return back_to_list(ctx)


@desk_page
async def record(ctx: DeskContext) -> Response:
    """Show the record of the nominations, to print."""
    overview = await with_call(ctx, partial(read_overview, has_mail=_has_mail(ctx)))
    phrasing = Phrasing(ctx.gettext)
    declarations = [office.declaration for office in overview.declared]
    page = RecordPage(
        source=source_of(ctx),
        overview=overview,
        now=await ctx.client.cluster_clock(),
        outcome_of=partial(declared_outcome, phrasing=phrasing),
        several_winners=describe_several_winners((), declarations, phrasing),
    )
    return ctx.render_page(page)


@desk_page
async def letters(ctx: DeskContext) -> Response:
    """Show the letters of the members whom mail does not reach, or of the one with `login`."""
    portal = await read_portal(ctx)
    if not portal:
        raise DeskError(lazy("The members' portal is switched off, so no link would work."))
    start = _read_number("start", ctx.query("start") or "0")

    def readers(live: LiveCall) -> list[Member]:
        if login := ctx.query("login"):
            logins = [login]
        else:
            everybody = Reach(live, has_mail=_has_mail(ctx)).letter_readers()
            logins = everybody[start : start + LETTERS_PER_PAGE]
        return list(filter(None, map(live.directory.get, logins)))

    def render(live: LiveCall) -> str:
        members = readers(live)
        if not members:
            raise DeskError(lazy("Nobody needs a letter."))
        return render_letters(live, mailer_for(ctx.desk).organisation, portal, members)

    page = await with_call(ctx, render)
    return document_response(page.encode())
