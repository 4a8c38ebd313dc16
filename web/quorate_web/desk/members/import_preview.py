"""The pages before an import: the file's encoding, its columns, doubtful lines, and the plan.

Each function shows its page, or passes on to the page that the list needs first.
"""

import asyncio
import secrets
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import date, datetime
from functools import partial

from babel.dates import format_date
from starlette.responses import Response

from quorate_client import Client, LocalError
from quorate_common.memory import return_freed_memory
from quorate_common.messages import Message
from quorate_counting.formats.readings import Reading
from quorate_office.i18n.shares_word import MAX_WORD_CHARS
from quorate_office.organisation.own_word import propose_word
from quorate_office.roll import importing
from quorate_office.roll.accounts import has_accounts
from quorate_office.roll.columns import HeaderError
from quorate_office.roll.csv_import import SUMMABLE
from quorate_office.roll.csv_table import EncodingError
from quorate_office.roll.filters import Filter
from quorate_office.roll.findings import Finding, summarize
from quorate_office.roll.first_line import FirstLine
from quorate_office.roll.import_settings import Remembered, is_familiar
from quorate_office.roll.inspection import Column, ListOverview, possible_readings
from quorate_office.roll.list_readings import worth_showing
from quorate_office.roll.matching import Doubt
from quorate_office.roll.shares.reading import UNCLEAR
from quorate_web.desk.fields import FieldError
from quorate_web.desk.members.import_dates import DateEffect, DateOffer
from quorate_web.desk.members.import_form import (
    Inspection,
    UploadedList,
    box_filters,
    further_filters,
    parse_choices,
    value_boxes,
)
from quorate_web.desk.members.import_state import MAX_SHOWN, officer_import, running_job
from quorate_web.desk.members.roll import UploadPage, frozen_until
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext
from quorate_web.desk.state import DeskSite
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page

NO_NAMES = FieldError("column-name", lazy("Choose the column with the names."))
_NO_DAY = lazy("Enter the day, or untick the box.")
_NOTES_ON_CHOICES = frozenset(
    {
        "column-suggested",
        "csv-unused-columns",
        "sheet-chosen",
        "filter-value-unknown",
        "group-default",
    }
)
"""Notes that repeat what the officer has just chosen."""
_ROUTINE_NOTES = frozenset({"csv-remark", "csv-repeated-header", "weights-summed"})
"""Notes that need no checking."""


@dataclass(frozen=True, kw_only=True)
class EncodingPage(Page):
    """The question which spelling is right, for a file that is not Unicode."""

    template = "desk/members/encoding.html"

    file_name: str
    readings: Mapping[str, str]
    """The encoding that gives each reading of a few doubtful cells."""


@dataclass(frozen=True, kw_only=True)
class ColumnsPage(Page):
    """The form that maps a file's columns to fields, and chooses who may vote."""

    template = "desk/members/columns.html"

    file_name: str
    overview: ListOverview
    last_import: Remembered
    unseen_columns: Sequence[Column]
    """The columns with values about which the officer has yet to decide."""
    doubts_headings: bool
    """Whether the first line is a member, or may be one."""
    last_filters: Mapping[str, Filter]
    """The last import's filters that need a box of their own, by the value of that box."""
    dates: Sequence[tuple[DateOffer, DateEffect]]
    """The offers to leave members out by a date, first those that need a look."""
    format_day: Callable[[date], str]
    groups: Sequence[str]
    has_accounts: bool
    has_weights: bool
    has_unticked: bool
    """Whether the rows with some value are left out."""
    filled: FormFields
    errors: Sequence[FieldError]


@dataclass(frozen=True, kw_only=True)
class DoubtsPage(Page):
    """The question, for each doubtful line, whether it is an existing member."""

    template = "desk/members/doubts.html"

    doubts: Sequence[Doubt]
    is_conflict: bool
    """Whether the officer has given one member to two lines."""


@dataclass(frozen=True, kw_only=True)
class FindingsReport:
    """A list's errors and notes as the plan shows them, and the questions that they raise."""

    errors: Sequence[tuple[Finding, Text]]
    warnings: Sequence[tuple[Finding, Text]]
    remarks: Sequence[Text]
    """The notes that need no checking."""
    can_sum: bool
    """Whether adding up each owner's lines could cure some errors."""
    has_summed: bool
    share_with_unclear_mark: str
    """A share such as "1,250", whose mark may set off decimals or thousands."""
    share_with_two_meanings: Mapping[str, object] | None
    """The `share`, with its `first` and `second` meaning."""


@dataclass(frozen=True, kw_only=True)
class PlanPage(Page):
    """A list's errors, or the changes that importing it would make."""

    template = "desk/members/plan.html"

    file_name: str
    preview: importing.Preview
    report: FindingsReport
    columns: Sequence[Column]
    """The file's columns, if the officer could choose among them."""
    readings: Sequence[Reading]
    asks_removal: bool
    """Whether the officer must say what becomes of the members who are not in the list."""
    frozen_until: datetime | None
    proposed_word: str
    """The list's own word for shares, if the organisation has none and the officer may set it."""
    max_word_chars: int = MAX_WORD_CHARS
    key: str
    """The key with which the form starts this preview. It is empty if it cannot be started."""
    max_shown: int = MAX_SHOWN


