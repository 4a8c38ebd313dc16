"""The portal's page "I cannot come", and the instructions that a holder's phone asks for.

The portal has no session, so each of the member's forms carries their voting code.
"""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple

from starlette.responses import JSONResponse, Response

from quorate_client import (
    Client,
    InvalidRequest,
    Meeting,
    MeetingVote,
    MyMeeting,
    NotFound,
    QuorateError,
    Unauthenticated,
)
from quorate_common.logs import once_a_minute
from quorate_counting.publishing.sentences import Translate
from quorate_office.i18n import translations
from quorate_office.instructions.former_wordings import FormerWordings, read_former_wordings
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
from quorate_web.desk.portal.proxy_form import (
    FormItem,
    ballot_fields,
    filled_from,
    form_items,
    parse_request,
)
from quorate_web.desk.portal.request import BUSY, MemberThreads, Visit, portal_page
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.middleware.rate_limit import Rate
from quorate_web.server.page import Page
from quorate_web.server.request import LOGIN_ERRORS, read_form
from quorate_web.server.session import decode_session, decode_value

INSTRUCTIONS_PATH = "/proxy/instructions"
FORMS = Rate(30, 6, "the limit on one member's proxy forms")
HALL = Rate(3000, 3000, "the portal's limit on requests for instructions")
HOLDER = Rate(60, 60, "the limit on one holder's requests for instructions")
_OTHER_CODE = lazy("This code does not work here. Use your newest invitation to this meeting.")
_STALE = lazy("This page was out of date. Check where your request stands now.")
_NO_MEMBER = (InvalidRequest, NotFound, Unauthenticated)
_log = once_a_minute(__name__)


@dataclass(frozen=True, kw_only=True)
class CodePage(Page):
    """The question for the member's code."""

    template = "desk/portal/absent_code.html"

    name: str
    """The name of the meeting."""
    error: Text | None
    filled: FormFields = field(repr=False)
    """A form that was sent with a wrong code. The page carries it along, to send it again."""


@dataclass(frozen=True, kw_only=True)
class AbsentPage(Page):
    """The state of a member's request, and the form for making or changing it."""

    template = "desk/portal/absent.html"

    meeting: Meeting
    mine: MyMeeting
    code: str = field(repr=False)
    request: Request
    holder: str
    """The name of the person who holds the member's proxy now, or ""."""
    lines: Sequence[str]
    """Sentences on the state of the request."""
    items: Sequence[FormItem]
    filled: FormFields = field(repr=False)
    errors: Sequence[FieldError]
    is_saved: bool
    """The member has just sent a request, and it is stored."""
    again: str = ""
    """No links to other languages: this page answers a POST, which a link cannot repeat."""


class _HeldBallot(NamedTuple):
    """A vote in which a holder's card may cast for a member."""

    card: int
    member: int
    vote: MeetingVote


def _ask_for_code(visit: Visit, status: int, error: Text | None, filled: FormFields) -> Response:
    name = visit.request.query_params.get("meeting", "")
    return visit.render_page(CodePage(name=name, error=error, filled=filled), status)


@portal_page
async def entrance(visit: Visit) -> Response:
    """Ask for the code. A script takes it from a personal link."""
    return _ask_for_code(visit, 200, None, {})


@portal_page
async def form(visit: Visit) -> Response:
    """Show a member their request, after any change that they have sent."""
    filled, _ = await read_form(visit.request, max_files=0)
    posted = Form(filled)
    desk = visit.desk
    name = visit.request.query_params.get("meeting", "")
    try:
        code = read_code(posted.value("code"))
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
        async with desk.state.of(MemberThreads):
            errors = await desk.run(lambda client: _save(client, visit, name, sender, posted))
            meeting, requests = await desk.run(lambda client: settle(client, desk.folder, name))
            wordings = await asyncio.to_thread(read_former_wordings, desk.folder, meeting)
        holder = (await desk.client.my_meeting(name, key)).represented_by  # saving may end it
    except _NO_MEMBER:
        return _ask_for_code(visit, 403, _OTHER_CODE, filled)
    except QuorateError as error:
        _log.warning(f"the portal cannot take proxy forms: {error}")
        return _ask_for_code(visit, 503, BUSY, filled)

    request = requests.get(mine.number, Request(mine.number, mine.name))
    gettext = translations(visit.language).gettext
    page = AbsentPage(
        meeting=meeting,
        mine=mine,
        code=code,
        request=request,
        holder=holder,
        lines=absence.describe_request(request, holder, gettext),
        items=form_items(meeting, request, gettext, wordings),
        filled=filled if errors and "holder" in posted else filled_from(meeting, request),
        errors=errors,
        is_saved="holder" in posted and not errors,
    )
    return visit.render_page(page, 422 if errors else 200)


