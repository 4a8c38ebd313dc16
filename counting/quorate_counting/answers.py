"""A voter's answer to one question: its validation and its packed encoding.

Choices are numbers in ballot order, and `Question.kind` says which form an answer has. It is made
of tuples or lists:

- blank: `()`;
- choosing: the chosen choices, ascending, `(0, 3)`. Written names follow, `(0, "Zoe")`;
- ranking: the ranks, best first, each ascending, `((2,), (0, 1))`;
- scoring: an integer for every choice, -1 for none, `(5, -1, 0)`. Cumulative votes have the same
  form, but with 0 for none, `(2, 0, 1)`. Written names follow, each with its votes,
  `(2, 0, ("Zoe", 1))`.

Equal answers pack to equal bytes, and a blank packs to none. Choosing and ranking take one byte for
each choice, in order, with 255 between two of equal rank (two bytes and 65535 if there are more
than 255 choices). So the ranking above packs to the bytes 2, 0, 255, 1. Scoring takes one byte for
each choice: the score + 1. A written name is the byte 255, which UTF-8 never has, and its UTF-8.
Its cumulative votes take one byte between the two.
"""

from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Final, cast

from quorate_counting.questions import YES_GRADE, Question
from quorate_counting.written_names import check_name, join_votes, split_answer, written_votes

ListedAnswer = tuple[int, ...] | tuple[tuple[int, ...], ...]
"""An answer without written names."""
Answer = ListedAnswer | tuple[int | str, ...] | tuple[int | tuple[str, int], ...]

Profile = Mapping[bytes, int]
"""The input of a count: the total weight of the voters who gave each packed answer."""

EQUAL_RANK = 255
"""The marker between two choices of equal rank."""
EQUAL_RANK_WIDE = 0xFFFF
"""The marker between two choices of equal rank, where a choice takes two bytes."""
SPOILT: Final = 0
"""A vote has this in place of an answer where its paper ballot was spoilt for that question."""
SPOILT_PACKED = b"\xff\xff"
"""The encoding of `SPOILT`. No answer begins with these bytes. A count takes it as void."""
_WRITTEN_NAME = b"\xff"
"""The marker before each written name."""


def check(question: Question, answer: object) -> str:
    """Return why an answer is invalid, or "" if it is valid. The text reveals no choice."""
    if not isinstance(answer, list | tuple):
        return "an answer is a list"
    entries = cast("Sequence[object]", answer)
    if not entries:
        return "" if question.blank else "this question can't be left blank"
    if question.counting_method.cumulative:
        return _check_spread_votes(question, entries)
    if question.kind == "scoring":
        return _check_scores(question, entries)
    if question.kind == "choosing":
        return _check_chosen(question, entries) or _check_count(question, len(entries), "choose")
    return _check_ranks(question, entries)


def pack(question: Question, answer: Sequence[int | str | Sequence[int | str]]) -> bytes:
    """Return the encoding of an answer.

    The answer may break `min`, `max` and the rule on equal ranks, as imported ballots sometimes do.
    """
    if question.write_ins and question.counting_method.cumulative:
        votes_by_choice, _ = split_answer(answer)
        parts = [bytes(votes + 1 for votes in votes_by_choice)]
        parts += [bytes([votes]) + name.encode() for name, votes in written_votes(answer).items()]
        return _WRITTEN_NAME.join(parts)
    if question.kind == "scoring":
        return bytes(score + 1 for score in cast("Sequence[int]", answer))
    if question.write_ins and not is_wide(question):
        chosen, names = split_answer(answer)
        return _WRITTEN_NAME.join([bytes(chosen), *map(str.encode, names)])
    numbers: list[int] = []
    if question.kind == "choosing":
        numbers += cast("Sequence[int]", answer)
    else:
        for rank in cast("Sequence[Sequence[int]]", answer):
            numbers.append(rank[0])
            for choice in rank[1:]:
                numbers += (_equal_rank_marker(question), choice)
    if is_wide(question):
        return b"".join(number.to_bytes(2) for number in numbers)
    return bytes(numbers)


def unpack_with_names(question: Question, packed: bytes) -> Answer:
    """Return the answer that `pack` encoded as these bytes, with any written names."""
    listed, names = split_packed(question, packed)
    if not names:
        return unpack(question, packed)
    if question.counting_method.cumulative:
        votes_by_choice = cast("tuple[int, ...]", unpack(question, listed))
        return join_votes(votes_by_choice, written_in(question, packed))
    entries: tuple[int | str, ...] = (*unpack_numbers(question, listed), *names)
    return entries


def unpack(question: Question, packed: bytes) -> ListedAnswer:
    """Return the answer that `pack` encoded. Raises ValueError if it has a written name."""
    if written_in(question, packed):
        raise ValueError("the answer has a written name; use unpack_with_names")
    if question.kind == "scoring":
        return tuple(byte - 1 for byte in packed)
    numbers = unpack_numbers(question, packed)
    if question.kind == "choosing":
        return tuple(numbers)
    ranks: list[tuple[int, ...]] = []
    marker = _equal_rank_marker(question)
    joins_last_rank = False
    for number in numbers:
        if number == marker:
            joins_last_rank = True
        elif joins_last_rank:
            ranks[-1] += (number,)
            joins_last_rank = False
        else:
            ranks.append((number,))
    return tuple(ranks)


def split_packed(question: Question, packed: bytes) -> tuple[bytes, tuple[str, ...]]:
    """Return a packed answer without its written names, and those names."""
    names = tuple(written_in(question, packed))
    if not names:
        return packed, ()
    listed, _, _ = packed.partition(_WRITTEN_NAME)
    return listed, names


