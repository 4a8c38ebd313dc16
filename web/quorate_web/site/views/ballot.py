"""Filling in, reviewing and casting a ballot, and checking its receipt.

Rule 1. A ballot gets its request id on the review page and keeps it, so it counts once however
        often and wherever it is cast. A ballot that is changed gets a new id, so the voter is never
        told that a change counts when it does not.
Rule 2. The answers travel in the form. If the session has expired, they go through the next login.
Rule 3. A ballot with an id may have been cast before, whatever this attempt returns. The voter is
        told that it is not cast only if the cluster says so.
Rule 4. A receipt shows that a ballot is counted, and nothing of its content.
Rule 5. A login with the code of another election reaches no ballot. It is asked for the right one.
Rule 6. After a withdrawal or a notice that its review page lacked, a ballot is reviewed again.
"""

import re
from base64 import b64encode
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, timedelta

from starlette.responses import JSONResponse, Response

from quorate_client import (
    CastBallotOutcome,
    CheckBallotOutcome,
    CheckedBallot,
    ElectionDetails,
    ElectionState,
    NotDone,
    NotFound,
    QuorateError,
    Unauthenticated,
    Unknown,
    new_request_id,
)
from quorate_client.files.ballot_file import SavedBallot, encode_ballot
from quorate_client.models import count_ballot_changes
from quorate_counting.answers import Answer
from quorate_counting.definition import ELECTION_CODES
from quorate_counting.paper import complete
from quorate_proto.signing.confusables import skeleton
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import MyElection
from quorate_web.server import messages
from quorate_web.server.ballot_form import (
    AnswerError,
    carried,
    close_ranks,
    is_outdated,
    lay_out,
    read_ballot,
    summarize_answer,
)
from quorate_web.server.i18n import lazy
from quorate_web.server.request import Endpoint, RequestContext, cross_origin, page, redirect
from quorate_web.server.session import Session
from quorate_web.site.views.elections import (
    PAGE_SIZE,
    find_my_election,
    needs_other_code,
    next_ballot,
)

_ID = re.compile(r"[0-9a-f]{32,128}")
_SEPARATORS = re.compile(r"[\s-]+")
_MISSING = {CheckBallotOutcome.NOT_COUNTED, CheckBallotOutcome.NOT_COUNTED_YET}
_RESTORED = lazy(
    "The voting system was restored from a backup during this election, which lost the ballots "
    "that came after that backup. Yours may be one of them."
)
_FOUND = {CheckBallotOutcome.COUNTED, CheckBallotOutcome.REPLACED}
_NOT_THEIRS = {CastBallotOutcome.GROUP_NOT_ALLOWED, CastBallotOutcome.ELECTION_NOT_FOUND}
_NOT_OVER = {ElectionState.ANNOUNCED, ElectionState.OPEN}
MAX_SIMILAR_ELECTIONS = 10
"""Of elections with the same title, only this many of the newest are searched."""
_RECEIPT_GRACE = timedelta(hours=1)
"""How long after the session ends the last receipt stays visible."""


def show_receipt(
    ctx: RequestContext, session: Session, election: str, ballot_id: bytes
) -> Response:
    """Redirect to the receipt of a counted ballot, which a cookie identifies."""
    answer = redirect("/receipt")
    ctx.store_session(answer, session)
    _remember(ctx, answer, session, SavedBallot(election, session.voter, ballot_id))
    return answer


def _remember(ctx: RequestContext, answer: Response, session: Session, ballot: SavedBallot) -> None:
    saved = [ballot.election, ballot.ballot_id.hex(), ballot.voter]
    ctx.cookies.set_json(answer, "ballot", saved, until=session.ends + _RECEIPT_GRACE)


def _last_ballot_view(
    answer: Callable[[RequestContext, SavedBallot, CheckedBallot], Awaitable[Response]],
) -> Endpoint:
    """Make an endpoint of a view of the ballot that this browser cast last."""

    @page
    async def asked(ctx: RequestContext) -> Response:
        if ctx.request.method == "POST":  # a reload of the review page that page.js has replaced
            return redirect("/receipt")
        saved = _last_ballot(ctx)
        if saved is None:
            return redirect("/check")
        ctx.choose_login(saved.election)
        try:
            checked = await _check_last_ballot(ctx, saved)
        except (NotDone, Unknown):
            return ctx.show_message(*messages.NO_RECEIPT, status=503, again={})
        return await answer(ctx, saved, checked)

    return asked


