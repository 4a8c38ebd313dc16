"""Filling in, reviewing and casting a ballot that is not sealed. `receipt.py` has the next page.

Rule 1. A ballot gets its request id on the review page and keeps it, so it counts once however
        often and wherever it is cast. A ballot that is changed gets a new id, so the voter is never
        told that a change counts when it does not.
Rule 2. The answers travel in the form. If the session has expired, they go through the next login.
Rule 3. A ballot with an id may have been cast before, whatever this attempt returns. The voter is
        told that it is not cast only if the cluster says so.
Rule 4. A login with the code of another election reaches no ballot. It is asked for the right one.
Rule 5. After a withdrawal or a notice that its review page lacked, a ballot is reviewed again.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC
from typing import NamedTuple

from starlette.responses import JSONResponse, Response

from quorate_client import (
    CastBallot,
    CastBallotOutcome,
    ElectionDetails,
    ElectionState,
    NotDone,
    NotFound,
    SetBallots,
    Unauthenticated,
    Unknown,
    new_request_id,
)
from quorate_client.files.ballot_file import SavedBallot
from quorate_client.models import count_ballot_changes
from quorate_counting.answers import Answer
from quorate_counting.definition import ELECTION_CODES
from quorate_counting.paper import complete
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Election, MyElection
from quorate_web.server import messages
from quorate_web.server.annulments import annulled_count_texts
from quorate_web.server.ballot_form import (
    AnswerError,
    AnswerSummary,
    BallotQuestion,
    Withdrawn,
    carried,
    close_ranks,
    is_outdated,
    lay_out,
    read_ballot,
    summarize_answer,
)
from quorate_web.server.form import FormFields
from quorate_web.server.page import Page
from quorate_web.server.request import RequestContext, cross_origin, page, redirect
from quorate_web.server.session import Session
from quorate_web.server.voter_pages import MessagePage
from quorate_web.site.views import receipt
from quorate_web.site.views.elections import (
    find_my_election,
    needs_other_code,
)
from quorate_web.site.views.last_ballot import advice_on_ballot, has_voted_here
from quorate_web.site.views.set_ballots import go_on

ID_BYTES = 16
_NOT_THEIRS = {CastBallotOutcome.GROUP_NOT_ALLOWED, CastBallotOutcome.ELECTION_NOT_FOUND}
_NOT_OVER = {ElectionState.ANNOUNCED, ElectionState.OPEN}


@dataclass(frozen=True, kw_only=True)
class BallotPage(Page):
    """The ballot form."""

    template = "ballot.html"

    name: str
    now: ElectionDetails
    """The election as it stands now."""
    left_ms: int
    read_token: str = field(repr=False)
    asked: tuple[BallotQuestion, ...]
    statements: Mapping[str, str]
    """The candidates' long statements, by their hash."""
    filled: FormFields
    errors: Sequence[AnswerError]
    is_common: bool
    """Whether the questions look the same for every voter, so that they are rendered once."""
    voted: bool
    advice: messages.MessageTexts = ()
    """About the ballot that a new one would replace."""
    weight: int
    has_rare_weight: bool
    """Whether the totals of a count by weight could reveal this voter's vote."""
    my_ballots: SetBallots | None = None
    """All of the voter's ballots, if this one is part of a set."""
    earlier_advice: messages.MessageTexts = ()
    """About those of them that another browser has cast."""


@dataclass(frozen=True, kw_only=True)
class ReviewPage(Page):
    """The voter's answers, with the button that casts them."""

    template = "review.html"

    election: Election
    left_ms: int
    read_token: str = field(repr=False)
    answers: Sequence[AnswerSummary]
    withdrawn: Withdrawn
    carried: FormFields
    """The ballot's fields, with its request id."""
    has_changed: bool
    """Whether the page comes a second time, because of rule 5."""


@dataclass(frozen=True, kw_only=True)
class NotOpenPage(MessagePage):
    """The reason why an election takes no ballots now."""

    ended: Election | None
    """The election, if it is over, not held, and waits for no paper ballots."""
    is_signed_in: bool


class FilledBallot(NamedTuple):
    """A submitted form's answers and their errors, with the election that they were read for."""

    details: ElectionDetails
    answers: tuple[Answer, ...]
    errors: list[AnswerError]


@page
async def ballot(ctx: RequestContext) -> Response:
    """Show the ballot form, empty or with the answers that the voter wants to change."""
    return await open_ballot(ctx, ctx.form.value("election") or ctx.query("name"))


async def open_ballot(ctx: RequestContext, name: str) -> Response:
    """Show the voter's ballot, or why they have none."""
    if ctx.session is None:
        return ctx.require_login()
    mine = await find_my_election(ctx, ctx.session, name)
    if mine is None and (removed := await ctx.show_removal(name, 403)):
        return removed
    if needs_other_code(ctx.session, mine):
        return ctx.ask_for_own_code(election=name)
    if mine is None:
        return ctx.show_message(messages.NOT_YOURS, status=403)
    if mine.election.meeting:
        return redirect("/meeting", name=mine.election.meeting)
    if mine.election.sealed:
        return redirect("/booth/", name=mine.election.part_of or name)
    if name == mine.election.part_of and (my_ballots := SetBallots.of(mine)):
        return await go_on(ctx, my_ballots)
    return await _show_own_ballot(ctx, mine)


