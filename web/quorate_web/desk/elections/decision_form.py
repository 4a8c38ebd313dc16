"""Desk views of the short form with which a board decides by e-mail: fill in, confirm, open."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from zoneinfo import ZoneInfo

from starlette.responses import Response

from quorate_client import ActionResult
from quorate_office.committees import decisions
from quorate_office.committees.decisions import Choices, DecisionPlan, Proposal
from quorate_office.committees.recusals import MAX_REASON_CHARS
from quorate_office.organisation.mail_account import SettingError
from quorate_office.roll.directory import Directory
from quorate_office.roll.member_sets import MemberSet, MemberSets
from quorate_office.votes.lookup import election_or_empty
from quorate_web.desk.fields import FieldError, FormError, format_timestamp
from quorate_web.desk.mail.mail_state import mailer_for, sender_of
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

_FIELDS = ("wording", "description", "set", "rule", "ends", "reason")
_SETTINGS_PATHS = {"mail": "/settings/mail", "site": "/settings"}
"""The page on which each missing setting is entered."""


@dataclass(frozen=True, kw_only=True)
class MissingSetting:
    """Why no decision can be mailed, and the page on which to change that."""

    reason: Text
    path: str


@dataclass(frozen=True, kw_only=True)
class DecisionFormPage(Page):
    """The form."""

    template = "desk/elections/decision_form.html"

    filled: FormFields
    errors: Sequence[FieldError]
    member_sets: Sequence[MemberSet]
    missing_setting: MissingSetting | None
    zone: str
    max_reason_chars: int = MAX_REASON_CHARS


@dataclass(frozen=True, kw_only=True)
class DecisionCheckPage(Page):
    """All that will be sent, and the button that opens and mails it."""

    template = "desk/elections/decision_check.html"

    plan: DecisionPlan
    carried: FormFields
    local_address: str
    """The voting site's address, if only this computer can open it."""
    has_changed: bool
    """Whether the page comes a second time, because the set has changed since the first."""


@desk_page
async def new(ctx: DeskContext) -> Response:
    """Show the form, with the choices of the last decision."""
    now = await ctx.client.cluster_clock()
    zone = ZoneInfo(ctx.zone)
    choices = await ctx.desk.members(
        lambda directory: decisions.suggested_choices(directory, now, zone)
    )
    set_id = ctx.query("set") or choices.set_id
    filled = {
        "set": [set_id],
        "rule": [choices.rule if set_id == choices.set_id else ""],  # committees' rules differ
        "ends": [format_timestamp(choices.ends, ctx.zone)],
    }
    return await _show_form(ctx, filled)


@desk_page
async def change(ctx: DeskContext) -> Response:
    """Show the form again as it was sent."""
    return await _show_form(ctx, ctx.filled)


@desk_page
async def check(ctx: DeskContext) -> Response:
    """Show what the form would open, or the election if it is open already."""
    try:
        plan = await _plan(ctx)
    except FormError as invalid:
        return await _show_form(ctx, ctx.filled, invalid.errors)
    if plan.is_opened:
        return await _send_mail(ctx, plan.written.name)
    return _show_plan(ctx, plan)


@desk_page
async def open_and_send(ctx: DeskContext) -> Response:
    """Open the decision for exactly the members whom the officer has seen, and mail it."""
    name = ctx.form.value("name")
    # A repeated form must find its election even if the deadline has passed or the set is gone.
    if name and (await ctx.desk.run(lambda client: election_or_empty(client, name))).name:
        return await _send_mail(ctx, name)
    try:
        plan = await _plan(ctx, name)
    except FormError as invalid:
        return await _show_form(ctx, ctx.filled, invalid.errors)
    if plan.voters_digest != ctx.form.value("voters"):
        return _show_plan(ctx, plan, has_changed=True)

    def open_planned(directory: Directory) -> ActionResult:
        return decisions.open_decision(directory, plan)

    result = await ctx.desk.members(open_planned)
    response = await _send_mail(ctx, plan.written.name)
    return ctx.after_action(result, lambda: response)


async def _send_mail(ctx: DeskContext, name: str) -> Response:
    """Begin the invitations without waiting for the desk's job, and go to the election."""
    await asyncio.to_thread(sender_of(ctx.desk).start_automatic_mail)
    return redirect("/election", name=name)


async def _plan(ctx: DeskContext, name: str = "") -> DecisionPlan:
    """Check the submitted form. Raises FormError."""
    form = ctx.form
    choices = Choices(form.value("set"), form.value("rule"), form.timestamp("ends", ctx.zone))
    proposal = Proposal(
        wording=form.paragraphs("wording"),
        description=form.paragraphs("description"),
        choices=choices,
        left_out=frozenset(ctx.filled.get("left_out", ())),
        reason=form.value("reason"),
    )

    def plan(directory: Directory) -> DecisionPlan:
        return decisions.plan_decision(directory, mailer_for(ctx.desk), proposal, name)

    try:
        return await ctx.desk.members(plan)
    except SettingError as error:
        raise FormError(FieldError(error.field, describe_error(error))) from None


def _show_plan(ctx: DeskContext, plan: DecisionPlan, *, has_changed: bool = False) -> Response:
    carried = {field: [ctx.form.value(field)] for field in _FIELDS}
    carried["left_out"] = [member.login_id for member in plan.seats.left_out]
    carried |= {"name": [plan.written.name], "voters": [plan.voters_digest]}
    mailer = mailer_for(ctx.desk)
    page = DecisionCheckPage(
        plan=plan,
        carried=carried,
        local_address=mailer.organisation.site if mailer.has_local_links(()) else "",
        has_changed=has_changed,
    )
    return ctx.render_page(page, 409 if has_changed else 200)


async def _show_form(
    ctx: DeskContext, filled: FormFields, errors: Sequence[FieldError] = ()
) -> Response:
    member_sets = await ctx.desk.members(lambda directory: MemberSets(directory).all())
    if len(member_sets) == 1:
        filled = {**filled, "set": [member_sets[0].id]}
    page = DecisionFormPage(
        filled=filled,
        errors=[error for error in errors if error.field not in _SETTINGS_PATHS],
        member_sets=member_sets,
        missing_setting=await asyncio.to_thread(_find_missing_setting, ctx),
        zone=ctx.zone,
    )
    return ctx.render_page(page, 422 if errors else 200)


def _find_missing_setting(ctx: DeskContext) -> MissingSetting | None:
    try:
        decisions.require_mail(mailer_for(ctx.desk))
    except SettingError as error:
        return MissingSetting(reason=describe_error(error), path=_SETTINGS_PATHS[error.field])
    return None
