"""Desk views of a published result: in full, and as a certificate."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial

from starlette.responses import Response

from quorate_counting.publishing.certificate import MAX_ORGANISATION_LENGTH, Certificate, NamedVotes
from quorate_counting.publishing.certificate import certificate as word_certificate
from quorate_counting.publishing.code_count import describe_code_count
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import Section, sections
from quorate_counting.publishing.sentences import Translate
from quorate_office.named_votes import describe_roll_call, find_roll_call
from quorate_office.publishing import find_publication, with_tellers
from quorate_office.results import certificate_times
from quorate_office.rounds import with_rounds
from quorate_web.desk.elections.code_count import read_disclosed
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.page import Page
from quorate_web.server.remarks import remarks_for
from quorate_web.server.request import redirect


@dataclass(frozen=True, kw_only=True)
class ResultPage(Page):
    """A result with every round of its count."""

    template = "desk/elections/result.html"

    name: str
    publication: Publication
    questions: Sequence[Section]
    remarks: Sequence[str]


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
    publication = await _publication(ctx, name, ctx.language)
    if publication is None:
        return redirect("/election", name=name)
    page = ResultPage(
        name=name,
        publication=publication,
        questions=sections(publication, ctx.gettext),
        remarks=remarks_for(ctx, publication),
    )
    return ctx.render_page(page)


@desk_page
async def certificate(ctx: DeskContext) -> Response:
    """Show a result's certificate, in the organisation's name or in the one that was entered."""
    name = ctx.query("name")
    publication = await _publication(ctx, name, ctx.document_language)
    if publication is None:
        return redirect("/election", name=name)
    organisation = ctx.query("organisation")[:MAX_ORGANISATION_LENGTH] or ctx.desk.organisation.name
    localizer = ctx.site.renderer.localizers[ctx.document_language]
    with_names = await ctx.desk.run(
        partial(with_tellers, folder=ctx.desk.folder, publication=publication)
    )
    format_time = certificate_times(publication, localizer.format_timestamp)
    gettext = localizer.catalogue.gettext
    disclosed = await read_disclosed(ctx, name)
    about_codes = describe_code_count(disclosed.code_count, gettext)
    words = word_certificate(with_names, organisation, format_time, gettext, about_codes)
    named_votes = await read_named_votes(ctx, publication, gettext, whole=True)
    page = CertificatePage(
        name=name,
        certificate=replace(words, named_votes=named_votes),
        written_in=localizer.language,
        organisation=organisation,
    )
    return ctx.render_page(page)


async def read_named_votes(
    ctx: DeskContext, publication: Publication | None, gettext: Translate, *, whole: bool = False
) -> list[NamedVotes]:
    """Return who voted how in each question, if this is the result of a roll call."""
    if publication is None or not publication.definition.roll_call:
        return []
    roll_call = await ctx.desk.run(partial(find_roll_call, publication=publication, whole=whole))
    return describe_roll_call(roll_call, publication, gettext)


async def _publication(ctx: DeskContext, name: str, language: str) -> Publication | None:
    format_end = ctx.site.renderer.localizers[language].format_end
    find = partial(find_publication, name=name, language=language, format_end=format_end)
    publication = await ctx.desk.run(find)
    if publication is None:
        return None
    return await ctx.desk.run(
        partial(with_rounds, publication=publication, result_page="/election")
    )