async def _show_own_ballot(ctx: RequestContext, mine: MyElection) -> Response:
    if mine.excluded:
        return ctx.show_message(*messages.EXCLUDED, status=403)
    if any(ballot.election.name != mine.election.name for ballot in _ballots_left(mine)):
        ctx.unfinished_set = mine.election.part_of
    if mine.on_paper and ElectionState(mine.election.state) in _NOT_OVER:
        return ctx.show_message(*messages.on_paper(ctx.site.settings.contact), status=409)
    details = await ctx.site.elections.get(ctx.client, mine.election.name, mine.election)
    if refusal := messages.why_not_open(details):
        if details.election.annulled_because:
            refusal += annulled_count_texts(ctx, await ctx.client.get_results(mine.election.name))
        return _show_not_open(ctx, details.election, (*refusal, *_own_participation(ctx, mine)))
    if mine.voted and not details.definition.revote:
        return ctx.show_message(*messages.VOTED, *advice_on_ballot(ctx, mine), status=409)
    return await _show_ballot(ctx, details, mine=mine)


def _ballots_left(mine: MyElection) -> Sequence[MyElection]:
    my_ballots = SetBallots.of(mine)
    return my_ballots.left if my_ballots else ()


def _own_participation(ctx: RequestContext, mine: MyElection) -> messages.MessageTexts:
    """Return the paragraphs about a mark for paper, or a ballot that is not this browser's."""
    if mine.on_paper:
        return messages.NOTED_ON_PAPER, messages.if_wrong(ctx.site.settings.contact)
    advice = advice_on_ballot(ctx, mine)
    return (messages.IN_YOUR_NAME, *advice) if advice else ()


def _show_not_open(
    ctx: RequestContext, election: Election, refusal: messages.MessageTexts
) -> Response:
    title, *texts = refusal
    is_waiting = election.paper.awaited or election.held
    has_ended = ElectionState(election.state) not in _NOT_OVER and not is_waiting
    not_open = NotOpenPage(
        title=title,
        texts=texts,
        ended=election if has_ended else None,
        is_signed_in=bool(ctx.signed_in),
    )
    return ctx.render_page(not_open, 409)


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
        ballot = SavedBallot(name, session.voter, ballot_id)
        checked = await receipt.check_ballot(ctx, ballot)
        if checked.outcome in receipt.WAS_CAST:
            return receipt.redirect_to_receipt(ctx, session, ballot)
    if await _has_other_code(ctx, session, name):
        return await ctx.show_removal(name, 403) or ctx.ask_for_own_code()
    details, answers, errors = await read_answers(ctx, name)
    if refusal := messages.why_not_open(details):
        ctx.session = session
        if details.election.annulled_because:  # only that concerns one part of a set alone
            ctx.unfinished_set = details.election.part_of
        response = ctx.show_message(*refusal, status=409)
        ctx.store_session(response, session)
        return response
    if errors:
        return await _show_ballot(ctx, details, errors=errors, session=session)
    review_page = _review_page(ctx, details, answers, ballot_id or new_request_id())
    return ctx.render_page(review_page, session=session)


def _review_page(
    ctx: RequestContext, details: ElectionDetails, answers: Sequence[Answer], ballot_id: bytes
) -> ReviewPage:
    changes = count_ballot_changes(details.election)
    withdrawn = details.withdrawn
    summaries = [
        summarize_answer(question, answer, withdrawn.get(question.id, ()))
        for question, answer in zip(details.definition.questions, answers, strict=True)
    ]
    return ReviewPage(
        election=details.election,
        left_ms=messages.time_left_ms(details),
        read_token=_read_token(ctx, details),
        answers=summaries,
        withdrawn=withdrawn,
        carried=carried(ctx.filled) | {"id": [ballot_id.hex()], "seen": [str(changes)]},
        has_changed=is_outdated(ctx.filled, changes),
    )


async def _has_other_code(ctx: RequestContext, session: Session, name: str) -> bool:
    """Return whether the login is not for this election: another tab may have replaced it."""
    try:
        details = await ctx.site.elections.get(ctx.client, name)
    except NotFound:
        if session.electorate:  # The election may be for members only, and hidden from this code.
            return True
        raise
    if session.electorate:
        return session.electorate != details.election.electorate
    if details.definition.codes != ELECTION_CODES:
        return False
    return needs_other_code(session, await find_my_election(ctx, session, name))


def _read_token(ctx: RequestContext, details: ElectionDetails) -> str:
    """Return the token for a page's script, which outlives the cookie and may ask another host."""
    return (
        to_base64(ctx.reader.token(details.election.name)) if details.election.members_only else ""
    )


