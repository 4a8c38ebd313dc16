"""An election's result as a page, a certificate or a file, or why there is none yet."""

import asyncio
from collections.abc import Sequence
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
from quorate_counting.publishing.certificate import Certificate, certificate
from quorate_counting.publishing.code_count import NO_DESK, describe_code_count
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import Section, sections
from quorate_office.i18n import SOURCE_LANGUAGE
from quorate_office.publishing import describe_sealed, read_publication
from quorate_office.results.fetching import FormatEnd, certificate_times
from quorate_office.results.files import MEDIA_TYPES, write_result
from quorate_office.results.parts import describe_parts, join_certificates
from quorate_office.results.rounds import add_rounds, published_runoffs
from quorate_office.votes.vote import RUNNING, Vote
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.record_pb2 import GetSealedElectionResponse
from quorate_record.election_sets import Part
from quorate_web.server.annulments import annulled_count_texts
from quorate_web.server.i18n import End, Text, lazy
from quorate_web.server.messages import HELD, MessageTexts, annulled, awaits_paper, no_result_yet
from quorate_web.server.page import Page
from quorate_web.server.reader import current_reader, held_tokens, read_token_for
from quorate_web.server.remarks import remarks_for
from quorate_web.server.removals import find_removal
from quorate_web.server.request import RequestContext, page, redirect
from quorate_web.server.settings import Settings
from quorate_web.site.views.sealed_api import has_members_copy


@dataclass(frozen=True, kw_only=True)
class ResultPage(Page):
    """A published result."""

    template = "result.html"

    publication: Publication
    questions: Sequence[Section]
    remarks: Sequence[str]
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
class PartView:
    """One part on a set's page: its result, or the `reason` why it has none.

    `electorate` and `election_hash` are in base64. The latter is empty unless it is sealed.
    """

    title: str
    electorate: str
    election_hash: str
    result: ResultPage | None = None
    reason: MessageTexts = ()


@dataclass(frozen=True, kw_only=True)
class SetResultPage(Page):
    """The results of a set of elections, as far as they are published."""

    template = "set_result.html"

    name: str
    title: str
    part_views: Sequence[PartView]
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
    ctx: RequestContext,
    name: str,
    results: Results,
    language: str,
    format_end: FormatEnd | None = None,
) -> _PublishedElection:
    """Ask the nodes for the election that belongs to an available result."""
    details = await ctx.client.get_election_details(name) if results.result else None
    sealed = None
    if details and details.election.sealed:
        sealed = await ctx.client.get_sealed_election(name, e=details.election.sealed)
    about_sealed = describe_sealed(sealed, language, format_end) if sealed else ()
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
                counted = await _read_published(ctx, name, results, SOURCE_LANGUAGE)
                publications[name] = counted.publication
    linked = replace(published.publication, result_page="/result")
    return replace(published, publication=add_rounds(linked, rounds, publications))


@page
async def result(ctx: RequestContext) -> Response:
    """Show a result, or say when to look again."""
    name = ctx.query("name")
    results = await ctx.client.get_results(name)
    if results.outcome == GetResultsOutcome.AVAILABLE:
        return ctx.render_page(await _result_page(ctx, name, results, links_to_record=True))
    if election_set := await _find_set(ctx, name, results):
        return await _show_set(ctx, election_set)
    return await _show_pending(ctx, name, results)


