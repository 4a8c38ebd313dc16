"""An annulment after the count, worded for a page of the voting site or of the desk."""

from quorate_client import Results
from quorate_client.validation import from_microseconds
from quorate_office.results.annulments import read_annulment
from quorate_web.server.i18n import Text
from quorate_web.server.messages import MessageTexts
from quorate_web.server.request import RequestContext


def describe_annulled_count(ctx: RequestContext, results: Results) -> list[str]:
    """Return the sentences in the reader's language; none unless it had been counted."""
    localizer = ctx.site.renderer.localizers[ctx.language]

    def format_time(microseconds: int) -> str:
        return localizer.format_timestamp(from_microseconds(microseconds))

    return read_annulment("", results).describe_count(localizer.catalogue.gettext, format_time)


def annulled_count_texts(ctx: RequestContext, results: Results) -> MessageTexts:
    """Like `describe_annulled_count`, as paragraphs of a message."""
    return tuple(Text(sentence) for sentence in describe_annulled_count(ctx, results))
