"""The remarks on a result, worded for a page of the voting site or of the desk."""

from quorate_client.validation import from_microseconds
from quorate_counting.publishing.corrections import describe_remarks
from quorate_counting.publishing.publication import Publication
from quorate_web.server.request import RequestContext


def remarks_for(ctx: RequestContext, publication: Publication) -> list[str]:
    """Return the sentences in the reader's language, with times in the organisation's zone."""
    localizer = ctx.site.renderer.localizers[ctx.language]

    def format_time(microseconds: int) -> str:
        return localizer.format_timestamp(from_microseconds(microseconds))

    return describe_remarks(publication, localizer.catalogue.gettext, format_time)
