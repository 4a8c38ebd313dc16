"""Desk views for the tellers: typing the papers, checking their summary, and finishing."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from typing import TypeVar

from starlette.responses import Response

from quorate_client import LocalError, NotDone, Unknown
from quorate_common.messages import message_of
from quorate_office.paper import Poll, counting, typed
from quorate_office.paper.counting import Confirmation, Entry, Summary, UnconfirmedError
from quorate_office.paper.overviews import CountOverview, read_count_overview
from quorate_office.sharing import StoreConflictError
from quorate_office.votes.lookup import look_up_or_none
from quorate_proto.signing.encoding import to_json
from quorate_record.offline_votes import Papers
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.paging import TablePage, paginate
from quorate_web.desk.paper.paper_request import PollPage, poll_name, with_poll, with_whole_poll
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

T = TypeVar("T")
MAX_CLICKED_PAPERS = 10
_TO_REPEAT = (NotDone, Unknown, StoreConflictError)
"""These errors are no fault of the form, so `desk_page` responds to them."""
_UNSURE = lazy("Tick the box to confirm. This cannot be undone.")
_TELLER_FIELDS = ("teller1", "teller2")
_FIELD_BY_ERROR_CODE = {
    "paper-tellers": "teller1",
    "paper-missing": "missing",
    "paper-compare": "compared",
}
_CODES_WITHOUT_SUMMARY = {"paper-too-late", "paper-annulled", "paper-still-open"}
"""After these errors the poll does not wait for papers, so there is no summary to show again."""


@dataclass(frozen=True, kw_only=True)
class CountPage(PollPage):
    """The form for a paper or for totals, and what has been typed so far."""

    template = "desk/paper/count.html"

    overview: CountOverview
    entries: TablePage[Entry]
    has_buttons: bool
    """Whether the tellers click each paper's answer instead of typing it."""
    wants_totals: bool
    done: str
    """The id of the entry that was just added, or "removed"."""
    errors: Sequence[FieldError]
    filled: FormFields


@dataclass(frozen=True, kw_only=True)
class SummaryPage(PollPage):
    """The numbers that finishing would make final, and the form that confirms them."""

    template = "desk/paper/summary.html"

    summary: Summary
    warnings: Sequence[Text]
    errors: Sequence[FieldError]
    filled: FormFields


@dataclass(frozen=True, kw_only=True)
class BallotsPage(PollPage):
    """The ballots of a set, each with the state of its papers."""

    template = "desk/paper/ballots_of_set.html"

    has_unmarked: bool
    errors: Sequence[FieldError]


@desk_page
async def page(ctx: DeskContext) -> Response:
    """Show the forms for a paper and for totals, and what has been typed."""
    vote = await ctx.desk.run(partial(look_up_or_none, name=poll_name(ctx)))
    if vote is not None and vote.is_set:
        return await _show_ballots(ctx)
    return await _show_count(ctx)


