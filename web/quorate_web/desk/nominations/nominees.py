"""Desk views for one nomination: entering it from paper, matching, answering and refusing it."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from starlette.responses import Response

from quorate_client import LocalError, NotFound
from quorate_office.nominating import answers, proposals
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.overview import Entry, OfficeOverview, Overview, read_overview
from quorate_office.nominations.records import Source
from quorate_office.roll.directory import Member
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.nominations.call_request import (
    as_form_error,
    back_to_list,
    parameter,
    source_of,
    with_call,
)
from quorate_web.desk.nominations.calls import show_list
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.form import FormFields
from quorate_web.server.page import Page

_NAME_CODES = ("name-missing", "request-too-long")
_MEMBER_CODES = (*_NAME_CODES, "nominations-member-unknown", "nominations-member-ambiguous")
_ANSWER_FIELDS = {
    "nominations-changed": "statement",
    "nominations-statement-long": "statement",
    "nominations-photos-full": "upload",
    "photo-invalid": "upload",
    "photo-too-large": "upload",
    "photo-unreadable": "upload",
}


@dataclass(frozen=True, kw_only=True)
class NomineePage(Page):
    """One nomination, with the forms that decide on it."""

    template = "desk/nominations/nominee.html"

    source: Source
    overview: Overview
    office: OfficeOverview
    entry: Entry
    filled: FormFields
    errors: Sequence[FieldError]


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show one nomination."""
    return await _show(ctx)


async def _show(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    has_mail = ctx.desk.organisation.mail.is_set_up
    overview = await with_call(ctx, partial(read_overview, has_mail=has_mail))
    office, entry = overview.find(parameter(ctx, "nomination"))
    page = NomineePage(
        source=source_of(ctx),
        overview=overview,
        office=office,
        entry=entry,
        filled={"statement": [entry.nomination.statement], **ctx.filled},
        errors=errors,
    )
    return ctx.render_page(page, 422 if errors else 200)


async def _decide(
    ctx: DeskContext, work: Callable[[LiveCall, str], None], fields: Mapping[str, str]
) -> Response:
    """Do some work on the form's nomination. An error in one of `fields` shows the form again."""
    try:
        await with_call(ctx, lambda live: work(live, ctx.form.value("nomination")), fields)
    except FormError as invalid:
        return await _show(ctx, invalid.errors)
    return back_to_list(ctx, "saved")


@desk_page
async def enter(ctx: DeskContext) -> Response:
    """Enter a nomination that came on paper."""
    form = ctx.form

    def propose(live: LiveCall) -> None:
        try:
            member = proposals.find_member(live.directory, form.value("proposer"))
        except LocalError as error:
            raise as_form_error(error, dict.fromkeys(_MEMBER_CODES, "proposer")) from None
        proposals.propose(
            live, member, form.number("office"), form.value("written"), is_on_paper=True
        )

    fields = {**dict.fromkeys(_NAME_CODES, "written"), "nominations-not-entitled": "proposer"}
    try:
        await with_call(ctx, propose, fields)
    except FormError as invalid:
        return await show_list(ctx, invalid.errors)
    return back_to_list(ctx, "saved")


@desk_page
async def remove_entry(ctx: DeskContext) -> Response:
    """Remove a nomination from paper that was entered by mistake."""
    form = ctx.form

    def remove(live: LiveCall) -> None:
        login = form.value("login")
        office = form.number("office")
        proposals.take_back(live, login, office, form.value("written"), by_officer=True)

    try:
        await with_call(ctx, remove)
    except FormError as invalid:
        return await show_list(ctx, invalid.errors)
    return back_to_list(ctx, "saved")


@desk_page
async def match(ctx: DeskContext) -> Response:
    """Say whom a written name means: a suggested member, a typed one, or a non-member."""
    form = ctx.form

    def person(live: LiveCall) -> Member | str:
        if login := form.value("login"):
            member = live.directory.get(login)
            if member is None:
                raise NotFound("there is no such member")
            return member
        if form.is_set("non_member"):
            return form.value("person")
        return proposals.find_member(live.directory, form.value("person"))

    def work(live: LiveCall, nomination_id: str) -> None:
        proposals.match(live, nomination_id, form.value("spelling"), person(live))

    return await _decide(ctx, work, dict.fromkeys(_MEMBER_CODES, "person"))


@desk_page
async def answer(ctx: DeskContext) -> Response:
    """Enter a nominee's answer that came on paper, also after the deadline."""
    form = ctx.form
    upload = ctx.files.get("upload")
    given = answers.Answer(
        accepts=form.value("answer") != "no",
        seen=form.value("seen"),
        statement=form.value("statement"),
        upload=upload.content if upload else b"",
        removes_photo=form.is_set("remove_photo"),
        is_on_paper=True,
    )
    return await _decide(ctx, partial(answers.answer, given=given), _ANSWER_FIELDS)


@desk_page
async def confirm(ctx: DeskContext) -> Response:
    """Let a nominee stand who may not vote on the question."""
    return await _decide(ctx, answers.confirm, {})


@desk_page
async def refuse(ctx: DeskContext) -> Response:
    """Refuse a nomination, with a reason."""
    work = partial(answers.refuse, reason=ctx.form.value("reason"))
    fields = dict.fromkeys(("nominations-reason-missing", "request-too-long"), "reason")
    return await _decide(ctx, work, fields)


@desk_page
async def take_back_refusal(ctx: DeskContext) -> Response:
    """Let a refused nomination stand again."""
    return await _decide(ctx, answers.take_back_refusal, {})


@desk_page
async def photo(ctx: DeskContext) -> Response:
    """Serve a nominee's photo."""
    nomination_id = ctx.query("nomination")
    content = await with_call(ctx, lambda live: live.records.photo(live.nomination(nomination_id)))
    if not content:
        raise NotFound("the nominee has no photo")
    return Response(content, media_type="image/jpeg")
