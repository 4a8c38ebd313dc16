"""Desk views for sealed elections: setup, the trustees' openings, and stuck openings.

The files are in the officer's folder, laid out as the command line has them. The nodes validate
everything that is uploaded.
"""

import asyncio
from collections.abc import Mapping, Sequence
from pathlib import Path
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    LocalError,
)
from quorate_client.files.io import read_file
from quorate_common.messages import message_of
from quorate_office.capacity import setup_warnings
from quorate_office.page_check import installed_manifest
from quorate_office.relay.officer import TrusteeRelay
from quorate_office.roll.electorates.writing import Progress
from quorate_office.sealed import actions, announcing, opening, setups
from quorate_office.sealed.actions import (
    hash_of_evidence,
    read_loss,
    read_trustee_file,
)
from quorate_office.sealed.election_files import (
    load_setup,
    save_trustee_file,
)
from quorate_office.sealed.setup_folder import SetupFolder, Step, setup_status
from quorate_record.formats.archive import SUFFIX
from quorate_record.formats.booth_manifest import hash_of
from quorate_record.formats.definition import Definition
from quorate_record.trustees.files import MAX_BYTES
from quorate_web.desk.elections import progress
from quorate_web.desk.elections.relay_state import progress_of, trustee_page_hash
from quorate_web.desk.elections.stated_rules import stated_rules
from quorate_web.desk.fields import FieldError
from quorate_web.desk.hosting.before_opening import preflight_for
from quorate_web.desk.mail.mail_state import site_for
from quorate_web.desk.refusals import NO_FILE, DeskError
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import Upload, redirect


@desk_page
async def record(ctx: DeskContext) -> Response:
    """Download the current record, if a majority of the nodes has the same."""
    definition = await _definition(ctx, ctx.query("name"))
    content = await ctx.desk.run(lambda client: opening.agreed_record(client, definition))
    if content is None:
        return ctx.show_message(
            lazy("The servers do not have the same record yet"),
            lazy("Trustees could not use it yet. Try again in a minute."),
            status=503,
        )
    headers = {"Content-Disposition": f'attachment; filename="record{SUFFIX}"'}
    return Response(content, media_type="application/octet-stream", headers=headers)


@desk_page
async def upload_opening(ctx: DeskContext) -> Response:
    """Submit a trustee's opening, or a trustee's statement that they still have their key."""
    name = ctx.form.value("name")
    sent = required_file(ctx, "opened")
    try:
        taken = await asyncio.to_thread(read_trustee_file, sent.content)
    except ValueError:
        raise DeskError(
            lazy("This is not a file that a trustee makes after voting ends.")
        ) from None
    await ctx.desk.run(lambda client: opening.hand_in(client, taken))
    return redirect("/election", name=name)


@desk_page
async def approve_page(ctx: DeskContext) -> Response:
    """Sign the hash of this version's voting page."""
    definition = await _definition(ctx, ctx.form.value("name"))
    page = hash_of(await asyncio.to_thread(installed_manifest))
    act = await ctx.desk.run(lambda client: actions.approve_page(client, definition, page))
    title = lazy("The voting page's fingerprint is published")
    return ctx.after_action(
        act or ActionResult(ActionOutcome.DONE), lambda: ctx.show_message(title, Text(page.hex()))
    )


STEP_TEXTS: Mapping[Step, Text] = {
    Step.DRAFT: lazy("Invite the trustees"),
    Step.KEYS: lazy("Waiting for the trustees' keys."),
    Step.FREEZE: lazy("All trustees' keys are here. Next, freeze the member list."),
    Step.THAW: lazy("The end passed before the election was announced. Unfreeze the member list."),
    Step.ACCEPT: lazy("The member list is frozen. Waiting for the trustees to accept."),
    Step.COLLECT: lazy("All trustees have accepted. Next, combine their signatures."),
    Step.CHECK: lazy("Waiting for the trustees to check what all have accepted."),
    Step.ANNOUNCE: lazy("All trustees have checked. The election can be announced."),
}
BUTTONS: Mapping[Step, Text] = {
    Step.DRAFT: lazy("Make the draft"),
    Step.FREEZE: lazy("Freeze the member list"),
    Step.THAW: lazy("Unfreeze the member list"),
    Step.COLLECT: lazy("Combine the signatures"),
    Step.ANNOUNCE: lazy("Announce it"),
}
"""The button for each of the officer's steps."""
_ELECTORATE_STEP_TEXTS: Mapping[Step, Text] = {
    **STEP_TEXTS,
    Step.FREEZE: lazy("All trustees' keys are here. Next, fix who may vote."),
    Step.THAW: lazy("The end passed before the election was announced. Start again."),
    Step.ACCEPT: lazy("Waiting for the trustees to accept."),
}
"""An election with an electorate does not freeze the roll."""
_ELECTORATE_BUTTONS: Mapping[Step, Text] = {
    **BUTTONS,
    Step.FREEZE: lazy("Fix who may vote"),
    Step.THAW: lazy("Start again"),
}
_NEED_CONFIRMATION = {Step.FREEZE, Step.THAW, Step.ANNOUNCE}
_COMMANDS = {
    Step.KEYS: ("draft", "quorate trustee new"),
    Step.ACCEPT: ("definition", "quorate trustee accept"),
    Step.CHECK: ("accepts", "quorate trustee check"),
}
"""For each of the trustees' steps: the file that they need, and their command."""


