"""Desk views of absent members' requests: deciding, a paper form, and the pages to print."""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from zoneinfo import ZoneInfo

from starlette.responses import Response
from starlette.routing import Route

from quorate_client import LocalError, Meeting
from quorate_office.instructions.former_wordings import read_former_wordings
from quorate_office.letters.describing import election_from_cluster
from quorate_office.letters.mailing import Mailing
from quorate_office.letters.render import blank_proxy_form
from quorate_office.meetings import absence
from quorate_office.meetings.codes import require_entry
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.proxy_requests import Request, settle
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.meetings.request_overview import (
    MAX_DECIDED_AT_ONCE,
    RequestOverview,
    known_chair,
    read_overview,
)
from quorate_office.roll.directory import Directory, Member
from quorate_office.votes.lookup import look_up
from quorate_web.desk.documents import document_response
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.mail.portal_state import portal_for
from quorate_web.desk.meetings.meeting_request import (
    MeetingFormPage,
    MeetingPage,
    Notice,
    back_to,
    meeting_action,
    meeting_name,
    read_names,
    refusal_text,
    show,
    show_form,
    with_notice,
)
from quorate_web.desk.meetings.proxies import PATH, REQUESTS_PATH, show_proxies
from quorate_web.desk.portal.proxy_form import FormItem, filled_from, form_items, parse_request
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.form import Form
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text

FORM = "/meeting/request"
_SAVED = lazy("The form is saved")
_EXISTS = lazy(
    "Not saved: this member has a request already, shown here. Save again to replace it."
)


@dataclass(frozen=True, kw_only=True)
class InstructionsPage(MeetingPage):
    """One sheet for each holder, with the instructions of the members whom they represent."""

    template = "desk/meetings/instructions.html"

    overview: RequestOverview
    items_of: Callable[[Request], Sequence[FormItem]]


@dataclass(frozen=True, kw_only=True)
class PaperFormPage(MeetingFormPage):
    """The form in which an officer types in, changes or refuses one request."""

    template = "desk/meetings/request.html"

    request: Request
    member: str
    """The name of the request's member, or "" for a new request."""
    items: Sequence[FormItem]


@dataclass(frozen=True)
class Acceptance:
    """The officer's decision on one request."""

    member: int
    row: str
    """The name of its row in the form: the member's number, a hyphen, and `seen`."""
    seen: str
    holder: str
    is_guest: bool


async def _settle(ctx: DeskContext) -> tuple[Meeting, dict[int, Request]]:
    return await ctx.desk.run(lambda client: settle(client, ctx.desk.folder, meeting_name(ctx)))


@desk_page
async def sheets(ctx: DeskContext) -> Response:
    """Show each holder's instructions, for printing."""
    overview = await ctx.members(lambda directory: read_overview(directory, meeting_name(ctx)))
    meeting = overview.meeting
    page = InstructionsPage(
        meeting=meeting,
        overview=overview,
        items_of=lambda request: form_items(meeting, request, ctx.gettext),
    )
    return show(ctx, page)


@meeting_action(PATH)
async def blank_form(ctx: DeskContext) -> Response:
    """Show the form without a name, for printing."""
    about, _ = await ctx.desk.run(
        lambda client: election_from_cluster(
            client, look_up(client, meeting_name(ctx), meetings=True)
        )
    )
    sender = ctx.desk.organisation
    portal = await asyncio.to_thread(portal_for, ctx.desk)
    zone = ZoneInfo(ctx.zone)
    mailing = Mailing(
        sender.name,
        sender.contact,
        (),
        zone,
        ballot=about,
        portal=portal,
        conventions=sender.conventions,
    )
    return document_response(blank_proxy_form(mailing, sender.language).encode())


def parse_acceptances(form: Form, requests: Mapping[int, Request]) -> list[Acceptance]:
    """Return the decisions on the chosen requests, oldest first."""
    rows = _chosen_rows(form)
    acceptances = list[Acceptance]()
    for number, request in requests.items():
        row = rows.get(str(number))
        if row is None:
            continue
        # A request for "the chair" takes its holder from one shared field, unless its row has one.
        field = row if form.text(row) or request.holder else "chair"
        _, _, seen = row.partition("-")
        is_guest = form.is_set(f"guest-{field}")
        acceptances.append(Acceptance(number, row, seen, form.value(field), is_guest))
    return acceptances


def _chosen_rows(form: Form) -> dict[str, str]:
    """Return the names of the rows that the pressed button accepts, by the member's number."""
    rows = form.values("accept") or form.values("clear")  # "Accept all" names no row
    return {row.partition("-")[0]: row for row in rows[:MAX_DECIDED_AT_ONCE]}


@desk_page
async def accept(ctx: DeskContext) -> Response:
    """Accept the chosen requests, oldest first. One that fails does not hold up the others."""
    meeting, requests = await _settle(ctx)
    acceptances = parse_acceptances(ctx.form, requests)
    errors = list[FieldError]()
    warnings = list[Text]()

    def accept_all(directory: Directory) -> None:
        for decision in acceptances:
            try:
                given = absence.accept(
                    directory,
                    meeting,
                    decision.member,
                    decision.seen,
                    decision.holder,
                    is_guest=decision.is_guest,
                )
            except (LocalError, MeetingRefused) as error:
                errors.append(FieldError(decision.row, refusal_text(error)))
                continue
            if given.warning:
                warnings.append(error_text(given.warning))

    await ctx.members(accept_all)
    if errors:
        return await show_proxies(ctx, errors)
    count = len(_chosen_rows(ctx.form))
    title = lazy("Requests accepted: %(count)s", count=count)
    return back_to(ctx, PATH, "warn" if warnings or not count else "good", [title, *warnings])


