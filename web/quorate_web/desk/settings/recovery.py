"""Hands a server's recovery file, which opens its backups, to the desk's administrators."""

import asyncio
import os
from dataclasses import dataclass

from starlette.exceptions import HTTPException
from starlette.responses import Response

from quorate_client import LocalError
from quorate_client.files.io import read_file
from quorate_operations.cluster_folder import RECOVERY_FILE
from quorate_operations.server.recovery_file import made_at
from quorate_operations.server.recovery_saving import is_saved, log_subject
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
        return not is_saved(_read_file(ctx), ctx.desk.folder)
    except LocalError:  # the download reports the error
        return True


def _read_file(ctx: DeskContext) -> bytes:
    return read_file(ctx.desk.settings.cluster / RECOVERY_FILE, limit=MAX_BYTES)


def _download_name(content: bytes) -> str:
    """Return a name with the file's date, so that an old download is not taken for it."""
    made = made_at(content)
    return f"quorate-recovery-{made:%Y-%m-%d}.txt" if made else RECOVERY_FILE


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
    await ctx.request.app.state.confirm_key_download(ctx, log_subject(content))
    headers = {"Content-Disposition": f'attachment; filename="{_download_name(content)}"'}
    return Response(content, media_type="application/octet-stream", headers=headers)
