"""The officer's review of an election's write-ins: read them, preview the result, and sign.

`spellings.py` compares the names. A counted election's ballots never change, so the same
decisions give the result that the preview has shown.
"""

import json
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    GetResultsOutcome,
    LocalError,
    QuorateError,
    Results,
    SealedStage,
)
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.question_wording import wording
from quorate_counting.publishing.sentences import CountWording, Translate, untranslated
from quorate_counting.result import Result
from quorate_counting.write_ins import count_excess
from quorate_office.meetings.write_ins import confirm_reviewed
from quorate_office.refusal import Refused
from quorate_office.results.fetching import fetch_publication
from quorate_office.write_ins.spellings import (
    Decisions,
    WrittenQuestion,
    compare_spellings,
    find_doubts,
    find_problems,
)
from quorate_proto.signing.encoding import to_json
from quorate_record.resemblance import count_unlike
from quorate_record.write_in_review import MAX_REVIEW_BYTES, Accepted

MAX_MESSAGES = 20
"""The problems, and the warnings, that are reported at once."""

DecisionsById = Mapping[str, Decisions]
"""The decisions for each question, by its id."""


@dataclass(frozen=True, kw_only=True)
class Review:
    """An election's write-ins. `questions` has only those in which somebody wrote a name."""

    name: str
    meeting: str
    """The meeting whose vote it is, or ""."""
    is_final: bool
    results: Results
    publication: Publication
    questions: Sequence[WrittenQuestion]

    @property
    def is_signed(self) -> bool:
        """Whether an officer has reviewed them."""
        return bool(self.results.write_ins)

    def wording_of(self, question_id: str, gettext: Translate = untranslated) -> CountWording:
        """Return a question's wording, whose `figure` shows votes as its result does."""
        for question, result in self.publication.counted:
            if question.id == question_id:
                return wording(self.publication, question, result, gettext)
        raise KeyError(question_id)


class RefusedDecision(NamedTuple):
    """A spelling that is not decided, or cannot count as it is decided."""

    question_id: str
    spelling: str
    message: Message


class DecisionError(LocalError):
    """The decisions cannot be signed."""

    def __init__(self, refused: Sequence[RefusedDecision]) -> None:
        lines = [f"{entry.question_id}, {entry.spelling!r}: {entry.message}" for entry in refused]
        super().__init__("\n".join(lines))
        self.refused = refused


class Preview(NamedTuple):
    """The result that a review would give, with warnings about doubtful decisions."""

    publication: Publication
    decisions: DecisionsById
    """With the names as they will be signed."""
    warnings: Sequence[Message]

    def spellings_by_name(self, question_id: str) -> dict[str | None, list[str]]:
        """Return the spellings that count for each name, and last, under None, the invalid ones."""
        spellings = dict[str | None, list[str]]()
        for spelling, name in self.decisions[question_id].items():
            spellings.setdefault(name, []).append(spelling)
        if None in spellings:
            spellings[None] = spellings.pop(None)
        return spellings


