"""One voter's ballot paper, whether it is filled in at a prompt or from the arguments."""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field

from quorate_client import ElectionDetails
from quorate_counting import Answer, Question
from quorate_counting.paper import complete, named_choices
from quorate_counting.publishing.secrecy_notices import write_in_notice


@dataclass(frozen=True, slots=True)
class Paper:
    """Everything on one voter's ballot paper besides the questions."""

    description: str = ""
    seed: str = ""
    """Sets this voter's order of shuffled choices."""
    withdrawn: Mapping[str, Collection[int]] = field(default_factory=dict[str, Collection[int]])
    """The candidates who have withdrawn, by question id."""
    fetch_attachment: Callable[[str], bytes] | None = None
    """Returns an attachment by its hash."""
    weight_unit: str = ""
    has_secret_shares: bool = False
    """Whether it is a secret ballot with unequal weights."""
    notices_seen: int = 0
    """The number of officers' notices that the voter has been shown."""
    reload: Callable[[], ElectionDetails] | None = None
    """Fetches the election again, to find notices and withdrawals that came meanwhile."""

    @property
    def write_in_notice(self) -> str:
        """What a written name gives away."""
        return write_in_notice(has_secret_shares=self.has_secret_shares)

    def withdrawn_from(self, question: Question) -> Collection[int]:
        """Return the candidates who have withdrawn from a question."""
        return self.withdrawn.get(question.id, ())

    def completed(
        self, questions: Sequence[Question], vote: Sequence[Answer]
    ) -> tuple[Answer, ...]:
        """Return a vote that meets every minimum in spite of withdrawals."""
        return tuple(
            complete(question, answer, self.withdrawn_from(question))
            for question, answer in zip(questions, vote, strict=True)
        )

    def names_withdrawn(self, questions: Sequence[Question], vote: Sequence[Answer]) -> bool:
        """Return whether a vote names a withdrawn candidate."""
        return any(
            named_choices(question, answer) & set(self.withdrawn_from(question))
            for question, answer in zip(questions, vote, strict=True)
        )


EMPTY_PAPER = Paper()
