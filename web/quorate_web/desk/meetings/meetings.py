"""Desk views of meetings as a whole: the list, and a meeting's settings."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from hashlib import sha256

from starlette.responses import Response

from quorate_client import (
    InvalidRequest,
    LocalError,
    Meeting,
    MeetingState,
    MeetingSummary,
)
from quorate_client.validation import from_microseconds, timestamp
from quorate_common.messages import Message
from quorate_counting.definition import (
    ELECTION_CODES,
    LASTING_CODES,
    MAX_TITLE_BYTES,
    MEMBERS,
    PUBLIC,
)
from quorate_counting.fields import QuestionError
from quorate_counting.questions import MAX_TEXT_BYTES
from quorate_counting.rules import Quorum
from quorate_office.elections import practice
from quorate_office.elections.capacity import left_out_warnings
from quorate_office.elections.usual_groups import usual_groups
from quorate_office.mail.untold import Untold
from quorate_office.meetings import weighting
from quorate_office.meetings.chairing import delete_meeting
from quorate_office.meetings.changes import change_terms, create_meeting
from quorate_office.meetings.copying import copy_meeting
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.meetings.settings_overview import SettingsOverview, read_settings_overview
from quorate_office.terms import USUAL_AUDIENCE, USUAL_CODES, USUAL_QUORUM_COUNTS, Chosen
from quorate_record.meetings import ID_BYTES, MAX_PROXIES_HELD, MeetingTerms
from quorate_web.desk.elections.drafts import count_groups
from quorate_web.desk.elections.election_form import groups_in, names_for
from quorate_web.desk.elections.question_form import rule_fields, rule_table
from quorate_web.desk.fields import DeskForm, FieldError, FormError, format_timestamp
from quorate_web.desk.mail.mail_state import site_for, untold_cancellations
from quorate_web.desk.meetings.meeting_request import (
    after_saving,
    back_to,
    meeting_action,
    meeting_name,
    read_meeting,
    refusal_text,
)
from quorate_web.desk.request import DeskContext, desk_page, require_confirmed
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

_ORDER = {MeetingState.OPEN: 0, MeetingState.PLANNED: 1, MeetingState.ENDED: 2}
WEIGHTED = {True: "yes", False: "no", None: ""}
"""The values of the field `weighted`."""


@dataclass(frozen=True, kw_only=True)
class MeetingsPage(Page):
    """The list of all meetings."""

    template = "desk/meetings/list.html"

    meetings: Sequence[MeetingSummary]
    cancellations: Sequence[Untold]
    """The deleted meetings whose members have not been told."""


@dataclass(frozen=True, kw_only=True)
class SettingsPage(Page):
    """The form for a meeting's terms."""

    template = "desk/meetings/settings.html"

    meeting: Meeting | None
    """None for a new meeting."""
    filled: FormFields
    errors: Sequence[FieldError]
    groups: Mapping[str, int]
    """The groups to choose from, with their numbers of members."""
    zone: str
    overview: SettingsOverview


@desk_page
async def meetings(ctx: DeskContext) -> Response:
    """List the meetings, the running ones first."""
    summaries = [summary async for summary in ctx.client.list_meetings()]
    if not practice.is_running(ctx.desk.folder):
        summaries = [summary for summary in summaries if not _is_past_rehearsal(summary)]
    summaries.sort(key=lambda summary: (_ORDER[summary.state], -summary.starts_us))
    page = MeetingsPage(meetings=summaries, cancellations=await untold_cancellations(ctx))
    return ctx.render_page(page)


def _is_past_rehearsal(summary: MeetingSummary) -> bool:
    return summary.state == MeetingState.ENDED and practice.is_practice(summary.groups)


@desk_page
async def settings(ctx: DeskContext) -> Response:
    """Show a meeting's settings, or the form for a new meeting."""
    if meeting_name(ctx):
        meeting = await read_meeting(ctx)
        return await _show_form(ctx, meeting, _fields_of(meeting, ctx.zone))
    if ctx.query("copy"):
        original = await ctx.client.get_meeting(ctx.query("copy"))
        return await _show_form(ctx, None, _fields_of_copy(original, ctx.zone))
    defaults = {
        "quorum_counts": [USUAL_QUORUM_COUNTS],
        "check_in": ["self"],
        "codes": [USUAL_CODES],
        "audience": [USUAL_AUDIENCE],
        "groups": await _usual_groups(ctx),
    }
    return await _show_form(ctx, None, defaults)


