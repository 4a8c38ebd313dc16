"""Desk views for a secret ballot whose key the officer holds: the key, announcing and opening.

The desk makes a key only as it sends the backup to the browser, and announces only with the
passphrase, which no page shows once the key exists. So no election opens before its officer has
both the backup and the words on paper.
"""

import asyncio
from collections.abc import Sequence
from functools import partial
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import ActionOutcome, ActionResult, LocalError, SealedElection, SealedStage
from quorate_common.messages import message_of
from quorate_office.capacity import setup_warnings
from quorate_office.sealed import announcing, key_holder, setups
from quorate_office.sealed.election_files import load_setup
from quorate_office.sealed.election_key import ElectionKey, WantedKey, parse_backup, unlock_file
from quorate_office.sealed.passphrase import suggest_passphrase
from quorate_record.trustees.keystore import KeyFile
from quorate_web.desk.elections import progress, sealed
from quorate_web.desk.elections.elections import show_error
from quorate_web.desk.elections.key_backup import (
    RIGHT_PASSPHRASE,
    backup_refusal,
    send_backup,
    sent_backup,
)
from quorate_web.desk.elections.stated_rules import stated_rules
from quorate_web.desk.fields import FieldError
from quorate_web.desk.hosting.before_opening import preflight_for
from quorate_web.desk.refusals import ACTION_ERRORS, DeskError, describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

_UNSAVED = FieldError("backup", lazy("Save the backup first."))
_KEY_ERRORS = {"key-busy", "key-is-copy", "key-missing", "opening-too-early"}
"""Reasons not to count that say nothing about the ballots."""


@desk_page
async def draft(ctx: DeskContext) -> Response:
    """Show the draft, with the key's passphrase, or after the backup with the opening form."""
    return await _show_draft(ctx, ctx.query("file"))


async def _show_draft(
    ctx: DeskContext, file: str, status: int = 200, errors: Sequence[FieldError] = ()
) -> Response:
    setup, written = load_setup(ctx.desk.folder, file)
    if written.sealed is None or not written.sealed.key_holder:
        return redirect("/sealed", file=file)
    if page := progress.progress_page(ctx, written.name):
        return page
    found = None
    problem = None
    try:
        found = await ctx.desk.run(lambda client: announcing.review(client, setup))
        limits = await ctx.desk.run(lambda client: setup_warnings(client, setup))
        found = found._replace(warnings=[*found.warnings, *limits])
    except LocalError as error:
        problem = describe_error(error)
    if found and found.is_done:
        return redirect("/election", name=found.definition.title)
    key = setups.key_of(setup)
    lacks_key = setups.lacks_key(setup)
    if ctx.query("saved") and not key and not lacks_key:
        errors = [_UNSAVED]
    voters = sum(each.holders for each in found.definition.classes) if found else None
    shown = f"{found.seen}-{voters}-{len(found.warnings)}" if found else None
    is_checked = bool(key) and shown in {ctx.query("saved"), ctx.form.value("saved")}
    here = f"/secret?{urlencode({'file': file})}"
    return ctx.render_desk(
        "elections/key_holder.html",
        status,
        definition=written.definition,
        errors=errors,
        file=file,
        filled=ctx.filled,
        has_key=bool(key),
        lacks_key=lacks_key,
        is_checked=is_checked,  # the page before had this very summary
        is_frozen=setup.definition() is not None,
        preflight=await preflight_for(ctx, written.definition.groups, here, is_secret=True),
        problem=problem,
        refusal=await backup_refusal(ctx, key),
        rules=stated_rules(ctx, written.definition, voters),
        shown=shown,
        seen=found and found.seen,
        suggested="" if key or lacks_key or problem else suggest_passphrase(ctx.desk.folder, file),
        terms=written.sealed,
        voters=voters,
        warnings=list(map(error_text, found.warnings if found else ())),
    )


@desk_page
async def save_backup(ctx: DeskContext) -> Response:
    """Send a key's backup. A draft's key is made under the passphrase that its page shows."""
    if name := ctx.form.value("name"):
        _, held = await _held(ctx, name)
        back = f"/secret/key?{urlencode({'name': name})}"
        return await send_backup(ctx, name, held.read, held, back=back)
    file = ctx.form.value("file")
    passphrase = ctx.form.value("suggested")
    setup, written = load_setup(ctx.desk.folder, file)
    key = setups.key_of(setup)

    def read() -> KeyFile:
        if passphrase:
            with ctx.desk.connect() as client:
                return announcing.make_key(client, setup, passphrase)
        if key is None:
            raise DeskError(lazy("That file is not there yet."))
        return key.read()

    back = f"/secret?{urlencode({'file': file})}"
    return await send_backup(ctx, written.name, read, key, back=back)