async def _check_last_ballot(ctx: RequestContext, saved: SavedBallot) -> CheckedBallot:
    if (kept := ctx.site.elections.take_receipt(ctx.client, saved)) is not None:
        return CheckedBallot(CheckBallotOutcome.COUNTED, kept, "")
    return await _check_ballot(ctx, saved)


@_last_ballot_view
async def receipt(ctx: RequestContext, saved: SavedBallot, checked: CheckedBallot) -> Response:
    """Show that a ballot is counted, right after it was cast, or later."""
    return await _show_check_result(ctx, saved, checked, fresh=True)


@_last_ballot_view
async def receipt_file(_: RequestContext, saved: SavedBallot, checked: CheckedBallot) -> Response:
    """Hand out the receipt as the file that `quorate vote --check` reads."""
    if checked.outcome != CheckBallotOutcome.COUNTED:
        return redirect("/receipt")
    headers = {"Content-Disposition": 'attachment; filename="receipt.ballot"'}
    return Response(
        _receipt_bytes(saved, checked), media_type="application/octet-stream", headers=headers
    )


def _receipt_bytes(saved: SavedBallot, checked: CheckedBallot) -> bytes:
    return encode_ballot(replace(saved, cluster_time=checked.receipt.cluster_time.ToJsonString()))


@page
async def check_form(ctx: RequestContext) -> Response:
    """Show the form for checking a receipt."""
    return ctx.render("check.html", filled=ctx.filled, error=None)


@page
async def check(ctx: RequestContext) -> Response:
    """Show whether a ballot is counted. No login is needed: only the voter knows its number."""
    election, voter = (ctx.form.text(name) for name in ("election", "voter"))
    number = _SEPARATORS.sub("", ctx.form.value("ballot")).lower()
    if not election or not voter or not _is_ballot_id(number):
        error = lazy(
            "Please enter all three as they appear on the receipt. The number has 32 letters and "
            "digits."
        )
        return ctx.render("check.html", 422, filled=ctx.filled, error=error)
    ballot, checked = await _search(ctx, SavedBallot(election, voter, bytes.fromhex(number)))
    return await _show_check_result(ctx, ballot, checked, fresh=False)


async def _search(ctx: RequestContext, typed: SavedBallot) -> tuple[SavedBallot, CheckedBallot]:
    """Look for a ballot in the election of that name, then in those whose title looks like it."""
    best = typed, await _check_ballot(ctx, typed)
    if best[1].outcome in _FOUND:
        return best
    wanted = skeleton(typed.election)
    similar = [
        each
        async for each in ctx.client.list_elections(page_size=PAGE_SIZE)
        if each.name != typed.election and wanted in {skeleton(each.name), skeleton(each.title)}
    ]
    similar.sort(key=lambda each: each.end_time.seconds, reverse=True)
    for election in similar[:MAX_SIMILAR_ELECTIONS]:
        ballot = replace(typed, election=election.name)
        checked = await _check_ballot(ctx, ballot)
        if checked.outcome in _FOUND:
            return ballot, checked
        may_be_there = checked.outcome == CheckBallotOutcome.ELECTION_DELETED
        if may_be_there or best[1].outcome == CheckBallotOutcome.ELECTION_NOT_FOUND:
            best = ballot, checked
    return best


