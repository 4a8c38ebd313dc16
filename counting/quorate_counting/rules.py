"""The decision rules of statutes: quorums, majorities and thresholds.

A quorum is the turnout that any decision needs. A majority is the votes that a motion or a
candidate needs. For example, `majority = { at_least = "2/3", of = "ballots" }` needs 67 of 100
ballots. This module reads such rules and computes the number needed; `decision.py` applies them.

1. A rule compares a count with an exact fraction of a *base*, such as all ballots. The count must
   be "at least" or "more than" that. A quorum may be a fixed number instead.
2. A rule is applied by computing the whole number that is needed. Nothing is rounded to a
   percentage.
3. At least one vote is always needed, so nothing is decided by nobody.
"""

import re
from dataclasses import dataclass
from typing import Literal, NamedTuple, cast

from quorate_counting.fields import Fields, QuestionError, read_table

MAX_NUMBER = 2**53 - 1
"""The largest integer that is interoperable in JSON."""
_FRACTION = re.compile(r"([0-9]{1,6}) ?/ ?([0-9]{1,6})")
_RATIO = re.compile(r"([1-9][0-9]{0,2}):([1-9][0-9]{0,2})")
_RECUSAL_ID = re.compile(r"([1-9][0-9]{0,3})-of-([1-9][0-9]{0,3})-without-conflict")
_COMPARISONS = ("at_least", "more_than")

Base = Literal["yes+no", "yes+no+invalid", "ballots", "present", "entitled"]
"""What a majority is a share of.

- "yes+no": the yes and no votes. When voters choose among candidates, the valid ballots.
- "yes+no+invalid": those and the invalid ballots.
- "ballots": all ballots returned, even abstentions and blank ones.
- "present": only in a meeting, the members who may vote there, in person or by proxy.
- "entitled": everybody who may vote.
"""
_BASES: dict[str, Base] = {
    "yes+no": "yes+no",
    "yes+no+invalid": "yes+no+invalid",
    "ballots": "ballots",
    "present": "present",
    "entitled": "entitled",
}
"""Each base by its name in a definition."""
_ELECTION_BASES: dict[str, Base] = {"valid": "yes+no", "valid+invalid": "yes+no+invalid"}
"""Further names for bases, in an election of people."""


class Headcount(NamedTuple):
    """A number of voters ("heads"), and the sum of their weights."""

    voters: int = 0
    weight: int = 0


class Presence(NamedTuple):
    """The attendance of a meeting, for one vote.

    Attributes:
        members: everybody who could attend.
        present: the members who are there in person.
        represented: the absent members who gave a proxy to somebody who is there.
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
        return {name: list(getattr(self, name)) for name in self._fields}

    @classmethod
    def from_json(cls, value: object) -> "Presence":
        """Parse the canonical form. Raises QuestionError."""
        fields = read_table(value, "presence", cls._fields, "{ members = [40, 40], ... }")
        headcounts = [_read_headcount(fields, f"presence.{name}") for name in cls._fields]
        return cls(*headcounts)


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
        needed = self.numerator
        has_remainder = False
        if self.denominator:
            needed = base * self.numerator // self.denominator
            has_remainder = base * self.numerator % self.denominator != 0
        if has_remainder or self.more_than:
            needed += 1
        return max(1, needed)

    def as_json(self) -> dict[str, object]:
        """Return the canonical form."""
        value = f"{self.numerator}/{self.denominator}" if self.denominator else self.numerator
        comparison = "more_than" if self.more_than else "at_least"
        return {comparison: value}

    @classmethod
    def from_json(cls, value: object, name: str = "threshold") -> "Threshold":
        """Parse a fraction of the votes. Raises QuestionError."""
        fields = read_table(value, name, _COMPARISONS, '{ at_least = "5/100" }')
        return _read_threshold(fields, name)


MORE_THAN_HALF = Threshold(1, 2, more_than=True)


@dataclass(frozen=True, slots=True)
class Majority:
    """The votes that a motion or a candidate needs: a `threshold` of the base that `of` names."""

    threshold: Threshold = MORE_THAN_HALF
    of: Base = "yes+no"

    def as_json(self) -> dict[str, object]:
        """Return the canonical form."""
        fields = self.threshold.as_json()
        if self.of != "yes+no":
            fields["of"] = self.of
        return fields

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
        base_name = fields.get(f"{name}.of", "yes+no")
        if not isinstance(base_name, str) or base_name not in bases:
            suggestions = list(bases)
            if elects:  # "yes+no" is accepted there, but "valid" is clearer
                suggestions = [base for base in bases if not base.startswith("yes")]
            quoted_names = ", ".join(f'"{base}"' for base in suggestions)
            raise QuestionError(f"{name}.of: must be one of {quoted_names}")
        return cls(_read_threshold(fields, name, default=MORE_THAN_HALF), bases[base_name])


@dataclass(frozen=True, slots=True)
class Quorum:
    """The turnout that a decision needs.

    Attributes:
        threshold: a fraction of everybody entitled, or a fixed number.
        by: whether it applies to the number of voters ("heads"), to their weight, or to both.
        counts: who counts towards it. "ballots" are all that were returned, even blank and invalid
            ones. In a meeting, "present" are the members who are there in person, and
            "represented" adds those who are there by proxy.
    """

    threshold: Threshold
    by: Literal["heads", "weight", "both"] = "heads"
    counts: Literal["ballots", "present", "represented"] = "ballots"

    def as_json(self) -> dict[str, object]:
        """Return the canonical form."""
        fields = self.threshold.as_json()
        if self.by != "heads":
            fields["by"] = self.by
        if self.counts != "ballots":
            fields["counts"] = self.counts
        return fields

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


class Recusal(NamedTuple):
    """Only `voters` of a committee's `size` members decide a motion. The others have a conflict.

    No count depends on it, since the voters are the whole electorate. The motion's id states it.
    So it is signed, every reader of the result has it, and no erasure changes it.
    """

    voters: int
    size: int

    @classmethod
    def of(cls, question_id: str) -> "Recusal | None":
        """Return the recusal that a question's id states, if any."""
        match = _RECUSAL_ID.fullmatch(question_id)
        if match is None:
            return None
        recusal = cls(int(match[1]), int(match[2]))
        return recusal if recusal.is_allowed else None

    @property
    def question_id(self) -> str:
        """The id that `of` reads."""
        return f"{self.voters}-of-{self.size}-without-conflict"

    @property
    def left_out(self) -> int:
        """The number of members with a conflict."""
        return self.size - self.voters

    @property
    def is_allowed(self) -> bool:
        """Whether it leaves out fewer than half, so that the others can be a majority of all."""
        return 0 < self.left_out < self.voters

    @property
    def majority_of_all(self) -> Majority:
        """The share of the voters that is more than half of the whole committee."""
        return Majority(Threshold(MORE_THAN_HALF.needed(self.size), self.voters), "entitled")


