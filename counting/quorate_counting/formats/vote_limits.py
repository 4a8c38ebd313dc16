"""Holds a file's ballots to the number of cumulative votes, and to a limit on yes votes.

Readers pack what a ballot says, and `load` calls `apply_vote_limits` for every format.

1. A ballot beyond a limit is void as a whole. No vote of it is cut off or scaled down.
2. If most ballots are beyond a limit, it is more likely the limit that is wrong. The file is then
   refused, unless the user has chosen --overvote.
"""

from collections import Counter, defaultdict
from collections.abc import Sequence

from quorate_counting.answers import pack, unpack_with_names
from quorate_counting.formats.model import WHOLE_FILE, FileContent, ReadOptions, refusal
from quorate_counting.formats.rank_rules import name_lines
from quorate_counting.questions import MAX_SEATS, YES_GRADE, Question
from quorate_counting.written_names import split_answer

_TOO_MANY_VOTES = MAX_SEATS + 1
"""More votes than any voter has. It stands for all higher numbers, which fit into no byte."""


def has_vote_limits(question: Question) -> bool:
    """Return whether scores that are each on the scale can still make a ballot invalid."""
    return question.counting_method.cumulative or bool(question.max_yes)


def pack_votes(question: Question, votes_by_choice: Sequence[int]) -> bytes:
    """Return cumulative votes as a packed answer, however many they are. No votes are blank."""
    if not any(votes_by_choice):
        return b""
    return pack(question, [min(votes, _TOO_MANY_VOTES) for votes in votes_by_choice])


def apply_vote_limits(
    question: Question, profile: dict[bytes, int], read_options: ReadOptions, content: FileContent
) -> int:
    """Remove from `profile` the answers beyond a limit, and return their weight.

    Raises BallotFileError by rule 2.
    """
    total = sum(weight for packed, weight in profile.items() if packed)
    void_by_excess = Counter[str]()
    lines_by_excess = defaultdict[str, list[int]](list)
    for packed in list(profile):
        # Only an election file allows written names, and its rules have checked their votes.
        scores, _ = split_answer(unpack_with_names(question, packed))
        excess = _describe_excess(question, scores)
        if excess:
            void_by_excess[excess] += profile.pop(packed)
            lines_by_excess[excess] += content.lines_by_answer.get(packed, ())

    void = void_by_excess.total()
    if 2 * void > total and not read_options.overvote:
        [(excess, _)] = void_by_excess.most_common(1)
        raise refusal(
            WHOLE_FILE,
            f"most ballots have {excess}; {_advise(question)}; if those ballots are really "
            "invalid, add --overvote void",
        )
    for excess, lines in lines_by_excess.items():
        place = f"{name_lines(lines)}: " if lines else ""
        content.warnings.append(f"{place}a ballot with {excess} is void")
    if question.counting_method.cumulative:
        content.notes.append(_describe_votes(question))
    return void


def _describe_excess(question: Question, scores: Sequence[int]) -> str:
    """Return the limit that an answer breaks, as a phrase, or "" if it breaks none."""
    if not question.counting_method.cumulative:
        has_too_many = scores.count(YES_GRADE) > question.max_yes
        return f"more than {_votes(question.max_yes, 'yes vote')}" if has_too_many else ""
    if sum(scores) > question.votes_to_spread:
        return f"more than {_votes(question.votes_to_spread)}"
    if max(scores, default=0) > question.best:
        return f"more than {_votes(question.best)} for one candidate"
    return ""


def _advise(question: Question) -> str:
    if not question.counting_method.cumulative:
        return "check --max-yes"
    options = "--seats and --votes"
    if question.best < question.votes_to_spread:
        options = "--seats, --votes and --max-per-candidate"
    return (
        f"check {options}, that every column is a candidate, and that the votes are not already "
        "multiplied by weights"
    )


def _describe_votes(question: Question) -> str:
    note = f"each ballot has {_votes(question.votes_to_spread)} (see --votes)"
    if question.best < question.votes_to_spread:
        note += f", and at most {question.best} for one candidate"
    return note


def _votes(count: int, noun: str = "vote") -> str:
    return f"{count} {noun}" if count == 1 else f"{count} {noun}s"
