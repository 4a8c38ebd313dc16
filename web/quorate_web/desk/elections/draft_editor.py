"""Desk views that show the election form and save it.

The form starts from a template, from a copy of an earlier election, or from a draft. The draft of
a plain election is saved in the cluster. That of a secret ballot or a set is a file in the
officer's folder. `election_form.py` converts the fields.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import (
    ActionOutcome,
    Client,
    LocalError,
    LoginId,
    QuorateError,
    WrittenElection,
)
from quorate_counting.definition import LASTING_CODES
from quorate_office.committees.recusals import for_whole_committee, whole_committee
from quorate_office.election_toml import USUAL_PAPER_DAYS, Table, write_attachments
from quorate_office.elections import draft_places, drafting, set_drafts
from quorate_office.elections.refusals import EndPassedError
from quorate_office.elections.runoff import questions_to_repeat, sealed_terms
from quorate_office.elections.usual_groups import usual_groups
from quorate_office.nominating.calls import carry_call
from quorate_office.nominations.records import Source, SourceKind, read_calls
from quorate_office.refusal import Refused
from quorate_office.roll import named_voters
from quorate_office.roll.shares.units import UnitError
from quorate_office.sealed.election_files import load_setup
from quorate_office.votes.documents import follow_draft
from quorate_office.votes.draft_files import is_kept_in_file
from quorate_office.votes.lookup import announced_names, election_or_empty, look_up, look_up_or_none
from quorate_office.votes.vote import Vote
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.office_pb2 import Draft
from quorate_record.formats.definition import counts_every_ballot_by_default
from quorate_web.desk.elections import voter_choice
from quorate_web.desk.elections.attachments import long_statements, take_photos
from quorate_web.desk.elections.ballot_preview import BallotPreview, preview_ballot
from quorate_web.desk.elections.drafts import (
    count_groups,
    read_draft_voters,
    read_file_voters,
    read_seen_hash,
)
from quorate_web.desk.elections.election_form import (
    METHOD_FIELDS,
    METHOD_NAMES,
    USUAL_METHODS,
    apply_command,
    asking_for_meanings,
    fields_of,
    groups_in,
    names_for,
    new_election,
    questions_in,
    read_form,
    require_placed_details,
    with_proposed_complaints,
    with_question_groups,
    with_template_word,
    with_usual_access,
    without_hidden,
)
from quorate_web.desk.elections.home import list_elections
from quorate_web.desk.elections.question_form import Fields, details_in, groups_of
from quorate_web.desk.elections.status import find_status
from quorate_web.desk.fields import LABELS, FieldError, FormError
from quorate_web.desk.mail.mail_state import uses_lasting_codes
from quorate_web.desk.paging import PAGE_SIZE
from quorate_web.desk.refusals import action_error, describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.settings.organisation import zone_options
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

_DRAFT_EXISTS = lazy(
    "There is a draft of that name already: you have saved it before, or somebody has changed it."
    " Look at it first. If you save now, yours takes its place."
)


@dataclass(frozen=True, kw_only=True)
class TemplatesPage(Page):
    """The choice of a template, or of an earlier election to copy."""

    template = "desk/elections/templates.html"

    earlier: Sequence[Vote]


@dataclass(frozen=True, kw_only=True)
class BallotPreviewPart(Page):
    """The preview beside the form. The form's script fetches it while the officer types."""

    template = "desk/elections/ballot_preview.html"

    preview: BallotPreview


@dataclass(frozen=True, kw_only=True)
class ElectionFormPage(Page):
    """The election form."""

    template = "desk/elections/election_form.html"

    filled: FormFields
    errors: Sequence[FieldError]
    questions: Sequence[Fields]
    preview: BallotPreview
    focus: str
    """The field that gets the focus, if any."""
    existing_draft_url: str
    """The page of the draft that saving again would replace, if any."""
    groups: Mapping[str, int | None]
    """The size of each group. None for a chosen group that has no members yet."""
    voter_options: voter_choice.VoterOptions
    asks_weighting: bool
    asks_key_holder: bool
    """Whether a key holder too chooses what happens to rare weights."""
    has_lasting_codes: bool
    zones: Sequence[tuple[str, str]]
    labels: Mapping[str, Text]
    methods: Mapping[str, Text]
    method_fields: Mapping[str, Sequence[str]]
    details_in: Callable[[Fields], Mapping[int, Fields]]
    groups_of: Callable[[Fields], Sequence[str]]
    usual_methods: Sequence[str] = USUAL_METHODS
    usual_paper_days: int = USUAL_PAPER_DAYS


@desk_page
async def templates(ctx: DeskContext) -> Response:
    """Offer the templates, and earlier elections to copy."""
    return ctx.render_page(TemplatesPage(earlier=await list_elections(ctx)))


