"""A member's way through their ballots in a set of elections, if those are not sealed."""

from dataclasses import dataclass

from starlette.responses import Response

from quorate_client import ElectionState, SetBallots
from quorate_proto.v1.election_pb2 import MyElection
from quorate_web.server import messages
from quorate_web.server.page import Page
from quorate_web.server.request import RequestContext, redirect
from quorate_web.site.views.last_ballot import has_voted_here


@dataclass(frozen=True, kw_only=True)
class AllCastPage(Page):
    """What a member finds who comes back after their last ballot."""

    template = "all_cast.html"

    my_ballots: SetBallots
    advice: messages.MessageTexts
    may_vote_again: bool


async def go_on(ctx: RequestContext, my_ballots: SetBallots) -> Response:
    """Lead to the ballot that is due, or else say why none is.

    Each ballot has its own address, or Back would fill one in with the choices of another.
    """
    if my_ballots.due:
        return redirect("/ballot", name=my_ballots.due[0].election.name)
    if my_ballots.left:
        return ctx.show_message(*messages.CODE_REPLACED, status=409)

    own = [ballot for ballot in my_ballots.ballots if not ballot.needs_other_code]
    is_open = any(ballot.election.state == ElectionState.OPEN for ballot in my_ballots.ballots)
    if my_ballots.are_all_cast and (is_open or not own):
        is_from_here = any(has_voted_here(ctx, ballot) for ballot in my_ballots.ballots)
        advice = () if is_from_here else messages.cast_elsewhere(ctx.site.settings.contact)
        page = AllCastPage(
            my_ballots=my_ballots,
            advice=advice,
            may_vote_again=bool(own) and await _allows_revote(ctx, own[0]),
        )
        return ctx.render_page(page)
    if not own:
        return ctx.ask_for_own_code(election=my_ballots.name)
    uncast = [ballot for ballot in own if not ballot.voted]
    return redirect("/ballot", name=(uncast or own)[0].election.name)


async def _allows_revote(ctx: RequestContext, ballot: MyElection) -> bool:
    part = ballot.election
    ctx.reader.add(part.name, ballot.read_token)
    details = await ctx.site.elections.get(ctx.client, part.name, part)
    return details.definition.revote
