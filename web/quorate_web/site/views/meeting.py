"""A member's page of a meeting: its event stream, checking in, and casting.

Rule 1. The page is complete without scripts. The stream sends the same markup, rendered once for
        all members of the same language and standing.
Rule 2. The stream hands the login to the page's script, which sends it as the field `session`. So
        any web server can take over under any host name, and a page acts only for its own member.
Rule 3. A ballot's request id derives from its form's id and its answers. A repeated ballot counts
        once, and a changed one is never reported as counted in place of the first.
Rule 4. There is no review page, so a form without an answer is refused. A blank must be chosen.
Rule 5. An annulled vote can open again with other words. A form counts only for its own opening.
Rule 6. The nodes say who the member is before anything is read, and it is read with their token.
        A stream of a meeting for members only asks again, since a code can be replaced.
Rule 7. One form can cast the same answers for several cards. Each is a ballot of its own, with its
        own request id, so repeating the form casts only those that are missing.
Rule 8. Each item of the agenda is an event of its own, so a vote sends only what it changes.
"""

import asyncio
import json
import re
import time
from base64 import b64encode
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import UTC
from functools import wraps
from hashlib import sha256

from starlette.exceptions import HTTPException
from starlette.responses import JSONResponse, Response, StreamingResponse
from starlette.routing import Route

from quorate_client import (
    CastBallotOutcome,
    CheckInOutcome,
    MeetingState,
    MeetingVote,
    NotDone,
    NotFound,
    QuorateError,
    Unauthenticated,
    Unknown,
    VoteState,
    new_request_id,
)
from quorate_client.files.ballot_file import SavedBallot, encode_ballot
from quorate_counting.answers import Answer
from quorate_counting.paper import complete
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import sections
from quorate_office.agenda_numbers import vote_numbers
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.meetings.members import door_code
from quorate_office.meetings.overview import CountedVote, describe_remarks
from quorate_office.meetings.votes import title_for
from quorate_office.meetings.weighting import describe_weighting
from quorate_office.qr_code import qr_svg
from quorate_proto.signing.encoding import to_base64
from quorate_record.meetings import MAX_PROXIES_HELD, VoteDraft, card_name
from quorate_web.server import messages
from quorate_web.server.admission import connection_of
from quorate_web.server.ballot_form import AnswerError, lay_out
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.live_meetings import Agenda, LiveMeeting, Snapshot
from quorate_web.server.middleware.security import content_security_policy
from quorate_web.server.request import Endpoint, RequestContext, cross_origin, page, redirect
from quorate_web.server.session import Session, decode_session, decode_value, encode_value, written
from quorate_web.site.meeting_member import Member, Standing
from quorate_web.site.views.ballot import ID_BYTES, form_id, read_answers
from quorate_web.site.views.login import storage_key

