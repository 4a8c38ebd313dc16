"""The small print that invitations link to: an election's risks and rules, for its voters."""

from contextlib import suppress
from dataclasses import replace

from starlette.responses import Response

from quorate_client import ElectionState, NotFound
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.small_print import small_print
from quorate_office.letters.wording import Wording
from quorate_record.formats.definition import format_fingerprint
from quorate_web.server.request import RequestContext, page

PAGE_SIZE = 1000
MAX_LISTED = 50
_CURRENT = (ElectionState.ANNOUNCED, ElectionState.OPEN)


@page
async def small_print_page(ctx: RequestContext) -> Response:
    """Show the small print of the election with a `name`, or with the fingerprint `e`.

    Without such an election, show what holds for all, and list the current ones.
    """
    name = ctx.query("name")
    fingerprint = ctx.query("e").replace("-", "").upper()
    ballot = await _election(ctx, name) if name else None
    elections = []
    if ballot is None:
        elections = [each async for each in ctx.client.list_elections(page_size=PAGE_SIZE)]
        for each in elections:
            if each.sealed and format_fingerprint(each.sealed).replace("-", "") == fingerprint:
                ballot = await _election(ctx, each.name)
    is_unknown = ballot is None and bool(name or fingerprint)
    current = [] if ballot else [each for each in elections if each.state in _CURRENT]
    return ctx.render(
        "small_print.html",
        404 if is_unknown else 200,
        name=name,
        title="" if ballot is None else ballot.title or ballot.name,
        paragraphs=list(small_print(Wording(ctx.language), ballot)),
        is_unknown=is_unknown,
        elections=current[:MAX_LISTED],
    )


async def _election(ctx: RequestContext, name: str) -> LetterElection | None:
    with suppress(NotFound):
        details = await ctx.client.get_election_details(name)
        if not details.election.sealed:
            return LetterElection.of_plain(name, details.definition)
        sealed = await ctx.client.get_sealed_election(name)
        return replace(LetterElection.of_sealed(sealed.definition), name=name)
    with suppress(NotFound):
        return LetterElection.of_meeting(name, (await ctx.client.get_meeting(name)).terms)
    return None