@desk_page
async def new(ctx: DeskContext) -> Response:
    """Show the form for a new election: from a template, or as a copy with new dates."""
    now = await ctx.client.cluster_clock()
    filled = new_election(ctx.query("template"), now, ctx.zone)
    group_sizes = await count_groups(ctx)
    original = ctx.query("copy")
    is_repeat = bool(ctx.query("repeat"))
    if original:
        read_fields = _fields_of_repeat if is_repeat else _fields_of_election
        copied = await read_fields(ctx, original)
        # The officer chooses again what happens to rare weights, which is the field `small`.
        filled = {**copied, "name": [""], "opens": [""], "ends": filled["ends"], "small": [""]}
        counts = await ctx.desk.members(lambda directory: directory.counts(group_sizes))
        # Secret ballots state "one vote each" even where no member has a weight.
        if not counts.is_weighted and Form(filled).value("weighted") == "no":
            filled = {**filled, "weighted": [""]}
    elif set_id := ctx.query("set"):
        filled = {**new_election("motion", now, ctx.zone), "sealed": ["no"], "voters": [set_id]}
    else:
        groups = await ctx.desk.run(partial(usual_groups, groups=group_sizes))
        filled = {**filled, "groups": groups}

    if is_repeat:  # the members use the codes that they had for the first round
        filled = {**filled, "codes": [Form(filled).value("codes") or LASTING_CODES]}
    filled = with_usual_access(filled)
    if not original:
        filled = with_template_word(filled, ctx.query("template"))
    return await _show_form(ctx, filled)


async def _fields_of_election(ctx: DeskContext, name: str) -> FormFields:
    vote = await ctx.desk.run(partial(look_up, name=name))
    copy = await ctx.desk.run(partial(set_drafts.copy_vote, folder=ctx.desk.folder, vote=vote))
    terms = None if copy.sealed is None else with_proposed_complaints(copy.sealed, copy.definition)
    statements = await long_statements(ctx, copy.definition)
    filled = fields_of(name, for_whole_committee(copy.definition), ctx.zone, terms, statements)
    filled = with_question_groups(filled, copy)
    if not copy.definition.recusal:
        return await _with_voters_of(ctx, vote.leading, filled)
    logins = await ctx.desk.members(lambda directory: whole_committee(directory, vote.leading))
    return await _with_voters(ctx, logins, filled)


async def _with_voters_of(ctx: DeskContext, election: Election, filled: FormFields) -> FormFields:
    """Return the form of a copy with the election's named voters, if it has any."""
    if not election.named_voters:
        return filled
    voters = await ctx.desk.run(lambda client: named_voters.election_voters(client, election.name))
    return await _with_voters(ctx, [voter.login for voter in voters], filled)


async def _with_voters(ctx: DeskContext, logins: Sequence[str], filled: FormFields) -> FormFields:
    chosen = await ctx.desk.members(lambda directory: voter_choice.fields_for(directory, logins))
    return {**filled, **chosen}


async def _fields_of_repeat(ctx: DeskContext, name: str) -> FormFields:
    """Return an election's fields, with only its undecided questions if it has any."""
    first = await find_status(ctx, name)
    if first.publication is None or not first.publication.undecided:
        return await _fields_of_election(ctx, name)
    definition = replace(
        first.definition,
        title=ctx.for_members("Repeat: %(title)s") % {"title": first.publication.title},
        questions=questions_to_repeat(first.publication),
    )
    statements = await long_statements(ctx, definition)
    terms = None
    if first.sealed:
        terms = with_proposed_complaints(sealed_terms(first.sealed.definition), definition)
    filled = fields_of(name, definition, ctx.zone, terms, statements)
    return await _with_voters_of(ctx, first.vote.leading, filled)


@desk_page
async def edit(ctx: DeskContext) -> Response:
    """Show a plain election's draft as a form."""
    draft = await ctx.client.get_draft(ctx.query("name"))
    read_editable = partial(drafting.editable_draft, folder=ctx.desk.folder, draft=draft)
    definition = (await ctx.desk.run(read_editable)).definition
    statements = await long_statements(ctx, definition)
    filled = fields_of(draft.name, definition, ctx.zone, statements=statements)
    if definition.named_voters:
        members = await read_draft_voters(ctx, draft.name)
        filled = await _with_voters(ctx, [member.login_id for member in members], filled)
    return await _show_form(ctx, {**filled, "replaces": [to_base64(draft.definition_hash)]})


