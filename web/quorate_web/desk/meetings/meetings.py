"""Desk views of meetings as a whole: the list, and a meeting's settings."""

from collections.abc import Sequence
from hashlib import sha256

from starlette.responses import Response

from quorate_client import InvalidRequest, LocalError, Meeting, MeetingState, VoteState
from quorate_client.validation import from_microseconds, parse_time, timestamp
from quorate_common.messages import Message
from quorate_counting.definition import (
    ELECTION_CODES,
    LASTING_CODES,
    MAX_TITLE_BYTES,
    MEMBERS,
    PUBLIC,
)
from quorate_counting.questions import MAX_TEXT_BYTES, QuestionError
from quorate_counting.rules import Quorum
from quorate_office.meetings import weighting
from quorate_office.meetings.chairing import delete_meeting
from quorate_office.meetings.changes import change_terms, create_meeting, with_paper
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates.export import read_link
from quorate_record.meetings import ID_BYTES, MAX_PROXIES_HELD, MeetingTerms
from quorate_web.desk.elections.drafts import count_groups
from quorate_web.desk.elections.election_form import groups_in, names_for
from quorate_web.desk.elections.question_form import rule_fields, rule_table
from quorate_web.desk.fields import (
    FieldError,
    FormError,
    read_number,
    read_paragraphs,
    read_timestamp,
    written,
)
from quorate_web.desk.mail.mail_state import site_for
from quorate_web.desk.meetings.meeting_request import (
    after_saving,
    back_to,
    meeting_action,
    meeting_name,
    read_meeting,
    refusal_text,
    require_confirmed,
)
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

_ORDER = {MeetingState.OPEN: 0, MeetingState.PLANNED: 1, MeetingState.ENDED: 2}
WEIGHTED = {True: "yes", False: "no", None: ""}
"""The values of the field `weighted`."""


@desk_page
async def meetings(ctx: DeskContext) -> Response:
    """List the meetings, the running ones first."""
    found = [each async for each in ctx.client.list_meetings()]
    in_order = sorted(found, key=lambda each: (_ORDER[each.state], -each.starts_us))
    return ctx.render_desk("meetings/list.html", meetings=in_order)


@desk_page
async def settings(ctx: DeskContext) -> Response:
    """Show a meeting's settings, or the form for a new meeting."""
    if meeting_name(ctx):
        meeting = await read_meeting(ctx)
        return await _form(ctx, meeting, _fields_of(meeting, ctx.zone))
    usual = {"max_proxies": ["0"], "quorum_counts": ["represented"], "check_in": ["self"]}
    usual |= {"codes": [ELECTION_CODES], "audience": [MEMBERS]}
    return await _form(ctx, None, {**usual, "groups": list(await count_groups(ctx))})


def _fields_of(meeting: Meeting, zone: str) -> FormFields:
    terms = meeting.terms
    quorum = meeting.terms.quorum
    fields = {
        **rule_fields("quorum", quorum.as_json() if quorum else {}),
        "check_in": "self" if terms.self_check_in else "door",
        "description": terms.description,
        "max_proxies": str(terms.max_proxies),
        "paper": "yes" if terms.paper else "",
        "quorum_counts": quorum.counts if quorum else "represented",
        "starts": written(from_microseconds(terms.starts_us), zone) if terms.starts_us else "",
        "title": terms.title,
        "weighted": WEIGHTED[weighting.rule_of(meeting)],
    }
    return {name: [value] for name, value in fields.items()} | {"groups": list(terms.groups)}


async def _form(
    ctx: DeskContext,
    meeting: Meeting | None,
    filled: FormFields,
    errors: Sequence[FieldError] = (),
) -> Response:
    sizes = await count_groups(ctx)

    def asks_weighting(directory: Directory) -> bool:
        matters = form_value(filled, "weighted") or directory.counts(sizes).is_weighted
        return bool(matters) and weighting.can_store_rule(directory.client)

    return ctx.render_desk(
        "meetings/settings.html",
        422 if errors else 200,
        asks_access=meeting is None and await ctx.desk.run(weighting.can_store_rule),
        asks_weighting=await ctx.desk.members(asks_weighting),
        auditors_links=await _auditors_links(ctx, meeting) if meeting else [],
        errors=errors,
        filled=filled,
        groups=dict.fromkeys(groups_in(filled), 0) | sizes,
        has_weights=await ctx.desk.members(lambda it: it.counts(sizes).is_weighted),
        meeting=meeting,
        notice=None,
        uses_lasting=meeting is None and await _uses_lasting_codes(ctx),
        zone=ctx.zone,
    )


