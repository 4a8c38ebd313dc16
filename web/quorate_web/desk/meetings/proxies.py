"""The desk's page of a meeting's proxies: listing, recording and revoking them.

The door role reaches these views, so they read members through `DeskContext.members`. The page also
has the absent members' requests, which that role does not see. `proxy_requests` decides on them.
"""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial

from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from quorate_client import LocalError, Meeting, MeetingState, NotDone, Unknown
from quorate_counting.publishing.sentences import Translate
from quorate_office.meetings import absence, door
from quorate_office.meetings.door_lists import ProxyList, read_proxy_list
from quorate_office.meetings.members import MeetingMembers, is_guest
from quorate_office.meetings.proxy_requests import Request
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.meetings.request_overview import RequestOverview, read_overview
from quorate_office.meetings.subjects import subject_of
from quorate_office.roll.directory import Directory, Member
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.mail.portal_state import portal_for
from quorate_web.desk.meetings.door import MAX_SEARCH_CHARS, read_member_number
from quorate_web.desk.meetings.meeting_request import (
    MeetingFormPage,
    Notice,
    back_to,
    meeting_action,
    meeting_name,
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

PATH = "/meeting/proxies"
REQUESTS_PATH = "/meeting/requests"


@dataclass(frozen=True, kw_only=True)
class ProxiesPage(MeetingFormPage):
    """The requests to decide, the proxies, and the form for another."""

    template = "desk/meetings/proxies.html"

    listing: ProxyList
    overview: RequestOverview | None
    """None for the door role, after the meeting, and if the requests cannot be read."""
    unreadable: Text | None
    """Why they cannot be read."""
    instructions_of: Callable[[Request], Sequence[tuple[str, str, bool]]]
    can_mail: bool
    has_portal: bool


@desk_page
async def proxies(ctx: DeskContext) -> Response:
    """List the requests and the proxies, with the form for another."""
    return await show_proxies(ctx)


async def show_proxies(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    """Show the page, with the errors of one of its forms."""
    meeting = await read_meeting(ctx, numbers=True)
    overview = None
    unreadable = None
    takes_requests = meeting.terms.max_proxies and meeting.state != MeetingState.ENDED
    if takes_requests and ctx.may(REQUESTS_PATH):
        try:
            overview = await ctx.members(partial(read_overview, name=meeting.name))
            meeting = overview.meeting
        except LocalError as error:  # proxies must still be entered and revoked
            unreadable = describe_error(error)
    listing = await ctx.members(lambda directory: read_proxy_list(directory, meeting))
    page = ProxiesPage(
        meeting=listing.meeting,
        errors=errors,
        filled=ctx.filled,
        listing=listing,
        overview=overview,
        unreadable=unreadable,
        instructions_of=partial(_instructions_in_words, meeting, ctx.gettext),
        can_mail=ctx.desk.organisation.mail.is_set_up,
        has_portal=bool(overview and await asyncio.to_thread(portal_for, ctx.desk)),
    )
    return show_form(ctx, page)


def _instructions_in_words(
    meeting: Meeting, gettext: Translate, request: Request
) -> list[tuple[str, str, bool]]:
    """Return each instruction's vote, its answer, and whether it is for an earlier wording."""
    described = list[tuple[str, str, bool]]()
    for vote in meeting.votes:
        if instruction := request.instructions.get(vote.name):
            answer = absence.describe(instruction, vote, gettext)
            title = subject_of(vote.draft) or vote.draft.title
            described.append((title, answer, not instruction.fits(vote)))
    return described


@desk_page
async def suggest(ctx: DeskContext) -> Response:
    """Return the names of a few members who match what has been typed."""
    meeting = await read_meeting(ctx)
    text = ctx.query("q")[:MAX_SEARCH_CHARS]

    def read(directory: Directory) -> list[str]:
        return MeetingMembers(directory, meeting.terms, guests=True).suggest(text)

    return JSONResponse({"names": await ctx.members(read)})


@desk_page
async def give_proxy(ctx: DeskContext) -> Response:
    """Record a proxy. Its holder becomes a guest only if the box says so."""
    meeting = await read_meeting(ctx)
    try:
        notice = await ctx.members(lambda directory: _record_proxy(directory, meeting, ctx.form))
    except FormError as invalid:
        return await show_proxies(ctx, invalid.errors)
    except MeetingRefused as refusal:
        return await show_proxies(
            ctx, [FieldError(_field_at_fault(refusal), refusal_text(refusal))]
        )
    return with_notice(ctx, PATH, notice)


def _field_at_fault(refusal: MeetingRefused) -> str:
    is_from_guest = getattr(refusal.because, "code", "") == "guest-gives"
    return "member" if is_from_guest or refusal.outcome.name == "PROXY_EXISTS" else "holder"


def _record_proxy(directory: Directory, meeting: Meeting, form: Form) -> Notice:
    """Give the form's proxy, and return the confirmation. Raises FormError and MeetingRefused."""
    members = MeetingMembers(directory, meeting.terms, guests=True)
    warnings = list[Text]()
    if form.is_set("guest"):
        [member] = _find_people(form, members, "member")
        name = form.value("holder")
        try:
            holder, given = door.give_proxy_to_guest(
                directory, meeting.name, member, name, despite_look_alikes=form.is_set("unlike")
            )
        except (NotDone, Unknown):  # no fault of the name
            raise
        except LocalError as error:
            raise FormError(FieldError("holder", describe_error(error))) from None
    else:
        member, holder = _find_people(form, members, "member", "holder")
        given = door.give_proxy(directory, meeting.name, member, holder)
    if given.warning:
        warnings.append(error_text(given.warning))

    # `members` has cached the guests from before this one was added.
    names = MeetingMembers(directory, meeting.terms).names([member.number, holder.number])
    title = lazy(
        "%(holder)s holds the proxy of %(member)s",
        holder=names[holder.number],
        member=names[member.number],
    )
    texts = [title, *warnings]
    if is_guest(holder):
        texts.append(lazy("A guest gets no invitation. They get their code at the door."))
    return Notice("warn" if warnings else "good", texts)


def _find_people(form: Form, members: MeetingMembers, *fields: str) -> list[Member]:
    """Return the person whom each field names. Raises FormError with the errors of all fields."""
    people = list[Member]()
    errors = list[FieldError]()
    for field in fields:
        try:
            people.append(members.find(form.text(field)))
        except LocalError as error:
            errors.append(FieldError(field, describe_error(error)))
    if errors:
        raise FormError(*errors)
    return people


@meeting_action(PATH)
async def revoke_proxy(ctx: DeskContext) -> Response:
    """End a proxy."""
    member = read_member_number(ctx.form, "member")
    await ctx.desk.run(lambda client: door.revoke_proxy(client, meeting_name(ctx), member))
    return back_to(ctx, PATH, "info", [lazy("The proxy is revoked")])


ROUTES = [
    Route(PATH, proxies),
    Route(REQUESTS_PATH, proxies),  # where a refused decision shows the page
    Route("/meeting/members", suggest),
    Route("/meeting/proxy", give_proxy, methods=["POST"]),
    Route("/meeting/proxy/revoke", revoke_proxy, methods=["POST"]),
]