_ROLL_NUMBER = re.compile(r"[0-9]{1,16}")
_EVENTS_PATH = "/meeting/events"
RECHECK_S = 30.0
_BEAT = b"event: beat\ndata: {}\n\n"
_STALE = b"event: stale\ndata: {}\n\n"
_NOT_A_MEMBER = lazy("This meeting is for other members")
_NO_ANSWER = lazy("Choose your answer first.")
_ALSO_BLANK = lazy("You gave an answer and also chose blank. Remove one of them.")
_CAST_TEXTS = {
    "COUNTED": lazy("The ballot is counted."),
    "ALREADY_CAST": lazy(
        "A ballot was cast already, perhaps on another device. Only that one counts."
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

_View = Callable[[RequestContext, Session], Awaitable[Response]]


def _member_view(view: _View) -> Endpoint:
    """Make an endpoint of a view that needs a login, from the field `session` or the cookie."""

    @wraps(view)
    async def with_session(ctx: RequestContext) -> Response:
        sent = ctx.form.value("session")
        session = decode_session(decode_value(sent)) if sent else ctx.session
        is_script = ctx.request.scope["path"] == _EVENTS_PATH or _wants_json(ctx)
        try:
            if session is not None and ctx.is_form_of(session):
                ctx.reader.login = session.token
                return await view(ctx, session)
        except Unauthenticated:
            pass
        except NotFound:  # or it is for other members
            if not is_script:
                return ctx.ask_for_own_code(meeting=_name(ctx))
            return JSONResponse({"outcome": "MEETING_NOT_FOUND"}, 404)
        if is_script:
            return JSONResponse({"outcome": "INVALID_TOKEN"}, 403)
        return redirect("/", meeting=_name(ctx))

    return cross_origin(page(with_session))


def _name(ctx: RequestContext) -> str:
    return ctx.form.value("meeting") or ctx.query("name")


def _roll_number(text: str) -> int:
    if not _ROLL_NUMBER.fullmatch(text):
        raise HTTPException(400)
    return int(text)


def _wants_json(ctx: RequestContext) -> bool:
    return ctx.request.headers.get("accept", "").startswith("application/json")


async def _find_member(ctx: RequestContext, session: Session) -> Member:
    mine = await ctx.client.my_meeting(_name(ctx), session.token)
    ctx.reader.add(_name(ctx), mine.read_token)
    return Member(mine)


def _favour_connection(ctx: RequestContext) -> None:
    """Keep a member's connection for their next ballot, rather than a stranger's."""
    if (connection := connection_of(ctx.request.scope)) is not None:
        connection.serves_member = True


async def _follow(ctx: RequestContext, member: Member) -> LiveMeeting:
    """Return the meeting, with a snapshot that shows all that the member has done."""
    _favour_connection(ctx)
    site = ctx.site
    read_token = member.mine.read_token
    live = await site.meetings.get(ctx.client, site.attachments, _name(ctx), read_token)
    if member.is_ahead_of(live.snapshot):
        await live.read(cached=False)
    return live


def _extended(session: Session, member: Member) -> Session:
    """Return the session with the token that lasts for the evening, if there is one."""
    mine = member.mine
    if not mine.token or mine.token_ends is None:
        return session
    return replace(session, token=mine.token, ends=mine.token_ends)


def _variables(ctx: RequestContext, snapshot: Snapshot, standing: Standing) -> dict[str, object]:
    """Return what `meeting_now.html` needs."""
    scene = snapshot.scene
    vote = snapshot.vote
    election = scene.election if standing.ballots else None
    questions = election.definition.questions if election else ()
    papers = lay_out(election.definition, standing.seed, election.withdrawn) if election else []
    gettext = ctx.site.renderer.localizers[ctx.language].catalogue.gettext
    paper = scene.election.election.paper if scene.election else None
    counted = scene.publication and CountedVote(scene.publication, scene.sealed)
    is_deleted = scene.sealed and scene.sealed.is_deleted
    return {
        "meeting": snapshot.meeting,
        "election": election and election.election,
        "vote": vote,
        "wording_digest": wording_digest,
        "subject_of": _subject,
        "e": to_base64(vote.sealed) if vote else "",
        "standing": standing,
        "is_weighted": any(map(election.definition.is_weighted, questions)) if election else False,
        "counted_by": describe_weighting(snapshot.meeting, vote, gettext) if vote else "",
        "papers": papers,
        "paper_until": paper.deadline.ToDatetime(UTC) if paper and paper.awaited else None,
        "opening": election.election.definition_hash.hex() if election else "",
        "irregularities": describe_remarks(counted, gettext) if counted else [],
        "statements": scene.statements,
        "results": sections(scene.publication, gettext) if scene.publication else (),
        "to_check": {} if is_deleted else _to_check(vote, scene.publication),
    }


def _to_check(vote: MeetingVote | None, result: Publication | None) -> dict[str, str]:
    """Return the attributes by which `meeting-check.js` finds a secret vote's result."""
    if not (vote and vote.sealed and result) or vote.deleted:
        return {}
    e = to_base64(vote.sealed)
    content = result.content.decode()
    return {"data-e": e, "data-result": content, "data-title": vote.draft.title}


def _subject(draft: VoteDraft) -> str:
    """Return what a vote's title says beyond the wording of its only question."""
    first, *others = draft.questions
    if others:
        return draft.title
    return draft.title.removesuffix(first.text).removesuffix(title_for(first.text)).rstrip(": ")


def _agenda(ctx: RequestContext, snapshot: Snapshot) -> Agenda:
    """Return the agenda, which is rendered once for all members of a language."""
    scene = snapshot.scene
    renderer = ctx.site.renderer
    if ctx.language not in scene.agenda:
        gettext = renderer.localizers[ctx.language].catalogue.gettext
        items = list[str]()
        numbers = vote_numbers(snapshot.meeting)
        for vote in snapshot.meeting.agenda:
            found = scene.outcomes.get(vote.name)
            outcomes = sections(found, gettext) if found else ()
            variables = {"vote": vote, "number": numbers[vote.name], "outcomes": outcomes}
            variables["to_check"] = _to_check(vote, found)
            items.append(renderer.render("meeting_item.html", ctx.language, variables))
        news = [_event("item", at=at, html=html) for at, html in enumerate(items)]
        scene.agenda[ctx.language] = Agenda(items, [*news, _event("agenda", items=len(items))])
    return scene.agenda[ctx.language]


# --------------------------------------------------------------------------- the page


@_member_view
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
    member = await _find_member(ctx, session)
    if member.mine.needs_other_code:
        return ctx.ask_for_own_code(meeting=_name(ctx))
    if not member.takes_part:
        return ctx.show_message(_NOT_A_MEMBER, status=403)
    live = await _follow(ctx, member)
    response = ctx.render(
        "meeting.html",
        status,
        session=None,
        agenda=_agenda(ctx, live.snapshot).items,
        asked_for={"name": _name(ctx)},
        errors=errors,
        filled=ctx.filled,
        form_id=(form_id(ctx) or new_request_id()).hex(),
        is_form=False,
        notice=notice,
        path="/meeting",
        receipt=_last_receipt(ctx, session),
        **_variables(ctx, live.snapshot, member.standing(live.snapshot)),
    )
    if portal := ctx.site.settings.portal_url:  # which has the holders' instructions
        policy = content_security_policy([*ctx.site.settings.urls, portal])
        response.headers["Content-Security-Policy"] = policy
    if ctx.session == session:
        ctx.store_session(response, _extended(session, member), storage_key(ctx))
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


# --------------------------------------------------------------------------- the stream


@_member_view
async def events(ctx: RequestContext, session: Session) -> Response:
    """Send the meeting's changes as server-sent events."""
    meetings = ctx.site.meetings
    if meetings.phone_count >= ctx.site.settings.limits.connections // 2:
        return JSONResponse({"outcome": "SERVER_FULL"}, 503)  # the other half is for ballots
    member = await _find_member(ctx, session)
    if not member.takes_part:
        return JSONResponse({"outcome": "NOT_A_MEMBER"}, 403)
    return StreamingResponse(
        _stream(ctx, _extended(session, member), await _follow(ctx, member), member),
        media_type="text/event-stream",
        headers={"X-Accel-Buffering": "no"},  # for nginx
    )


async def _stream(
    ctx: RequestContext, session: Session, live: LiveMeeting, member: Member
) -> AsyncIterator[bytes]:
    is_own_cookie = ctx.session is not None and ctx.session.voter == session.voter
    hello = _event(
        "hello",
        number=member.mine.number,
        read_token=to_base64(member.mine.read_token),
        session=encode_value(written(session)),
        storage_key=storage_key(ctx) if is_own_cookie else "",
        voter=member.mine.name,
    )
    sent = set[bytes]()
    checked_at = time.monotonic()
    version = ctx.client.feed_version
    agenda: list[bytes] = []
    with live.subscribe(member.mine.number) as phone:
        while not phone.is_ended and not ctx.site.meetings.is_closed:
            phone.woken.clear()
            snapshot = live.snapshot
            if member.lacks_names(snapshot):
                try:
                    member.update(await ctx.client.my_meeting(_name(ctx), session.token), snapshot)
                except QuorateError:
                    return
            if live.is_stale:
                news = [_STALE]
                sent = set()
            else:
                now = _view_event(ctx, snapshot, member), _status_event(ctx, snapshot)
                news = [each for each in now if each not in sent]
                sent = set(now)
                if (items := _agenda(ctx, snapshot).events) is not agenda:
                    known = set(agenda)
                    agenda = items
                    news += [each for each in items if each not in known]
            yield hello + (b"".join(news) or _BEAT)
            hello = b""
            is_due = time.monotonic() - checked_at > RECHECK_S and not news
            if is_due and snapshot.meeting.members_only:
                if version is None or version != ctx.client.feed_version:
                    version = ctx.client.feed_version
                    if not await _still_takes_part(ctx, session):
                        return
                checked_at = time.monotonic()
            await phone.woken.wait()


async def _still_takes_part(ctx: RequestContext, session: Session) -> bool:
    """Return False also if the nodes do not tell. The phone then connects again."""
    try:
        return (await _find_member(ctx, session)).takes_part
    except QuorateError:
        return False


def _event(name: str, **data: object) -> bytes:
    return f"event: {name}\ndata: {json.dumps(data, separators=(',', ':'))}\n\n".encode()


def _view_event(ctx: RequestContext, snapshot: Snapshot, member: Member) -> bytes:
    standing = member.standing(snapshot)
    vote = snapshot.vote
    rendered = snapshot.scene.rendered
    key = ctx.language, standing
    if key not in rendered:
        variables = _variables(ctx, snapshot, standing)
        rendered[key] = _event(
            "view",
            ballots=[{"card": each.card, "voted": each.voted} for each in standing.ballots],
            debated=shown.name if (shown := snapshot.meeting.shown) else "",
            e=variables["e"],
            html=ctx.site.renderer.render("meeting_now.html", ctx.language, variables),
            holds=len(standing.holds),
            present=standing.present,
            secret=vote is not None and vote.draft.secret,
            state=_state(snapshot),
            vote=vote.name if vote else "",
        )
    return rendered[key]


def _state(snapshot: Snapshot) -> str:
    if snapshot.meeting.state == MeetingState.ENDED:
        return "ended"
    if snapshot.scene.publication is not None:
        return "result"
    if snapshot.vote is None or snapshot.vote.state == VoteState.ANNULLED:
        return "waiting"
    return "open" if snapshot.vote.state == VoteState.OPEN else "counting"


def _status_event(ctx: RequestContext, snapshot: Snapshot) -> bytes:
    if ctx.language not in snapshot.rendered:
        variables = {"meeting": snapshot.meeting}
        html = ctx.site.renderer.render("meeting_quorum.html", ctx.language, variables)
        snapshot.rendered[ctx.language] = _event("status", html=html)
    return snapshot.rendered[ctx.language]


# --------------------------------------------------------------------------- the forms


@_member_view
async def attendance(ctx: RequestContext, session: Session) -> Response:
    """Check the member in or out."""
    present = ctx.form.value("present")
    if present not in {"0", "1"}:
        raise HTTPException(400)
    outcome = (await ctx.client.check_in(_name(ctx), session.token, present=present == "1")).outcome
    if outcome == CheckInOutcome.INVALID_TOKEN:
        raise Unauthenticated("the login has ended")
    if outcome == CheckInOutcome.DONE:
        _favour_connection(ctx)
        done = JSONResponse({"outcome": outcome.name, "message": ""})
        return done if _wants_json(ctx) else redirect("/meeting", name=_name(ctx))
    text = _CHECK_IN_TEXTS.get(outcome, lazy("That did not work. Ask at the door."))
    return await _refuse(ctx, session, outcome.name, text)


async def _refuse(ctx: RequestContext, session: Session, outcome: str, text: Text) -> Response:
    if _wants_json(ctx):
        return JSONResponse({"outcome": outcome, "message": _localize(ctx, text)})
    return await _show(ctx, session, 409, notice=text)


def _localize(ctx: RequestContext, text: Text) -> str:
    return ctx.site.renderer.localizers[ctx.language].render(text)


@_member_view
async def cast(ctx: RequestContext, session: Session) -> Response:
    """Cast the same answers for each `card`: 0 is the member's own ballot, any other a proxy."""
    name = ctx.form.value("vote")
    paper = form_id(ctx)
    cards = [*dict.fromkeys(map(_roll_number, ctx.filled.get("card", ())))]
    if paper is None or not 0 < len(cards) <= 1 + MAX_PROXIES_HELD:
        raise HTTPException(400)
    try:
        if not await _is_same_opening(ctx, name):
            return await _refuse(ctx, session, "QUESTION_CHANGED", _REOPENED)
        vote, errors = await _read_vote(ctx, name)
    except NotFound:  # annulled before its first ballot
        return await _refuse(ctx, session, "ELECTION_NOT_FOUND", _CAST_TEXTS["ELECTION_ANNULLED"])
    except (NotDone, Unknown):
        return _show_unknown(ctx)
    if errors and _wants_json(ctx):
        return await _refuse(ctx, session, "INVALID_ANSWER", errors[0].message)
    if errors:
        return await _show(ctx, session, 422, errors=errors)

    async def cast_card(card: int) -> SavedBallot | CastBallotOutcome | None:
        ballot_id = sha256(paper + json.dumps([name, card, vote]).encode()).digest()[:ID_BYTES]
        try:
            result = await ctx.client.cast_vote(
                name, vote, by=session.token, card=card, request_id=ballot_id
            )
        except (NotDone, Unknown):
            return None
        if result.outcome != CastBallotOutcome.COUNTED:
            return result.outcome
        saved = SavedBallot(name, card_name(card) if card else session.voter, ballot_id)
        return replace(saved, cluster_time=result.receipt.cluster_time.ToJsonString())

    return await _report(ctx, session, await asyncio.gather(*map(cast_card, cards)))


async def _report(
    ctx: RequestContext, session: Session, results: Sequence[SavedBallot | CastBallotOutcome | None]
) -> Response:
    """Answer for a form's ballots: each is counted, refused, or None if that is unknown."""
    if CastBallotOutcome.INVALID_TOKEN in results:
        raise Unauthenticated("the login has ended")
    counted = [each for each in results if isinstance(each, SavedBallot)]
    if None in results:
        if counted and not _wants_json(ctx):
            with suppress(NotDone, Unknown):
                return await _show(ctx, session, 503, notice=_SOME_UNCONFIRMED)
        return _show_unknown(ctx)
    for each in results:
        if isinstance(each, CastBallotOutcome):
            return await _refuse(ctx, session, each.name, _CAST_TEXTS.get(each.name, _REFUSED))
    return _confirm(ctx, session, counted[0])


def _show_unknown(ctx: RequestContext) -> Response:
    again = {field: values for field, values in ctx.filled.items() if field != "session"}
    return ctx.show_message(*messages.UNKNOWN, status=503, again=again, action="/meeting/cast")


async def _is_same_opening(ctx: RequestContext, name: str) -> bool:
    """Return whether the form shows the vote as it is now. No refusal rests on the cache."""
    if not (shown := ctx.form.value("opening")):
        return True
    for read in (ctx.site.elections.get, ctx.site.elections.read):
        if (await read(ctx.client, name)).election.definition_hash.hex() == shown:
            return True
    return False


async def _read_vote(ctx: RequestContext, name: str) -> tuple[list[Answer], list[AnswerError]]:
    """Return the form's answers as they are cast, or else their errors."""
    now, answers, errors = await read_answers(ctx, name)
    invalid = {error.question for error in errors}
    errors += [
        AnswerError(number, _ALSO_BLANK if answer else _NO_ANSWER)
        for number, answer in enumerate(answers)
        if number not in invalid and bool(answer) == ("" in ctx.filled.get(f"q{number}", ()))
    ]
    if errors:
        return [], errors
    pairs = zip(now.definition.questions, answers, strict=True)
    return [complete(each, answer, now.withdrawn.get(each.id, ())) for each, answer in pairs], []


def _confirm(ctx: RequestContext, session: Session, saved: SavedBallot) -> Response:
    _favour_connection(ctx)
    if _wants_json(ctx):
        return JSONResponse(
            {
                "outcome": "COUNTED",
                "message": _localize(ctx, _CAST_TEXTS["COUNTED"]),
                "ballot": saved.ballot_id.hex(),
                "voter": saved.voter,
                "file": b64encode(encode_ballot(saved)).decode(),
            }
        )
    response = redirect("/meeting", name=_name(ctx))
    receipt = [saved.election, saved.ballot_id.hex(), saved.voter, session.voter]
    ctx.cookies.set_json(response, "ballot", receipt, until=session.ends)
    return response


ROUTES = [
    Route("/meeting", meeting_page),
    Route("/meeting/door-code", door_code_image),
    Route(_EVENTS_PATH, events, methods=["GET", "POST"]),
    Route("/meeting/attendance", attendance, methods=["POST"]),
    Route("/meeting/cast", cast, methods=["POST"]),
    # Programs take each form for the address above as one ballot.
    Route("/meeting/cast-all", cast, methods=["POST"]),
]