async def _show_check_result(
    ctx: RequestContext, ballot: SavedBallot, answer: CheckedBallot, *, fresh: bool
) -> Response:
    texts: messages.MessageTexts
    match answer.outcome:
        case CheckBallotOutcome.COUNTED:
            return await _render_receipt(ctx, ballot, answer, fresh=fresh)
        case CheckBallotOutcome.REPLACED:
            texts = (
                lazy("This ballot was replaced"),
                lazy("You have voted again since, and the last ballot counts."),
            )
        case CheckBallotOutcome.ELECTION_ANNULLED:
            texts = messages.annulled(answer.annulled_because)
        case CheckBallotOutcome.ELECTION_DELETED:
            texts = messages.DELETED
        case CheckBallotOutcome.NOT_COUNTED:
            texts = (
                lazy("This ballot is not counted"),
                lazy(
                    "The election is over, and no ballot of this number and name is in it. "
                    "Compare them with the receipt."
                ),
            )
        case CheckBallotOutcome.NOT_COUNTED_YET:
            texts = (
                lazy("This ballot is not counted yet"),
                lazy(
                    "The election is still open. Compare the number and the name with the "
                    "receipt, or vote once more."
                ),
            )
        case _:
            texts = (
                lazy("There is no such election"),
                lazy("If your receipt has a short name, enter that in place of the title."),
            )
    if answer.outcome in _MISSING and await _was_restored(ctx, ballot.election):
        texts = (*texts, _RESTORED)
    return ctx.show_message(*texts, status=409)


async def _render_receipt(
    ctx: RequestContext, ballot: SavedBallot, answer: CheckedBallot, *, fresh: bool
) -> Response:
    return ctx.render(
        "receipt.html",
        ballot=ballot,
        receipt=answer.receipt,
        fresh=fresh,
        following=fresh and await next_ballot(ctx, ballot.election),
        file=b64encode(_receipt_bytes(ballot, answer)).decode() if fresh else "",
        title=await _title_of(ctx, ballot.election),
        is_form=not fresh,  # a fresh one may answer the ballot, of which it repeats nothing
        path="/receipt" if fresh else "/check",
    )


async def _was_restored(ctx: RequestContext, name: str) -> bool:
    """Return whether a restore may have lost ballots, if the visitor can read the election now."""
    try:
        return (await ctx.site.elections.get(ctx.client, name)).election.HasField("restore")
    except QuorateError:
        return False


async def _title_of(ctx: RequestContext, name: str) -> str:
    """Return an election's title, or its name if the visitor cannot read that now."""
    try:
        return (await ctx.site.elections.get(ctx.client, name)).definition.title or name
    except QuorateError:
        return name


async def _check_ballot(ctx: RequestContext, ballot: SavedBallot) -> CheckedBallot:
    return await ctx.client.check_ballot(
        ballot.election, voter=ballot.voter, ballot_id=ballot.ballot_id
    )


def _last_ballot(ctx: RequestContext) -> SavedBallot | None:
    """Return the ballot in the cookie, or None if there is none or another voter is logged in."""
    match ctx.cookies.get_personal(ctx.request.cookies, "ballot"):
        case [str() as election, str() as number, str() as voter] if _is_ballot_id(number):
            is_own = ctx.session is None or ctx.session.voter == voter
            return SavedBallot(election, voter, bytes.fromhex(number)) if is_own else None
        case _:
            return None


def _is_ballot_id(text: str) -> bool:
    return _ID.fullmatch(text) is not None and len(text) % 2 == 0


ID_BYTES = 16


@page
async def ballot(ctx: RequestContext) -> Response:
    """Show the ballot form, empty or with the answers that the voter wants to change."""
    return await open_ballot(ctx, ctx.form.value("election") or ctx.query("name"))


async def open_ballot(ctx: RequestContext, name: str) -> Response:
    """Show the voter's ballot, or why they have none."""
    if ctx.session is None:
        return ctx.require_login()
    mine = await find_my_election(ctx, ctx.session, name)
    if needs_other_code(ctx.session, mine):
        return ctx.ask_for_own_code(election=name)
    if mine is None:
        return ctx.show_message(messages.NOT_YOURS, status=403)
    if mine.election.meeting:
        return redirect("/meeting", name=mine.election.meeting)
    if mine.election.sealed:
        return redirect("/booth/", name=name)
    return await _show_own_ballot(ctx, mine)


