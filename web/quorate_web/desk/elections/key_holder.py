"""Desk views for a secret ballot whose key the officer holds: the key, announcing and opening.

The desk makes a key only as it sends the backup to the browser, and announces only with the
passphrase, which no page shows once the key exists. So no election opens before its officer has
both the backup and the words on paper. A set of secret ballots has one key, and the same pages.

A hosted desk keeps the passphrase itself: see `kept_passphrases`. There one button saves the spare
and then announces, and no page asks for words.
"""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    LocalError,
    SealedStage,
    SealedTerms,
    WrittenElection,
)
from quorate_common.messages import message_of
from quorate_counting.definition import Definition
from quorate_office.elections import set_announcing
from quorate_office.elections.capacity import setup_warnings
from quorate_office.nominating.standing import Standing
from quorate_office.roll.directory import Member
from quorate_office.roll.electorates.writing import Progress
from quorate_office.sealed import announcing, key_holder, setups
from quorate_office.sealed.election_files import load_setup
from quorate_office.sealed.election_key import ElectionKey, parse_backup, unlock_file
from quorate_office.sealed.kept_passphrases import keeps_passphrases
from quorate_office.sealed.passphrase import suggest_passphrase
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.sharing import share_for_kept_key
from quorate_office.votes.lookup import look_up
from quorate_record.trustees.keystore import KeyFile
from quorate_web.desk.elections import progress
from quorate_web.desk.elections.drafts import (
    count_groups,
    count_holders,
    groups_left_out,
    read_file_voters,
)
from quorate_web.desk.elections.election_page import show_error
from quorate_web.desk.elections.key_backup import (
    NO_PASSPHRASE,
    RIGHT_PASSPHRASE,
    backup_refusal,
    send_backup,
    sent_backup,
)
from quorate_web.desk.elections.nomination_standing import standing_of
from quorate_web.desk.elections.set_summary import (
    SetSummary,
    review_set,
    summarize_draft,
    was_interrupted,
)
from quorate_web.desk.elections.stated_rules import StatedRules, stated_rules
from quorate_web.desk.fields import FieldError
from quorate_web.desk.hosting.before_opening import Card, check_before_opening
from quorate_web.desk.refusals import ACTION_ERRORS, DeskError, describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page, require_confirmed
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

_UNSAVED = FieldError("backup", lazy("Save the backup first."))
_KEY_ERRORS = {"key-busy", "key-is-copy", "key-missing", "opening-too-early", "passphrase-lost"}
"""The codes of errors that stop the count, but say nothing about the ballots."""


class DraftReview(NamedTuple):
    """What announcing an election or a set would do. Without `seen`, a `problem` has hidden that.

    Attributes:
        announced_as: its name, if it is announced or is a set whose announcement has begun.
    """

    problem: Text | None
    seen: str | None = None
    voters: int | None = None
    warnings: Sequence[str] = ()
    announced_as: str = ""
    districts: SetSummary | None = None

    @property
    def summary_id(self) -> str | None:
        """A text that changes with the file, the number of voters and the number of warnings."""
        return None if self.seen is None else f"{self.seen}-{self.voters}-{len(self.warnings)}"


@dataclass(frozen=True, kw_only=True)
class SecretDraftPage(Page):
    """A secret ballot's draft: first with the key's passphrase, then with the form that opens."""

    template = "desk/elections/key_holder.html"

    file: str
    definition: Definition
    terms: SealedTerms
    left_out: Mapping[str, int]
    """The size of each group that may not vote."""
    rules: StatedRules
    districts: SetSummary | None
    voters: int | None
    named: Sequence[Member]
    has_unequal_weights: bool
    warnings: Sequence[Text]
    preflight: Card | None
    nominations: Standing | None
    problem: Text | None
    """Why the election cannot be opened yet."""
    seen: str | None
    """The hash of the election's file as this page shows it."""
    summary_id: str | None
    is_checked: bool
    """Whether the page before had this very summary, so that it is not shown again."""
    is_frozen: bool
    is_interrupted: bool

    has_key: bool
    lacks_key: bool
    """Whether the key was made, but at another desk."""
    is_kept: bool
    """Whether the store has the key's passphrase, or will have that of a new key."""
    has_typed_key: bool
    """Whether the key has a passphrase that this desk does not keep, and so cannot be used here."""
    suggested: str = field(repr=False)
    """The passphrase for a new key, unless the desk keeps that. Empty once there is a key."""
    refusal: Text | None
    """Why this officer may not save the key."""

    filled: FormFields = field(repr=False)
    """It can hold the key's passphrase, or the lines of its sheet."""
    errors: Sequence[FieldError]