def listed_votes(question: Question, packed: bytes) -> dict[int, int]:
    """Return the listed choices that a packed answer crosses or gives votes to, with the votes."""
    listed, _ = split_packed(question, packed)
    numbers = cast("tuple[int, ...]", unpack(question, listed))
    if question.counting_method.cumulative:
        return {choice: votes for choice, votes in enumerate(numbers) if votes}
    return dict.fromkeys(numbers, 1)


def written_in(question: Question, packed: bytes) -> dict[str, int]:
    """Return the votes that a packed answer gives to each written name. A cross is one vote."""
    # A question is wide only with the new names of a review, which has left no written ones.
    if not question.write_ins or is_wide(question) or packed == SPOILT_PACKED:
        return {}
    _, *parts = packed.split(_WRITTEN_NAME)
    if question.counting_method.cumulative:
        return {part[1:].decode(): part[0] for part in parts}
    return {part.decode(): 1 for part in parts}


def unpack_numbers(question: Question, packed: bytes) -> Sequence[int]:
    """Return the choices and equal-rank markers of a packed answer, in order."""
    if not is_wide(question):
        return packed
    return tuple(int.from_bytes(packed[offset : offset + 2]) for offset in range(0, len(packed), 2))


def is_wide(question: Question) -> bool:
    """Return whether choices take two bytes each. No cluster's ballot has so many."""
    return len(question.choices) > EQUAL_RANK


def _equal_rank_marker(question: Question) -> int:
    return EQUAL_RANK_WIDE if is_wide(question) else EQUAL_RANK


def _check_count(question: Question, named_count: int, verb: str) -> str:
    """Return why the question does not allow naming this many choices, or "" if it does."""
    if question.min <= named_count <= question.max:
        return ""
    if question.min == question.max:
        return f"{verb} {question.min}, not {named_count}"
    return f"{verb} {question.min} to {question.max}, not {named_count}"


def _check_chosen(question: Question, entries: Sequence[object]) -> str:
    """Return why the chosen choices and written names are invalid, or "" if they are not."""
    if not question.write_ins:
        return _check_choices(question, entries)
    names = [entry for entry in entries if isinstance(entry, str)]
    # If a name stands before a number, it is among these, and is refused as no number.
    numbers = entries[: len(entries) - len(names)]
    return _check_names(question, names) or _check_choices(question, numbers)


def _check_names(question: Question, names: Sequence[str]) -> str:
    """Return why an answer's written names are invalid, or "" if they are not."""
    if len(names) > question.max_write_ins:
        return f"write in at most {question.max_write_ins}, not {len(names)}"
    for name in names:
        if problem := check_name(name):
            return problem
    if any(name >= next_name for name, next_name in pairwise(names)):
        return "written names stand in ascending order, none of them twice"
    return ""


def _check_choices(question: Question, numbers: Sequence[object]) -> str:
    """Return why the chosen choices, or those of one rank, are invalid, or "" if they are not."""
    valid_numbers = range(len(question.choices))
    previous = -1
    for number in numbers:
        if type(number) is not int or number not in valid_numbers:
            return f"a choice is a whole number from 0 to {len(valid_numbers) - 1}"
        if number <= previous:
            return "choices stand in ascending order, none of them twice"
        previous = number
    return ""


def _check_ranks(question: Question, ranks: Sequence[object]) -> str:
    """Return why a ranking is invalid, or "" if it is valid."""
    ranked_choices: set[object] = set()
    named_count = 0
    for rank in ranks:
        if not isinstance(rank, list | tuple) or not rank:
            return "a rank is a list of at least one choice"
        choices = cast("Sequence[object]", rank)
        if problem := _check_choices(question, choices):
            return problem
        if len(choices) > 1 and not question.counting_method.equal_ranks:
            return "two choices can't have the same rank here"
        ranked_choices.update(choices)
        named_count += len(choices)
        if len(ranked_choices) < named_count:
            return "a choice can have only one rank"
    return _check_count(question, named_count, "rank")


def _check_scores(question: Question, scores: Sequence[object]) -> str:
    """Return why the scores are invalid, or "" if they are valid."""
    if len(scores) != len(question.choices):
        return f"there must be {len(question.choices)} scores, one for each choice, -1 for none"
    scored_count = 0
    for score in scores:
        if type(score) is not int or not -1 <= score <= question.best:
            return f"a score is a whole number from 0 to {question.best}, or -1 for none"
        if score >= 0:
            scored_count += 1
    if question.max_yes and scores.count(YES_GRADE) > question.max_yes:
        return f"say yes to at most {question.max_yes}, not {scores.count(YES_GRADE)}"
    return _check_count(question, scored_count, "score")


def _check_spread_votes(question: Question, entries: Sequence[object]) -> str:
    """Return why cumulative votes are invalid, or "" if they are valid."""
    choice_count = len(question.choices)
    if len(entries) < choice_count or (len(entries) > choice_count and not question.write_ins):
        return f"there must be {choice_count} numbers of votes, one for each choice"
    given_votes = list(entries[:choice_count])
    names: list[str] = []
    for entry in entries[choice_count:]:
        match entry:
            case [str(name), int(name_votes)] if name_votes > 0:
                names.append(name)
                given_votes.append(name_votes)
            case _:
                return "a written name stands in a pair with its votes, which are at least 1"
    if problem := _check_names(question, names):
        return problem

    used_votes = 0
    named_count = 0
    for votes in given_votes:
        if type(votes) is not int or not 0 <= votes <= question.best:
            return f"the votes for a choice are a whole number from 0 to {question.best}"
        used_votes += votes
        if votes:
            named_count += 1
    if used_votes > question.votes_to_spread:
        return f"give at most {question.votes_to_spread} votes in all, not {used_votes}"
    return _check_count(question, named_count, "give votes to")
