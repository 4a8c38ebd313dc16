"""Desk views for a secret ballot whose key the officer holds: the key, announcing and opening.

The desk makes a key only as it sends the backup to the browser, and announces only with the
passphrase, which no page shows once the key exists. So no election opens before its officer has
both the backup and the words on paper.
"""

import asyncio
from collections.abc import Sequence
from hashlib import sha256

from starlette.responses import Response

from quorate_client import ActionOutcome, ActionResult, Client, LocalError, SealedElection
from quorate_client.files.io import read_file
from quorate_office.sealed import key_holder
from quorate_office.sealed.actions import await_signatures, draft_warnings
from quorate_office.sealed.election_key import ElectionKey, read_backup, unlock_file
from quorate_office.sealed.passphrase import forget_passphrases, suggest_passphrase
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_record.formats.definition import Definition
from quorate_record.trustees.keystore import KeyFile
from quorate_web.desk.elections import sealed
from quorate_web.desk.elections.ballot_preview import preview_ballot
from quorate_web.desk.elections.election_form import fields_of
from quorate_web.desk.elections.elections import show_error
from quorate_web.desk.elections.key_backup import RIGHT_PASSPHRASE, backup_refusal, send_backup
from quorate_web.desk.elections.stated_rules import stated_rules
from quorate_web.desk.fields import FieldError
from quorate_web.desk.refusals import DeskError, describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.forms import form_value
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

_ENDED = lazy("The end has passed: nobody could vote.")
_UNSAVED = FieldError("backup", lazy("Save the backup first."))


@desk_page
async def draft(ctx: DeskContext) -> Response:
    """Show the draft, with the key's passphrase, or after the backup with the opening form."""
    return await _show_draft(ctx, ctx.query("file"))


async def _show_draft(
    ctx: DeskContext, file: str, status: int = 200, errors: Sequence[FieldError] = ()
) -> Response:
    setup, written = sealed.load_setup(ctx.desk.folder, file)
    if written.sealed is None or not written.sealed.key_holder:
        return redirect("/sealed", file=file)

    def review(client: Client) -> tuple[Definition, bool, Sequence[str]]:
        definition = key_holder.review(client, setup, written)
        is_announced = key_holder.is_announced(client, definition)
        return definition, is_announced, draft_warnings(client, written)

    voters, problem = None, None
    warnings: Sequence[str] = ()
    try:
        definition, is_announced, warnings = await ctx.desk.run(review)
        if is_announced:
            return redirect("/election", name=definition.title)
        voters = sum(each.holders for each in definition.classes)
    except LocalError as error:
        problem = describe_error(error)
    if written.definition.ends_us <= (await ctx.client.cluster_clock()).timestamp() * 1_000_000:
        problem = _ENDED
    key = _key_of_draft(setup)
    has_key = key is not None and key.exists
    if ctx.query("saved") and not has_key:
        errors = [_UNSAVED]
    return ctx.render_desk(
        "elections/key_holder.html",
        status,
        definition=written.definition,
        errors=errors,
        file=file,
        has_key=has_key,
        is_frozen=setup.definition() is not None,
        preview=preview_ballot(fields_of(written.name, written.definition, ctx.zone)),
        problem=problem,
        refusal=await backup_refusal(ctx, key),
        rules=stated_rules(ctx, written.definition),
        seen=_hash_of(setup),
        suggested="" if has_key or problem else suggest_passphrase(ctx.desk.folder, file),
        terms=written.sealed,
        unsure=status != 200 and not confirmed(ctx),  # noqa: PLR2004 - HTTP
        voters=voters,
        warnings=list(map(error_text, warnings)),
    )


def _hash_of(setup: SetupFolder) -> str:
    """Return the hash of the election's file, so that only what the officer saw is announced."""
    return sha256(read_file(setup.file)).hexdigest()


def _key_of_draft(setup: SetupFolder) -> ElectionKey | None:
    found = setup.draft()
    return None if found is None else key_holder.key_of(setup, found.election_id)


@desk_page
async def save_backup(ctx: DeskContext) -> Response:
    """Download a key's backup. A draft's key is made under the passphrase that its page shows."""
    if name := form_value(ctx.filled, "name"):
        _, held = await _held(ctx, name)
        return await send_backup(ctx, name, held.read, held)
    file, passphrase = form_value(ctx.filled, "file"), form_value(ctx.filled, "suggested")
    setup, written = sealed.load_setup(ctx.desk.folder, file)
    await ctx.desk.run(lambda client: key_holder.review(client, setup, written))
    key = _key_of_draft(setup)
    if not passphrase:
        if key is None or not key.exists:
            raise DeskError(lazy("That file is not there yet."))
        return await send_backup(ctx, written.name, key.read, key)

    def make() -> KeyFile:
        with ctx.desk.connect() as client:
            made = key_holder.make_key(client, setup, written, passphrase).read()
        forget_passphrases(ctx.desk.folder, file)
        unlock_file(made, passphrase)  # another tab may have made it, with other words
        return made

    return await send_backup(ctx, written.name, make, key)


