"""Desk views of a published result: in full, and as a certificate."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import NamedTuple

from starlette.responses import Response

from quorate_counting.publishing.annulment import AnnulledPart
from quorate_counting.publishing.certificate import (
    MAX_ORGANISATION_LENGTH,
    Certificate,
    NamedVotes,
)
from quorate_counting.publishing.certificate import certificate as word_certificate
from quorate_counting.publishing.code_count import describe_code_count
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import Section, sections
from quorate_counting.publishing.sentences import Translate
from quorate_office.publishing import find_publication, with_tellers
from quorate_office.results.fetching import certificate_times
from quorate_office.results.named_votes import describe_roll_call, find_roll_call
from quorate_office.results.parts import join_certificates, list_parts
from quorate_office.results.rounds import with_rounds
from quorate_office.votes.lookup import look_up
from quorate_office.votes.vote import Vote
from quorate_web.desk.elections.code_count import read_disclosed
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.page import Page
from quorate_web.server.remarks import remarks_for
from quorate_web.server.request import redirect


class PartResult(NamedTuple):
    """One part of a vote: its result, or a `note` on why it has none."""

    title: str
    publication: Publication | None = None
    questions: Sequence[Section] = ()
    remarks: Sequence[str] = ()
    note: str = ""


@dataclass(frozen=True, kw_only=True)
class ResultPage(Page):
    """The result of each part of a vote, with every round of its count."""

    template = "desk/elections/result.html"

    name: str
    title: str
    part_results: Sequence[PartResult]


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
    published = await _published_parts(ctx, vote, ctx.language)
    if not published:
        return redirect("/election", name=name)
    parts = [
        PartResult(part.title, note=part.describe(ctx.gettext))
        if isinstance(part, AnnulledPart)
        else PartResult(part.title, part, sections(part, ctx.gettext), remarks_for(ctx, part))
        for part in published
    ]
    return ctx.render_page(ResultPage(name=name, title=vote.title, part_results=parts))


@desk_page
async def certificate(ctx: DeskContext) -> Response:
    """Show a result's certificate, in the organisation's name or in the one that was entered."""
    name = ctx.query("name")
    organisation = ctx.query("organisation")[:MAX_ORGANISATION_LENGTH] or ctx.desk.organisation.name
    localizer = ctx.site.renderer.localizers[ctx.document_language]
    vote = await ctx.desk.run(partial(look_up, name=name))
    published = await _published_parts(ctx, vote, ctx.document_language)
    if not published:
        return redirect("/election", name=name)
    parts = [
        part if isinstance(part, AnnulledPart) else await _certify(ctx, part, organisation)
        for part in published
    ]
    words = join_certificates(vote, parts, localizer.catalogue.gettext)
    page = CertificatePage(
        name=name, certificate=words, written_in=localizer.language, organisation=organisation
    )
    return ctx.render_page(page)


async def _certify(ctx: DeskContext, publication: Publication, organisation: str) -> Certificate:
    localizer = ctx.site.renderer.localizers[ctx.document_language]
    with_names = await ctx.desk.run(
        partial(with_tellers, folder=ctx.desk.folder, publication=publication)
    )
    format_time = certificate_times(publication, localizer.format_timestamp)
    gettext = localizer.catalogue.gettext
    disclosed = await read_disclosed(ctx, publication.name)
    about_codes = describe_code_count(disclosed.code_count, gettext)
    words = word_certificate(with_names, organisation, format_time, gettext, about_codes)
    named_votes = await read_named_votes(ctx, publication, gettext, whole=True)
    return replace(words, named_votes=named_votes)


async def read_named_votes(
    ctx: DeskContext, publication: Publication | None, gettext: Translate, *, whole: bool = False
) -> list[NamedVotes]:
    """Return who voted how in each question, if this is the result of a roll call."""
    if publication is None or not publication.definition.roll_call:
        return []
    roll_call = await ctx.desk.run(partial(find_roll_call, publication=publication, whole=whole))
    return describe_roll_call(roll_call, publication, gettext)


async def _published_parts(
    ctx: DeskContext, vote: Vote, language: str
) -> list[Publication | AnnulledPart]:
    """Return each part's result or annulment, once every part that stands has its result."""
    if vote.is_annulled:
        return []
    parts = list[Publication | AnnulledPart]()
    for listed in await ctx.desk.run(partial(list_parts, vote=vote)):
        part = await _publication(ctx, listed, language) if isinstance(listed, str) else listed
        if part is None:
            return []
        parts.append(part)
    return parts


async def _publication(ctx: DeskContext, name: str, language: str) -> Publication | None:
    format_end = ctx.site.renderer.localizers[language].format_end
    find = partial(find_publication, name=name, language=language, format_end=format_end)
    publication = await ctx.desk.run(find)
    if publication is None:
        return None
    return await ctx.desk.run(
        partial(with_rounds, publication=publication, result_page="/election")
    )
