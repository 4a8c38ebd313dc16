"""Decision rules: quorums, majorities, motions and withdrawals, in exact fractions."""

from collections.abc import Collection, Sequence
from fractions import Fraction
from math import ceil, floor
from typing import Any, NamedTuple

from support.second_reader.answers import ABSTAIN, NO, YES, named_by, written_in, written_with_votes
from support.second_reader.seats import fill

OLD_METHODS = {
    "plurality", "approval", "irv", "scottish-stv", "schulze", "score", "star", "majority-judgment",
}  # fmt: skip
OLD_FIELDS = {
    "blank", "choices", "grades", "id", "max", "method", "min", "seats", "text", "ties", "top",
}  # fmt: skip
COUNTED_HERE = ("plurality", "approval", "motion", "cumulative", "yes-no-abstain")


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


def needs_version_5(question: Any) -> bool:
    return question["method"] == "cumulative" or bool({"max_yes", "write_ins"} & set(question))


def needs_version_6(question: Any) -> bool:
    is_new_kind = question["method"] == "cumulative" or not candidates(question)
    return "elects_people" in question or ("write_ins" in question and is_new_kind)


def newer_versions(questions: Any) -> list[int]:
    """Return the versions that a definition may have, if its questions need 5 or 6."""
    if any(map(needs_version_6, questions)):
        return [6]
    if any("write_ins" in question for question in questions):
        return [5, 6]
    return [5] if any(map(needs_version_5, questions)) else []


def is_about_presence(question: Any) -> bool:
    bases = [question.get(rule, {}).get("of") for rule in ("majority", "heads_majority")]
    return "present" in bases or "counts" in question.get("quorum", {})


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
    rule = question["quorum"]
    by = question["quorum"].get("by", "heads")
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
    answers: Sequence[tuple[Any, int]],
    withdrawn: Collection[int],
    voted: People,
    entitled: People,
    **presence: People,
) -> dict[str, Any]:
    """Return fields of the result under one of `COUNTED_HERE`; None where one is absent.

    `answers` are the valid ballots' answers with their weights; 0 is a spoilt one. Fields that a
    lot may decide are not returned. `presence` has the totals of a meeting's vote.
    """
    weighted = question.get("weighted", True)
    fields = totals_of(question, answers, withdrawn)
    counts = fields["counts"]
    fields["counts"] = counts or None
    valid = fields["valid"]
    fields["valid"] = None if valid == sum(counts) else valid
    is_motion = question["method"] == "motion"
    is_yes_or_no = is_motion or "grades" in fields
    seats = question.get("seats", 1)
    ruled = {"quorum", "majority", "none_of_the_above"} & set(question)
    if not (ruled or is_yes_or_no or seats > len(counts)):
        return fields | {"decision": None}
    ballots = voted.weight if weighted else voted.voters
    void = ballots - valid - fields["blank"]
    majority = question.get("majority", {"more_than": "1/2"} if is_yes_or_no else {})
    of = majority.get("of", "yes+no")
    everybody = entitled[weighted]
    if presence:
        everybody = presence["members"][weighted] - presence["excluded"][weighted]
    fixed_bases = {"ballots": ballots, "present": entitled[weighted], "entitled": everybody}

    def base_of(decided: int) -> int:
        return ({"yes+no": decided, "yes+no+invalid": decided + void} | fixed_bases)[of]

    base = least = 0
    if majority and ("grades" not in fields or of in fixed_bases):
        base = base_of(counts[0] + counts[1] if is_motion else valid)
        least = needed(majority, base)
    if "grades" in fields:
        bases = [base_of(grades[YES] + grades[NO]) for grades in fields["grades"]]
        fields["needed_by_choice"] = [needed(majority, own_base) for own_base in bases]
    fields |= {"void": void or None, "base": base or None, "needed": least or None}
    fields["heads"] = heads = heads_of(question, answers, voted, entitled, **presence)
    quorum = quorum_of(question, voted, entitled, **presence)
    if quorum and not quorum["met"]:
        return fields | {"decision": "no-quorum", "elected": [], "runoff": None}
    if "grades" in fields:
        return fields | {"decision": decision_on_each(question, fields), "runoff": None}
    tests = [(counts, least), *([(heads["counts"], heads["needed"])] if heads else [])]
    return fields | (motion(question, tests) if is_motion else seated(question, counts, least))


def totals_of(question: Any, answers: Any, withdrawn: Collection[int]) -> dict[str, Any]:
    """Add up the answers, without the candidates who have withdrawn."""
    choices = range(len(question["choices"]))
    standing = [choice for choice in choices if choice not in withdrawn]
    is_graded = question["method"] == "yes-no-abstain"
    counts = [0 for _ in choices]
    grades = [[0, 0, 0] for _ in choices]
    blank = 0
    valid = 0
    void = 0
    write_ins = {"answers": 0, "votes": 0}
    for answer, weight in answers:
        votes = weight if question.get("weighted", True) else 1
        named = named_by(question, answer)
        names = written_in(answer)
        if names:
            write_ins["answers"] += votes
            write_ins["votes"] += votes * sum(given for _, given in written_with_votes(answer))
        if answer == []:
            blank += votes
        elif named.keys().isdisjoint(standing) and not names:
            void += votes
        else:
            valid += votes
            for choice in standing:
                if is_graded:
                    grades[choice][named.get(choice, ABSTAIN)] += votes
                else:
                    counts[choice] += named.get(choice, 0) * votes
    fields = {"id": question["id"], "blank": blank, "valid": valid, "void": void or None}
    fields["write_ins"] = write_ins if write_ins["answers"] else None
    if is_graded:
        return fields | {"counts": [given[YES] for given in grades], "grades": grades}
    return fields | {"counts": counts}


def decision_on_each(question: Any, fields: Any) -> str:
    """Return the decision of `yes-no-abstain`, which no lot changes."""
    elected, ties = fill(question, fields, [b""] * len(question["choices"]))
    if len(elected) == question.get("seats", 1):
        return "elected"
    return "tied" if ties else "vacant"


def heads_of(question: Any, answers: Any, *turnout: People, **presence: People) -> Any:
    """Return the field `heads` of a motion's result, or None."""
    if "heads_majority" not in question:
        return None
    rules = {"majority": question["heads_majority"], "weighted": False}
    alone = {name: question[name] for name in ("choices", "id", "method")} | rules
    found = result_of(alone, answers, (), *turnout, **presence)
    return {name: found[name] or 0 for name in ("base", "blank", "counts", "needed", "void")}


def motion(question: Any, tests: list[tuple[Sequence[int], int]]) -> dict[str, Any]:
    """`tests` has the counts and the number needed, for each majority."""
    missed = [(*counts[:2], least) for counts, least in tests if counts[0] < least]
    tied = question.get("casting_vote") and all(0 < y == n == least - 1 for y, n, least in missed)
    return {"decision": ("tied" if tied else "rejected") if missed else "adopted", "elected": []}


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
