"""The names on the chair's page: who has not voted yet, and who voted how in a roll call."""

import json
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import chain
from typing import NamedTuple

from quorate_client import (
    Client,
    EntitledSet,
    LocalError,
    Meeting,
    MeetingVote,
    NotFound,
    VoteState,
)
from quorate_counting.answers import Answer
from quorate_counting.naming import describe_answer
from quorate_counting.publishing.sentences import Translate, display_names
from quorate_counting.questions import Question
from quorate_counting.written_names import split_answer
from quorate_office.meetings import turnout, votes, weighting
from quorate_office.paper import Poll, marking
from quorate_office.results.accepted_names import accepted_names
from quorate_office.results.answer_lines import describe_reviewed_answer
from quorate_office.results.login_ids import LoginIdFinder, describe_login_id
from quorate_office.roll.directory import Directory
from quorate_record.write_in_review import Accepted
from quorate_web.desk.meetings.meeting_request import read_names
from quorate_web.desk.request import DeskContext
from quorate_web.desk.state import keep_recent
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text

MAX_MISSING_NAMES = 200
"""While more ballots than this are missing, the page lists no names."""


class Named(NamedTuple):
    """A member's name, and that of the holder who casts their ballot by proxy, if any."""

    name: str
    holder: str = ""
    on_paper: bool = False
    weight: int | None = None
    """It is set in a roll call of members who have weights."""


class Missing(NamedTuple):
    """The members who have not voted yet, and those who were given a paper."""

    online: Sequence[Named] = ()
    on_paper: Sequence[Named] = ()


class _LastLook(NamedTuple):
    """A vote's number of ballots at the last poll, and the numbers that had cast none by then."""

    ballots: int
    not_voted: set[int]


class _LastLooks(dict[str, _LastLook]):
    """The last look at each open vote, by its name and the time of its opening."""


async def read_missing(ctx: DeskContext, meeting: Meeting) -> Missing | None:
    """Return who has not voted in the open vote, or None if no vote is open."""
    vote = votes.current_vote(meeting)
    if vote is None or vote.presence is None or vote.state != VoteState.OPEN:
        return None
    if not turnout.shows_voters(meeting, vote):
        return Missing()
    if vote.presence.voting.voters - vote.ballots - vote.paper_marks > MAX_MISSING_NAMES:
        return Missing()
    with_numbers = await ctx.client.get_meeting(meeting.name, numbers=True)
    entitled = with_numbers.entitled
    if entitled is None:
        return Missing()

    # `entitled.voters` maps a member's or a card's number to the member whose ballot it is.
    not_voted = await _read_not_voted(ctx, meeting, vote, entitled)
    missing = {entitled.voters[number] for number in not_voted if number in entitled.voters}
    on_paper = {entitled.voters[number] for number in with_numbers.on_paper}
    named = await _read_named(ctx, meeting, entitled, missing | on_paper)
    return Missing(
        online=_by_name(named[member] for member in missing - on_paper),
        on_paper=_by_name(named[member] for member in on_paper),
    )


async def _read_not_voted(
    ctx: DeskContext, meeting: Meeting, vote: MeetingVote, entitled: EntitledSet
) -> set[int]:
    """Return the numbers without a ballot. The nodes are asked only about those missing before."""
    looks = ctx.desk.state.of(_LastLooks)
    key = f"{vote.name} {vote.opened_us}"
    last = looks.get(key, _LastLook(0, set(entitled.voters)))
    if last.ballots == vote.ballots:
        return last.not_voted
    look = partial(turnout.not_voted, meeting=meeting, vote=vote.name, among=last.not_voted)
    not_voted = await ctx.desk.run(look)
    keep_recent(looks, key, _LastLook(vote.ballots, not_voted))
    return not_voted


class Takers(NamedTuple):
    """The members who probably want a paper again, and a warning about their secrecy.

    Each group is one person's ballots: their own, and those of their proxies.
    """

    groups: Sequence[Sequence[marking.Person]] = ()
    warning: Text | None = None


