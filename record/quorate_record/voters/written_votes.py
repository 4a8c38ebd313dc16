"""Whom the names that one voter has written in count for, after the review of write-ins."""

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from quorate_counting.answers import Answer, listed_votes, pack
from quorate_counting.questions import Question
from quorate_counting.written_names import written_votes
from quorate_record.resemblance import find_unlike
from quorate_record.write_in_review import Accepted


class WrittenVote(NamedTuple):
    """A name on a voter's ballot.

    Attributes:
        question: the question's id.
        reviewed: an officer has decided whom it means.
        counts_for: that name; None before the review, and if the review has voided it.
        unlike: the spelling does not clearly resemble that name.
        exceeds_limit: with it, the ballot gives that name more votes than it may.
    """

    question: str
    spelling: str
    reviewed: bool = False
    counts_for: str | None = None
    unlike: bool = False
    exceeds_limit: bool = False

    @property
    def is_doubtful(self) -> bool:
        """Whether the review may have gone against the voter's intent."""
        return self.reviewed and (self.counts_for is None or self.unlike)

    def __str__(self) -> str:
        vote = f'Your vote for "{self.spelling}"'
        if not self.reviewed:
            return f"{vote} counts for nobody until an officer has reviewed the write-ins."
        if self.counts_for is None:
            return f"{vote} was declared void, and counts for nobody."
        if self.exceeds_limit:
            return (
                f"{vote} was taken for {self.counts_for}. Your ballot then gives that person more "
                "votes than allowed, and the excess is void."
            )
        return f"{vote} counts for {self.counts_for}."


def find_written_votes(
    question: Question, answer: Answer, accepted: Accepted
) -> Iterator[WrittenVote]:
    """Yield the written names of a valid answer. `accepted` is empty before the review."""
    if not question.write_ins:
        return
    name_by_spelling = accepted.get(question.id)
    unlike = find_unlike(question.choices, name_by_spelling or {})
    most_votes = question.best if question.counting_method.cumulative else 1
    votes_by_name = Counter[str | None]()
    for choice, votes in listed_votes(question, pack(question, answer)).items():
        votes_by_name[question.choices[choice]] = votes

    for spelling, votes in written_votes(answer).items():
        if name_by_spelling is None:
            yield WrittenVote(question.id, spelling)
            continue
        name = name_by_spelling.get(spelling)  # a review voids all that it does not accept
        votes_by_name[name] += votes
        exceeds_limit = name is not None and votes_by_name[name] > most_votes
        yield WrittenVote(
            question=question.id,
            spelling=spelling,
            reviewed=True,
            counts_for=name,
            unlike=spelling in unlike,
            exceeds_limit=exceeds_limit,
        )
