"""Desk views of one member: add, edit, remove, and make a new code."""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any, TypeVar

from starlette.responses import Response

from quorate_client import Client
from quorate_office import sign_in
from quorate_office.elections import practice
from quorate_office.roll import members
from quorate_office.roll.accounts import account_of, has_accounts, set_account
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates.upkeep import Renewals
from quorate_office.roll.languages import has_languages, language_of, set_language
from quorate_office.roll.latecomers import find_latecomers, kept_ballots
from quorate_office.roll.members import Member, MemberError, RollRefused
from quorate_office.roll.plan import DEFAULT_GROUP
from quorate_office.roll.shares.units import weight_unit
from quorate_office.roll.voter_counts import list_scale
from quorate_proto.v1.election_pb2 import Election
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.mail.mail_state import uses_lasting_codes
from quorate_web.desk.mail.new_codes import once, report_on_member
from quorate_web.desk.members.roll import frozen_until
from quorate_web.desk.paging import current_elections
from quorate_web.desk.refusals import describe_error, roll_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.desk.sign_in.attempts import link_to, record_link, time_of
from quorate_web.desk.weights import typed_weight
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

T = TypeVar("T")

_NUMBER = re.compile("[0-9]{1,9}")


@dataclass(frozen=True, kw_only=True)
class RemovedPage(Page):
    """The confirmation that a member was removed."""

    template = "desk/members/removed.html"

    member: Member
    kept_in: Sequence[Election]
    """The elections in which the member's ballot still counts."""


async def _with_codes(ctx: DeskContext, work: Callable[[Client, CodeList], T]) -> T:
    return await ctx.desk.run(lambda client: work(client, ctx.desk.codes()))


async def _get(ctx: DeskContext, login: str) -> Member:
    return await _with_codes(ctx, lambda client, codes: members.get_member(client, codes, login))


async def _kept_votes(ctx: DeskContext, login: str, group: str = "") -> list[Election]:
    """Return where a member keeps a ballot in this group, or else after a removal."""
    return await ctx.desk.run(lambda client: kept_ballots(client, login, group=group))


async def _form(
    ctx: DeskContext, member: Member | None, *errors: FieldError, asks_namesake: bool = False
) -> Response:
    """Show a member's page, or with None the form for a new one."""
    logins = [member.login_id] if member else []
    attempt_id = ctx.form.value("attempt") or ctx.query("attempt")
    counts, uses_accounts, late, unit, account, pin, attempt = await ctx.desk.members(
        lambda it: (
            it.counts(),
            has_accounts(it.codes),
            find_latecomers(it.client, logins),
            weight_unit(it.codes),
            account_of(it.codes, member.login_id) if member else "",
            member and sign_in.pin_of(it.codes, member.login_id),
            sign_in.get_attempt(it.codes, attempt_id) if attempt_id and not member else None,
        )
    )
    uses_languages, spoken = await _with_codes(
        ctx, lambda _, codes: (has_languages(codes), member and language_of(codes, member.login_id))
    )
    groups = {name: n for name, n in counts.by_group.items() if name != practice.GROUP}
    missed = {each.election.name for each in late}
    elections = [each for each in await current_elections(ctx) if each.name not in missed]
    return ctx.render_desk(
        "members/voter.html",
        422 if ctx.filled else 200,
        account=account,
        affected=ctx.query("affected").splitlines(),
        asks_namesake=asks_namesake,
        attempt=attempt,
        elections=[e for e in elections if member and member.group in e.groups],
        errors=errors,
        filled=ctx.filled,
        frozen_until=await frozen_until(ctx),
        groups=list(groups),
        has_accounts=uses_accounts or bool(ctx.desk.organisation.sign_in),
        has_languages=uses_languages,
        has_lasting_codes=member and await uses_lasting_codes(ctx),
        has_weights=counts.is_weighted or bool(unit),
        is_mailed=bool(ctx.query("mailed")),
        kept_in=await _kept_votes(ctx, member.login_id) if member else [],
        kept_outside=await _kept_votes(ctx, member.login_id, member.group) if member else [],
        latecomers=late,
        linked_at=pin and time_of(pin.at),
        member=member,
        outcome=ctx.query("done"),
        pin=pin,
        renewed_in=ctx.query("renewed").splitlines(),
        used_in=ctx.query("used").splitlines(),
        scale=await ctx.desk.members(list_scale)
        if member and (unit or member.weight > 1)
        else None,
        spoken=spoken or "",
        unit=unit.text,
        usual_group=max(groups, key=groups.__getitem__, default=DEFAULT_GROUP),
    )


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show one member."""
    return await _form(ctx, await _get(ctx, ctx.query("name")))


@desk_page
async def new(ctx: DeskContext) -> Response:
    """Show the form for a new member."""
    return await _form(ctx, None)


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Add a member, or edit the one whose login id is `name`."""
    login = ctx.form.value("name")
    try:
        edited = await _with_codes(ctx, lambda client, letters: _save(ctx, client, letters))
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    except FormError as failure:
        errors = failure.errors
        is_namesake = False
    except MemberError as failure:
        field = "display_name" if failure.field == "name" else failure.field
        is_namesake = getattr(failure.args[0], "code", "").startswith("namesake")
        errors = (FieldError("namesake" if is_namesake else field, describe_error(failure)),)
    else:
        login = edited.member.login_id
        affected = "\n".join(edited.elections)
        is_new = not ctx.form.value("name")
        spoken = ctx.form.value("spoken")
        if spoken or ("spoken" in ctx.filled and not is_new):  # a returning member keeps theirs
            await _with_codes(ctx, lambda _, codes: set_language(codes, login, spoken))
        unlinked = await _save_account(ctx, edited.member)
        if is_new and (attempt := ctx.form.value("attempt")):
            return await link_to(ctx, attempt, edited.member)
        if edited.renewed:
            return await report_on_member(
                ctx, login, edited.renewed, "readdressed", affected=affected
            )
        if unlinked:
            return await report_on_member(ctx, login, unlinked, "unlinked", affected=affected)
        return redirect(
            "/voter", name=login, done="added" if is_new else "saved", affected=affected
        )
    known = await _get(ctx, login) if login else None
    return await _form(ctx, known, *errors, asks_namesake=is_namesake)


