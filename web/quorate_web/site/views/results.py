"""An election's result as a page, a certificate or a file, or why there is none yet."""

import asyncio
from collections.abc import Iterable, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime

from starlette.responses import Response

from quorate_client import (
    ElectionDetails,
    ElectionSet,
    GetResultsOutcome,
    Results,
    SealedElection,
    reading_with,
)
from quorate_client.election_sets import leading_part
from quorate_client.validation import from_microseconds
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_counting.publishing.certificate import Certificate
from quorate_counting.publishing.parts import AwaitedPart, PartResult
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.report import Report
from quorate_office.publishing import describe_sealed, read_publication
from quorate_office.results.files import MEDIA_TYPES, write_result
from quorate_office.results.parts import describe_parts
from quorate_office.results.reports import certify, report_on
from quorate_office.results.rounds import add_rounds, published_runoffs
from quorate_office.votes.vote import RUNNING, Vote
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.record_pb2 import GetSealedElectionResponse
from quorate_web.server.annulments import annulled_count_texts
from quorate_web.server.i18n import End, Text, lazy
from quorate_web.server.i18n.locales import Localizer
from quorate_web.server.messages import HELD, MessageTexts, annulled, awaits_paper, no_result_yet
from quorate_web.server.page import Page
from quorate_web.server.phrasing import phrasing_in
from quorate_web.server.reader import current_reader, held_tokens, read_token_for
from quorate_web.server.removals import find_removal
from quorate_web.server.request import RequestContext, page, redirect
from quorate_web.server.settings import Settings
from quorate_web.site.views.sealed_api import has_members_copy


@dataclass(frozen=True, kw_only=True)
class ResultView:
    """One election's published result, with what its check and its downloads need."""

    publication: Publication
    election: Election | None
    election_hash: str
    """In base64. It is empty unless the election is sealed."""
    read_token: str = field(repr=False)
    """In base64. It is empty unless the election is for members only."""
    restored: GetSealedElectionResponse.Restored | None
    electorate: str = ""
    """In base64. In a part of a set, a voter's code for the part follows from it."""
    is_members_copy: bool = False
    """Whether the record that the page links to has hashes in place of the votes."""


@dataclass(frozen=True, kw_only=True)
class ResultPage(Page):
    """A published result."""

    template = "result.html"

    report: Report
    result: ResultView


@dataclass(frozen=True, kw_only=True)
class SetResultPage(Page):
    """The results of a set of elections, as far as they are published."""

    template = "set_result.html"

    name: str
    report: Report
    results: Mapping[int, ResultView]
    """By the index of each part that has one."""
    is_complete: bool
    """Whether each part that stands has its result."""


@dataclass(frozen=True, kw_only=True)
class CertificatePage(Page):
    """A result's certificate, to print."""

    template = "certificate.html"

    certificate: Certificate
    name: str


@dataclass(frozen=True)
class _PublishedElection:
    """A result with its election. `details` is None if the result has only the plain counts."""

    publication: Publication
    details: ElectionDetails | None
    sealed: SealedElection | None


async def _read_published(
    ctx: RequestContext, name: str, results: Results, localizer: Localizer | None = None
) -> _PublishedElection:
    """Ask the nodes for the election that belongs to an available result.

    Without a `localizer`, its sentences are those of the exports.
    """
    details = await ctx.client.get_election_details(name) if results.result else None
    sealed = None
    if details and details.election.sealed:
        sealed = await ctx.client.get_sealed_election(name, e=details.election.sealed)
    about_sealed: Iterable[str] = ()
    if sealed and localizer:
        region = localizer.conventions.region
        about_sealed = describe_sealed(sealed, localizer.language, localizer.format_end, region)
    elif sealed:
        about_sealed = describe_sealed(sealed)
    publication = read_publication(name, results, details, about_sealed, sealed=sealed)
    return _PublishedElection(publication, details, sealed)


async def _with_rounds(ctx: RequestContext, published: _PublishedElection) -> _PublishedElection:
    """Add the election's other rounds, and let the visitor follow the links to them."""
    rounds = await ctx.client.get_rounds(published.publication.name)
    for other in (rounds.earlier, *rounds.later):
        ctx.reader.add(other.election.name, other.read_token)
    publications: dict[str, Publication] = {}
    for runoff in published_runoffs(rounds):
        name = runoff.election.name
        with reading_with(runoff.read_token):
            results = await ctx.client.get_results(name)
            if results.outcome == GetResultsOutcome.AVAILABLE:
                counted = await _read_published(ctx, name, results)
                publications[name] = counted.publication
    linked = replace(published.publication, result_page="/result")
    return replace(published, publication=add_rounds(linked, rounds, publications))


