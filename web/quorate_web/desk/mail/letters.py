"""Desk views of printed letters, and of their table for a mail merge.

The local desk also writes them into the officer's folder. A hosted desk keeps only the form, and
makes the letters anew for each download, so that no copies of the codes pile up on the server. Its
account log names the officer of each download.
"""

import asyncio
import re
import secrets
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime
from itertools import chain, count, islice
from pathlib import Path
from typing import NamedTuple
from zoneinfo import ZoneInfo

from starlette.responses import FileResponse, Response, StreamingResponse

from quorate_client import Client, LocalError, NotFound
from quorate_common.address import is_local_url
from quorate_office import practice
from quorate_office.accounts.store import AccountStore
from quorate_office.i18n import LANGUAGES
from quorate_office.letters.mailing import (
    PAPERS,
    Mailing,
    Recipients,
    election_from_cluster,
    find_recipients,
    parse_root_url,
)
from quorate_office.letters.render import fits_letter, write_folder, write_pages, write_table
from quorate_office.mail import Kind, Mailer
from quorate_office.mail_account import SettingError, check_line, checking
from quorate_office.organisation import MAX_NAME_CHARS, Organisation
from quorate_office.roll.credentials import CodeList
from quorate_proto.signing.confusables import spellings
from quorate_web.desk.fields import FieldError
from quorate_web.desk.mail.mail_state import site_for, subject_of
from quorate_web.desk.paging import current_elections
from quorate_web.desk.refusals import DeskError, describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.state import DeskSite, keep_recent
from quorate_web.server.forms import FormFields, form_value
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.errors import error_text

REQUIRED = {
    "organisation": lazy("Enter your organisation's name."),
    "entrances": lazy("Enter the address of the voting site."),
}
PAGES_FILE, TABLE_FILE = "letters.html", "merge.csv"
_PARTS_PER_CHUNK = 1000
_FOLDER = re.compile(r"letters-[0-9]{8}-[0-9]{6}(-[0-9]{1,9})?")
_LETTER_POLICY = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'"


class Letters(NamedTuple):
    """The letters' settings and recipients."""

    mailing: Mailing
    found: Recipients
    language: str
    paper: str

    def pages(self) -> Iterator[str]:
        """Yield the letters as HTML."""
        letters = self.found.letters
        return write_pages(self.mailing, letters, language=self.language, paper=self.paper)

    def table(self) -> Iterator[str]:
        """Yield the letters as CSV."""
        return write_table(self.mailing, self.found.letters)


@desk_page
async def letters(ctx: DeskContext) -> Response:
    """Show the form for letters, filled in from the organisation's settings."""
    organisation, name = ctx.desk.organisation, ctx.query("election")
    groups = (await subject_of(ctx, name)).groups if name else ()
    fields = {
        "election": name,
        "only": ctx.query("only"),
        "who": "everybody" if practice.is_practice(groups) else "not-mailed",
        "organisation": organisation.name,
        "contact": organisation.contact,
        "entrances": site_for(ctx.desk, organisation, groups),
        "language": organisation.language if organisation.name else ctx.language,
    }
    return await _form(ctx, {field: [value] for field, value in fields.items()})


async def _form(ctx: DeskContext, filled: FormFields, *errors: FieldError) -> Response:
    name, only = form_value(filled, "election"), form_value(filled, "only")
    election = await subject_of(ctx, name) if name else None
    letter = CodeList(ctx.desk.letters).get(only) if only else None
    return ctx.render_desk(
        "mail/letters.html",
        422 if errors else 200,
        election=election,
        elections=await current_elections(ctx),
        errors=errors,
        filled=filled,
        is_practice=election is not None and practice.is_practice(election.groups),
        only=letter.display_name if letter else only,
    )


@desk_page
async def write(ctx: DeskContext) -> Response:
    """Write the letters, and offer to print them."""
    desk, filled = ctx.desk, ctx.filled
    if missing := [name for name in REQUIRED if not form_value(filled, name).strip()]:
        return await _form(ctx, filled, *(FieldError(name, REQUIRED[name]) for name in missing))
    try:
        done = await desk.run(lambda client: _prepare(client, desk, filled))
        async with desk.state.codes_lock:
            folder = None if desk.hosted else await asyncio.to_thread(_write, desk, done)
    except LocalError as failure:
        field = failure.field if isinstance(failure, SettingError) else "who"
        return await _form(ctx, filled, FieldError(field, describe_error(failure)))
    ballot, site = done.mailing.ballot, done.mailing.sites[0]
    is_practice = ballot is not None and practice.is_practice(ballot.groups)
    if not is_practice:
        _remember(desk, done.mailing)
    keep_recent(ctx.own.letter_forms, batch := secrets.token_urlsafe(9), filled)
    return ctx.render_desk(
        "mail/printed.html",
        batch=batch,
        done=done,
        folder=folder,
        election=form_value(filled, "election"),
        has_words=fits_letter(done.mailing.text),
        local_address=site if is_local_url(site) and not is_practice else "",
        others=[(error_text(reason), names) for reason, names in done.found.others.items()],
    )