async def _show_own_ballot(ctx: RequestContext, mine: MyElection) -> Response:
    if mine.excluded:
        return ctx.show_message(*messages.EXCLUDED, status=403)
    if mine.on_paper and ElectionState(mine.election.state) in _NOT_OVER:
        return ctx.show_message(*messages.on_paper(ctx.site.settings.contact), status=409)
    now = await ctx.site.elections.get(ctx.client, mine.election.name, mine.election)
    if refusal := messages.why_not_open(now):
        title, *texts = refusal
        is_over = ElectionState(now.election.state) not in _NOT_OVER
        is_over = is_over and not now.election.paper.awaited
        return ctx.render(
            "message.html",
            409,
            title=title,
            texts=texts,
            again=None,
            ended=is_over and now.election,
            is_signed_in=bool(ctx.signed_in),
        )
    if mine.voted and not now.definition.revote:
        return ctx.show_message(*messages.VOTED, status=409)
    return await _show_ballot(ctx, now, voted=mine.voted, weight=mine.weight)


@page
async def check_ballot(ctx: RequestContext) -> Response:
    """Show the review page."""
    if ctx.session is None:
        return ctx.require_login()
    return await review(ctx, ctx.session)


async def review(ctx: RequestContext, session: Session) -> Response:
    """Show the review page under this session, or the receipt if the ballot is already cast."""
    name = ctx.form.value("election")
    ballot_id = form_id(ctx)
    if ballot_id is not None:
        checked = await ctx.client.check_ballot(name, voter=session.voter, ballot_id=ballot_id)
        if checked.outcome in _FOUND:
            return show_receipt(ctx, session, name, ballot_id)
    if await _has_other_code(ctx, session, name):
        return ctx.ask_for_own_code()
    now, answers, errors = await read_answers(ctx, name)
    if refusal := messages.why_not_open(now):
        ctx.session = session
        answer = ctx.show_message(*refusal, status=409)
        ctx.store_session(answer, session)
        return answer
    if errors:
        return await _show_ballot(ctx, now, 422, errors=errors, session=session)
    changes = count_ballot_changes(now.election)
    return ctx.render(
        "review.html",
        session=session,
        carried=carried(ctx.filled)
        | {"id": [(ballot_id or new_request_id()).hex()], "seen": [str(changes)]},
        has_changed=is_outdated(ctx.filled, changes),
        withdrawn=now.withdrawn,
        definition=now.definition,
        election=now.election,
        left_ms=messages.time_left_ms(now),
        read_token=_read_token(ctx, now),
        answers=[
            summarize_answer(question, answer, now.withdrawn.get(question.id, ()))
            for question, answer in zip(now.definition.questions, answers, strict=True)
        ],
    )


async def _has_other_code(ctx: RequestContext, session: Session, name: str) -> bool:
    """Return whether the login is not for this election: another tab may have replaced it."""
    try:
        now = await ctx.site.elections.get(ctx.client, name)
    except NotFound:
        if session.electorate:
            return True
        raise
    if session.electorate:
        return session.electorate != now.election.electorate
    if now.definition.codes != ELECTION_CODES:
        return False
    return needs_other_code(session, await find_my_election(ctx, session, name))


def _read_token(ctx: RequestContext, now: ElectionDetails) -> str:
    """Return the token for a page's script, which outlives the cookie and may ask another host."""
    return to_base64(ctx.reader.token(now.election.name)) if now.election.members_only else ""


@cross_origin
@page
async def time_left(ctx: RequestContext) -> Response:
    """Return what officers can change under an open ballot: the time left, and their notices."""
    try:
        now = await ctx.site.elections.get(ctx.client, ctx.query("name"))
    except NotFound:  # withdrawn
        return JSONResponse({"left_ms": 0})
    ends = now.election.end_time.ToDatetime(UTC)
    until = lazy("Open until %(when)s.", when=ends)
    localizer = ctx.site.renderer.localizers[ctx.language]
    return JSONResponse(
        {
            "left_ms": messages.time_left_ms(now),
            "ends": ends.isoformat(timespec="seconds"),
            "open_until": localizer.render(until),
            "notices": [each.text for each in now.election.corrections.notices],
        }
    )