async def _uses_lasting_codes(ctx: DeskContext) -> bool:
    async for each in ctx.client.list_meetings():
        if (await ctx.client.get_meeting(each.name)).terms.codes != ELECTION_CODES:
            return True
    return False


async def _auditors_links(ctx: DeskContext, meeting: Meeting) -> list[tuple[str, str]]:
    """Return the title and the link of each result that is for members only."""
    site = site_for(ctx.desk, ctx.desk.organisation, meeting.terms.groups)
    published = [each for each in meeting.votes if each.state == VoteState.PUBLISHED]
    if not (meeting.members_only and site and published):
        return []
    token = await ctx.client.get_read_token(meeting.name)
    return [(each.draft.title, read_link(site, each.name, token)) for each in published]


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Create a meeting, or change its settings."""
    meeting = await read_meeting(ctx) if meeting_name(ctx) else None
    if ctx.query("options"):
        return await _form(ctx, meeting, ctx.filled)
    try:
        terms = _read_terms(ctx)
        return await (_change(ctx, meeting, terms) if meeting else _create(ctx, terms))
    except FormError as invalid:
        return await _form(ctx, meeting, ctx.filled, invalid.errors)
    except (MeetingRefused, LocalError) as error:
        return await _form(ctx, meeting, ctx.filled, [FieldError("save", refusal_text(error))])
    except InvalidRequest as error:
        return await _form(ctx, meeting, ctx.filled, [FieldError("save", error_text(str(error)))])


async def _create(ctx: DeskContext, terms: MeetingTerms) -> Response:
    names = names_for(terms.title)
    name, warnings = await ctx.desk.run(
        lambda it: create_meeting(it, ctx.desk.codes(), terms, names, ctx.action_id)
    )
    return after_saving(ctx, warnings, name)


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


def read_weighted(filled: FormFields) -> bool | None:
    """Return the form's choice of weighting, if it has one."""
    return {"yes": True, "no": False}.get(form_value(filled, "weighted"))


def _read_terms(ctx: DeskContext) -> MeetingTerms:
    """Return the form's settings, with an id that follows from the form. Raises FormError."""
    filled = ctx.filled
    title = " ".join(form_value(filled, "title").split())
    description = read_paragraphs(form_value(filled, "description"))
    if not title:
        raise FormError(FieldError("title", lazy("Fill in this field.")))
    check_length("title", title, MAX_TITLE_BYTES)
    check_length("description", description, MAX_TEXT_BYTES)
    if not (groups := groups_in(filled)):
        raise FormError(FieldError("groups", lazy("Choose at least one group.")))
    most = read_number("max_proxies", form_value(filled, "max_proxies").strip() or "0")
    if most > MAX_PROXIES_HELD:
        error = lazy("Enter a whole number from 0 to %(most)s.", most=MAX_PROXIES_HELD)
        raise FormError(FieldError("max_proxies", error))
    starts_us = 0
    codes = form_value(filled, "codes")
    if starts := form_value(filled, "starts"):
        moment = parse_time(read_timestamp("starts", starts, ctx.zone))
        starts_us = timestamp(moment, "starts").ToMicroseconds()
    terms = MeetingTerms(
        meeting_id=sha256(ctx.action_id).digest()[:ID_BYTES],
        title=title,
        groups=tuple(sorted(groups)),
        quorum=_read_quorum(filled),
        max_proxies=most,
        self_check_in=form_value(filled, "check_in") != "door",
        starts_us=starts_us,
        description=description,
        weighted=read_weighted(filled),
        codes=codes if codes in {ELECTION_CODES, LASTING_CODES} else "",
        audience=MEMBERS if form_value(filled, "audience") == MEMBERS else PUBLIC,
        officers_see_voters=bool(form_value(filled, "officers_see_voters")),
    )
    return with_paper(terms, allowed=bool(form_value(filled, "paper")))


def check_length(field: str, text: str, most: int) -> None:
    """Raise FormError if a text has more than `most` bytes."""
    if (size := len(text.encode())) > most:
        message = Message("is too long", code="too-long", size=size, most=most)
        raise FormError(FieldError(field, error_text(message)))


def _read_quorum(filled: FormFields) -> Quorum | None:
    if form_value(filled, "quorum").strip() in {"", "0"}:
        return None
    rule = rule_table("quorum", {name: form_value(filled, name) for name in filled})
    try:
        return Quorum.from_json(rule | {"counts": form_value(filled, "quorum_counts")})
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
