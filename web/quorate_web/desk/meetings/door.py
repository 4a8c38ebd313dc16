"""The desk's page for a meeting's door: finding people, checking them in, showing their codes.

A scanned link holds a member's code. So the door's search is posted, and never shows such a text.
The door role reaches these views, so they read members through `DeskContext.members`.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial

from starlette.responses import Response
from starlette.routing import Route

from quorate_client import Meeting, MeetingSummary
from quorate_counting.definition import ELECTION_CODES
from quorate_office.letters.enclosures import Enclosure, enclosures_for
from quorate_office.letters.wording import Wording
from quorate_office.meetings import door as office_door
from quorate_office.meetings.advance_codes import notice_for
from quorate_office.meetings.door_lists import PeopleDetails, read_people_details
from quorate_office.meetings.members import MeetingMembers, is_guest, is_scanned
from quorate_office.printing.qr_code import qr_svg
from quorate_office.roll.cards import unended_meetings
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.shares.reading import Scale
from quorate_office.roll.voter_counts import list_scale
from quorate_proto.signing.codes import format_code
from quorate_web.desk.fields import FormError, read_number
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.meetings import scanner, walk_ins
from quorate_web.desk.meetings.meeting_request import (
    MeetingPage,
    back_to,
    meeting_action,
    meeting_name,
    read_meeting,
    show,
)
from quorate_web.desk.paging import TablePage, fetch_page
from quorate_web.desk.refusals import DeskError
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.form import Form
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

DOOR = "/meeting/door"
MAX_SEARCH_CHARS = 1000
_NUMBER = re.compile("[0-9]{1,18}")
_UNKNOWN = lazy("This person is not on the member list.")


@dataclass(frozen=True, kw_only=True)
class DoorsPage(Page):
    """The meetings whose door an officer can staff."""

    template = "desk/meetings/doors.html"

    meetings: Sequence[MeetingSummary]


@dataclass(frozen=True, kw_only=True)
class DoorPage(MeetingPage):
    """The search, and one page of the members and guests who match it."""

    template = "desk/meetings/door.html"

    page: TablePage[Member]
    details: PeopleDetails
    added: bool
    """Whether the page shows only a member who was just added."""
    scale: Scale | None
    """With `added`, for stating the new member's part of all weights."""
    waiting_requests: int


@dataclass(frozen=True, kw_only=True)
class AttendancePage(Page):
    """The attendance and the quorum, without a layout."""

    template = "desk/meetings/attendance.html"

    meeting: Meeting


@dataclass(frozen=True, kw_only=True)
class ShownCodePage(Page):
    """One person's voting code, as text and as a QR code."""

    template = "desk/meetings/shown_code.html"

    meeting: Meeting
    member: Member
    code: str = field(repr=False)
    link: str = field(repr=False)
    picture: str = field(repr=False)
    enclosures: Sequence[Enclosure]
    """The codes for the elections that have opened with the notice."""
    is_lasting: bool
    """Whether the code also works outside this meeting."""
    proxies: Text | None
    """Whom the code also votes for."""
    is_secret: bool = True


@desk_page
async def choose_meeting(ctx: DeskContext) -> Response:
    """List the meetings that are not over. This is the door role's first page."""
    return ctx.render_page(DoorsPage(meetings=await ctx.desk.run(unended_meetings)))


@desk_page
async def door(ctx: DeskContext) -> Response:
    """List the members and guests who match the search, each with a button to check in or out."""
    meeting = await read_meeting(ctx, numbers=True)
    among = meeting.present if ctx.query("only") == "present" else None
    without = meeting.present if ctx.query("only") == "absent" else ()
    added = _NUMBER.fullmatch(ctx.query("added"))
    if added:
        among = frozenset({int(added[0])})

    def read(directory: Directory) -> DoorPage:
        members = MeetingMembers(directory, meeting.terms, guests=True)
        search = partial(members.search, ctx.query("q"), among=among, without=without)
        people = fetch_page(ctx, lambda offset, limit: search(offset=offset, limit=limit))
        details = read_people_details(directory, meeting, members, people.rows)
        return DoorPage(
            meeting=meeting,
            page=people,
            details=details,
            added=bool(added),
            scale=list_scale(directory) if added else None,
            waiting_requests=details.waiting_requests,
        )

    page = await ctx.members(read)
    return scanner.allow_camera(show(ctx, page))


@desk_page
async def quorum(ctx: DeskContext) -> Response:
    """Show the attendance alone. Pages with long lists poll this instead of themselves."""
    return ctx.render_page(AttendancePage(meeting=await read_meeting(ctx)))


@meeting_action(DOOR)
async def find(ctx: DeskContext) -> Response:
    """Check in the member whose code was scanned. Any other text is searched for."""
    name = meeting_name(ctx)
    text = ctx.form.text("q")[:MAX_SEARCH_CHARS]
    if not is_scanned(text):
        return redirect(DOOR, name=name, q=text)
    check_in = partial(office_door.check_in_scanned, meeting=name, text=text)
    return _report(ctx, await ctx.members(check_in), present=True)


@meeting_action(DOOR)
async def check(ctx: DeskContext) -> Response:
    """Check a member in or out."""
    present = "arrives" in ctx.form
    number = read_member_number(ctx.form, "arrives" if present else "leaves")
    set_attendance = partial(
        office_door.set_attendance, meeting=meeting_name(ctx), number=number, present=present
    )
    return _report(ctx, await ctx.members(set_attendance), present=present)


def _report(ctx: DeskContext, movement: office_door.Movement, *, present: bool) -> Response:
    if not present:
        tone = "info"
        title = lazy("%(name)s is checked out", name=movement.name)
    elif movement.is_new:
        tone = "good"
        title = lazy("%(name)s is checked in", name=movement.name)
    else:
        tone = "warn"
        title = lazy("%(name)s is checked in already", name=movement.name)
    return back_to(ctx, DOOR, tone, [title, *map(error_text, movement.notes)])


@meeting_action(DOOR)
async def show_code(ctx: DeskContext) -> Response:
    """Show one person's code. No copy of the page is kept, so the audit log has each showing."""
    meeting = await read_meeting(ctx)
    number = read_member_number(ctx.form, "member")

    def read(directory: Directory) -> ShownCodePage:
        member = MeetingMembers(directory, meeting.terms, guests=True).get(number)
        if member is None:
            raise DeskError(_UNKNOWN)
        organisation = mailer_for(ctx.desk, meeting.terms.groups).organisation
        letter = office_door.show_code(directory, meeting, member)
        mailing = organisation.mailing(notice_for(directory, meeting, member, letter.name))
        link = mailing.link(letter)
        enclosures = enclosures_for(mailing, Wording(organisation.language), letter)
        proxies = office_door.describe_proxies(directory, meeting.name, member.number)
        return ShownCodePage(
            meeting=meeting,
            member=member,
            code=format_code(letter.code),
            link=link,
            picture=qr_svg(link),
            enclosures=enclosures,
            is_lasting=meeting.terms.codes != ELECTION_CODES and not is_guest(member),
            proxies=error_text(proxies) if proxies else None,
        )

    return ctx.render_page(await ctx.members(read))


def read_member_number(form: Form, name: str) -> int:
    """Return the roll number that a button has sent. Raises DeskError."""
    try:
        return read_number(name, form.value(name))
    except FormError:
        raise DeskError(_UNKNOWN) from None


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
]
