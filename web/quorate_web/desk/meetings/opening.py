"""Opens a meeting's vote, or first asks the chair about its doubt."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from hashlib import sha256

from starlette.responses import Response

from quorate_client import Client, MeetingVote
from quorate_office.elections.closing import Doubt
from quorate_office.meetings.doubts import DoubtError
from quorate_office.meetings.votes import Opening, find_vote
from quorate_web.desk.meetings.amendments import answer_first
from quorate_web.desk.meetings.meeting_request import (
    MeetingPage,
    meeting_name,
    read_meeting,
    show,
)
from quorate_web.desk.request import DeskContext, readable_codes
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text


@dataclass(frozen=True, kw_only=True)
class OpenPage(MeetingPage):
    """The question whether to open a vote despite warnings."""

    template = "desk/meetings/open.html"

    vote: MeetingVote
    warnings: Sequence[Text]
    fingerprint: str
    """The button sends this back as `accepted`, so that a new warning is asked about again."""


async def open_or_ask(
    ctx: DeskContext, opener: Callable[..., Opening], vote: str
) -> Response | None:
    """Call a function of `votes` that opens a vote. Return the page that asks, if one must."""

    def accepts(doubt: Doubt) -> bool:
        return not doubt.is_objection and ctx.form.value("accepted") == _fingerprint(doubt)

    def run(client: Client) -> None:
        codes = readable_codes(ctx)
        opener(client, ctx.desk.folder, meeting_name(ctx), vote, codes=codes, accepts=accepts)

    try:
        await ctx.desk.run(run)
    except DoubtError as error:
        return await _ask(ctx, error.doubt)
    return None


async def _ask(ctx: DeskContext, doubt: Doubt) -> Response:
    if doubt.is_objection:
        return answer_first(ctx, doubt.vote)
    meeting = await read_meeting(ctx)
    page = OpenPage(
        meeting=meeting,
        vote=find_vote(meeting, doubt.vote),
        warnings=[error_text(message) for message in doubt.messages],
        fingerprint=_fingerprint(doubt),
    )
    return show(ctx, page)


def _fingerprint(doubt: Doubt) -> str:
    return sha256("\n".join(doubt.messages).encode()).hexdigest()
