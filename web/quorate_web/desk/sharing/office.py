"""Desk views of sharing the office through the cluster: turning it on, handing over, resuming."""

import asyncio

from starlette.concurrency import run_in_threadpool
from starlette.responses import Response

from quorate_office import sharing
from quorate_office.mail import Mailer
from quorate_web.desk.hosting.guides import installation_of
from quorate_web.desk.mail.mail_state import MailState
from quorate_web.desk.request import DeskContext, confirmed, desk_page, offline_page
from quorate_web.server.request import redirect

PATH = "/settings/sharing"
HANDOVER_FILE = "office.handover"


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Show whether the office is shared, and what the officer can do about it."""
    desk = ctx.desk
    is_elsewhere = installation_of(desk) not in {
        "start",
        "compose",
    } and sharing.nodes_are_elsewhere(desk.client.profile, on_a_server=desk.hosted)
    return ctx.render_desk(
        "sharing/sharing.html",
        done=ctx.query("done"),
        file=HANDOVER_FILE,
        is_elsewhere=is_elsewhere,
    )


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
        return redirect("/mail", language=ctx.chosen)

    def read() -> list[MailState]:
        mailer = Mailer(ctx.desk.folder, ctx.desk.organisation)
        batches = mailer.batches()
        return [
            MailState(name, [it for it in batches if it.election == name], mailer.reminders(name))
            for name in dict.fromkeys(each.election for each in reversed(batches))
        ]

    return ctx.render_desk("sharing/saved_mail.html", states=await run_in_threadpool(read))
