"""The decision rules of statutes: quorums, majorities and thresholds.

1. A rule has a count, a base, an exact fraction, and "at least" or "more than".
2. A rule is applied by computing the whole number that is needed. Nothing is rounded to a
   percentage.
3. At least one vote is always needed, so nothing is decided by nobody.
"""

import re
from dataclasses import dataclass
from typing import Literal, NamedTuple, cast

from quorate_counting.fields import Fields, QuestionError, read_table

MAX_NUMBER = 2**53 - 1
_FRACTION = re.compile(r"([0-9]{1,6}) ?/ ?([0-9]{1,6})")
_RATIO = re.compile(r"([1-9][0-9]{0,2}):([1-9][0-9]{0,2})")
_COMPARISONS = ("at_least", "more_than")

Base = Literal["yes+no", "yes+no+invalid", "ballots", "present", "entitled"]
"""What a majority is a share of. When electing people, "yes+no" means the valid ballots.

"present" exists only in a meeting: the members who may vote there, in person or by proxy.
"""
_BASES: dict[str, Base] = {
    "yes+no": "yes+no",
    "yes+no+invalid": "yes+no+invalid",
    "ballots": "ballots",
    "present": "present",
    "entitled": "entitled",
}
_ELECTION_BASES: dict[str, Base] = {"valid": "yes+no", "valid+invalid": "yes+no+invalid"}


class Headcount(NamedTuple):
    """Voters, and the sum of their weights."""

    voters: int = 0
    weight: int = 0


class Presence(NamedTuple):
    """The attendance of a meeting, for one vote.

    Attributes:
        members: everybody who could attend.
        present: the members who are there in person.
        represented: the absent members whose proxy's holder is there.
        excluded: the members who are excluded from this vote, whether they attend or not.
        voting: the members who are present or represented, and whose ballot may be cast.
    """

    members: Headcount = Headcount()
    present: Headcount = Headcount()
    represented: Headcount = Headcount()
    excluded: Headcount = Headcount()
    voting: Headcount = Headcount()

    @property
    def attending(self) -> Headcount:
        """The members who are present or represented."""
        present = self.present
        represented = self.represented
        return Headcount(present.voters + represented.voters, present.weight + represented.weight)

    @property
    def entitled(self) -> Headcount:
        """The members who could vote if they attended."""
        members = self.members
        excluded = self.excluded
        return Headcount(members.voters - excluded.voters, members.weight - excluded.weight)

    def as_json(self) -> dict[str, object]:
        """Return the canonical form: heads and weight for each field."""
        return {name: list(each) for name, each in zip(self._fields, self, strict=True)}

    @classmethod
    def from_json(cls, value: object) -> "Presence":
        """Parse the canonical form. Raises QuestionError."""
        fields = read_table(value, "presence", cls._fields, "{ members = [40, 40], ... }")
        return cls(*(_read_headcount(fields, f"presence.{name}") for name in cls._fields))


@dataclass(frozen=True, slots=True)
class Threshold:
    """At least, or more than, a fraction of some base.

    Without a denominator, `numerator` is a fixed number and the base does not matter.
    """

    numerator: int
    denominator: int | None = None
    more_than: bool = False

    def needed(self, base: int) -> int:
        """Return the smallest count that meets the threshold."""
        whole = self.numerator
        rest = 0
        if self.denominator:
            share = base * self.numerator
            whole = share // self.denominator
            rest = share % self.denominator
        return max(1, whole + bool(rest or self.more_than))

    def as_json(self) -> dict[str, object]:
        """Return the canonical form."""
        value = f"{self.numerator}/{self.denominator}" if self.denominator else self.numerator
        return {_COMPARISONS[self.more_than]: value}

    @classmethod
    def from_json(cls, value: object, name: str = "threshold") -> "Threshold":
        """Parse a fraction of the votes. Raises QuestionError."""
        return _read_threshold(
            read_table(value, name, _COMPARISONS, '{ at_least = "5/100" }'), name
        )


MORE_THAN_HALF = Threshold(1, 2, more_than=True)


