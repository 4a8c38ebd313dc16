"""The buttons of the chair's page: beginning and ending a meeting, and taking its votes.

Each form names the meeting in the field `name`, and most name a vote in the field `vote`.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from starlette.responses import Response

from quorate_client import LocalError, MeetingVote, VoteState
from quorate_office.elections import decision_rules, manage
from quorate_office.elections.closing import Doubt
from quorate_office.meetings import agenda, chairing, changes, rehearsal, votes
from quorate_office.meetings.doubts import DoubtError
from quorate_office.meetings.refusals import require
from quorate_office.votes.lookup import look_up
from quorate_web.desk.meetings import screen
from quorate_web.desk.meetings.meeting_request import (
    MeetingPage,
    back_to,
    meeting_action,
    meeting_name,
    read_meeting,
    show,
)
from quorate_web.desk.meetings.opening import open_or_ask
from quorate_web.desk.meetings.secret_count import counts_of
from quorate_web.desk.refusals import DeskError
from quorate_web.desk.request import DeskContext, confirmed, readable_codes, require_confirmed
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect


@dataclass(frozen=True, kw_only=True)
class BeginPage(MeetingPage):
    """The question whether to begin a meeting long before its time."""

    template = "desk/meetings/begin.html"

    at_door: bool
    """Whether the officer came from the door's page, and returns to it."""


@dataclass(frozen=True, kw_only=True)
class ClosePage(MeetingPage):
    """The question whether to close a vote despite warnings."""

    template = "desk/meetings/close.html"

    vote: MeetingVote
    warnings: Sequence[Text]
    withholds: bool
    """Whether a warning is about ballots that would be withheld from the count."""


@meeting_action("/meeting")
async def begin(ctx: DeskContext) -> Response | None:
    """Begin the meeting, so that members can check in. Long before its time, ask first."""
    meeting = await read_meeting(ctx)
    name = meeting.name
    at_door = ctx.form.is_set("at_door")
    begin_it = partial(chairing.begin_meeting, accepts=lambda _: confirmed(ctx))
    try:
        await ctx.desk.run(lambda client: begin_it(client, name, readable_codes(ctx)))
    except DoubtError:
        return show(ctx, BeginPage(meeting=meeting, at_door=at_door))
    return back_to(ctx, "/meeting/door") if at_door else None


@meeting_action("/meeting")
async def rehearse(ctx: DeskContext) -> Response:
    """Copy the meeting for the sample members, and show the copy."""
    name = meeting_name(ctx)
    folder = ctx.desk.folder
    copy_name = await ctx.desk.run(
        lambda client: rehearsal.rehearse(client, folder, name, ctx.action_id, ctx.for_members)
    )
    texts = [
        lazy("This is a copy for five sample members"),
        lazy(
            "“Send invitations” sends no e-mail here. It shows their links, so that you can vote."
        ),
    ]
    return back_to(ctx, "/meeting", "info", texts, name=copy_name)


@meeting_action("/meeting")
async def end(ctx: DeskContext) -> None:
    """End the meeting, and make its secret votes final."""
    require_confirmed(ctx)
    desk = ctx.desk
    name = meeting_name(ctx)
    await desk.run(lambda client: chairing.end_meeting(client, desk.folder, desk.codes(), name))


@meeting_action("/meeting")
async def show_vote(ctx: DeskContext) -> None:
    """Put a vote on the projector and the phones for the debate, or the result, or the agenda."""
    name = meeting_name(ctx)
    vote = ctx.form.value("vote")
    await ctx.desk.run(lambda client: agenda.show_vote(client, name, vote))
    if ctx.form.is_set("result"):
        screen.put_result_back(ctx, name)
    elif not vote:
        screen.take_result_off(ctx, await read_meeting(ctx))