def ask_for_file(ctx: DeskContext, *errors: FieldError) -> Response:
    """Show the form for uploading a list."""
    return ctx.render_page(UploadPage(errors=errors), 422 if errors else 200)


async def ask_for_columns(
    ctx: DeskContext, file: UploadedList, *errors: FieldError, may_skip: bool = False
) -> Response:
    """Show the form for the columns. With `may_skip`, a clear list goes on to its preview."""
    try:
        inspection = await asyncio.to_thread(file.inspect, ctx.desk)
    except EncodingError:
        return await _ask_for_encoding(ctx, file)
    except LocalError as error:
        return ask_for_file(ctx, FieldError("file", describe_error(error)))

    counts = await ctx.desk.members(lambda directory: directory.counts())
    fields = file.proposed_fields(ctx.desk, counts.real_groups)
    if may_skip and await _is_clear(ctx.desk, inspection, Form(fields)):
        file.fields = fields
        return await show_preview(ctx, file)

    overview = inspection.overview
    page = ColumnsPage(
        file_name=file.name,
        overview=overview,
        last_import=inspection.last_import,
        unseen_columns=inspection.unseen_columns(Form(fields)),
        doubts_headings=overview.first_line is not FirstLine.HEADINGS or not overview.has_headings,
        last_filters=further_filters(inspection),
        dates=await asyncio.to_thread(_date_effects, inspection, Form(fields)),
        format_day=partial(format_date, format="long", locale=ctx.language),
        groups=counts.real_groups,
        has_accounts=await asyncio.to_thread(lambda: has_accounts(ctx.desk.codes())),
        has_weights=counts.is_weighted or overview.may_have_weights,
        has_unticked=not set(fields["keep"]).issuperset(value_boxes(overview)),
        filled=fields,
        errors=errors,
    )
    return ctx.render_page(page, 422 if errors else 200)


def _date_effects(inspection: Inspection, form: Form) -> list[tuple[DateOffer, DateEffect]]:
    unticked = set(box_filters(form, inspection))
    offers = sorted(inspection.dates, key=lambda offer: not offer.needs_look)
    return [(offer, offer.effect(form, unticked)) for offer in offers]


async def _ask_for_encoding(ctx: DeskContext, file: UploadedList) -> Response:
    readings = await asyncio.to_thread(possible_readings, file.content)
    if readings:
        return ctx.render_page(EncodingPage(file_name=file.name, readings=readings), 422)
    unreadable = lazy("The letters in this file cannot be read. Save it as .xlsx.")
    return ask_for_file(ctx, FieldError("file", unreadable))


async def _is_clear(desk: DeskSite, inspection: Inspection, proposal: Form) -> bool:
    """Return whether the desk's proposal for the columns needs no word from the officer."""
    overview, last_import, _ = inspection
    has_group = proposal.is_set("group") or proposal.is_set("column-group")
    if not has_group or not proposal.is_set("column-name") or last_import.missing:
        return False
    if await asyncio.to_thread(lambda: any(offer.needs_look for offer in inspection.dates)):
        return False
    # Without headings, nothing shows that the columns are still in last year's order.
    may_lack_headings = overview.first_line in {FirstLine.MEMBER, FirstLine.MAYBE_MEMBER}
    if may_lack_headings or not overview.has_headings or inspection.unseen_columns(proposal):
        return False
    was_imported = await asyncio.to_thread(lambda: is_familiar(desk.codes(), overview))
    return overview.is_plain or (was_imported and len(overview.sheets) <= 1)


async def compare_with_roll(desk: DeskSite, file: UploadedList) -> importing.Preview:
    """Return what importing the file would do. Raises LocalError if it cannot be read."""
    choices = parse_choices(file.form)

    def compare(client: Client) -> importing.Preview:
        preview = importing.preview_import(client, desk.codes(), file.as_member_list(desk), choices)
        if not file.has_chosen_columns:
            return preview
        overview, last_import, _ = file.inspect(desk)
        settings = preview.settings._replace(seen=last_import.seen_with(overview))
        return replace(preview, settings=settings)

    return_freed_memory()
    return await desk.run(compare)


