"""Answers: which are valid, whom they name, how they are packed, and how long they can be."""

from typing import Any

from support.second_reader.basis import fits, jcs, must

SPOILT = 0
NO, ABSTAIN, YES = range(3)
"""The grades of `yes-no-abstain`."""
RANKING = ("irv", "meek", "schulze", "scottish-stv")
SCORING = ("majority-judgment", "score", "star", "star/2", "yes-no-abstain")
NAME_BYTES = 100
NOT_IN_NAMES = (range(0x20), range(0x7F, 0xA0), range(0x2028, 0x202F), range(0x2066, 0x206A))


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


def write_in_fields(question: Any) -> int:
    if "write_ins" not in question:
        return 0
    return int(min(question.get("seats", 1), question["max"], 20))


def written_with_votes(answer: Any) -> list[tuple[str, int]]:
    """Return the written names of an answer, each with its votes."""
    written = list[tuple[str, int]]()
    for entry in answer or ():
        if isinstance(entry, str):
            written.append((entry, 1))
        elif isinstance(entry, list) and len(entry) == 2 and isinstance(entry[0], str):
            written.append((entry[0], entry[1]))
    return written


def written_in(answer: Any) -> list[str]:
    """Return the written names of an answer."""
    return [name for name, _ in written_with_votes(answer)]


def check_name(name: str) -> None:
    length = len(name.encode()) + name.count('"') + name.count("\\")
    must(0 < length <= NAME_BYTES and name == name.strip(" "), "a name's length, or its ends")
    must(not any(ord(letter) in codes for letter in name for codes in NOT_IN_NAMES), "a control")


def check_limits(question: Any) -> None:
    """Check the canonical form of the fields that limit an answer, and of `elects_people`."""
    if "elects_people" in question:
        fits(question["elects_people"], "f", "elects_people")
        must(question["method"] not in ("motion", "dhondt", "sainte-lague"), "elects_people")
    size = len(question["choices"])
    most = size
    if "write_ins" in question:
        must(question["write_ins"] is True, "write_ins")
        takes_names = question["method"] in ("plurality", "approval", "cumulative")
        must(takes_names, "write_ins under another method")
        most += question.get("seats", 1)
    must(size or "write_ins" in question, "no choices")
    must(question["min"] <= min(question["max"], size + 20) and question["max"] <= most, "max")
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
    must(question["min"] <= votes and size <= 40, "min, or the choices")


def named_by(question: Any, answer: Any) -> dict[int, int]:
    """Return the choices that an answer names, each with its votes or its score.

    Written names are left out. It must not be a ranking.
    """
    if answer in ([], SPOILT):
        return {}
    if question["method"] == "cumulative":
        listed = answer[: len(question["choices"])]
        return {choice: votes for choice, votes in enumerate(listed) if votes}
    if question["method"] in SCORING:
        return {choice: score for choice, score in enumerate(answer) if score != -1}
    return {choice: 1 for choice in answer if not isinstance(choice, str)}


def has_number_for_each(question: Any) -> bool:
    return question["method"] in (*SCORING, "cumulative")


def check_answer(question: Any, answer: Any) -> None:
    """Check an answer that is not spoilt."""
    fits(answer, ["any"])
    if not answer:
        must(question.get("blank", True), "a blank answer")
        return
    if has_number_for_each(question):
        _check_numbers(question, answer)
        named = len(named_by(question, answer)) + len(written_in(answer))
    elif question["method"] in RANKING:
        named = len(_ranked(question, answer))
    else:
        _check_chosen(question, answer)
        named = len(answer)
    must(question["min"] <= named <= question["max"], "how many")


def _check_ascending(question: Any, choices: Any) -> None:
    fits(choices, ["n"])
    must(choices == sorted(set(choices)), "ascending")
    must(all(choice < len(question["choices"]) for choice in choices), "a choice")


def _check_chosen(question: Any, answer: Any) -> None:
    names = [entry for entry in answer if isinstance(entry, str)]
    _check_ascending(question, answer[: len(answer) - len(names)])
    _check_names(question, names)


def _check_names(question: Any, names: list[str]) -> None:
    must(names == sorted(set(names)) and len(names) <= write_in_fields(question), "written names")
    for name in names:
        check_name(name)


def _ranked(question: Any, answer: Any) -> list[int]:
    for rank in answer:
        _check_ascending(question, rank)
        must(len(rank) == 1 or (rank and question["method"] == "schulze"), "a rank")
    ranked = [choice for rank in answer for choice in rank]
    must(len(set(ranked)) == len(ranked), "a choice in two ranks")
    return ranked


def _check_numbers(question: Any, answer: Any) -> None:
    size = len(question["choices"])
    pairs = written_with_votes(answer[size:])
    must(len(answer) == size + len(pairs), "a number for each choice")
    must(all(isinstance(entry, list) for entry in answer[size:]), "a name without its votes")
    _check_names(question, [name for name, _ in pairs])
    answer = [*answer[:size], *(votes for _, votes in pairs)]
    must(all(type(number) is int for number in answer), "integers")
    must(all(votes >= 1 for votes in answer[size:]), "a name without a vote")
    lowest = 0 if question["method"] == "cumulative" else -1
    must(lowest <= min(answer) and max(answer) <= highest(question), "a score")
    if question["method"] == "cumulative":
        must(sum(answer) <= votes_of(question), "too many votes")
    if "max_yes" in question:
        must(answer.count(YES) <= question["max_yes"], "too many yes votes")


def packed(question: Any, answer: Any) -> bytes:
    """Return an answer as the lot's profile has it. No rankings."""
    if answer == SPOILT:
        return b"\xff\xff"
    if has_number_for_each(question):
        numbers = bytes(number + 1 for number in answer[: len(question["choices"])])
        pairs = written_with_votes(answer)
        return numbers + b"".join(bytes([255, votes]) + name.encode() for name, votes in pairs)
    names = [b"\xff" + name.encode() for name in written_in(answer)]
    return bytes(list(named_by(question, answer))) + b"".join(names)


def longest_answer(question: Any) -> Any:
    size = len(question["choices"])
    if question["method"] == "cumulative":
        pair = ["a" * NAME_BYTES, highest(question)]
        return [highest(question)] * size + [pair] * write_in_fields(question)
    if question["method"] in SCORING:
        scored = question["max"] if highest(question) >= 100 else question["min"]
        return [highest(question)] * scored + [-1] * (size - scored)
    names = ["a" * NAME_BYTES] * write_in_fields(question)
    last = list(range(max(0, size - question["max"] + len(names)), size))
    return [[choice] for choice in last] if question["method"] in RANKING else [*last, *names]


def longest_ballot(questions: Any) -> int:
    """Return the length of the longest ballot, in bytes."""
    return len(jcs({"tracker": "A" * 32, "vote": list(map(longest_answer, questions))}))
