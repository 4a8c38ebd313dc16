"""A member's page of a meeting, and its forms for checking in and casting.

Rule 1. The page is complete without scripts. `meeting_stream` keeps it up to date.
Rule 2. A ballot's request id derives from its form's id and its answers. A repeated ballot counts
        once, and a changed one is never reported as counted in place of the first.
Rule 3. There is no review page, so a form without an answer is refused. A blank must be chosen.
Rule 4. An annulled vote can open again with other words. A form counts only for its own opening.
Rule 5. One form can cast for several cards: the same answers, or those of each. Each is a ballot of
        its own, with its own request id, so repeating the form casts only those that are missing.
Rule 6. A form with an invalid answer casts nothing. With the field `whole`, which the holder's card
        has, that also goes for a ballot without an answer, unless the holder has chosen `partly`.
"""

import asyncio
import json
import re
from base64 import b64encode
from collections import defaultdict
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
from quorate_office.printing.qr_code import qr_svg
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

_CAST_EACH_PATH = "/meeting/cast-each"
_ROLL_NUMBER = re.compile(r"[0-9]{1,16}")
_QUESTION_FIELD = re.compile(r"q[0-9]+")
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
_NONE_CAST = lazy("No ballot was cast. Correct the marked answers, and send them again.")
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
_ReadBallot = tuple[list[Answer], list[AnswerError]]


@dataclass(frozen=True, kw_only=True)
class MemberMeetingPage(NowPanel):
    """The whole page: the panel, and around it the agenda and the quorum."""

    template = "meeting.html"

    agenda: Sequence[str]
    """The markup of each item."""
    form_id: str
    filled: FormFields = field(repr=False)
    errors_by_card: Mapping[int, Sequence[AnswerError]]
    offers_partly: bool
    """Whether the card was refused, and only some of its ballots have an answer."""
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