@desk_page
async def announce(ctx: DeskContext) -> Response:
    """Freeze the roll and announce the election, or finish an attempt that was interrupted."""
    file, passphrase = form_value(ctx.filled, "file"), form_value(ctx.filled, "passphrase")
    setup, written = sealed.load_setup(ctx.desk.folder, file)
    key = _key_of_draft(setup)
    if key is None or not key.exists:
        return await _show_draft(ctx, file, 422, [_UNSAVED])
    if not confirmed(ctx):
        return await _show_draft(ctx, file, 422)
    if form_value(ctx.filled, "seen") != _hash_of(setup):
        changed = lazy("Somebody has changed the draft since you saw it. Check it again.")
        return await _show_draft(ctx, file, 409, [FieldError("check", changed)])

    def run(client: Client) -> ActionResult:
        key_holder.review(client, setup, written)
        with key.unlock(passphrase) as trustee:
            act = key_holder.announce(client, setup, written, trustee)
        if act.outcome == ActionOutcome.DONE and (definition := setup.definition()):
            await_signatures(client, definition)
        return act

    try:
        act = await ctx.desk.run(run)
    except LocalError as error:
        return await _show_draft(ctx, file, 422, [FieldError("passphrase", describe_error(error))])
    return ctx.after_action(act, lambda: redirect("/election", name=written.name))


@desk_page
async def start_again(ctx: DeskContext) -> Response:
    """Give up a draft's key, and unfreeze the roll. With `discard`, delete the draft too."""
    file = form_value(ctx.filled, "file")
    setup, _ = sealed.load_setup(ctx.desk.folder, file)
    if not confirmed(ctx):
        raise DeskError(lazy("Tick the box to confirm. This cannot be undone."))
    act = await ctx.desk.run(lambda client: key_holder.abandon(client, setup))
    if act.outcome == ActionOutcome.DONE and form_value(ctx.filled, "discard"):
        setup.file.unlink(missing_ok=True)
        forget_passphrases(ctx.desk.folder, file)
        return redirect("/")
    return ctx.after_action(act, lambda: redirect("/secret", file=file))


async def _held(ctx: DeskContext, name: str) -> tuple[SealedElection, ElectionKey]:
    election = await sealed.find_sealed(ctx, name)
    if not election.definition.key_holder:
        raise DeskError(lazy("The trustees open the ballots of this election."))
    return election, ElectionKey.find(ctx.desk.folder, election.definition.election_id)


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
    name = form_value(ctx.filled, "name") or ctx.query("name")
    _, key = await _held(ctx, name)
    file, verdict, errors = key.read(), None, list[FieldError]()
    if ctx.request.method == "POST":
        try:
            await asyncio.to_thread(unlock_file, file, form_value(ctx.filled, "passphrase"))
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
    name, passphrase = form_value(ctx.filled, "name"), form_value(ctx.filled, "passphrase")
    election, key = await _held(ctx, name)
    try:
        backup = read_backup(sealed.required_file(ctx, "backup").content)
        await asyncio.to_thread(key.restore, backup, election.definition, passphrase)
    except LocalError as error:
        return await show_error(ctx, describe_error(error))
    return redirect("/election", name=name)


@desk_page
async def open_ballots(ctx: DeskContext) -> Response:
    """Open the ballots, check the count and publish it, or finish an interrupted attempt."""
    name, passphrase = form_value(ctx.filled, "name"), form_value(ctx.filled, "passphrase")
    election, key = await _held(ctx, name)
    if not (election.response.outcome or election.stage.name == "OPENING"):
        return redirect("/election", name=name)  # which says what it waits for

    def run(client: Client) -> ActionResult:
        if election.response.waits_for:
            with key.unlock(passphrase) as trustee:
                key_holder.open_ballots(client, election, trustee, never_opened=confirmed(ctx))
        return key_holder.check_and_publish(client, election)

    try:
        act = await ctx.desk.run(run)
    except LocalError as error:
        return await show_error(ctx, describe_error(error))
    return ctx.after_action(act, lambda: redirect("/election", name=name))
