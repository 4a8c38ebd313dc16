"""The content of the action `write-ins`, an officer's review of the names that voters wrote.

The action lists the accepted spellings, and also the results that follow from them. So the officer
signs what they saw, and a result can be shown without the ballots, even after their deletion. The
nodes, and every audit of the full record, compute those results again with `count_review`.

`quorate_counting.write_ins` has the rules of the count.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple, cast

from quorate_counting.definition import MAX_QUESTIONS
from quorate_counting.write_ins import CountInput, list_spellings, recount
from quorate_proto.signing.confusables import MAX_NAME_BYTES
from quorate_proto.signing.encoding import FieldReader, from_json, to_json

MAX_REVIEW_BYTES = 15 << 10
"""The JSON of all questions' reviews. It leaves room for the rest of an action's object."""

Accepted = Mapping[str, Mapping[str, str]]
"""By question id, the name for each accepted spelling."""


class QuestionReview(NamedTuple):
    """The review of one question. `result` is the recount, as canonical JSON."""

    question: str
    accepted: tuple[tuple[str, str], ...]
    """Each accepted spelling with its name, in the order of the spellings."""
    result: bytes

    def as_json(self) -> dict[str, object]:
        """Return its entry in the action's field `questions`."""
        return {
            "accepted": [list(pair) for pair in self.accepted],
            "question": self.question,
            "result": from_json(self.result),
        }


Review = tuple[QuestionReview, ...]
"""The reviews of all questions that have a written name, in the order of the definition."""


def read_review(fields: FieldReader) -> Review:
    """Read the field `questions` of the action. Raises MemberError."""
    return fields.each("questions", _read_question_review, 1, MAX_QUESTIONS)


def accepted_in(review: Review) -> Accepted:
    """Return the officer's decisions in a review, without their results."""
    return {entry.question: dict(entry.accepted) for entry in review}


def results_in(review: Review) -> dict[str, bytes]:
    """Return a review's results by question id. They have no spellings."""
    return {entry.question: entry.result for entry in review}


def count_review(count_inputs: Iterable[CountInput], accepted: Accepted) -> Review:
    """Return the review that accepts these spellings and no others. Raises ValueError."""
    review: list[QuestionReview] = []
    for count_input in count_inputs:
        question = count_input.question
        if not list_spellings(question, count_input.profile):
            continue
        name_by_spelling = accepted.get(question.id, {})
        try:
            result = recount(count_input, name_by_spelling)
        except ValueError as error:
            raise ValueError(f"question {question.id}: {error}") from None
        pairs = tuple(sorted(name_by_spelling.items()))
        review.append(QuestionReview(question.id, pairs, result.canonical(question)))

    if not review:
        raise ValueError("no ballot has a written name")
    if not accepted.keys() <= results_in(tuple(review)).keys():
        raise ValueError("it names a question in which no ballot has a written name")
    return tuple(review)


def write_review(review: Review) -> bytes:
    """Return a review as a JSON object with the field `questions`. Raises ValueError."""
    written = to_json({"questions": [entry.as_json() for entry in review]})
    if len(written) > MAX_REVIEW_BYTES:
        raise ValueError(
            f"the accepted spellings take {len(written)} bytes, and {MAX_REVIEW_BYTES} are "
            "allowed; mark as invalid those that cannot affect the outcome"
        )
    return written


def _read_question_review(fields: FieldReader) -> QuestionReview:
    return QuestionReview(
        question=fields.text("question", MAX_NAME_BYTES, least=1),
        accepted=tuple(_read_pair(fields, entry) for entry in fields.array("accepted")),
        result=to_json(fields.mapping("result")),
    )


def _read_pair(fields: FieldReader, entry: object) -> tuple[str, str]:
    match cast("Sequence[object]", entry):
        case [str(spelling), str(name)]:
            return spelling, name
        case _:
            raise fields.error("accepted", "must be pairs of a spelling and a name")