@page
async def result(ctx: RequestContext) -> Response:
    """Show a result, or say when to look again."""
    name = ctx.query("name")
    results = await ctx.client.get_results(name)
    if results.outcome == GetResultsOutcome.AVAILABLE:
        view = await _read_view(ctx, name, results, links_to_record=True)
        parts = [view.publication]
        report = report_on(None, parts, phrasing_in(ctx, ctx.language, parts))
        return ctx.render_page(ResultPage(report=report, result=view))
    if election_set := await _find_set(ctx, name, results):
        return await _show_set(ctx, election_set)
    return await _show_pending(ctx, name, results)


async def _read_view(
    ctx: RequestContext, name: str, results: Results, *, links_to_record: bool = False
) -> ResultView:
    localizer = ctx.site.renderer.localizers[ctx.language]
    published = await _read_published(ctx, name, results, localizer)
    published = await _with_rounds(ctx, published)
    election = published.details.election if published.details else None
    read_token = read_token_for(name) if election and election.members_only else b""
    if election and published.sealed and current_reader():
        ctx.reader.add(election.sealed, read_token)  # The link to the record names it by its hash.
    return ResultView(
        publication=published.publication,
        election=election,
        election_hash=to_base64(election.sealed) if election else "",
        read_token=to_base64(read_token),
        electorate=to_base64(election.electorate) if election else "",
        restored=published.sealed.response.restored if published.sealed else None,
        is_members_copy=links_to_record and await has_members_copy(ctx, published.sealed),
    )


async def _find_set(ctx: RequestContext, name: str, results: Results) -> ElectionSet | None:
    """Return the set of a name that no election has."""
    if results.outcome != GetResultsOutcome.ELECTION_NOT_FOUND:
        return None
    election_set = await ctx.client.find_set(name)
    # The tokens of its parts may have pushed the set's own out of the cookie. Any of them serves.
    for token in held_tokens():
        if election_set is None:
            with reading_with(token):
                election_set = await ctx.client.find_set(name)
    if election_set is None or not election_set.parts:
        return None
    # A part's name finds its set too. That part's page must ask for the token in its link instead.
    is_part = any(part.name == name for part in election_set.parts)
    return None if is_part else election_set


async def _list_parts(ctx: RequestContext, election_set: ElectionSet) -> list[str | AnnulledPart]:
    vote = Vote.of_set(election_set)
    with reading_with(next(iter(election_set.read_tokens.values()), b"")):  # any part's serves
        removals = {name: await find_removal(ctx.client, name) for name in vote.removed_parts}
    annulled_results = dict[str, Results]()
    for part in vote.parts:
        if part.annulled_because:
            with reading_with(election_set.read_token(part.name)):
                annulled_results[part.name] = await ctx.client.get_results(part.name)
    return describe_parts(vote, removals, annulled_results)


async def _read_parts(
    ctx: RequestContext, election_set: ElectionSet
) -> list[ResultView | AnnulledPart | AwaitedPart]:
    titles = {part.name: part.title for part in election_set.parts}

    async def read_part(listed: str | AnnulledPart) -> ResultView | AnnulledPart | AwaitedPart:
        if isinstance(listed, AnnulledPart):
            return listed
        with reading_with(election_set.read_token(listed)):
            results = await ctx.client.get_results(listed)
            if results.outcome == GetResultsOutcome.AVAILABLE:
                return await _read_view(ctx, listed, results)
        return AwaitedPart(titles.get(listed, listed), listed)

    return await asyncio.gather(*map(read_part, await _list_parts(ctx, election_set)))


def _as_results(views: Sequence[ResultView | AnnulledPart | AwaitedPart]) -> list[PartResult]:
    return [view.publication if isinstance(view, ResultView) else view for view in views]


async def _show_awaited(ctx: RequestContext, election_set: ElectionSet, name: str) -> Response:
    """Say why a part of a set has no result."""
    with reading_with(election_set.read_token(name)):
        return await _show_pending(ctx, name, await ctx.client.get_results(name))


async def _show_set(ctx: RequestContext, election_set: ElectionSet) -> Response:
    """Show every part's result. While none has one, say why."""
    leading = leading_part(election_set.parts)
    if leading.state in RUNNING:  # spares reading each part
        return ctx.show_message(*no_result_yet(leading))
    views = await _read_parts(ctx, election_set)
    published = {index: view for index, view in enumerate(views) if isinstance(view, ResultView)}
    awaited = [view.name for view in views if isinstance(view, AwaitedPart)]
    if not published:
        return await _show_awaited(ctx, election_set, awaited[0] if awaited else leading.name)
    # The tokens of the parts' run-offs may have pushed this one out of the cookie.
    ctx.reader.add(election_set.name, election_set.read_token(leading.name))
    results = _as_results(views)
    set_page = SetResultPage(
        name=election_set.name,
        report=report_on(
            Vote.of_set(election_set), results, phrasing_in(ctx, ctx.language, results)
        ),
        results=published,
        is_complete=not awaited,
    )
    return ctx.render_page(set_page)


