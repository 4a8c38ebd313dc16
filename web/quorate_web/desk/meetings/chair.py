"""The chair's page and the projector page of a meeting, and the chair's actions.

Both pages are made from the cluster's state alone, so any officer's desk can take over. Neither
has a figure of an open vote but the number of ballots: the nodes give out no other.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from starlette.responses import Response

from quorate_client import (
    Client,
    GetResultsOutcome,
    Meeting,
    MeetingState,
    MeetingVote,
    SealedElection,
    VoteState,
)
from quorate_counting.decision import awaits_casting_vote
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.rules import describe_rules, describe_tie_rule
from quorate_counting.publishing.sections import Section, sections
from quorate_counting.publishing.sentences import display_names
from quorate_counting.questions import Question
from quorate_office.meetings import chairing, guards, secret, votes, weighting
from quorate_office.meetings.refusals import require
from quorate_office.publishing import describe_irregularities, read_publication
from quorate_office.roll.credentials import CodeList
from quorate_office.runoff import needs_runoff
from quorate_record.action_types import MAX_REASON_BYTES
from quorate_record.formats.charter import Charter
from quorate_web.desk.mail.mail_state import mail_state, site_for
from quorate_web.desk.meetings.meeting_request import (
    CHANGED,
    back_to,
    meeting_action,
    meeting_name,
    read_meeting,
    show,
)
from quorate_web.desk.meetings.secret_count import counts_of
from quorate_web.desk.members.roll import all_members
from quorate_web.desk.refusals import DeskError, describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.forms import form_value
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.errors import error_text

MAX_KEPT_RESULTS = 500
_UNCONFIRMED = lazy("Tick the box to confirm. This cannot be undone.")


class CountedVote(NamedTuple):
    """The result of a meeting's vote, and its sealed election if it was secret."""

    publication: Publication
    sealed: SealedElection | None


class _Results(dict[tuple[str, int], CountedVote]):
    """Published results, by the vote's name and the time of its opening."""


class Item(NamedTuple):
    """A vote as the pages show it.

    Attributes:
        number: its place in the list, from 1.
        label: what its title says beyond the wording, such as "Run-off".
        lacks_quorum: too few attended when it opened, so it cannot decide anything.
        counted_by: by weight or by heads; empty if no member has a weight.
        irregularities: sentences on secret ballots that did not count.
        tied: the motions that wait for the casting vote.
        needs_repeat: withheld ballots left it undecided, and it has not been repeated.
        has_rare_weights: they were withheld for their weight, so a repeat could count them.
    """

    number: int
    vote: MeetingVote
    label: str
    rules: Sequence[str]
    lacks_quorum: bool
    counted_by: str
    sorts_by_weight: bool
    outcomes: Sequence[Section] = ()
    irregularities: Sequence[str] = ()
    tied: Sequence[Question] = ()
    needs_runoff: bool = False
    needs_repeat: bool = False
    has_rare_weights: bool = False


async def _item(ctx: DeskContext, meeting: Meeting, vote: MeetingVote) -> Item:
    names = [each.name for each in meeting.votes]
    rules = [
        sentence
        for each in vote.draft.questions
        for sentence in describe_rules(
            each,
            weighted=vote.draft.weighted if each.weighted is None else each.weighted,
            gettext=ctx.gettext,
            names=display_names(each, ctx.gettext),
        )
        + describe_tie_rule(each, ctx.gettext)
    ]
    label = vote.draft.title
    if len(vote.draft.questions) == 1:
        label = label.removesuffix(votes.title_for(vote.draft.questions[0].text)).rstrip(": ")
    item = Item(
        names.index(vote.name) + 1,
        vote,
        label,
        rules,
        guards.lacks_quorum(meeting, vote),
        weighting.describe_weighting(meeting, vote, ctx.gettext),
        weighting.sorts_by_weight(meeting, vote.draft),
    )
    found = await _result(ctx, vote) if vote.state == VoteState.PUBLISHED else None
    if found is None:
        return item
    publication, sealed = found
    return item._replace(
        outcomes=sections(publication, ctx.gettext),
        irregularities=list(describe_irregularities(sealed, ctx.gettext)) if sealed else (),
        tied=[each[0] for each in publication.counted if awaits_casting_vote(*each)],
        needs_runoff=needs_runoff(publication) and votes.runoff_name(vote.name) not in names,
        has_rare_weights=bool(publication.undecided and sealed and sealed.definition.classes[1:]),
        needs_repeat=bool(publication.undecided) and votes.repeat_name(vote.name) not in names,
    )