async def _show_ballots(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    def read_page(poll: Poll) -> BallotsPage:
        has_unmarked = bool(counting.unmarked_parts(poll))
        return BallotsPage(poll=poll, has_unmarked=has_unmarked, errors=errors)

    return ctx.render_page(await with_whole_poll(ctx, read_page), 422 if errors else 200)


@desk_page
async def finish_unmarked(ctx: DeskContext) -> Response:
    """Stop waiting for papers in those ballots of a set in which nobody is marked."""
    if not confirmed(ctx):
        return await _show_ballots(ctx, [FieldError("finish", _UNSURE)])
    await with_whole_poll(ctx, counting.finish_unmarked)
    return redirect("/paper/count", name=poll_name(ctx))


async def _show_count(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    overview = await with_poll(ctx, read_count_overview)
    poll = overview.poll
    summary = overview.summary
    if summary and summary.is_confirmed:
        return redirect("/paper/summary", name=poll.name)
    count_page = CountPage(
        poll=poll,
        overview=overview,
        entries=paginate(ctx, summary.entries if summary else ()),
        has_buttons=summary is not None and not errors and _suits_buttons(poll, summary),
        wants_totals="totals" in ctx.form or bool(ctx.query("totals")),
        done=ctx.query("done"),
        errors=errors,
        filled=ctx.filled,
    )
    return ctx.render_page(count_page, 422 if errors else 200)


def _suits_buttons(poll: Poll, summary: Summary) -> bool:
    """Return whether a meeting has so few and simple papers that clicking beats typing."""
    question, *others = poll.definition.questions
    is_simple = not others and question.kind == "choosing" and question.max == 1
    if question.write_ins:  # there is no button for a written name
        return False
    return is_simple and bool(poll.election.meeting) and summary.marks <= MAX_CLICKED_PAPERS


class _FieldReader:
    """Reads a form's fields and collects their errors, so that the page can show them all."""

    def __init__(self, form: Form) -> None:
        self._form = form
        self._errors: list[FieldError] = []

    def read(self, field: str, parse: Callable[[str], T], fallback: T) -> T:
        try:
            return parse(self._form.value(field))
        except LocalError as error:
            self._errors.append(FieldError(field, describe_error(error)))
            return fallback

    def raise_errors(self) -> None:
        if self._errors:
            raise FormError(*self._errors)


def parse_paper(form: Form, poll: Poll) -> list[Papers]:
    """Read the form of one paper. Raises FormError."""
    fields = _FieldReader(form)
    if poll.definition.roll_call:
        mark = next((mark for mark in poll.marks if str(mark.member) == form.value("member")), None)
        if mark is None:
            raise FormError(FieldError("member", lazy("Choose the member named on the paper.")))
        weight = mark.weight
        member = mark.member
    else:
        weight = fields.read("share", partial(typed.read_weight, poll), 1)
        member = 0
    answers: list[typed.Given] = []
    for index, question in enumerate(poll.printed_questions):
        read_answer = partial(typed.read_answer, question, withdrawn=poll.withdrawn(question.id))
        answers.append(fields.read(f"answer{index}", read_answer, ()))
    fields.raise_errors()
    return [Papers(to_json(answers), 1, weight, member)]


def parse_totals(form: Form, poll: Poll) -> list[Papers]:
    """Read the form of totals, as papers that add up to them. Raises FormError and LocalError."""
    fields = _FieldReader(form)
    question = poll.definition.questions[0]
    read_total = partial(typed.read_total, question)
    weight = fields.read("share", partial(typed.read_weight, poll), 1)
    votes = [fields.read(f"total{index}", read_total, 0) for index in range(len(question.choices))]
    blank = fields.read("blank", typed.read_count, 0)
    spoilt = fields.read("spoilt", typed.read_count, 0)
    valid = fields.read("valid", typed.read_count, 0)
    written = fields.read("written", typed.read_written_totals, list[tuple[str, int]]())
    fields.raise_errors()
    return typed.expand_totals(
        poll, votes, blank=blank, spoilt=spoilt, valid=valid, weight=weight, written=written
    )


@desk_page
async def add_paper(ctx: DeskContext) -> Response:
    """Store one paper."""
    return await _add(ctx, parse_paper, first_field="answer0")


@desk_page
async def add_totals(ctx: DeskContext) -> Response:
    """Store the totals of one weight."""
    return await _add(ctx, parse_totals, first_field="total0")


async def _add(
    ctx: DeskContext, parse: Callable[[Form, Poll], list[Papers]], *, first_field: str
) -> Response:
    """Store a form's papers. An error about the whole form is shown at `first_field`."""

    def add(poll: Poll) -> bool:
        """Return whether a meeting's vote has all its papers now."""
        counting.add(poll, ctx.action_id, parse(ctx.form, poll))
        return bool(poll.election.meeting) and not counting.summarize(poll).missing

    try:
        is_complete = await with_poll(ctx, add)
    except FormError as invalid:
        return await _show_count(ctx, invalid.errors)
    except _TO_REPEAT:
        raise
    except LocalError as error:
        return await _show_count(ctx, [FieldError(first_field, describe_error(error))])
    if is_complete:
        return redirect("/paper/summary", name=poll_name(ctx))
    return _back_to_count(ctx, done=ctx.action_id.hex())


def _back_to_count(ctx: DeskContext, *, done: str) -> Response:
    return redirect("/paper/count", name=poll_name(ctx), totals=ctx.form.value("totals"), done=done)


@desk_page
async def remove(ctx: DeskContext) -> Response:
    """Delete a paper, or a set of totals."""
    entry_hex = ctx.form.value("entry")
    await with_poll(ctx, lambda poll: counting.remove_if_present(poll, entry_hex))
    return _back_to_count(ctx, done="removed")


@desk_page
async def summary_page(ctx: DeskContext) -> Response:
    """Show what finishing would make final."""
    return await _show_summary(ctx)


async def _show_summary(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    def build_page(poll: Poll) -> SummaryPage | None:
        if not poll.is_awaited:
            return None
        summary = counting.summarize(poll)
        return SummaryPage(
            poll=poll,
            summary=summary,
            warnings=[error_text(warning) for warning in summary.warnings],
            errors=errors,
            # The boxes come back empty, since the numbers that they confirm may have changed.
            filled={name: ctx.form.values(name) for name in _TELLER_FIELDS if name in ctx.form},
        )

    built_page = await with_poll(ctx, build_page)
    if built_page is None:
        return redirect("/paper/count", name=poll_name(ctx))
    return ctx.render_page(built_page, 422 if errors else 200)


def parse_confirmation(form: Form, *, is_sure: bool) -> Confirmation:
    """Read the form below the summary."""
    return Confirmation(
        seen=form.value("seen"),
        is_sure=is_sure,
        tellers=[form.value(name) for name in _TELLER_FIELDS],
        accepts_missing=form.is_set("missing"),
        has_compared=form.is_set("compared"),
    )


@desk_page
async def finish(ctx: DeskContext) -> Response:
    """Confirm the summary that the tellers have seen, send it, and let the count begin."""
    confirmation = parse_confirmation(ctx.form, is_sure=confirmed(ctx))

    def finish_poll(poll: Poll) -> Poll:
        counting.finish(poll, confirmation)
        return poll

    try:
        poll = await with_poll(ctx, finish_poll)
    except UnconfirmedError:
        return await _show_summary(ctx, [FieldError("finish", _UNSURE)])
    except _TO_REPEAT:
        raise
    except LocalError as error:
        code = getattr(message_of(error), "code", "")
        if code in _CODES_WITHOUT_SUMMARY:
            raise
        field = _FIELD_BY_ERROR_CODE.get(code, "numbers")
        return await _show_summary(ctx, [FieldError(field, describe_error(error))])
    if poll.election.meeting:
        return redirect("/meeting", name=poll.election.meeting)
    if poll.vote.is_part:
        return redirect("/paper/count", name=poll.vote.whole)
    return redirect("/election", name=poll.name)