@cross_origin
@page
async def cast(ctx: RequestContext) -> Response:
    """Cast a ballot, and show the outcome."""
    session = ctx.session
    ballot_id = form_id(ctx)
    if session is None:
        return ctx.require_login()
    if ballot_id is None:
        return await review(ctx, session)
    name = ctx.form.value("election")
    try:
        now, answers, errors = await read_answers(ctx, name)
        if is_outdated(ctx.filled, count_ballot_changes(now.election)):
            return await review(ctx, session)
        if errors:
            return await _show_ballot(ctx, now, 422, errors=errors)
        vote = [
            complete(question, answer, now.withdrawn.get(question.id, ()))
            for question, answer in zip(now.definition.questions, answers, strict=True)
        ]
        result = await ctx.client.cast_vote(name, vote, by=session.token, request_id=ballot_id)
    except (NotDone, Unknown):
        again = carried(ctx.filled)
        return ctx.show_message(*messages.UNKNOWN, status=503, again=again, action="/cast")
    except NotFound:
        return await review(ctx, session)
    if result.outcome == CastBallotOutcome.INVALID_TOKEN:
        raise Unauthenticated("the login has ended")
    if result.outcome != CastBallotOutcome.COUNTED:
        if result.outcome in _NOT_THEIRS and await _has_other_code(ctx, session, name):
            return ctx.ask_for_own_code()
        return ctx.show_message(*messages.refusal(result, ctx.site.settings.contact), status=409)
    saved = SavedBallot(name, session.voter, ballot_id)
    ctx.site.elections.keep_receipt(ctx.client, saved, result.receipt)
    answer = await _inline_receipt(ctx, saved) or redirect("/receipt")
    _remember(ctx, answer, session, saved)
    return answer


async def _inline_receipt(ctx: RequestContext, saved: SavedBallot) -> Response | None:
    """Return the page at /receipt, if a script prefers it to a redirect and it can be shown now."""
    if not ctx.prefers_page:
        return None
    with suppress(QuorateError):
        checked = await _check_last_ballot(ctx, saved)
        if checked.outcome == CheckBallotOutcome.COUNTED:
            answer = await _render_receipt(ctx, saved, checked, fresh=True)
            answer.headers["Content-Location"] = "/receipt"
            return answer
    return None


async def read_answers(
    ctx: RequestContext, name: str
) -> tuple[ElectionDetails, tuple[Answer, ...], list[AnswerError]]:
    """Return the election, the form's answers and their errors. No error rests on the cache."""
    now = await ctx.site.elections.get(ctx.client, name)
    answers, errors = read_ballot(now.definition.questions, ctx.filled, now.withdrawn)
    if errors:
        now = await ctx.site.elections.read(ctx.client, name)
        answers, errors = read_ballot(now.definition.questions, ctx.filled, now.withdrawn)
    return now, answers, errors


async def _show_ballot(  # noqa: PLR0913 - all but two are optional
    ctx: RequestContext,
    now: ElectionDetails,
    status: int = 200,
    *,
    errors: list[AnswerError] | None = None,
    voted: bool = False,
    weight: int = 0,
    session: Session | None = None,
) -> Response:
    voter = session or ctx.session
    seed = f"{now.election.name}\0{voter.voter if voter else ''}"
    questions = now.definition.questions
    statements = await ctx.site.attachments.statements(ctx.client, questions)
    return ctx.render(
        "ballot.html",
        status,
        session=session,
        now=now,
        left_ms=messages.time_left_ms(now),
        name=now.election.name,
        read_token=_read_token(ctx, now),
        filled=close_ranks(questions, ctx.filled, now.withdrawn),
        errors=errors or [],
        asked=tuple(lay_out(now.definition, seed, now.withdrawn)),
        is_common=not (ctx.filled or statements or any(each.shuffle for each in questions)),
        statements=statements,
        voted=voted,
        weight=weight,
    )


def form_id(ctx: RequestContext) -> bytes | None:
    """Return the request id of the ballot paper; None if there is none."""
    try:
        ballot_id = bytes.fromhex(ctx.form.value("id"))
    except ValueError:
        return None
    return ballot_id if len(ballot_id) == ID_BYTES else None
