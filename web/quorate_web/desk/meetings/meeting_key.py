"""Desk views for a meeting's secret votes: who holds the keys, the backup, and taking over."""

import asyncio
from dataclasses import dataclass, field
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import LocalError, MeetingState
from quorate_office.letters.mailing import parse_root_url
from quorate_office.meetings import secret, write_ins
from quorate_office.meetings.meeting_key import (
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
from quorate_web.desk.meetings import advance
from quorate_web.desk.meetings.meeting_request import (
    MeetingPage,
    back_to,
    meeting_action,
    meeting_name,
    read_meeting,
    show,
)
from quorate_web.desk.refusals import DeskError, describe_error
from quorate_web.desk.request import DeskContext, desk_page, require_confirmed
from quorate_web.server.i18n import Text, lazy

PATH = "/meeting/secret"
_UNSAVED = lazy("Save the backup first.")


@dataclass(frozen=True, kw_only=True)
class SecretVotesPage(MeetingPage):
    """The setup of secret votes, and then the key's backup, restoring or deletion."""

    template = "desk/meetings/secret.html"

    key: secret.KeyStatus
    max_tellers: int = MAX_TELLERS
    refusal: Text | None
    """The reason why this officer may not save a backup."""
    words: str = field(repr=False)
    """The passphrase for the first backup. It is empty once that is saved, and for a kept key."""


@desk_page
async def secret_votes(ctx: DeskContext) -> Response:
    """Show the setup, or the fingerprint with the key's backup or its restoring."""
    meeting = await read_meeting(ctx)
    if vote := ctx.query("vote"):  # an election in advance has a key of its own
        return await advance.show_key(ctx, meeting, vote)
    folder = ctx.desk.folder
    terms = meeting.terms
    key = await ctx.desk.run(lambda client: secret.read_key_status(client, folder, meeting))
    refusal = await backup_refusal(ctx, _key_of(ctx, terms), terms)

    has_ended = meeting.state == MeetingState.ENDED
    is_key_in_use = bool(terms.charter) and not key.needs_key and not has_ended
    needs_first_backup = is_key_in_use and not key.has_backup and refusal is None
    if needs_first_backup and ctx.query("saved"):
        return back_to(ctx, PATH, "bad", [_UNSAVED])

    words = ""
    if needs_first_backup and not key.is_kept and not key.is_passphrase_lost:
        words = suggest_passphrase(folder, terms.meeting_id.hex())
    return show(ctx, SecretVotesPage(meeting=meeting, key=key, refusal=refusal, words=words))


def _key_of(ctx: DeskContext, terms: MeetingTerms) -> ElectionKey:
    return ElectionKey.at(ctx.desk.folder, terms.meeting_id)


def _require_backup(ctx: DeskContext, terms: MeetingTerms) -> KeyFile:
    backup = kept_backup(ctx.desk.folder, terms)
    if backup is None:
        raise DeskError(_UNSAVED)
    return backup


@meeting_action(PATH)
async def set_up(ctx: DeskContext) -> None:
    """Make the key, and fix the charter."""
    await ctx.desk.run(lambda client: secret.prepare(client, ctx.desk.folder, meeting_name(ctx)))


@meeting_action(PATH)
async def invite_tellers(ctx: DeskContext) -> None:
    """Make a link for each teller. Without names, do without tellers."""
    names = ctx.form.lines("tellers")
    site = parse_root_url(ctx.form_with_site("site").text("site")) if names else ""
    name = meeting_name(ctx)
    folder = ctx.desk.folder
    await ctx.desk.run(
        lambda client: secret.invite_tellers(client, folder, name, names, site, renew=True)
    )


@meeting_action(PATH)
async def save_backup(ctx: DeskContext) -> Response:
    """Send the spare, or the key under the words that the page shows or once showed."""
    meeting = await read_meeting(ctx)
    if vote := ctx.form.value("vote"):
        return await advance.save_backup(ctx, meeting, vote)
    words = ctx.form.value("words")
    folder = ctx.desk.folder
    terms = meeting.terms
    if secret.needs_key(folder, terms) or not terms.charter:
        raise DeskError(lazy("The key is not at this desk"))

    def read() -> KeyFile:
        if words or secret.is_kept(folder, terms):
            return keep_backup(folder, terms, words)
        return _require_backup(ctx, terms)

    back = f"{PATH}?{urlencode({'name': meeting.name})}"
    return await send_backup(ctx, meeting.name, read, _key_of(ctx, terms), terms, back=back)


@meeting_action(PATH)
async def try_passphrase(ctx: DeskContext) -> Response:
    """Say whether the typed words unlock the backup."""
    backup = _require_backup(ctx, (await read_meeting(ctx)).terms)
    try:
        await asyncio.to_thread(unlock_file, backup, ctx.form.value("passphrase"))
    except LocalError as error:
        return back_to(ctx, PATH, "bad", [describe_error(error)])
    return back_to(ctx, PATH, "good", [RIGHT_PASSPHRASE])


@meeting_action(PATH)
async def renew_passphrase(ctx: DeskContext) -> None:
    """Suggest a new passphrase for the next backup."""
    terms = (await read_meeting(ctx)).terms
    if refusal := await backup_refusal(ctx, _key_of(ctx, terms), terms):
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
    uncounted = await ctx.desk.run(lambda client: secret.finish(client, folder, name))
    if uncounted:
        raise DeskError(lazy("A secret vote is not counted yet. Wait for it, or annul it."))
    meeting = await read_meeting(ctx)
    if await ctx.desk.run(lambda client: write_ins.votes_awaiting_review(client, meeting)):
        raise DeskError(lazy("A vote stays without a decision until you review its write-ins."))
