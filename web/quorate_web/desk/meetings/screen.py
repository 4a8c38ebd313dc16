"""The votes as the chair's page and the projector show them, and which one is on the screen.

The cluster knows which vote is open or in debate. Only this desk knows that the chair has taken a
result off the screen.
"""

from quorate_client import GetResultsOutcome, Meeting, MeetingState, MeetingVote, VoteState
from quorate_counting.decision import awaits_casting_vote
from quorate_office.meetings import votes
from quorate_office.meetings.advance_key import lacks_backup
from quorate_office.meetings.overview import CountedVote, Item, OwnElection, describe_vote
from quorate_office.publishing import read_publication
from quorate_web.desk.request import DeskContext

MAX_CACHED_RESULTS = 500


class _Results(dict[tuple[str, int], CountedVote]):
    """Published results, by the vote's name and the time of its opening."""


class _TakenOff(dict[str, tuple[str, VoteState]]):
    """By meeting, the name and state of the vote that the chair has taken off the projector.

    The vote comes back when its state changes, for example when its count is done.
    """


async def read_item(ctx: DeskContext, meeting: Meeting, vote: MeetingVote) -> Item:
    """Return a vote with its rules, and with its result if that is published."""
    counted = None
    if vote.state == VoteState.PUBLISHED:
        counted = await _read_result(ctx, vote)
        # A dispute or a remark adds a sentence to a result that is cached already.
        is_current = vote is meeting.current and meeting.terms.has_electorate
        if counted and (is_current or vote.has_own_election):
            election = await ctx.client.get_election(vote.election)
            known = counted.publication.corrections
            has_new_dispute = election.corrections.disputed != known.disputed.voters
            has_new_remark = len(election.corrections.remarks) != len(known.remarks)
            if has_new_dispute or has_new_remark:
                counted = await _read_result(ctx, vote, cached=False)
    item = describe_vote(meeting, vote, counted, ctx.gettext)
    if not vote.has_own_election:
        return item
    return item._replace(advance=await _read_own_election(ctx, vote))


async def _read_own_election(ctx: DeskContext, vote: MeetingVote) -> OwnElection:
    details = await ctx.client.get_election_details(vote.election, as_officer=True)
    folder = ctx.desk.folder
    return OwnElection(
        entitled=details.election.turnout.eligible,
        withdrawn=details.withdrawn,
        lacks_backup=await ctx.desk.run(lambda client: lacks_backup(client, folder, vote)),
    )


async def _read_result(
    ctx: DeskContext, vote: MeetingVote, *, cached: bool = True
) -> CountedVote | None:
    """Return a published result. It is cached, unless an officer can still change it."""
    cache = ctx.desk.state.of(_Results)
    key = (vote.election, vote.opened_us)
    if cached and key in cache:
        return cache[key]

    results = await ctx.client.get_results(vote.election)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return None
    details = await ctx.client.get_election_details(vote.election)
    sealed = None
    if vote.sealed:
        sealed = await ctx.client.get_sealed_election(vote.election, e=vote.sealed)
    publication = read_publication(vote.election, results, details, sealed=sealed)
    counted = CountedVote(publication, sealed)

    is_tied = any(awaits_casting_vote(question, result) for question, result in publication.counted)
    # `sealed` is newer than `results`, so a review may lie between them even if it says final.
    if not is_tied and not publication.has_unreviewed:
        if len(cache) >= MAX_CACHED_RESULTS:
            cache.clear()
        cache[key] = counted
    return counted


def vote_on_screen(ctx: DeskContext, meeting: Meeting) -> MeetingVote | None:
    """Return the vote that the projector shows, or None for the agenda."""
    if meeting.state != MeetingState.OPEN:
        return meeting.shown
    current = votes.current_vote(meeting)
    if current and current.state in {VoteState.OPEN, VoteState.OPENING}:
        return current
    if meeting.shown or current is None:
        return meeting.shown
    taken_off = ctx.desk.state.of(_TakenOff).get(meeting.name)
    return None if taken_off == (current.name, current.state) else current


def take_result_off(ctx: DeskContext, meeting: Meeting) -> None:
    """Let the projector show the agenda in place of the latest vote."""
    if current := votes.current_vote(meeting):
        ctx.desk.state.of(_TakenOff)[meeting.name] = (current.name, current.state)


def put_result_back(ctx: DeskContext, meeting_name: str) -> None:
    """Undo `take_result_off`."""
    ctx.desk.state.of(_TakenOff).pop(meeting_name, None)