@desk_page
async def edit_sealed(ctx: DeskContext) -> Response:
    """Show the file of a sealed election or a set as a form."""
    file = ctx.query("file")
    setup, _ = load_setup(ctx.desk.folder, file)
    written = setup.editable()
    # The form names the attachments by hash.
    await asyncio.to_thread(write_attachments, ctx.desk.folder, written.attachments)
    statements = await long_statements(ctx, written.definition)
    filled = dict(fields_of(written.name, written.definition, ctx.zone, written.sealed, statements))
    if written.ignores_weights:
        filled["weighted"] = ["no"]
    filled["file"] = [file]
    form = asking_for_meanings(with_question_groups(filled, written), written)
    if not written.definition.named_voters:
        return await _show_form(ctx, form)

    members, error = await read_file_voters(ctx, setup, written)
    logins = [member.login_id for member in members]
    errors = list[FieldError]()
    if error:  # the form offers those who are still members
        logins = [voter.login for voter in written.voters if isinstance(voter, LoginId)]
        errors.append(FieldError("voters", describe_error(error)))
    return await _show_form(ctx, await _with_voters(ctx, logins, form), errors=errors)


@desk_page
async def preview(ctx: DeskContext) -> Response:
    """Return the ballot beside the form, as the form is filled in now. Nothing is stored."""
    part = BallotPreviewPart(preview=preview_ballot(ctx.form))
    return ctx.render_without_desk_state(part)  # the desk would redirect a POST


@desk_page
async def write(ctx: DeskContext) -> Response:
    """Handle the form: add or remove a question, or save the draft."""
    if photo_errors := await take_photos(ctx):
        return await _show_form(ctx, ctx.filled, 422, errors=photo_errors)
    command = ctx.form.value("do")
    if command != "save":
        filled, focus = apply_command(ctx.filled, command)
        return await _show_form(ctx, filled, focus=focus)
    try:
        return await _save(ctx)
    except FormError as invalid:
        return await _show_form(ctx, ctx.filled, 422, errors=invalid.errors)
    except Refused as name_taken:
        return await _show_refusal(ctx, 409, "title", describe_error(name_taken))
    except EndPassedError as error:
        return await _show_refusal(ctx, 422, "ends", describe_error(error))
    except UnitError as error:
        return await _show_refusal(ctx, 422, "quorum", describe_error(error))


async def _save(ctx: DeskContext) -> Response:
    filled = await _with_short_name(ctx, without_hidden(ctx.filled))
    require_placed_details(filled)
    if ctx.form.is_set("voters"):
        filled = await ctx.desk.members(partial(voter_choice.with_listed_voters, filled=filled))
    election, table = read_form(filled)
    former_name = await ctx.desk.run(
        partial(
            draft_places.name_of_edited,
            folder=ctx.desk.folder,
            file=ctx.form.value("file"),
            replaces=read_seen_hash(ctx.form, "replaces"),
        )
    )
    if is_kept_in_file(election):
        return await _save_file(ctx, election, table, former_name)
    return await _save_draft(ctx, election, former_name)


async def _with_short_name(ctx: DeskContext, filled: FormFields) -> FormFields:
    """Return the form with a short name. Unless one was entered, it comes from the title."""
    if Form(filled).text("name"):
        return filled
    title = ctx.form.text("title")
    if not title:
        raise FormError(FieldError("title", lazy("Fill in this field.")))
    elections = ctx.client.list_elections(page_size=PAGE_SIZE, past_decisions=False)
    taken = announced_names([election async for election in elections])
    candidates = (name for name in names_for(title) if name not in taken)
    free_name = next(candidates)
    # A past decision may have it.
    while (await ctx.desk.run(partial(election_or_empty, name=free_name))).name:
        free_name = next(candidates)
    return {**filled, "name": [free_name]}


async def _save_draft(ctx: DeskContext, election: WrittenElection, former_name: str) -> Response:
    """Save the draft, unless that would replace one that the officer has not seen."""
    seen_hash = read_seen_hash(ctx.form, "replaces")
    folder = ctx.desk.folder
    saved = await ctx.desk.run(
        lambda client: drafting.save_draft(client, folder, election, replaces=seen_hash)
    )
    if saved.act.outcome == ActionOutcome.DONE:
        await _carry_call(ctx, Source(SourceKind.DRAFT, election.name))
        await ctx.desk.run(lambda client: follow_draft(client, folder, former_name, election.name))
        if file := ctx.form.value("file"):
            await ctx.desk.run(lambda client: draft_places.drop_set_file(client, folder, file))
        return redirect("/draft", name=election.name)
    if saved.act.outcome != ActionOutcome.DRAFT_CHANGED:
        return await _show_refusal(ctx, 409, "name", action_error(saved.act)[1])
    return await _show_other_draft(ctx, saved.draft)


async def _show_other_draft(ctx: DeskContext, draft: Draft) -> Response:
    """Report that the cluster has a draft of that name. The next submission replaces it."""
    filled = {**ctx.filled, "replaces": [to_base64(draft.definition_hash)]}
    error = FieldError("name" if ctx.form.text("name") else "title", _DRAFT_EXISTS)
    draft_url = f"/draft?{urlencode({'name': draft.name})}"
    return await _show_form(ctx, filled, 409, errors=[error], existing_draft_url=draft_url)