def read_ratio(value: object, name: str) -> tuple[int, int]:
    """Parse a supermajority such as "3:1". Raises QuestionError."""
    match = _RATIO.fullmatch(value) if isinstance(value, str) else None
    if not match or int(match[1]) < int(match[2]):
        raise QuestionError(
            f'{name}: must be a ratio of at least 1:1, such as "3:1"', code="ratio-invalid"
        )
    return int(match[1]), int(match[2])


def _read_headcount(fields: Fields, name: str) -> Headcount:
    """Parse `[voters, weight]`. Every voter has a weight of at least 1."""
    value = fields.get(name)
    pair = cast("list[int]", value) if isinstance(value, list) else []
    if [type(number) for number in pair] == [int, int]:
        voters, weight = pair
        if 0 <= voters <= weight <= MAX_NUMBER:
            return Headcount(voters, weight)
    raise QuestionError(f"{name}: must be a number of members and their weight")


def _read_threshold(
    fields: Fields, name: str, *, default: Threshold | None = None, may_be_number: bool = False
) -> Threshold:
    """Parse the `at_least` or `more_than` of the table `name`."""
    comparisons = [key for key in _COMPARISONS if f"{name}.{key}" in fields]
    if not comparisons and default:
        return default
    if len(comparisons) != 1:
        raise QuestionError(f"{name}: needs either at_least or more_than", code="amount-missing")

    path = f"{name}.{comparisons[0]}"
    more_than = comparisons[0] == "more_than"
    value = fields[path]
    if may_be_number and type(value) is int:
        if not 1 <= value <= MAX_NUMBER:
            raise QuestionError(
                f"{path}: must be 1 or more; leave the {name} out to have none", code="quorum-zero"
            )
        return Threshold(value, more_than=more_than)

    match = _FRACTION.fullmatch(value) if isinstance(value, str) else None
    if not match:
        number_hint = ", or a whole number without quotes" if may_be_number else ""
        raise QuestionError(
            f'{path}: must be an exact fraction in quotes, such as "2/3" or "5/100"{number_hint}',
            code="fraction-invalid",
        )
    numerator = int(match[1])
    denominator = int(match[2])
    if not 0 < numerator <= denominator:
        raise QuestionError(
            f"{path}: must be above 0 and at most 1, and {value} is not", code="fraction-range"
        )
    if more_than and numerator == denominator:
        raise QuestionError(
            f'{path}: more than all is impossible; write at_least = "1/1"', code="more-than-all"
        )
    return Threshold(numerator, denominator, more_than)
