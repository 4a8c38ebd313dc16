"""Finds what a new question leaves open, although its outcome depends on it.

The desk, files and commands all refuse a new question with such an ambiguity. A question that is
already announced keeps it, so that election's file can still be read.
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from quorate_client import LocalError, WrittenElection
from quorate_common.messages import Message
from quorate_counting.answer_words import answers_field, check_answer_order, unsure
from quorate_counting.display import quoted
from quorate_counting.fields import QuestionError
from quorate_counting.pitfalls import find_false_candidates, other_seats
from quorate_counting.questions import Question
from quorate_counting.rounds import says_runoff
from quorate_office.election_toml.errors import Table
from quorate_office.election_toml.named_answers import names_answers, unnamed_problem


class Ambiguity(NamedTuple):
    """The reason for a refusal, and the key of the question's table that it is about."""

    key: str
    reason: Message

    def about(self, number: int) -> Message:
        """Return the reason with the question's number, which counts from 1."""
        reason = self.reason
        return Message(f"question {number}: {reason}", reason.code, number=number, **reason.params)


def find_ambiguities(
    question: Question, table: Table, title: str, *, is_only_question: bool = True
) -> Iterator[Ambiguity]:
    """Yield what a question leaves open. `table` has it as its officer wrote it."""
    try:
        check_answer_order(question)
    except QuestionError as problem:
        field, _, reason = str(problem).partition(": ")
        yield Ambiguity(field, Message(reason, problem.code))
        return
    if unsure(question) and not names_answers(table):
        choice = unsure(question)[0].name
        unnamed = Message(unnamed_problem(question), code="answers-unnamed", choice=choice)
        yield Ambiguity(answers_field(question), unnamed)
    for pitfall in find_false_candidates(question):
        yield Ambiguity("choices", Message(pitfall.text, pitfall.code, **pitfall.params))
    stated = other_seats(question, title, is_only_question=is_only_question)
    if stated and "seats" not in table:
        reason = (
            f"the wording speaks of {stated} seats, but only one would be filled; "
            f"write seats = {stated}, or seats = 1"
        )
        yield Ambiguity("seats", Message(reason, code="seats-unstated", stated=stated))


def require_unambiguous(written: WrittenElection) -> None:
    """Raise LocalError if the file of a new election has left something open."""
    for ambiguity in written.warnings:
        raise LocalError(ambiguity)


def require_true_candidates(questions: Iterable[Question], title: str = "") -> None:
    """Raise LocalError for an answer among the candidates. That shows without a file."""
    if says_runoff(title):  # it must have the choices of its first round
        return
    for question in questions:
        for pitfall in find_false_candidates(question):
            text = f"{quoted(question.text)}: {pitfall.text}"
            raise LocalError(Message(text, pitfall.code, **pitfall.params))
