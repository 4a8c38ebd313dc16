"""Desk views of printed letters, and of their table for a mail merge.

The local desk also writes them into the officer's folder. A hosted desk keeps only the form, and
makes the letters anew for each download, so that no copies of the codes pile up on the server. Its
account log names the officer of each download.
"""

import asyncio
import re
import secrets
from collections.abc import Iterator
from itertools import islice
from zoneinfo import ZoneInfo

from starlette.responses import FileResponse, Response, StreamingResponse

from quorate_client import LocalError, NotFound
from quorate_office.accounts.model import EventKind
from quorate_office.elections import practice
from quorate_office.i18n import LANGUAGES
from quorate_office.letters.mailing import PAPERS
from quorate_office.mail.printed import Printed
from quorate_office.mail.printing import PAGES_FILE, TABLE_FILE, Letters, Order, prepare_letters
from quorate_office.organisation.mail_account import SettingError
from quorate_web.desk.account_log import record
from quorate_web.desk.fields import FieldError
from quorate_web.desk.mail.mail_state import site_for, subject_of, uses_lasting_codes
from quorate_web.desk.paging import current_elections
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.state import DeskSite, keep_recent
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.errors import error_text

REQUIRED = {
    "organisation": lazy("Enter your organisation's name."),
    "entrances": lazy("Enter the address of the voting site."),
}
_PARTS_PER_CHUNK = 1000
_FOLDER = re.compile(r"letters-[0-9]{8}-[0-9]{6}(-[0-9]{1,9})?")
_LETTER_POLICY = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'"


class _Unopened(dict[str, Printed]):
    """The letters that were written and not yet opened, by their folder's name."""


@desk_page
async def letters(ctx: DeskContext) -> Response:
    """Show the form for letters, filled in from the organisation's settings."""
    organisation = ctx.desk.organisation
    name = ctx.query("election")
    groups = (await subject_of(ctx, name)).groups if name else ()
    fields = {
        "election": name,
        "only": ctx.query("only"),
        "who": "everybody" if practice.is_practice(groups) else ctx.query("who") or "not-mailed",
        "organisation": organisation.name,
        "contact": organisation.contact,
        "entrances": site_for(ctx.desk, organisation, groups),
        "language": ctx.member_language,
    }
    return await _form(ctx, {field: [value] for field, value in fields.items()})


async def _form(ctx: DeskContext, filled: FormFields, *errors: FieldError) -> Response:
    name = form_value(filled, "election")
    only = form_value(filled, "only")
    election = await subject_of(ctx, name) if name else None
    letter = (await asyncio.to_thread(ctx.desk.codes)).get(only) if only else None
    return ctx.render_desk(
        "mail/letters.html",
        422 if errors else 200,
        election=election,
        elections=await current_elections(ctx),
        errors=errors,
        filled=filled,
        has_lasting_codes=not name and await uses_lasting_codes(ctx),
        is_practice=election is not None and practice.is_practice(election.groups),
        only=letter.display_name if letter else only,
    )


@desk_page
async def write(ctx: DeskContext) -> Response:
    """Write the letters, and offer to print them."""
    desk = ctx.desk
    filled = ctx.filled
    if missing := [name for name in REQUIRED if not form_value(filled, name).strip()]:
        return await _form(ctx, filled, *(FieldError(name, REQUIRED[name]) for name in missing))
    try:
        done = await _prepare(desk, filled)
        folder = None
        if not desk.hosted:
            folder = await asyncio.to_thread(lambda: done.write_new_folder(desk.codes()))
    except LocalError as failure:
        field = failure.field if isinstance(failure, SettingError) else "who"
        error = FieldError("entrances" if field == "sites" else field, describe_error(failure))
        return await _form(ctx, filled, error)
    await asyncio.to_thread(done.remember_sender, desk.folder)
    if folder and done.printed:
        keep_recent(ctx.own.of(_Unopened), folder.name, done.printed)
    keep_recent(ctx.own.letter_forms, batch := secrets.token_urlsafe(9), filled)
    return ctx.render_desk(
        "mail/printed.html",
        batch=batch,
        done=done,
        folder=folder,
        election=form_value(filled, "election"),
        others=[(error_text(reason), names) for reason, names in done.found.others.items()],
    )


async def _prepare(desk: DeskSite, filled: FormFields) -> Letters:
    """Return the letters that a form asks for. Raises LocalError."""
    only, language, paper = (form_value(filled, name) for name in ("only", "language", "paper"))
    order = Order(
        organisation=form_value(filled, "organisation").strip(),
        contact=form_value(filled, "contact").strip(),
        sites=form_value(filled, "entrances").split(),
        election=form_value(filled, "election") or None,
        only=[only.strip()] if only.strip() else [],
        not_mailed=not only.strip() and form_value(filled, "who") == "not-mailed",
        language=language if language in LANGUAGES else desk.organisation.language,
        paper=paper if paper in PAPERS else "a4",
        zone=ZoneInfo(desk.settings.time_zone),
    )
    return await desk.run(lambda client: prepare_letters(client, desk.codes(), order))


@desk_page
async def printable(ctx: DeskContext) -> Response:
    """Show the letters of a `batch` or in a `folder`, for the browser to print."""
    headers = {"Content-Security-Policy": _LETTER_POLICY}
    if ctx.query("batch") not in {"", *ctx.own.letter_forms}:
        return _forgotten(ctx)
    if ctx.query("batch"):
        return _streamed((await _batch(ctx)).pages(), "text/html", headers)
    file = ctx.desk.folder / ctx.query("folder") / PAGES_FILE
    if not _FOLDER.fullmatch(ctx.query("folder")) or not file.is_file():
        raise NotFound("the letters were deleted")
    await record(ctx, EventKind.CODES_DOWNLOADED, ctx.officer)
    await _note(ctx, ctx.own.of(_Unopened).pop(ctx.query("folder"), None))
    return FileResponse(file, headers=headers)


@desk_page
async def table(ctx: DeskContext) -> Response:
    """Download the letters of a `batch` as a table."""
    if ctx.query("batch") not in ctx.own.letter_forms:
        return _forgotten(ctx)
    headers = {"Content-Disposition": f'attachment; filename="{TABLE_FILE}"'}
    return _streamed((await _batch(ctx)).table(), "text/csv", headers)


def _forgotten(ctx: DeskContext) -> Response:
    """Answer for a form that is too old, or that another desk got."""
    return ctx.show_message(
        lazy("This desk no longer has these letters"),
        lazy("Choose “Mail” and “Print letters” to make them again. The codes stay the same."),
        status=404,
    )


async def _batch(ctx: DeskContext) -> Letters:
    prepared = await _prepare(ctx.desk, ctx.own.letter_forms[ctx.query("batch")])
    await record(ctx, EventKind.CODES_DOWNLOADED, ctx.officer)
    await _note(ctx, prepared.printed)
    return prepared


async def _note(ctx: DeskContext, printed: Printed | None) -> None:
    if printed:
        await asyncio.to_thread(printed.save, ctx.desk.folder)


def _streamed(parts: Iterator[str], media_type: str, headers: dict[str, str]) -> Response:
    """Respond in large chunks, since each is fetched in a thread."""
    chunks = iter(lambda: "".join(islice(parts, _PARTS_PER_CHUNK)), "")
    return StreamingResponse(chunks, media_type=media_type, headers=headers)
