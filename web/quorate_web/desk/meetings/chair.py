"""The chair's page and the projector page of a meeting. `chair_actions` has their buttons.

Both pages are made from the cluster's state, so any officer's desk can take over. Neither
has a figure of an open vote but the number of ballots: the nodes give out no other.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import LocalError, Meeting, MeetingState, MeetingVote
from quorate_common.messages import Message
from quorate_common.sample_members import is_practice
from quorate_office.jobs.secret_count import SecretCount
from quorate_office.mail.singles import SingleMail
from quorate_office.mail.untold import Untold
from quorate_office.meetings import guards, votes
from quorate_office.meetings.chair_overview import ChairOverview, read_chair_overview
from quorate_office.meetings.hands import hands_name, objection_to_hands
from quorate_office.meetings.overview import Item
from quorate_office.meetings.withdrawals import candidacies
from quorate_office.network.lan import lan_url
from quorate_office.printing.qr_code import qr_svg
from quorate_office.votes.agenda_numbers import vote_numbers
from quorate_record.formats.charter import Charter
from quorate_record.formats.meeting_vote import MIN_BALLOTS
from quorate_web.desk.hosting.before_opening import Card, check_before_opening
from quorate_web.desk.mail.mail_state import meeting_mail, single_mail, site_for, untold_members
from quorate_web.desk.meetings.amendments import Amendments, read_all_amendments, read_amendments
from quorate_web.desk.meetings.meeting_request import (
    MeetingPage,
    meeting_name,
    read_meeting,
    show,
)
from quorate_web.desk.meetings.screen import read_item, vote_on_screen
from quorate_web.desk.meetings.secret_count import counts_of
from quorate_web.desk.meetings.voters import (
    Missing,
    Named,
    Takers,
    read_missing,
    read_paper_takers,
    read_roll_call,
)
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.sign_in.offer import PublicLink, Waiting, count_attempts, public_link
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page


@dataclass(frozen=True, kw_only=True)
class ChairPage(MeetingPage):
    """The agenda, the current vote, and the chair's next step."""

    template = "desk/meetings/chair.html"

    items: Sequence[Item]
    current: Item | None
    """The vote that was opened last."""
    upcoming: Item | None
    on_screen: MeetingVote | None
    overview: ChairOverview
    amendments: Mapping[str, Amendments]
    """The amendments to each motion that has any, by its name."""

    # Preparing the meeting
    preflight: Card | None
    is_invited: bool
    untold: Untold | None
    """The invited members who do not know of a change."""
    is_early: bool
    is_rehearsal: bool
    public_link: PublicLink | None
    attempts: Waiting
    """Members' sign-ins that an officer should look at."""
    waiting_requests: int
    singles: Sequence[SingleMail]

    # The current vote
    missing: Missing | None
    paper_takers: Takers
    roll_call: Sequence[tuple[str, Sequence[Named]]]

    # Secret votes
    counts: Mapping[str, SecretCount]
    """The counts that are under way, by the name of the vote."""
    min_ballots: int = MIN_BALLOTS

    describe_error: Callable[[LocalError], Text]
    error_text: Callable[[Message], Text]
    hands_name: Callable[[str], str]
    suits_hands: Callable[[MeetingVote], bool]
    has_candidates: Callable[[MeetingVote], bool]
    is_unopened: Callable[[MeetingVote], bool]


@dataclass(frozen=True, kw_only=True)
class ProjectorPage(Page):
    """The screen in the hall."""

    template = "desk/meetings/projector.html"

    meeting: Meeting
    shown: Item | None
    """The vote on the screen. Without one, the page shows the agenda."""
    amendments: Amendments
    numbers: Mapping[str, str]
    counts: Mapping[str, SecretCount]
    fingerprint: str
    public_link: PublicLink | None
    lan_picture: str
    """The QR code of the voting site in the local network, until the first vote."""
    voting_site: str
    read_only: bool


