"""Desk views of one member: add, edit, remove, and make a new code."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial

from starlette.responses import Response

from quorate_client import Client
from quorate_office.registrar import changes
from quorate_office.registrar.changes import Editor, MemberInput, SavedMember
from quorate_office.registrar.overview import MemberOverview, member_overview, new_member_overview
from quorate_office.roll import members
from quorate_office.roll.directory import Member
from quorate_office.roll.members import MemberError, RollRefused
from quorate_office.votes.vote import Vote
from quorate_web.desk.fields import FieldError
from quorate_web.desk.mail.mail_state import uses_lasting_codes
from quorate_web.desk.mail.new_codes import once, report_on_member
from quorate_web.desk.refusals import describe_error, roll_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.desk.weights import decimal_mark
from quorate_web.server.form import Form, FormFields
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

_NUMBER = re.compile("[0-9]{1,9}")


@dataclass(frozen=True, kw_only=True)
class MemberForm:
    """The submitted form of a new or an existing member."""

    login: str
    """The login id of the member to change. It is empty for a new member."""
    typed: MemberInput
    is_namesake: bool
    """The officer confirms that a new member is not the existing one with a similar name."""
    keeps_codes: bool
    """The officer says that the former address is the member's too."""
    attempt_id: str
    """The refused sign-in for which a new member is added, if any."""


@dataclass(frozen=True, kw_only=True)
class LastChange:
    """The change that has just been made. The redirect after it puts this into the query."""

    outcome: str
    """Such as "added", "saved" or "reissued". It is empty if nothing was changed."""
    is_mailed: bool
    """Whether a new code is being sent by e-mail."""
    affected_elections: Sequence[str]
    """The open elections in which a new group gives or takes a vote."""
    renewed_in: Sequence[str]
    """The elections for which the member has a new code."""
    used_in: Sequence[str]
    """The elections in which the old code had already voted."""


@dataclass(frozen=True, kw_only=True)
class MemberPage(Page):
    """The page of an existing member, or the form for a new one."""

    template = "desk/members/voter.html"

    overview: MemberOverview
    last_change: LastChange
    has_sign_in: bool
    has_lasting_codes: bool
    linked_at: datetime | None
    """When the member's sign-in account was linked to them."""
    filled: FormFields
    errors: Sequence[FieldError]


@dataclass(frozen=True, kw_only=True)
class RemovedPage(Page):
    """The confirmation that a member was removed."""

    template = "desk/members/removed.html"

    member: Member
    kept_in: Sequence[Vote]
    """The elections in which the member's ballot still counts."""