async def show_preview(ctx: DeskContext, file: UploadedList) -> Response:
    """Show the import's plan, unless the columns or some doubtful lines must be settled first."""
    officer_import(ctx).previews.clear()
    if file.has_chosen_columns and (errors := await _missing_days(ctx.desk, file)):
        return await ask_for_columns(ctx, file, *errors)
    try:
        preview = await compare_with_roll(ctx.desk, file)
    except LocalError as error:
        return await ask_for_columns(ctx, file, _field_error(error))

    plan = preview.plan
    # Errors come first, since the officer must correct them in the file.
    if not plan.wrong and (preview.former or preview.lost_columns):
        return await ask_for_columns(ctx, file)
    if not plan.wrong and plan.doubts:
        is_conflict = any(doubt.entry.line in preview.choices.answers for doubt in plan.doubts)
        return ctx.render_page(DoubtsPage(doubts=plan.doubts[:MAX_SHOWN], is_conflict=is_conflict))
    if preview.refusal and not plan.wrong:
        return await ask_for_columns(ctx, file, _field_error(preview.refusal))
    return await _show_plan(ctx, file, preview)


async def _missing_days(desk: DeskSite, file: UploadedList) -> list[FieldError]:
    try:
        inspection = await asyncio.to_thread(file.inspect, desk)
    except LocalError:
        return []  # the preview explains it
    ticked = [offer for offer in inspection.dates if file.form.is_set(offer.box)]
    return [FieldError(offer.day_field, _NO_DAY) for offer in ticked if not offer.day(file.form)]


async def _show_plan(ctx: DeskContext, file: UploadedList, preview: importing.Preview) -> Response:
    freeze_end = await frozen_until(ctx)
    is_removal_settled = preview.removed or preview.refusal or freeze_end
    asks_removal = bool(preview.plan.absent) and not is_removal_settled
    if freeze_end and not preview.removed:  # nobody can be removed, which the page says
        preview = preview.with_choices(remove_left_out=False)
    key = ""
    if (preview.has_work or asks_removal) and not running_job(ctx):
        key = secrets.token_hex(16)
        officer_import(ctx).previews[key] = preview
    if not preview.has_work and not preview.refusal:
        await asyncio.to_thread(_remember_decision, ctx.desk, file, preview)
    organisation = ctx.desk.organisation
    may_set_word = ctx.may("/settings", "POST")
    page = PlanPage(
        file_name=file.name,
        preview=preview,
        report=_report_findings(preview, has_chosen_columns=file.has_chosen_columns),
        columns=file.inspect(ctx.desk).overview.columns if file.has_chosen_columns else (),
        readings=worth_showing(preview.readings),
        asks_removal=asks_removal,
        frozen_until=freeze_end,
        proposed_word=propose_word(organisation, preview) if may_set_word else "",
        key=key,
    )
    return ctx.render_page(page, 422 if preview.plan.wrong else 200)


def _remember_decision(desk: DeskSite, file: UploadedList, preview: importing.Preview) -> None:
    """Keep a decision about values or dates that changes no member. No import follows for that."""
    if not file.has_chosen_columns:
        return
    inspection = file.inspect(desk)
    if inspection.dates or inspection.unseen_columns(file.form):
        preview.settings.save(desk.codes())


def _report_findings(preview: importing.Preview, *, has_chosen_columns: bool) -> FindingsReport:
    plan = preview.plan
    hidden_codes = {"filter-leaves-out"}  # The page lists those who are left out.
    if has_chosen_columns:
        hidden_codes |= _NOTES_ON_CHOICES
    findings = summarize(finding for finding in plan.findings if finding.code not in hidden_codes)
    routine = [finding for finding in findings if finding.code in _ROUTINE_NOTES]
    others = [finding for finding in findings if finding.code not in _ROUTINE_NOTES]

    first_by_code = {finding.code: finding.text for finding in reversed(findings)}
    unclear_mark = first_by_code.get("share-ambiguous")
    unclear_share = ""
    if isinstance(unclear_mark, Message):
        unclear_share = str(unclear_mark.params["share"]).strip("'")
    two_meanings = first_by_code.get(UNCLEAR)
    has_repeated_owners = not SUMMABLE.isdisjoint(first_by_code)
    return FindingsReport(
        errors=[(finding, error_text(finding.text)) for finding in others if finding.wrong],
        warnings=[(finding, error_text(finding.text)) for finding in others if not finding.wrong],
        remarks=[error_text(finding.text) for finding in routine],
        can_sum=has_repeated_owners and "weight" in plan.columns and not preview.shares.sums,
        has_summed="weights-summed" in first_by_code,
        share_with_unclear_mark=unclear_share,
        share_with_two_meanings=two_meanings.params if isinstance(two_meanings, Message) else None,
    )


def _field_error(error: LocalError) -> FieldError:
    """Return why a list cannot be read, at the form field that can fix it."""
    if isinstance(error, HeaderError):
        return NO_NAMES
    code = getattr(error.args[0], "code", "")
    if code == "removes-most-voters":
        field = "most"
    elif code in {"filter-leaves-nobody", "filter-dates-unclear", "import-day-needed"}:
        field = "filters"
    elif code.startswith("weight-unit-"):
        field = "column-weight"
    else:
        field = "column-name"
    return FieldError(field, describe_error(error))
