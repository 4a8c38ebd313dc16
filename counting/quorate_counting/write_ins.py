"""The review of write-ins: an officer says whom each spelling means, and the votes are recounted.

A count cannot know that "Zoe Park" and "Z. Park" are one person. So the signed result has only the
number of write-in votes, and `doubts.py` leaves it undecided if they could matter. A review
*accepts* spellings, each for a listed choice or for a *new name*. All other spellings are invalid.

1. An answer that names one person twice counts once for them. Cumulative votes add up instead, to
   at most the limit for one candidate.
2. An answer that is left without any choice is void.
3. A candidate who has withdrawn cannot return as a write-in.
4. The lot is drawn from the answers as they were cast, and a new name takes the place of its first
   accepted spelling, in the lot and in ballot order. So the officer's wording of a name cannot
   steer a tie. Voiding that spelling can, even where it moves no vote, and results say so.
5. Names are compared by ASCII alone, so that all nodes and audits agree. The office knows more.

The booth has the same rules in `booth/counting/`.
"""

import re
from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import NamedTuple

from quorate_counting.answers import (
    SPOILT_PACKED,
    Answer,
    Profile,
    listed_votes,
    pack,
    unpack_with_names,
    written_in,
)
from quorate_counting.counter import count_with_lot
from quorate_counting.decision import Context, with_further_choices
from quorate_counting.questions import Question
from quorate_counting.result import Result, WriteIns
from quorate_counting.tie_break import Lot
from quorate_counting.written_names import check_name, split_answer, written_votes

MAX_NEW_NAMES = 100
"""The most new names that a review accepts for one question."""
_ASCII_PUNCTUATION = re.compile(rb"[^0-9a-z\x80-\xff]")


class CountInput(NamedTuple):
    """The arguments of `counter.count` for one question."""

    question: Question
    profile: Profile
    lot: bytes
    context: Context


def list_spellings(question: Question, profile: Profile) -> dict[str, int]:
    """Return the votes of each distinct spelling, in the order of code points."""
    votes_by_spelling = Counter[str]()
    for packed, weight in profile.items():
        for spelling, votes in written_in(question, packed).items():
            votes_by_spelling[spelling] += votes * weight
    return dict(sorted(votes_by_spelling.items()))


def with_new_names(question: Question, result: Result) -> Question:
    """Return the question that a result's numbers refer to: with its new names, if it has any."""
    if result.write_ins is None or not result.write_ins.names:
        return question
    return with_further_choices(question, result.write_ins.names)


def recount(count_input: CountInput, accepted: Mapping[str, str]) -> Result:
    """Count a question again, given the name for each accepted spelling. Raises ValueError."""
    question, profile, seed, context = count_input
    spellings = list_spellings(question, profile)
    if not accepted.keys() <= spellings.keys():
        raise ValueError("a spelling is on no ballot")

    # For each new name, the position of its first spelling among all spellings (rule 4).
    first_positions: dict[str, int] = {}
    for position, spelling in enumerate(spellings):
        if spelling in accepted and accepted[spelling] not in question.choices:
            first_positions.setdefault(accepted[spelling], position)
    new_names = tuple(first_positions)
    _check_new_names(question, new_names)
    _check_withdrawn(question, accepted, context.withdrawn)

    listed_count = len(question.choices)
    lot_numbers = list(range(listed_count))
    lot_numbers += [listed_count + position for position in first_positions.values()]
    lot = Lot(with_further_choices(question, tuple(spellings)), profile, seed)

    extended = with_further_choices(question, new_names)
    reviewed_profile, write_ins = _move_votes(question, extended, profile, accepted)
    result = count_with_lot(extended, reviewed_profile, lot.renumbered(lot_numbers), context)
    return replace(result, write_ins=write_ins)