async def _result(ctx: DeskContext, vote: MeetingVote) -> CountedVote | None:
    """Return a published result. Only a casting vote can change one, so the others are kept."""
    kept, key = ctx.desk.state.of(_Results), (vote.name, vote.opened_us)
    if key in kept:
        return kept[key]
    results = await ctx.client.get_results(vote.name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return None
    details, e = await ctx.client.get_election_details(vote.name), vote.sealed
    sealed = await ctx.client.get_sealed_election(vote.name, e=e) if e else None
    found = read_publication(vote.name, results, details, sealed=sealed)
    result = CountedVote(found, sealed)
    if not any(awaits_casting_vote(*each) for each in found.counted):
        if len(kept) >= MAX_KEPT_RESULTS:
            kept.clear()
        kept[key] = result
    return result


async def _names(ctx: DeskContext, numbers: Collection[int]) -> Mapping[int, str]:
    """Return members' names. The roll is read only if one is missing, since pages poll."""
    known = ctx.desk.state.meetings.member_names
    if not known.keys() >= set(numbers):
        known |= {number: str(number) for number in numbers}
        known |= {each.number: each.display_name for each in await all_members(ctx)}
    return {number: known[number] for number in numbers}


def _current(meeting: Meeting) -> MeetingVote | None:
    """Return the vote that was opened last. One whose opening was interrupted is not."""
    announced = (each for each in meeting.votes if each.state == VoteState.OPENING and each.sealed)
    current = next(announced, meeting.current)
    return None if current is None or votes.is_unopened(current) else current


def _upcoming(meeting: Meeting) -> MeetingVote | None:
    """Return the vote whose opening was interrupted, or else the first that is prepared."""
    unopened = [each for each in meeting.votes if votes.is_unopened(each)]
    return min(unopened, key=lambda each: each.state != VoteState.OPENING, default=None)


def _fingerprint(meeting: Meeting) -> str:
    return Charter.read(meeting.terms.charter).fingerprint if meeting.terms.charter else ""


@desk_page
async def chair(ctx: DeskContext) -> Response:
    """Show the current vote with the chair's next step, and the list of votes."""
    meeting = await read_meeting(ctx)
    items = {vote.name: await _item(ctx, meeting, vote) for vote in meeting.votes}
    current, upcoming = _current(meeting), _upcoming(meeting)
    is_planned = meeting.state == MeetingState.PLANNED
    return show(
        ctx,
        "chair.html",
        meeting,
        counts=counts_of(ctx.desk).start(meeting),
        describe_error=describe_error,
        current=current and items[current.name],
        is_invited=is_planned and (await mail_state(ctx, meeting.name)).invited,
        items=list(items.values()),
        names=await _names(ctx, [n for vote in meeting.votes for n in vote.draft.excluded]),
        needs_key=secret.needs_key(ctx.desk.folder, meeting.terms),
        upcoming=upcoming and items[upcoming.name],
    )


@desk_page
async def projector(ctx: DeskContext) -> Response:
    """Show the hall the question, the number of ballots, the quorum, and then the outcome."""
    meeting = await read_meeting(ctx)
    current = _current(meeting)
    return show(
        ctx,
        "projector.html",
        meeting,
        counts=counts_of(ctx.desk).start(meeting),
        current=current and await _item(ctx, meeting, current),
        fingerprint=_fingerprint(meeting),
        voting_site=site_for(ctx.desk, ctx.desk.organisation, meeting.terms.groups).rstrip("/"),
    )


@meeting_action("/meeting")
async def begin(ctx: DeskContext) -> Response | None:
    """Begin the meeting, so that members can check in."""
    await ctx.desk.run(lambda client: chairing.begin_meeting(client, meeting_name(ctx)))
    return back_to(ctx, "/meeting/door") if form_value(ctx.filled, "at_door") else None


@meeting_action("/meeting")
async def end(ctx: DeskContext) -> None:
    """End the meeting, and make its secret votes final."""
    if not confirmed(ctx):
        raise DeskError(_UNCONFIRMED)
    desk, name = ctx.desk, meeting_name(ctx)
    await desk.run(lambda it: chairing.end_meeting(it, desk.folder, CodeList(desk.letters), name))


async def open_now(ctx: DeskContext, vote: str, seen: bytes = b"") -> None:
    """Open a vote of the request's meeting. Raises MeetingRefused and LocalError."""
    name, folder = meeting_name(ctx), ctx.desk.folder
    await ctx.desk.run(lambda client: votes.open_vote(client, folder, name, vote, seen))


@meeting_action("/meeting")
async def open_vote(ctx: DeskContext) -> None:
    """Open a vote, if its wording is still the one that the chair saw."""
    vote = votes.find_vote(await read_meeting(ctx), form_value(ctx.filled, "vote"))
    if vote.draft.digest.hex() != form_value(ctx.filled, "seen"):
        raise DeskError(CHANGED)
    await open_now(ctx, vote.name, vote.draft.digest)


@meeting_action("/meeting")
async def close_vote(ctx: DeskContext) -> Response | None:
    """Close a vote, after a warning if that withholds ballots. Its result follows by itself."""
    meeting = await read_meeting(ctx)
    vote = votes.find_vote(meeting, form_value(ctx.filled, "vote"))

    def accepts(doubt: guards.Doubt) -> bool:
        return confirmed(ctx) and not doubt.is_objection

    counts = counts_of(ctx.desk)
    if vote.state not in {VoteState.CLOSED, VoteState.PUBLISHED}:
        counts.closed_by[vote.name] = ctx.officer
        if doubt := await ctx.desk.run(lambda it: votes.close_vote(it, vote.name, accepts)):
            counts.closed_by.pop(vote.name, None)
            if doubt.is_objection:
                raise DeskError(error_text(doubt.message))
            return show(ctx, "close.html", meeting, vote=vote, warning=error_text(doubt.message))
    counts.start(await read_meeting(ctx))
    return None


@meeting_action("/meeting")
async def publish(ctx: DeskContext) -> None:
    """Show a result that waits for the chair."""
    require(await ctx.client.publish_results(form_value(ctx.filled, "vote"), act_id=ctx.action_id))


@meeting_action("/meeting")
async def annul(ctx: DeskContext) -> None:
    """Annul a vote, with a reason."""
    name = votes.find_vote(await read_meeting(ctx), form_value(ctx.filled, "vote")).name
    reason = form_value(ctx.filled, "reason").strip()
    if not 0 < len(reason.encode()) <= MAX_REASON_BYTES:
        raise DeskError(lazy("Enter a reason in one or two sentences. Voters will see it."))
    if not confirmed(ctx):
        raise DeskError(_UNCONFIRMED)
    await ctx.desk.run(lambda client: votes.annul_vote(client, name, reason))


@meeting_action("/meeting")
async def casting_vote(ctx: DeskContext) -> None:
    """Record the chair's casting vote."""
    name, question = form_value(ctx.filled, "vote"), form_value(ctx.filled, "question")
    answer = form_value(ctx.filled, "answer")
    if answer not in {"yes", "no"}:
        raise DeskError(lazy("Choose how the chair has voted."))
    yes = answer == "yes"
    require(await ctx.client.give_casting_vote(name, question, yes=yes, act_id=ctx.action_id))


@meeting_action("/meeting")
async def runoff(ctx: DeskContext) -> None:
    """Add a vote's run-off, and open it."""
    await _follow(ctx, votes.add_runoff, ctx.gettext("Run-off: %(title)s"))


@meeting_action("/meeting")
async def repeat(ctx: DeskContext) -> None:
    """Add a vote once more, and open it for those who are present now."""
    add = partial(votes.add_repeat, count_every_ballot=bool(form_value(ctx.filled, "count_all")))
    await _follow(ctx, add, ctx.gettext("Repeat: %(title)s"))


async def _follow(
    ctx: DeskContext, add: Callable[[Client, str, str, str], str], title: str
) -> None:
    meeting = await read_meeting(ctx)
    first = votes.find_vote(meeting, form_value(ctx.filled, "vote"))
    title %= {"title": votes.title_for(first.draft.title)}
    await open_now(ctx, await ctx.desk.run(lambda it: add(it, meeting.name, first.name, title)))