@meeting_action(PATH)
async def refuse(ctx: DeskContext) -> Response:
    """Refuse a request, with the reason that the member reads."""
    meeting, requests = await _settle(ctx)
    number = _request_of(requests, ctx.form.value("number")).member
    seen = ctx.form.value("seen")
    reason = ctx.form.value("reason")
    await ctx.members(lambda directory: absence.refuse(directory, meeting, number, seen, reason))
    return back_to(ctx, PATH, "info", [lazy("The request is refused")])


def _request_of(requests: Mapping[int, Request], number: str) -> Request:
    """Return the request of the member with this number, or an empty one."""
    for request in requests.values():
        if str(request.member) == number:
            return request
    return Request(member=0, login="")


@meeting_action(PATH)
async def paper_form(ctx: DeskContext) -> Response:
    """Show a form, or accept it as the officer has typed it. It replaces no unseen request."""
    meeting, requests = await _settle(ctx)
    request = _request_of(requests, ctx.query("number"))
    form = ctx.form
    chair = known_chair(meeting, requests)
    if not form.fields:
        return await _show_paper_form(ctx, meeting, request, chair)

    def save(directory: Directory) -> Notice:
        nonlocal request
        member = MeetingMembers(directory, meeting.terms).find(form.value("member"))
        require_entry(directory, meeting, member)
        request = requests.get(member.number, request)  # an error page shows this member's
        return _save_form(directory, meeting, member, form)

    try:
        return with_notice(ctx, PATH, await ctx.members(save))
    except absence.StaleFormError:
        errors = [FieldError("member", _EXISTS)]
    except FormError as invalid:
        errors = list(invalid.errors)
    except LocalError as error:
        errors = [FieldError("member", refusal_text(error))]
    return await _show_paper_form(ctx, meeting, request, chair, errors)


def _save_form(directory: Directory, meeting: Meeting, member: Member, form: Form) -> Notice:
    """Withdraw or accept a member's form. Raises FormError and StaleFormError."""
    client = directory.client
    submitted = parse_request(meeting, form)
    if submitted.holder is None:
        sender = absence.Sender(member.number, member.login_id)
        folder = directory.store.folder
        absence.submit(client, folder, meeting.name, sender, submitted.seen, None, {})
        return Notice("info", [lazy("Request withdrawn")])

    typed = absence.TypedForm(
        seen=submitted.seen,
        holder=submitted.holder,
        instructions=submitted.instructions,
        chair=form.text("chair_name"),
        is_guest=form.is_set("guest"),
        despite_look_alikes=form.is_set("unlike"),
        is_edit=form.value("edits") == str(member.number),
    )
    try:
        given = absence.type_in(directory, meeting.name, member, typed)
    except (LocalError, MeetingRefused) as error:
        field = "holder" if typed.holder else "chair_name"
        raise FormError(FieldError(field, refusal_text(error))) from None

    proxies = client.get_meeting(meeting.name, numbers=True).proxies
    holders = [proxy.holder for proxy in proxies if proxy.member == member.number]
    if not holders or not (typed.holder or typed.chair):
        return Notice("warn", [_SAVED, lazy("It counts once you have entered who the chair is.")])
    names = MeetingMembers(directory, meeting.terms).names([member.number, *holders])
    holds = lazy(
        "%(holder)s holds the proxy of %(member)s",
        holder=names[holders[0]],
        member=names[member.number],
    )
    if given and given.warning:
        return Notice("warn", [_SAVED, holds, error_text(given.warning)])
    return Notice("good", [_SAVED, holds])


async def _show_paper_form(
    ctx: DeskContext,
    meeting: Meeting,
    request: Request,
    chair: int,
    errors: Sequence[FieldError] = (),
) -> Response:
    """Show the form. `chair` is the number of the chair, or 0."""
    for proxy in meeting.proxies:
        if proxy.member == request.member and request.state == "accepted" and not request.holder:
            chair = proxy.holder
    names = await read_names(ctx, meeting, [request.member, chair])
    name = names.get(request.member, "")
    stored = filled_from(meeting, request) | {
        "member": [name],
        "chair_name": [names.get(chair, "")],
    }
    wordings = await asyncio.to_thread(read_former_wordings, ctx.desk.folder, meeting)
    page = PaperFormPage(
        meeting=meeting,
        filled=ctx.filled or stored,
        errors=errors,
        request=request,
        member=name,
        items=form_items(meeting, request, ctx.gettext, wordings),
    )
    return show_form(ctx, page)


ROUTES = [
    Route(REQUESTS_PATH, accept, methods=["POST"]),
    Route(FORM, paper_form, methods=["GET", "POST"]),
    Route(f"{FORM}/refuse", refuse, methods=["POST"]),
    Route("/meeting/proxy-form", blank_form),
    Route("/meeting/instructions", sheets),
]
