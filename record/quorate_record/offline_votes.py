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
"""In one election."""
SALT_BYTES = 16


class Papers(NamedTuple):
    """Equal paper ballots.

    Attributes:
        vote: canonical JSON, as a voter casts it. An answer may also be `answers.SPOILT`.
        weight: of each; 1 if the election uses no weights.
        member: in a roll call, whose paper it is. Otherwise 0.
    """

    vote: bytes
    ballots: int = 1
    weight: int = 1
    member: int = 0


@dataclass(frozen=True, slots=True)
class PaperStack:
    """The attachment of `paper-ballots`. Its hash is in the audit log, so it has a random salt."""

    papers: tuple[Papers, ...]
    salt: bytes

    @property
    def written(self) -> bytes:
        """Its canonical JSON."""
        papers = [
            {"ballots": each.ballots, "vote": from_json(each.vote), "weight": each.weight}
            | ({"member": each.member} if each.member else {})
            for each in self.papers
        ]
        return to_json({"papers": papers, "salt": to_base64(self.salt)})

    @property
    def digest(self) -> bytes:
        """The SHA-256 of `written`."""
        return digest(self.written)

    @classmethod
    def read(cls, written: bytes) -> Self:
        """Parse canonical JSON. Raises ValueError. The votes are not checked."""
        return FieldReader.read(
            from_json(written),
            lambda f: cls(f.each("papers", _read_papers, 1, MAX_MARKS), f.data("salt", SALT_BYTES)),
        )


def _read_papers(fields: FieldReader) -> Papers:
    return Papers(
        to_json(fields.array("vote")),
        fields.integer("ballots", 1, MAX_MARKS),
        fields.integer("weight", 1),
        fields.integer("member", 1) if fields.has("member") else 0,
    )


class Hands(NamedTuple):
    """The totals of a show of hands: one for each choice, and then one for blank votes.

    It has exactly the measures that `measures_of` names. Any other is empty.
    """

    heads: tuple[int, ...] = ()
    weights: tuple[int, ...] = ()

    @property
    def voted(self) -> Headcount:
        """All hands. Without `heads` their number is 0; without `weights` each weighs 1."""
        return Headcount(sum(self.heads), sum(self.weights or self.heads))

    def exceeds(self, voting: Headcount) -> bool:
        """Return whether there are more hands, or more weight, than may vote."""
        return sum(self.heads) > voting.voters or sum(self.weights) > voting.weight

    def why_unfit(self, definition: Definition) -> str:
        """Return why the totals do not fit a vote that has `measures_of`, or ""."""
        question = definition.questions[0]
        measures = measures_of(definition)
        given = {name: totals for name, totals in self._asdict().items() if totals}
        if given.keys() != set(measures):
            return f"this vote needs exactly the totals by {' and by '.join(measures)}"
        if any(len(totals) != len(question.choices) + 1 for totals in given.values()):
            return "there must be a total for each choice, and then one for blank votes"
        if not question.blank and any(totals[-1] for totals in given.values()):
            return "this question can't be left blank"
        pairs = zip(self.heads, self.weights, strict=False)
        if any(weight < heads or (weight and not heads) for heads, weight in pairs):
            return "every hand weighs at least 1, and no weight comes without a hand"
        return ""

    def profile(self, question: Question, *, by_weight: bool) -> Profile:
        """Return one measure of totals that fit, as a count takes it."""
        answers = (*(pack(question, (choice,)) for choice in range(len(question.choices))), b"")
        totals = zip(answers, self.weights if by_weight else self.heads, strict=True)
        return {answer: total for answer, total in totals if total}

    def as_json(self) -> dict[str, object]:
        """Return the canonical form."""
        return {name: list(totals) for name, totals in self._asdict().items() if totals}

    @classmethod
    def read(cls, fields: FieldReader) -> Self:
        """Parse the canonical form. Raises MemberError."""
        return cls(*(_read_totals(fields, name) for name in cls._fields))


def _read_totals(fields: FieldReader, name: str) -> tuple[int, ...]:
    totals = fields.array(name, 1) if fields.has(name) else []
    if not all(type(each) is int and 0 <= each <= MAX_JSON_INT for each in totals):
        raise fields.error(name, "must have only whole numbers from 0")
    return tuple(cast("Sequence[int]", totals))


def measures_of(definition: Definition) -> tuple[str, ...]:
    """Return the fields of `Hands` that a vote's rules need, the one that it is counted in first.

    There are none unless the vote has one question, in which everybody chooses one answer.
    """
    question, *others = definition.questions
    if others or question.kind != "choosing" or question.max != 1:
        return ()
    quorum = question.quorum
    by = quorum.by if quorum and quorum.counts == "ballots" else ""
    if definition.is_weighted(question):
        needs_heads = question.heads_majority or by in {"heads", "both"}
        return ("weights", "heads") if needs_heads else ("weights",)
    return ("heads", "weights") if by in {"weight", "both"} else ("heads",)
