"""Desk views of sharing the office through the cluster: turning it on, handing over, resuming."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

from starlette.responses import Response

from quorate_counting.publishing.code_count import Way
from quorate_office import sharing
from quorate_office.jobs.mail_status import MailState, read_saved_mail
from quorate_office.results.code_count import record_all_shown
from quorate_web.desk.hosting.guides import installation_of
from quorate_web.desk.request import DeskContext, confirmed, desk_page, offline_page
from quorate_web.desk.state import DeskSite
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

PATH = "/settings/sharing"
HANDOVER_FILE = "office.handover"
_ON_ONE_MACHINE = {"start", "compose"}
"""The installations that always run the nodes beside the desk."""


@dataclass(frozen=True, kw_only=True)
class SharingPage(Page):
    """Whether the office is shared, and the steps that the officer can take."""

    template = "desk/sharing/sharing.html"
    done: str
    handover_file: str
    are_nodes_elsewhere: bool
    """Whether the cluster's copy would survive the loss of this computer."""


@dataclass(frozen=True, kw_only=True)
class SavedMailPage(Page):
    """The state of each election's mail, as this desk's store has it."""

    template = "desk/sharing/saved_mail.html"
    states: Sequence[MailState]


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Show whether the office is shared, and what the officer can do about it."""
    page = SharingPage(
        done=ctx.query("done"),
        handover_file=HANDOVER_FILE,
        are_nodes_elsewhere=_are_nodes_elsewhere(ctx.desk),
    )
    return ctx.render_page(page)


def _are_nodes_elsewhere(desk: DeskSite) -> bool:
    if installation_of(desk) in _ON_ONE_MACHINE:
        return False
    return sharing.nodes_are_elsewhere(desk.client.profile, on_a_server=desk.hosted)


@desk_page
async def share(ctx: DeskContext) -> Response:
    """Turn sharing on."""
    await asyncio.to_thread(sharing.share, ctx.desk.folder, ctx.desk.settings.cluster)
    return redirect(PATH, done="shared")


@desk_page
async def handover(ctx: DeskContext) -> Response:
    """Download the file with the office key. At a hosted desk, the passkey confirms that."""
    content = await asyncio.to_thread(sharing.handover, ctx.desk.folder)
    if ctx.desk.hosted:
        await ctx.request.app.state.confirm_handover(ctx)
        await asyncio.to_thread(record_all_shown, ctx.desk.folder, Way.OFFICE_KEY)
    headers = {"Content-Disposition": f'attachment; filename="{HANDOVER_FILE}"'}
    return Response(content, media_type="application/octet-stream", headers=headers)


@desk_page
async def resume(ctx: DeskContext) -> Response:
    """Put a restored office into service. If two copies differ, `keep` names the one that stays."""
    folder = ctx.desk.folder
    keep = ctx.form.value("keep")
    state = sharing.status(folder).state
    if state is sharing.State.RESTORED:
        await asyncio.to_thread(sharing.put_into_service, folder)
    elif state is sharing.State.DIVERGED and keep in {"own", "cluster"} and confirmed(ctx):
        await asyncio.to_thread(sharing.choose_copy, folder, own=keep == "own")
    return redirect(PATH, done="resumed")


@offline_page
async def saved_mail(ctx: DeskContext) -> Response:
    """Show the state of all mail from the store alone, while the cluster has no majority."""
    if not ctx.is_unreachable:
        return redirect("/mail", language=ctx.chosen_language)
    states = await asyncio.to_thread(read_saved_mail, ctx.desk.folder, ctx.desk.organisation)
    return ctx.render_page(SavedMailPage(states=states))
