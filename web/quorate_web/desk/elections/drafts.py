"""Desk views for drafts: edit, preview, announce and discard.

The preview uses the voters' own templates. It can be filled in and reviewed, and casts nothing.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import ActionOutcome, LocalError, NotFound, QuorateError, WrittenElection
from quorate_common.data_format import DataFormat
from quorate_counting.definition import Definition
from quorate_office.capacity import capacity_warnings
from quorate_office.election_toml import USUAL_PAPER_DAYS, Table, write_attachments
from quorate_office.elections import drafting
from quorate_office.elections.drafting import definition_of
from quorate_office.elections.refusals import EndPassedError, Refused
from quorate_office.elections.runoff import questions_to_repeat, sealed_terms
from quorate_office.i18n import LANGUAGES
from quorate_office.roll.directory import Directory
from quorate_office.roll.shares.units import UnitError
from quorate_office.sealed.election_files import FILE_SUFFIX, load_setup
from quorate_proto.signing.encoding import from_base64, to_base64
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.office_pb2 import Draft
from quorate_web.desk.elections import progress
from quorate_web.desk.elections.attachments import long_statements, take_photos
from quorate_web.desk.elections.ballot_preview import preview_ballot
from quorate_web.desk.elections.election_form import (
    METHOD_FIELDS,
    METHOD_NAMES,
    USUAL_METHODS,
    apply_command,
    fields_of,
    groups_in,
    names_for,
    new_election,
    questions_in,
    read_form,
    with_usual_access,
)
from quorate_web.desk.elections.home import list_elections
from quorate_web.desk.elections.question_form import details_in
from quorate_web.desk.elections.stated_rules import stated_rules
from quorate_web.desk.elections.status import read_status
from quorate_web.desk.fields import LABELS, FieldError, FormError
from quorate_web.desk.hosting.before_opening import preflight_for
from quorate_web.desk.mail.mail_state import uses_lasting_codes
from quorate_web.desk.paging import PAGE_SIZE
from quorate_web.desk.refusals import action_error, describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.desk.settings.organisation import zone_options
from quorate_web.server.ballot_form import carried, lay_out, read_ballot, summarize_answer
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

HASH_BYTES = 32
_OTHER = lazy(
    "There is a draft of that name already: you have saved it before, or somebody has changed it."
    " Look at it first. If you save now, yours takes its place."
)


@desk_page
async def templates(ctx: DeskContext) -> Response:
    """Offer the templates, and earlier elections to copy."""
    return ctx.render_desk("elections/templates.html", earlier=await list_elections(ctx))


@desk_page
async def caveats(ctx: DeskContext) -> Response:
    """Show what holds for every election, so that no other page has to."""
    return ctx.render_desk("elections/caveats.html")


@desk_page
async def new(ctx: DeskContext) -> Response:
    """Show the form for a new election: from a template, or as a copy with new dates."""
    clock = await ctx.client.cluster_clock()
    filled = new_election(ctx.query("template"), clock, ctx.zone)
    sizes = await count_groups(ctx)
    repeats = ctx.query("repeat")
    if original := ctx.query("copy"):
        read = _fields_of_repeat if repeats else _fields_of_election
        copied = await read(ctx, original)
        filled = {**copied, "name": [""], "opens": [""], "ends": filled["ends"], "small": [""]}
    else:
        filled = {**filled, "groups": list(sizes)}
    takes_settings = (await ctx.client.get_roll_head()).data_format >= DataFormat.V6
    if takes_settings and not repeats:
        filled = with_usual_access(filled, sum(sizes.get(it, 0) for it in groups_in(filled)))
    return await _form(ctx, filled)


async def _fields_of_election(ctx: DeskContext, name: str) -> FormFields:
    now = await ctx.client.get_election_details(name)
    terms = None
    if e := now.election.sealed:
        terms = sealed_terms((await ctx.client.get_sealed_election(name, e=e)).definition)
    statements = await long_statements(ctx, now.definition)
    return fields_of(name, now.definition, ctx.zone, terms, statements)


async def _fields_of_repeat(ctx: DeskContext, name: str) -> FormFields:
    """Return the undecided questions. The officer chooses again what happens to rare weights."""
    first = await read_status(ctx, name)
    if first.publication is None or not first.publication.undecided:
        return await _fields_of_election(ctx, name)
    definition = replace(
        first.details.definition,
        title=ctx.for_members("Repeat: %(title)s") % {"title": first.publication.title},
        questions=questions_to_repeat(first.publication),
    )
    statements = await long_statements(ctx, definition)
    terms = sealed_terms(first.sealed.definition) if first.sealed else None
    return {**fields_of(name, definition, ctx.zone, terms, statements), "small": [""]}


async def count_groups(ctx: DeskContext) -> dict[str, int]:
    """Return the size of each group, by name."""
    try:
        return await ctx.desk.members(drafting.group_sizes)
    except LocalError:  # the members' pages report a damaged code list
        return await ctx.desk.run(lambda client: drafting.group_sizes(Directory(client, None)))


@desk_page
async def preview(ctx: DeskContext) -> Response:
    """Return the ballot beside the form, as the form is filled in now. Nothing is stored."""
    return ctx.render("desk/elections/ballot_preview.html", preview=preview_ballot(ctx.filled))


@desk_page
async def edit(ctx: DeskContext) -> Response:
    """Show a draft as a form."""
    found = await ctx.client.get_draft(ctx.query("name"))
    definition = definition_of(found)
    statements = await long_statements(ctx, definition)
    filled = fields_of(found.name, definition, ctx.zone, statements=statements)
    return await _form(ctx, {**filled, "replaces": [to_base64(found.definition_hash)]})


@desk_page
async def edit_sealed(ctx: DeskContext) -> Response:
    """Show a sealed election's file as a form."""
    file = ctx.query("file")
    _, written = load_setup(ctx.desk.folder, file)
    write_attachments(ctx.desk.folder, written.attachments)  # the form names them by hash
    statements = await long_statements(ctx, written.definition)
    filled = fields_of(written.name, written.definition, ctx.zone, written.sealed, statements)
    stated = {"weighted": ["no"]} if written.ignores_weights else {}
    return await _form(ctx, {**filled, **stated, "file": [file]})


