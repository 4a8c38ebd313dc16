"""Hands a server's recovery file, which opens its backups, to the desk's administrators.

The account log records each download as the download of a key, with the file's hash. So shared
desks agree on whether the file was saved, and earlier releases can read the entry.
"""

import asyncio
import os
from dataclasses import dataclass
from hashlib import sha256

from starlette.exceptions import HTTPException
from starlette.responses import Response

from quorate_client import LocalError
from quorate_client.files.io import read_file
from quorate_office.accounts.model import EventKind
from quorate_office.accounts.store import AccountStore
from quorate_operations.cluster_folder import RECOVERY_FILE
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.server.page import Page

PATH = "/settings/recovery"
MAX_BYTES = 16 << 10


@dataclass(frozen=True, kw_only=True)
class RecoveryPage(Page):
    """The explanation of the recovery file, with the button that saves it."""

    template = "desk/settings/recovery.html"


def is_offered(ctx: DeskContext) -> bool:
    """Return whether there is a file, and this officer may save it."""
    file = ctx.desk.settings.cluster / RECOVERY_FILE
    return ctx.desk.hosted and ctx.may(PATH) and os.access(file, os.F_OK)


def is_unsaved(ctx: DeskContext) -> bool:
    """Return whether to ask this officer to save the file. Call it in a thread."""
    if not is_offered(ctx):
        return False
    try:
        subject = _log_subject(_read_file(ctx))
        events = AccountStore(ctx.desk.folder).current().events
    except LocalError:  # the download reports the error
        return True
    return not any(
        event.kind == EventKind.KEY_DOWNLOADED and event.subject == subject for event in events
    )


def _read_file(ctx: DeskContext) -> bytes:
    return read_file(ctx.desk.settings.cluster / RECOVERY_FILE, limit=MAX_BYTES)


def _log_subject(content: bytes) -> str:
    """Return how the account log names this version of the file."""
    return f"{RECOVERY_FILE} ({sha256(content).hexdigest()[:16]})"


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Say what the file is, and offer it."""
    if not is_offered(ctx):
        raise HTTPException(404)
    return ctx.render_page(RecoveryPage())


@desk_page
async def download(ctx: DeskContext) -> Response:
    """Download the file, once the passkey has confirmed that."""
    if not is_offered(ctx):
        raise HTTPException(404)
    content = await asyncio.to_thread(_read_file, ctx)
    await ctx.request.app.state.confirm_key_download(ctx, _log_subject(content))
    headers = {"Content-Disposition": f'attachment; filename="{RECOVERY_FILE}"'}
    return Response(content, media_type="application/octet-stream", headers=headers)
