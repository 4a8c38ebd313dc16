"""The page "I cannot come", and the instructions that a holder's phone asks for."""

import asyncio
from collections.abc import Sequence
from functools import partial

from starlette.responses import JSONResponse, Response

from quorate_client import Client, InvalidRequest, NotFound, QuorateError, Unauthenticated
from quorate_common.logs import once_a_minute
from quorate_office.i18n import translations
from quorate_office.meetings import absence
from quorate_office.meetings.proxy_requests import (
    Request,
    keeps_instructions,
    read_requests,
    settle,
)
from quorate_office.meetings.refusals import MeetingRefused
from quorate_proto.signing.codes import read_code
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.portal.proxy_form import ballot_fields, filled_from, form_items, read_request
from quorate_web.desk.portal.request import BUSY, Visit, portal_page
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.middleware.rate_limit import Rate
from quorate_web.server.request import LOGIN_ERRORS, read_form
from quorate_web.server.session import decode_session, decode_value

INSTRUCTIONS_PATH = "/proxy/instructions"
FORMS = Rate(30, 6, "the limit on one member's proxy forms")
HALL = Rate(3000, 3000, "the portal's limit on requests for instructions")
HOLDER = Rate(60, 60, "the limit on one holder's requests for instructions")
_OTHER_CODE = lazy("This code does not work here. Use your newest invitation to this meeting.")
_STALE = lazy("This page was out of date. Check where your request stands now.")
_NO_MEMBER = InvalidRequest, NotFound, Unauthenticated
_log = once_a_minute(__name__)


class _Threads(asyncio.Semaphore):
    """Members get two of the desk's threads at most."""

    def __init__(self) -> None:
        super().__init__(2)


def _ask_for_code(visit: Visit, status: int, error: Text | None, filled: FormFields) -> Response:
    """The page carries a filled-in form along, so that it can be sent again."""
    name = visit.request.query_params.get("meeting", "")
    return visit.render("absent_code.html", status, error=error, filled=filled, name=name)


@portal_page
async def entrance(visit: Visit) -> Response:
    """Ask for the code. A script takes it from a personal link."""
    return _ask_for_code(visit, 200, None, {})


@portal_page
async def form(visit: Visit) -> Response:
    """Show a member their request, after any change that they have sent."""
    (filled, _), desk = await read_form(visit.request, max_files=0), visit.desk
    name = visit.request.query_params.get("meeting", "")
    try:
        code = read_code(form_value(filled, "code"))
    except ValueError:
        return _ask_for_code(visit, 422, LOGIN_ERRORS["slip"], filled)
    try:
        key = await desk.client.voter_by_code(code=code)
        mine = await desk.client.my_meeting(name, key)
        if not mine.is_member or mine.is_guest:
            return _ask_for_code(visit, 403, _OTHER_CODE, filled)
        if not desk.rate_limiter.allow(FORMS, mine.name):
            return _ask_for_code(visit, 429, LOGIN_ERRORS["often"], filled)
        sender = absence.Sender(mine.number, mine.name, key.public_bytes)
        async with desk.state.of(_Threads):
            errors = await desk.run(partial(_save, visit, name, sender, filled))
            meeting, requests = await desk.run(lambda it: settle(it, desk.folder, name))
        holder = (await desk.client.my_meeting(name, key)).represented_by
    except _NO_MEMBER:
        return _ask_for_code(visit, 403, _OTHER_CODE, filled)
    except QuorateError as error:
        _log.warning(f"the portal cannot take proxy forms: {error}")
        return _ask_for_code(visit, 503, BUSY, filled)
    request = requests.get(mine.number, Request(mine.number, mine.name))
    gettext = translations(visit.language).gettext
    return visit.render(
        "absent.html",
        422 if errors else 200,
        again="",
        code=code,
        errors=errors,
        filled=filled if errors and "holder" in filled else filled_from(meeting, request),
        holder=holder,
        items=[*form_items(meeting, request, gettext)],
        lines=absence.describe_request(request, holder, gettext),
        meeting=meeting,
        mine=mine,
        request=request,
    )


def _save(
    visit: Visit, name: str, sender: absence.Sender, filled: FormFields, client: Client
) -> Sequence[FieldError]:
    try:
        if filled.keys() & {"holder", "withdraw"}:
            wanted = read_request(client.get_meeting(name), filled)
            seen = form_value(filled, "seen")
            absence.submit(client, visit.desk.folder, name, sender, seen, *wanted)
    except absence.StaleFormError:
        return [FieldError("state", _STALE)]
    except FormError as invalid:
        return invalid.errors
    except MeetingRefused:
        return [FieldError("closed", lazy("This form is closed. Ask the election officers."))]
    return ()


@partial(portal_page, rate=HALL)
async def instructions(visit: Visit) -> Response:
    """Return the instructions for a login's voting cards, by card and vote.

    No cookie counts here, so the voting site may ask under any of its names.
    """
    (filled, _), desk = await read_form(visit.request, max_files=0), visit.desk
    respond = partial(JSONResponse, headers={"Access-Control-Allow-Origin": "*"})
    if (session := decode_session(decode_value(form_value(filled, "session")))) is None:
        return respond({}, 403)
    try:
        mine = await desk.client.my_meeting(name := form_value(filled, "meeting"), session.token)
        if not desk.rate_limiter.allow(HOLDER, mine.name):
            return respond({}, 429)
        meeting = await desk.client.get_meeting(name)
        held = [(it.card, it.member, vote) for it in mine.holds for vote in meeting.votes]
        if current := meeting.vote(mine.vote):  # a proxy that has ended keeps this one ballot
            held += [(it.card, it.member, current) for it in mine.ballots if it.card]
        async with desk.state.of(_Threads):
            members = {member for _, member, _ in held}
            requests = await asyncio.to_thread(read_requests, desk.folder, meeting, members)
    except QuorateError as error:
        return respond({}, 403 if isinstance(error, _NO_MEMBER) else 503)
    found = {card: dict[str, object]() for card, _, _ in held}
    for card, member, vote in held:
        given = requests[member].instructions.get(vote.name) if member in requests else None
        if given and requests[member].state == "accepted" and keeps_instructions(vote):
            found[card][vote.name] = {
                "wording": given.wording if given.fits(vote) else "",
                "text": absence.describe(given, vote, translations(visit.language).gettext),
                "fields": ballot_fields(given, vote),
                "whole": None not in given.answers,
            }
    return respond(found)