@page
async def site_certificate(ctx: RequestContext) -> Response:
    """Show a result's certificate, in the name of the site's organisation if that is set."""
    name = ctx.query("name")
    results = await ctx.client.get_results(name)
    if results.outcome == GetResultsOutcome.AVAILABLE:
        view = await _read_view(ctx, name, results)
        return _show_certificate(ctx, name, None, [view.publication])
    election_set = await _find_set(ctx, name, results)
    if election_set is None:
        return await _show_pending(ctx, name, results)
    if not election_set.standing:
        return redirect("/result", name=name)

    parts = _as_results(await _read_parts(ctx, election_set))
    for part in parts:
        if isinstance(part, AwaitedPart):
            return await _show_awaited(ctx, election_set, part.name)
    return _show_certificate(ctx, name, Vote.of_set(election_set), parts)


def _show_certificate(
    ctx: RequestContext, name: str, vote: Vote | None, results: Sequence[PartResult]
) -> Response:
    organisation = ctx.site.settings.organisation
    is_named = organisation != Settings.model_fields["organisation"].default
    phrasing = phrasing_in(ctx, ctx.language, results)
    report = report_on(vote, results, phrasing)
    content = certify(vote, report, organisation if is_named else "", phrasing)
    return ctx.render_page(CertificatePage(certificate=content, name=name))


@page
async def result_file(ctx: RequestContext) -> Response:
    """Hand a result out as a file: the same bytes as from `quorate election result`."""
    name = ctx.query("name")
    suffix = ctx.request.path_params["form"]
    election_set = await _find_set(ctx, name, await ctx.client.get_results(name))
    listed = await _list_parts(ctx, election_set) if election_set else [name]
    parts = list[PartResult]()
    for part in listed:
        if isinstance(part, AnnulledPart):
            parts.append(part)
            continue
        with reading_with(election_set.read_token(part)) if election_set else nullcontext():
            results = await ctx.client.get_results(part)
            if results.outcome != GetResultsOutcome.AVAILABLE:
                return redirect("/result", name=name)
            published = await _read_published(ctx, part, results)
            if suffix == "html":
                published = await _with_rounds(ctx, published)
        parts.append(replace(published.publication, result_page=""))  # a file has no links
    has_result = any(isinstance(part, Publication) for part in parts)
    if not has_result or suffix not in MEDIA_TYPES:
        return redirect("/result", name=name)
    whole = Vote.of_set(election_set) if election_set else None
    content = write_result(parts, suffix, whole)
    headers = {"Content-Disposition": f'attachment; filename="result.{suffix}"'}
    return Response(content, media_type=MEDIA_TYPES[suffix], headers=headers)


async def _show_pending(ctx: RequestContext, name: str, results: Results) -> Response:
    """Say why there is no result to show."""
    texts = await _why_pending(ctx, name, results)
    return await ctx.show_not_found() if texts is None else ctx.show_message(*texts)


async def _why_pending(ctx: RequestContext, name: str, results: Results) -> MessageTexts | None:
    """Return why an election has no result; None if the visitor cannot find it."""
    texts: MessageTexts
    match results.outcome:
        case GetResultsOutcome.ELECTION_OPEN:
            texts = no_result_yet(await ctx.client.get_election(name))
        case GetResultsOutcome.AWAITS_PAPER:
            texts = awaits_paper(await ctx.client.get_election(name))
        case GetResultsOutcome.COUNTING:
            texts = (lazy("The ballots are being counted"), lazy("Check again in a minute."))
        case GetResultsOutcome.NOT_PUBLISHED if results.waits_for:
            texts = HELD
        case GetResultsOutcome.NOT_PUBLISHED:
            texts = (
                lazy("The result is not published yet"),
                lazy("The ballots are counted. An election officer will publish the result."),
            )
        case GetResultsOutcome.BEING_OPENED:
            election = await ctx.client.get_sealed_election(name)
            texts = lazy("The ballots are not counted yet"), *_next_step(election)
        case GetResultsOutcome.ELECTION_ANNULLED:
            texts = (*annulled(results.annulled_because), *annulled_count_texts(ctx, results))
        case _:
            return None
    return texts


def _next_step(election: SealedElection) -> MessageTexts:
    """Return what a sealed election waits for."""
    if election.is_on_hold or election.is_uncountable:
        return (lazy("The count is on hold, because the servers were restored from a backup."),)
    if not election.response.waits_for:
        return (lazy("The servers are processing them. Check again in a minute."),)
    if election.definition.key_holder:
        return (lazy("The election officer will count them and publish the result."),)
    return lazy("The trustees unlock them, one after the other."), _next_trustee(election)


def _next_trustee(election: SealedElection) -> Text:
    response = election.response
    who = response.waits_for
    begins = from_microseconds(response.may_open_us)
    until = End(from_microseconds(response.overdue_us))
    if begins > datetime.now(UTC):
        return lazy(
            "Next is %(who)s, from %(begins)s until %(until)s.", who=who, begins=begins, until=until
        )
    return lazy("Next is %(who)s, until %(until)s.", who=who, until=until)
