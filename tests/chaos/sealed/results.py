"""Holds a sealed election's record against the acknowledged ballots. The simulator does that too.

The votes are added up here, and not by the code that nodes and audits count with.

1. The signed outcome has the votes of exactly those ballots: `sealed-result-differs`.
2. If one of them has a written name, there is one review. It gives each spelling's votes to the
   person whom the officer meant, or to nobody: `review-differs`.
3. The whole time for complaints lies between review and confirmation: `confirmed-too-soon`.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from quorate_counting.questions import Question
from quorate_record.audit.reader import Record

SECOND_US = 1_000_000
ADDED_UP = ("plurality", "motion", "cumulative")
"""The methods whose counts are plain sums."""


class Ballot(NamedTuple):
    """An acknowledged ballot, with an answer for each question."""

    weight: int
    answers: Sequence[Any]


def compare_results(
    record: Record, ballots: Sequence[Ballot], meant: Mapping[str, str]
) -> Iterator[tuple[str, str]]:
    """Yield the rules that a confirmed election breaks. `meant` maps valid spellings to names."""
    reviews = [action for action in record.actions if _is_review(record, action)]
    recounts = {}
    for review in reviews:
        recounts |= {entry["question"]: entry["result"] for entry in review.payload["questions"]}
        waited_us = record.final.act.at_us - review.at_us
        if waited_us < record.definition.complaints_s * SECOND_US:
            yield "confirmed-too-soon", f"{waited_us} microseconds after the review"

    for index, question in enumerate(record.definition.questions):
        if question.method not in ADDED_UP:
            continue
        listed, written = _add_up(question, index, ballots)
        result = record.outcome.questions[index]
        for choice in result.get("withdrawn", ()):
            del listed[question.choices[choice]]
        signed = _votes_by_name(question, result), result.get("write_ins", {}).get("votes", 0)
        if signed != (listed, written.total()):
            yield "sealed-result-differs", f"{question.id} has {signed} for {listed}, {written}"

        expected = _after_review(listed, written, meant) if written else None
        recount = recounts.get(question.id)
        reviewed = None if recount is None else _votes_by_name(question, recount)
        if reviewed != expected:
            yield "review-differs", f"{question.id} has {reviewed} for {expected}"


def count_kinds(record: Record) -> Counter[str]:
    """Return how many cumulative and written votes an outcome has, and how many reviews."""
    kinds = Counter[str]()
    for question, result in zip(record.definition.questions, record.outcome.questions, strict=True):
        kinds["written_votes"] += result.get("write_ins", {}).get("votes", 0)
        if question.method == "cumulative":
            kinds["cumulative_votes"] += sum(result.get("counts", ()))
    kinds["reviews"] = sum(_is_review(record, action) for action in record.actions)
    return kinds


def _is_review(record: Record, action) -> bool:
    return action.what == "write-ins" and action.is_about(record.definition.e)


def _add_up(
    question: Question, index: int, ballots: Sequence[Ballot]
) -> tuple[Counter[str], Counter[str]]:
    """Return the votes of a question's listed choices, and those of each spelling."""
    listed = Counter[str]()
    written = Counter[str]()
    for ballot in ballots:
        weight = 1 if question.weighted is False else ballot.weight
        for position, entry in enumerate(ballot.answers[index]):
            match entry:
                case [spelling, votes]:
                    written[spelling] += votes * weight
                case str(spelling):
                    written[spelling] += weight
                case votes if question.method == "cumulative":
                    listed[question.choices[position]] += votes * weight
                case choice:
                    listed[question.choices[choice]] += weight
    return listed, written


def _after_review(
    listed: Counter[str], written: Counter[str], meant: Mapping[str, str]
) -> Counter[str]:
    votes_by_name = listed.copy()
    for spelling, votes in written.items():
        if spelling in meant:
            votes_by_name[meant[spelling]] += votes
    return votes_by_name


def _votes_by_name(question: Question, result: Mapping[str, Any]) -> Counter[str]:
    names = (*question.choices, *result.get("write_ins", {}).get("names", ()))
    return Counter(dict(zip(names, result.get("counts", ()), strict=False)))