@dataclass(frozen=True, kw_only=True)
class KeyPage(Page):
    """An announced election's key: a test of its passphrase, and its backup."""

    template = "desk/elections/election_key.html"

    name: str
    is_kept: bool
    needs_words: bool
    refusal: Text | None
    verdict: Text | None
    errors: Sequence[FieldError]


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
    if job_page := progress.progress_page(ctx, written.name):
        return job_page
    review = await (_review_set(ctx, setup, written) if written.is_set else _review(ctx, setup))
    if review.announced_as:
        return redirect("/election", name=review.announced_as)

    key = setups.key_of(setup)
    lacks_key = setups.lacks_key(setup)
    needs_new_key = key is None and not lacks_key
    if ctx.query("saved") and needs_new_key:
        errors = [_UNSAVED]
    if needs_new_key:
        is_kept = await ctx.desk.run(keeps_passphrases)
    else:
        is_kept = await asyncio.to_thread(setups.has_kept_key, setup)
    suggested = ""
    if needs_new_key and not is_kept and not review.problem:
        suggested = suggest_passphrase(ctx.desk.folder, file)

    summary_id = review.summary_id
    groups = written.definition.groups
    named, _ = await read_file_voters(ctx, setup, written)  # an error is the review's problem too
    weights = {member.weight for member in named} or await count_holders(ctx, written.definition)
    page = SecretDraftPage(
        file=file,
        definition=written.definition,
        terms=written.sealed,
        rules=stated_rules(ctx, written.definition, review.voters),
        districts=review.districts,
        voters=review.voters,
        named=named,
        has_unequal_weights=written.definition.uses_weights and len(weights) > 1,
        left_out=groups_left_out(await count_groups(ctx), written.definition),
        warnings=[error_text(warning) for warning in review.warnings],
        preflight=await check_before_opening(ctx, groups, _draft_url(file), is_secret=True),
        problem=review.problem,
        nominations=await standing_of(ctx, setup.source),
        seen=review.seen,
        summary_id=summary_id,
        is_checked=key is not None and summary_id in {ctx.query("saved"), ctx.form.value("saved")},
        is_frozen=setup.definition() is not None,
        is_interrupted=await was_interrupted(ctx, written),
        has_key=key is not None,
        lacks_key=lacks_key,
        is_kept=is_kept,
        has_typed_key=await ctx.desk.run(partial(setups.has_typed_key, setup=setup)),
        suggested=suggested,
        refusal=await backup_refusal(ctx, key),
        filled=ctx.filled,
        errors=errors,
    )
    return ctx.render_page(page, status)


async def _review(ctx: DeskContext, setup: SetupFolder) -> DraftReview:
    """Return what announcing would do, with warnings about limits, and the error that stops it."""
    review = None
    problem = None
    limits: Sequence[str] = ()
    try:
        review = await ctx.desk.run(lambda client: announcing.review(client, setup))
        limits = await ctx.desk.run(lambda client: setup_warnings(client, setup))
    except LocalError as error:
        problem = describe_error(error)
    if review is None:
        return DraftReview(problem)
    return DraftReview(
        problem,
        seen=review.seen,
        voters=sum(weight_class.holders for weight_class in review.definition.classes),
        warnings=[*review.warnings, *limits],
        announced_as=review.definition.title if review.is_done else "",
    )


async def _review_set(
    ctx: DeskContext, setup: SetupFolder, written: WrittenElection
) -> DraftReview:
    review, problem = await review_set(ctx, setup)
    districts = await summarize_draft(ctx, setup.file.name, written, review)
    if review is None:
        return DraftReview(problem, districts=districts)
    return DraftReview(
        problem,
        seen=review.seen,
        voters=review.voters,
        warnings=review.all_warnings,
        announced_as=written.name if review.begun else "",
        districts=districts,
    )


