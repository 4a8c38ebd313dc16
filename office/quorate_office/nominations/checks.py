"""What to check about nominations before voting opens."""

from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from quorate_client import Client, LocalError, Meeting, MeetingVote
from quorate_client.validation import from_microseconds
from quorate_common.messages import Message
from quorate_counting.people import awaits_candidates
from quorate_counting.questions import Question
from quorate_office.nominations.records import (
    Call,
    Records,
    Source,
    SourceKind,
    question_key,
    read_calls,
)
from quorate_office.store.database import Store


def require_candidates(questions: Iterable[Question]) -> None:
    """Raise LocalError if a question still waits for its candidates."""
    for problem in _awaited(questions):
        raise LocalError(problem)


def require_nominees(
    client: Client, folder: Path, source: Source, questions: Iterable[Question]
) -> None:
    """Like `require_candidates`, and refuse a ballot that differs from its nominations."""
    for warning in draft_warnings(client, folder, source, questions):
        if warning.code in {"candidates-awaited", "nominations-not-on-ballot"}:
            raise LocalError(warning)


def _awaited(questions: Iterable[Question]) -> Iterator[Message]:
    for question in filter(awaits_candidates, questions):
        text = " ".join(question.text.split())
        problem = (
            f"{text!r} has no candidates yet; get them from “Nominations” at the desk, or enter "
            "them by hand"
        )
        yield Message(problem, code="candidates-awaited", text=text)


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


def draft_warnings(
    client: Client, folder: Path, source: Source, questions: Iterable[Question]
) -> list[Message]:
    """Return the warnings about the nominations for a draft with these questions."""
    keyed = keyed_questions(questions)
    return _warnings(client, folder, source, keyed, keyed)


def vote_warnings(
    client: Client, folder: Path, meeting: Meeting, vote: MeetingVote
) -> list[Message]:
    """Return the warnings about the nominations for one vote of a meeting."""
    keys = keyed_questions(vote.draft.questions, vote.name)
    if not keys:
        return []
    source = Source(SourceKind.MEETING, meeting.name)
    return _warnings(client, folder, source, meeting_questions(meeting), keys)


def _warnings(
    client: Client,
    folder: Path,
    source: Source,
    questions: Mapping[str, Question],
    opening: Collection[str],
) -> list[Message]:
    """Return the warnings for those of the `questions` whose key is in `opening`."""
    warnings = list(_awaited(questions[key] for key in opening))
    with suppress(LocalError):  # a damaged folder is reported where it is needed
        for call in read_calls(folder):
            if call.source == source:
                warnings += _call_warnings(client, folder, call, questions, opening)
    return warnings


def _call_warnings(
    client: Client,
    folder: Path,
    call: Call,
    questions: Mapping[str, Question],
    opening: Collection[str],
) -> list[Message]:
    choices = {
        index: questions[key].choices
        for index, key in locate_offices(call, questions).items()
        if key in opening
    }
    if not choices:
        return []
    with Store(folder, create=False) as store:
        nominations = Records(store).nominations(call)
    nominations = [nomination for nomination in nominations if nomination.office in choices]

    warnings = list[Message]()
    if client.cluster_clock() < from_microseconds(call.deadline_us):
        text = "nominations are still open; opening the vote ends them"
        warnings.append(Message(text, code="nominations-open"))
    count = sum(nomination.is_undecided(call) for nomination in nominations)
    if count:
        text = f"some nominations are undecided ({count}); decide them at the desk first"
        warnings.append(Message(text, code="nominations-undecided", count=count))
    if any(nomination.differs_from(call, choices[nomination.office]) for nomination in nominations):
        text = (
            "the ballot differs from the nominations; choose “Put on the ballot” on the desk's "
            "page of nominations"
        )
        warnings.append(Message(text, code="nominations-not-on-ballot"))
    return warnings