def _save(
    client: Client, visit: Visit, name: str, sender: absence.Sender, posted: Form
) -> Sequence[FieldError]:
    """Store the request, unless the form had only the code. Return the errors."""
    if "holder" not in posted and "withdraw" not in posted:
        return ()
    try:
        submitted = parse_request(client.get_meeting(name), posted)
        absence.submit(
            client,
            visit.desk.folder,
            name,
            sender,
            submitted.seen,
            submitted.holder,
            submitted.instructions,
        )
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

    With the field `own`, they are the member's own instructions instead, under the card 0.
    No cookie counts here, so the voting site may ask under any of its names.
    """
    filled, _ = await read_form(visit.request, max_files=0)
    posted = Form(filled)
    desk = visit.desk
    respond = partial(JSONResponse, headers={"Access-Control-Allow-Origin": "*"})
    session = decode_session(decode_value(posted.value("session")))
    if session is None:
        return respond({}, 403)
    name = posted.value("meeting")
    try:
        mine = await desk.client.my_meeting(name, session.token)
        if not desk.rate_limiter.allow(HOLDER, mine.name):
            return respond({}, 429)
        meeting = await desk.client.get_meeting(name)
        ballots = _own_ballots(meeting, mine) if "own" in posted else _held_ballots(meeting, mine)
        members = {ballot.member for ballot in ballots}
        async with desk.state.of(MemberThreads):
            requests = await asyncio.to_thread(read_requests, desk.folder, meeting, members)
            wordings = await asyncio.to_thread(read_former_wordings, desk.folder, meeting)
    except QuorateError as error:
        return respond({}, 403 if isinstance(error, _NO_MEMBER) else 503)
    gettext = translations(visit.language).gettext
    return respond(_instructions_json(ballots, requests, wordings, gettext))


def _own_ballots(meeting: Meeting, mine: MyMeeting) -> list[_HeldBallot]:
    return [_HeldBallot(0, mine.number, vote) for vote in meeting.votes]


def _held_ballots(meeting: Meeting, mine: MyMeeting) -> list[_HeldBallot]:
    ballots = list[_HeldBallot]()
    for proxy in mine.holds:
        ballots += [_HeldBallot(proxy.card, proxy.member, vote) for vote in meeting.votes]
    current = meeting.vote(mine.vote)
    if current:  # a proxy that has ended keeps its ballot in this one vote
        for ballot in mine.ballots:
            if ballot.card:
                ballots.append(_HeldBallot(ballot.card, ballot.member, current))
    return ballots


def _instructions_json(
    ballots: Sequence[_HeldBallot],
    requests: Mapping[int, Request],
    wordings: FormerWordings,
    gettext: Translate,
) -> dict[int, dict[str, object]]:
    by_card = {ballot.card: dict[str, object]() for ballot in ballots}
    for card, member, vote in ballots:
        request = requests.get(member)
        if request is None or request.state != "accepted" or not keeps_instructions(vote):
            continue
        if instruction := request.instructions.get(vote.name):
            by_card[card][vote.name] = {
                "wording": instruction.wording if instruction.fits(vote) else "",
                "text": absence.describe(instruction, vote, gettext),
                "fields": ballot_fields(instruction, vote),
                "earlier": instruction.earlier_wording(vote, wordings),
                "title": vote.draft.title,
            }
    return by_card
