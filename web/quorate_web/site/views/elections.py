"""A voter's list of elections and meetings, and the next ballot that is due."""

import asyncio
from collections.abc import AsyncIterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import NamedTuple
from urllib.parse import quote

from starlette.responses import Response

from quorate_client import ElectionState, QuorateError, SetBallots, Unauthenticated
from quorate_client.election_sets import leading_part
from quorate_client.meeting_models import MeetingState, MeetingSummary
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import MyElection
from quorate_web.server.messages import MessageTexts
from quorate_web.server.page import Page
from quorate_web.server.request import RequestContext, page, redirect
from quorate_web.server.session import Session
from quorate_web.site.views.last_ballot import advice_on_ballot

PAGE_SIZE = 1000
NEXT_S = 3.0
"""A receipt waits this long for the next ballot's name."""
MAX_PAST_DECISIONS = 3
"""A board member's list has only the latest of them as cards, so that elections stay in sight."""
_NOT_OVER = {"OPEN", "ANNOUNCED"}


class ElectionRow(NamedTuple):
    """One election in a voter's list."""

    name: str
    title: str
    state: str
    voted: bool
    is_sealed: bool
    is_deleted: bool
    opens: datetime
    ends: datetime
    on_paper: bool = False
    paper_until: datetime | None = None
    """Set while the count waits for paper ballots."""
    is_held: bool = False
    is_decision: bool = False
    ballots: SetBallots | None = None
    """Set if the row stands for a set of elections."""


class NextBallot(NamedTuple):
    """The election or meeting that a receipt leads on to."""

    title: str
    address: str


@dataclass(frozen=True, kw_only=True)
class ElectionsPage(Page):
    """A voter's elections and meetings, in groups."""

    template = "elections.html"

    meetings: Sequence[MeetingSummary]
    open_now: Sequence[ElectionRow]
    coming: Sequence[ElectionRow]
    over: Sequence[ElectionRow]
    earlier_decisions: Sequence[ElectionRow]
    excluded: Sequence[ElectionRow]
    """The elections that were announced before the voter was on the member list."""
    needing_other_code: Sequence[ElectionRow]
    is_signed_in: bool
    advice: Mapping[str, MessageTexts]
    """What to say about the voter's ballot, by the election's name."""


@dataclass(frozen=True)
class _Listing:
    """What the nodes list for all of a voter's logins together."""

    elections: list[MyElection]
    needing_other_code: list[MyElection]
    meetings: list[MeetingSummary]


@page
async def my_elections(ctx: RequestContext) -> Response:
    """Show the voter's elections, the most urgent first."""
    if ctx.session is None:
        return redirect("/")
    listing = await _list_for_all_logins(ctx, ctx.session)
    return ctx.render_page(_elections_page(ctx, listing))


def _elections_page(ctx: RequestContext, listing: _Listing) -> ElectionsPage:
    meeting_names = {meeting.name for meeting in listing.meetings}
    rows = list[ElectionRow]()
    excluded = list[ElectionRow]()
    for mine in listing.elections:
        if mine.excluded:
            excluded.append(_listed_row(mine))
        elif mine.election.meeting not in meeting_names:  # A listed meeting shows its own votes.
            rows.append(_listed_row(mine))
    open_now = [row for row in rows if row.state == "OPEN"]
    coming = [row for row in rows if row.state == "ANNOUNCED"]
    over = [row for row in rows if row.state not in _NOT_OVER]
    over.sort(key=lambda row: row.ends, reverse=True)
    earlier_decisions = [row for row in over if row.is_decision][MAX_PAST_DECISIONS:]
    earlier_names = {row.name for row in earlier_decisions}
    locked = [_listed_row(mine) for mine in listing.needing_other_code if not mine.election.meeting]
    has_only_a_set = len(rows) == 1 and rows[0].ballots is not None and not listing.meetings
    return ElectionsPage(
        meetings=listing.meetings,
        open_now=sorted(open_now, key=lambda row: row.ends),
        coming=sorted(coming, key=lambda row: row.opens),
        over=[row for row in over if row.name not in earlier_names],
        earlier_decisions=earlier_decisions,
        excluded=excluded,
        needing_other_code=[row for row in locked if row.state in _NOT_OVER],
        is_signed_in=bool(ctx.signed_in) and not has_only_a_set,
        advice={_listed_name(mine): advice_on_ballot(ctx, mine) for mine in listing.elections},
    )


