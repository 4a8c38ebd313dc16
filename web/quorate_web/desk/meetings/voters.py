"""The names on the chair's page: who has not voted yet, and who voted how in a roll call."""

import json
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from quorate_client import Client, EntitledSet, LocalError, Meeting, NotFound, VoteState
from quorate_counting.answers import Answer
from quorate_counting.naming import describe_answer
from quorate_counting.publishing.sentences import Translate, display_names
from quorate_counting.questions import Question
from quorate_office.meetings import turnout, votes
from quorate_office.paper import Poll, marking
from quorate_web.desk.meetings.meeting_request import read_names
from quorate_web.desk.request import DeskContext
from quorate_web.desk.state import keep_recent
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text

MAX_MISSING_NAMES = 200


class Named(NamedTuple):
    """A member, and the holder of their proxy if that has their ballot."""

    name: str
    holder: str = ""
    on_paper: bool = False


class Missing(NamedTuple):
    """The ballots that are not in."""

    online: Sequence[Named] = ()
    on_paper: Sequence[Named] = ()


class _NotVoted(dict[str, tuple[int, set[int]]]):
    """By vote and opening: its ballots at the last look, and the numbers that had cast none."""


async def read_missing(ctx: DeskContext, meeting: Meeting) -> Missing | None:
    """Return who has not voted in the open vote. A poll asks only for those missing before."""
    vote = votes.current_vote(meeting)
    if vote is None or vote.presence is None or vote.state != VoteState.OPEN:
        return None
    if not turnout.shows_voters(meeting, vote):
        return Missing()
    if vote.presence.voting.voters - vote.ballots - vote.paper_marks > MAX_MISSING_NAMES:
        return Missing()
    now = await ctx.client.get_meeting(meeting.name, numbers=True)
    if (entitled := now.entitled) is None:
        return Missing()
    kept = ctx.desk.state.of(_NotVoted)
    key = f"{vote.name} {vote.opened_us}"
    ballots, numbers = kept.get(key, (0, set(entitled.voters)))
    if ballots != vote.ballots:
        look = partial(turnout.not_voted, meeting=meeting, vote=vote.name, among=numbers)
        numbers = await ctx.desk.run(look)
        keep_recent(kept, key, (vote.ballots, numbers))
    members = {entitled.voters[each] for each in numbers if each in entitled.voters}
    marked = {entitled.voters[each] for each in now.on_paper}
    named = await _named(ctx, meeting, entitled, members | marked)
    return Missing(
        _sorted(map(named.__getitem__, members - marked)), _sorted(map(named.__getitem__, marked))
    )


class Takers(NamedTuple):
    """Who may want a paper again, by who casts the ballots, and a warning about their secrecy."""

    groups: Sequence[Sequence[marking.Person]] = ()
    warning: Text | None = None


async def read_paper_takers(ctx: DeskContext, meeting: Meeting) -> Takers:
    """Return whom the chair can mark with one click in the open vote."""
    vote = meeting.current
    if ctx.is_refresh or not (vote and vote.takes_paper and vote.state == VoteState.OPEN):
        return Takers()

    def read(client: Client) -> Takers:
        poll = Poll.of(client, ctx.desk.codes(), vote.name)
        found = marking.likely_takers(poll, client.get_meeting(meeting.name, numbers=True))
        everybody = [each for people in found for each in people]
        warning = marking.secrecy_warning(poll, everybody) if poll.sealed else None
        return Takers(found, error_text(warning) if warning else None)

    with suppress(LocalError, NotFound):  # the chair can do without
        return await ctx.desk.run(read)
    return Takers()


async def read_roll_call(ctx: DeskContext, meeting: Meeting) -> list[tuple[str, list[Named]]]:
    """Return each answer to the latest vote with its members, if that is a published roll call."""
    vote = meeting.current
    is_listed = vote and vote.draft.roll_call and vote.state == VoteState.PUBLISHED
    if vote is None or not is_listed or vote.deleted or ctx.is_refresh:
        return []
    rows = await ctx.client.list_roll_call(vote.name)
    entitled = await ctx.client.get_entitled(meeting.name, vote.name)
    named = await _named(ctx, meeting, entitled, set(entitled.voters.values()))
    groups = dict[str, list[Named]]()
    for row in sorted(rows, key=lambda each: each.vote):
        answers = zip(vote.draft.questions, json.loads(row.vote), strict=True)
        words = " · ".join(_describe(*each, ctx.gettext) for each in answers)
        groups.setdefault(words, []).append(named.pop(row.member)._replace(on_paper=row.on_paper))
    if named:
        groups[ctx.gettext("Did not vote")] = list(named.values())
    return [(words, _sorted(members)) for words, members in groups.items()]


def _describe(question: Question, answer: Answer | int, gettext: Translate) -> str:
    if isinstance(answer, int):
        return gettext("Invalid")
    named = replace(question, choices=tuple(display_names(question, gettext)))
    return describe_answer(named, answer) if answer else gettext("Abstentions")


async def _named(
    ctx: DeskContext, meeting: Meeting, entitled: EntitledSet, members: Collection[int]
) -> dict[int, Named]:
    holders = {each.member: each.holder for each in entitled.proxies if each.member in members}
    numbers = {*members, *holders.values()}
    names = {each: str(each) for each in numbers} | await read_names(ctx, meeting, numbers)
    return {each: Named(names[each], names.get(holders.get(each, 0), "")) for each in members}


def _sorted(members: Iterable[Named]) -> list[Named]:
    return sorted(members, key=lambda each: each.name.casefold())
