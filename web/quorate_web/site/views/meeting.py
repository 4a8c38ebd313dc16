"""A member's page of a meeting, and its forms for checking in and casting.

Rule 1. The page is complete without scripts. `meeting_stream` keeps it up to date.
Rule 2. A ballot's request id derives from its form's id and its answers. A repeated ballot counts
        once, and a changed one is never reported as counted in place of the first.
Rule 3. There is no review page, so a form without an answer is refused. A blank must be chosen.
Rule 4. An annulled vote can open again with other words. A form counts only for its own opening.
Rule 5. One form can cast the same answers for several cards. Each is a ballot of its own, with its
        own request id, so repeating the form casts only those that are missing.
"""

import asyncio
import json
import re
from base64 import b64encode
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from hashlib import sha256

from starlette.exceptions import HTTPException
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from quorate_client import (
    CastBallotOutcome,
    CheckInOutcome,
    NotDone,
    NotFound,
    Unauthenticated,
    Unknown,
    new_request_id,
)
from quorate_client.files.ballot_file import SavedBallot, encode_ballot
from quorate_counting.answers import Answer
from quorate_counting.paper import complete
from quorate_office.meetings.members import door_code
from quorate_office.qr_code import qr_svg
from quorate_record.meetings import MAX_PROXIES_HELD, card_name
from quorate_web.server import messages
from quorate_web.server.ballot_form import AnswerError
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.middleware.security import content_security_policy
from quorate_web.server.request import RequestContext, page, redirect
from quorate_web.server.session import Session
from quorate_web.site.meeting_rendering import NowPanel, now_panel, rendered_agenda
from quorate_web.site.views.ballot import ID_BYTES, form_id, read_answers
from quorate_web.site.views.login import storage_key
from quorate_web.site.views.meeting_request import (
    EVENTS_PATH,
    extend_session,
    favour_connection,
    find_member,
    follow_meeting,
    meeting_name,
    member_view,
    wants_json,
)
from quorate_web.site.views.meeting_stream import events

_ROLL_NUMBER = re.compile(r"[0-9]{1,16}")
_NOT_A_MEMBER = lazy("This meeting is for other members")
_NO_ANSWER = lazy("Choose your answer first.")
_ALSO_BLANK = lazy("You gave an answer and also chose blank. Remove one of them.")
_CAST_TEXTS = {
    "COUNTED": lazy("The ballot is counted."),
    "ALREADY_CAST": lazy(
        "A ballot was cast already, perhaps on another device. Only that one counts. If you did "
        "not cast it, tell the chair at once."
    ),
    "ELECTION_CLOSED": lazy("The vote was closed before this ballot arrived. It does not count."),
    "ELECTION_ANNULLED": lazy("This vote was annulled."),
    "ELECTION_DELETED": messages.DELETED[0],
    "NOT_ENTITLED": lazy("This ballot is not yours to cast in this vote. It does not count."),
    "ON_PAPER": lazy(
        "An officer has noted that this ballot is cast on paper, so it does not count online. If "
        "that is wrong, tell the chair at once."
    ),
}
_SOME_UNCONFIRMED = lazy(
    "Not every ballot is confirmed. Send the remaining ones again: none can count twice."
)
_REOPENED = lazy("The vote was opened anew, so this ballot does not count. Read it and vote again.")
_REFUSED = lazy("The ballot was refused, and does not count. Tell the chair.")
_CHECK_IN_TEXTS = {
    CheckInOutcome.AT_DOOR_ONLY: lazy("Check in and out at the door."),
    CheckInOutcome.MEETING_ENDED: lazy("The meeting has ended"),
    CheckInOutcome.MEETING_NOT_OPEN: lazy("The meeting has not begun"),
    CheckInOutcome.NOT_A_MEMBER: _NOT_A_MEMBER,
}

_CastResult = SavedBallot | CastBallotOutcome | None
"""A ballot is counted or refused. None means that this is unknown."""


@dataclass(frozen=True, kw_only=True)
class MemberMeetingPage(NowPanel):
    """The whole page: the panel, and around it the agenda and the quorum."""

    template = "meeting.html"

    agenda: Sequence[str]
    """The markup of each item."""
    form_id: str
    filled: FormFields = field(repr=False)
    errors: Sequence[AnswerError]
    notice: Text | None
    receipt: Mapping[str, str] | None
    # The layout's links lead to the page itself, also in the answer to a form.
    asked_for: Mapping[str, str]
    path: str = "/meeting"
    is_form: bool = False