def _prepare(client: Client, desk: DeskSite, filled: FormFields) -> Letters:
    """Return the letters that a form asks for. Raises LocalError."""
    name, only = form_value(filled, "election"), form_value(filled, "only").strip()
    sender, contact = (form_value(filled, field).strip() for field in ("organisation", "contact"))
    check_line("organisation", sender, MAX_NAME_CHARS)
    check_line("contact", contact)
    with checking("entrances"):
        sites = tuple(map(parse_root_url, form_value(filled, "entrances").split()))
    ballot = election_from_cluster(client, name)[0] if name else None
    mailer = Mailer(desk.folder, desk.organisation)
    listed = [each for each in CodeList(desk.letters) if not only or each.name in spellings(only)]
    found = find_recipients(client, listed, ballot)
    if only:
        found = Recipients(found.letters)
    elif form_value(filled, "who") == "not-mailed" and found.letters:
        found = replace(found, letters=mailer.unreachable(name or None, found.letters))
        if not found.letters:
            raise DeskError(lazy("Everybody can be reached by e-mail, so nobody needs a letter."))
    if not found.letters:
        raise DeskError(lazy("Nobody on this list gets a letter: %(file)s", file=str(desk.letters)))
    zone, text = ZoneInfo(desk.settings.time_zone), mailer.words(name, Kind.INVITATION).text
    mailing = Mailing(sender, contact, sites, zone, ballot, text=text)
    language, paper = form_value(filled, "language"), form_value(filled, "paper")
    language, paper = (
        language if language in LANGUAGES else "en",
        paper if paper in PAPERS else "a4",
    )
    return Letters(mailing, found, language, paper)


def _write(desk: DeskSite, letters: Letters) -> Path:
    """Write the letters into a new folder, and return it."""
    stem = f"letters-{datetime.now(UTC):%Y%m%d-%H%M%S}"
    names = chain([stem], (f"{stem}-{serial}" for serial in count(2)))  # for a double click
    folder = next(desk.folder / name for name in names if not (desk.folder / name).exists())
    write_folder(folder, {PAGES_FILE: letters.pages(), TABLE_FILE: letters.table()})
    return folder


def _remember(desk: DeskSite, mailing: Mailing) -> None:
    """Keep the sender, the contact and a public address, where the settings have none yet."""
    known, site = Organisation.load(desk.folder), mailing.sites[0]
    learned = replace(
        known,
        name=known.name or mailing.organisation,
        contact=known.contact or mailing.contact,
        site=known.site or ("" if is_local_url(site) else site.rstrip("/")),
    )
    if learned != known:
        learned.save(desk.folder)


@desk_page
async def printable(ctx: DeskContext) -> Response:
    """Show the letters of a `batch` or in a `folder`, for the browser to print."""
    headers = {"Content-Security-Policy": _LETTER_POLICY}
    if ctx.query("batch"):
        return _streamed((await _batch(ctx)).pages(), "text/html", headers)
    file = ctx.desk.folder / ctx.query("folder") / PAGES_FILE
    if not _FOLDER.fullmatch(ctx.query("folder")) or not file.is_file():
        raise NotFound("the letters were deleted")
    await _record_download(ctx)
    return FileResponse(file, headers=headers)


@desk_page
async def table(ctx: DeskContext) -> Response:
    """Download the letters of a `batch` as a table."""
    headers = {"Content-Disposition": f'attachment; filename="{TABLE_FILE}"'}
    return _streamed((await _batch(ctx)).table(), "text/csv", headers)


async def _batch(ctx: DeskContext) -> Letters:
    filled = ctx.own.letter_forms.get(ctx.query("batch"))
    if filled is None:
        raise NotFound("the form was kept for a while only")
    prepared = await ctx.desk.run(lambda client: _prepare(client, ctx.desk, filled))
    await _record_download(ctx)
    return prepared


async def _record_download(ctx: DeskContext) -> None:
    """Name the officer in a hosted desk's account log. Raises LocalError, so no code leaves."""

    def record() -> None:
        with AccountStore(ctx.desk.folder).changing() as accounts:
            accounts.record_download(ctx.officer)

    if ctx.officer:
        await asyncio.to_thread(record)


def _streamed(parts: Iterator[str], media_type: str, headers: dict[str, str]) -> Response:
    """Respond in large chunks, since each is fetched in a thread."""
    chunks = iter(lambda: "".join(islice(parts, _PARTS_PER_CHUNK)), "")
    return StreamingResponse(chunks, media_type=media_type, headers=headers)
