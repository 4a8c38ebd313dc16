"""The small print that invitations link to: an election's risks and rules, for its voters."""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import islice

from starlette.responses import Response

from quorate_client import ElectionDetails, NotFound, reading_with
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.small_print import Paragraph, small_print
from quorate_office.letters.wording import Wording
from quorate_office.votes.vote import RUNNING
from quorate_proto.v1.election_pb2 import Election
from quorate_record.formats.definition import format_fingerprint
from quorate_web.server.page import Page
from quorate_web.server.request import RequestContext, page

PAGE_SIZE = 1000
MAX_LISTED = 50


@dataclass(frozen=True, kw_only=True)
class SmallPrintPage(Page):
    """The small print of one election, or of elections in general."""

    template = "small_print.html"

    name: str
    title: str
    paragraphs: Sequence[Paragraph]
    is_unknown: bool
    """Whether the address names an election that the visitor cannot read."""
    titles: Mapping[str, str]
    """The current elections by name, to choose from. Empty if the page is about one."""


@page
async def small_print_page(ctx: RequestContext) -> Response:
    """Show the small print of the election with a `name`, or with the fingerprint `e`.

    Without such an election, show what holds for all, and list the current ones.
    """
    name = ctx.query("name")
    fingerprint = ctx.query("e").replace("-", "").upper()
    subject = await _read_subject(ctx, name) if name else None
    if name and subject is None and (removed := await ctx.show_removal(name, 404)):
        return removed
    listed = list[Election]()
    if subject is None:
        listed = [election async for election in ctx.client.list_elections(page_size=PAGE_SIZE)]
        for election in listed:
            if _has_fingerprint(election, fingerprint):
                subject = await _read_subject(ctx, election.name)
    if subject is None:
        title = ""
        current = _titles_by_name(election for election in listed if election.state in RUNNING)
    else:
        title = subject.title or subject.name
        current = {}
    is_unknown = subject is None and bool(name or fingerprint)
    wording = Wording(ctx.language, ctx.site.settings.conventions)
    content = SmallPrintPage(
        name=name,
        title=title,
        paragraphs=list(small_print(wording, subject)),
        is_unknown=is_unknown,
        titles=dict(islice(current.items(), MAX_LISTED)),
    )
    return ctx.render_page(content, 404 if is_unknown else 200)


def _titles_by_name(elections: Iterable[Election]) -> dict[str, str]:
    """Return the elections' titles. A set stands for its parts, whose list lacks its title."""
    return {
        election.part_of or election.name: election.part_of or election.title
        for election in elections
    }


def _has_fingerprint(election: Election, fingerprint: str) -> bool:
    """Return whether a sealed election has this fingerprint, which is given without dashes."""
    if not election.sealed:
        return False
    return format_fingerprint(election.sealed).replace("-", "") == fingerprint


async def _read_subject(ctx: RequestContext, name: str) -> LetterElection | None:
    """Return the election, set or meeting of this name, as its invitations describe it."""
    with suppress(NotFound):
        details = await ctx.client.get_election_details(name)
        if not details.election.part_of:
            return await _describe(ctx, details)
    with suppress(NotFound):
        meeting = await ctx.client.get_meeting(name)
        return LetterElection.of_meeting(name, meeting.terms)
    election_set = await ctx.client.find_set(name)
    if election_set is None or not election_set.parts:
        return None
    parts = list[LetterElection]()
    for part in election_set.standing or election_set.parts:
        with reading_with(election_set.read_token(part.name)):
            parts.append(await _describe(ctx, await ctx.client.get_election_details(part.name)))
    return replace(
        parts[0],
        name=election_set.name,
        title=election_set.terms.title,
        weighted=any(part.weighted for part in parts),
        election_set=election_set,
        sealed_parts=tuple(part.sealed for part in parts if part.sealed),
    )


async def _describe(ctx: RequestContext, details: ElectionDetails) -> LetterElection:
    name = details.election.name
    if not details.election.sealed:
        return LetterElection.of_plain(name, details.definition)
    sealed = await ctx.client.get_sealed_election(name)
    return replace(LetterElection.of_sealed(sealed.definition), name=name)
