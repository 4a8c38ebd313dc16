"""Desk views for the setup of a sealed election with trustees.

Officer and trustees take turns, in the order of `Step`. The files are in the officer's folder, laid
out as the command line has them. `sealed_opening.py` has the views for after the announcement.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import (
    ActionResult,
    Client,
    WrittenElection,
)
from quorate_client.files.io import read_file
from quorate_office.elections.capacity import setup_warnings
from quorate_office.nominating.standing import Standing
from quorate_office.relay.officer import Progress as TrusteesProgress
from quorate_office.relay.officer import TrusteeRelay
from quorate_office.roll.directory import Member
from quorate_office.roll.electorates.writing import Progress
from quorate_office.sealed import announcing, setups
from quorate_office.sealed.election_files import (
    load_setup,
    save_trustee_file,
)
from quorate_office.sealed.setup_folder import SetupFolder, Step, setup_status
from quorate_record.formats.definition import Definition
from quorate_record.trustees.files import MAX_BYTES
from quorate_web.desk.elections import progress
from quorate_web.desk.elections.drafts import count_groups, groups_left_out, read_file_voters
from quorate_web.desk.elections.nomination_standing import standing_of
from quorate_web.desk.elections.relay_state import progress_of, trustee_page_hash
from quorate_web.desk.elections.stated_rules import StatedRules, stated_rules
from quorate_web.desk.fields import FieldError
from quorate_web.desk.hosting.before_opening import Card, check_before_opening
from quorate_web.desk.mail.mail_state import site_for
from quorate_web.desk.refusals import NO_FILE, DeskError
from quorate_web.desk.request import DeskContext, confirmed, desk_page, require_confirmed
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import Upload, redirect

STEP_TEXTS: Mapping[Step, Text] = {
    Step.DRAFT: lazy("Invite the trustees"),
    Step.KEYS: lazy("Waiting for the trustees' keys."),
    Step.FREEZE: lazy("All trustees' keys are here. Next, fix who may vote."),
    Step.THAW: lazy("The end passed before the election was announced. Start again."),
    Step.ACCEPT: lazy("Waiting for the trustees to accept."),
    Step.COLLECT: lazy("All trustees have accepted. Next, combine their signatures."),
    Step.CHECK: lazy("Waiting for the trustees to check what all have accepted."),
    Step.ANNOUNCE: lazy("All trustees have checked. The election can be announced."),
}
BUTTONS: Mapping[Step, Text] = {
    Step.DRAFT: lazy("Make the draft"),
    Step.FREEZE: lazy("Fix who may vote"),
    Step.THAW: lazy("Start again"),
    Step.COLLECT: lazy("Combine the signatures"),
    Step.ANNOUNCE: lazy("Announce it"),
}
"""The button for each of the officer's steps."""
_NEED_CONFIRMATION = {Step.FREEZE, Step.THAW, Step.ANNOUNCE}
_WITH_PREFLIGHT = {Step.DRAFT, Step.FREEZE, Step.ANNOUNCE}
_TRUSTEE_COMMANDS = {
    Step.KEYS: ("draft", "quorate trustee new"),
    Step.ACCEPT: ("definition", "quorate trustee accept"),
    Step.CHECK: ("accepts", "quorate trustee check"),
}
"""For each of the trustees' steps: the file that they need, and their command."""


@dataclass(frozen=True, kw_only=True)
class SetupPage(Page):
    """A setup with trustees, and its next step."""

    template = "desk/elections/sealed.html"

    file: str
    folder: Path
    written: WrittenElection
    definition: Definition | None
    """The definition that trustees sign. None until their keys are there."""
    seen: str
    """The hash of the election's file as this page shows it."""
    named: Sequence[Member]
    left_out: Mapping[str, int]
    """The size of each group that may not vote."""
    rules: StatedRules
    warnings: Sequence[Text]
    preflight: Card | None
    nominations: Standing | None

    step: str
    step_text: Text
    button: Text | None
    """None if it is the trustees' turn."""
    missing: Sequence[str]
    """The trustees whose files the step waits for."""
    needed_file: str
    command: str
    """The command that trustees run on `needed_file`, if they have no links."""

    progress: TrusteesProgress | None
    """None unless the trustees have links."""
    site_url: str
    has_mail_account: bool
    trustee_page_hash: Callable[[], str]

    filled: FormFields
    errors: Sequence[FieldError]
    unsure: bool


@desk_page
async def sealed(ctx: DeskContext) -> Response:
    """Show the setup's progress."""
    return await show_setup(ctx, ctx.query("file"))


