"""Desk views of a published result: in full, and as a certificate."""

from functools import partial

from starlette.responses import Response

from quorate_client.validation import from_microseconds
from quorate_counting.publishing.certificate import MAX_ORGANISATION_LENGTH
from quorate_counting.publishing.certificate import certificate as word_certificate
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import sections
from quorate_office.publishing import find_publication, with_tellers
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.request import redirect


@desk_page
async def result(ctx: DeskContext) -> Response:
    """Show a result with every round of its count. Until there is one, show the election."""
    name = ctx.query("name")
    publication = await _publication(ctx, name, ctx.language)
    if publication is None:
        return redirect("/election", name=name)
    questions = sections(publication, ctx.gettext)
    return ctx.render_desk("elections/result.html", it=publication, name=name, questions=questions)


@desk_page
async def certificate(ctx: DeskContext) -> Response:
    """Show a result's certificate, in the organisation's name or in the one that was entered."""
    name = ctx.query("name")
    publication = await _publication(ctx, name, ctx.document_language)
    if publication is None:
        return redirect("/election", name=name)
    organisation = ctx.query("organisation")[:MAX_ORGANISATION_LENGTH] or ctx.desk.organisation.name
    localizer = ctx.site.renderer.localizers[ctx.document_language]
    words = word_certificate(
        await ctx.desk.run(partial(with_tellers, folder=ctx.desk.folder, publication=publication)),
        organisation,
        lambda microseconds: localizer.format_timestamp(from_microseconds(microseconds)),
        localizer.catalogue.gettext,
    )
    return ctx.render_desk(
        "elections/certificate.html",
        it=words,
        max_length=MAX_ORGANISATION_LENGTH,
        name=name,
        organisation=organisation,
        written_in=localizer.language,
    )


async def _publication(ctx: DeskContext, name: str, language: str) -> Publication | None:
    return await ctx.desk.run(partial(find_publication, name=name, language=language))
