"""The one way in which the key of an election or a meeting leaves the desk.

At a hosted desk only the key's maker gets it. Their passkey confirms each download, and the account
log records it first.
"""

import asyncio
from collections.abc import Callable
from pathlib import Path
from urllib.parse import quote

from starlette.responses import Response

from quorate_office.sealed.election_files import file_for
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.sealed.key_backup import objection_to_saving
from quorate_record.meetings import MeetingTerms
from quorate_record.trustees.keystore import KeyFile
from quorate_web.desk.refusals import DeskError
from quorate_web.desk.request import DeskContext
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text

RIGHT_PASSPHRASE = lazy("Your passphrase is right. Keep the paper and the backup safe.")


async def backup_refusal(
    ctx: DeskContext, key: ElectionKey | None, terms: MeetingTerms | None = None
) -> Text | None:
    """Return why this officer may not save a key. A meeting's key comes with its `terms`."""
    if not ctx.desk.hosted or key is None or not key.exists:
        return None
    objection = await ctx.desk.run(lambda it: objection_to_saving(it, ctx.desk.folder, key, terms))
    return None if objection is None else error_text(objection)


async def send_backup(
    ctx: DeskContext,
    title: str,
    read: Callable[[], KeyFile],
    key: ElectionKey | None,
    terms: MeetingTerms | None = None,
) -> Response:
    """Respond with the backup that `read` makes in a thread, if allowed. Raises LocalError."""
    if refusal := await backup_refusal(ctx, key, terms):
        raise DeskError(refusal)
    if ctx.desk.hosted:
        await ctx.request.app.state.confirm_key_download(ctx, title)
    file = await asyncio.to_thread(read)
    name = quote(file_for(Path(), title).with_suffix(".secret").name)
    headers = {"Content-Disposition": f"attachment; filename*=UTF-8''{name}"}
    return Response(file.written, media_type="application/octet-stream", headers=headers)
