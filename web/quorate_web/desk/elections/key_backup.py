"""The one way in which the key of an election or a meeting leaves the desk.

A key reveals every vote. So at a hosted desk:

Rule 1: only the officer who made or restored the key can save it.
Rule 2: they must still have a passkey of that time. A colleague can reset their account, or remove
        it and invite the same name, but gets no key that way.
Rule 3: their passkey confirms each download, and the account log records it first.
"""

import asyncio
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from urllib.parse import quote

from starlette.responses import Response

from quorate_office.accounts.store import AccountStore
from quorate_office.sealed.election_key import ElectionKey, KeyMaker
from quorate_proto.signing.encoding import to_base64
from quorate_record.meetings import MeetingTerms
from quorate_record.trustees.keystore import KeyFile
from quorate_web.desk.elections.sealed import file_for
from quorate_web.desk.refusals import DeskError
from quorate_web.desk.request import DeskContext
from quorate_web.server.i18n import Text, lazy

RIGHT_PASSPHRASE = lazy("Your passphrase is right. Keep the paper and the backup safe.")


async def backup_refusal(
    ctx: DeskContext, key: ElectionKey | None, terms: MeetingTerms | None = None
) -> Text | None:
    """Return why this officer may not save a key. A meeting's key comes with its `terms`."""
    if not ctx.desk.hosted or key is None or not key.exists:
        return None
    maker = key.read_maker() or await _maker_in_log(ctx, key, terms)
    if maker is None:
        return lazy(
            "This desk does not know who made this key, so nobody can save it here. Use the "
            "backup that you have, or ask the server's operator."
        )
    if maker.name != ctx.officer:
        return lazy("Only %(name)s, who made this key, can save a backup of it.", name=maker.name)
    officer = AccountStore(ctx.desk.folder).current().named(maker.name)
    if officer is None or all(each.created > maker.at for each in officer.passkeys):
        return lazy(
            "Your passkeys were replaced after this key was made, so you cannot save it here. Use "
            "the backup that you have, or ask the server's operator."
        )
    return None


async def _maker_in_log(
    ctx: DeskContext, key: ElectionKey, terms: MeetingTerms | None
) -> KeyMaker | None:
    """Return who first used a key of version 0.3, which recorded no maker."""
    what, fields = "freeze", {"id": key.read().election_id}
    if terms is not None:
        what = "meeting"
        fields = {"replaces": replace(terms, charter=b"").digest, "terms": terms.digest}
    wanted = {name: to_base64(value) for name, value in fields.items()}
    for row in (await ctx.client.read_audit_log()).actions:
        if row.what == what and wanted.items() <= row.object.items():
            return KeyMaker(row.officer, row.at) if row.officer else None
    return None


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