@desk_page
async def announce(ctx: DeskContext) -> Response:
    """Announce the election, or finish an attempt that was interrupted."""
    file, passphrase, seen = (ctx.form.value(it) for it in ("file", "passphrase", "seen"))
    setup, written = load_setup(ctx.desk.folder, file)
    if not confirmed(ctx):
        return await _show_draft(ctx, file, 422)
    page = f"/secret?{urlencode({'file': file})}"
    work = partial(announcing.announce, seen=seen)
    try:
        act = await progress.run(
            ctx,
            progress.Announcing(written.name, page, page),
            lambda client, report: work(client, setup, passphrase, progress=report).act,
        )
    except LocalError as error:
        field = "passphrase" if setups.key_of(setup) else "backup"
        return await _show_draft(ctx, file, 422, [FieldError(field, describe_error(error))])
    if isinstance(act, Response):
        return act
    if act.outcome == ActionOutcome.DRAFT_CHANGED:
        return await _show_draft(ctx, file, 409, [FieldError("check", ACTION_ERRORS[act.outcome])])
    return ctx.after_action(
        act, lambda: redirect("/election", name=written.name, then=ctx.form.value("then"))
    )


@desk_page
async def start_again(ctx: DeskContext) -> Response:
    """Give up a draft's key, and unfreeze the roll. With `discard`, delete the draft too."""
    file = ctx.form.value("file")
    discard = ctx.form.is_set("discard")
    setup, _ = load_setup(ctx.desk.folder, file)
    sealed.check_confirmed(ctx)
    act = await ctx.desk.run(lambda client: setups.thaw(client, setup, discard=discard))
    return ctx.after_action(
        act, lambda: redirect("/") if discard else redirect("/secret", file=file)
    )


async def _held(ctx: DeskContext, name: str) -> tuple[SealedElection, ElectionKey]:
    return await ctx.desk.run(lambda client: key_holder.find_held(client, ctx.desk.folder, name))


@desk_page
async def download_backup(ctx: DeskContext) -> Response:
    """Download an announced election's key again. A hosted desk needs the form on its page."""
    name = ctx.query("name")
    if ctx.desk.hosted:
        return redirect("/secret/key", name=name)
    _, key = await _held(ctx, name)
    return await send_backup(ctx, name, key.read, key)


@desk_page
async def key_page(ctx: DeskContext) -> Response:
    """Offer an announced election's backup, and test the passphrase if one is sent."""
    name = ctx.form.value("name") or ctx.query("name")
    _, key = await _held(ctx, name)
    file = key.read()
    verdict = None
    errors = list[FieldError]()
    if ctx.request.method == "POST":
        try:
            await asyncio.to_thread(unlock_file, file, ctx.form.value("passphrase"))
            verdict = RIGHT_PASSPHRASE
        except LocalError as error:
            errors = [FieldError("passphrase", describe_error(error))]
    return ctx.render_desk(
        "elections/election_key.html",
        422 if errors else 200,
        errors=errors,
        has_passphrase=await asyncio.to_thread(file.has_passphrase),
        name=name,
        refusal=await backup_refusal(ctx, key),
        verdict=verdict,
    )


@desk_page
async def restore(ctx: DeskContext) -> Response:
    """Put the key back from its backup."""
    name = ctx.form.value("name")
    passphrase = ctx.form.value("passphrase")
    election, key = await _held(ctx, name)
    try:
        backup = parse_backup(sent_backup(ctx))
        await asyncio.to_thread(key.restore, backup, WantedKey.of(election.definition), passphrase)
    except LocalError as error:
        return await show_error(ctx, describe_error(error))
    return redirect("/election", name=name)


@desk_page
async def restore_for_draft(ctx: DeskContext) -> Response:
    """Put the key that another desk has made for a draft here, from its backup."""
    file = ctx.form.value("file")
    passphrase = ctx.form.value("passphrase")
    setup, _ = load_setup(ctx.desk.folder, file)
    try:
        backup = parse_backup(sent_backup(ctx))
        await asyncio.to_thread(setups.restore_key, setup, backup, passphrase)
    except LocalError as error:
        return await _show_draft(ctx, file, 422, [FieldError("backup", describe_error(error))])
    return redirect("/secret", file=file)


@desk_page
async def open_ballots(ctx: DeskContext) -> Response:
    """Open the ballots, check the count and publish it, or finish an interrupted attempt."""
    name = ctx.form.value("name")
    passphrase = ctx.form.value("passphrase")
    here = f"/election?{urlencode({'name': name})}"
    work = partial(key_holder.open_and_publish, never_opened=confirmed(ctx))
    respond = partial(_after_count, name)
    try:
        election, key = await _held(ctx, name)
        if election.response.waits_for or election.stage == SealedStage.CLOSED:
            await asyncio.to_thread(unlock_file, key.read(), passphrase)  # a typo starts no job
        voters = sum(each.holders for each in election.definition.classes)
        act = await progress.run(
            ctx,
            progress.Counting(name, here, here, voters=voters, respond=respond),
            lambda client, report: work(client, ctx.desk.folder, name, passphrase, progress=report),
        )
    except LocalError as error:
        return await respond(ctx, error)
    return act if isinstance(act, Response) else await respond(ctx, act)


async def _after_count(name: str, ctx: DeskContext, result: ActionResult | LocalError) -> Response:
    if isinstance(result, ActionResult):
        page = redirect("/election", name=name)  # it says what the election waits for
        is_open = result.outcome == ActionOutcome.ELECTION_OPEN
        return page if is_open else ctx.after_action(result, lambda: page)
    code = getattr(message_of(result), "code", "")
    reason = describe_error(result)
    if code == "passphrase-wrong":
        return await show_error(ctx, FieldError("passphrase", reason))
    return await show_error(ctx, reason, is_stuck=code not in _KEY_ERRORS)