async def _result_page(
    ctx: RequestContext, name: str, results: Results, *, links_to_record: bool = False
) -> ResultPage:
    localizer = ctx.site.renderer.localizers[ctx.language]
    translate = localizer.catalogue.gettext
    published = await _read_published(ctx, name, results, ctx.language, localizer.format_end)
    published = await _with_rounds(ctx, published)
    election = published.details.election if published.details else None
    read_token = read_token_for(name) if election and election.members_only else b""
    if election and published.sealed and current_reader():
        ctx.reader.add(election.sealed, read_token)  # The link to the record names it by its hash.
    return ResultPage(
        publication=published.publication,
        questions=sections(published.publication, translate),
        remarks=remarks_for(ctx, published.publication),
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


async def _show_set(ctx: RequestContext, election_set: ElectionSet) -> Response:
    """Show every part's result. While none has one, say why."""
    titles = {part.name: part.title for part in election_set.parts}

    async def read_part(part: Part, listed: str | AnnulledPart) -> PartView:
        view = PartView(
            title=titles.get(part.name, part.name),
            electorate=to_base64(part.electorate_id),
            election_hash=to_base64(part.definition_hash) if election_set.terms.is_sealed else "",
        )
        if isinstance(listed, AnnulledPart):
            reason = annulled(listed.reason) if listed.reason else (lazy("Annulled."),)
            return replace(view, title=listed.title, reason=reason)
        with reading_with(election_set.read_token(listed)):
            results = await ctx.client.get_results(listed)
            if results.outcome == GetResultsOutcome.AVAILABLE:
                return replace(view, result=await _result_page(ctx, listed, results))
            return replace(view, reason=await _why_pending(ctx, listed, results) or ())

    leading = leading_part(election_set.parts)
    if leading.state in RUNNING:  # spares reading each part
        return ctx.show_message(*no_result_yet(leading))
    listed_parts = await _list_parts(ctx, election_set)
    views = await asyncio.gather(*map(read_part, election_set.terms.parts, listed_parts))
    standing = [
        view for view, listed in zip(views, listed_parts, strict=True) if isinstance(listed, str)
    ]
    if not any(view.result for view in standing):
        reasons = [view.reason for view in (*standing, *views) if view.reason]
        return ctx.show_message(*reasons[0]) if reasons else await ctx.show_not_found()
    # The tokens of the parts' run-offs may have pushed this one out of the cookie.
    ctx.reader.add(election_set.name, election_set.read_token(leading.name))
    set_page = SetResultPage(
        name=election_set.name,
        title=election_set.terms.title,
        part_views=views,
        is_complete=all(view.result for view in standing),
    )
    return ctx.render_page(set_page)


@page
async def site_certificate(ctx: RequestContext) -> Response:
    """Show a result's certificate, in the name of the site's organisation if that is set."""
    name = ctx.query("name")
    results = await ctx.client.get_results(name)
    if results.outcome == GetResultsOutcome.AVAILABLE:
        content = await _certify(ctx, name, results)
        return ctx.render_page(CertificatePage(certificate=content, name=name))
    election_set = await _find_set(ctx, name, results)
    if election_set is None:
        return await _show_pending(ctx, name, results)
    if not election_set.standing:
        return redirect("/result", name=name)

    parts = list[Certificate | AnnulledPart]()
    for listed in await _list_parts(ctx, election_set):
        if isinstance(listed, AnnulledPart):
            parts.append(listed)
            continue
        with reading_with(election_set.read_token(listed)):
            results = await ctx.client.get_results(listed)
            if results.outcome != GetResultsOutcome.AVAILABLE:
                return await _show_pending(ctx, listed, results)
            parts.append(await _certify(ctx, listed, results))
    gettext = ctx.site.renderer.localizers[ctx.language].catalogue.gettext
    content = join_certificates(Vote.of_set(election_set), parts, gettext)
    return ctx.render_page(CertificatePage(certificate=content, name=name))


async def _certify(ctx: RequestContext, name: str, results: Results) -> Certificate:
    organisation = ctx.site.settings.organisation
    is_named = organisation != Settings.model_fields["organisation"].default
    localizer = ctx.site.renderer.localizers[ctx.language]
    published = await _read_published(ctx, name, results, ctx.language, localizer.format_end)
    published = await _with_rounds(ctx, published)
    return certificate(
        published.publication,
        organisation if is_named else "",
        certificate_times(published.publication, localizer.format_timestamp),
        localizer.catalogue.gettext,
        describe_code_count(NO_DESK, localizer.catalogue.gettext),
    )


@page
async def result_file(ctx: RequestContext) -> Response:
    """Hand a result out as a file: the same bytes as from `quorate election result`."""
    name = ctx.query("name")
    suffix = ctx.request.path_params["form"]
    election_set = await _find_set(ctx, name, await ctx.client.get_results(name))
    names = [part.name for part in election_set.standing] if election_set else [name]
    publications = list[Publication]()
    for part in names:
        with reading_with(election_set.read_token(part)) if election_set else nullcontext():
            results = await ctx.client.get_results(part)
            if results.outcome != GetResultsOutcome.AVAILABLE:
                return redirect("/result", name=name)
            published = await _read_published(ctx, part, results, SOURCE_LANGUAGE)
            if suffix == "html":
                published = await _with_rounds(ctx, published)
        publications.append(replace(published.publication, result_page=""))  # a file has no links
    if not publications or suffix not in MEDIA_TYPES:
        return redirect("/result", name=name)
    whole = Vote.of_set(election_set) if election_set else None
    content = write_result(publications, suffix, whole)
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