def _move_votes(
    question: Question, extended: Question, profile: Profile, accepted: Mapping[str, str]
) -> tuple[Profile, WriteIns]:
    """Return the answers with choices of `extended` for their spellings, and what has moved."""
    number_by_name = {name: number for number, name in enumerate(extended.choices)}
    reviewed_profile = Counter[bytes]()
    moved = [0] * len(extended.choices)
    written_answers = 0
    written_total = 0
    for packed, weight in profile.items():
        if packed in (b"", SPOILT_PACKED):
            reviewed_profile[packed] += weight
            continue
        votes_by_spelling = written_in(question, packed)
        if votes_by_spelling:
            written_answers += weight
            written_total += weight * sum(votes_by_spelling.values())

        votes_by_name = reviewed_votes(question, unpack_with_names(question, packed), accepted)
        votes_before = listed_votes(question, packed)
        for name, votes in votes_by_name.items():
            number = number_by_name[name]
            moved[number] += (votes - votes_before.get(number, 0)) * weight
        answer = answer_with_votes(extended, votes_by_name)
        reviewed_profile[pack(extended, answer) if answer else SPOILT_PACKED] += weight  # rule 2

    new_names = extended.choices[len(question.choices) :]
    write_ins = WriteIns(written_answers, written_total, new_names, tuple(moved), has_review=True)
    return reviewed_profile, write_ins


def reviewed_votes(
    question: Question, answer: Answer, accepted: Mapping[str, str]
) -> dict[str, int]:
    """Return whom an answer counts for after a review, with the votes. A cross is one vote."""
    numbers, _ = split_answer(answer)
    if question.counting_method.cumulative:
        most_votes = question.best
        given = {question.choices[choice]: votes for choice, votes in enumerate(numbers) if votes}
    else:
        most_votes = 1
        given = {question.choices[choice]: 1 for choice in numbers}
    for spelling, votes in written_votes(answer).items():
        if spelling in accepted:
            name = accepted[spelling]
            given[name] = min(most_votes, given.get(name, 0) + votes)  # rule 1
    return given


def can_have_excess(question: Question) -> bool:
    """Return whether an answer could give one person more than they may get (rule 1)."""
    if question.counting_method.cumulative:
        return question.best < question.votes_to_spread
    return question.max > 1


def count_excess(
    result: Result, accepted: Collection[str], votes_by_spelling: Mapping[str, int]
) -> int:
    """Return the votes of accepted spellings that a reviewed result leaves void by rule 1."""
    moved = sum(result.write_ins.moved) if result.write_ins else 0
    return sum(votes_by_spelling[spelling] for spelling in accepted) - moved


def answer_with_votes(question: Question, votes_by_name: Mapping[str, int]) -> tuple[int, ...]:
    """Return the answer that gives these votes, to a question that lists all their names."""
    if votes_by_name and question.counting_method.cumulative:
        return tuple(votes_by_name.get(name, 0) for name in question.choices)
    return tuple(choice for choice, name in enumerate(question.choices) if name in votes_by_name)


def gives_away_listed_name(question: Question, accepted: Mapping[str, str]) -> bool:
    """Return whether a spelling that is a listed choice's own name is accepted for another."""
    listed_keys = {_comparison_key(name) for name in question.choices}
    for spelling, name in accepted.items():
        key = _comparison_key(spelling)
        if key in listed_keys and key != _comparison_key(name):
            return True
    return False


def _check_new_names(question: Question, new_names: tuple[str, ...]) -> None:
    """Raise ValueError unless each new name is valid, and stands for another person."""
    if len(new_names) > MAX_NEW_NAMES:
        raise ValueError(f"there are {len(new_names)} new names, and {MAX_NEW_NAMES} are allowed")
    taken_keys = {_comparison_key(name) for name in question.choices}
    for name in new_names:
        if problem := check_name(name):
            raise ValueError(problem)
        if _comparison_key(name) in taken_keys:
            raise ValueError("a new name differs from another name only in case or punctuation")
        taken_keys.add(_comparison_key(name))


def _check_withdrawn(
    question: Question, accepted: Mapping[str, str], withdrawn: Collection[int]
) -> None:
    """Raise ValueError if a spelling is, or is accepted for, a withdrawn candidate (rule 3)."""
    withdrawn_keys = {_comparison_key(question.choices[choice]) for choice in withdrawn}
    for spelling, name in accepted.items():
        if _comparison_key(spelling) in withdrawn_keys or _comparison_key(name) in withdrawn_keys:
            raise ValueError("a candidate who has withdrawn cannot get write-in votes")


def _comparison_key(name: str) -> bytes:
    """Return a name without ASCII's capitals, spaces and punctuation (rule 5)."""
    return _ASCII_PUNCTUATION.sub(b"", name.encode().lower())
