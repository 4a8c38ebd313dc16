"""Desk views of a meeting's minutes: the document, and the form for its names and notes."""

from collections.abc import Mapping, Sequence
from hashlib import sha256
from urllib.parse import urlencode
from zoneinfo import ZoneInfo

from starlette.responses import Response
from starlette.routing import Route

from quorate_client import Client, LocalError, Meeting
from quorate_office.agenda_numbers import vote_numbers
from quorate_office.meetings import minutes_notes
from quorate_office.meetings.minutes import Minutes, named_officers, read_minutes
from quorate_office.meetings.minutes_page import write_minutes
from quorate_web.desk.documents import document_response
from quorate_web.desk.fields import FieldError
from quorate_web.desk.meetings.meeting_request import meeting_name, read_meeting, show
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.request import redirect


@desk_page
async def minutes(ctx: DeskContext) -> Response:
    """Show the minutes so far, as a document to print or to save."""
    name = meeting_name(ctx)
    gettext = ctx.gettext
    language = ctx.document_language

    def read(client: Client) -> Minutes:
        return read_minutes(client, ctx.desk.folder, ctx.desk.codes(), name, language=language)

    found = await ctx.desk.run(read)
    query = urlencode({"name": name})
    chosen = f"&language={language}" if ctx.chosen else ""
    links = [(gettext("Save as a file"), f"/meeting/minutes?{query}&download=yes{chosen}")]
    if not found.meeting.is_attendance_deleted:
        links.insert(0, (gettext("Enter the officers' names and notes"), f"/meeting/notes?{query}"))
    page = write_minutes(
        found,
        organisation=ctx.desk.organisation.name,
        language=language,
        zone=ZoneInfo(ctx.zone),
        links=() if ctx.query("download") else links,
    )
    response = document_response(page)
    if ctx.query("download"):
        response.headers["Content-Disposition"] = 'attachment; filename="minutes.html"'
    return response


@desk_page
async def notes(ctx: DeskContext) -> Response:
    """Show the form for the officers' names and the chair's notes."""
    return await _show_form(ctx, await read_meeting(ctx))


@desk_page
async def save_notes(ctx: DeskContext) -> Response:
    """Save the fields that this officer has changed, so that another's changes stay."""
    meeting = await read_meeting(ctx)
    changed = dict[str, str]()
    errors = list[FieldError]()
    for field in filter(ctx.filled.__contains__, minutes_notes.max_lengths(meeting)):
        text = minutes_notes.tidy_note(field, ctx.form.value(field))
        if _digest(text) != ctx.form.value(f"seen-{field}"):
            changed[field] = text
        try:
            minutes_notes.check_note(meeting, field, text)
        except LocalError as error:
            errors.append(FieldError(field, describe_error(error)))
    if errors:
        return await _show_form(ctx, meeting, errors)
    await ctx.desk.run(lambda it: minutes_notes.save_notes(it, ctx.desk.folder, meeting, changed))
    is_chairing = ctx.form.value("then") == "meeting"
    return redirect("/meeting" if is_chairing else "/meeting/minutes", name=meeting.name)


async def _show_form(
    ctx: DeskContext, meeting: Meeting, errors: Sequence[FieldError] = ()
) -> Response:
    def read(client: Client) -> tuple[Mapping[str, str], list[str]]:
        logged = named_officers(client, meeting, client.read_audit_log())
        names = dict.fromkeys(filter(None, (ctx.officer, *(each.officer for each in logged))))
        return minutes_notes.read_notes(client, ctx.desk.folder, meeting), list(names)

    saved, officers = await ctx.desk.run(read)
    limits = minutes_notes.max_lengths(meeting)
    seen = {field: _digest(saved.get(field, "")) for field in limits}
    return show(
        ctx,
        "notes.html",
        meeting,
        422 if errors else 200,
        earlier_field=minutes_notes.earlier_field,
        errors=errors,
        filled=ctx.filled,
        limits=limits,
        numbers=vote_numbers(meeting),
        officers=officers,
        saved=saved,
        seen={field: ctx.form.value(f"seen-{field}") or it for field, it in seen.items()},
        vote_field=minutes_notes.vote_field,
    )


def _digest(text: str) -> str:
    return sha256(text.encode(errors="replace")).hexdigest()[:16]


ROUTES = [
    Route("/meeting/minutes", minutes),
    Route("/meeting/notes", notes),
    Route("/meeting/notes", save_notes, methods=["POST"]),
]