def _roll_number(text: str) -> int:
    if not _ROLL_NUMBER.fullmatch(text):
        raise HTTPException(400)
    return int(text)


@member_view
async def meeting_page(ctx: RequestContext, session: Session) -> Response:
    """Show the meeting as it is now."""
    return await _show(ctx, session)


async def _show(
    ctx: RequestContext,
    session: Session,
    status: int = 200,
    *,
    notice: Text | None = None,
    errors: Sequence[AnswerError] = (),
) -> Response:
    member = await find_member(ctx, session)
    if member.mine.needs_other_code:
        return ctx.ask_for_own_code(meeting=meeting_name(ctx))
    if not member.takes_part:
        return ctx.show_message(_NOT_A_MEMBER, status=403)
    live = await follow_meeting(ctx, member)
    snapshot = live.snapshot
    panel = now_panel(ctx, snapshot, member.standing(snapshot))
    whole_page = MemberMeetingPage(
        **vars(panel),
        agenda=rendered_agenda(ctx, snapshot).items,
        form_id=(form_id(ctx) or new_request_id()).hex(),
        filled=ctx.filled,
        errors=errors,
        notice=notice,
        receipt=_last_receipt(ctx, session),
        asked_for={"name": meeting_name(ctx)},
    )
    response = ctx.render_page(whole_page, status)
    settings = ctx.site.settings
    if settings.portal_url and not settings.portal_upstream:  # it has the holders' instructions
        policy = content_security_policy([*settings.urls, settings.portal_url])
        response.headers["Content-Security-Policy"] = policy
    if ctx.session == session:
        ctx.store_session(response, extend_session(session, member), storage_key(ctx))
    return response


@page
async def door_code_image(ctx: RequestContext) -> Response:
    """Return a roll number as the QR code that the door scans. It is no credential."""
    svg = qr_svg(door_code(_roll_number(ctx.query("number"))))
    svg = svg.replace("<svg ", '<svg xmlns="http://www.w3.org/2000/svg" ', 1)
    return Response(svg, media_type="image/svg+xml")


def _last_receipt(ctx: RequestContext, session: Session) -> dict[str, str] | None:
    """Return the receipt of the last ballot that this member cast without scripts."""
    match ctx.cookies.get_personal(ctx.request.cookies, "ballot"):
        case [str() as election, str() as ballot, str() as voter, owner] if owner == session.voter:
            return {"election": election, "ballot": ballot, "voter": voter}
        case _:
            return None


@member_view
async def attendance(ctx: RequestContext, session: Session) -> Response:
    """Check the member in or out."""
    present = ctx.form.value("present")
    if present not in {"0", "1"}:
        raise HTTPException(400)
    result = await ctx.client.check_in(meeting_name(ctx), session.token, present=present == "1")
    outcome = result.outcome
    if outcome == CheckInOutcome.INVALID_TOKEN:
        raise Unauthenticated("the login has ended")
    if outcome == CheckInOutcome.DONE:
        favour_connection(ctx)
        if wants_json(ctx):
            return JSONResponse({"outcome": outcome.name, "message": ""})
        return redirect("/meeting", name=meeting_name(ctx))
    text = _CHECK_IN_TEXTS.get(outcome, lazy("That did not work. Ask at the door."))
    return await _refuse(ctx, session, outcome.name, text)


async def _refuse(ctx: RequestContext, session: Session, outcome: str, text: Text) -> Response:
    if wants_json(ctx):
        return JSONResponse({"outcome": outcome, "message": _localize(ctx, text)})
    return await _show(ctx, session, 409, notice=text)


def _localize(ctx: RequestContext, text: Text) -> str:
    return ctx.site.renderer.localizers[ctx.language].render(text)


