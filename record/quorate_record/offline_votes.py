"""Votes that officers enter: a stack of paper ballots, and the totals of a show of hands."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple, Self, cast

from quorate_counting.definition import Definition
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