@cross_origin
@page
async def time_left(ctx: RequestContext) -> Response:
    """Return what officers can change under an open ballot: the time left, and their notices."""
    try:
        details = await ctx.site.elections.get(ctx.client, ctx.query("name"))
    except NotFound:  # The officers have withdrawn it.
        return JSONResponse({"left_ms": 0})
    ends = details.election.end_time.ToDatetime(UTC)
    return JSONResponse(
        {
            "left_ms": messages.time_left_ms(details),
            "ends": ends.isoformat(timespec="seconds"),
            "notices": [notice.text for notice in details.election.corrections.notices],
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
        details, answers, errors = await read_answers(ctx, name)
        if is_outdated(ctx.filled, count_ballot_changes(details.election)):  # rule 5
            return await review(ctx, session)
        if errors:
            return await _show_ballot(ctx, details, errors=errors)
        vote = [
            complete(question, answer, details.withdrawn.get(question.id, ()))
            for question, answer in zip(details.definition.questions, answers, strict=True)
        ]
        result = await ctx.client.cast_vote(name, vote, by=session.token, request_id=ballot_id)
    except (NotDone, Unknown):  # rule 3
        again = carried(ctx.filled)
        return ctx.show_message(*messages.UNKNOWN, status=503, again=again, action="/cast")
    except NotFound:
        return await review(ctx, session)
    if result.outcome == CastBallotOutcome.INVALID_TOKEN:
        raise Unauthenticated("the login has ended")
    if result.outcome != CastBallotOutcome.COUNTED:
        return await _show_refusal(ctx, session, details.election, result)
    saved = SavedBallot(name, session.voter, ballot_id)
    ctx.site.elections.keep_receipt(ctx.client, saved, result.receipt)
    return await receipt.respond_to_cast(ctx, session, saved)


async def _show_refusal(
    ctx: RequestContext, session: Session, election: Election, result: CastBallot
) -> Response:
    if result.outcome in _NOT_THEIRS and await _has_other_code(ctx, session, election.name):
        return ctx.ask_for_own_code()
    if result.outcome != CastBallotOutcome.ELECTION_CLOSED:  # a set's parts close together
        ctx.unfinished_set = election.part_of
    return ctx.show_message(*messages.refusal(result, ctx.site.settings.contact), status=409)


async def read_answers(
    ctx: RequestContext, name: str, fields: FormFields | None = None
) -> FilledBallot:
    """Read the form's answers for the election of this name, or those in `fields`."""
    filled = ctx.filled if fields is None else fields
    details = await ctx.site.elections.get(ctx.client, name)
    answers, errors = read_ballot(details.definition.questions, filled, details.withdrawn)
    if errors:  # The cached election may be outdated, and no error may rest on that.
        details = await ctx.site.elections.read(ctx.client, name)
        answers, errors = read_ballot(details.definition.questions, filled, details.withdrawn)
    return FilledBallot(details, answers, errors)


async def _show_ballot(
    ctx: RequestContext,
    details: ElectionDetails,
    *,
    mine: MyElection | None = None,
    errors: Sequence[AnswerError] = (),
    session: Session | None = None,
) -> Response:
    """Show the ballot form. Pass `session` if this response logs the voter in."""
    voter = session or ctx.session
    # A voter gets the same order of shuffled choices each time, from every web server.
    seed = f"{details.election.name}\0{voter.voter if voter else ''}"
    questions = details.definition.questions
    statements = await ctx.site.attachments.statements(ctx.client, questions)
    is_shuffled = any(question.shuffle for question in questions)
    my_ballots = None
    earlier_advice: messages.MessageTexts = ()
    if voter and details.election.part_of:
        listed = mine or await find_my_election(ctx, voter, details.election.name)
        my_ballots = SetBallots.of(listed) if listed else None
        if listed and my_ballots and my_ballots.cast_count and not has_voted_here(ctx, listed):
            earlier_advice = (
                messages.EARLIER_BALLOT,
                messages.if_not_you(ctx.site.settings.contact),
            )
    ballot_page = BallotPage(
        name=details.election.name,
        now=details,
        left_ms=messages.time_left_ms(details),
        read_token=_read_token(ctx, details),
        asked=tuple(lay_out(details.definition, seed, details.withdrawn)),
        statements=statements,
        filled=close_ranks(questions, ctx.filled, details.withdrawn),
        errors=errors,
        is_common=not (ctx.filled or statements or is_shuffled),
        voted=mine.voted if mine else False,
        advice=advice_on_ballot(ctx, mine) if mine else (),
        weight=mine.weight if mine else 0,
        has_rare_weight=mine is not None and not mine.has_common_weight,
        my_ballots=my_ballots,
        earlier_advice=earlier_advice,
    )
    return ctx.render_page(ballot_page, 422 if errors else 200, session=session)


def form_id(ctx: RequestContext) -> bytes | None:
    """Return the form's request id (rule 1), or None if it has no valid one."""
    try:
        ballot_id = bytes.fromhex(ctx.form.value("id"))
    except ValueError:
        return None
    return ballot_id if len(ballot_id) == ID_BYTES else None