def _draft_url(file: str) -> str:
    return f"/secret?{urlencode({'file': file})}"


@desk_page
async def save_backup(ctx: DeskContext) -> Response:
    """Send a key's backup. A draft's key is made now, as a kept one or under the page's words."""
    if name := ctx.form.value("name"):
        held_key = await _find_key(ctx, name)
        back = f"/secret/key?{urlencode({'name': name})}"
        return await send_backup(ctx, name, held_key.read, held_key, back=back)
    file = ctx.form.value("file")
    passphrase = ctx.form.value("suggested")
    setup, written = load_setup(ctx.desk.folder, file)
    key = setups.key_of(setup)
    make_key = set_announcing.make_key if written.is_set else announcing.make_key

    def make_or_read_key() -> KeyFile:
        with ctx.desk.connect() as client:
            setups.refuse_typed_key(client, setup)
            if key is None and keeps_passphrases(client):
                share_for_kept_key(client, ctx.desk.folder)
                return make_key(client, setup, "")
            if passphrase:
                return make_key(client, setup, passphrase)
        if key is None:
            raise DeskError(lazy("That file is not there yet."))
        return key.read()

    return await send_backup(ctx, written.name, make_or_read_key, key, back=_draft_url(file))


@desk_page
async def announce(ctx: DeskContext) -> Response:
    """Announce the election, or finish an attempt that was interrupted."""
    file = ctx.form.value("file")
    passphrase = ctx.form.value("passphrase")
    seen = ctx.form.value("seen")
    setup, written = load_setup(ctx.desk.folder, file)
    if not confirmed(ctx):
        return await _show_draft(ctx, file, 422)

    def announce_draft(client: Client, report: Progress) -> ActionResult:
        if written.is_set:
            return set_announcing.announce(client, setup, passphrase, seen=seen, progress=report)
        return announcing.announce(client, setup, passphrase, seen=seen, progress=report).act

    if written.is_set:
        job = progress.Job.for_set(written.name, back_url=_draft_url(file))
    else:
        job = progress.Job(written.name, back_url=_draft_url(file), next_url=_draft_url(file))
    try:
        result = await progress.run(ctx, job, announce_draft)
    except LocalError as error:
        has_words_field = setups.key_of(setup) is not None and "passphrase" in ctx.form
        field_name = "passphrase" if has_words_field else "backup"
        return await _show_draft(ctx, file, 422, [FieldError(field_name, describe_error(error))])
    if isinstance(result, Response):
        return result
    if result.outcome == ActionOutcome.DRAFT_CHANGED:
        changed = FieldError("check", ACTION_ERRORS[result.outcome])
        return await _show_draft(ctx, file, 409, [changed])
    next_step = ctx.form.value("then")
    return ctx.after_action(
        result, lambda: redirect("/election", name=written.name, then=next_step)
    )


@desk_page
async def start_again(ctx: DeskContext) -> Response:
    """Give up a draft's key, and unfreeze the roll. With `discard`, delete the draft too."""
    file = ctx.form.value("file")
    discard = ctx.form.is_set("discard")
    setup, written = load_setup(ctx.desk.folder, file)
    require_confirmed(ctx)
    give_up = set_announcing.thaw if written.is_set else setups.thaw
    result = await ctx.desk.run(lambda client: give_up(client, setup, discard=discard))
    next_page = redirect("/") if discard else redirect("/secret", file=file)
    return ctx.after_action(result, lambda: next_page)


async def _find_key(ctx: DeskContext, name: str) -> ElectionKey:
    return await ctx.desk.run(
        lambda client: key_holder.find_key(client, ctx.desk.folder, look_up(client, name))
    )


@desk_page
async def download_backup(ctx: DeskContext) -> Response:
    """Download an announced election's key again. A hosted desk needs the form on its page."""
    name = ctx.query("name")
    if ctx.desk.hosted:
        return redirect("/secret/key", name=name)
    key = await _find_key(ctx, name)
    return await send_backup(ctx, name, key.read, key)


