"""Desk views for the saved draft of a plain election: checking, announcing and discarding it.

Each form carries the hash of the draft that its page showed. So an officer never announces or
deletes a draft that a colleague has changed in the meantime.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import ActionResult, Client, LocalError, WrittenElection
from quorate_common.sample_members import is_practice
from quorate_counting.definition import Definition
from quorate_office.elections import drafting
from quorate_office.elections.capacity import capacity_warnings
from quorate_office.nominating.standing import Standing
from quorate_office.nominations.checks import draft_warnings
from quorate_office.nominations.records import Source, SourceKind
from quorate_office.roll import named_voters
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates.writing import Progress
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.sealed.setups import named_members
from quorate_proto.signing.encoding import from_base64, to_base64
from quorate_proto.v1.office_pb2 import Draft
from quorate_web.desk.elections import progress
from quorate_web.desk.elections.nomination_standing import standing_of
from quorate_web.desk.elections.stated_rules import StatedRules, stated_rules
from quorate_web.desk.hosting.before_opening import Card, check_before_opening
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.form import Form
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

HASH_BYTES = 32


@dataclass(frozen=True, kw_only=True)
class DraftPage(Page):
    """A draft's summary, with the form that announces it."""

    template = "desk/elections/draft.html"

    draft: Draft
    definition: Definition
    hash: str
    """That of the definition as it is shown, and would open."""
    stored_hash: str
    """That of the draft in the cluster. It differs if the draft is of an older version."""
    voters: int
    named: Sequence[Member]
    """The voters, if the draft names them."""
    left_out: Mapping[str, int]
    """The size of each group that may not vote."""
    rules: StatedRules
    limits: Sequence[Text]
    """Warnings about limits that the election will reach."""
    preflight: Card | None
    nominations: Standing | None
    unsure: bool
    """Whether the form came back without its confirmation box ticked."""


@dataclass(frozen=True, kw_only=True)
class CaveatsPage(Page):
    """The limits that hold for every election. Other pages link here, and do not repeat them."""

    template = "desk/elections/caveats.html"


@desk_page
async def caveats(ctx: DeskContext) -> Response:
    """Show the limits that hold for every election."""
    return ctx.render_page(CaveatsPage())


@desk_page
async def draft(ctx: DeskContext) -> Response:
    """Show a draft with its warnings, or the progress of the job that announces it."""
    name = ctx.query("name")
    if job_page := progress.progress_page(ctx, name):
        return job_page
    return await _show_draft(ctx, name)


@desk_page
async def announce(ctx: DeskContext) -> Response:
    """Announce exactly the definition that the officer has seen."""
    name = ctx.form.value("name")
    if not confirmed(ctx):
        return await _show_draft(ctx, name, unsure=True)
    seen_hash = read_seen_hash(ctx.form, "hash")
    seen_voters = ctx.form.lines("listed") or None

    def announce_draft(client: Client, report: Progress) -> ActionResult:
        return drafting.announce(
            client,
            name=name,
            seen=seen_hash,
            action_id=ctx.action_id,
            codes=ctx.desk.codes(),
            progress=report,
            seen_voters=seen_voters,
        )

    result = await progress.run(ctx, progress.Job.for_draft(name), announce_draft)
    if isinstance(result, Response):
        return result
    next_step = ctx.form.value("then")
    return ctx.after_action(result, lambda: redirect("/election", name=name, then=next_step))


@desk_page
async def discard(ctx: DeskContext) -> Response:
    """Delete the draft that the officer has seen."""
    name = ctx.form.value("name")
    seen_hash = read_seen_hash(ctx.form, "hash")

    def discard_draft(client: Client) -> ActionResult:
        return drafting.discard(client, ctx.desk.codes(), name, seen_hash, action_id=ctx.action_id)

    result = await ctx.desk.run(discard_draft)
    return ctx.after_action(result, lambda: redirect("/"))


async def count_holders(ctx: DeskContext, definition: Definition) -> Counter[int]:
    """Return how many members have each weight, or nothing if the ballot uses no weights."""
    if not definition.uses_weights:
        return Counter()
    counts = await ctx.desk.members(lambda directory: directory.count_signed(unsigned_too=True))
    holders_by_weight = Counter[int]()
    for (group, weight), members in counts.items():
        if group in definition.groups:
            holders_by_weight[weight] += members
    return holders_by_weight


async def count_groups(ctx: DeskContext) -> dict[str, int]:
    """Return the size of each group, by name."""
    try:
        return await ctx.desk.members(drafting.group_sizes)
    except LocalError:  # the members' pages report a damaged code list
        return await ctx.desk.run(lambda client: drafting.group_sizes(Directory(client, None)))


async def read_settled(ctx: DeskContext, draft: Draft) -> Draft:
    """Return a stored draft as it would open."""
    return await ctx.desk.run(lambda client: drafting.settled_draft(client, ctx.desk.folder, draft))


async def read_draft_voters(ctx: DeskContext, name: str) -> list[Member]:
    """Return the members whom a draft names as its voters."""
    return await ctx.desk.run(
        lambda client: named_voters.draft_voters(client, ctx.desk.codes(), name)
    )


async def read_file_voters(
    ctx: DeskContext, setup: SetupFolder, written: WrittenElection
) -> tuple[list[Member], LocalError | None]:
    """Return the members whom a sealed election's file names, or the error about one of them."""
    try:
        return await ctx.desk.run(lambda client: named_members(client, setup, written)), None
    except LocalError as error:
        return [], error


def groups_left_out(group_sizes: Mapping[str, int], definition: Definition) -> dict[str, int]:
    """Return the size of each group that may not vote. Named voters and a practice have none."""
    if definition.named_voters or is_practice(definition.groups):
        return {}
    return {group: size for group, size in group_sizes.items() if group not in definition.groups}


def read_seen_hash(form: Form, field: str) -> bytes:
    """Return the hash of the draft that the officer saw.

    An empty or malformed field gives zeros, which match no draft.
    """
    try:
        seen_hash = from_base64(form.value(field))
    except ValueError:
        seen_hash = b""
    return seen_hash if len(seen_hash) == HASH_BYTES else bytes(HASH_BYTES)


async def _show_draft(ctx: DeskContext, name: str, *, unsure: bool = False) -> Response:
    stored = await ctx.client.get_draft(name)
    draft = await read_settled(ctx, stored)
    definition = drafting.definition_of(draft)
    group_sizes = await count_groups(ctx)
    named = await read_draft_voters(ctx, draft.name) if definition.named_voters else []
    voters = len(named) + sum(group_sizes.get(group, 0) for group in definition.groups)
    warnings = await ctx.desk.run(
        lambda client: capacity_warnings(client, ctx.desk.folder, definition, voters=named)
    )
    source = Source(SourceKind.DRAFT, draft.name)
    written = WrittenElection(draft.name, definition)
    warnings += await ctx.desk.run(
        lambda client: draft_warnings(client, ctx.desk.folder, source, written)
    )
    page_url = f"/draft?{urlencode({'name': draft.name})}"
    page = DraftPage(
        draft=draft,
        definition=definition,
        hash=to_base64(draft.definition_hash),
        stored_hash=to_base64(stored.definition_hash),
        voters=voters,
        named=named,
        left_out=groups_left_out(group_sizes, definition),
        rules=stated_rules(ctx, definition, voters),
        limits=[error_text(warning) for warning in warnings],
        preflight=await check_before_opening(ctx, definition.groups, page_url),
        nominations=await standing_of(ctx, source),
        unsure=unsure,
    )
    return ctx.render_page(page, 422 if unsure else 200)
