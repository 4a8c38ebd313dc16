"""Desk views for a meeting's secret votes: who holds the keys, the backup, and taking over."""

import asyncio
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import Client, LocalError, MeetingState
from quorate_office.letters.mailing import parse_root_url
from quorate_office.meetings import secret
from quorate_office.meetings.meeting_key import (
    Teller,
    charter_of,
    forget_backup,
    keep_backup,
    kept_backup,
)
from quorate_office.sealed.election_key import ElectionKey, unlock_file
from quorate_office.sealed.passphrase import suggest_passphrase
from quorate_record.formats.meeting_vote import MAX_TELLERS
from quorate_record.meetings import MeetingTerms
from quorate_record.trustees.keystore import KeyFile
from quorate_web.desk.elections.key_backup import (
    RIGHT_PASSPHRASE,
    backup_refusal,
    send_backup,
    sent_backup,
)
from quorate_web.desk.meetings.meeting_request import (
    back_to,
    meeting_action,
    meeting_name,
    read_meeting,
    require_confirmed,
    show,
)
from quorate_web.desk.refusals import DeskError, describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.i18n import lazy

PATH = "/meeting/secret"
_UNSAVED = lazy("Save the backup first.")


@desk_page
async def secret_votes(ctx: DeskContext) -> Response:
    """Show the setup, or the fingerprint with the key's backup or its restoring."""
    meeting = await read_meeting(ctx)
    folder = ctx.desk.folder
    terms = meeting.terms

    def read(client: Client) -> tuple[list[Teller], bool]:
        return secret.list_tellers(client, folder, terms), secret.needs_key(folder, terms)

    tellers, needs_key = await ctx.desk.run(read)
    refusal = await backup_refusal(ctx, _key(ctx, terms), terms)
    is_over = meeting.state == MeetingState.ENDED
    is_in_use = bool(terms.charter) and not needs_key and not is_over
    has_backup = kept_backup(folder, terms) is not None
    shows_words = is_in_use and not has_backup and refusal is None
    if shows_words and ctx.query("saved"):
        return back_to(ctx, PATH, "bad", [_UNSAVED])
    return show(
        ctx,
        "secret.html",
        meeting,
        charter=charter_of(terms) if terms.charter else None,
        has_backup=has_backup,
        is_finished=is_over and await ctx.desk.run(lambda it: secret.is_finished(it, meeting)),
        most=MAX_TELLERS,
        needs_key=needs_key,
        refusal=refusal,
        tellers=tellers,
        words=suggest_passphrase(folder, terms.meeting_id.hex()) if shows_words else "",
    )


def _key(ctx: DeskContext, terms: MeetingTerms) -> ElectionKey:
    return ElectionKey.at(ctx.desk.folder, terms.meeting_id)


def _kept(ctx: DeskContext, terms: MeetingTerms) -> KeyFile:
    if (kept := kept_backup(ctx.desk.folder, terms)) is None:
        raise DeskError(_UNSAVED)
    return kept


@meeting_action(PATH)
async def set_up(ctx: DeskContext) -> None:
    """Make the key, and fix the charter."""
    await ctx.desk.run(lambda client: secret.prepare(client, ctx.desk.folder, meeting_name(ctx)))


@meeting_action(PATH)
async def invite_tellers(ctx: DeskContext) -> None:
    """Make a link for each teller. Without names, do without tellers."""
    names = [line for line in ctx.form.value("tellers").splitlines() if line.strip()]
    site = parse_root_url(ctx.form.text("site")) if names else ""
    name = meeting_name(ctx)
    folder = ctx.desk.folder
    await ctx.desk.run(lambda it: secret.invite_tellers(it, folder, name, names, site, renew=True))


@meeting_action(PATH)
async def save_backup(ctx: DeskContext) -> Response:
    """Send the key, encrypted under the words that the page shows or once showed."""
    meeting = await read_meeting(ctx)
    words = ctx.form.value("words")
    folder = ctx.desk.folder
    terms = meeting.terms
    if secret.needs_key(folder, terms) or not terms.charter:
        raise DeskError(lazy("The key is not at this desk"))

    def read() -> KeyFile:
        return keep_backup(folder, terms, words) if words else _kept(ctx, terms)

    back = f"{PATH}?{urlencode({'name': meeting.name})}"
    return await send_backup(ctx, meeting.name, read, _key(ctx, terms), terms, back=back)


@meeting_action(PATH)
async def try_passphrase(ctx: DeskContext) -> Response:
    """Say whether the typed words unlock the backup."""
    kept = _kept(ctx, (await read_meeting(ctx)).terms)
    try:
        await asyncio.to_thread(unlock_file, kept, ctx.form.value("passphrase"))
    except LocalError as error:
        return back_to(ctx, PATH, "bad", [describe_error(error)])
    return back_to(ctx, PATH, "good", [RIGHT_PASSPHRASE])


@meeting_action(PATH)
async def renew_passphrase(ctx: DeskContext) -> None:
    """Suggest a new passphrase for the next backup."""
    terms = (await read_meeting(ctx)).terms
    if refusal := await backup_refusal(ctx, _key(ctx, terms), terms):
        raise DeskError(refusal)
    forget_backup(ctx.desk.folder, terms)


@meeting_action("/meeting")
async def restore(ctx: DeskContext) -> Response:
    """Put the key on this machine, from its backup."""
    terms = (await read_meeting(ctx)).terms
    words = ctx.form.value("passphrase")
    backup = sent_backup(ctx)
    await asyncio.to_thread(secret.restore_key, ctx.desk.folder, terms, backup, words)
    return back_to(ctx, "/meeting", "good", [lazy("This desk can now hold secret votes")])


@meeting_action(PATH)
async def delete_key(ctx: DeskContext) -> None:
    """Make the votes of a meeting that has ended final, and delete the key from this machine."""
    require_confirmed(ctx)
    name = meeting_name(ctx)
    folder = ctx.desk.folder
    if await ctx.desk.run(lambda client: secret.finish(client, folder, name)):
        raise DeskError(lazy("A secret vote is not counted yet. Wait for it, or annul it."))