async def read_paper_takers(ctx: DeskContext, meeting: Meeting) -> Takers:
    """Return whom the chair can mark with one click in the open vote."""
    vote = meeting.current
    if ctx.is_refresh or not (vote and vote.takes_paper and vote.state == VoteState.OPEN):
        return Takers()

    def read(client: Client) -> Takers:
        poll = Poll.of(client, ctx.desk.codes(), vote.name)
        groups = marking.likely_takers(poll, client.get_meeting(meeting.name, numbers=True))
        everybody = list(chain.from_iterable(groups))
        warning = marking.secrecy_warning(poll, everybody) if poll.sealed else None
        return Takers(groups, error_text(warning) if warning else None)

    with suppress(LocalError, NotFound):  # the chair can do without
        return await ctx.desk.run(read)
    return Takers()


async def read_roll_call(ctx: DeskContext, meeting: Meeting) -> list[tuple[str, list[Named]]]:
    """Return each answer to the latest vote with its members, if that is a published roll call."""
    vote = meeting.current
    if vote is None or ctx.is_refresh:
        return []
    if not vote.draft.roll_call or vote.state != VoteState.PUBLISHED or vote.deleted:
        return []
    rows = await ctx.client.list_roll_call(vote.name)
    entitled = await ctx.client.get_entitled(meeting.name, vote.name)
    unlisted = await _read_named(
        ctx, meeting, entitled, set(entitled.voters.values()), with_login_ids=True
    )
    if weighting.names_weights(meeting, vote):
        for number, member in unlisted.items():
            unlisted[number] = member._replace(weight=entitled.weights.get(number, 1))
    accepted: Accepted = {}
    if any(question.write_ins for question in vote.draft.questions):
        accepted = accepted_names(await ctx.client.read_audit_log(), vote.name)
    by_answer = dict[str, list[Named]]()
    for row in sorted(rows, key=lambda row: row.vote):
        answers = zip(vote.draft.questions, json.loads(row.vote), strict=True)
        words = " · ".join(
            _describe(question, answer, accepted, ctx.gettext) for question, answer in answers
        )
        member = unlisted.pop(row.member)._replace(on_paper=row.on_paper)
        by_answer.setdefault(words, []).append(member)
    if unlisted:
        by_answer[ctx.gettext("Did not vote")] = list(unlisted.values())
    return [(words, _by_name(members)) for words, members in by_answer.items()]


def _describe(
    question: Question, answer: Answer | int, accepted: Accepted, gettext: Translate
) -> str:
    if isinstance(answer, int):  # a spoilt paper
        return gettext("Invalid")
    if not answer:
        return gettext("Abstentions")
    if split_answer(answer)[1]:
        return describe_reviewed_answer(question, answer, accepted.get(question.id), gettext, str)
    translated = replace(question, choices=tuple(display_names(question, gettext)))
    return describe_answer(translated, answer)


async def _read_named(
    ctx: DeskContext,
    meeting: Meeting,
    entitled: EntitledSet,
    members: Collection[int],
    *,
    with_login_ids: bool = False,
) -> dict[int, Named]:
    """Return these members with their holders, by number. An unknown name is the number."""
    holders = {proxy.member: proxy.holder for proxy in entitled.proxies if proxy.member in members}
    numbers = {*members, *holders.values()}
    names = {number: str(number) for number in numbers}
    names |= await read_names(ctx, meeting, numbers)
    if with_login_ids:
        login_ids = await ctx.desk.members(partial(_find_login_ids, numbers=numbers))
        for number, login_id in login_ids.items():
            names[number] += f" ({describe_login_id(login_id, ctx.gettext, quote=str)})"
    return {
        member: Named(names[member], names[holders[member]] if member in holders else "")
        for member in members
    }


def _find_login_ids(directory: Directory, numbers: Collection[int]) -> dict[int, str]:
    finder = LoginIdFinder(directory.client, directory.codes)
    return finder.find_by_number(directory.by_numbers(numbers).values())


def _by_name(members: Iterable[Named]) -> list[Named]:
    return sorted(members, key=lambda member: member.name.casefold())
