"""The chair's page and the projector page of a meeting, and the chair's actions.

Both pages are made from the cluster's state, so any officer's desk can take over. Neither
has a figure of an open vote but the number of ballots: the nodes give out no other.
"""

import asyncio
from collections.abc import Callable
from functools import partial
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import (
    GetResultsOutcome,
    LocalError,
    Meeting,
    MeetingState,
    MeetingVote,
    VoteState,
)
from quorate_counting.decision import awaits_casting_vote
from quorate_office.agenda_numbers import vote_numbers
from quorate_office.elections import decisions, manage
from quorate_office.elections.closing import Doubt
from quorate_office.lan import lan_url
from quorate_office.meetings import agenda, chairing, changes, exclusions, secret, votes, weighting
from quorate_office.meetings.hands import hands_name, objection_to_hands
from quorate_office.meetings.meeting_key import lacks_backup
from quorate_office.meetings.overview import CountedVote, Item, describe_vote
from quorate_office.meetings.proxy_requests import count_outdated, count_waiting, standing_requests
from quorate_office.meetings.refusals import require
from quorate_office.publishing import read_publication
from quorate_office.qr_code import qr_svg
from quorate_record.formats.charter import Charter
from quorate_record.formats.meeting_vote import MIN_BALLOTS
from quorate_web.desk.hosting.before_opening import preflight_for
from quorate_web.desk.mail.mail_state import meeting_mail, site_for
from quorate_web.desk.meetings.meeting_request import (
    back_to,
    letters_of,
    meeting_action,
    meeting_name,
    read_meeting,
    read_names,
    require_confirmed,
    review_of,
    show,
    with_members,
)
from quorate_web.desk.meetings.secret_count import counts_of
from quorate_web.desk.meetings.voters import read_missing, read_paper_takers, read_roll_call
from quorate_web.desk.refusals import DeskError, describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.desk.sign_in.offer import count_attempts, public_link
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

MAX_KEPT_RESULTS = 500


class _Results(dict[tuple[str, int], CountedVote]):
    """Published results, by the vote's name and the time of its opening."""


class _PutAway(dict[str, tuple[str, VoteState]]):
    """By meeting, the finished vote that the chair has taken off this desk's projector."""


async def _item(ctx: DeskContext, meeting: Meeting, vote: MeetingVote) -> Item:
    counted = None
    if vote.state == VoteState.PUBLISHED:
        counted = await _result(ctx, vote)
        if counted and vote is meeting.current and meeting.terms.has_electorate:
            disputed = (await ctx.client.get_election(vote.name)).corrections.disputed
            if disputed != counted.publication.corrections.disputed.voters:
                counted = await _result(ctx, vote, cached=False)
    return describe_vote(meeting, vote, counted, ctx.gettext)