async def _save_file(
    ctx: DeskContext, election: WrittenElection, table: Table, former_name: str
) -> Response:
    """Write a sealed election or a set into the officer's folder."""
    folder = ctx.desk.folder
    file = ctx.form.value("file")
    seen_hash = read_seen_hash(ctx.form, "replaces")

    def save(client: Client) -> Path:
        return draft_places.save_file(
            client, folder, election, table, file=file, replaces=seen_hash
        )

    try:
        path = await ctx.desk.run(save)
    except draft_places.UnseenDraftError as error:
        return await _show_other_draft(ctx, error.draft)
    except FileExistsError as error:
        return await _show_conflict(ctx, error.args[0])
    await _carry_call(ctx, Source(SourceKind.FILE, path.name))
    await ctx.desk.run(lambda client: follow_draft(client, folder, former_name, election.name))
    await ctx.desk.run(
        lambda client: draft_places.drop_cluster_draft(client, folder, election, seen_hash)
    )
    return redirect("/sealed", file=path.name)


async def _carry_call(ctx: DeskContext, saved: Source) -> None:
    """Let the nominations of the edited draft go with the one that was saved."""
    if await asyncio.to_thread(read_calls, ctx.desk.folder):
        file = ctx.form.value("file")
        replaces = read_seen_hash(ctx.form, "replaces")
        await ctx.desk.members(partial(carry_call, new=saved, file=file, replaces=replaces))


async def _show_conflict(ctx: DeskContext, existing: Path) -> Response:
    """Report that the file exists. If it is a draft, the next submission replaces it."""
    try:
        setup, written = load_setup(ctx.desk.folder, existing.name)
        announced = await ctx.desk.run(partial(look_up_or_none, name=written.name))
        is_draft = announced is None and setup.definition() is None
    except LocalError:
        is_draft = False
    if not is_draft:
        message = lazy(
            "This name is taken by the file %(file)s. Choose another one.", file=str(existing)
        )
        return await _show_refusal(ctx, 409, "title", message)
    filled = {**ctx.filled, "file": [existing.name]}
    error = FieldError("title", _DRAFT_EXISTS)
    draft_url = f"/sealed?{urlencode({'file': existing.name})}"
    return await _show_form(ctx, filled, 409, errors=[error], existing_draft_url=draft_url)


async def _show_refusal(ctx: DeskContext, status: int, field: str, message: Text) -> Response:
    """Show the form as it was sent, with one error."""
    return await _show_form(ctx, ctx.filled, status, errors=[FieldError(field, message)])


async def _show_form(  # noqa: PLR0913 - the form, and what to point out in it
    ctx: DeskContext,
    filled: FormFields,
    status: int = 200,
    *,
    errors: Sequence[FieldError] = (),
    focus: str = "",
    existing_draft_url: str = "",
) -> Response:
    group_sizes = dict[str, int]()
    has_weights = False
    asks_key_holder = False
    has_lasting_codes = False
    voter_options = voter_choice.VoterOptions()
    with suppress(QuorateError):  # an error page would lose what the officer has typed
        group_sizes = await count_groups(ctx)
        counts = await ctx.desk.members(lambda directory: directory.counts(group_sizes))
        has_weights = counts.is_weighted
        roll_head = await ctx.client.get_roll_head()
        asks_key_holder = not counts_every_ballot_by_default(
            has_key_holder=True, data_format=roll_head.data_format
        )
        has_lasting_codes = await uses_lasting_codes(ctx)
        voter_options = await ctx.desk.members(partial(voter_choice.read_options, filled=filled))
    form = Form(filled)
    # A committee counts by heads. Trying one out must not answer that for whole groups.
    is_for_committee = form.is_set("voters") and ctx.request.method == "GET"
    if has_weights and is_for_committee and not form.is_set("weighted"):
        filled = {**filled, "weighted": ["no"]}
    chosen_groups = groups_in(filled)
    page = ElectionFormPage(
        filled={**filled, "groups": chosen_groups or [""]},
        errors=errors,
        questions=questions_in(filled),
        preview=preview_ballot(form),
        focus=focus,
        existing_draft_url=existing_draft_url,
        groups=group_sizes | {group: group_sizes.get(group) for group in chosen_groups},
        voter_options=voter_options,
        asks_weighting=has_weights or form.value("weighted") == "no",
        asks_key_holder=asks_key_holder,
        has_lasting_codes=has_lasting_codes,
        zones=zone_options(form.value("zone"), ctx.language),
        labels=LABELS,
        methods=METHOD_NAMES,
        method_fields=METHOD_FIELDS,
        details_in=details_in,
        groups_of=groups_of,
    )
    return ctx.render_page(page, status)
