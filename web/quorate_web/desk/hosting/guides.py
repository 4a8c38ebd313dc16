"""The pages that say how to host the voting site and copy backups, for this installation."""

import os
import shlex
import sys
from pathlib import Path

from starlette.responses import Response

from quorate_common.address import is_local_url
from quorate_operations import packaged
from quorate_web.desk.mail.mail_state import site_for
from quorate_web.desk.request import DeskContext, offline_page
from quorate_web.desk.state import DeskSite


@offline_page
async def going_public(ctx: DeskContext) -> Response:
    """Explain how members can reach the voting site from their own devices."""
    address = site_for(ctx.desk, ctx.desk.organisation, ()).rstrip("/")
    public = "" if is_local_url(address) else address
    return _guide(ctx, "hosting/going_public.html", public_site=public)


@offline_page
async def off_site_backups(ctx: DeskContext) -> Response:
    """Explain how backups get to another machine."""
    return _guide(ctx, "hosting/off_site_backups.html")


def _guide(ctx: DeskContext, template: str, **variables: object) -> Response:
    return ctx.render_desk(
        template,
        200,
        installation=installation_of(ctx.desk),
        program=quoted_program(),
        folder=shlex.quote(str(ctx.desk.folder)),
        **variables,
    )


def quoted_program() -> str:
    """Return the command `quorate`, which `make start` does not put on the PATH."""
    program = Path(sys.executable).with_name("quorate")
    return shlex.quote(str(program) if program.exists() else program.name)


def installation_of(desk: DeskSite) -> str:
    """Return "start", "server", "compose", "playbooks", or "other" for an officer's own desk."""
    if desk.hosted and packaged.is_server():
        return "server"
    if desk.hosted:
        return "compose" if "QUORATE_DESK_PORT" in os.environ else "playbooks"
    return "start" if desk.served_site else "other"