async def show_setup(
    ctx: DeskContext, file: str, *, errors: Sequence[FieldError] = (), unsure: bool = False
) -> Response:
    """Show the setup's page, or redirect to the page that applies instead.

    `errors` are about the trustees' addresses. `unsure` says that a confirmation is missing.
    """
    setup, written = load_setup(ctx.desk.folder, file)
    if written.sealed is None:  # only a set has a file without being sealed
        return redirect("/districts", file=file)
    if written.sealed.key_holder:
        return redirect("/secret", file=file)
    if job_page := progress.progress_page(ctx, written.name):
        return job_page
    if await ctx.desk.run(lambda client: setups.is_announced(client, setup.definition())):
        return redirect("/election", name=setups.require_definition(setup).title)

    named, voter_error = await read_file_voters(ctx, setup, written)
    if voter_error and setup.definition() is None:
        return redirect("/sealed/edit", file=file)  # the form shows the error

    overview = await ctx.desk.run(lambda client: announcing.overview(client, setup))
    limits = await ctx.desk.run(lambda client: setup_warnings(client, setup, overview.definition))
    step = overview.step
    needed_file, command = _TRUSTEE_COMMANDS.get(step, ("", ""))
    if needed_file:
        command = f"{command} {_file_for_trustees(setup, needed_file).name}"
    preflight = None
    if step in _WITH_PREFLIGHT:
        groups = written.definition.groups
        preflight = await check_before_opening(ctx, groups, _setup_url(file), is_secret=True)

    page = SetupPage(
        file=file,
        folder=ctx.desk.folder,
        written=written,
        definition=overview.definition,
        seen=overview.seen,
        named=named,
        left_out=groups_left_out(await count_groups(ctx), written.definition),
        rules=stated_rules(ctx, written.definition, None),
        warnings=[error_text(warning) for warning in (*overview.warnings, *limits)],
        preflight=preflight,
        nominations=await standing_of(ctx, setup.source),
        step=step.name,
        step_text=STEP_TEXTS[step],
        button=BUTTONS.get(step),
        missing=overview.missing,
        needed_file=needed_file,
        command=command,
        progress=await progress_of(ctx.desk, TrusteeRelay(setup.file)),
        site_url=site_for(ctx.desk, ctx.desk.organisation, ()),
        has_mail_account=ctx.desk.organisation.mail.is_set_up,
        trustee_page_hash=trustee_page_hash,
        filled=ctx.filled,
        errors=errors,
        unsure=unsure,
    )
    return ctx.render_page(page, 422 if errors or unsure else 200)


def _setup_url(file: str) -> str:
    return f"/sealed?{urlencode({'file': file})}"


@desk_page
async def download_for_trustees(ctx: DeskContext) -> Response:
    """Download the file that the trustees need."""
    setup, _ = load_setup(ctx.desk.folder, ctx.query("file"))
    path = _file_for_trustees(setup, ctx.query("what"))
    headers = {"Content-Disposition": f'attachment; filename="{path.name}"'}
    content = read_file(path, limit=MAX_BYTES)
    return Response(content, media_type="application/octet-stream", headers=headers)


def _file_for_trustees(setup: SetupFolder, kind: str) -> Path:
    files = {
        "draft": setup.draft_file,
        "definition": setup.definition_file,
        "accepts": setup.accepts_file,
    }
    if kind not in files or not files[kind].exists():
        raise DeskError(lazy("That file is not there yet."))
    return files[kind]


@desk_page
async def upload_trustee_file(ctx: DeskContext) -> Response:
    """Save a trustee's file in the officer's folder."""
    upload = required_file(ctx, "sent")
    desk = ctx.desk
    await asyncio.to_thread(
        save_trustee_file, desk.folder, upload.name, upload.content, hosted=desk.hosted
    )
    return redirect("/sealed", file=ctx.form.value("file"))


@desk_page
async def next_step(ctx: DeskContext) -> Response:
    """Run the officer's next step. If it is already done, show the step after it."""
    file = ctx.form.value("file")
    setup, written = load_setup(ctx.desk.folder, file)
    now = await ctx.client.cluster_clock()
    step, _ = await asyncio.to_thread(setup_status, setup, now)
    if step.name != ctx.form.value("step") or step not in BUTTONS:
        return redirect("/sealed", file=file)
    if step in _NEED_CONFIRMATION and not confirmed(ctx):
        return await show_setup(ctx, file, unsure=True)
    seen = ctx.form.value("seen") or None

    def run_step(client: Client, report: Progress) -> ActionResult:
        return announcing.run_step(client, setup, step, seen=seen, progress=report)

    job = progress.Job(written.name, back_url=_setup_url(file), next_url=_setup_url(file))
    result = await progress.run(ctx, job, run_step)
    if isinstance(result, Response):
        return result
    return ctx.after_action(result, lambda: redirect("/sealed", file=file))


@desk_page
async def discard(ctx: DeskContext) -> Response:
    """Give up an election that is not announced, and delete its draft."""
    require_confirmed(ctx)
    setup, _ = load_setup(ctx.desk.folder, ctx.form.value("file"))
    result = await ctx.desk.run(lambda client: setups.thaw(client, setup, discard=True))
    return ctx.after_action(result, lambda: redirect("/"))


def required_file(ctx: DeskContext, field: str) -> Upload:
    """Return the file that was uploaded in a field. Raises DeskError if there is none."""
    upload = ctx.files.get(field)
    if upload is None or not upload.content:
        raise DeskError(NO_FILE)
    return upload