async def _show(  # noqa: PLR0913 - a refusal has three parts
    ctx: RequestContext,
    session: Session,
    status: int = 200,
    *,
    notice: Text | None = None,
    errors_by_card: Mapping[int, Sequence[AnswerError]] | None = None,
    offers_partly: bool = False,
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
        errors_by_card=errors_by_card or {},
        offers_partly=offers_partly,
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
        return JSONResponse(_outcome(ctx, outcome, text))
    return await _show(ctx, session, 409, notice=text)


def _outcome(ctx: RequestContext, outcome: str, text: Text) -> dict[str, object]:
    return {"outcome": outcome, "message": _localize(ctx, text)}


def _localize(ctx: RequestContext, text: Text) -> str:
    return ctx.site.renderer.localizers[ctx.language].render(text)


@member_view
async def cast(ctx: RequestContext, session: Session) -> Response:
    """Cast the same answers for each `card`: 0 is the member's own ballot, any other a proxy."""
    cards = _read_cards(ctx, "card")
    ballots = await _read_ballots(ctx, session, {cards[0]: ctx.filled})
    if isinstance(ballots, Response):
        return ballots
    answers, errors = ballots[cards[0]]
    if errors and wants_json(ctx):
        return await _refuse(ctx, session, "INVALID_ANSWER", errors[0].message)
    if errors:
        return await _show(ctx, session, 422, errors_by_card=dict.fromkeys(cards, errors))
    results = await _cast_ballots(ctx, session, dict.fromkeys(cards, answers))
    return await _report(ctx, session, results)


@member_view
async def cast_each(ctx: RequestContext, session: Session) -> Response:
    """Cast its own answers for each of the `cards`, or else the answers for all (rule 6)."""
    for_all = _fields_behind("all-", ctx.filled)
    forms = dict[int, FormFields]()
    for card in _read_cards(ctx, "cards"):
        own = _fields_behind(f"c{card}-", ctx.filled)
        forms[card] = own if _has_answer(own) else for_all
    answered = {card: fields for card, fields in forms.items() if _has_answer(fields)}
    is_partly = ctx.form.is_set("partly")
    needs_all = not answered or (ctx.form.is_set("whole") and not is_partly)
    ballots = await _read_ballots(ctx, session, forms if needs_all else answered)
    if isinstance(ballots, Response):
        return ballots

    errors_by_card = {card: errors for card, (_, errors) in ballots.items() if errors}
    if errors_by_card and wants_json(ctx):
        by_card = {
            card: _outcome(ctx, "INVALID_ANSWER", errors[0].message)
            for card, errors in errors_by_card.items()
        }
        return JSONResponse(_outcome(ctx, "INVALID_ANSWER", _NONE_CAST) | {"ballots": by_card})
    if errors_by_card:
        return await _show(
            ctx,
            session,
            422,
            notice=_NONE_CAST,
            errors_by_card=errors_by_card,
            offers_partly=0 < len(answered) < len(forms),
        )
    answers_by_card = {card: answers for card, (answers, _) in ballots.items()}
    results = await _cast_ballots(ctx, session, answers_by_card)
    unanswered = [card for card in forms if card not in answered]
    return await _report(ctx, session, results, unanswered)


def _read_cards(ctx: RequestContext, field_name: str) -> list[int]:
    cards = list(dict.fromkeys(_roll_number(card) for card in ctx.form.values(field_name)))
    if form_id(ctx) is None or not 0 < len(cards) <= 1 + MAX_PROXIES_HELD:
        raise HTTPException(400)
    return cards


def _fields_behind(prefix: str, fields: FormFields) -> FormFields:
    """Return one ballot's fields, under the names that they have in a form of its own."""
    return {
        name.removeprefix(prefix): values
        for name, values in fields.items()
        if name.startswith(prefix)
    }


def _has_answer(fields: FormFields) -> bool:
    """Return whether anything is ticked or typed. A tick for blank has no value."""
    return any(any(values) or _QUESTION_FIELD.fullmatch(name) for name, values in fields.items())


async def _read_ballots(
    ctx: RequestContext, session: Session, forms: Mapping[int, FormFields]
) -> dict[int, _ReadBallot] | Response:
    """Return each card's answers or errors, or else the response that refuses the whole form."""
    name = ctx.form.value("vote")
    try:
        if not await _is_same_opening(ctx, name):
            return await _refuse(ctx, session, "QUESTION_CHANGED", _REOPENED)
        return {card: await _read_vote(ctx, name, fields) for card, fields in forms.items()}
    except NotFound:  # annulled before its first ballot
        return await _refuse(ctx, session, "ELECTION_NOT_FOUND", _CAST_TEXTS["ELECTION_ANNULLED"])
    except (NotDone, Unknown):
        return _show_unknown(ctx)


async def _cast_ballots(
    ctx: RequestContext, session: Session, answers_by_card: Mapping[int, Sequence[Answer]]
) -> dict[int, _CastResult]:
    name = ctx.form.value("vote")
    form_key = form_id(ctx) or b""  # `_read_cards` has checked it

    async def cast_card(card: int) -> _CastResult:
        answers = answers_by_card[card]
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

    results = await asyncio.gather(*map(cast_card, answers_by_card))
    return dict(zip(answers_by_card, results, strict=True))


async def _report(
    ctx: RequestContext,
    session: Session,
    results: Mapping[int, _CastResult],
    unanswered: Sequence[int] = (),
) -> Response:
    """Answer for all of a form's ballots. It confirms them only if every one is counted."""
    if CastBallotOutcome.INVALID_TOKEN in results.values():
        raise Unauthenticated("the login has ended")
    counted = [result for result in results.values() if isinstance(result, SavedBallot)]
    refusals = [result for result in results.values() if isinstance(result, CastBallotOutcome)]
    is_unsure = None in results.values()
    is_partly_cast = 0 < len(counted) < len(results) + len(unanswered)
    if is_partly_cast and not wants_json(ctx):
        with suppress(NotDone, Unknown):
            notice = await _describe_each(ctx, session, results, unanswered)
            return await _show(ctx, session, 503 if is_unsure else 409, notice=notice)
    if is_unsure:
        return _show_unknown(ctx)
    if not refusals:
        favour_connection(ctx)
    if wants_json(ctx):
        return JSONResponse(_results_json(ctx, results, unanswered))
    if refusals:
        outcome = refusals[0].name
        return await _refuse(ctx, session, outcome, _CAST_TEXTS.get(outcome, _REFUSED))
    if unanswered:
        return await _refuse(ctx, session, "INVALID_ANSWER", _NO_ANSWER)
    return _confirm(ctx, session, counted[0])


def _results_json(
    ctx: RequestContext, results: Mapping[int, _CastResult], unanswered: Sequence[int]
) -> dict[str, object]:
    """Return the first refusal, or else the first receipt. `cast-each` adds each ballot's own."""
    by_card = dict[int, dict[str, object]]()
    for card, result in results.items():
        if isinstance(result, SavedBallot):
            by_card[card] = _outcome(ctx, "COUNTED", _CAST_TEXTS["COUNTED"]) | {
                "ballot": result.ballot_id.hex(),
                "voter": result.voter,
                "file": b64encode(encode_ballot(result)).decode(),
            }
        elif result is not None:
            by_card[card] = _outcome(ctx, result.name, _CAST_TEXTS.get(result.name, _REFUSED))
    for card in unanswered:
        by_card[card] = _outcome(ctx, "INVALID_ANSWER", _NO_ANSWER)
    answers = list(by_card.values())
    first = next((answer for answer in answers if answer["outcome"] != "COUNTED"), answers[0])
    return first | {"ballots": by_card} if "cards" in ctx.form else first


async def _describe_each(
    ctx: RequestContext,
    session: Session,
    results: Mapping[int, _CastResult],
    unanswered: Sequence[int],
) -> Text:
    """Name the ballots that were cast, and the others with the reason. A closed vote lists none."""
    member = await find_member(ctx, session)
    names = {ballot.card: ballot.display_name for ballot in member.mine.ballots}
    names[0] = _localize(ctx, lazy("Your own ballot"))

    def listed(cards: Sequence[int]) -> str:
        return ", ".join(names.get(card, str(card)) for card in cards)

    counted = [card for card, result in results.items() if isinstance(result, SavedBallot)]
    unsure = [card for card, result in results.items() if result is None]
    refused = defaultdict[str, list[int]](list)
    for card, result in results.items():
        if isinstance(result, CastBallotOutcome):
            refused[result.name].append(card)

    sentences: list[Text] = [lazy("Counted: %(names)s.", names=listed(counted))]
    for outcome, cards in refused.items():
        sentences.append(lazy("Not counted: %(names)s.", names=listed(cards)))
        sentences.append(_CAST_TEXTS.get(outcome, _REFUSED))
    if unsure:
        sentences.append(_SOME_UNCONFIRMED)
    if unsure or unanswered:
        sentences.append(lazy("Still to cast: %(names)s", names=listed([*unsure, *unanswered])))
    return Text(" ".join(_localize(ctx, sentence) for sentence in sentences), {})


def _show_unknown(ctx: RequestContext) -> Response:
    again = {field: values for field, values in ctx.filled.items() if field != "session"}
    action = _CAST_EACH_PATH if "cards" in again else "/meeting/cast"
    return ctx.show_message(*messages.UNKNOWN, status=503, again=again, action=action)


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


async def _read_vote(ctx: RequestContext, name: str, fields: FormFields) -> _ReadBallot:
    """Return the form's answers as they are cast, or else their errors."""
    election, answers, errors = await read_answers(ctx, name, fields)
    invalid = {error.question for error in errors}
    for index, answer in enumerate(answers):
        if index in invalid:
            continue
        chose_blank = "" in fields.get(f"q{index}", ())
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
    Route("/meeting/cast-all", cast, methods=["POST"]),
    Route(_CAST_EACH_PATH, cast_each, methods=["POST"]),
]
