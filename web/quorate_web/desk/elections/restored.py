"""The desk's page after the cluster was restored from a backup.

Everything after the backup is lost. The page lists the elections that may have lost ballots, each
with its next step, and resumes the sealed elections that the restore has put on hold.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import NamedTuple

from starlette.responses import Response

from quorate_client import Client, LocalError, MeetingState, MeetingSummary
from quorate_common.messages import Message, message_of
from quorate_office.elections import repeating, restores
from quorate_office.elections.resuming import Reopening, find_reopening
from quorate_office.sealed import restored
from quorate_office.sealed.election_key import read_backup
from quorate_office.votes.lookup import look_up
from quorate_record.formats import archive
from quorate_web.desk.fields import FieldError, FormError, format_timestamp
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import lazy
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

MAX_SHOWN = 50
"""Elections that are shown with their step. Each costs a few calls."""


class KeyFields(NamedTuple):
    """Which fields the form needs in order to get an election's key."""

    backup: bool
    passphrase: bool


@dataclass(frozen=True, kw_only=True)
class RestoredPage(Page):
    """The steps after a restore."""

    template = "desk/elections/restored.html"

    aftermath: restores.Aftermath
    key_fields: Mapping[str, KeyFields]
    """By name, the elections on hold whose members' copy would need the key."""
    meetings: Sequence[MeetingSummary]
    """The meetings that have not ended."""
    suggested_end: Callable[[restores.Affected], str]
    zone: str
    filled: FormFields
    errors: Sequence[FieldError]


@desk_page
async def show(ctx: DeskContext) -> Response:
    """List what the restore has affected."""
    return await _show_page(ctx)


@desk_page
async def hold_again(ctx: DeskContext) -> Response:
    """Draft the repeat of an election, and go to the page that opens it."""
    name = ctx.form.value("name")
    repeat = await ctx.desk.run(
        lambda client: repeating.hold_again(client, ctx.desk.folder, look_up(client, name))
    )
    if repeat.is_announced:
        return redirect("/election", name=repeat.name)
    if repeat.file:
        return redirect("/sealed", file=repeat.file)
    return redirect("/draft", name=repeat.name)


@desk_page
async def settle(ctx: DeskContext) -> Response:
    """State that the restore which the page showed is dealt with."""
    for restore in await ctx.client.list_restores():
        restored_us = restore.restore_time.ToMicroseconds()
        if str(restored_us) == ctx.form.value("restored"):
            settle_restore = partial(
                restores.settle,
                folder=ctx.desk.folder,
                restored_us=restored_us,
                action_id=ctx.action_id,
            )
            result = await ctx.desk.run(settle_restore)
            return ctx.after_action(result, lambda: redirect("/"))
    return redirect("/")  # another officer was first


@desk_page
async def resume(ctx: DeskContext) -> Response:
    """Resume the elections that the form showed, with the records that came with it."""
    on_hold = await ctx.client.list_held_elections()
    names = [name for name in on_hold if name in ctx.form.values("name")]
    files = list[tuple[str, bytes]]()
    if names:
        uploads = [upload for field, upload in ctx.files.items() if not field.startswith("key-")]
        files = [(upload.name, upload.content) for upload in uploads if upload.name]
    records = await asyncio.to_thread(restored.records_by_election, files, names)
    if len(records) < len(names) and not ctx.form.is_set("no_record"):
        error = lazy("Choose a record for each election, or state that there is no newer one.")
        return await _show_page(ctx, [FieldError("no_record", error)])
    if not confirmed(ctx):
        error = lazy("Confirm that the old servers are gone for good.")
        return await _show_page(ctx, [FieldError("sure", error)])
    try:
        for name, content in records.items():
            if archive.is_members_copy(content):
                records[name] = await ctx.desk.run(partial(_with_votes, ctx, name, content))
    except FormError as failure:
        return await _show_page(ctx, failure.errors)
    result = await ctx.desk.run(lambda client: restored.resume(client, names, records))
    next_page = redirect("/election", name=names[0]) if len(names) == 1 else redirect("/")
    return ctx.after_action(result, lambda: next_page)


def _with_votes(ctx: DeskContext, name: str, copy: bytes, client: Client) -> bytes:
    """Return the full record of a members' copy, if the nodes need it. Raises FormError."""
    reopening = find_reopening(client, ctx.desk.folder, name)
    if reopening is None:
        return copy
    number = ctx.form.values("name").index(name) + 1
    upload = ctx.files.get(f"key-{number}")
    backup = b"" if upload is None else upload.content
    try:
        if backup:
            read_backup(backup)  # this form takes no printed sheet
        return reopening.full_record(copy, backup, ctx.form.text(f"passphrase-{number}"))
    except LocalError as error:
        raise FormError(_field_error(error, reopening, number)) from None


def _field_error(error: LocalError, reopening: Reopening, number: int) -> FieldError:
    """Return why an election's votes were not opened, at the field that can put it right."""
    message = message_of(error)
    code = message.code if isinstance(message, Message) else ""
    name = reopening.definition.title
    if code == "passphrase-wrong" and reopening.may_need_words:
        return FieldError(f"passphrase-{number}", describe_error(error))
    if code == "restored-needs-key":
        text = lazy(
            "The record of %(name)s lacks the votes. Add the backup or the spare of its key.",
            name=name,
        )
        return FieldError(f"key-{number}", text)
    if code in {"backup-invalid", "backup-foreign", "passphrase-wrong"}:
        text = lazy(
            "This is not the key of %(name)s. Choose its file, whose name ends in .secret.",
            name=name,
        )
        return FieldError(f"key-{number}", text)
    if code == "record-invalid":
        text = lazy("The record of %(name)s does not pass the audit. Use another copy.", name=name)
        return FieldError(f"record-{number}", text)
    return FieldError(f"record-{number}", describe_error(error))


def _key_fields(folder: Path, names: Sequence[str], client: Client) -> dict[str, KeyFields]:
    fields = dict[str, KeyFields]()
    for name in names:
        if reopening := find_reopening(client, folder, name):
            fields[name] = KeyFields(reopening.lacks_key, reopening.may_need_words)
    return fields


async def _show_page(ctx: DeskContext, errors: Sequence[FieldError] = ()) -> Response:
    aftermath = await ctx.desk.run(
        lambda client: restores.read_aftermath(client, ctx.desk.folder, limit=MAX_SHOWN)
    )
    if aftermath is None:
        return redirect("/")
    meetings = ctx.client.list_meetings()
    page = RestoredPage(
        aftermath=aftermath,
        key_fields=await ctx.desk.run(partial(_key_fields, ctx.desk.folder, aftermath.on_hold)),
        meetings=[meeting async for meeting in meetings if meeting.state != MeetingState.ENDED],
        suggested_end=partial(_suggested_end, await ctx.client.cluster_clock(), ctx.zone),
        zone=ctx.zone,
        filled=ctx.filled,
        errors=errors,
    )
    return ctx.render_page(page, 422 if errors else 200)


def _suggested_end(now: datetime, zone: str, affected: restores.Affected) -> str:
    return format_timestamp(affected.suggest_end(now), zone)
