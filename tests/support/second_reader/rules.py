"""Decision rules: quorums, majorities, motions and withdrawals, in exact fractions."""

from collections.abc import Collection, Sequence
from fractions import Fraction
from math import ceil, floor
from typing import Any, NamedTuple

OLD_METHODS = {
    "plurality", "approval", "irv", "scottish-stv", "schulze", "score", "star", "majority-judgment",
}  # fmt: skip
OLD_FIELDS = {
    "blank", "choices", "grades", "id", "max", "method", "min", "seats", "text", "ties", "top",
}  # fmt: skip
COUNTED_HERE = ("plurality", "approval", "motion")


class People(NamedTuple):
    """Some voters, and their weight."""

    voters: int
    weight: int


def is_new(question: Any) -> bool:
    """Return whether a question needs a definition of version 3."""
    return (
        question["method"] not in OLD_METHODS
        or not set(question) <= OLD_FIELDS
        or question.get("seats", 1) > len(question["choices"])
        or question.get("ties") == "reverse-ballot-order"
    )


def is_about_presence(question: Any) -> bool:
    of = question.get("majority", {}).get("of")
    return of == "present" or "counts" in question.get("quorum", {})


def candidates(question: Any) -> list[str]:
    others = (question.get("none_of_the_above"), question.get("default_option"))
    names = [] if question["method"] == "motion" else question["choices"]
    return [name for name in names if name not in others]


def needed(rule: Any, base: int) -> int:
    """Return the least number that meets `at_least` or `more_than`."""
    written = rule.get("at_least", rule.get("more_than"))
    bound = Fraction(written) * base if isinstance(written, str) else Fraction(written)
    return max(1, ceil(bound) if "at_least" in rule else floor(bound) + 1)


def quorum_of(question: Any, voted: People, entitled: People, **presence: People) -> Any:
    """Return the field `quorum` of a question's result, or None."""
    if "quorum" not in question:
        return None
    rule, by = question["quorum"], question["quorum"].get("by", "heads")
    entitled = presence.get("members", entitled)
    if presence and "counts" not in rule:
        entitled = People(*(n - out for n, out in zip(entitled, presence["excluded"], strict=True)))
    if "counts" in rule:
        parts = {"present": ["present"], "represented": ["present", "represented"]}[rule["counts"]]
        voted = People(*map(sum, zip(*(presence[part] for part in parts), strict=True)))
    checks = {
        name: {"voted": cast, "needed": needed(rule, of), "entitled": of}
        for name, cast, of in zip(("heads", "weight"), voted, entitled, strict=True)
        if by in (name, "both")
    }
    return {**checks, "met": all(each["voted"] >= each["needed"] for each in checks.values())}


def result_of(
    question: Any,
    answers: Sequence[tuple[Sequence[int], int]],
    withdrawn: Collection[int],
    voted: People,
    entitled: People,
    **presence: People,
) -> dict[str, Any]:
    """Return fields of the result of a question where voters choose; None where one is absent.

    `answers` are the valid ballots' answers with their weights. Fields that a lot may decide are
    not returned. `presence` has the totals of a meeting's vote.
    """
    weighted = question.get("weighted", True)
    counts, blank, valid, void = [0] * len(question["choices"]), 0, 0, 0
    for answer, weight in answers:
        votes, standing = weight if weighted else 1, set(answer) - set(withdrawn)
        blank += 0 if answer else votes
        void += votes if answer and not standing else 0
        valid += votes if standing else 0
        for choice in standing:
            counts[choice] += votes
    fields: dict[str, Any] = {"id": question["id"], "blank": blank, "counts": counts}
    fields["valid"] = None if valid == sum(counts) else valid
    is_motion, seats = question["method"] == "motion", question.get("seats", 1)
    ruled = {"quorum", "majority", "none_of_the_above"} & set(question)
    if not (ruled or is_motion or seats > len(counts)):
        return fields | {"void": void or None, "decision": None}
    ballots = voted.weight if weighted else voted.voters
    void = ballots - valid - blank
    majority = question.get("majority", {"more_than": "1/2"} if is_motion else None)
    base = least = 0
    if majority:
        decided = counts[0] + counts[1] if is_motion else valid
        everybody = present = entitled[weighted]
        if presence:
            everybody = presence["members"][weighted] - presence["excluded"][weighted]
        base = {
            "yes+no": decided,
            "yes+no+invalid": decided + void,
            "ballots": ballots,
            "present": present,
            "entitled": everybody,
        }[majority.get("of", "yes+no")]
        least = needed(majority, base)
    fields |= {"void": void or None, "base": base or None, "needed": least or None}
    quorum = quorum_of(question, voted, entitled, **presence)
    if quorum and not quorum["met"]:
        return fields | {"decision": "no-quorum", "elected": [], "runoff": None}
    return fields | (
        motion(question, counts, least) if is_motion else seated(question, counts, least)
    )


def motion(question: Any, counts: Sequence[int], least: int) -> dict[str, Any]:
    yes, no = counts[:2]
    tied = question.get("casting_vote") and 0 < yes == no and yes + 1 == least
    return {
        "decision": "adopted" if yes >= least else "tied" if tied else "rejected",
        "elected": [],
    }


def seated(question: Any, counts: Sequence[int], least: int) -> dict[str, Any]:
    """Return who is elected, and who goes to a run-off."""
    votes = dict(zip(question["choices"], counts, strict=True))
    none = votes.get(question.get("none_of_the_above"), 0)
    standing = [question["choices"].index(name) for name in candidates(question)]
    standing.sort(key=lambda choice: -counts[choice])
    passed = [each for each in standing if counts[each] >= least and counts[each] > none]
    seats = question.get("seats", 1)
    totals = [counts[each] for each in passed]
    fields: dict[str, Any] = {"runoff": None}
    if len(set(totals)) == len(totals):
        fields["elected"] = passed[:seats]
    if len(passed) >= seats:
        stands = question.get("ties") == "none" and totals[seats - 1] in totals[seats:]
        return fields | {"decision": "tied" if stands else "elected"}
    others = [each for each in standing if each not in passed and counts[each]]
    places = (seats - len(passed)) * question.get("runoff", 2)
    going = [each for each in others if sum(counts[n] > counts[each] for n in others) < places]
    if least > none and len(going) > seats - len(passed):
        return fields | {"decision": "run-off", "runoff": sorted(going)}
    return fields | {"decision": "vacant"}