@desk_page
async def write(ctx: DeskContext) -> Response:
    """Handle the form: add or remove a question, or save the draft."""
    if errors := await take_photos(ctx):
        return await _form(ctx, ctx.filled, 422, errors=errors)
    filled = ctx.filled
    command = ctx.form.value("do")
    if command != "save":
        filled, focus = apply_command(filled, command)
        return await _form(ctx, filled, focus=focus)
    try:
        wanted, table = read_form(await _named(ctx, filled))
        return await (
            _save_sealed(ctx, wanted, table) if wanted.sealed else _save_draft(ctx, wanted)
        )
    except FormError as invalid:
        return await _form(ctx, filled, 422, errors=invalid.errors)
    except Refused as taken:
        return await _form(ctx, filled, 409, errors=[FieldError("title", describe_error(taken))])
    except EndPassedError as error:
        return await _form(ctx, filled, 422, errors=[FieldError("ends", describe_error(error))])
    except UnitError as error:
        return await _form(ctx, filled, 422, errors=[FieldError("quorum", describe_error(error))])


async def _named(ctx: DeskContext, filled: FormFields) -> FormFields:
    """Return the form with a short name. Unless one was entered, it comes from the title."""
    if form_value(filled, "name").strip():
        return filled
    title = form_value(filled, "title").strip()
    if not title:
        raise FormError(FieldError("title", lazy("Fill in this field.")))
    taken = {each.name async for each in ctx.client.list_elections(page_size=PAGE_SIZE)}
    return {**filled, "name": [next(name for name in names_for(title) if name not in taken)]}


