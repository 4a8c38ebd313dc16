"""The phase of an election that each answer reveals.

The state machine checks a request in the order of the proto's enum. So a rejection shows that all
earlier checks passed: ALREADY_CAST, for example, comes only while the election is open.

ELECTION_CLOSED shows only that the election exists. A request is on time if both the cluster's
clock and its node's clock are before the end. So one node may give that answer a moment before
the election closes.
"""

import enum
from typing import NamedTuple

from quorate_operations.chaos.run.records import CallKind, Op


class Phase(enum.Enum):
    """The phase of an election when a call took effect. EXISTS means open or closed."""

    ABSENT = "not there"
    EXISTS = "there"
    OPEN = "open"
    CLOSED = "closed"

    def covers(self, actual: "Phase") -> bool:
        """Return whether this phase can be observed of an election in the phase `actual`."""
        if self is Phase.EXISTS:
            return actual is not Phase.ABSENT
        return self is actual


class Observation(NamedTuple):
    """A call, and the phase that its answer reveals."""

    phase: Phase
    op: Op


_PHASES: dict[tuple[CallKind, str], Phase] = {
    ("election", "NOT_FOUND"): Phase.ABSENT,
    ("election", "OPEN"): Phase.OPEN,
    ("election", "CLOSED"): Phase.CLOSED,
    ("results", "ELECTION_NOT_FOUND"): Phase.ABSENT,
    ("results", "ELECTION_OPEN"): Phase.OPEN,
    ("results", "AVAILABLE"): Phase.CLOSED,
    ("check", "ELECTION_NOT_FOUND"): Phase.ABSENT,
    ("check", "COUNTED"): Phase.EXISTS,
    ("check", "NOT_COUNTED_YET"): Phase.OPEN,
    ("check", "NOT_COUNTED"): Phase.CLOSED,
    ("cast", "ELECTION_NOT_FOUND"): Phase.ABSENT,
    ("cast", "GROUP_NOT_ALLOWED"): Phase.EXISTS,
    ("cast", "ELECTION_CLOSED"): Phase.EXISTS,
    ("cast", "ALREADY_CAST"): Phase.OPEN,
    ("cast", "CHOICE_NOT_FOUND"): Phase.OPEN,
    ("cast", "COUNTED"): Phase.EXISTS,
    ("create", "CREATED"): Phase.EXISTS,
    ("create", "NAME_TAKEN"): Phase.EXISTS,
    ("extend", "ELECTION_NOT_FOUND"): Phase.ABSENT,
    ("extend", "NOT_CREATOR"): Phase.EXISTS,
    ("extend", "ELECTION_CLOSED"): Phase.EXISTS,
    ("extend", "END_TIME_INVALID"): Phase.OPEN,
    ("extend", "END_TIME_NOT_LATER"): Phase.OPEN,
    ("extend", "TOO_MANY_EXTENSIONS"): Phase.OPEN,
    ("extend", "EXTENDED"): Phase.EXISTS,
}


def observed_phase(op: Op) -> Phase | None:
    """Return the phase that a call's answer reveals, if any."""
    return _PHASES.get((op.kind, op.outcome))
