"""How the pages of the voting site and of the desk write a result's texts and times."""

from collections.abc import Iterable

from quorate_counting.publishing.parts import PartResult, Phrasing
from quorate_office.results.reports import phrasing_for
from quorate_web.server.request import RequestContext


def phrasing_in(ctx: RequestContext, language: str, results: Iterable[PartResult]) -> Phrasing:
    """Return the phrasing of some results, with times in the organisation's zone."""
    localizer = ctx.site.renderer.localizers[language]
    return phrasing_for(results, localizer.catalogue.gettext, localizer.format_timestamp)
