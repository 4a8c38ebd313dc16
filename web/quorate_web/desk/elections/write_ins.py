"""Desk views for the review of write-ins: the form, the preview of the result, and signing.

`write_in_form.py` has the form's fields.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple
from urllib.parse import urlencode

from starlette.responses import RedirectResponse, Response

from quorate_client import InvalidRequest, LocalError, NotDone, Unknown
from quorate_counting.publishing.sections import Section, sections
from quorate_office.write_ins import review as write_in_review
from quorate_office.write_ins.review import DecisionError, Preview, Review
from quorate_web.desk.elections.write_in_form import (
    REST_INVALID,
    QuestionRows,
    field_errors,
    lay_out,
    read_decisions,
)
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page

_MAX_LISTED_SPELLINGS = 50
"""The preview names so many spellings for one name, and counts the others."""


@dataclass(frozen=True, kw_only=True)
class WriteInsPage(Page):
    """The spellings, each with a menu of whom it counts for."""

    template = "desk/elections/write_ins.html"

    name: str
    title: str
    back_url: str
    is_needed: bool
    """Whether the result has no decision without the review."""
    questions: Sequence[QuestionRows]
    filled: FormFields
    errors: Sequence[FieldError]


class Tally(NamedTuple):
    """The spellings that count for one name. `name` is None for the invalid ones."""

    name: str | None
    spellings: Sequence[str]
    more: int


@dataclass(frozen=True, kw_only=True)
class WriteInsPreviewPage(Page):
    """The result that the decisions give, and the form that signs them."""

    template = "desk/elections/write_ins_preview.html"

    name: str
    outcomes: Sequence[tuple[Section, Sequence[Tally]]]
    warnings: Sequence[Text]
    carried: Mapping[str, str]
    """The decisions, as the form's fields."""
    errors: Sequence[FieldError]


@desk_page
async def form(ctx: DeskContext) -> Response:
    """Show the spellings. No decision is chosen at first."""
    review = await ctx.desk.run(partial(write_in_review.read_review, name=ctx.query("name")))
    write_in_review.require_open(review)
    return _show_form(ctx, review)


@desk_page
async def decide(ctx: DeskContext) -> Response:
    """Show the result that the decisions give, go back to them, or sign them."""
    try:
        review = await ctx.desk.run(
            partial(write_in_review.read_review, name=ctx.form.value("name"))
        )
    except NotDone as error:  # "Try again" keeps the decisions
        title = lazy("That cannot be done now")
        return ctx.show_message(title, describe_error(error), status=503, again=ctx.filled)
    signs = ctx.form.value("do") == "sign"
    if not (signs and review.is_signed):  # a form that is sent twice signs once
        write_in_review.require_open(review)
    if ctx.form.value("do") == "change":
        return _show_form(ctx, review)
    try:
        return await _preview_or_sign(ctx, review, signs=signs)
    except FormError as invalid:
        return _show_form(ctx, review, invalid.errors)
    except DecisionError as error:
        return _show_form(ctx, review, list(field_errors(review, error)))
    except Unknown:  # its page offers to find out
        raise
    except (LocalError, InvalidRequest, NotDone) as error:
        return _show_form(ctx, review, [FieldError("preview", describe_error(error))])


async def _preview_or_sign(ctx: DeskContext, review: Review, *, signs: bool) -> Response:
    decisions = read_decisions(review, ctx.form)
    if ctx.form.is_set(REST_INVALID):
        decisions = write_in_review.with_rest_invalid(review, decisions)
    if signs and confirmed(ctx):
        action_id = ctx.action_id
        act = await ctx.desk.run(
            lambda client: write_in_review.sign(client, review, decisions, action_id=action_id)
        )
        return ctx.after_action(act, lambda: RedirectResponse(_back_url(review), 303))

    preview = await ctx.desk.run(lambda client: write_in_review.preview(client, review, decisions))
    unconfirmed = FieldError("sign", lazy("Tick the box to confirm. This cannot be undone."))
    page = WriteInsPreviewPage(
        name=review.name,
        outcomes=_outcomes(ctx, preview),
        warnings=[error_text(warning) for warning in preview.warnings],
        carried=_decision_fields(ctx),
        errors=[unconfirmed] if signs else [],
    )
    return ctx.render_page(page, 422 if signs else 200)


def _show_form(ctx: DeskContext, review: Review, errors: Sequence[FieldError] = ()) -> Response:
    page = WriteInsPage(
        name=review.name,
        title=review.publication.title,
        back_url=_back_url(review),
        is_needed=review.publication.awaits_review,
        questions=lay_out(review, ctx.gettext),
        filled=ctx.filled,
        errors=errors,
    )
    return ctx.render_page(page, 422 if errors else 200)


def _back_url(review: Review) -> str:
    if review.meeting:
        return f"/meeting?{urlencode({'name': review.meeting})}"
    return f"/election?{urlencode({'name': review.name})}"


def _decision_fields(ctx: DeskContext) -> dict[str, str]:
    """Return the submitted fields that hold a decision."""
    fields = dict[str, str]()
    for field in ctx.filled:
        if field not in {"id", "name", "do", "sure"} and ctx.form.is_set(field):
            fields[field] = ctx.form.value(field)
    return fields


def _outcomes(ctx: DeskContext, preview: Preview) -> list[tuple[Section, Sequence[Tally]]]:
    """Return each reviewed question's result, with the spellings behind each of its names."""
    publication = preview.publication
    all_sections = sections(publication, ctx.gettext)
    outcomes = list[tuple[Section, Sequence[Tally]]]()
    for question, section in zip(publication.definition.questions, all_sections, strict=True):
        if question.id not in preview.decisions:
            continue
        tallies = list[Tally]()
        for name, spellings in preview.spellings_by_name(question.id).items():
            listed = spellings[:_MAX_LISTED_SPELLINGS]
            tallies.append(Tally(name, listed, more=len(spellings) - len(listed)))
        outcomes.append((section, tallies))
    return outcomes
