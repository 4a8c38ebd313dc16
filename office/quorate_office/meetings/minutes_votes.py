"""The minutes' words on one vote: how it was taken, and who answered what in a roll call."""

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from typing import cast

from quorate_client import VoteState
from quorate_counting.answers import Answer
from quorate_counting.display import isolated
from quorate_counting.publishing.sentences import Translate, display_names, join_names
from quorate_counting.publishing.turnout import describe_paper
from quorate_counting.questions import YES_NO_GRADES, Question
from quorate_office.meetings.minutes import NamedBallot, VoteRecord

_AFTERWARDS_US = 5 * 60 * 1_000_000
"""A show of hands that is entered sooner than this was entered on the spot."""


def describe_taking(
    record: VoteRecord, before: VoteRecord | None, clock: Callable[[int], str], gettext: Translate
) -> Iterator[str]:
    """Yield how and when an opened vote was taken. `before` is the vote above it."""
    vote = record.vote
    opened = clock(record.vote.opened_us)
    instructed = () if record.instructed is None else (record.instructed,)
    if vote.hands_us:
        yield gettext("Show of hands at {}.").format(opened)
        yield from map(gettext("Represented members with instructions: {}.").format, instructed)
        if vote.hands_us - vote.opened_us >= _AFTERWARDS_US:
            yield gettext("The totals were entered afterwards: {}.").format(clock(vote.hands_us))
        is_annulled = before is not None and before.vote.state == VoteState.ANNULLED
        if before and is_annulled and before.vote.draft.questions == vote.draft.questions:
            yield gettext("It replaces vote {}, which was annulled.").format(before.label)
        return
    kind = gettext("Roll call") if vote.draft.roll_call else gettext("Vote, not secret")
    kind = gettext("Secret vote") if vote.draft.secret else kind
    times = gettext("from {}").format(opened)
    if vote.closed_us and vote.state != VoteState.OPEN:
        times = gettext("{} to {}").format(opened, clock(vote.closed_us))
    sentence = gettext("{kind}, by phone or computer, {times}.")
    if vote.paper_marks:
        sentence = gettext("{kind}, by phone or computer and on paper, {times}.")
    yield sentence.format(kind=kind, times=times)
    yield from map(gettext("Proxy ballots with instructions: {}.").format, instructed)
    if (paper := record.publication and record.publication.paper) and paper.marks:
        yield from describe_paper(paper, gettext)
    if record.tellers:
        tellers = join_names([isolated(each) for each in record.tellers], gettext)
        yield gettext("The papers were counted by {}.").format(tellers)
    if vote.draft.roll_call and vote.deleted:
        yield gettext("The names were deleted with the ballots.")


def describe_annulled_hands(
    record: VoteRecord, weight: Callable[[int], str], gettext: Translate
) -> Iterator[str]:
    """Yield the totals that were entered for a show of hands, if it was annulled."""
    if (hands := record.annulled_hands) is None:
        return
    labels = (
        *map(isolated, display_names(record.vote.draft.questions[0], gettext)),
        gettext("Blank"),
    )
    for sentence, totals, show in (
        (gettext("The annulled totals by weight: {}."), hands.weights, weight),
        (gettext("The annulled totals by heads: {}."), hands.heads, str),
    ):
        shown = totals if any(totals[-1:]) else totals[:-1]
        if figures := [f"{label} {show(n)}" for label, n in zip(labels, shown, strict=False)]:
            yield sentence.format(", ".join(figures))


def roll_call_lines(record: VoteRecord, at: int, gettext: Translate) -> list[tuple[str, list[str]]]:
    """Return each answer that was given to the question at this index, with who gave it."""
    question = record.vote.draft.questions[at]
    given = defaultdict[tuple[int, Sequence[object], str], list[str]](list)
    key: tuple[int, tuple[object, ...], str]
    for ballot in record.roll_call:
        answer = None if ballot.answers is None else ballot.answers[at]
        if answer is None:
            key = 3, (), gettext("Did not vote")
        elif isinstance(answer, int):
            key = 2, (), gettext("Spoilt")
        elif not answer:
            key = 1, (), gettext("Blank")
        else:
            order = answer[:1] if question.kind == "choosing" else ()
            key = 0, tuple(order), describe_answer(question, answer, gettext)
        given[key].append(_describe_voter(ballot, gettext))
    return [(label, names) for (*_, label), names in sorted(given.items())]


def _describe_voter(ballot: NamedBallot, gettext: Translate) -> str:
    remarks = [gettext("represented by {}").format(isolated(ballot.holder))] * bool(ballot.holder)
    remarks += [gettext("on paper")] * ballot.on_paper
    return isolated(ballot.name) + (f" ({', '.join(remarks)})" if remarks else "")


def describe_answer(
    question: Question, answer: Answer, gettext: Translate, quote: Callable[[str], str] = isolated
) -> str:
    """Return an answer that is not blank, in words."""
    names = [quote(each) for each in display_names(question, gettext)]
    if question.kind == "ranking":
        ranks = enumerate(cast("Sequence[Sequence[int]]", answer), 1)
        return ", ".join(f"{place}. {' = '.join(names[n] for n in rank)}" for place, rank in ranks)
    numbers = cast("Sequence[int]", answer)
    if question.kind == "choosing":
        return join_names([names[choice] for choice in numbers], gettext)
    translate = gettext if question.grades == YES_NO_GRADES else quote
    grades = list(map(translate, question.grades)) or range(question.best + 1)
    scored = zip(names, numbers, strict=True)
    return ", ".join(f"{name} ({grades[score]})" for name, score in scored if score >= 0)
