"""Keeps a motion from being put until the chair has answered its amendments."""

from collections.abc import Mapping, Sequence

from starlette.responses import Response

from quorate_client import Meeting, MeetingVote
from quorate_office.meetings import amendments, votes
from quorate_office.meetings.overview import Item
from quorate_office.votes.agenda_numbers import amendments_to
from quorate_web.desk.meetings.meeting_request import meeting_action, meeting_name, read_meeting
from quorate_web.desk.meetings.screen import read_item
from quorate_web.desk.request import DeskContext
from quorate_web.server.request import redirect

Amendments = Sequence[amendments.Amendment]


async def read_all_amendments(
    ctx: DeskContext, meeting: Meeting, items: Mapping[str, Item]
) -> dict[str, Amendments]:
    """Return the amendments to each motion that has any. `items` has their results, by name."""
    outcomes = {name: item.as_amendment for name, item in items.items() if item.amends}
    if not outcomes:
        return {}
    folder = ctx.desk.folder
    notes = await ctx.desk.run(lambda client: amendments.readable_notes(client, folder, meeting))
    return {
        vote.name: amendments.amendments_of(meeting, vote, outcomes, notes)
        for vote in meeting.votes
    }


async def read_amendments(ctx: DeskContext, meeting: Meeting, motion: MeetingVote) -> Amendments:
    """Return one motion's amendments."""
    if not amendments_to(meeting, motion.name):
        return ()
    items = {vote.name: await read_item(ctx, meeting, vote) for vote in meeting.votes}
    by_motion = await read_all_amendments(ctx, meeting, items)
    return by_motion.get(motion.name, ())


def answer_first(ctx: DeskContext, motion: str) -> Response:
    """Redirect to a motion's form, which asks for the answer."""
    return redirect("/meeting/vote", name=meeting_name(ctx), vote=motion)


@meeting_action("/meeting")
async def keep(ctx: DeskContext) -> Response | None:
    """Record that a motion's wording stays as it is, despite the amendments that the page named."""
    meeting = await read_meeting(ctx)
    motion = votes.find_vote(meeting, ctx.form.value("vote"))
    seen = ctx.form.values("amendment")
    folder = ctx.desk.folder
    await ctx.desk.run(
        lambda client: amendments.keep_wording_despite(client, folder, meeting, motion, seen)
    )
    if ctx.form.value("then") == "hands":
        return redirect("/meeting/hands", name=meeting.name, vote=motion.name)
    return None
