"""Desk views for an announced sealed election whose trustees carry their files by hand.

After voting, each trustee gets the election's record and sends back an "opening": the ballots with
their layer of encryption removed. These views pass those files on, and unblock an opening that is
stuck. The nodes validate everything that is uploaded.
"""

import asyncio
from functools import partial

from starlette.exceptions import HTTPException
from starlette.responses import Response

from quorate_client import LocalError
from quorate_common.messages import message_of
from quorate_office.checks.page_check import installed_manifest
from quorate_office.elections import manage
from quorate_office.sealed import actions, opening, setups
from quorate_office.votes.lookup import look_up
from quorate_record.formats.archive import SUFFIX
from quorate_record.formats.booth_manifest import hash_of
from quorate_record.formats.definition import Definition
from quorate_record.formats.part_list import SUFFIX as PART_LIST_SUFFIX
from quorate_web.desk.elections.sealed import required_file
from quorate_web.desk.refusals import DeskError
from quorate_web.desk.request import DeskContext, desk_page, require_confirmed
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.request import redirect

_MAX_DIGITS = 9


@desk_page
async def record(ctx: DeskContext) -> Response:
    """Download the current record, if a majority of the nodes has the same."""
    definition = await _definition(ctx, ctx.query("name"))
    # The officers of a local desk hold its certificate anyway. Those of a hosted one do not.
    full = not ctx.desk.hosted
    content = await ctx.desk.run(
        lambda client: opening.agreed_record(client, definition, full=full)
    )
    if content is None:
        return ctx.show_message(
            lazy("The servers do not have the same record yet"),
            lazy("Trustees could not use it yet. Try again in a minute."),
            status=503,
        )
    headers = {"Content-Disposition": f'attachment; filename="record{SUFFIX}"'}
    return Response(content, media_type="application/octet-stream", headers=headers)


@desk_page
async def part_list(ctx: DeskContext) -> Response:
    """Download the file that links the records of a set's parts to the set's fingerprint."""
    found = await ctx.desk.run(lambda client: client.find_set(ctx.query("name")))
    if found is None or not found.terms.is_sealed:
        raise HTTPException(404)
    content = found.terms.part_list.written
    headers = {"Content-Disposition": f'attachment; filename="record{PART_LIST_SUFFIX}"'}
    return Response(content, media_type="application/octet-stream", headers=headers)


@desk_page
async def upload_opening(ctx: DeskContext) -> Response:
    """Submit a trustee's opening, or a trustee's statement that they still have their key."""
    upload = required_file(ctx, "opened")
    try:
        trustee_file = await asyncio.to_thread(actions.read_trustee_file, upload.content)
    except ValueError:
        message = lazy("This is not a file that a trustee makes after voting ends.")
        raise DeskError(message) from None
    await ctx.desk.run(lambda client: opening.hand_in(client, trustee_file))
    return redirect("/election", name=ctx.form.value("name"))


@desk_page
async def approve_page(ctx: DeskContext) -> Response:
    """Sign the hash of this version's voting page."""
    name = ctx.form.value("name")
    page_hash = hash_of(await asyncio.to_thread(installed_manifest))
    result = await ctx.desk.run(
        lambda client: manage.approve_page(client, look_up(client, name), page_hash)
    )
    title = lazy("The voting page's fingerprint is published")
    published = partial(ctx.show_message, title, Text(page_hash.hex()))
    return published() if result is None else ctx.after_action(result, published)


@desk_page
async def extend_opening(ctx: DeskContext) -> Response:
    """Give the trustees more days."""
    name = ctx.form.value("name")
    days = _parse_days(ctx.form.text("days"))
    result = await ctx.desk.run(lambda client: opening.extend_opening(client, name, days))
    return ctx.after_action(result, lambda: redirect("/election", name=name))


def _parse_days(text: str) -> int:
    most = opening.MAX_OPENING_DAYS
    is_number = text.isascii() and text.isdecimal()
    if is_number and 0 < int(text[:_MAX_DIGITS]) <= most:
        return int(text)
    raise DeskError(lazy("Enter a whole number from %(least)s to %(most)s.", least=1, most=most))


@desk_page
async def declare_key_lost(ctx: DeskContext) -> Response:
    """Declare a trustee's key lost, so that another trustee can open instead."""
    definition = await _definition(ctx, ctx.form.value("name"))
    require_confirmed(ctx)
    upload = required_file(ctx, "takes")
    try:
        loss = actions.read_loss(definition, upload.content)
    except ValueError:
        raise DeskError(lazy("This is not a file from a trustee who will open instead.")) from None
    if loss.owner != ctx.form.value("owner"):
        raise DeskError(lazy("This file is about the key of %(name)s.", name=loss.owner))
    result = await ctx.desk.run(lambda client: opening.declare_lost(client, loss))
    return ctx.after_action(result, lambda: _show_loss_declared(ctx, loss))


def _show_loss_declared(ctx: DeskContext, loss: actions.Loss) -> Response:
    return ctx.show_message(
        lazy("The key of %(name)s is declared lost", name=loss.owner),
        lazy(
            "%(name)s opens the ballots instead, once other trustees have given their shares.",
            name=loss.opener,
        ),
        lazy("Those who help save the record, and type: quorate trustee give-share record.qrecord"),
    )


@desk_page
async def override_evidence(ctx: DeskContext) -> Response:
    """Let the opening continue despite evidence. The record names the officer."""
    name = ctx.form.value("name")
    require_confirmed(ctx)
    evidence = _evidence_hashes(ctx)
    try:
        plan = await ctx.desk.run(lambda client: opening.plan_override(client, name, evidence))
    except ValueError as error:
        raise LocalError(message_of(error)) from None
    result = await ctx.desk.run(lambda client: opening.override(client, plan))
    return ctx.after_action(result, lambda: redirect("/election", name=name))


def _evidence_hashes(ctx: DeskContext) -> list[bytes]:
    """Return the hash of the uploaded evidence, if there is any. Raises DeskError."""
    upload = ctx.files.get("evidence")
    if upload is None or not upload.content:
        return []
    try:
        return [actions.hash_of_evidence(upload.content)]
    except ValueError:
        raise DeskError(lazy("This file does not contain evidence.")) from None


async def _definition(ctx: DeskContext, name: str) -> Definition:
    return await ctx.desk.run(lambda client: setups.find_sealed(client, name).definition)
