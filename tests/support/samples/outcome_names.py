"""Names of the outcomes in the generated gRPC code."""

from collections.abc import Sequence
from typing import Protocol


class Outcomes(Protocol):
    """A proto enum of outcomes."""

    def keys(self) -> Sequence[str]:
        """Return the names."""
        ...

    def values(self) -> Sequence[int]:
        """Return the numbers, in the order of the names."""
        ...


def outcome_name(outcomes: Outcomes, value: int) -> str:
    """Return an outcome's name without its prefix, such as ELECTION_CLOSED, or else OUTCOME_7."""
    names = dict(zip(outcomes.values(), outcomes.keys(), strict=True))
    prefix = names[0].removesuffix("UNSPECIFIED")
    return names.get(value, f"OUTCOME_{value}").removeprefix(prefix)
