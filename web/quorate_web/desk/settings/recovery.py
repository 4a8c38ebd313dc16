"""Hands a server's recovery file to the desk's administrators.

The account log has each download as that of a key, with the file's hash. So shared desks agree on
whether it was saved, and earlier releases can read the entry.
"""

import asyncio
import os
from hashlib import sha256

from starlette.exceptions import HTTPException
from starlette.responses import Response

from quorate_client import LocalError
from quorate_client.files.io import read_file
from quorate_office.accounts.model import EventKind
from quorate_office.accounts.store import AccountStore
from quorate_operations.cluster_folder import RECOVERY_FILE
from quorate_web.desk.request import DeskContext, desk_page, offline_page

PATH = "/settings/recovery"
MAX_BYTES = 16 << 10


def is_offered(ctx: DeskContext) -> bool:
    """Return whether there is a file, and this officer may save it."""
    file = ctx.desk.settings.cluster / RECOVERY_FILE
    return ctx.desk.hosted and ctx.may(PATH) and os.access(file, os.F_OK)


def is_unsaved(ctx: DeskContext) -> bool:
    """Return whether to ask this officer to save the file. Call it in a thread."""
    if not is_offered(ctx):
        return False
    try:
        saved = EventKind.KEY_DOWNLOADED, _subject(_read(ctx))
        events = AccountStore(ctx.desk.folder).current().events
    except LocalError:  # the download says why
        return True
    return all((each.kind, each.subject) != saved for each in events)


def _read(ctx: DeskContext) -> bytes:
    return read_file(ctx.desk.settings.cluster / RECOVERY_FILE, limit=MAX_BYTES)


def _subject(content: bytes) -> str:
    return f"{RECOVERY_FILE} ({sha256(content).hexdigest()[:16]})"


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Say what the file is, and offer it."""
    if not is_offered(ctx):
        raise HTTPException(404)
    return ctx.render_desk("settings/recovery.html")


@desk_page
async def download(ctx: DeskContext) -> Response:
    """Download the file, once the passkey has confirmed that."""
    if not is_offered(ctx):
        raise HTTPException(404)
    content = await asyncio.to_thread(_read, ctx)
    await ctx.request.app.state.confirm_key_download(ctx, _subject(content))
    headers = {"Content-Disposition": f'attachment; filename="{RECOVERY_FILE}"'}
    return Response(content, media_type="application/octet-stream", headers=headers)