@meeting_action("/meeting")
async def allow_paper(ctx: DeskContext) -> Response:
    """Allow paper ballots from the next vote on."""
    meeting = await read_meeting(ctx)
    await ctx.desk.run(lambda client: changes.allow_paper(client, meeting))
    title = lazy("Paper ballots are allowed from the next vote on")
    return back_to(ctx, "/meeting", "good", [title])


@meeting_action("/meeting")
async def open_vote(ctx: DeskContext) -> Response | None:
    """Open a vote, if its wording is still the one that the chair saw."""
    open_seen = partial(votes.open_vote, seen=ctx.form.value("seen"))
    return await open_or_ask(ctx, open_seen, ctx.form.value("vote"))


@meeting_action("/meeting")
async def runoff(ctx: DeskContext) -> Response | None:
    """Add a vote's run-off, and open it."""
    open_runoff = partial(votes.open_runoff, gettext=ctx.for_members)
    return await open_or_ask(ctx, open_runoff, ctx.form.value("vote"))


@meeting_action("/meeting")
async def repeat(ctx: DeskContext) -> Response | None:
    """Add a vote once more, and open it for those who are present now."""
    count_all = ctx.form.is_set("count_all")
    open_repeat = partial(votes.open_repeat, gettext=ctx.for_members, count_every_ballot=count_all)
    return await open_or_ask(ctx, open_repeat, ctx.form.value("vote"))


@meeting_action("/meeting")
async def close_vote(ctx: DeskContext) -> Response | None:
    """Close a vote, or ask first if ballots are missing or at risk. Its result follows."""
    meeting = await read_meeting(ctx)
    vote = votes.opened_vote(meeting, ctx.form.value("vote"))
    folder = ctx.desk.folder

    def accepts(doubt: Doubt) -> bool:
        return confirmed(ctx) and not doubt.is_objection

    # The officer is noted first, since a background job may start the count right after the close.
    counts = counts_of(ctx.desk)
    if vote.state == VoteState.OPEN:
        counts.closed_by[vote.name] = ctx.officer
    try:
        await ctx.desk.run(lambda client: votes.close_vote(client, vote, accepts, folder))
    except DoubtError as error:
        doubt = error.doubt
        counts.closed_by.pop(vote.name, None)
        if doubt.is_objection:
            raise LocalError(doubt.messages[0]) from None
        page = ClosePage(
            meeting=meeting,
            vote=vote,
            warnings=[error_text(message) for message in doubt.messages],
            withholds=any("withhold" in message.code for message in doubt.messages),
        )
        return show(ctx, page)

    meeting = await read_meeting(ctx)
    counts.start(meeting)
    await ctx.desk.run(lambda client: agenda.show_closed(client, meeting, vote))
    if votes.find_vote(meeting, vote.name).awaits_paper:
        return redirect("/paper/count", name=vote.election)
    return None


@meeting_action("/meeting")
async def publish(ctx: DeskContext) -> None:
    """Show a result that waits for the chair."""
    vote = ctx.form.value("vote")
    result = await ctx.desk.run(
        lambda client: manage.publish(client, look_up(client, vote), action_id=ctx.action_id)
    )
    require(result)


@meeting_action("/meeting")
async def annul(ctx: DeskContext) -> None:
    """Annul a vote, with a reason."""
    require_confirmed(ctx)
    vote = votes.opened_vote(await read_meeting(ctx), ctx.form.value("vote"))
    reason = ctx.form.value("reason")
    await ctx.desk.run(
        lambda client: votes.annul_vote(client, ctx.desk.folder, vote.election, reason)
    )


@meeting_action("/meeting")
async def casting_vote(ctx: DeskContext) -> None:
    """Record the chair's casting vote."""
    vote = ctx.form.value("vote")
    question = ctx.form.value("question")
    answer = ctx.form.value("answer")
    if answer not in {"yes", "no"}:
        raise DeskError(lazy("Choose how the chair has voted."))
    give = partial(decision_rules.give_casting_vote, yes=answer == "yes", action_id=ctx.action_id)
    result = await ctx.desk.run(lambda client: give(client, vote, question))
    require(result)
