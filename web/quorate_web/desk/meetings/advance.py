"""The desk's part in elections that open with a meeting's notice: opening them, and their keys.

No code of a secret one leaves the desk before its key's backup is saved. So the form that sends or
prints the notice first leads to the backup, whose page then submits that form again.
"""

import asyncio
from dataclasses import dataclass, field
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import LocalError, Meeting, MeetingVote
from quorate_common.sample_members import is_practice
from quorate_office.mail import Kind
from quorate_office.meetings import advance, advance_key
from quorate_office.meetings.file_import import find_meeting
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.meetings.votes import find_item
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.sealed.passphrase import suggest_passphrase
from quorate_web.desk.elections.key_backup import backup_refusal, send_backup
from quorate_web.desk.meetings.meeting_request import MeetingPage, back_to, refusal_text, show
from quorate_web.desk.refusals import DeskError
from quorate_web.desk.request import DeskContext
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text, lazy

_REPEATED = "after_backup"
"""A field of a form that the backup's page has submitted again."""


@dataclass(frozen=True, kw_only=True)
class AdvanceKeyPage(MeetingPage):
    """The backup of the key of an election that has opened with the notice."""

    template = "desk/meetings/advance_key.html"

    vote: MeetingVote
    is_kept: bool
    words: str = field(repr=False)
    """The passphrase for the first backup. It is empty once that is saved, and for a kept key."""
    refusal: Text | None
    """The reason why this officer may not save a backup."""
    waiting_path: str
    """Where the form goes that waits for the backup, or ""."""
    waiting_fields: FormFields
    is_unsaved: bool
    """Whether the officer has tried to go on without the backup."""


async def open_with_notice(ctx: DeskContext, name: str, kind: Kind) -> Response | None:
    """Open what a mail or a letter opens. Returns the page that must come before it, if any."""
    if not kind.has_code or not name:
        return None
    desk = ctx.desk
    meeting = await desk.run(lambda client: find_meeting(client, name))
    if meeting is None or not meeting.advance_votes:
        return None
    if advance.unopened_votes(meeting) and not ctx.may("/meeting/open"):
        raise DeskError(lazy("This notice opens an election, which your role does not allow."))
    try:
        await desk.run(lambda client: advance.open_with_notice(client, desk.codes(), name))
    except (MeetingRefused, LocalError) as error:
        texts = [lazy("The notice has not gone out"), refusal_text(error)]
        return back_to(ctx, "/meeting", "bad", texts, name=name)

    meeting = await ctx.client.get_meeting(name)
    for vote in meeting.advance_votes:
        if not is_practice(meeting.terms.groups) and await _must_save_backup(ctx, vote):
            return await show_key(ctx, meeting, vote.name, is_waiting=True)
    return None


async def _must_save_backup(ctx: DeskContext, vote: MeetingVote) -> bool:
    """Return whether a backup is due, and this officer can save it."""
    folder = ctx.desk.folder
    if not await ctx.desk.run(lambda client: advance_key.lacks_backup(client, folder, vote)):
        return False
    return await backup_refusal(ctx, await _key_of(ctx, vote)) is None


async def _key_of(ctx: DeskContext, vote: MeetingVote) -> ElectionKey:
    """Return an item's key. Raises DeskError unless it is here."""
    if vote.has_own_election and vote.sealed:
        key = await ctx.desk.run(lambda client: advance_key.key_of(client, ctx.desk.folder, vote))
        if key.exists:
            return key
    raise DeskError(lazy("The key is not at this desk"))


async def show_key(
    ctx: DeskContext, meeting: Meeting, which: str, *, is_waiting: bool = False
) -> Response:
    """Offer the backup of an item's key. With `is_waiting`, the request's form follows it."""
    vote = find_item(meeting, which)
    key = await _key_of(ctx, vote)
    is_kept = await asyncio.to_thread(lambda: key.is_kept)
    refusal = await backup_refusal(ctx, key)
    has_words = key.backup_path.exists() or await asyncio.to_thread(key.needs_words)
    needs_new_words = not (is_kept or has_words or refusal)
    page = AdvanceKeyPage(
        meeting=meeting,
        vote=vote,
        is_kept=is_kept,
        words=suggest_passphrase(ctx.desk.folder, key.path.stem) if needs_new_words else "",
        refusal=refusal,
        waiting_path=ctx.request.url.path if is_waiting else "",
        waiting_fields={**ctx.form.fields, _REPEATED: ["yes"]} if is_waiting else {},
        is_unsaved=ctx.form.is_set(_REPEATED),
    )
    return show(ctx, page)


async def save_backup(ctx: DeskContext, meeting: Meeting, which: str) -> Response:
    """Send the spare of an item's key, or the key under the words that its page has shown."""
    vote = find_item(meeting, which)
    key = await _key_of(ctx, vote)
    words = ctx.form.value("words")
    back = f"/meeting?{urlencode({'name': meeting.name})}"
    return await send_backup(
        ctx, vote.election, lambda: advance_key.keep_backup(key, words), key, back=back
    )