def _fields_of_copy(original: Meeting, zone: str) -> FormFields:
    """Return the form for a new meeting with the settings of another, and without its date."""
    terms = original.terms
    fields = {
        # Without `codes`, the original is from a time when nobody was asked about either.
        "audience": terms.audience if terms.codes else USUAL_AUDIENCE,
        "codes": terms.codes or USUAL_CODES,
        "copy": original.name,
        "officers_see_voters": "yes" if terms.officers_see_voters else "",
        "starts": "",
    }
    return {**_fields_of(original, zone), **{name: [value] for name, value in fields.items()}}


def _fields_of(meeting: Meeting, zone: str) -> FormFields:
    """Return the form as a meeting's terms fill it in."""
    terms = meeting.terms
    quorum = terms.quorum
    fields = {
        **rule_fields("quorum", quorum.as_json() if quorum else {}),
        "check_in": "self" if terms.self_check_in else "door",
        "description": terms.description,
        "max_proxies": str(terms.max_proxies or ""),
        "paper": "yes" if terms.paper else "",
        "proxies": "yes" if terms.max_proxies else "no",
        "quorum_counts": quorum.counts if quorum else USUAL_QUORUM_COUNTS,
        "roll_call": "yes" if terms.roll_call else "",
        "starts": format_timestamp(from_microseconds(terms.starts_us), zone)
        if terms.starts_us
        else "",
        "title": terms.title,
        "weighted": WEIGHTED[weighting.rule_of(meeting)],
    }
    return {name: [value] for name, value in fields.items()} | {"groups": list(terms.groups)}


async def _show_form(
    ctx: DeskContext,
    meeting: Meeting | None,
    filled: FormFields,
    errors: Sequence[FieldError] = (),
) -> Response:
    sizes = await count_groups(ctx)
    site = site_for(ctx.desk, ctx.desk.organisation, meeting.terms.groups) if meeting else ""
    has_rule = Form(filled).is_set("weighted")
    overview = await ctx.desk.members(
        lambda directory: read_settings_overview(directory, meeting, sizes, site, has_rule=has_rule)
    )
    page = SettingsPage(
        meeting=meeting,
        filled=filled,
        errors=errors,
        groups=dict.fromkeys(groups_in(filled), 0) | sizes,
        zone=ctx.zone,
        overview=overview,
    )
    return ctx.render_page(page, 422 if errors else 200)


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Create a meeting, or change its settings."""
    meeting = await read_meeting(ctx) if meeting_name(ctx) else None
    if ctx.query("options"):  # the switch "Show all options" posts the form, to keep its values
        return await _show_form(ctx, meeting, ctx.filled)
    # The id follows from the form, so sending the form twice makes one meeting.
    meeting_id = sha256(ctx.action_id).digest()[:ID_BYTES]
    try:
        terms = parse_terms(ctx.form, meeting_id, ctx.zone)
        if meeting is None:
            return await _create(ctx, terms)
        return await _change(ctx, meeting, terms)
    except FormError as invalid:
        errors = invalid.errors
    except (MeetingRefused, LocalError) as error:
        errors = (FieldError("save", refusal_text(error)),)
    except InvalidRequest as error:
        errors = (FieldError("save", error_text(str(error))),)
    return await _show_form(ctx, meeting, ctx.filled, errors)


async def _usual_groups(ctx: DeskContext) -> list[str]:
    sizes = await count_groups(ctx)
    return await ctx.desk.run(lambda client: usual_groups(client, sizes, is_meeting=True))


async def _create(ctx: DeskContext, terms: MeetingTerms) -> Response:
    names = names_for(terms.title)
    chosen = Chosen(
        is_public=ctx.form.value("audience") == PUBLIC,
        counts_ballots=ctx.form.value("quorum_counts") == "ballots",
    )
    create = partial(create_meeting, chosen=chosen)
    if ctx.form.is_set("copy"):
        original = await ctx.client.get_meeting(ctx.form.value("copy"))
        create = partial(copy_meeting, original=original, chosen=chosen)
    name, warnings = await ctx.desk.run(
        lambda client: create(client, ctx.desk.codes(), terms, names, ctx.action_id)
    )
    left_out = left_out_warnings(await count_groups(ctx), terms.groups)
    return after_saving(ctx, [*warnings, *left_out], name)


async def _change(ctx: DeskContext, meeting: Meeting, terms: MeetingTerms) -> Response:
    changed = await ctx.desk.run(
        lambda client: change_terms(client, ctx.desk.codes(), meeting, terms)
    )
    if changed.withholds:
        choose = lazy(
            "Edit each secret vote, and choose “Count every ballot” or “Keep rare weights secret”."
        )
        texts = [
            lazy("Secret votes now count by weight"),
            choose,
            *map(error_text, changed.warnings),
        ]
        return back_to(ctx, "/meeting", "warn", texts)
    return after_saving(ctx, changed.warnings)


def read_weighted(form: Form) -> bool | None:
    """Return the form's choice of weighting, if it has one."""
    return {"yes": True, "no": False}.get(form.value("weighted"))


