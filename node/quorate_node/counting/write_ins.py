"""The work on all ballots that a review of write-ins needs, for a thread or a child process."""

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from quorate_counting.write_ins import CountInput, list_spellings
from quorate_record.write_in_review import Accepted, count_review, write_review


class Spelling(NamedTuple):
    """A distinct text that voters wrote for a question, with its votes."""

    question_id: str
    spelling: str
    votes: int


def review_task(count_inputs: Iterable[CountInput], accepted: Accepted | None) -> Mapping[str, Any]:
    """Return `spellings`, or for accepted spellings the `review` or an `error`, as JSON values."""
    if accepted is not None:
        try:
            return {"review": write_review(count_review(count_inputs, accepted)).decode()}
        except ValueError as error:
            return {"error": str(error)}

    spellings: list[Spelling] = []
    for question, profile, _, _ in count_inputs:
        for spelling, votes in list_spellings(question, profile).items():
            spellings.append(Spelling(question.id, spelling, votes))
    return {"spellings": spellings}
