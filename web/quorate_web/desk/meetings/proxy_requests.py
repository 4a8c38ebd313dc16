"""Desk views of absent members' requests: their list, a paper form, and the pages to print."""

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
    read_overview,
)
from quorate_office.roll.directory import Directory
from quorate_office.votes.lookup import look_up
from quorate_web.desk.documents import document_response
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.mail.portal_state import portal_for
from quorate_web.desk.meetings.meeting_request import (
    MeetingFormPage,
    MeetingPage,
    back_to,
    meeting_action,
    meeting_name,
    read_names,
    refusal_text,
    show,
    show_form,
)
from quorate_web.desk.portal.proxy_form import FormItem, filled_from, form_items, parse_request
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.form import Form
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text

LIST = "/meeting/requests"
FORM = "/meeting/request"
_EXISTS = lazy(
    "Not saved: this member has a request already, shown here. Save again to replace it."
)


@dataclass(frozen=True, kw_only=True)
class RequestsPage(MeetingFormPage):
    """The requests, with the form for accepting them, and the attendance to expect."""

    template = "desk/meetings/requests.html"

    overview: RequestOverview
    items_of: Callable[[Request], Sequence[FormItem]]
    can_mail: bool
    has_portal: bool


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
    """The officer's decision on one ticked request."""

    member: int
    row: str
    """The name of its row in the form: the member's number, a hyphen, and `seen`."""
    seen: str
    holder: str
    is_guest: bool


async def _settle(ctx: DeskContext) -> tuple[Meeting, dict[int, Request]]:
    return await ctx.desk.run(lambda client: settle(client, ctx.desk.folder, meeting_name(ctx)))


async def _read_overview(ctx: DeskContext) -> RequestOverview:
    return await ctx.members(lambda directory: read_overview(directory, meeting_name(ctx)))


@desk_page
async def listing(ctx: DeskContext) -> Response:
    """List the requests, with the quorum to expect."""
    return await _show_list(ctx)


async def _show_list(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    overview = await _read_overview(ctx)
    meeting = overview.meeting
    page = RequestsPage(
        meeting=meeting,
        filled=ctx.filled,
        errors=errors,
        overview=overview,
        items_of=lambda request: form_items(meeting, request, ctx.gettext),
        can_mail=ctx.desk.organisation.mail.is_set_up,
        has_portal=bool(await asyncio.to_thread(portal_for, ctx.desk)),
    )
    return show_form(ctx, page)


@desk_page
async def sheets(ctx: DeskContext) -> Response:
    """Show each holder's instructions, for printing."""
    overview = await _read_overview(ctx)
    meeting = overview.meeting
    page = InstructionsPage(
        meeting=meeting,
        overview=overview,
        items_of=lambda request: form_items(meeting, request, ctx.gettext),
    )
    return show(ctx, page)


@meeting_action(LIST)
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
    """Return the decisions on the ticked requests, oldest first."""
    rows = _ticked_rows(form)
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


def _ticked_rows(form: Form) -> dict[str, str]:
    """Return the names of the ticked rows, by the member's number."""
    rows = form.values("accept")[:MAX_DECIDED_AT_ONCE]
    return {row.partition("-")[0]: row for row in rows}


@desk_page
async def accept(ctx: DeskContext) -> Response:
    """Accept the ticked requests, oldest first. One that fails does not hold up the others."""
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
        return await _show_list(ctx, errors)
    count = len(_ticked_rows(ctx.form))
    title = lazy("Requests accepted: %(count)s", count=count)
    return back_to(ctx, LIST, "warn" if warnings or not count else "good", [title, *warnings])


@meeting_action(LIST)
async def refuse(ctx: DeskContext) -> Response:
    """Refuse a request, with the reason that the member reads."""
    meeting, requests = await _settle(ctx)
    number = _request_of(requests, ctx.form.value("number")).member
    seen = ctx.form.value("seen")
    reason = ctx.form.value("reason")
    await ctx.members(lambda directory: absence.refuse(directory, meeting, number, seen, reason))
    return back_to(ctx, LIST, "info", [lazy("The request is refused")])


def _request_of(requests: Mapping[int, Request], number: str) -> Request:
    """Return the request of the member with this number, or an empty one."""
    for request in requests.values():
        if str(request.member) == number:
            return request
    return Request(member=0, login="")


@meeting_action(LIST)
async def paper_form(ctx: DeskContext) -> Response:
    """Show or save a form that the officer types in. It replaces no request that was not shown."""
    meeting, requests = await _settle(ctx)
    request = _request_of(requests, ctx.query("number"))
    form = ctx.form
    if not form.fields:
        return await _show_paper_form(ctx, meeting, request)

    def save(directory: Directory) -> None:
        nonlocal request
        member = MeetingMembers(directory, meeting.terms).find(form.value("member"))
        require_entry(directory, meeting, member)
        request = requests.get(member.number, request)  # an error page shows this member's
        submitted = parse_request(meeting, form)
        absence.submit(
            directory.client,
            ctx.desk.folder,
            meeting.name,
            absence.Sender(member.number, member.login_id),
            submitted.seen,
            submitted.holder,
            submitted.instructions,
            is_edit=form.value("edits") == str(member.number),
        )

    try:
        await ctx.members(save)
    except absence.StaleFormError:
        errors = [FieldError("member", _EXISTS)]
    except FormError as invalid:
        errors = list(invalid.errors)
    except LocalError as error:
        errors = [FieldError("member", refusal_text(error))]
    else:
        return back_to(ctx, LIST, "good", [lazy("The form is saved")])
    return await _show_paper_form(ctx, meeting, request, errors)


async def _show_paper_form(
    ctx: DeskContext, meeting: Meeting, request: Request, errors: Sequence[FieldError] = ()
) -> Response:
    names = await read_names(ctx, meeting, [request.member])
    name = names.get(request.member, "")
    wordings = await asyncio.to_thread(read_former_wordings, ctx.desk.folder, meeting)
    page = PaperFormPage(
        meeting=meeting,
        filled=ctx.filled or {**filled_from(meeting, request), "member": [name]},
        errors=errors,
        request=request,
        member=name,
        items=form_items(meeting, request, ctx.gettext, wordings),
    )
    return show_form(ctx, page)


ROUTES = [
    Route(LIST, listing),
    Route(LIST, accept, methods=["POST"]),
    Route(FORM, paper_form, methods=["GET", "POST"]),
    Route(f"{FORM}/refuse", refuse, methods=["POST"]),
    Route("/meeting/proxy-form", blank_form),
    Route("/meeting/instructions", sheets),
]
