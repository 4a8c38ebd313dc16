"""Desk views of a candidate's withdrawal from a meeting's vote that has not opened."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

from starlette.responses import Response
from starlette.routing import Route

from quorate_client import MeetingVote
from quorate_office.elections.decision_rules import Candidacy
from quorate_office.meetings import withdrawals
from quorate_office.meetings.rewording import count_instructions
from quorate_office.meetings.votes import find_vote, is_unopened
from quorate_web.desk.meetings.meeting_request import (
    MeetingPage,
    back_to,
    meeting_action,
    read_meeting,
    show,
)
from quorate_web.desk.refusals import DeskError
from quorate_web.desk.request import DeskContext
from quorate_web.server.i18n import lazy
from quorate_web.server.request import redirect


@dataclass(frozen=True, kw_only=True)
class WithdrawalPage(MeetingPage):
    """The question which candidate has withdrawn."""

    template = "desk/meetings/withdrawal.html"

    vote: MeetingVote
    candidacies: Sequence[Candidacy]
    instructions: int
    """How many absent members have instructions for the vote, which would end."""


@meeting_action("/meeting")
async def form(ctx: DeskContext) -> Response:
    """Ask which candidate has withdrawn. A vote that has opened has that form on its own page."""
    meeting = await read_meeting(ctx)
    vote = find_vote(meeting, ctx.query("vote"))
    if not is_unopened(vote):
        return redirect("/election", name=vote.election)
    page = WithdrawalPage(
        meeting=meeting,
        vote=vote,
        candidacies=withdrawals.candidacies(vote),
        instructions=await asyncio.to_thread(count_instructions, ctx.desk.folder, meeting, vote),
    )
    return show(ctx, page)


@meeting_action("/meeting")
async def withdraw(ctx: DeskContext) -> Response:
    """Take the chosen candidate off the ballot."""
    meeting = await read_meeting(ctx)
    vote = find_vote(meeting, ctx.form.value("vote"))
    question_id, name = _parse_choice(ctx.form.value("candidate"), vote)
    candidacy = withdrawals.find_candidacy(vote, name, question_id)
    folder = ctx.desk.folder
    await ctx.desk.run(
        lambda client: withdrawals.withdraw(client, folder, meeting, vote, candidacy)
    )
    texts = [
        lazy("%(name)s has withdrawn", name=candidacy.name),
        lazy("It appears in the minutes."),
    ]
    return back_to(ctx, "/meeting", "good", texts)


def _parse_choice(value: str, vote: MeetingVote) -> tuple[str, str]:
    """Return the question's id and the candidate's name from the form's "id/name"."""
    for question in vote.draft.questions:
        if value.startswith(f"{question.id}/"):
            return question.id, value.removeprefix(f"{question.id}/")
    raise DeskError(lazy("Choose the candidate who has withdrawn."))


ROUTES = [
    Route("/meeting/withdraw", form),
    Route("/meeting/withdraw", withdraw, methods=["POST"]),
]
