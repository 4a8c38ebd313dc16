"""Desk views of printed letters, and of their table for a mail merge.

The local desk also writes them into the officer's folder. A hosted desk keeps only the form, and
makes the letters again for each download, so that no copies of the codes pile up on the server. Its
account log names the officer of each download.

A stored form is called a batch in the pages' queries, and is found by a random key.
"""

import asyncio
import re
import secrets
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from zoneinfo import ZoneInfo

from starlette.responses import FileResponse, Response, StreamingResponse

from quorate_client import LocalError, NotFound
from quorate_counting.publishing.code_count import Way
from quorate_office.accounts.model import EventKind
from quorate_office.elections import practice
from quorate_office.i18n import LANGUAGES
from quorate_office.letters.mailing import PAPERS
from quorate_office.mail import Kind
from quorate_office.mail.meeting_mail import kinds_for
from quorate_office.mail.printed import Printed
from quorate_office.mail.printing import PAGES_FILE, TABLE_FILE, Letters, Order, prepare_letters
from quorate_office.organisation.mail_account import SettingError
from quorate_office.results.code_count import record_all_shown, record_shown
from quorate_office.roll.code_log import Channel
from quorate_office.votes.lookup import running_votes
from quorate_office.votes.vote import Vote
from quorate_web.desk.account_log import record
from quorate_web.desk.fields import FieldError
from quorate_web.desk.mail.mail_state import site_for, subject_of, uses_lasting_codes
from quorate_web.desk.mail.notice import open_with_notice
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.state import DeskSite, keep_recent
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page

REQUIRED = {
    "organisation": lazy("Enter your organisation's name."),
    "entrances": lazy("Enter the address of the voting site."),
}
"""The error for each field that must not be empty."""
_PARTS_PER_CHUNK = 1000
_FOLDER_NAME = re.compile(r"letters-[0-9]{8}-[0-9]{6}(-[0-9]{1,9})?")
"""The names that `Letters.write_new_folder` gives. No other folder is served."""
_LETTER_POLICY = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'"


class _UnopenedLetters(dict[str, Printed]):
    """The letters that were written and not yet opened, by their folder's name.

    They count as printed only once the officer opens them.
    """


@dataclass(frozen=True, kw_only=True)
class LettersPage(Page):
    """The form for printed letters."""

    template = "desk/mail/letters.html"

    election: Vote | None
    is_practice: bool
    elections: Sequence[Vote]
    """The elections to choose from, if the request names none."""
    has_lasting_codes: bool
    """Whether to offer letters for all elections to come."""
    kinds: Sequence[Kind]
    """The kinds of letter to choose from. Only a meeting has any."""
    only_name: str
    """The name of the one member who gets a letter, or ""."""
    errors: Sequence[FieldError]
    filled: FormFields


@dataclass(frozen=True, kw_only=True)
class PrintedPage(Page):
    """The links to the prepared letters, with their warnings."""

    template = "desk/mail/printed.html"

    prepared: Letters
    election_name: str
    batch: str
    folder: Path | None
    """Where the local desk has written them."""
    skipped: Sequence[tuple[Text, Sequence[str]]]
    """Each reason for getting no letter, with the voters' names."""


def parse_order(form: Form, desk: DeskSite) -> Order:
    """Read the form for letters. An unknown kind, language or paper size gives the default."""
    only = form.text("only")
    language = form.value("language")
    paper = form.value("paper")
    kind = form.value("kind")
    return Order(
        organisation=form.text("organisation"),
        contact=form.text("contact"),
        sites=form.value("entrances").split(),
        election=form.value("election") or None,
        only=[only] if only else [],
        not_mailed=not only and form.value("who") == "not-mailed",
        language=language if language in LANGUAGES else desk.organisation.language,
        paper=paper if paper in PAPERS else "a4",
        zone=ZoneInfo(desk.settings.time_zone),
        kind=Kind(kind) if kind in set(Kind) else Kind.INVITATION,
    )


@desk_page
async def letters(ctx: DeskContext) -> Response:
    """Show the form for letters, filled in from the organisation's settings."""
    organisation = ctx.desk.organisation
    name = ctx.query("election")
    groups = (await subject_of(ctx, name)).groups if name else ()
    who = ctx.query("who") or "not-mailed"
    fields = {
        "election": name,
        "kind": ctx.query("kind"),
        "only": ctx.query("only"),
        "who": "everybody" if practice.is_practice(groups) else who,
        "organisation": organisation.name,
        "contact": organisation.contact,
        "entrances": site_for(ctx.desk, organisation, groups),
        "language": ctx.member_language,
    }
    return await _show_form(ctx, Form({field: [value] for field, value in fields.items()}))


async def _show_form(ctx: DeskContext, form: Form, *errors: FieldError) -> Response:
    name = form.value("election")
    election = await subject_of(ctx, name) if name else None
    kinds = (
        kinds_for(election) if election and (election.meeting or election.annulled_because) else ()
    )
    if kinds and form.value("kind") not in kinds:
        form = Form({**form.fields, "kind": [kinds[0]]})
    page = LettersPage(
        kinds=kinds,
        election=election,
        is_practice=election is not None and practice.is_practice(election.groups),
        only_name=await _display_name(ctx, form.value("only")),
        elections=await ctx.desk.run(running_votes),
        has_lasting_codes=not name and await uses_lasting_codes(ctx),
        errors=errors,
        filled=form.fields,
    )
    return ctx.render_page(page, 422 if errors else 200)