@desk_page
async def sealed(ctx: DeskContext) -> Response:
    """Show the setup's progress."""
    return await show_setup(ctx, ctx.query("file"))


async def show_setup(
    ctx: DeskContext, file: str, status: int = 200, *, errors: Sequence[FieldError] = ()
) -> Response:
    """Show the setup's page, with the errors of the trustees' addresses."""
    setup, written = load_setup(ctx.desk.folder, file)
    if written.sealed is not None and written.sealed.key_holder:
        return redirect("/secret", file=file)
    if page := progress.progress_page(ctx, written.name):
        return page
    if await ctx.desk.run(lambda client: setups.is_announced(client, setup.definition())):
        return redirect("/election", name=setups.require_definition(setup).title)
    step, missing, definition, warnings, seen = await ctx.desk.run(
        lambda client: announcing.overview(client, setup)
    )
    warnings = [*warnings, *await ctx.desk.run(lambda it: setup_warnings(it, setup, definition))]
    has_electorate = written.definition.has_electorate(sealed=True)
    needed, command = _COMMANDS.get(step, ("", ""))
    here = f"/sealed?{urlencode({'file': file})}"
    preflight = None
    if step in {Step.DRAFT, Step.FREEZE, Step.ANNOUNCE}:
        preflight = await preflight_for(ctx, written.definition.groups, here, is_secret=True)
    return ctx.render_desk(
        "elections/sealed.html",
        status,
        asked=step in _NEED_CONFIRMATION,
        button=(_ELECTORATE_BUTTONS if has_electorate else BUTTONS).get(step),
        command=f"{command} {_file(setup, needed).name}" if needed else "",
        definition=definition,
        errors=errors,
        file=file,
        filled=ctx.filled,
        has_mail_account=ctx.desk.organisation.mail.is_set_up,
        preflight=preflight,
        progress=await progress_of(ctx.desk, TrusteeRelay(setup.file)),
        site_url=site_for(ctx.desk, ctx.desk.organisation, ()),
        folder=ctx.desk.folder,
        missing=missing,
        needed=needed,
        seen=seen,
        rules=stated_rules(ctx, written.definition, None),
        step=step.name,
        trustee_page_hash=trustee_page_hash,
        unsure=status != 200 and not errors,  # noqa: PLR2004 - HTTP
        warnings=list(map(error_text, warnings)),
        words=(_ELECTORATE_STEP_TEXTS if has_electorate else STEP_TEXTS)[step],
        written=written,
    )


@desk_page
async def download_for_trustees(ctx: DeskContext) -> Response:
    """Download the file that the trustees need."""
    setup, _ = load_setup(ctx.desk.folder, ctx.query("file"))
    path = _file(setup, ctx.query("what"))
    headers = {"Content-Disposition": f'attachment; filename="{path.name}"'}
    content = read_file(path, limit=MAX_BYTES)
    return Response(content, media_type="application/octet-stream", headers=headers)


def _file(setup: SetupFolder, what: str) -> Path:
    files = {
        "draft": setup.draft_file,
        "definition": setup.definition_file,
        "accepts": setup.accepts_file,
    }
    if what not in files or not files[what].exists():
        raise DeskError(lazy("That file is not there yet."))
    return files[what]


@desk_page
async def upload_trustee_file(ctx: DeskContext) -> Response:
    """Save a trustee's file in the officer's folder."""
    sent = required_file(ctx, "sent")
    save_trustee_file(ctx.desk.folder, sent.name, sent.content, hosted=ctx.desk.hosted)
    return redirect("/sealed", file=ctx.form.value("file"))