def parse_terms(form: DeskForm, meeting_id: bytes, zone: str) -> MeetingTerms:
    """Return the terms that the settings form states. Raises FormError."""
    title = " ".join(form.value("title").split())
    description = form.paragraphs("description")
    if not title:
        raise FormError(FieldError("title", lazy("Fill in this field.")))
    check_length("title", title, MAX_TITLE_BYTES)
    check_length("description", description, MAX_TEXT_BYTES)
    groups = groups_in(form.fields)
    if not groups:
        raise FormError(FieldError("groups", lazy("Choose at least one group.")))
    max_proxies = _parse_max_proxies(form)
    starts_us = 0
    if form.is_set("starts"):
        starts_us = timestamp(form.timestamp("starts", zone), "starts").ToMicroseconds()
    codes = form.value("codes")
    return MeetingTerms(
        meeting_id=meeting_id,
        title=title,
        groups=tuple(sorted(groups)),
        quorum=_parse_quorum(form),
        max_proxies=max_proxies,
        self_check_in=form.value("check_in") != "door",
        starts_us=starts_us,
        description=description,
        weighted=read_weighted(form),
        codes=codes if codes in {ELECTION_CODES, LASTING_CODES} else "",
        audience=MEMBERS if form.value("audience") == MEMBERS else PUBLIC,
        officers_see_voters=form.is_set("officers_see_voters"),
        roll_call=form.is_set("roll_call"),
        paper=form.is_set("paper"),
    )


def _parse_max_proxies(form: DeskForm) -> int:
    """Return how many proxies one member may hold. Raises FormError."""
    if form.value("proxies") != "yes":
        return 0
    count = form.number("max_proxies", default=0)
    if not 1 <= count <= MAX_PROXIES_HELD:
        error = lazy("Enter a whole number from 1 to %(most)s.", most=MAX_PROXIES_HELD)
        raise FormError(FieldError("max_proxies", error))
    return count


def check_length(field: str, text: str, most: int) -> None:
    """Raise FormError if a text has more than `most` bytes."""
    size = len(text.encode())
    if size > most:
        message = Message("is too long", code="too-long", size=size, most=most)
        raise FormError(FieldError(field, error_text(message)))


def _parse_quorum(form: Form) -> Quorum | None:
    if form.text("quorum") in {"", "0"}:
        return None
    rule = rule_table("quorum", {name: form.value(name) for name in form.fields})
    try:
        return Quorum.from_json(rule | {"counts": form.value("quorum_counts")})
    except QuestionError as error:
        message = Message(str(error), error.code, **error.params)
        raise FormError(FieldError("quorum", error_text(message))) from None


@meeting_action("/meeting")
async def delete(ctx: DeskContext) -> Response:
    """Delete a meeting that has not begun."""
    require_confirmed(ctx)
    await ctx.desk.run(lambda client: delete_meeting(client, ctx.desk.folder, meeting_name(ctx)))
    return redirect("/meetings")


@meeting_action("/meeting/settings")
async def disclose(ctx: DeskContext) -> None:
    """Make the meeting and its votes public, for good."""
    require_confirmed(ctx)
    require(await ctx.client.disclose(meeting_name(ctx), act_id=ctx.action_id))
