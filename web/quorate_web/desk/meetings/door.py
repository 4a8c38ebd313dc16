"""Desk views of who takes part in a meeting: the door, and the proxies.

A scanned link holds a member's code. So the door's search is posted, and never shows such a text.
The door role reaches these views, so they read members through `DeskContext.members`.
"""

import asyncio
import re
from collections.abc import Callable, Sequence
from functools import partial
from typing import TypeVar

from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from quorate_client import LocalError, Meeting, MeetingState, NotDone, Unknown
from quorate_counting.definition import ELECTION_CODES
from quorate_office.letters.mailing import LetterElection
from quorate_office.meetings import door as steps
from quorate_office.meetings.codes import who_has_voted
from quorate_office.meetings.members import MeetingMembers, is_guest, is_scanned
from quorate_office.meetings.proxy_requests import count_waiting, standing_requests
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.meetings.walk_ins import look_alikes
from quorate_office.qr_code import qr_svg
from quorate_office.roll.cards import unended_meetings
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.shares.units import weight_unit
from quorate_office.roll.voter_counts import list_scale
from quorate_proto.signing.codes import format_code
from quorate_web.desk.fields import FieldError, FormError, read_number
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.meetings import scanner, walk_ins
from quorate_web.desk.meetings.meeting_request import (
    back_to,
    meeting_action,
    meeting_name,
    read_meeting,
    refusal_text,
    show,
)
from quorate_web.desk.paging import fetch_page
from quorate_web.desk.refusals import DeskError, describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

T = TypeVar("T")
DOOR = "/meeting/door"
PROXIES = "/meeting/proxies"
MAX_SEARCH_CHARS = 1000
_NUMBER = re.compile("[0-9]{1,18}")
_UNKNOWN = lazy("This person is not on the member list.")


async def _with_people(
    ctx: DeskContext, meeting: Meeting, work: Callable[[MeetingMembers], T]
) -> T:
    return await ctx.members(lambda it: work(MeetingMembers(it, meeting.terms, guests=True)))


@desk_page
async def choose_meeting(ctx: DeskContext) -> Response:
    """List the meetings that are not over. This is the door role's first page."""
    return ctx.render_desk("meetings/doors.html", meetings=await ctx.desk.run(unended_meetings))


@desk_page
async def door(ctx: DeskContext) -> Response:
    """List the members and guests who match the search, each with a button to check in or out."""
    meeting = await read_meeting(ctx, numbers=True)
    among = meeting.present if ctx.query("only") == "present" else None
    without = meeting.present if ctx.query("only") == "absent" else ()
    if added := _NUMBER.fullmatch(ctx.query("added")):
        among = frozenset({int(added[0])})

    def read(directory: Directory) -> dict[str, object]:
        members = MeetingMembers(directory, meeting.terms, guests=True)
        search = partial(members.search, ctx.query("q"), among=among, without=without)
        page = fetch_page(ctx, lambda offset, limit: search(offset=offset, limit=limit))
        shown = {each.number for each in page.rows}
        pairs = ((each.member, each.holder) for each in meeting.proxies)
        return {
            "guests": members.guests,
            "is_weighted": directory.counts(meeting.terms.groups).is_weighted,
            "names": members.names({n for pair in pairs if shown.intersection(pair) for n in pair}),
            "page": page,
            "scale": list_scale(directory) if added else None,
            "unit": weight_unit(directory.codes).text,
            "voted": who_has_voted(directory.client, meeting, page.rows),
        }

    standing = await asyncio.to_thread(standing_requests, ctx.desk.folder, meeting)
    found = await ctx.members(read) | {"waiting_requests": count_waiting(meeting, standing)}
    return scanner.allow_camera(show(ctx, "door.html", meeting, 200, added=bool(added), **found))


@desk_page
async def quorum(ctx: DeskContext) -> Response:
    """Show the attendance alone. Pages with long lists poll this instead of themselves."""
    return show(ctx, "attendance.html", await read_meeting(ctx))


