"""Votes that officers enter: a stack of paper ballots, and the totals of a show of hands."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple, Self, cast

from quorate_counting.answers import Profile, pack
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_counting.rules import Headcount
from quorate_proto.signing.encoding import (
    MAX_JSON_INT,
    FieldReader,
    digest,
    from_json,
    to_base64,
    to_json,
)

MAX_MARKS = 10_000
"""The most voters who can be marked for a paper ballot in one election."""
SALT_BYTES = 16


class Papers(NamedTuple):
    """A number of paper ballots with the same vote and weight.

    Attributes:
        vote: canonical JSON, as a voter casts it. An answer may also be `answers.SPOILT`.
        ballots: the number of these papers.
        weight: the weight of each; 1 if the election uses no weights.
        member: in a roll call, the number of the member whose paper it is. Otherwise 0.
    """

    vote: bytes
    ballots: int = 1
    weight: int = 1
    member: int = 0


@dataclass(frozen=True, slots=True)
class PaperStack:
    """The attachment of the action `paper-ballots`.

    Its hash is in the audit log. The random salt keeps anybody from guessing the votes from it.
    """

    papers: tuple[Papers, ...]
    salt: bytes

    @property
    def written(self) -> bytes:
        """Its canonical JSON."""
        papers = [_papers_json(equal_papers) for equal_papers in self.papers]
        return to_json({"papers": papers, "salt": to_base64(self.salt)})

    @property
    def digest(self) -> bytes:
        """The SHA-256 of `written`."""
        return digest(self.written)

    @classmethod
    def read(cls, written: bytes) -> Self:
        """Parse canonical JSON. Raises ValueError. The votes are not checked."""
        return FieldReader.read(from_json(written), cls._parse)

    @classmethod
    def _parse(cls, fields: FieldReader) -> Self:
        papers = fields.each("papers", _read_papers, 1, MAX_MARKS)
        return cls(papers, fields.data("salt", SALT_BYTES))


def _papers_json(papers: Papers) -> dict[str, object]:
    fields = {"ballots": papers.ballots, "vote": from_json(papers.vote), "weight": papers.weight}
    if papers.member:
        fields["member"] = papers.member
    return fields


def _read_papers(fields: FieldReader) -> Papers:
    return Papers(
        vote=to_json(fields.array("vote")),
        ballots=fields.integer("ballots", 1, MAX_MARKS),
        weight=fields.integer("weight", 1),
        member=fields.integer("member", 1) if fields.has("member") else 0,
    )


class Hands(NamedTuple):
    """The totals of a show of hands: one for each choice, and then one for blank votes.

    A *measure* is a way to count: by `heads` or by `weights`. Exactly the measures that
    `measures_of` names for the vote have totals. The other one is empty.
    """

    heads: tuple[int, ...] = ()
    weights: tuple[int, ...] = ()

    @property
    def voted(self) -> Headcount:
        """The total of all hands.

        Without totals by `heads`, the number of voters is 0. Without `weights`, each hand weighs 1.
        """
        return Headcount(sum(self.heads), sum(self.weights or self.heads))

    def exceeds(self, voting: Headcount) -> bool:
        """Return whether there are more hands, or more weight, than may vote."""
        return sum(self.heads) > voting.voters or sum(self.weights) > voting.weight

    def why_unfit(self, definition: Definition) -> str:
        """Return why the totals do not fit a vote, or "". The vote must allow a show of hands."""
        question = definition.questions[0]
        measures = measures_of(definition)
        entered = {name: totals for name, totals in self._asdict().items() if totals}
        if entered.keys() != set(measures):
            return f"this vote needs exactly the totals by {' and by '.join(measures)}"
        if any(len(totals) != len(question.choices) + 1 for totals in entered.values()):
            return "there must be a total for each choice, and then one for blank votes"
        if not question.blank and any(totals[-1] for totals in entered.values()):
            return "this question can't be left blank"
        for heads, weight in zip(self.heads, self.weights, strict=False):
            if weight < heads or (weight and not heads):
                return "every hand weighs at least 1, and no weight comes without a hand"
        return ""

    def profile(self, question: Question, *, by_weight: bool) -> Profile:
        """Return the total of each answer in one measure. The totals must pass `why_unfit`."""
        answers = [pack(question, (choice,)) for choice in range(len(question.choices))]
        answers.append(b"")  # the blank answer
        totals = self.weights if by_weight else self.heads
        return {answer: total for answer, total in zip(answers, totals, strict=True) if total}

    def as_json(self) -> dict[str, object]:
        """Return the canonical form."""
        return {name: list(totals) for name, totals in self._asdict().items() if totals}

    @classmethod
    def read(cls, fields: FieldReader) -> Self:
        """Parse the canonical form. Raises MemberError."""
        return cls(heads=_read_totals(fields, "heads"), weights=_read_totals(fields, "weights"))


def _read_totals(fields: FieldReader, name: str) -> tuple[int, ...]:
    totals = fields.array(name, 1) if fields.has(name) else []
    if not all(type(total) is int and 0 <= total <= MAX_JSON_INT for total in totals):
        raise fields.error(name, "must have only whole numbers from 0")
    return tuple(cast("Sequence[int]", totals))


def measures_of(definition: Definition) -> tuple[str, ...]:
    """Return the fields of `Hands` that a vote's rules need. It is counted in the first one.

    There are none unless the vote has one question, in which everybody chooses one listed answer.
    """
    question, *other_questions = definition.questions
    if other_questions or question.kind != "choosing" or question.max != 1 or question.write_ins:
        return ()
    quorum = question.quorum
    quorum_measure = quorum.by if quorum and quorum.counts == "ballots" else ""
    if definition.is_weighted(question):
        needs_heads = question.heads_majority or quorum_measure in {"heads", "both"}
        return ("weights", "heads") if needs_heads else ("weights",)
    return ("heads", "weights") if quorum_measure in {"weight", "both"} else ("heads",)
