"""Answers: which are valid, whom they name, how they are packed, and how long they can be."""

from typing import Any

from support.second_reader.basis import fits, jcs, must

SPOILT = 0
NO, ABSTAIN, YES = range(3)
"""The grades of `yes-no-abstain`."""
RANKING = ("irv", "meek", "schulze", "scottish-stv")
SCORING = ("majority-judgment", "score", "star", "star/2", "yes-no-abstain")


def votes_of(question: Any) -> int:
    """Return the number of votes that a voter spreads."""
    return int(question.get("votes", question.get("seats", 1)))


def highest(question: Any) -> int:
    """Return the highest number that a scoring or cumulative answer can give one choice."""
    if question["method"] == "cumulative":
        return int(question.get("max_per_candidate", votes_of(question)))
    if "grades" in question:
        return len(question["grades"]) - 1
    return int(question.get("top", 5))


def check_limits(question: Any) -> None:
    """Check the canonical form of the fields that limit an answer."""
    methods = {
        "votes": "cumulative",
        "max_per_candidate": "cumulative",
        "max_yes": "yes-no-abstain",
    }
    for name in methods.keys() & question.keys():
        fits(question[name], "p", name)
        must(question["method"] == methods[name] and question[name] <= 200, name)
    if question["method"] != "cumulative":
        return
    votes = votes_of(question)
    must(question.get("votes") != question.get("seats", 1), "the default of votes is written")
    must(question.get("max_per_candidate", 0) < votes, "max_per_candidate")
    must(question["min"] <= votes and len(question["choices"]) <= 40, "min, or the choices")


def named_by(question: Any, answer: Any) -> dict[int, int]:
    """Return the choices that an answer names, each with its votes or its score. No rankings."""
    if answer in ([], SPOILT):
        return {}
    if question["method"] == "cumulative":
        return {choice: votes for choice, votes in enumerate(answer) if votes}
    if question["method"] in SCORING:
        return {choice: score for choice, score in enumerate(answer) if score != -1}
    return dict.fromkeys(answer, 1)


def has_number_for_each(question: Any) -> bool:
    return question["method"] in (*SCORING, "cumulative")


def check_answer(question: Any, answer: Any) -> None:
    """Check an answer that is neither spoilt nor a ranking."""
    fits(answer, ["any"])
    must(all(type(number) is int for number in answer), "integers")
    if not answer:
        must(question.get("blank", True), "a blank answer")
        return
    size = len(question["choices"])
    if has_number_for_each(question):
        lowest = 0 if question["method"] == "cumulative" else -1
        must(len(answer) == size, "a number for each choice")
        must(lowest <= min(answer) and max(answer) <= highest(question), "a score")
    else:
        must(answer == sorted(set(answer)), "ascending")
        must(answer[0] >= 0 and answer[-1] < size, "a choice")
    must(question["min"] <= len(named_by(question, answer)) <= question["max"], "how many")
    if question["method"] == "cumulative":
        must(sum(answer) <= votes_of(question), "too many votes")
    if "max_yes" in question:
        must(answer.count(YES) <= question["max_yes"], "too many yes votes")


def packed(question: Any, answer: Any) -> bytes:
    """Return an answer as the lot's profile has it. No rankings."""
    if answer == SPOILT:
        return b"\xff\xff"
    if has_number_for_each(question):
        return bytes(number + 1 for number in answer)
    return bytes(answer)


def longest_answer(question: Any) -> Any:
    size = len(question["choices"])
    if question["method"] == "cumulative":
        return [highest(question)] * size
    if question["method"] in SCORING:
        scored = question["max"] if highest(question) >= 100 else question["min"]
        return [highest(question)] * scored + [-1] * (size - scored)
    last = list(range(size - question["max"], size))
    return [[choice] for choice in last] if question["method"] in RANKING else last


def longest_ballot(questions: Any) -> int:
    """Return the length of the longest ballot, in bytes."""
    return len(jcs({"tracker": "A" * 32, "vote": list(map(longest_answer, questions))}))