async def _save_account(ctx: DeskContext, member: Member) -> Renewals:
    """Store a changed account. The former one loses its link to the member, and their codes."""
    account = ctx.form.text("account")
    login = member.login_id
    former = await _with_codes(ctx, lambda _, codes: account_of(codes, login))
    if "account" not in ctx.filled or account == former:
        return Renewals()
    if ctx.desk.organisation.sign_in:
        await record_link(ctx, member)

    def change(client: Client, codes: CodeList) -> Renewals:
        with members.changing_accounts(client, codes, {login: account}, by_hand=True) as done:
            set_account(codes, login, account)
        return done

    return await _with_codes(ctx, change)


def _save(ctx: DeskContext, client: Client, letters: CodeList) -> members.Edited:
    name, email, number, account, group = (
        ctx.form.text(field)
        for field in ("display_name", "email", "member_number", "account", "group")
    )
    members.check_account(client, letters, ctx.form.value("name"), account)
    weight = typed_weight(ctx, client, ctx.form.value("name"))
    details: dict[str, Any] = {
        "email": email,
        "member_number": number,
        "group": group,
        "weight": weight,
    }
    if login := ctx.form.value("name"):
        details["keeps_codes"] = not ctx.form.value("replace-code")
        return members.correct_member(
            client, letters, login, lasting_too=True, display_name=name, **details
        )
    namesake = ctx.form.is_set("namesake")
    added = members.add_member(client, letters, name, namesake=namesake, **details)
    return members.Edited(added, is_code_exposed=False, elections=[], renewed=Renewals())


@desk_page
async def reissue(ctx: DeskContext) -> Response:
    """Replace every unused code of a member. Submitting the form again makes no others."""
    login = ctx.form.value("name")
    seen = ctx.form.value("replaces")
    replaces = int(seen) if _NUMBER.fullmatch(seen) else 0
    work = partial(members.reissue_code, login=login, replaces=replaces)
    try:
        done = await once(ctx, work)
        if (
            replaces and done.lasting.done
        ):  # refused if the list lacks the code that the member has by now
            await _with_codes(ctx, work)
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    return await report_on_member(ctx, login, done, "reissued")


@desk_page
async def remove(ctx: DeskContext) -> Response:
    """Remove a member from the signed roll."""
    login = ctx.form.value("name")
    await ctx.desk.run(lambda client: members.find_for_removal(client, login))
    member = await _get(ctx, login)
    if not confirmed(ctx):
        return await _form(ctx, member)
    kept = await _kept_votes(ctx, member.login_id)
    try:
        await ctx.desk.run(lambda client: members.remove_member(client, member.login_id))
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    return ctx.render_page(RemovedPage(member=member, kept_in=kept))