def parse_member_form(form: Form, page_mark: str) -> MemberForm:
    """Read a member's form. `page_mark` is the decimal mark of the officer's pages."""
    login = form.value("name")
    language = form.value("spoken") if "spoken" in form else None
    if not login and not language:
        language = None  # A former member who returns keeps their language.
    typed = MemberInput(
        name=form.text("display_name"),
        email=form.text("email"),
        member_number=form.text("member_number"),
        group=form.text("group"),
        weight=form.value("weight"),
        language=language,
        account=form.text("account") if "account" in form else None,
        page_mark=page_mark,
    )
    return MemberForm(
        login=login,
        typed=typed,
        is_namesake=form.is_set("namesake"),
        keeps_codes=form.is_set("keep-codes"),
        attempt_id=form.value("attempt"),
    )


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show one member."""
    return await _show_member(ctx, ctx.query("name"))


@desk_page
async def new(ctx: DeskContext) -> Response:
    """Show the form for a new member."""
    return await _show_new_member(ctx)


async def _show_member(ctx: DeskContext, login: str, *errors: FieldError) -> Response:
    desk = ctx.desk
    overview = await desk.run(
        lambda client: member_overview(client, desk.codes(), desk.folder, login)
    )
    return await _render(ctx, overview, errors)


async def _show_new_member(ctx: DeskContext, *errors: FieldError) -> Response:
    desk = ctx.desk
    attempt_id = ctx.form.value("attempt") or ctx.query("attempt")
    overview = await desk.run(
        lambda client: new_member_overview(client, desk.codes(), desk.folder, attempt_id)
    )
    return await _render(ctx, overview, errors)


async def _render(
    ctx: DeskContext, overview: MemberOverview, errors: Sequence[FieldError]
) -> Response:
    details = overview.details
    pin = details.pin if details else None
    page = MemberPage(
        overview=overview,
        last_change=_read_last_change(ctx),
        has_sign_in=bool(ctx.desk.organisation.sign_in),
        has_lasting_codes=details is not None and await uses_lasting_codes(ctx),
        linked_at=datetime.fromtimestamp(pin.at, UTC) if pin else None,
        filled=ctx.filled,
        errors=errors,
    )
    return ctx.render_page(page, 422 if ctx.filled else 200)


def _read_last_change(ctx: DeskContext) -> LastChange:
    return LastChange(
        outcome=ctx.query("done"),
        is_mailed=bool(ctx.query("mailed")),
        affected_elections=ctx.query("affected").splitlines(),
        renewed_in=ctx.query("renewed").splitlines(),
        used_in=ctx.query("used").splitlines(),
    )


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Add a member, or change an existing one."""
    form = parse_member_form(ctx.form, decimal_mark(ctx))
    editor = Editor(officer=ctx.officer, has_sign_in=bool(ctx.desk.organisation.sign_in))

    def create(client: Client) -> SavedMember:
        return changes.create_member(
            client,
            ctx.desk.codes(),
            form.typed,
            is_namesake=form.is_namesake,
            attempt_id=form.attempt_id,
            editor=editor,
        )

    def update(client: Client) -> SavedMember:
        return changes.update_member(
            client,
            ctx.desk.codes(),
            form.login,
            form.typed,
            keep_codes=form.keeps_codes,
            editor=editor,
        )

    try:
        saved = await ctx.desk.run(update if form.login else create)
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    except MemberError as error:
        if form.login:
            return await _show_member(ctx, form.login, _field_error(error))
        return await _show_new_member(ctx, _field_error(error))
    return await _report_saved(ctx, form, saved)


def _field_error(error: MemberError) -> FieldError:
    """Return an error at the form field that can fix it."""
    if error.asks_about_namesake:
        field = "namesake"
    elif error.field == "name":
        field = "display_name"  # The form's field `name` has the login id.
    else:
        field = error.field
    return FieldError(field, describe_error(error))


async def _report_saved(ctx: DeskContext, form: MemberForm, saved: SavedMember) -> Response:
    """Go to the member's page, after mailing any codes that were replaced."""
    login = saved.member.login_id
    is_new = not form.login
    affected = "\n".join(saved.affected_elections)
    if is_new and form.attempt_id:
        return await report_on_member(ctx, login, saved.account_renewals, "linked")
    if saved.address_renewals:
        return await report_on_member(
            ctx, login, saved.address_renewals, "readdressed", affected=affected
        )
    if saved.account_renewals:
        return await report_on_member(
            ctx, login, saved.account_renewals, "unlinked", affected=affected
        )
    return redirect("/voter", name=login, done="added" if is_new else "saved", affected=affected)


@desk_page
async def reissue(ctx: DeskContext) -> Response:
    """Replace every unused code of a member. Submitting the form again makes no further codes."""
    login = ctx.form.value("name")
    version = ctx.form.value("replaces")
    replaces = int(version) if _NUMBER.fullmatch(version) else 0
    reissue_code = partial(members.reissue_code, login=login, replaces=replaces)
    try:
        reissued = await once(ctx, reissue_code)
        if replaces and reissued.codes.lasting.done:
            # The report may be that of an earlier click. Repeating the call replaces nothing, and
            # is refused if the code list lacks the code that the member has by now.
            await ctx.desk.run(lambda client: reissue_code(client, ctx.desk.codes()))
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    return await report_on_member(ctx, login, reissued.codes, "reissued")


@desk_page
async def remove(ctx: DeskContext) -> Response:
    """Remove a member from the signed roll, if the officer has confirmed it."""
    desk = ctx.desk
    login = ctx.form.value("name")
    if not confirmed(ctx):
        await desk.run(lambda client: members.find_for_removal(client, login))
        return await _show_member(ctx, login)
    try:
        removed = await desk.run(lambda client: changes.remove_member(client, desk.codes(), login))
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    return ctx.render_page(RemovedPage(member=removed.member, kept_in=removed.kept_in))
