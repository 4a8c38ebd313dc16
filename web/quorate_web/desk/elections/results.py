"""Desk views of a published result: in full, and as a certificate."""

from dataclasses import dataclass
from functools import partial

from starlette.responses import Response

from quorate_client import Client
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_counting.publishing.certificate import MAX_ORGANISATION_LENGTH, Certificate
from quorate_counting.publishing.parts import AwaitedPart, PartResult
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.report import NamedVotes, Report
from quorate_counting.publishing.sentences import Translate
from quorate_office.publishing import with_tellers
from quorate_office.results.decisions import with_label
from quorate_office.results.desk_facts import read_desk_facts
from quorate_office.results.login_ids import LoginIdFinder
from quorate_office.results.named_votes import describe_roll_call, find_roll_call
from quorate_office.results.parts import read_parts
from quorate_office.results.reports import certify, report_on
from quorate_office.results.roll_call import RollCall
from quorate_office.results.seats import Seat, read_seats
from quorate_office.votes.lookup import look_up
from quorate_office.votes.vote import Vote, VoteKind
from quorate_web.desk.elections.register import label_of
from quorate_web.desk.elections.status import ElectionStatus
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.page import Page
from quorate_web.server.phrasing import phrasing_in
from quorate_web.server.request import redirect


@dataclass(frozen=True, kw_only=True)
class ResultPage(Page):
    """The result of each part of a vote, with every round of its count."""

    template = "desk/elections/result.html"

    name: str
    report: Report


@dataclass(frozen=True, kw_only=True)
class CertificatePage(Page):
    """A result's certificate, to print."""

    template = "desk/elections/certificate.html"

    name: str
    certificate: Certificate
    written_in: str
    """The certificate's language. The page around it is in the officer's."""
    organisation: str
    max_length: int = MAX_ORGANISATION_LENGTH


@desk_page
async def result(ctx: DeskContext) -> Response:
    """Show a result with every round of its count. Until there is one, show the election."""
    name = ctx.query("name")
    vote = await ctx.desk.run(partial(look_up, name=name))
    results = await _published_parts(ctx, vote, ctx.language)
    if not results:
        return redirect("/election", name=name)
    facts = await ctx.desk.run(partial(read_desk_facts, folder=ctx.desk.folder, vote=vote))
    report = report_on(vote, results, phrasing_in(ctx, ctx.language, results), facts)
    return ctx.render_page(ResultPage(name=name, report=report))


@desk_page
async def certificate(ctx: DeskContext) -> Response:
    """Show a result's certificate, in the organisation's name or in the one that was entered."""
    name = ctx.query("name")
    organisation = ctx.query("organisation")[:MAX_ORGANISATION_LENGTH] or ctx.desk.organisation.name
    language = ctx.document_language
    vote = await ctx.desk.run(partial(look_up, name=name))
    published = await _published_parts(ctx, vote, language)
    if not published:
        return redirect("/election", name=name)
    results = [
        await ctx.desk.run(partial(with_tellers, folder=ctx.desk.folder, publication=part))
        for part in published
    ]
    facts = await ctx.desk.run(partial(read_desk_facts, folder=ctx.desk.folder, vote=vote))
    phrasing = phrasing_in(ctx, language, results)
    report = report_on(vote, results, phrasing, facts)
    first = report.parts[0].publication
    named_votes = await _read_named_votes(ctx, first, phrasing.gettext, whole=True)
    words = certify(vote, report.with_named_votes(named_votes), organisation, phrasing)
    if vote.kind == VoteKind.DECISION:
        words = with_label(words, await label_of(ctx, name), phrasing.gettext)
    page = CertificatePage(
        name=name, certificate=words, written_in=language, organisation=organisation
    )
    return ctx.render_page(page)


async def report_so_far(ctx: DeskContext, status: ElectionStatus) -> Report | None:
    """Return the report for an election's own page, once any part has a result."""
    results = list[PartResult]()
    for part in status.parts:
        election = part.election
        if election.annulled_because:
            results.append(AnnulledPart(election.title, election.annulled_because))
        else:
            results.append(part.publication or AwaitedPart(election.title, election.name))
    if not any(isinstance(result, Publication) for result in results):
        return None
    facts = await ctx.desk.run(partial(read_desk_facts, folder=ctx.desk.folder, vote=status.vote))
    report = report_on(status.vote, results, phrasing_in(ctx, ctx.language, results), facts)
    return report.with_named_votes(await _read_named_votes(ctx, status.publication, ctx.gettext))


async def seats_so_far(ctx: DeskContext, status: ElectionStatus) -> list[Seat]:
    """Return the seats that an election's own page offers to fill again."""
    if ctx.is_refresh:
        return []
    publications = {part.election.name: part.publication for part in status.parts}
    return await ctx.desk.run(
        lambda client: read_seats(client, ctx.desk.folder, status.vote, publications)
    )


async def _read_named_votes(
    ctx: DeskContext, publication: Publication | None, gettext: Translate, *, whole: bool = False
) -> list[NamedVotes]:
    """Return who voted how in each question, if this is the result of a roll call."""
    if publication is None or not publication.definition.roll_call:
        return []

    def read(client: Client) -> RollCall | None:
        finder = LoginIdFinder.in_folder(client, ctx.desk.folder)
        return find_roll_call(client, publication, whole=whole, finder=finder)

    return describe_roll_call(await ctx.desk.run(read), publication, gettext)


async def _published_parts(ctx: DeskContext, vote: Vote, language: str) -> list[PartResult]:
    """Return each part's result or annulment, once every part that stands has its result."""
    if vote.is_annulled:
        return []
    format_end = ctx.site.renderer.localizers[language].format_end
    region = ctx.site.settings.region
    results = await ctx.desk.run(
        lambda client: read_parts(client, vote, language, format_end, "/election", region=region)
    )
    return [] if any(isinstance(result, AwaitedPart) for result in results) else results