async def _result(
    ctx: DeskContext, vote: MeetingVote, *, cached: bool = True
) -> CountedVote | None:
    """Return a published result. It is kept, unless a casting vote can still change it."""
    kept = ctx.desk.state.of(_Results)
    key = (vote.name, vote.opened_us)
    if cached and key in kept:
        return kept[key]
    results = await ctx.client.get_results(vote.name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return None
    details = await ctx.client.get_election_details(vote.name)
    e = vote.sealed
    sealed = await ctx.client.get_sealed_election(vote.name, e=e) if e else None
    found = read_publication(vote.name, results, details, sealed=sealed)
    result = CountedVote(found, sealed)
    if not any(awaits_casting_vote(*each) for each in found.counted):
        if len(kept) >= MAX_KEPT_RESULTS:
            kept.clear()
        kept[key] = result
    return result


async def _lost_proxies(ctx: DeskContext, meeting: Meeting) -> dict[str, dict[int, Text]]:
    """Return, by vote and by their number, who would have no vote if it opened now."""
    excluding = [vote for vote in meeting.votes if vote.draft.excluded]
    if not excluding or meeting.state == MeetingState.ENDED:
        return {}
    proxies = (await read_meeting(ctx, numbers=True)).proxies
    lost = {it.name: exclusions.lost_proxies(proxies, it.draft.excluded) for it in excluding}
    named = await with_members(
        ctx, meeting, lambda members: {it: exclusions.describe(members, lost[it]) for it in lost}
    )
    return {vote: {n: error_text(it) for n, it in own.items()} for vote, own in named.items()}


async def _totals_warnings(ctx: DeskContext, meeting: Meeting) -> dict[str, Text]:
    names = [it.name for it in meeting.votes if weighting.publishes_weights(meeting, it.draft)]
    if ctx.is_refresh or not names:
        return {}
    warning = await ctx.desk.members(lambda it: weighting.totals_warning(it, meeting))
    return dict.fromkeys(names, error_text(warning)) if warning else {}


async def _is_invited(ctx: DeskContext, meeting: Meeting) -> bool:
    mail = await meeting_mail(ctx, meeting.name)
    is_all_printed = 0 < meeting.presence.members.voters <= mail.letters_printed
    return is_all_printed or (mail.invited and not mail.letters_due)


def _fingerprint(meeting: Meeting) -> str:
    return Charter.read(meeting.terms.charter).fingerprint if meeting.terms.charter else ""


@desk_page
async def chair(ctx: DeskContext) -> Response:
    """Show the current vote with the chair's next step, and the list of votes."""
    meeting = await read_meeting(ctx)
    items = {vote.name: await _item(ctx, meeting, vote) for vote in meeting.agenda}
    current = votes.current_vote(meeting)
    upcoming = votes.upcoming_vote(meeting)
    is_planned = meeting.state == MeetingState.PLANNED
    here = f"/meeting?{urlencode({'name': meeting.name})}"
    terms = meeting.terms
    preflight = None
    if is_planned:
        preflight = await preflight_for(ctx, terms.groups, here, is_secret=bool(terms.charter))
    standing = await asyncio.to_thread(standing_requests, ctx.desk.folder, meeting)
    numbered = await read_meeting(ctx, numbers=True) if standing else meeting
    return show(
        ctx,
        "chair.html",
        meeting,
        attempts=await count_attempts(ctx),
        counts=counts_of(ctx.desk).start(meeting),
        describe_error=describe_error,
        current=current and items[current.name],
        hands_name=hands_name,
        is_invited=is_planned and await _is_invited(ctx, meeting),
        items=list(items.values()),
        lacks_backup=lacks_backup(ctx.desk.folder, meeting.terms),
        names=await read_names(
            ctx, meeting, {n for it in meeting.votes for n in it.draft.excluded}
        ),
        least=MIN_BALLOTS,
        lost=await _lost_proxies(ctx, meeting),
        missing=await read_missing(ctx, meeting),
        needs_key=secret.needs_key(ctx.desk.folder, meeting.terms),
        on_screen=_on_screen(ctx, meeting),
        outdated=partial(count_outdated, numbered, standing),
        paper_takers=await read_paper_takers(ctx, meeting),
        preflight=preflight,
        public_link=public_link(ctx.desk, meeting.name, terms.groups),
        roll_call=await read_roll_call(ctx, meeting),
        suits_hands=lambda vote: not objection_to_hands(meeting, vote),
        totals_warnings=await _totals_warnings(ctx, meeting),
        upcoming=upcoming and items[upcoming.name],
        waiting_requests=count_waiting(numbered, standing),
    )


@desk_page
async def projector(ctx: DeskContext) -> Response:
    """Show the hall the question, the number of ballots, the quorum, and then the outcome."""
    return await projector_page(ctx, meeting_name(ctx))


async def projector_page(ctx: DeskContext, name: str, *, read_only: bool = False) -> Response:
    """Respond with a meeting's projector page. A `read_only` one names nobody and starts no job."""
    meeting = await ctx.client.get_meeting(name)
    ctx.language = ctx.document_language
    vote = _on_screen(ctx, meeting)
    url = lan_url(ctx.desk.folder)
    return ctx.render_desk(
        "meetings/projector.html",
        counts={} if read_only else counts_of(ctx.desk).start(meeting),
        fingerprint=_fingerprint(meeting),
        lan_picture=url and not meeting.current and qr_svg(url),
        meeting=meeting,
        numbers=vote_numbers(meeting),
        public_link=public_link(ctx.desk, name, meeting.terms.groups),
        read_only=read_only,
        shown=vote and await _item(ctx, meeting, vote),
        voting_site=site_for(ctx.desk, ctx.desk.organisation, meeting.terms.groups).rstrip("/"),
    )


def _on_screen(ctx: DeskContext, meeting: Meeting) -> MeetingVote | None:
    """Return the vote that the projector shows, or None for the agenda."""
    if meeting.state != MeetingState.OPEN:
        return meeting.shown
    current = votes.current_vote(meeting)
    if current and current.state in {VoteState.OPEN, VoteState.OPENING}:
        return current
    is_put_away = current and ctx.desk.state.of(_PutAway).get(meeting.name) == _stage(current)
    return meeting.shown or (None if is_put_away else current)


def _stage(vote: MeetingVote) -> tuple[str, VoteState]:
    return vote.name, vote.state


@meeting_action("/meeting")
async def begin(ctx: DeskContext) -> Response | None:
    """Begin the meeting, so that members can check in."""
    await ctx.desk.run(lambda it: chairing.begin_meeting(it, meeting_name(ctx), letters_of(ctx)))
    return back_to(ctx, "/meeting/door") if ctx.form.value("at_door") else None


@meeting_action("/meeting")
async def end(ctx: DeskContext) -> None:
    """End the meeting, and make its secret votes final."""
    require_confirmed(ctx)
    desk = ctx.desk
    name = meeting_name(ctx)
    await desk.run(lambda it: chairing.end_meeting(it, desk.folder, desk.codes(), name))


@meeting_action("/meeting")
async def show_vote(ctx: DeskContext) -> None:
    """Put a vote on the projector and the phones for the debate, or the result, or the agenda."""
    await ctx.desk.run(lambda it: agenda.show_vote(it, meeting_name(ctx), _vote_name(ctx)))
    put_away = ctx.desk.state.of(_PutAway)
    if ctx.form.value("result"):
        put_away.pop(meeting_name(ctx), None)
    elif not _vote_name(ctx) and (current := votes.current_vote(await read_meeting(ctx))):
        put_away[meeting_name(ctx)] = _stage(current)


@meeting_action("/meeting")
async def allow_paper(ctx: DeskContext) -> Response:
    """Allow paper ballots from the next vote on."""
    meeting = await read_meeting(ctx)
    await ctx.desk.run(lambda client: changes.allow_paper(client, meeting))
    title = lazy("Paper ballots are allowed from the next vote on")
    return back_to(ctx, "/meeting", "good", [title])


@meeting_action("/meeting")
async def open_vote(ctx: DeskContext) -> None:
    """Open a vote, if its wording is still the one that the chair saw."""
    await _on_vote(ctx, partial(votes.open_vote, seen=ctx.form.value("seen")))


@meeting_action("/meeting")
async def close_vote(ctx: DeskContext) -> Response | None:
    """Close a vote, after any warning about its secrecy. Its result follows by itself."""
    meeting = await read_meeting(ctx)
    vote = votes.opened_vote(meeting, _vote_name(ctx))

    def accepts(doubt: Doubt) -> bool:
        return confirmed(ctx) and not doubt.is_objection

    counts = counts_of(ctx.desk)
    if vote.state == VoteState.OPEN:
        counts.closed_by[vote.name] = ctx.officer
    if doubt := await ctx.desk.run(
        lambda client: votes.close_vote(client, vote, accepts, ctx.desk.folder)
    ):
        counts.closed_by.pop(vote.name, None)
        if doubt.is_objection:
            raise LocalError(doubt.messages[0])
        warnings = [error_text(each) for each in doubt.messages]
        withholds = all("withhold" in each.code for each in doubt.messages)
        return show(ctx, "close.html", meeting, vote=vote, warnings=warnings, withholds=withholds)
    counts.start(meeting := await read_meeting(ctx))
    awaits_paper = meeting.current and meeting.current.awaits_paper
    return redirect("/paper/count", name=vote.name) if awaits_paper else None


@meeting_action("/meeting")
async def publish(ctx: DeskContext) -> None:
    """Show a result that waits for the chair."""
    require(
        await ctx.desk.run(lambda it: manage.publish(it, _vote_name(ctx), act_id=ctx.action_id))
    )


@meeting_action("/meeting")
async def annul(ctx: DeskContext) -> None:
    """Annul a vote, with a reason."""
    require_confirmed(ctx)
    name = votes.opened_vote(await read_meeting(ctx), _vote_name(ctx)).name
    reason = ctx.form.value("reason")
    await ctx.desk.run(lambda client: votes.annul_vote(client, ctx.desk.folder, name, reason))


@meeting_action("/meeting")
async def casting_vote(ctx: DeskContext) -> None:
    """Record the chair's casting vote."""
    name = ctx.form.value("vote")
    question = ctx.form.value("question")
    answer = ctx.form.value("answer")
    if answer not in {"yes", "no"}:
        raise DeskError(lazy("Choose how the chair has voted."))
    give = partial(decisions.give_casting_vote, yes=answer == "yes", act_id=ctx.action_id)
    require(await ctx.desk.run(lambda client: give(client, name, question)))


@meeting_action("/meeting")
async def runoff(ctx: DeskContext) -> None:
    """Add a vote's run-off, and open it."""
    await _on_vote(ctx, partial(votes.open_runoff, gettext=ctx.for_members))


@meeting_action("/meeting")
async def repeat(ctx: DeskContext) -> None:
    """Add a vote once more, and open it for those who are present now."""
    every = ctx.form.is_set("count_all")
    await _on_vote(
        ctx, partial(votes.open_repeat, gettext=ctx.for_members, count_every_ballot=every)
    )


def _vote_name(ctx: DeskContext) -> str:
    return ctx.form.value("vote")


async def _on_vote(ctx: DeskContext, step: Callable[..., object]) -> None:
    folder = ctx.desk.folder
    name = meeting_name(ctx)
    vote = _vote_name(ctx)
    step = partial(step, review=review_of(ctx))
    await ctx.desk.run(lambda client: step(client, folder, name, vote, codes=letters_of(ctx)))
