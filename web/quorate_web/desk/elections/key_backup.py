"""Downloading the key of an election or a meeting, and uploading it again. No other view does so.

At a hosted desk only the key's maker gets it. Their passkey confirms each download or printed
sheet, and the account log records it first. A kept key leaves only as its spare, which is a file.
"""

import asyncio
from collections.abc import Callable
from pathlib import Path
from urllib.parse import quote

from starlette.responses import Response

from quorate_office.sealed.election_files import file_for
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.sealed.kept_passphrases import keeps_passphrases
from quorate_office.sealed.key_backup import objection_to_saving
from quorate_office.sealed.key_sheet import write_sheet
from quorate_record.meetings import MeetingTerms
from quorate_record.trustees.keystore import KeyFile
from quorate_web.desk.documents import document_response
from quorate_web.desk.refusals import DeskError
from quorate_web.desk.request import DeskContext
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text

RIGHT_PASSPHRASE = lazy("Your passphrase is right. Keep the paper and the backup safe.")
NO_PASSPHRASE = lazy(
    "This key was made in a terminal without a passphrase, so the desk cannot save or print it. "
    "The command that made the key can save an encrypted copy. Its help says how."
)


async def backup_refusal(
    ctx: DeskContext, key: ElectionKey | None, terms: MeetingTerms | None = None
) -> Text | None:
    """Return why this officer may not save a key. A meeting's key comes with its `terms`."""
    if not ctx.desk.hosted or key is None or not key.exists:
        return None
    objection = await ctx.desk.run(
        lambda client: objection_to_saving(client, ctx.desk.folder, key, terms)
    )
    return None if objection is None else error_text(objection)


async def send_backup(  # noqa: PLR0913 - the key, and the page that asked for it
    ctx: DeskContext,
    title: str,
    read: Callable[[], KeyFile],
    key: ElectionKey | None,
    terms: MeetingTerms | None = None,
    *,
    back: str = "",
) -> Response:
    """Respond with the backup that `read` makes in a thread, if allowed. Raises LocalError.

    At a route for sheets it is a page to print, which leads on to the address `back`.
    """
    if refusal := await backup_refusal(ctx, key, terms):
        raise DeskError(refusal)
    is_sheet = ctx.request.url.path.endswith("/sheet")
    if is_sheet and await _is_spare(ctx, key):
        raise DeskError(lazy("A spare cannot be printed. Save it as a file."))
    if ctx.desk.hosted:
        await ctx.request.app.state.confirm_key_download(ctx, title)
    key_file = await asyncio.to_thread(read)
    if not await asyncio.to_thread(key_file.has_passphrase):
        raise DeskError(NO_PASSPHRASE)
    if is_sheet:
        sheet = write_sheet(
            key_file,
            terms.title if terms else title,
            is_meeting=bool(terms),
            language=ctx.language,
            back=back,
        )
        return document_response(sheet)
    file_name = backup_name(title)
    headers = {"Content-Disposition": f"attachment; filename*=UTF-8''{quote(file_name)}"}
    return Response(key_file.written, media_type="application/octet-stream", headers=headers)


def backup_name(title: str) -> str:
    """Return the name of the file in which a key's backup or spare is saved."""
    return file_for(Path(), title).with_suffix(".secret").name


async def _is_spare(ctx: DeskContext, key: ElectionKey | None) -> bool:
    """Return whether a key is a kept one. Without `key`, whether the next one will be."""
    if key is None:
        return await ctx.desk.run(keeps_passphrases)
    return await asyncio.to_thread(lambda: key.is_kept)


def sent_backup(ctx: DeskContext) -> bytes:
    """Return the uploaded backup, or else the typed lines of its sheet. Raises DeskError."""
    upload = ctx.files.get("backup")
    if upload is not None and upload.content:
        return upload.content
    if sheet_text := ctx.form.text("sheet"):
        return sheet_text.encode()
    raise DeskError(lazy("Choose the backup's file, or type the lines of its printed sheet."))