async def _list_for_all_logins(ctx: RequestContext, session: Session) -> _Listing:
    """Ask the nodes with each of the voter's logins. Raises Unauthenticated if all have ended."""
    elections = dict[str, MyElection]()
    locked = dict[str, MyElection]()
    meetings = dict[str, MeetingSummary]()

    async def collect(login: Session) -> bool:
        """Add what one login lists. Return whether that login is still valid."""
        try:
            async for mine in list_mine(ctx, login.token):
                group = locked if needs_other_code(login, mine) else elections
                listed = _as_one_election(mine)
                # Of a set's parts, those in which the voter has an entry know all their ballots.
                if listed.set_ballots or _listed_name(listed) not in group:
                    group[_listed_name(listed)] = listed
            for meeting in await ctx.site.meetings.of_member(ctx.client, login.token):
                meetings[meeting.name] = meeting
        except Unauthenticated:  # A replaced code ends only its own login.
            return False
        return True

    login_by_electorate = {login.electorate: login for login in (session, *ctx.signed_in.values())}
    are_valid = await asyncio.gather(*map(collect, login_by_electorate.values()))
    if not any(are_valid):
        raise Unauthenticated("the login has ended")
    return _Listing(
        elections=[elections[name] for name in sorted(elections)],
        needing_other_code=[mine for name, mine in locked.items() if name not in elections],
        meetings=[meetings[name] for name in sorted(meetings)],
    )


def _as_one_election(mine: MyElection) -> MyElection:
    """Return the least advanced of a member's ballots in a set, with their progress in all."""
    if not mine.election.part_of:
        return mine
    whole = MyElection()
    whole.CopyFrom(mine)
    if my_ballots := SetBallots.of(mine):
        whole.election.CopyFrom(leading_part([ballot.election for ballot in my_ballots.ballots]))
        whole.voted = my_ballots.are_all_cast
        has_mark = any(ballot.on_paper for ballot in my_ballots.ballots)
        whole.on_paper = has_mark and not my_ballots.left
    return whole


def _listed_name(mine: MyElection) -> str:
    return mine.election.part_of or mine.election.name


def _listed_row(mine: MyElection) -> ElectionRow:
    """Return an election's row. That of a part stands for its set."""
    row = election_row(mine)
    return row._replace(name=_listed_name(mine), title=mine.set_title or row.title)


async def next_ballot(ctx: RequestContext, previous: str) -> NextBallot | None:
    """Return where a member who has signed in should vote next. A failure returns None.

    `previous` is the name or the hash of the election that they come from.
    """
    if ctx.session is None or not ctx.signed_in:
        return None
    try:
        listing = await asyncio.wait_for(_list_for_all_logins(ctx, ctx.session), NEXT_S)
    except (QuorateError, TimeoutError):
        return None
    for mine in sorted(listing.elections, key=lambda mine: mine.election.end_time.seconds):
        row = _listed_row(mine)
        is_previous = previous in {row.name, to_base64(mine.election.sealed)}
        may_vote = row.state == "OPEN" and not (row.voted or row.on_paper or mine.excluded)
        if row.ballots:
            may_vote = bool(row.ballots.due)
        if may_vote and not is_previous and not mine.election.meeting:
            return NextBallot(row.title, f"/ballot?name={quote(row.name)}")
    for meeting in listing.meetings:
        if meeting.state == MeetingState.OPEN:
            return NextBallot(meeting.title, f"/meeting?name={quote(meeting.name)}")
    return None


def list_mine(ctx: RequestContext, token: bytes) -> AsyncIterable[MyElection]:
    """Return a voter's elections. Of a deleted one, nobody knows whether they have voted."""
    return ctx.client.list_my_elections(by=token, page_size=PAGE_SIZE, include_deleted=True)


async def find_my_election(ctx: RequestContext, session: Session, name: str) -> MyElection | None:
    """Return an election, or a part for a set's name; None if it is not for this voter."""
    part_without_ballots = None
    async for mine in list_mine(ctx, session.token):
        is_part = bool(name) and mine.election.part_of == name
        if mine.election.name == name or (is_part and mine.set_ballots):
            ctx.reader.add(name, mine.read_token)
            return mine
        if is_part:
            part_without_ballots = mine
    return part_without_ballots


def needs_other_code(session: Session, mine: MyElection | None) -> bool:
    """Return whether another code might vote in an election where this login cannot."""
    if mine is None:
        return bool(session.electorate)
    return mine.needs_other_code or session.electorate not in {b"", mine.election.electorate}


def election_row(mine: MyElection) -> ElectionRow:
    """Return what a list shows of an election."""
    election = mine.election
    return ElectionRow(
        name=election.name,
        title=election.title or election.name,
        state=ElectionState(election.state).name,
        voted=mine.voted,
        is_sealed=bool(election.sealed),
        is_deleted=election.HasField("delete_time"),
        opens=election.open_time.ToDatetime(UTC),
        ends=election.end_time.ToDatetime(UTC),
        on_paper=mine.on_paper,
        paper_until=election.paper.deadline.ToDatetime(UTC) if election.paper.awaited else None,
        is_held=election.held,
        is_decision=election.is_decision,
        ballots=SetBallots.of(mine),
    )