async def _save_draft(ctx: DeskContext, wanted: WrittenElection) -> Response:
    """Save the draft, unless that would replace one that the officer has not seen."""
    save = partial(drafting.save_draft, replaces=_seen_hash(ctx.filled, "replaces"))
    act, there, _ = await ctx.desk.run(lambda client: save(client, ctx.desk.folder, wanted))
    if act.outcome == ActionOutcome.DONE:
        return redirect("/draft", name=wanted.name)
    if act.outcome != ActionOutcome.DRAFT_CHANGED:
        return await _form(ctx, ctx.filled, 409, errors=[FieldError("name", action_error(act)[1])])
    field = "name" if ctx.form.text("name") else "title"
    seen = {**ctx.filled, "replaces": [to_base64(there.definition_hash)]}
    other = f"/draft?{urlencode({'name': wanted.name})}"
    return await _form(ctx, seen, 409, errors=[FieldError(field, _OTHER)], other=other)


async def _save_sealed(ctx: DeskContext, wanted: WrittenElection, table: Table) -> Response:
    """Write a sealed election into the officer's folder, where the trustees' files go too."""
    save = partial(drafting.save_sealed, table=table, file=ctx.form.value("file"))
    try:
        file = await ctx.desk.run(lambda client: save(client, ctx.desk.folder, wanted))
    except FileExistsError as error:
        return await _show_conflict(ctx, error.args[0])
    return redirect("/sealed", file=file.name)


async def _show_conflict(ctx: DeskContext, there: Path) -> Response:
    """Report that the file exists. If it is a draft, the next submission replaces it."""
    try:
        is_draft = load_setup(ctx.desk.folder, there.name)[0].definition() is None
    except LocalError:
        is_draft = False
    if not is_draft:
        error = lazy(
            "This name is taken by the file %(file)s. Choose another one.", file=str(there)
        )
        return await _form(ctx, ctx.filled, 409, errors=[FieldError("title", error)])
    file = there.name
    seen = {**ctx.filled, "file": [file]}
    other = f"/sealed?{urlencode({'file': file})}"
    return await _form(ctx, seen, 409, errors=[FieldError("title", _OTHER)], other=other)


@desk_page
async def draft(ctx: DeskContext) -> Response:
    """Show a draft with its warnings."""
    if page := progress.progress_page(ctx, ctx.query("name")):
        return page
    return await _draft(ctx, await ctx.client.get_draft(ctx.query("name")))


@desk_page
async def announce(ctx: DeskContext) -> Response:
    """Announce exactly the definition that the officer has seen."""
    name = ctx.form.value("name")
    if not confirmed(ctx):
        return await _draft(ctx, await ctx.client.get_draft(name), 422)
    work = partial(drafting.announce, name=name, seen=_seen_hash(ctx.filled), act_id=ctx.action_id)
    query = urlencode({"name": name})
    act = await progress.run(
        ctx,
        progress.Announcing(name, f"/draft?{query}", f"/election?{query}"),
        lambda client, report: work(client, codes=ctx.desk.codes(), progress=report),
    )
    if isinstance(act, Response):
        return act
    then = ctx.form.value("then")
    return ctx.after_action(act, lambda: redirect("/election", name=name, then=then))


@desk_page
async def discard(ctx: DeskContext) -> Response:
    """Delete a draft."""
    name = ctx.form.value("name")
    seen = _seen_hash(ctx.filled)
    act = await ctx.desk.run(
        lambda client: drafting.discard(client, ctx.desk.codes(), name, seen, act_id=ctx.action_id)
    )
    return ctx.after_action(act, lambda: redirect("/"))


def _seen_hash(filled: FormFields, field: str = "hash") -> bytes:
    """Return the hash of the draft that the officer saw, or zeros if the field is malformed."""
    try:
        seen = from_base64(form_value(filled, field))
    except ValueError:
        seen = b""
    return seen if len(seen) == HASH_BYTES else bytes(HASH_BYTES)


async def find_definition(ctx: DeskContext, name: str) -> tuple[Definition, str]:
    """Return the definition of a file, draft or election, and the address of its desk page.

    Raises NotFound or LocalError.
    """
    if name.endswith(FILE_SUFFIX):
        _, written = load_setup(ctx.desk.folder, name)
        write_attachments(ctx.desk.folder, written.attachments)  # no node has them yet
        return written.definition, f"/sealed?{urlencode({'file': name})}"
    query = urlencode({"name": name})
    try:
        return definition_of(await ctx.client.get_draft(name)), f"/draft?{query}"
    except NotFound:
        return (await ctx.client.get_election_details(name)).definition, f"/election?{query}"