@meeting_action(DOOR)
async def find(ctx: DeskContext) -> Response:
    """Check in the member whose code was scanned. Any other text is searched for."""
    text = ctx.form.text("q")[:MAX_SEARCH_CHARS]
    if not is_scanned(text):
        return redirect(DOOR, name=meeting_name(ctx), q=text)
    moved = await ctx.members(lambda it: steps.check_in_scanned(it, meeting_name(ctx), text))
    return _report(ctx, moved, present=True)


@meeting_action(DOOR)
async def check(ctx: DeskContext) -> Response:
    """Check a member in or out."""
    name = meeting_name(ctx)
    present = "arrives" in ctx.filled
    number = _number(ctx, "arrives" if present else "leaves")
    moved = await ctx.members(lambda it: steps.set_attendance(it, name, number, present=present))
    return _report(ctx, moved, present=present)


@meeting_action(DOOR)
async def show_code(ctx: DeskContext) -> Response:
    """Show one person's code. No copy of the page is kept, so the audit log has each showing."""
    meeting = await read_meeting(ctx)
    number = _number(ctx, "member")

    def read(directory: Directory) -> tuple[Member, str, str]:
        member = MeetingMembers(directory, meeting.terms, guests=True).get(number)
        if member is None:
            raise DeskError(_UNKNOWN)
        organisation = mailer_for(ctx.desk, meeting.terms.groups).organisation
        mailing = organisation.mailing(LetterElection.of_meeting(meeting.name, meeting.terms))
        letter = steps.show_code(directory, meeting, member)
        return member, letter.code, mailing.link(letter)

    member, code, link = await ctx.members(read)
    return ctx.render_desk(
        "meetings/shown_code.html",
        code=format_code(code),
        is_lasting=meeting.terms.codes != ELECTION_CODES and not is_guest(member),
        is_secret=True,
        link=link,
        meeting=meeting,
        member=member,
        picture=qr_svg(link),
    )


def _number(ctx: DeskContext, field: str) -> int:
    try:
        return read_number(field, ctx.form.value(field))
    except FormError:
        raise DeskError(_UNKNOWN) from None


def _report(ctx: DeskContext, moved: steps.Movement, *, present: bool) -> Response:
    if not present:
        tone = "info"
        title = lazy("%(name)s is checked out", name=moved.name)
    elif moved.is_new:
        tone = "good"
        title = lazy("%(name)s is checked in", name=moved.name)
    else:
        tone = "warn"
        title = lazy("%(name)s is checked in already", name=moved.name)
    return back_to(ctx, DOOR, tone, [title, *map(error_text, moved.notes)])


@desk_page
async def proxies(ctx: DeskContext) -> Response:
    """List the proxies, with the form for another."""
    return await _show_proxies(ctx)