@desk_page
async def next_step(ctx: DeskContext) -> Response:
    """Run the officer's next step. If it is already done, show the step after it."""
    file = ctx.form.value("file")
    setup, written = load_setup(ctx.desk.folder, file)
    step, _ = await asyncio.to_thread(setup_status, setup, await ctx.client.cluster_clock())
    if step.name != ctx.form.value("step") or step not in BUTTONS:
        return redirect("/sealed", file=file)
    if step in _NEED_CONFIRMATION and not confirmed(ctx):
        return await show_setup(ctx, file, 422)

    def run(client: Client, report: Progress) -> ActionResult:
        match step:
            case Step.DRAFT:
                return setups.draft(client, setup).act
            case Step.FREEZE:
                seen = ctx.form.value("seen") or None
                return announcing.freeze(client, setup, seen=seen, progress=report)
            case Step.THAW:
                return setups.thaw(client, setup)
            case Step.COLLECT:
                setups.collect(setup)
                return setups.DONE
            case _:
                return announcing.announce(client, setup).act

    page = f"/sealed?{urlencode({'file': file})}"
    act = await progress.run(ctx, progress.Announcing(written.name, page, page), run)
    if isinstance(act, Response):
        return act
    return ctx.after_action(act, lambda: redirect("/sealed", file=file))


@desk_page
async def discard(ctx: DeskContext) -> Response:
    """Give up an election that is not announced, and delete its draft."""
    check_confirmed(ctx)
    setup, _ = load_setup(ctx.desk.folder, ctx.form.value("file"))
    act = await ctx.desk.run(lambda client: setups.thaw(client, setup, discard=True))
    return ctx.after_action(act, lambda: redirect("/"))


@desk_page
async def extend_opening(ctx: DeskContext) -> Response:
    """Give the trustees more days."""
    name = ctx.form.value("name")
    days = ctx.form.text("days")
    most = opening.MAX_OPENING_DAYS
    if not (days.isascii() and days.isdecimal() and 0 < int(days[:9]) <= most):
        raise DeskError(
            lazy("Enter a whole number from %(least)s to %(most)s.", least=1, most=most)
        )
    act = await ctx.desk.run(lambda client: opening.extend_opening(client, name, int(days)))
    return ctx.after_action(act, lambda: redirect("/election", name=name))


@desk_page
async def declare_key_lost(ctx: DeskContext) -> Response:
    """Declare a trustee's key lost, so that another trustee can open instead."""
    definition = await _definition(ctx, ctx.form.value("name"))
    check_confirmed(ctx)
    file = required_file(ctx, "takes")
    try:
        _, owner, opener = loss = read_loss(definition, file.content)
    except ValueError:
        raise DeskError(lazy("This is not a file from a trustee who will open instead.")) from None
    if owner != ctx.form.value("owner"):
        raise DeskError(lazy("This file is about the key of %(name)s.", name=owner))
    act = await ctx.desk.run(lambda client: opening.declare_lost(client, loss))
    return ctx.after_action(
        act,
        lambda: ctx.show_message(
            lazy("The key of %(name)s is declared lost", name=owner),
            lazy(
                "%(name)s opens the ballots instead, once other trustees have given their shares.",
                name=opener,
            ),
            lazy(
                "Those who help save the record, and type: "
                "quorate trustee give-share "
                "record.qrecord"
            ),
        ),
    )


@desk_page
async def override_evidence(ctx: DeskContext) -> Response:
    """Let the opening continue despite evidence. The record names the officer."""
    name = ctx.form.value("name")
    file = ctx.files.get("evidence")
    check_confirmed(ctx)
    try:
        known = [hash_of_evidence(file.content)] if file is not None and file.content else []
    except ValueError:
        raise DeskError(lazy("This file does not contain evidence.")) from None
    try:
        plan = await ctx.desk.run(lambda client: opening.plan_override(client, name, known))
    except ValueError as error:
        raise LocalError(message_of(error)) from None
    act = await ctx.desk.run(lambda client: opening.override(client, plan))
    return ctx.after_action(act, lambda: redirect("/election", name=name))


async def _definition(ctx: DeskContext, name: str) -> Definition:
    return await ctx.desk.run(lambda client: setups.find_sealed(client, name).definition)


def check_confirmed(ctx: DeskContext) -> None:
    """Raise DeskError unless the confirmation box is ticked."""
    if not confirmed(ctx):
        raise DeskError(lazy("Tick the box to confirm. This cannot be undone."))


def required_file(ctx: DeskContext, field: str) -> Upload:
    """Return the file that was uploaded in a field. Raises DeskError if there is none."""
    sent = ctx.files.get(field)
    if sent is None or not sent.content:
        raise DeskError(NO_FILE)
    return sent