async def _draft(ctx: DeskContext, found: Draft, status: int = 200) -> Response:
    definition = definition_of(found)
    sizes = await count_groups(ctx)
    voters = sum(sizes.get(group, 0) for group in definition.groups)
    page = f"/draft?{urlencode({'name': found.name})}"
    limits = await ctx.desk.run(lambda it: capacity_warnings(it, ctx.desk.folder, definition))
    return ctx.render_desk(
        "elections/draft.html",
        status,
        definition=definition,
        draft=found,
        hash=to_base64(found.definition_hash),
        limits=list(map(error_text, limits)),
        preflight=await preflight_for(ctx, definition.groups, page),
        rules=stated_rules(ctx, definition, voters),
        unsure=status != 200,  # noqa: PLR2004 - HTTP
        voters=voters,
    )


async def _form(
    ctx: DeskContext,
    filled: FormFields,
    status: int = 200,
    *,
    errors: Sequence[FieldError] = (),
    **hints: str,
) -> Response:
    """Show the form.

    `hints` may have `other`, the page of a draft that it would replace, and `focus`, a field.
    """
    sizes = dict[str, int]()
    has_weights = False
    has_lasting_codes = False
    with suppress(QuorateError):  # the form must not be lost
        sizes = await count_groups(ctx)
        has_weights = await ctx.desk.members(lambda it: it.counts(sizes).is_weighted)
        has_lasting_codes = await uses_lasting_codes(ctx)
    chosen = groups_in(filled)
    return ctx.render_desk(
        "elections/election_form.html",
        status,
        asks_weighting=has_weights or form_value(filled, "weighted") == "no",
        details_in=details_in,
        errors=errors,
        filled={**filled, "groups": chosen or [""]},
        groups=sizes | {group: sizes.get(group) for group in chosen},
        has_lasting_codes=has_lasting_codes,
        labels=LABELS,
        method_fields=METHOD_FIELDS,
        methods=METHOD_NAMES,
        preview=preview_ballot(filled),
        questions=questions_in(filled),
        usual_methods=USUAL_METHODS,
        usual_paper_days=USUAL_PAPER_DAYS,
        zones=zone_options(form_value(filled, "zone")),
        **hints,
    )


@desk_page
async def ballot(ctx: DeskContext) -> Response:
    """Preview the ballot."""
    return await _show_preview(ctx, ctx.form.value("election") or ctx.query("name"))


async def _show_preview(ctx: DeskContext, name: str, status: int = 200) -> Response:
    definition, page = await find_definition(ctx, name)
    election = Election(name=name)
    election.end_time.FromMicroseconds(definition.ends_us)
    _, errors = read_ballot(definition.questions, ctx.filled) if status != 200 else ((), [])  # noqa: PLR2004
    statements = await long_statements(ctx, definition)
    ctx.offer_languages(LANGUAGES)
    return ctx.render(
        "ballot.html",
        status,
        asked=lay_out(definition, name),
        statements=statements,
        filled=ctx.filled,
        errors=errors,
        id="",
        name=name,
        now=SimpleNamespace(definition=definition, election=election),
        preview=page,
        voted=False,
    )


@desk_page
async def review(ctx: DeskContext) -> Response:
    """Preview the review page."""
    name = ctx.form.value("election")
    definition, page = await find_definition(ctx, name)
    answers, errors = read_ballot(definition.questions, ctx.filled)
    if errors:
        return await _show_preview(ctx, name, 422)
    ctx.offer_languages(LANGUAGES)
    return ctx.render(
        "review.html",
        answers=list(map(summarize_answer, definition.questions, answers)),
        carried=carried(ctx.filled),
        definition=definition,
        entrances=(),
        preview=page,
    )


@desk_page
async def cast_preview(ctx: DeskContext) -> Response:
    """End the preview."""
    return ctx.show_message(
        lazy("That was a preview: nothing was cast"), lazy("A voter would now see their receipt.")
    )
