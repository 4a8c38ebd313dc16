"""The sentences of the minutes on one vote: how it was taken, and a roll call's answers."""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import NamedTuple, cast

from quorate_client import MeetingVote, VoteState
from quorate_counting.answers import Answer
from quorate_counting.display import isolated
from quorate_counting.publishing.sentences import Translate, display_names, join_names
from quorate_counting.publishing.turnout import describe_paper
from quorate_counting.questions import YES_NO_GRADES, Question
from quorate_counting.write_ins import reviewed_votes
from quorate_counting.written_names import split_answer, written_votes
from quorate_office.meetings.minutes import NamedBallot, VoteRecord

_AFTERWARDS_US = 5 * 60 * 1_000_000
"""A show of hands that is entered sooner than this was entered on the spot."""


class _AnswerLine(NamedTuple):
    """An answer in a roll call. The order of the fields is that of the lines in the minutes."""

    rank: int
    """Real answers come first, then blank, spoilt and missing ones."""
    first_choice: tuple[object, ...]
    label: str


def describe_taking(
    record: VoteRecord, before: VoteRecord | None, clock: Callable[[int], str], gettext: Translate
) -> Iterator[str]:
    """Return sentences on how and when an opened vote was taken.

    `before` is the vote above it in the agenda.
    """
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
    elif record.instructed == 0 and record.earlier:
        yield gettext("Instructions that were given for an earlier wording did not apply.")
    paper = record.publication.paper if record.publication else None
    if paper and paper.marks:
        yield from describe_paper(paper, gettext)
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
    record: VoteRecord, index: int, gettext: Translate
) -> list[tuple[str, list[str]]]:
    """Return each answer that was given to the question at this index, with who gave it."""
    question = record.vote.draft.questions[index]
    name_by_spelling = record.accepted.get(question.id)
    voters = defaultdict[_AnswerLine, list[str]](list)
    for ballot in record.roll_call:
        answer = None if ballot.answers is None else ballot.answers[index]
        if answer is None:
            line = _AnswerLine(3, (), gettext("Did not vote"))
        elif isinstance(answer, int):
            line = _AnswerLine(2, (), gettext("Spoilt"))
        elif not answer:
            line = _AnswerLine(1, (), gettext("Blank"))
        elif split_answer(answer)[1]:
            words = describe_reviewed_answer(question, answer, name_by_spelling, gettext)
            line = _AnswerLine(0, _first_choice(question, answer, name_by_spelling), words)
        else:
            first_choice = tuple(answer[:1]) if question.kind == "choosing" else ()
            line = _AnswerLine(0, first_choice, describe_answer(question, answer, gettext))
        voters[line].append(_describe_voter(ballot, gettext))
    return [(line.label, voters[line]) for line in sorted(voters)]


def describe_reviewed_answer(
    question: Question,
    answer: Answer,
    name_by_spelling: Mapping[str, str] | None,
    gettext: Translate,
    quote: Translate = isolated,
) -> str:
    """Return an answer with written names in words. `name_by_spelling` is None before a review."""
    shown_names = dict(zip(question.choices, display_names(question, gettext), strict=True))
    entries = list[tuple[str, int]]()
    for name, votes in reviewed_votes(question, answer, name_by_spelling or {}).items():
        entries.append((quote(shown_names.get(name, name)), votes))
    for spelling, votes in written_votes(answer).items():
        if name_by_spelling is None:
            entries.append((gettext("Write-in (not reviewed)"), votes))
        elif spelling not in name_by_spelling:
            entries.append((gettext("Write-in (void)"), votes))
    if question.counting_method.cumulative:
        return ", ".join(f"{label} ({votes})" for label, votes in entries)
    return join_names([label for label, _ in entries], gettext)


def _first_choice(
    question: Question, answer: Answer, name_by_spelling: Mapping[str, str] | None
) -> tuple[int]:
    """Return the sort key of an answer with written names, as if they were on the ballot."""
    names = reviewed_votes(question, answer, name_by_spelling or {})
    meant = [choice for choice, name in enumerate(question.choices) if name in names]
    return (min(meant, default=len(question.choices)),)


def _describe_voter(ballot: NamedBallot, gettext: Translate) -> str:
    remarks = list[str]()
    if ballot.holder:
        remarks.append(gettext("represented by {}").format(isolated(ballot.holder)))
    if ballot.on_paper:
        remarks.append(gettext("on paper"))
    name = isolated(ballot.name)
    return f"{name} ({', '.join(remarks)})" if remarks else name


def describe_answer(
    question: Question, answer: Answer, gettext: Translate, quote: Callable[[str], str] = isolated
) -> str:
    """Return an answer that is not blank, in words. Written names stand as they were typed."""
    names = [quote(name) for name in display_names(question, gettext)]
    if question.kind == "ranking":
        ranks = list[str]()
        for place, tied_choices in enumerate(cast("Sequence[Sequence[int]]", answer), 1):
            tied_names = " = ".join(names[choice] for choice in tied_choices)
            ranks.append(f"{place}. {tied_names}")
        return ", ".join(ranks)
    if question.kind == "choosing":
        chosen, written = split_answer(answer)
        remark = gettext("written in")
        written_names = [f"{quote(name)} ({remark})" for name in written]
        return join_names([names[choice] for choice in chosen] + written_names, gettext)
    numbers, _ = split_answer(answer)
    lowest_score = 1 if question.counting_method.cumulative else 0  # no votes is no mention
    translate = gettext if question.grades == YES_NO_GRADES else quote
    # Without named grades, a score stands for itself.
    grades = [translate(grade) for grade in question.grades] or range(question.best + 1)
    scored = zip(names, numbers, strict=True)
    parts = [f"{name} ({grades[score]})" for name, score in scored if score >= lowest_score]
    for name, votes in written_votes(answer).items():
        parts.append(f"{quote(name)} ({gettext('written in')}, {votes})")
    return ", ".join(parts)
