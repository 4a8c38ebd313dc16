"""Desk views of a meeting's minutes: the document, and the form for its names and notes."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from hashlib import sha256
from urllib.parse import urlencode
from zoneinfo import ZoneInfo

from starlette.responses import Response
from starlette.routing import Route

from quorate_client import Client, LocalError, Meeting
from quorate_office.meetings import minutes_notes
from quorate_office.meetings.minutes import Minutes, read_minutes, read_saved_notes
from quorate_office.meetings.minutes_page import Document, write_minutes
from quorate_office.votes.agenda_numbers import vote_numbers
from quorate_web.desk.documents import document_response
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.meetings.meeting_request import (
    MeetingFormPage,
    meeting_name,
    read_meeting,
    show_form,
)
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.form import Form
from quorate_web.server.request import redirect

_DOCUMENTS = {document.value: document for document in Document}


@dataclass(frozen=True, kw_only=True)
class NotesPage(MeetingFormPage):
    """The form for the officers' names and the chair's notes. Its maps are by field."""

    template = "desk/meetings/notes.html"

    saved: Mapping[str, str]
    seen: Mapping[str, str]
    """The digest of each text as the officer first saw it. The form sends it back."""
    limits: Mapping[str, int]
    officers: Sequence[str]
    """Names to suggest."""
    numbers: Mapping[str, str]
    """The agenda's numbers, by the name of the item."""
    vote_field: Callable[[str], str]
    earlier_field: Callable[[str], str]
    corrected_field: Callable[[str], str]
    withdrawn_field: Callable[[str], str]


@desk_page
async def minutes(ctx: DeskContext) -> Response:
    """Show the minutes so far, or the `document` that goes with them, to print or to save."""
    name = meeting_name(ctx)
    document = _DOCUMENTS.get(ctx.query("document"), Document.MINUTES)
    language = ctx.document_language

    def read(client: Client) -> Minutes:
        return read_minutes(
            client,
            ctx.desk.folder,
            ctx.desk.codes(),
            name,
            language=language,
            region=ctx.site.settings.region,
        )

    content = await ctx.desk.run(read)
    is_download = bool(ctx.query("download"))
    page = write_minutes(
        content,
        document=document,
        organisation=ctx.desk.organisation.name,
        language=language,
        zone=ZoneInfo(ctx.zone),
        links=() if is_download else _links(ctx, content.meeting, document),
        conventions=ctx.desk.organisation.conventions,
    )
    response = document_response(page)
    if is_download:
        response.headers["Content-Disposition"] = f'attachment; filename="{document}.html"'
    return response


def _links(ctx: DeskContext, meeting: Meeting, document: Document) -> list[tuple[str, str]]:
    """Return the texts and addresses of the bar above a document."""
    gettext = ctx.gettext
    query = urlencode({"name": meeting.name})
    chosen = f"&language={ctx.document_language}" if ctx.chosen_language else ""

    def url_of(other: Document, options: str = "") -> str:
        return f"/meeting/minutes?{query}&document={other}{options}{chosen}"

    save = (gettext("Save as a file"), url_of(document, "&download=yes"))
    if document is not Document.MINUTES:
        return [(gettext("Show the minutes"), url_of(Document.MINUTES)), save]
    links = [save, (gettext("Sheet for auditors"), url_of(Document.FOR_AUDITORS))]
    if meeting.is_attendance_deleted:
        return links
    return [(gettext("Enter the officers' names and notes"), f"/meeting/notes?{query}"), *links]


@desk_page
async def notes(ctx: DeskContext) -> Response:
    """Show the form for the officers' names and the chair's notes."""
    return await _show_form(ctx, await read_meeting(ctx))


@desk_page
async def save_notes(ctx: DeskContext) -> Response:
    """Save the fields that this officer has changed, so that another's changes stay."""
    meeting = await read_meeting(ctx)
    try:
        changed = parse_changed_notes(ctx.form, meeting)
    except FormError as invalid:
        return await _show_form(ctx, meeting, invalid.errors)
    folder = ctx.desk.folder
    await ctx.desk.run(lambda client: minutes_notes.save_notes(client, folder, meeting, changed))
    is_chairing = ctx.form.value("then") == "meeting"
    return redirect("/meeting" if is_chairing else "/meeting/minutes", name=meeting.name)


def parse_changed_notes(form: Form, meeting: Meeting) -> dict[str, str]:
    """Return the texts that differ from those that the form showed, by field. Raises FormError."""
    changed = dict[str, str]()
    errors = list[FieldError]()
    for field in minutes_notes.max_lengths(meeting):
        if field not in form:
            continue
        text = minutes_notes.tidy_note(field, form.value(field))
        if _digest(text) != form.value(f"seen-{field}"):
            changed[field] = text
        try:
            minutes_notes.check_note(meeting, field, text)
        except LocalError as error:
            errors.append(FieldError(field, describe_error(error)))
    if errors:
        raise FormError(*errors)
    return changed


async def _show_form(
    ctx: DeskContext, meeting: Meeting, errors: Sequence[FieldError] = ()
) -> Response:
    saved = await ctx.desk.run(lambda client: read_saved_notes(client, ctx.desk.folder, meeting))
    names = dict.fromkeys([ctx.officer, *saved.officers])
    limits = minutes_notes.max_lengths(meeting)
    # A form that is shown again keeps the digests that it was first shown with.
    seen = {
        field: ctx.form.value(f"seen-{field}") or _digest(saved.texts.get(field, ""))
        for field in limits
    }
    page = NotesPage(
        meeting=meeting,
        filled=ctx.filled,
        errors=errors,
        saved=saved.texts,
        seen=seen,
        limits=limits,
        officers=[name for name in names if name],
        numbers=vote_numbers(meeting),
        vote_field=minutes_notes.vote_field,
        earlier_field=minutes_notes.earlier_field,
        corrected_field=minutes_notes.corrected_field,
        withdrawn_field=minutes_notes.withdrawn_field,
    )
    return show_form(ctx, page)


def _digest(text: str) -> str:
    return sha256(text.encode(errors="replace")).hexdigest()[:16]


ROUTES = [
    Route("/meeting/minutes", minutes),
    Route("/meeting/notes", notes),
    Route("/meeting/notes", save_notes, methods=["POST"]),
]
