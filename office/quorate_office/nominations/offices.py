"""Finds a call's offices among the questions of a draft or a meeting."""

from collections.abc import Iterable, Mapping

from quorate_client import Meeting, WrittenElection
from quorate_counting.questions import Question
from quorate_office.nominations.records import Call, question_key


def takes_nominations(question: Question) -> bool:
    """Return whether a question's choices can be people."""
    return not question.counting_method.is_motion and not question.counting_method.lists


def keyed_questions(questions: Iterable[Question], vote: str = "") -> dict[str, Question]:
    """Return the questions that take nominations, by `question_key`."""
    return {
        question_key(question.id, vote): question
        for question in questions
        if takes_nominations(question)
    }


def meeting_questions(meeting: Meeting) -> dict[str, Question]:
    """Return the `keyed_questions` of all votes of a meeting."""
    questions = dict[str, Question]()
    for vote in meeting.votes:
        questions |= keyed_questions(vote.draft.questions, vote.name)
    return questions


def locate_offices(call: Call, questions: Mapping[str, Question]) -> dict[int, str]:
    """Return the key of each office's question, by the office's index. A removed one has none.

    The text counts before the key, because a file's questions get their ids from their order.
    """
    located = dict[int, str]()
    unclaimed = dict(questions)
    for needs_key, needs_text in ((True, True), (False, True), (True, False)):
        for index, office in enumerate(call.offices):
            if index in located or not office.key:
                continue
            for key, question in unclaimed.items():
                has_key = key == office.key or not needs_key
                has_text = question.text == office.text or not needs_text
                if has_key and has_text:
                    located[index] = key
                    del unclaimed[key]
                    break
    return located


def districts_of(written: WrittenElection) -> dict[str, tuple[str, ...]]:
    """Return the groups of each question that is not for all, by `question_key`."""
    return {
        question_key(question_id): groups for question_id, groups in written.question_groups.items()
    }
