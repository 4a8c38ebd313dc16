"""The pages that say how to host the voting site, the portal and backups, for this installation."""

import asyncio
import os
import shlex
import sys
from dataclasses import dataclass
from pathlib import Path

from starlette.responses import Response

from quorate_common.address import is_local_url
from quorate_office.accounts.address import PORTAL_PATH
from quorate_operations import packaged
from quorate_web.desk.mail.mail_state import site_for
from quorate_web.desk.mail.portal_state import portal_for
from quorate_web.desk.request import DeskContext, offline_page
from quorate_web.desk.state import DeskSite
from quorate_web.server.page import Page


@dataclass(frozen=True, kw_only=True)
class GuidePage(Page):
    """Instructions, with commands to copy. `program` and `folder` are quoted for a shell."""

    installation: str
    """See `installation_of`."""
    program: str
    folder: str


@dataclass(frozen=True, kw_only=True)
class GoingPublicPage(GuidePage):
    """How to make the voting site reachable."""

    template = "desk/hosting/going_public.html"
    public_site: str
    """The site's address, or "" if it works on this computer only."""


@dataclass(frozen=True, kw_only=True)
class OffSiteBackupsPage(GuidePage):
    """How to keep backups on another machine."""

    template = "desk/hosting/off_site_backups.html"


@dataclass(frozen=True, kw_only=True)
class PortalPage(GuidePage):
    """How to switch the portal on, or make it answer."""

    template = "desk/hosting/portal.html"
    address: str
    """The portal's address, or "" if it is switched off."""
    is_on_site: bool


@offline_page
async def going_public(ctx: DeskContext) -> Response:
    """Explain how members can reach the voting site from their own devices."""
    address = site_for(ctx.desk, ctx.desk.organisation, ()).rstrip("/")
    page = GoingPublicPage(
        installation=installation_of(ctx.desk),
        program=quoted_program(),
        folder=shlex.quote(str(ctx.desk.folder)),
        public_site="" if is_local_url(address) else address,
    )
    return ctx.render_page(page)


@offline_page
async def off_site_backups(ctx: DeskContext) -> Response:
    """Explain how backups get to another machine."""
    page = OffSiteBackupsPage(
        installation=installation_of(ctx.desk),
        program=quoted_program(),
        folder=shlex.quote(str(ctx.desk.folder)),
    )
    return ctx.render_page(page)


@offline_page
async def portal(ctx: DeskContext) -> Response:
    """Explain how members get the portal."""
    address = await asyncio.to_thread(portal_for, ctx.desk)
    page = PortalPage(
        installation=installation_of(ctx.desk),
        program=quoted_program(),
        folder=shlex.quote(str(ctx.desk.folder)),
        address=address,
        is_on_site=address.endswith(PORTAL_PATH),
    )
    return ctx.render_page(page)


def quoted_program() -> str:
    """Return the command `quorate`, which `make start` does not put on the PATH."""
    program = Path(sys.executable).with_name("quorate")
    return shlex.quote(str(program) if program.exists() else program.name)


def installation_of(desk: DeskSite) -> str:
    """Return how this desk was installed, which decides the commands that pages recommend.

    - "server": from Quorate's package, on a server.
    - "compose": with Docker Compose.
    - "playbooks": any other hosted desk, as Ansible installs it.
    - "start": `quorate start` on an officer's computer, which also serves the voting site.
    - "other": an officer's own desk, whose cluster runs elsewhere.
    """
    if desk.hosted and packaged.is_server():
        return "server"
    if desk.hosted:
        return "compose" if "QUORATE_DESK_PORT" in os.environ else "playbooks"
    return "start" if desk.served_site else "other"
