"""Desk views of absent members' requests: their list, a paper form, and the pages to print."""

from collections.abc import Mapping, Sequence
from functools import partial

from starlette.responses import Response
from starlette.routing import Route

from quorate_client import LocalError, Meeting
from quorate_office.letters.mailing import Mailing, election_from_cluster
from quorate_office.letters.render import blank_proxy_form
from quorate_office.meetings import absence
from quorate_office.meetings.codes import require_entry
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.proxy_requests import Request, settle
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.roll.directory import Directory
from quorate_web.desk.documents import document_response
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.meetings.meeting_request import (
    back_to,
    meeting_action,
    meeting_name,
    read_names,
    refusal_text,
    show,
)
from quorate_web.desk.portal.proxy_form import filled_from, form_items, read_request
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.form import form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text

LIST = "/meeting/requests"
FORM = "/meeting/request"
MAX_DECIDED_AT_ONCE = 200
_EXISTS = lazy(
    "Not saved: this member has a request already, shown here. Save again to replace it."
)


async def _settled(ctx: DeskContext) -> tuple[Meeting, dict[int, Request]]:
    return await ctx.desk.run(lambda client: settle(client, ctx.desk.folder, meeting_name(ctx)))


async def _show_list(
    ctx: DeskContext, template: str, errors: Sequence[FieldError] = ()
) -> Response:
    meeting, requests = await _settled(ctx)
    holders = {each.member: each.holder for each in meeting.proxies}
    standing = {n: it for n, it in requests.items() if it.stands}
    waiting = [n for n, it in standing.items() if it.state == "waiting"]
    revoked = [n for n, it in standing.items() if it.state == "accepted" and n not in holders]
    undecided = [*waiting, *(n for n in revoked if n not in meeting.present)][:MAX_DECIDED_AT_ONCE]
    chairs = {
        holders[n] for n in holders.keys() & standing.keys() - {*waiting} if not standing[n].holder
    }
    chair = chairs.pop() if len(chairs) == 1 else 0

    def read(directory: Directory) -> dict[str, object]:
        members = MeetingMembers(directory, meeting.terms, guests=True)
        suggest = partial(absence.suggest_holder, directory, members)
        suggested = {n: suggest(requests[n]) for n in undecided if requests[n].holder}
        wanted = {n: suggested.get(n) or requests[n].holder.casefold() or chair for n in waiting}
        return {
            "expected": [absence.expected(directory, meeting, it) for it in ({}, wanted)],
            "names": members.names({*requests, *holders, *holders.values(), *suggested.values()}),
            "people": directory.by_numbers(requests),
            "suggested": suggested,
        }

    return show(
        ctx,
        template,
        meeting,
        422 if errors else 200,
        can_mail=ctx.desk.organisation.mail.is_set_up,
        chair=chair,
        errors=errors,
        filled=ctx.filled,
        has_portal=bool(ctx.desk.portal_url),
        holders=holders,
        items_of=lambda request: [*form_items(meeting, request, ctx.gettext)],
        requests=requests,
        undecided=undecided,
        **await ctx.members(read),
    )


@desk_page
async def listing(ctx: DeskContext) -> Response:
    """List the requests, with the quorum to expect."""
    return await _show_list(ctx, "requests.html")


@desk_page
async def sheets(ctx: DeskContext) -> Response:
    """Show each holder's instructions, for printing."""
    return await _show_list(ctx, "instructions.html")


@meeting_action(LIST)
async def blank_form(ctx: DeskContext) -> Response:
    """Show the form without a name, for printing."""
    about, _ = await ctx.desk.run(lambda client: election_from_cluster(client, meeting_name(ctx)))
    sender = ctx.desk.organisation
    mailing = Mailing(sender.name, sender.contact, (), ballot=about, portal=ctx.desk.portal_url)
    return document_response(blank_proxy_form(mailing, sender.language).encode())


@desk_page
async def accept(ctx: DeskContext) -> Response:
    """Accept the ticked requests, oldest first. One that fails does not hold up the others."""
    (meeting, requests), value = await _settled(ctx), partial(form_value, ctx.filled)
    errors = list[FieldError]()
    warnings = list[Text]()
    ticked = {it.partition("-")[0]: it for it in ctx.filled.get("accept", ())[:MAX_DECIDED_AT_ONCE]}

    def work(directory: Directory) -> None:
        for number in (each for each in requests if str(each) in ticked):
            row = ticked[str(number)]
            field = row if value(row).strip() or requests[number].holder else "chair"
            seen = row.partition("-")[2]
            is_guest = bool(value(f"guest-{field}"))
            try:
                given = absence.accept(
                    directory, meeting, number, seen, value(field), is_guest=is_guest
                )
                warnings.extend([error_text(given.warning)] if given.warning else [])
            except (LocalError, MeetingRefused) as error:
                errors.append(FieldError(row, refusal_text(error)))

    await ctx.members(work)
    if errors:
        return await _show_list(ctx, "requests.html", errors)
    done = lazy("Requests accepted: %(count)s", count=len(ticked))
    return back_to(ctx, LIST, "warn" if warnings or not ticked else "good", [done, *warnings])


@meeting_action(LIST)
async def refuse(ctx: DeskContext) -> Response:
    """Refuse a request, with the reason that the member reads."""
    (meeting, requests), value = await _settled(ctx), partial(form_value, ctx.filled)
    number = _request_of(requests, value("number")).member
    seen = value("seen")
    await ctx.members(lambda it: absence.refuse(it, meeting, number, seen, value("reason")))
    return back_to(ctx, LIST, "info", [lazy("The request is refused")])


def _request_of(requests: Mapping[int, Request], number: str) -> Request:
    return next((it for it in requests.values() if str(it.member) == number), Request(0, ""))


@meeting_action(LIST)
async def paper_form(ctx: DeskContext) -> Response:
    """Show or save a form that the officer types in. It replaces no request that was not shown."""
    (meeting, requests), errors = await _settled(ctx), list[FieldError]()
    request = _request_of(requests, ctx.query("number"))

    def save(directory: Directory) -> None:
        nonlocal request
        member = MeetingMembers(directory, meeting.terms).find(ctx.form.value("member"))
        require_entry(directory, meeting, member)
        request = requests.get(member.number, request)
        wanted = read_request(meeting, ctx.filled)
        seen = ctx.form.value("seen")
        sender = absence.Sender(member.number, member.login_id)
        submit = partial(absence.submit, directory.client, ctx.desk.folder, meeting.name)
        submit(sender, seen, *wanted, is_edit=ctx.form.value("edits") == str(member.number))

    try:
        if ctx.filled:
            await ctx.members(save)
            return back_to(ctx, LIST, "good", [lazy("The form is saved")])
    except absence.StaleFormError:
        errors.append(FieldError("member", _EXISTS))
    except FormError as invalid:
        errors += invalid.errors
    except LocalError as error:
        errors.append(FieldError("member", refusal_text(error)))
    name = (await read_names(ctx, meeting, [request.member])).get(request.member, "")
    return show(
        ctx,
        "request.html",
        meeting,
        422 if errors else 200,
        errors=errors,
        filled=ctx.filled or filled_from(meeting, request) | {"member": [name]},
        items=[*form_items(meeting, request, ctx.gettext)],
        member=name,
        request=request,
    )


ROUTES = [
    Route(LIST, listing),
    Route(LIST, accept, methods=["POST"]),
    Route(FORM, paper_form, methods=["GET", "POST"]),
    Route(f"{FORM}/refuse", refuse, methods=["POST"]),
    Route("/meeting/proxy-form", blank_form),
    Route("/meeting/instructions", sheets),
]