@member_view
async def cast(ctx: RequestContext, session: Session) -> Response:
    """Cast the same answers for each `card`: 0 is the member's own ballot, any other a proxy."""
    name = ctx.form.value("vote")
    form_key = form_id(ctx)
    cards = list(dict.fromkeys(_roll_number(card) for card in ctx.form.values("card")))
    if form_key is None or not 0 < len(cards) <= 1 + MAX_PROXIES_HELD:
        raise HTTPException(400)
    try:
        if not await _is_same_opening(ctx, name):
            return await _refuse(ctx, session, "QUESTION_CHANGED", _REOPENED)
        answers, errors = await _read_vote(ctx, name)
    except NotFound:  # annulled before its first ballot
        return await _refuse(ctx, session, "ELECTION_NOT_FOUND", _CAST_TEXTS["ELECTION_ANNULLED"])
    except (NotDone, Unknown):
        return _show_unknown(ctx)
    if errors and wants_json(ctx):
        return await _refuse(ctx, session, "INVALID_ANSWER", errors[0].message)
    if errors:
        return await _show(ctx, session, 422, errors=errors)

    async def cast_card(card: int) -> _CastResult:
        content = json.dumps([name, card, answers]).encode()
        ballot_id = sha256(form_key + content).digest()[:ID_BYTES]  # rule 2
        try:
            result = await ctx.client.cast_vote(
                name, answers, by=session.token, card=card, request_id=ballot_id
            )
        except (NotDone, Unknown):
            return None
        if result.outcome != CastBallotOutcome.COUNTED:
            return result.outcome
        saved = SavedBallot(name, card_name(card) if card else session.voter, ballot_id)
        return replace(saved, cluster_time=result.receipt.cluster_time.ToJsonString())

    results = await asyncio.gather(*map(cast_card, cards))
    return await _report(ctx, session, results)


async def _report(
    ctx: RequestContext, session: Session, results: Sequence[_CastResult]
) -> Response:
    """Answer for all of a form's ballots. It confirms them only if every one is counted."""
    if CastBallotOutcome.INVALID_TOKEN in results:
        raise Unauthenticated("the login has ended")
    counted = [result for result in results if isinstance(result, SavedBallot)]
    if None in results:
        if counted and not wants_json(ctx):
            with suppress(NotDone, Unknown):
                return await _show(ctx, session, 503, notice=_SOME_UNCONFIRMED)
        return _show_unknown(ctx)
    for result in results:
        if isinstance(result, CastBallotOutcome):
            return await _refuse(ctx, session, result.name, _CAST_TEXTS.get(result.name, _REFUSED))
    return _confirm(ctx, session, counted[0])


def _show_unknown(ctx: RequestContext) -> Response:
    again = {field: values for field, values in ctx.filled.items() if field != "session"}
    return ctx.show_message(*messages.UNKNOWN, status=503, again=again, action="/meeting/cast")


async def _is_same_opening(ctx: RequestContext, name: str) -> bool:
    """Return whether the form shows the vote as it is now (rule 4)."""
    opening = ctx.form.value("opening")
    if not opening:
        return True
    cached = await ctx.site.elections.get(ctx.client, name)
    if cached.election.definition_hash.hex() == opening:
        return True
    fresh = await ctx.site.elections.read(ctx.client, name)  # no refusal rests on the cache
    return fresh.election.definition_hash.hex() == opening


async def _read_vote(ctx: RequestContext, name: str) -> tuple[list[Answer], list[AnswerError]]:
    """Return the form's answers as they are cast, or else their errors."""
    election, answers, errors = await read_answers(ctx, name)
    invalid = {error.question for error in errors}
    for index, answer in enumerate(answers):
        if index in invalid:
            continue
        chose_blank = "" in ctx.form.values(f"q{index}")
        if answer and chose_blank:
            errors.append(AnswerError(index, _ALSO_BLANK))
        elif not answer and not chose_blank:
            errors.append(AnswerError(index, _NO_ANSWER))
    if errors:
        return [], errors
    completed = [
        complete(question, answer, election.withdrawn.get(question.id, ()))
        for question, answer in zip(election.definition.questions, answers, strict=True)
    ]
    return completed, []


def _confirm(ctx: RequestContext, session: Session, saved: SavedBallot) -> Response:
    favour_connection(ctx)
    if wants_json(ctx):
        return JSONResponse(
            {
                "outcome": "COUNTED",
                "message": _localize(ctx, _CAST_TEXTS["COUNTED"]),
                "ballot": saved.ballot_id.hex(),
                "voter": saved.voter,
                "file": b64encode(encode_ballot(saved)).decode(),
            }
        )
    response = redirect("/meeting", name=meeting_name(ctx))
    receipt = [saved.election, saved.ballot_id.hex(), saved.voter, session.voter]
    ctx.cookies.set_json(response, "ballot", receipt, until=session.ends)
    return response


ROUTES = [
    Route("/meeting", meeting_page),
    Route("/meeting/door-code", door_code_image),
    Route(EVENTS_PATH, events, methods=["GET", "POST"]),
    Route("/meeting/attendance", attendance, methods=["POST"]),
    Route("/meeting/cast", cast, methods=["POST"]),
    # Programs take each form for the address above as one ballot.
    Route("/meeting/cast-all", cast, methods=["POST"]),
]
