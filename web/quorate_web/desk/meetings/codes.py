"""Desk views of a meeting's codes: sending one again, replacing it, and disputing its ballots."""

import asyncio
from collections.abc import Sequence

from starlette.responses import Response

from quorate_client import Client, LocalError, Meeting, MeetingState, VoteState
from quorate_office.elections.corrections import NewCode
from quorate_office.meetings import codes as steps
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
    Notice,
    read_meeting,
    refusal_text,
    show,
    with_notice,
)
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.i18n import Text, lazy

PATH = "/meeting/codes"
_DISPUTABLE = {VoteState.OPEN, VoteState.CLOSED, VoteState.PUBLISHED}


@desk_page
async def codes(ctx: DeskContext) -> Response:
    """Show the forms for a lost, a misdirected and a misused code."""
    return _show(ctx, await read_meeting(ctx))


def _show(ctx: DeskContext, meeting: Meeting, errors: Sequence[FieldError] = ()) -> Response:
    is_over = meeting.state == MeetingState.ENDED  # which makes secret votes final
    opened = [
        each
        for each in meeting.votes
        if each.state in _DISPUTABLE and not each.deleted and not (is_over and each.sealed)
    ]
    return show(
        ctx,
        "codes.html",
        meeting,
        422 if errors else 200,
        errors=errors,
        filled=ctx.filled,
        opened=sorted(opened, key=lambda each: -each.opened_us),
    )


def _find(ctx: DeskContext, directory: Directory, meeting: Meeting, field: str) -> Member:
    try:
        members = MeetingMembers(directory, meeting.terms, guests=True)
        return members.find(ctx.form.text(field))
    except LocalError as error:
        raise FormError(FieldError(field, describe_error(error))) from None


async def _send_others(ctx: DeskContext, done: NewCode) -> list[Text]:
    """Mail the codes that were replaced outside the meeting, and say so."""
    if done.others.logins:
        await send_new_codes(ctx, done.others.logins, without=done.here.name, done=done.others)
    if done.others.names(Replaced.REPLACED):
        return [lazy("Their codes for other elections and meetings were replaced too.")]
    return []


@desk_page
async def act(ctx: DeskContext) -> Response:
    """Send a member their invitation, with new codes if the officer asks."""
    meeting = await read_meeting(ctx, numbers=True)
    is_replacing = ctx.form.value("do") == "replace"
    field = "misdirected" if is_replacing else "member"

    def replace(client: Client, letters: CodeList) -> NewCode:
        email = "" if is_guest(member) else ctx.form.text("email")
        directory = Directory(client, letters)
        return steps.replace_code(directory, meeting, member, email=email, everywhere=True)

    try:
        member = await ctx.desk.members(lambda it: _find(ctx, it, meeting, field))
        await ctx.desk.members(lambda it: steps.require_entry(it, meeting, member))
        done = await once(ctx, replace) if is_replacing else None
    except FormError as invalid:
        return _show(ctx, meeting, invalid.errors)
    except LocalError as error:
        at = "email" if isinstance(error, MemberError) else field
        return _show(ctx, meeting, [FieldError(at, describe_error(error))])
    name = member.display_name
    texts = list[Text]()
    warnings = list[Text]()
    if done:
        texts = await _send_others(ctx, done)
        warnings = [*unreplaced_texts(done.others), *used_texts(done.others)]
        if not done.here.outcome:
            problems = describe_error(done.failure), *texts, *warnings
            return _show(ctx, meeting, [FieldError(field, each) for each in problems])
        texts[:0] = [
            lazy("%(name)s has a new code", name=name),
            lazy("The old code no longer works."),
        ]
    if is_guest(member):
        texts.append(lazy("A guest gets no invitation. They get their code at the door."))
        return with_notice(ctx, PATH, Notice("good" if is_replacing else "warn", texts))
    if is_replacing:
        is_sent = await send_new_code(ctx, meeting.name, member.login_id)
    else:
        sender = sender_of(ctx.desk)
        is_sent = await asyncio.to_thread(sender.invite, meeting.name, [member.login_id])
    if is_sent:
        texts.append(lazy("The invitation is on its way to %(name)s.", name=name))
    else:
        texts.append(lazy("No e-mail was sent. Print a letter for %(name)s.", name=name))
    if is_replacing and member.number in meeting.present and meeting.state == MeetingState.OPEN:
        texts.append(lazy("They are checked in. If that was somebody else, check them out."))
    tone = "good" if (is_sent or is_replacing) and not warnings else "warn"
    return with_notice(ctx, PATH, Notice(tone, [*texts, *warnings], letter_for=member.login_id))


@desk_page
async def dispute(ctx: DeskContext) -> Response:
    """Record that a member did not cast the ballots of their code in a vote."""
    meeting = await read_meeting(ctx)

    def record(directory: Directory) -> Member:
        member = _find(ctx, directory, meeting, "disputant")
        vote = opened_vote(meeting, ctx.form.value("vote"))
        steps.dispute(directory.client, meeting, vote, member)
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