@desk_page
async def chair(ctx: DeskContext) -> Response:
    """Show the current vote with the chair's next step, and the list of votes."""
    meeting = await read_meeting(ctx)
    terms = meeting.terms
    desk = ctx.desk
    items = {vote.name: await read_item(ctx, meeting, vote) for vote in meeting.agenda}
    current = votes.current_vote(meeting)
    upcoming = votes.upcoming_vote(meeting)

    preflight = None
    is_invited = False
    untold = None
    if meeting.state == MeetingState.PLANNED:
        this_page = f"/meeting?{urlencode({'name': meeting.name})}"
        preflight = await check_before_opening(
            ctx, terms.groups, this_page, is_secret=bool(terms.charter), meeting=meeting
        )
        is_invited = await _is_invited(ctx, meeting)
        untold = await untold_members(ctx, meeting)

    overview = await desk.run(
        lambda client: read_chair_overview(client, desk.folder, desk.codes, meeting)
    )
    page = ChairPage(
        meeting=meeting,
        items=list(items.values()),
        current=items[current.name] if current else None,
        upcoming=items[upcoming.name] if upcoming else None,
        on_screen=vote_on_screen(ctx, meeting),
        overview=overview,
        amendments=await read_all_amendments(ctx, meeting, items),
        preflight=preflight,
        is_invited=is_invited,
        untold=untold,
        is_early=await desk.run(lambda client: guards.is_early(client, meeting)),
        is_rehearsal=is_practice(terms.groups),
        public_link=public_link(desk, meeting.name, terms.groups),
        attempts=await count_attempts(ctx),
        singles=() if ctx.is_refresh else await single_mail(ctx, meeting.name),
        waiting_requests=overview.waiting_requests,
        missing=await read_missing(ctx, meeting),
        paper_takers=await read_paper_takers(ctx, meeting),
        roll_call=await read_roll_call(ctx, meeting),
        counts=counts_of(desk).start(meeting),
        error_text=error_text,
        describe_error=describe_error,
        hands_name=hands_name,
        suits_hands=lambda vote: not objection_to_hands(meeting, vote),
        has_candidates=lambda vote: bool(candidacies(vote)),
        is_unopened=votes.is_unopened,
    )
    return show(ctx, page)


async def _is_invited(ctx: DeskContext, meeting: Meeting) -> bool:
    """Return whether every member has been mailed, or has had a letter printed."""
    mail = await meeting_mail(ctx, meeting.name)
    is_all_printed = 0 < meeting.presence.members.voters <= mail.letters_printed
    return is_all_printed or (mail.invited and not mail.letters_due)


@desk_page
async def projector(ctx: DeskContext) -> Response:
    """Show the hall the question, the number of ballots, the quorum, and then the outcome."""
    return await projector_page(ctx, meeting_name(ctx))


async def projector_page(ctx: DeskContext, name: str, *, read_only: bool = False) -> Response:
    """Respond with a meeting's projector page. A `read_only` one names nobody and starts no job."""
    meeting = await ctx.client.get_meeting(name)
    terms = meeting.terms
    ctx.language = ctx.document_language
    vote = vote_on_screen(ctx, meeting)
    url = lan_url(ctx.desk.folder)
    page = ProjectorPage(
        meeting=meeting,
        counts={} if read_only else counts_of(ctx.desk).start(meeting),
        shown=await read_item(ctx, meeting, vote) if vote else None,
        amendments=await read_amendments(ctx, meeting, vote) if vote else (),
        numbers=vote_numbers(meeting),
        fingerprint=Charter.read(terms.charter).fingerprint if terms.charter else "",
        public_link=public_link(ctx.desk, name, terms.groups),
        lan_picture=qr_svg(url) if url and not meeting.current else "",
        voting_site=site_for(ctx.desk, ctx.desk.organisation, terms.groups).rstrip("/"),
        read_only=read_only,
    )
    return ctx.render_page(page)
