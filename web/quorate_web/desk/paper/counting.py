"""Desk views for the tellers: typing the papers, their summary, and finishing."""

from collections.abc import Callable, Sequence
from functools import partial
from typing import TypeVar

from starlette.responses import Response

from quorate_client import LocalError, NotDone, Unknown
from quorate_common.messages import message_of
from quorate_counting.paper import offered
from quorate_office.paper import Poll, counting, marking, typed
from quorate_office.paper.counting import Summary
from quorate_office.refusal import Refused
from quorate_office.sharing import StoreConflictError
from quorate_proto.signing.encoding import to_json
from quorate_record.offline_votes import Papers
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.paging import paginate
from quorate_web.desk.paper.paper_request import poll_name, show, with_poll
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.form import form_value
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

T = TypeVar("T")
MAX_CLICKED_PAPERS = 10
_TO_REPEAT = (NotDone, Unknown, StoreConflictError)
_FIELDS = {"paper-tellers": "teller1", "paper-missing": "missing", "paper-compare": "compared"}


@desk_page
async def page(ctx: DeskContext) -> Response:
    """Show the forms for a paper and for totals, and what has been typed."""
    return await _show_count(ctx)


async def _show_count(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    def read(poll: Poll) -> tuple[Poll, Summary | None, dict[int, str]]:
        if not poll.is_awaited:
            return poll, None, {}
        members = [each.member for each in poll.marks if poll.definition.roll_call]
        names = {each.member: each.name for each in marking.by_members(poll, members)}
        return poll, counting.summarize(poll), {each: str(each) for each in members} | names

    poll, summary, names = await with_poll(ctx, read)
    if summary and summary.is_confirmed:
        return redirect("/paper/summary", name=poll.name)
    entered = {each.member for each in summary.stack} if summary else set[int]()
    waiting = (
        {it.member for it in poll.marks if not it.counted} - entered if summary else set[int]()
    )
    questions = poll.definition.questions
    return show(
        ctx,
        "count.html",
        poll,
        422 if errors else 200,
        answers_of=counting.answers_of,
        done=ctx.query("done"),
        errors=errors,
        filled=ctx.filled,
        has_buttons=summary and not errors and _suits_buttons(poll, summary),
        names=names,
        offered=[offered(each, poll.withdrawn(each.id)) for each in questions],
        page=paginate(ctx, summary.entries if summary else ()),
        summary=summary,
        takes_totals=typed.takes_totals(poll),
        uses_totals="totals" in ctx.filled or bool(ctx.query("totals")),
        waiting=sorted(((each, names.get(each, "")) for each in waiting), key=lambda it: it[1]),
    )


def _suits_buttons(poll: Poll, summary: Summary) -> bool:
    """Return whether a meeting has so few and simple papers that clicking beats typing."""
    question, *others = poll.definition.questions
    is_simple = not others and question.kind == "choosing" and question.max == 1
    return is_simple and bool(poll.election.meeting) and summary.marks <= MAX_CLICKED_PAPERS


class _Fields:
    """Reads a form's fields, and collects their errors."""

    def __init__(self, ctx: DeskContext) -> None:
        self._filled, self._errors = ctx.filled, list[FieldError]()

    def read(self, field: str, reader: Callable[[str], T], instead: T) -> T:
        try:
            return reader(form_value(self._filled, field))
        except LocalError as error:
            self._errors.append(FieldError(field, describe_error(error)))
            return instead

    def check(self) -> None:
        if self._errors:
            raise FormError(*self._errors)


def _read_paper(ctx: DeskContext, poll: Poll) -> list[Papers]:
    fields = _Fields(ctx)
    vote = list[typed.Given]()
    weight = member = 0
    if poll.definition.roll_call:
        marks = [it for it in poll.marks if str(it.member) == ctx.form.value("member")]
        if not marks:
            raise FormError(FieldError("member", lazy("Choose the member named on the paper.")))
        weight = marks[0].weight
        member = marks[0].member
    else:
        weight = fields.read("share", lambda text: typed.read_weight(poll, text), 1)
    for at, question in enumerate(poll.definition.questions):
        reader = partial(typed.read_answer, question, withdrawn=poll.withdrawn(question.id))
        vote.append(fields.read(f"answer{at}", reader, ()))
    fields.check()
    return [Papers(to_json(vote), 1, weight, member)]


def _read_totals(ctx: DeskContext, poll: Poll) -> list[Papers]:
    fields = _Fields(ctx)
    choices = range(len(poll.definition.questions[0].choices))
    weight = fields.read("share", lambda text: typed.read_weight(poll, text), 1)
    votes = [fields.read(f"total{at}", typed.read_count, 0) for at in choices]
    others = {key: fields.read(key, typed.read_count, 0) for key in ("blank", "spoilt", "valid")}
    fields.check()
    return typed.expand_totals(poll, votes, weight=weight, **others)


@desk_page
async def add_paper(ctx: DeskContext) -> Response:
    """Store one paper."""
    return await _add(ctx, _read_paper, "answer0")


@desk_page
async def add_totals(ctx: DeskContext) -> Response:
    """Store the totals of one weight."""
    return await _add(ctx, _read_totals, "total0")


async def _add(
    ctx: DeskContext, read: Callable[[DeskContext, Poll], list[Papers]], first: str
) -> Response:
    def add(poll: Poll) -> bool:
        """Return whether a meeting's vote has all its papers now."""
        counting.add(poll, ctx.action_id, read(ctx, poll))
        return bool(poll.election.meeting) and not counting.summarize(poll).missing

    try:
        if await with_poll(ctx, add):
            return redirect("/paper/summary", name=poll_name(ctx))
    except FormError as invalid:
        return await _show_count(ctx, invalid.errors)
    except _TO_REPEAT:
        raise
    except LocalError as error:
        return await _show_count(ctx, [FieldError(first, describe_error(error))])
    totals = ctx.form.value("totals")
    return redirect("/paper/count", name=poll_name(ctx), totals=totals, done=ctx.action_id.hex())


@desk_page
async def remove(ctx: DeskContext) -> Response:
    """Delete a paper, or a set of totals."""

    def delete(poll: Poll) -> None:
        for each in counting.summarize(poll).entries:
            if each.id.hex() == ctx.form.value("entry"):
                counting.remove(poll, each.id)

    await with_poll(ctx, delete)
    totals = ctx.form.value("totals")
    return redirect("/paper/count", name=poll_name(ctx), totals=totals, done="removed")


@desk_page
async def summary_page(ctx: DeskContext) -> Response:
    """Show what finishing would make final."""
    return await _show_summary(ctx)


async def _show_summary(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    poll, summary = await with_poll(
        ctx, lambda it: (it, counting.summarize(it) if it.is_awaited else None)
    )
    if summary is None:
        return redirect("/paper/count", name=poll.name)
    kept = {key: ctx.filled[key] for key in ("teller1", "teller2") if key in ctx.filled}
    return show(
        ctx,
        "summary.html",
        poll,
        422 if errors else 200,
        errors=errors,
        filled=kept,
        summary=summary,
        warnings=[error_text(each) for each in summary.warnings],
    )


@desk_page
async def finish(ctx: DeskContext) -> Response:
    """Confirm the summary that the tellers have seen, send it, and let the count begin."""

    def work(poll: Poll) -> Poll:
        try:
            if poll.is_awaited:
                _confirm(ctx, poll)
        except Refused as refusal:  # a second click, or another desk, has confirmed it
            if refusal.outcome != "ALREADY_CONFIRMED":
                raise
        counting.send(poll)
        return poll

    try:
        poll = await with_poll(ctx, work)
    except FormError as invalid:
        return await _show_summary(ctx, invalid.errors)
    except _TO_REPEAT:
        raise
    except LocalError as error:
        code = getattr(message_of(error), "code", "")
        if code in {"paper-too-late", "paper-annulled", "paper-still-open"}:
            raise
        field = _FIELDS.get(code, "numbers")
        return await _show_summary(ctx, [FieldError(field, describe_error(error))])
    if meeting := poll.election.meeting:
        return redirect("/meeting", name=meeting)
    return redirect("/election", name=poll.name)


def _confirm(ctx: DeskContext, poll: Poll) -> None:
    summary = counting.summarize(poll)
    if summary.marks and not summary.is_confirmed:
        if summary.seen != ctx.form.value("seen"):
            raise counting.changed()
        if not confirmed(ctx):
            unsure = lazy("Tick the box to confirm. This cannot be undone.")
            raise FormError(FieldError("finish", unsure))
    counting.confirm(
        poll,
        summary,
        tellers=[ctx.form.value(key) for key in ("teller1", "teller2")],
        accepts_missing=ctx.form.is_set("missing"),
        has_compared=ctx.form.is_set("compared"),
    )
