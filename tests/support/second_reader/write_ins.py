"""The review of write-ins: whether it is valid, and the result that it gives."""

from collections.abc import Collection, Sequence
from itertools import pairwise
from typing import Any

from support.second_reader import seats
from support.second_reader.answers import (
    SPOILT,
    check_name,
    highest,
    named_by,
    written_in,
    written_with_votes,
)
from support.second_reader.basis import must
from support.second_reader.rules import People, result_of


def key_of(name: str) -> bytes:
    # `bytes.lower` and `bytes.isalnum` know only ASCII.
    return bytes(byte for byte in name.encode().lower() if byte > 127 or bytes([byte]).isalnum())


def spellings_of(answers: Sequence[tuple[Any, int]]) -> list[str]:
    return sorted({name for answer, _ in answers for name in written_in(answer)})


def check_review(
    question: Any, answers: Sequence[tuple[Any, int]], withdrawn: Collection[int], accepted: Any
) -> None:
    must(all(len(pair) == 2 for pair in accepted), "a spelling and its name")
    must(all(a[0] < b[0] for a, b in pairwise(accepted)), "the order of spellings")
    must(dict(accepted).keys() <= set(spellings_of(answers)), "a spelling that nobody wrote")
    names = new_names(question, accepted)
    must(len(names) <= 100, "too many new names")
    for name in names:
        check_name(name)
    keys = set(map(key_of, names))
    must(len(keys) == len(names), "two new names with one key")
    must(keys.isdisjoint(map(key_of, question["choices"])), "a new name with a choice's key")
    gone = {key_of(question["choices"][choice]) for choice in withdrawn}
    must(all(key_of(text) not in gone for pair in accepted for text in pair), "withdrawn")


def check_listed_names(question: Any, accepted: Any) -> None:
    """Check the further rule of version 6."""
    must(all(len(pair) == 2 for pair in accepted), "a spelling and its name")
    listed_keys = set(map(key_of, question["choices"]))
    for spelling, name in accepted:
        is_listed = key_of(spelling) in listed_keys
        must(not is_listed or key_of(name) == key_of(spelling), "a listed name is given away")


def new_names(question: Any, accepted: Any) -> dict[str, str]:
    """Return the new names in their order, each with its first accepted spelling."""
    names = dict[str, str]()
    for spelling, name in accepted:
        if name not in question["choices"]:
            names.setdefault(name, spelling)
    return names


def recount(
    question: Any,
    answers: Sequence[tuple[Any, int]],
    accepted: Any,
    seed: bytes,
    *facts: Any,
    **presence: People,
) -> dict[str, Any]:
    """Return fields of the result after a review. `facts` are the further ones of `result_of`."""
    names = new_names(question, accepted)
    listed = len(question["choices"])
    longer = question | {"choices": [*question["choices"], *names]}
    choice_of = {spelling: longer["choices"].index(name) for spelling, name in accepted}
    moved = [0] * len(longer["choices"])
    is_cumulative = question["method"] == "cumulative"
    reviewed = list[tuple[Any, int]]()
    for answer, weight in answers:
        if answer in ([], SPOILT):
            reviewed.append((answer, weight))
            continue
        before = named_by(question, answer)
        given = [before.get(choice, 0) for choice in range(len(moved))]
        for spelling, votes in written_with_votes(answer):
            if spelling in choice_of:
                given[choice_of[spelling]] += votes
        given = [min(votes, highest(question) if is_cumulative else 1) for votes in given]
        counted_weight = weight if question.get("weighted", True) else 1
        for choice, votes in enumerate(given):
            moved[choice] += (votes - before.get(choice, 0)) * counted_weight
        chosen = [choice for choice, votes in enumerate(given) if votes]
        if not chosen:
            reviewed.append((SPOILT, weight))
        else:
            reviewed.append((given if is_cumulative else chosen, weight))
    fields = result_of(longer, reviewed, *facts, **presence)
    signed = result_of(question, answers, *facts, **presence)["write_ins"]
    fields["write_ins"] = signed | {"moved": moved, "names": list(names)}
    spellings = spellings_of(answers)
    numbers = [*range(listed), *(listed + spellings.index(first) for first in names.values())]
    return fields | seats.winners(longer, fields, seats.tickets(question, answers, seed, numbers))