async def _display_name(ctx: DeskContext, login: str) -> str:
    """Return a member's name, or the login id itself if the code list lacks it."""
    if not login:
        return ""
    codes = await asyncio.to_thread(ctx.desk.codes)
    letter = codes.get(login)
    return letter.display_name if letter else login


@desk_page
async def write(ctx: DeskContext) -> Response:
    """Write the letters, and offer to print them."""
    desk = ctx.desk
    form = ctx.form_with_site("entrances")
    errors = [FieldError(name, text) for name, text in REQUIRED.items() if not form.text(name)]
    if errors:
        return await _show_form(ctx, form, *errors)
    if page := await open_with_notice(ctx, form.value("election"), parse_order(form, desk).kind):
        return page
    folder = None
    try:
        prepared = await _prepare(desk, form)
        if not desk.hosted:
            folder = await asyncio.to_thread(lambda: prepared.write_new_folder(desk.codes()))
    except LocalError as error:
        return await _show_form(ctx, form, FieldError(_field_of(error), describe_error(error)))
    await asyncio.to_thread(prepared.remember_sender, desk.folder)

    if folder and prepared.printed:
        keep_recent(ctx.officer_state.of(_UnopenedLetters), folder.name, prepared.printed)
    batch = secrets.token_urlsafe(9)
    keep_recent(ctx.officer_state.letter_forms, batch, form.fields)
    skipped = prepared.recipients.others
    printed_page = PrintedPage(
        prepared=prepared,
        election_name=form.value("election"),
        batch=batch,
        folder=folder,
        skipped=[(error_text(reason), names) for reason, names in skipped.items()],
    )
    return ctx.render_page(printed_page)


def _field_of(error: LocalError) -> str:
    """Return the form's field at which to show an error of `prepare_letters`."""
    if not isinstance(error, SettingError):
        return "who"
    return "entrances" if error.field == "sites" else error.field


async def _prepare(desk: DeskSite, form: Form) -> Letters:
    """Return the letters that a form asks for. Raises LocalError."""
    order = parse_order(form, desk)
    return await desk.run(lambda client: prepare_letters(client, desk.codes(), order))


@desk_page
async def printable(ctx: DeskContext) -> Response:
    """Show the letters of a `batch` or in a `folder`, for the browser to print."""
    headers = {"Content-Security-Policy": _LETTER_POLICY}
    if batch := ctx.query("batch"):
        if batch not in ctx.officer_state.letter_forms:
            return _show_forgotten(ctx)
        prepared = await _prepare_download(ctx, batch, Channel.PRINTED)
        return _stream(prepared.pages(), "text/html", headers)
    folder_name = ctx.query("folder")
    file = ctx.desk.folder / folder_name / PAGES_FILE
    if not _FOLDER_NAME.fullmatch(folder_name) or not file.is_file():
        raise NotFound("the letters were deleted")
    # A hosted desk writes no such folder, so it cannot tell whose codes are in it.
    await asyncio.to_thread(record_all_shown, ctx.desk.folder, Way.LETTERS)
    await record(ctx, EventKind.CODES_DOWNLOADED, ctx.officer)
    await _note_as_printed(ctx, ctx.officer_state.of(_UnopenedLetters).pop(folder_name, None))
    return FileResponse(file, headers=headers)


@desk_page
async def table(ctx: DeskContext) -> Response:
    """Download the letters of a `batch` as a table."""
    batch = ctx.query("batch")
    if batch not in ctx.officer_state.letter_forms:
        return _show_forgotten(ctx)
    prepared = await _prepare_download(ctx, batch, Channel.EXPORTED)
    headers = {"Content-Disposition": f'attachment; filename="{TABLE_FILE}"'}
    return _stream(prepared.table(), "text/csv", headers)


def _show_forgotten(ctx: DeskContext) -> Response:
    """Respond to a request for a batch that is too old, or that another desk has."""
    return ctx.show_message(
        lazy("This desk no longer has these letters"),
        lazy("Choose “Mail” and “Print letters” to make them again. The codes stay the same."),
        status=404,
    )


async def _prepare_download(ctx: DeskContext, batch: str, channel: Channel) -> Letters:
    """Make a batch's letters again, and record that the officer gets them."""
    desk = ctx.desk
    form = Form(ctx.officer_state.letter_forms[batch])
    prepared = await _prepare(desk, form)
    name = form.value("election")
    recipients = prepared.recipients.letters
    await desk.run(lambda client: record_shown(client, desk.codes(), name, Way.LETTERS, recipients))
    await record(ctx, EventKind.CODES_DOWNLOADED, ctx.officer)
    await _note_as_printed(ctx, prepared.printed, channel)
    return prepared


async def _note_as_printed(
    ctx: DeskContext, printed: Printed | None, channel: Channel = Channel.PRINTED
) -> None:
    if printed:
        await asyncio.to_thread(printed.save, ctx.desk.folder, channel)


def _stream(parts: Iterator[str], media_type: str, headers: dict[str, str]) -> Response:
    """Respond in large chunks, since Starlette fetches each chunk in a thread."""

    def chunks() -> Iterator[str]:
        while chunk := "".join(islice(parts, _PARTS_PER_CHUNK)):
            yield chunk

    return StreamingResponse(chunks(), media_type=media_type, headers=headers)