@dataclass(frozen=True, slots=True)
class Majority:
    """The votes that a motion or a candidate needs."""

    threshold: Threshold = MORE_THAN_HALF
    of: Base = "yes+no"

    def as_json(self) -> dict[str, object]:
        """Return the canonical form."""
        return self.threshold.as_json() | ({} if self.of == "yes+no" else {"of": self.of})

    @classmethod
    def from_json(
        cls, value: object, *, elects: bool = False, name: str = "majority"
    ) -> "Majority":
        """Parse a majority. Raises QuestionError.

        `elects` says that ballots name people, so that "valid" is a clear name for a base.
        """
        if isinstance(value, dict) and "casting_vote" in value:
            raise QuestionError(f"{name}: write casting_vote = true on a line of its own")
        fields = read_table(value, name, (*_COMPARISONS, "of"), '{ at_least = "2/3" }')
        bases = _ELECTION_BASES | _BASES if elects else _BASES
        of = fields.get(f"{name}.of", "yes+no")
        if not isinstance(of, str) or of not in bases:
            names = (f'"{each}"' for each in bases if not (elects and each.startswith("yes")))
            raise QuestionError(f"{name}.of: must be one of {', '.join(names)}")
        return cls(_read_threshold(fields, name, default=MORE_THAN_HALF), bases[of])


@dataclass(frozen=True, slots=True)
class Quorum:
    """How many must take part.

    It `counts` the ballots returned, blank and invalid ones included. In a meeting it may count the
    members "present" in person instead, or those present or "represented".
    """

    threshold: Threshold
    by: Literal["heads", "weight", "both"] = "heads"
    counts: Literal["ballots", "present", "represented"] = "ballots"

    def as_json(self) -> dict[str, object]:
        """Return the canonical form."""
        fields = self.threshold.as_json() | ({} if self.by == "heads" else {"by": self.by})
        return fields | ({} if self.counts == "ballots" else {"counts": self.counts})

    @classmethod
    def from_json(cls, value: object) -> "Quorum":
        """Parse a quorum. Raises QuestionError."""
        example = '{ at_least = "1/3" } or { at_least = 20 }'
        fields = read_table(value, "quorum", (*_COMPARISONS, "by", "counts"), example)
        threshold = _read_threshold(fields, "quorum", may_be_number=True)
        by = fields.get("quorum.by", "heads")
        if by not in ("heads", "weight", "both"):
            raise QuestionError('quorum.by: must be "heads", "weight" or "both"')
        if by == "both" and not threshold.denominator:
            raise QuestionError(
                'quorum.by: "both" needs a fraction, such as "1/2", not a number',
                code="quorum-needs-share",
            )
        counts = fields.get("quorum.counts", "ballots")
        if counts not in ("ballots", "present", "represented"):
            raise QuestionError('quorum.counts: must be "ballots", "present" or "represented"')
        return cls(threshold, by, counts)


def read_ratio(value: object, name: str) -> tuple[int, int]:
    """Parse a supermajority such as "3:1". Raises QuestionError."""
    match = _RATIO.fullmatch(value) if isinstance(value, str) else None
    if not match or int(match[1]) < int(match[2]):
        raise QuestionError(
            f'{name}: must be a ratio of at least 1:1, such as "3:1"', code="ratio-invalid"
        )
    return int(match[1]), int(match[2])


def _read_headcount(fields: Fields, name: str) -> Headcount:
    value = fields.get(name)
    pair = cast("list[int]", value) if isinstance(value, list) else []
    if [type(each) for each in pair] != [int, int] or not 0 <= pair[0] <= pair[1] <= MAX_NUMBER:
        raise QuestionError(f"{name}: must be a number of members and their weight")
    return Headcount(*pair)


def _read_threshold(
    fields: Fields, name: str, *, default: Threshold | None = None, may_be_number: bool = False
) -> Threshold:
    given = [key for key in _COMPARISONS if f"{name}.{key}" in fields]
    if not given and default:
        return default
    if len(given) != 1:
        raise QuestionError(f"{name}: needs either at_least or more_than", code="amount-missing")
    place = f"{name}.{given[0]}"
    more_than = given[0] == "more_than"
    value = fields[place]
    if may_be_number and type(value) is int:
        if not 1 <= value <= MAX_NUMBER:
            raise QuestionError(
                f"{place}: must be 1 or more; leave the {name} out to have none", code="quorum-zero"
            )
        return Threshold(value, more_than=more_than)
    match = _FRACTION.fullmatch(value) if isinstance(value, str) else None
    if not match:
        number = ", or a whole number without quotes" if may_be_number else ""
        raise QuestionError(
            f'{place}: must be an exact fraction in quotes, such as "2/3" or "5/100"{number}',
            code="fraction-invalid",
        )
    numerator = int(match[1])
    denominator = int(match[2])
    if not 0 < numerator <= denominator:
        raise QuestionError(
            f"{place}: must be above 0 and at most 1, and {value} is not", code="fraction-range"
        )
    if more_than and numerator == denominator:
        raise QuestionError(
            f'{place}: more than all is impossible; write at_least = "1/1"', code="more-than-all"
        )
    return Threshold(numerator, denominator, more_than)
