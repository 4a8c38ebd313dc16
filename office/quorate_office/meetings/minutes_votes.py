"""The sentences of the minutes on one vote: how it was taken, and a roll call's answers."""

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence

from quorate_client import MeetingVote, VoteState
from quorate_counting.display import isolated
from quorate_counting.publishing.sentences import Translate, display_names, join_names
from quorate_office.meetings.advance_minutes import describe_advance
from quorate_office.meetings.minutes import NamedBallot, VoteRecord
from quorate_office.results.answer_lines import AnswerLine, answer_line
from quorate_office.results.login_ids import describe_login_id

_AFTERWARDS_US = 5 * 60 * 1_000_000
"""A show of hands that is entered sooner than this was entered on the spot."""


def describe_taking(
    record: VoteRecord, before: VoteRecord | None, clock: Callable[[int], str], gettext: Translate
) -> Iterator[str]:
    """Return sentences on how and when an opened vote was taken.

    `before` is the vote above it in the agenda.
    """
    if record.vote.has_own_election:
        return describe_advance(record.vote, clock, gettext)
    if record.vote.hands_us:
        return _describe_hands(record, before, clock, gettext)
    return _describe_ballots(record, clock, gettext)


def _describe_hands(
    record: VoteRecord, before: VoteRecord | None, clock: Callable[[int], str], gettext: Translate
) -> Iterator[str]:
    vote = record.vote
    yield gettext("Show of hands at {}.").format(clock(vote.opened_us))
    if record.instructed:
        sentence = gettext("Proxies that came with instructions: {}.")
        yield sentence.format(record.instructed)
        yield gettext("It is not recorded whether the holders followed the instructions.")
    if vote.hands_us - vote.opened_us >= _AFTERWARDS_US:
        yield gettext("The totals were entered afterwards: {}.").format(clock(vote.hands_us))
    if before is None or before.vote.state != VoteState.ANNULLED:
        return
    if before.vote.draft.questions == vote.draft.questions:
        yield gettext("It replaces vote {}, which was annulled.").format(before.label)


def _describe_ballots(
    record: VoteRecord, clock: Callable[[int], str], gettext: Translate
) -> Iterator[str]:
    vote = record.vote
    yield _describe_kind_and_time(vote, clock, gettext)
    if record.instructed:
        sentence = gettext("Ballots cast by proxies that came with instructions: {}.")
        yield sentence.format(record.instructed)
        yield gettext("It is not recorded whether the holders followed the instructions.")
    elif record.instructed == 0 and (record.earlier or record.withdrawn):
        yield gettext("Instructions that were given for an earlier wording did not apply.")
    if record.tellers:
        tellers = join_names([isolated(name) for name in record.tellers], gettext)
        yield gettext("The papers were counted by {}.").format(tellers)
    if vote.draft.roll_call and vote.deleted:
        yield gettext("The names were deleted with the ballots.")


def _describe_kind_and_time(
    vote: MeetingVote, clock: Callable[[int], str], gettext: Translate
) -> str:
    if vote.draft.secret:
        kind = gettext("Secret vote")
    elif vote.draft.roll_call:
        kind = gettext("Roll call")
    else:
        kind = gettext("Vote, not secret")

    opened = clock(vote.opened_us)
    if vote.closed_us and vote.state != VoteState.OPEN:
        closed = clock(vote.closed_us)
        times = opened if closed == opened else gettext("{} to {}").format(opened, closed)
    else:
        times = gettext("from {}").format(opened)

    if vote.paper_marks:
        sentence = gettext("{kind}, by phone or computer and on paper, {times}.")
    else:
        sentence = gettext("{kind}, by phone or computer, {times}.")
    return sentence.format(kind=kind, times=times)


def describe_annulled_hands(
    record: VoteRecord, weight: Callable[[int], str], gettext: Translate
) -> Iterator[str]:
    """Yield the totals that were entered for a show of hands, if it was annulled."""
    hands = record.annulled_hands
    if hands is None:
        return
    choices = [isolated(name) for name in display_names(record.vote.draft.questions[0], gettext)]

    def list_totals(totals: Sequence[int], format_total: Callable[[int], str]) -> str:
        *counts, blank = totals
        pairs = zip(choices, counts, strict=False)
        figures = [f"{choice} {format_total(count)}" for choice, count in pairs]
        if blank:
            label = gettext("Blank")
            figures.append(f"{label} {format_total(blank)}")
        return ", ".join(figures)

    if hands.weights:
        sentence = gettext("The annulled totals by weight: {}.")
        yield sentence.format(list_totals(hands.weights, weight))
    if hands.heads:
        sentence = gettext("The annulled totals by heads: {}.")
        yield sentence.format(list_totals(hands.heads, str))


def roll_call_lines(
    record: VoteRecord, index: int, gettext: Translate, weigh: Callable[[int], str] | None = None
) -> list[tuple[str, list[str]]]:
    """Return each answer that was given to the question at this index, with who gave it.

    `weigh` puts a member's weight into words. Without it, the names have none.
    """
    question = record.vote.draft.questions[index]
    name_by_spelling = record.accepted.get(question.id)
    voters = defaultdict[AnswerLine, list[str]](list)
    for ballot in record.roll_call:
        answer = None if ballot.answers is None else ballot.answers[index]
        line = answer_line(question, answer, name_by_spelling, gettext)
        voters[line].append(_describe_voter(ballot, gettext, weigh))
    return [(line.label, voters[line]) for line in sorted(voters)]


def _describe_voter(
    ballot: NamedBallot, gettext: Translate, weigh: Callable[[int], str] | None
) -> str:
    remarks = [describe_login_id(ballot.login_id, gettext)] if ballot.login_id else []
    if weigh is not None:
        remarks.append(weigh(ballot.weight))
    if ballot.holder:
        holder = isolated(ballot.holder)
        if ballot.holder_login_id:
            holder += f" ({describe_login_id(ballot.holder_login_id, gettext)})"
        remarks.append(gettext("represented by {}").format(holder))
    if ballot.on_paper:
        remarks.append(gettext("on paper"))
    name = isolated(ballot.name)
    return f"{name} ({', '.join(remarks)})" if remarks else name