def read_review(client: Client, name: str) -> Review:
    """Return an election's write-ins, reviewed or not. Raises NotFound and Refused."""
    election = client.get_election(name, as_officer=True)
    results = client.get_results(name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        problem = "write-ins can be reviewed only once the result is published"
        raise Refused(results.outcome.name, Message(problem, code="write-ins-too-early"))
    if election.HasField("delete_time"):
        problem = "the ballots are deleted, so their write-ins cannot be listed or reviewed"
        raise Refused("ELECTION_DELETED", Message(problem, code="write-ins-deleted"))

    publication = fetch_publication(client, name, results)
    votes_by_id = dict[str, dict[str, int]]()
    if any(result.write_ins for result in publication.results):
        for write_in in client.list_write_ins(name):
            votes_by_id.setdefault(write_in.question_id, {})[write_in.spelling] = write_in.votes
    questions = list[WrittenQuestion]()
    for question, result in zip(publication.definition.questions, publication.results, strict=True):
        if question.id in votes_by_id:
            questions.append(
                compare_spellings(question, result.withdrawn, votes_by_id[question.id])
            )

    is_final = False
    if election.sealed:
        is_final = client.get_sealed_election(name, e=election.sealed).stage == SealedStage.FINAL
    return Review(
        name=name,
        meeting=election.meeting,
        is_final=is_final,
        results=results,
        publication=publication,
        questions=questions,
    )


def require_open(review: Review) -> None:
    """Raise Refused unless there are write-ins that an officer can still review."""
    if not review.questions:
        problem = "nobody has written in a name"
        raise Refused("NO_WRITE_INS", Message(problem, code="write-ins-none"))
    if review.is_signed:
        problem = "the write-ins have been reviewed, and that cannot be changed"
        raise Refused("WRITE_INS_REVIEWED", Message(problem, code="write-ins-reviewed"))
    if review.is_final:
        problem = "the result is confirmed, so its write-ins cannot be reviewed any more"
        raise Refused("ACT_REFUSED", Message(problem, code="write-ins-too-late"))


def with_rest_invalid(review: Review, decisions: DecisionsById) -> DecisionsById:
    """Return the decisions, with every spelling that they lack as invalid."""
    completed = dict(decisions)
    for written in review.questions:
        question_id = written.question.id
        invalid = dict.fromkeys(spelling.text for spelling in written.spellings)
        completed[question_id] = {**invalid, **decisions.get(question_id, {})}
    return completed


def preview(client: Client, review: Review, decisions: DecisionsById) -> Preview:
    """Return what signing would do. Raises DecisionError, LocalError and InvalidRequest."""
    require_open(review)
    checked = _check_decisions(review, decisions)
    accepted = _accepted_in(checked)
    recounts = client.preview_write_ins(review.name, accepted)
    unlike_votes = dict[str, Mapping[str, int]]()
    excess_votes = dict[str, int]()
    warnings = list[Message]()
    for written in review.questions:
        question = written.question
        votes = {spelling.text: spelling.votes for spelling in written.spellings}
        unlike_votes[question.id] = count_unlike(question.choices, accepted[question.id], votes)
        recounted = Result.from_json(question, json.loads(recounts[question.id]))
        excess_votes[question.id] = count_excess(recounted, accepted[question.id], votes)
        warnings += find_doubts(written, checked[question.id])
    results = replace(
        review.results, write_ins=recounts, unlike_votes=unlike_votes, excess_votes=excess_votes
    )
    if len(warnings) > MAX_MESSAGES:
        more = len(warnings) - MAX_MESSAGES
        text = f"further spellings to check: {more}"
        warnings[MAX_MESSAGES:] = [Message(text, code="write-in-more-doubts", count=more)]
    return Preview(fetch_publication(client, review.name, results), checked, warnings)


def sign(
    client: Client, review: Review, decisions: DecisionsById, *, action_id: bytes | None = None
) -> ActionResult:
    """Record the review. With the same `action_id` it is safe to repeat. Raises as `preview`."""
    if not review.is_signed:  # otherwise the nodes know whether this is the same action again
        require_open(review)
    accepted = _accepted_in(_check_decisions(review, decisions))
    result = client.review_write_ins(review.name, accepted, act_id=action_id)
    if review.meeting and result.outcome == ActionOutcome.DONE:
        with suppress(QuorateError):  # the review stands, and a running desk tries this again
            confirm_reviewed(client, client.get_meeting(review.meeting))
    return result


def _check_decisions(review: Review, decisions: DecisionsById) -> DecisionsById:
    """Return the decisions with their names as they are signed. Raises DecisionError."""
    checked = dict[str, Decisions]()
    refused = list[RefusedDecision]()
    for written in review.questions:
        question_id = written.question.id
        given = decisions.get(question_id, {})
        names = dict[str, str | None]()
        undecided = list[str]()
        for spelling in written.spellings:
            if spelling.text not in given:
                undecided.append(spelling.text)
                continue
            typed = given[spelling.text]
            names[spelling.text] = None if typed is None else written.name_for(typed)
        checked[question_id] = names

        if undecided:
            count = len(undecided)
            text = f"decide whom this counts for; spellings without a decision: {count}"
            message = Message(text, code="write-in-undecided", count=count)
            refused.append(RefusedDecision(question_id, undecided[0], message))
        for problem in find_problems(written, names):
            refused.append(RefusedDecision(question_id, problem.spelling, problem.message))
    if refused:
        raise DecisionError(refused[:MAX_MESSAGES])
    return checked


def _accepted_in(decisions: DecisionsById) -> Accepted:
    """Return the spellings that count. Raises LocalError if they cannot fit into one action."""
    accepted = dict[str, dict[str, str]]()
    for question_id, names in decisions.items():
        accepted[question_id] = {text: name for text, name in names.items() if name is not None}
    # This is a lower bound. The nodes add the recount, and have the last word.
    if len(to_json(accepted)) > MAX_REVIEW_BYTES:
        raise local_error(
            "too many spellings are accepted for one signed action; mark as invalid those that "
            "cannot affect the outcome",
            code="write-ins-too-large",
        )
    return accepted