@desk_page
async def key_page(ctx: DeskContext) -> Response:
    """Offer an announced election's backup, and test the passphrase if one is sent."""
    name = ctx.form.value("name") or ctx.query("name")
    key = await _find_key(ctx, name)
    key_file = key.read()
    is_kept = await asyncio.to_thread(lambda: key.is_kept or key.is_passphrase_lost)
    verdict = None
    errors = list[FieldError]()
    if ctx.request.method == "POST" and not is_kept:
        try:
            await asyncio.to_thread(unlock_file, key_file, ctx.form.value("passphrase"))
            verdict = RIGHT_PASSPHRASE
        except LocalError as error:
            errors = [FieldError("passphrase", describe_error(error))]
    needs_words = await asyncio.to_thread(key.needs_words)
    page = KeyPage(
        name=name,
        is_kept=is_kept,
        needs_words=needs_words,
        refusal=await backup_refusal(ctx, key) if is_kept or needs_words else NO_PASSPHRASE,
        verdict=verdict,
        errors=errors,
    )
    return ctx.render_page(page, 422 if errors else 200)


@desk_page
async def restore(ctx: DeskContext) -> Response:
    """Put the key back from its backup."""
    name = ctx.form.value("name")
    passphrase = ctx.form.value("passphrase")
    key = await _find_key(ctx, name)
    wanted = await ctx.desk.run(lambda client: key_holder.wanted_key(client, look_up(client, name)))
    try:
        backup = parse_backup(sent_backup(ctx))
        await asyncio.to_thread(key.restore, backup, wanted, passphrase)
    except LocalError as error:
        return await show_error(ctx, describe_error(error))
    return redirect("/election", name=name)


@desk_page
async def restore_for_draft(ctx: DeskContext) -> Response:
    """Restore a draft's key, which another desk has made, from its backup."""
    file = ctx.form.value("file")
    passphrase = ctx.form.value("passphrase")
    setup, _ = load_setup(ctx.desk.folder, file)
    try:
        backup = parse_backup(sent_backup(ctx))
        await ctx.desk.run(lambda client: setups.restore_key(client, setup, backup, passphrase))
    except LocalError as error:
        return await _show_draft(ctx, file, 422, [FieldError("backup", describe_error(error))])
    return redirect("/secret", file=file)


@desk_page
async def open_ballots(ctx: DeskContext) -> Response:
    """Open the ballots, check the count and publish it, or finish an interrupted attempt."""
    name = ctx.form.value("name")
    passphrase = ctx.form.value("passphrase")
    page_url = f"/election?{urlencode({'name': name})}"
    respond = partial(_after_count, name)
    vote = await ctx.desk.run(partial(look_up, name=name))

    def count(client: Client, report: Progress) -> ActionResult:
        return key_holder.open_and_publish(
            client, ctx.desk.folder, vote, passphrase, never_opened=confirmed(ctx), progress=report
        )

    try:
        election, key = await ctx.desk.run(
            lambda client: key_holder.find_held(client, ctx.desk.folder, vote)
        )
        if election.response.waits_for or election.stage == SealedStage.CLOSED:
            await asyncio.to_thread(key.private_keys, passphrase)  # a typo starts no job
        voters = sum(weight_class.holders for weight_class in election.definition.classes)
        job = progress.CountingJob(
            name,
            back_url=page_url,
            next_url=page_url,
            voters=voters,
            has_several_ballots=len(vote.standing) > 1,
            respond=respond,
        )
        result = await progress.run(ctx, job, count)
    except LocalError as error:
        return await respond(ctx, error)
    if isinstance(result, Response):
        return result
    return await respond(ctx, result)


async def _after_count(name: str, ctx: DeskContext, result: ActionResult | LocalError) -> Response:
    """Show the election after an attempt to count it, with the error if that failed."""
    if isinstance(result, ActionResult):
        election_page = redirect("/election", name=name)
        if result.outcome == ActionOutcome.ELECTION_OPEN:  # the page says what it waits for
            return election_page
        return ctx.after_action(result, lambda: election_page)
    code = getattr(message_of(result), "code", "")
    reason = describe_error(result)
    if code == "passphrase-wrong":
        return await show_error(ctx, FieldError("passphrase", reason))
    return await show_error(ctx, reason, is_stuck=code not in _KEY_ERRORS)
