"""Who gets the seats where the highest totals win: the lot, and the records of ties."""

from collections import Counter
from collections.abc import Sequence
from typing import Any

from support.second_reader.answers import NO, packed
from support.second_reader.basis import sha, tag, u


def tickets(
    question: Any, answers: Sequence[tuple[Any, int]], seed: bytes, numbers: Sequence[int] = ()
) -> list[bytes]:
    """Return the tickets in the lot: of these numbers, or else of each choice."""
    sums = Counter[bytes]()
    for answer, weight in answers:
        sums[packed(question, answer)] += weight if question.get("weighted", True) else 1
    profile = b"".join(_counted(answer) + u(128, sums[answer]) for answer in sorted(sums))
    start = tag("lot") + _counted(seed) + sha(profile) + _counted(question["id"].encode())
    return [sha(start + u(32, number)) for number in numbers or range(len(question["choices"]))]


def _counted(data: bytes) -> bytes:
    return u(32, len(data)) + data


def qualified(question: Any, result: Any) -> list[int]:
    """Return the candidates who may get a seat, by their votes and then in ballot order."""
    counts = result["counts"] or []
    names = question["choices"]
    none = question.get("none_of_the_above")
    against = counts[names.index(none)] if none else 0
    least = result.get("needed_by_choice") or [result.get("needed") or 0] * len(counts)
    passed = [
        choice for choice, votes in enumerate(counts) if votes > against and votes >= least[choice]
    ]
    return sorted(passed, key=lambda choice: -counts[choice])


def fill(question: Any, result: Any, lot: Sequence[bytes]) -> tuple[list[int], list[Any]]:
    """Return the elected choices and the records of ties. `result` has the totals."""
    counts = result["counts"]
    passed = qualified(question, result)
    seats = question.get("seats", 1)
    if len(passed) <= seats or counts[passed[seats - 1]] > counts[passed[seats]]:
        return passed[:seats], []
    last = counts[passed[seats]]
    elected = [choice for choice in passed if counts[choice] > last]
    tied = [choice for choice in passed if counts[choice] == last]
    ties = list[Any]()
    if question["method"] == "yes-no-abstain":
        no_votes = {choice: result["grades"][choice][NO] for choice in tied}
        order = sorted(tied, key=no_votes.__getitem__)
        bound = no_votes[order[seats - len(elected) - 1]]
        chosen = [choice for choice in order if no_votes[choice] <= bound]
        if len(set(no_votes.values())) > 1:
            ties.append({"among": tied, "by": "no-votes", "chosen": chosen, "step": "elect"})
        if len(elected + chosen) == seats:
            return elected + chosen, ties
        elected += [choice for choice in chosen if no_votes[choice] < bound]
        tied = [choice for choice in chosen if no_votes[choice] == bound]
    by = question.get("ties", "lot")
    orders = {
        "lot": sorted(tied, key=lot.__getitem__),
        "ballot-order": tied,
        "reverse-ballot-order": tied[::-1],
        "none": [],
    }
    chosen = sorted(orders[by][: seats - len(elected)])
    ties.append({"among": tied, "by": by, "chosen": chosen, "step": "elect"})
    return elected + chosen, ties


def winners(question: Any, result: Any, lot: Sequence[bytes]) -> dict[str, Any]:
    """Return the fields `elected` and `ties` of a result, or None for one that is absent."""
    if question["method"] == "motion" or result["decision"] == "no-quorum":
        return {"elected": [], "ties": None}
    elected, ties = fill(question, result, lot)
    runoff = result.get("runoff") or []
    places = (question.get("seats", 1) - len(elected)) * question.get("runoff", 2)
    if len(runoff) > places:
        counts = result["counts"]
        fewest = min(counts[choice] for choice in runoff)
        tied = [choice for choice in runoff if counts[choice] == fewest]
        ties.append({"among": tied, "by": "all", "chosen": tied, "step": "runoff"})
    is_written = ties or result["decision"]
    return {"elected": elected if is_written else None, "ties": ties or None}
