"""Desk views of a meeting's codes: sending one again, replacing it, and disputing its ballots."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

from starlette.responses import Response

from quorate_client import Client, LocalError, Meeting, MeetingState, MeetingVote, VoteState
from quorate_office.elections.corrections import NewCode
from quorate_office.meetings import codes as meeting_codes
from quorate_office.meetings.door import describe_proxies
from quorate_office.meetings.members import MeetingMembers, is_guest
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.meetings.votes import opened_vote
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates.announced import Replaced
from quorate_office.roll.members import MemberError
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.mail.mail_state import sender_of
from quorate_web.desk.mail.new_codes import (
    once,
    send_new_code,
    send_new_codes,
    unreplaced_texts,
    used_texts,
)
from quorate_web.desk.meetings.meeting_request import (
    MeetingFormPage,
    Notice,
    read_meeting,
    refusal_text,
    show_form,
    with_notice,
)
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.form import Form
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text

PATH = "/meeting/codes"
_DISPUTABLE = {VoteState.OPEN, VoteState.CLOSED, VoteState.PUBLISHED}
_GUEST = lazy("A guest gets no invitation. They get their code at the door.")


@dataclass(frozen=True, kw_only=True)
class CodesPage(MeetingFormPage):
    """The forms for a lost, a misdirected and a misused code."""

    template = "desk/meetings/codes.html"

    disputable: Sequence[MeetingVote]
    """The votes whose ballots a member can still dispute, the latest first."""


@desk_page
async def codes(ctx: DeskContext) -> Response:
    """Show the forms for a lost, a misdirected and a misused code."""
    return _show(ctx, await read_meeting(ctx))


def _show(ctx: DeskContext, meeting: Meeting, errors: Sequence[FieldError] = ()) -> Response:
    disputable = [vote for vote in meeting.votes if _is_disputable(meeting, vote)]
    disputable.sort(key=lambda vote: vote.opened_us, reverse=True)
    page = CodesPage(meeting=meeting, filled=ctx.filled, errors=errors, disputable=disputable)
    return show_form(ctx, page)


def _is_disputable(meeting: Meeting, vote: MeetingVote) -> bool:
    if vote.sealed and meeting.state == MeetingState.ENDED:
        return False  # the end of a meeting makes its secret votes final
    return vote.state in _DISPUTABLE and not vote.deleted


def _find_person(form: Form, field: str, directory: Directory, meeting: Meeting) -> Member:
    """Return the member or guest whom a field names. Raises FormError."""
    try:
        return MeetingMembers(directory, meeting.terms, guests=True).find(form.text(field))
    except LocalError as error:
        raise FormError(FieldError(field, describe_error(error))) from None


@desk_page
async def send_code(ctx: DeskContext) -> Response:
    """Send a member their invitation, with new codes if the officer asks."""
    meeting = await read_meeting(ctx, numbers=True)
    is_replacing = ctx.form.value("do") == "replace"
    field = "misdirected" if is_replacing else "member"

    def find(directory: Directory) -> Member:
        person = _find_person(ctx.form, field, directory, meeting)
        meeting_codes.require_entry(directory, meeting, person)
        return person

    def replace(client: Client, code_list: CodeList) -> NewCode:
        email = "" if is_guest(member) else ctx.form.text("email")
        directory = Directory(client, code_list)
        return meeting_codes.replace_code(directory, meeting, member, email=email, everywhere=True)

    try:
        member = await ctx.desk.members(find)
        new_code = await once(ctx, replace) if is_replacing else None
    except FormError as invalid:
        return _show(ctx, meeting, invalid.errors)
    except LocalError as error:
        field_at_fault = "email" if isinstance(error, MemberError) else field
        return _show(ctx, meeting, [FieldError(field_at_fault, describe_error(error))])
    if new_code is None:
        return await _invite_again(ctx, meeting, member)
    return await _deliver_new_code(ctx, meeting, member, new_code)


async def _invite_again(ctx: DeskContext, meeting: Meeting, member: Member) -> Response:
    if is_guest(member):
        return with_notice(ctx, PATH, Notice("warn", [_GUEST]))
    sender = sender_of(ctx.desk)
    is_sent = await asyncio.to_thread(sender.invite, meeting.name, [member.login_id])
    texts = [_describe_delivery(member, is_sent=bool(is_sent))]
    tone = "good" if is_sent else "warn"
    return with_notice(ctx, PATH, Notice(tone, texts, letter_for=member.login_id))


async def _deliver_new_code(
    ctx: DeskContext, meeting: Meeting, member: Member, new_code: NewCode
) -> Response:
    """Mail the replaced codes. Those for other elections go out even if this meeting's failed."""
    about_others = await _send_other_codes(ctx, new_code)
    warnings = [*unreplaced_texts(new_code.others), *used_texts(new_code.others)]
    if not new_code.here.outcome:
        problems = [describe_error(new_code.failure), *about_others, *warnings]
        return _show(ctx, meeting, [FieldError("misdirected", text) for text in problems])

    texts = [
        lazy("%(name)s has a new code", name=member.display_name),
        lazy("The old code no longer works."),
        *about_others,
    ]
    proxies = await ctx.desk.members(
        lambda directory: describe_proxies(directory, meeting.name, member.number)
    )
    if proxies:
        texts.append(error_text(proxies))
    if is_guest(member):
        return with_notice(ctx, PATH, Notice("good", [*texts, _GUEST]))
    is_sent = await send_new_code(ctx, meeting.name, member.login_id)
    texts.append(_describe_delivery(member, is_sent=is_sent))
    if member.number in meeting.present and meeting.state == MeetingState.OPEN:
        texts.append(lazy("They are checked in. If that was somebody else, check them out."))
    tone = "warn" if warnings else "good"
    return with_notice(ctx, PATH, Notice(tone, [*texts, *warnings], letter_for=member.login_id))


async def _send_other_codes(ctx: DeskContext, new_code: NewCode) -> list[Text]:
    """Mail the codes that were replaced outside the meeting. Return a sentence if there are any."""
    others = new_code.others
    if others.logins:
        await send_new_codes(ctx, others.logins, without=new_code.here.name, done=others)
    if others.names(Replaced.REPLACED):
        return [lazy("Their codes for other elections and meetings were replaced too.")]
    return []


def _describe_delivery(member: Member, *, is_sent: bool) -> Text:
    if is_sent:
        return lazy("The invitation is on its way to %(name)s.", name=member.display_name)
    return lazy("No e-mail was sent. Print a letter for %(name)s.", name=member.display_name)


@desk_page
async def dispute(ctx: DeskContext) -> Response:
    """Record that a member did not cast the ballots of their code in a vote."""
    meeting = await read_meeting(ctx)

    def record(directory: Directory) -> Member:
        member = _find_person(ctx.form, "disputant", directory, meeting)
        vote = opened_vote(meeting, ctx.form.value("vote"))
        meeting_codes.dispute(directory.client, meeting, vote, member)
        return member

    try:
        member = await ctx.desk.members(record)
    except FormError as invalid:
        return _show(ctx, meeting, invalid.errors)
    except (MeetingRefused, LocalError) as error:
        return _show(ctx, meeting, [FieldError("disputant", refusal_text(error))])
    texts = [
        lazy("The dispute of %(name)s is noted", name=member.display_name),
        lazy("The ballot still counts. The result and the minutes say that it is disputed."),
    ]
    return with_notice(ctx, PATH, Notice("good", texts))