async def _show_proxies(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    meeting = await read_meeting(ctx, numbers=True)
    numbers = {number for each in meeting.proxies for number in (each.member, each.holder)}
    names, guests = await _with_people(ctx, meeting, lambda it: (it.names(numbers), it.guests))
    if numbers - names.keys() and meeting.state != MeetingState.ENDED:
        await ctx.desk.run(lambda client: steps.end_stale_proxies(client, meeting.name))
        meeting = await read_meeting(ctx, numbers=True)
    standing = await asyncio.to_thread(standing_requests, ctx.desk.folder, meeting)
    return show(
        ctx,
        "proxies.html",
        meeting,
        422 if errors else 200,
        errors=errors,
        filled=ctx.filled,
        guests=guests,
        names=names,
        waiting_requests=count_waiting(meeting, standing),
        proxies=sorted(meeting.proxies, key=lambda each: names.get(each.member, "").casefold()),
    )


@desk_page
async def suggest(ctx: DeskContext) -> Response:
    """Return the names of a few members who match what has been typed."""
    meeting = await read_meeting(ctx)
    text = ctx.query("q")[:MAX_SEARCH_CHARS]
    return JSONResponse({"names": await _with_people(ctx, meeting, lambda it: it.suggest(text))})


@desk_page
async def give_proxy(ctx: DeskContext) -> Response:
    """Record a proxy. Its holder becomes a guest only if the box says so."""
    meeting = await read_meeting(ctx)
    try:
        tone, texts = await ctx.members(partial(_give_proxy, ctx, meeting))
    except FormError as invalid:
        return await _show_proxies(ctx, invalid.errors)
    except MeetingRefused as error:
        is_of_member = error.outcome.name == "PROXY_EXISTS"
        is_of_member |= getattr(error.because, "code", "") == "guest-gives"
        field = "member" if is_of_member else "holder"
        return await _show_proxies(ctx, [FieldError(field, refusal_text(error))])
    return back_to(ctx, PROXIES, tone, texts)


def _give_proxy(ctx: DeskContext, meeting: Meeting, directory: Directory) -> tuple[str, list[Text]]:
    members = MeetingMembers(directory, meeting.terms, guests=True)
    warnings = list[Text]()
    if ctx.form.value("guest"):
        [member], name = _find_each(ctx, members, "member"), ctx.form.value("holder")
        try:
            holder, given = steps.give_proxy_to_guest(directory, meeting.name, member, name)
        except (NotDone, Unknown):
            raise
        except LocalError as error:
            raise FormError(FieldError("holder", describe_error(error))) from None
        warnings += [
            lazy(
                "%(name)s is on the member list. If you meant them, revoke this proxy and enter it "
                "again.",
                name=each.display_name,
            )
            for each in look_alikes(directory, holder.display_name)
        ]
    else:
        member, holder = _find_each(ctx, members, "member", "holder")
        given = steps.give_proxy(directory, meeting.name, member, holder)
    warnings += [error_text(given.warning)] if given.warning else []
    unique = MeetingMembers(directory, meeting.terms).names([member.number, holder.number])
    names = {"holder": unique[holder.number], "member": unique[member.number]}
    texts = [lazy("%(holder)s holds the proxy of %(member)s", **names), *warnings]
    if is_guest(holder):
        texts.append(lazy("A guest gets no invitation. They get their code at the door."))
    return "warn" if warnings else "good", texts


def _find_each(ctx: DeskContext, members: MeetingMembers, *fields: str) -> list[Member]:
    """Return the person whom each field names. Raises FormError."""
    found = list[Member]()
    errors = list[FieldError]()
    for field in fields:
        try:
            found.append(members.find(ctx.form.text(field)))
        except LocalError as error:
            errors.append(FieldError(field, describe_error(error)))
    if errors:
        raise FormError(*errors)
    return found


@meeting_action(PROXIES)
async def revoke_proxy(ctx: DeskContext) -> Response:
    """End a proxy."""
    member = _number(ctx, "member")
    await ctx.desk.run(lambda client: steps.revoke_proxy(client, meeting_name(ctx), member))
    return back_to(ctx, PROXIES, "info", [lazy("The proxy is revoked")])


_POST = ["POST"]
ROUTES = [
    Route("/door", choose_meeting),
    Route(DOOR, door),
    Route("/meeting/attendance", quorum),
    Route("/meeting/find", find, methods=_POST),
    Route("/meeting/frame", scanner.read_frame, methods=_POST),
    Route("/meeting/check", check, methods=_POST),
    Route("/meeting/code", show_code, methods=_POST),
    Route(walk_ins.PATH, walk_ins.form),
    Route(walk_ins.PATH, walk_ins.add, methods=_POST),
    Route(PROXIES, proxies),
    Route("/meeting/members", suggest),
    Route("/meeting/proxy", give_proxy, methods=_POST),
    Route("/meeting/proxy/revoke", revoke_proxy, methods=_POST),
]
