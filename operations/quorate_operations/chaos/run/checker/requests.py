"""The calls under one request id, and what became of the request.

The cluster remembers few rejections, so it judges a repeated request again. An acceptance may then
follow some rejections, for example if the election was created meanwhile. It can never follow
others, such as ALREADY_CAST.

One node may answer ELECTION_CLOSED by its own clock while the others still count. That answer is
final in two cases: if the election was seen closed before, and for a voter's only ballot, because
the cluster remembers the last late ballot of each voter.
"""

import enum
import math
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

from quorate_operations.chaos.run.records import UNKNOWN, CallKind, Op

_FINAL_REJECTIONS: dict[CallKind, frozenset[str]] = {
    "cast": frozenset({"ALREADY_CAST", "CHOICE_NOT_FOUND"}),
    "create": frozenset({"NAME_TAKEN"}),
    "extend": frozenset({"NOT_CREATOR", "END_TIME_NOT_LATER", "TOO_MANY_EXTENSIONS"}),
}
_REJECTIONS_OF_CONTENT = frozenset({"CHOICE_NOT_FOUND", "END_TIME_NOT_LATER"})


class RequestKey(NamedTuple):
    """The identity of a request. Two voters may use the same id."""

    voter: str
    request_id: str


class Fate(enum.Enum):
    """What became of a ballot, as far as its voter can know."""

    COUNTED = "counted"
    NOT_COUNTED = "not counted"
    OPEN = "counted or not"


@dataclass(slots=True)
class Request:
    """One request.

    Attributes:
        calls: the calls that sent it, in the order of their start.
        closed_s: when its election was first seen closed.
        is_only_ballot: whether it is its voter's only ballot in this election.
    """

    kind: CallKind
    election: str
    voter: str
    request_id: str
    calls: list[Op] = field(default_factory=list[Op])
    closed_s: float = math.inf
    is_only_ballot: bool = False

    @property
    def key(self) -> RequestKey:
        """Its identity."""
        return RequestKey(self.voter, self.request_id)

    @property
    def proofs(self) -> list[Op]:
        """The calls whose answers prove that it was carried out."""
        return [op for op in self.calls if op.acknowledged]

    @property
    def attempts(self) -> list[Op]:
        """The calls that may have carried it out."""
        return [op for op in self.calls if op.acknowledged or op.outcome == UNKNOWN]

    @property
    def began_s(self) -> float:
        """The earliest time at which it may have been carried out. It is infinite if never."""
        return min((op.start_s for op in self.attempts), default=math.inf)

    def is_final_rejection(self, op: Op) -> bool:
        """Return whether a call's answer means that the request will never be carried out."""
        if op.outcome == "ELECTION_CLOSED":
            return self.is_only_ballot or op.start_s > self.closed_s
        if op.outcome in _REJECTIONS_OF_CONTENT and self._has_varying_content():
            return False
        return op.outcome in _FINAL_REJECTIONS.get(self.kind, ())

    def _has_varying_content(self) -> bool:
        contents = {(op.choice, op.end_us) for op in self.calls}
        return len(contents) > 1


@dataclass(slots=True)
class Ballot(Request):
    """A request to count a ballot. `checks` are the calls that asked whether it was counted."""

    checks: list[Op] = field(default_factory=list[Op])
    fate: Fate = Fate.OPEN

    @property
    def proofs(self) -> list[Op]:
        """The casts and checks that were told COUNTED."""
        return [op for op in (*self.calls, *self.checks) if op.outcome == "COUNTED"]

    @property
    def choices(self) -> set[str]:
        """The choices that were sent under its id. There is usually one."""
        return {op.choice for op in self.calls}

    @property
    def is_unresolved(self) -> bool:
        """Whether it may have been counted, and no answer ever said anything about it."""
        if self.fate is not Fate.OPEN:
            return False
        if any(op.answered for op in self.calls):
            return False
        return not self._has_no_election()

    def settle(self) -> None:
        """Decide its fate. Call this after all calls were added."""
        if self.proofs:
            self.fate = Fate.COUNTED
        elif not self.attempts or self._is_denied():
            self.fate = Fate.NOT_COUNTED

    def _is_denied(self) -> bool:
        if any(check.outcome == "NOT_COUNTED" for check in self.checks):
            return True
        return any(self.is_final_rejection(op) for op in self.calls)

    def _has_no_election(self) -> bool:
        """Return whether a check found no such election after the last cast.

        That happens in a cluster that was restored from a backup older than the election.
        """
        last_cast_s = max((op.end_s for op in self.calls), default=math.inf)
        later_checks = (check for check in self.checks if check.start_s > last_cast_s)
        return any(check.outcome == "ELECTION_NOT_FOUND" for check in later_checks)


def first_to_end(ops: Iterable[Op]) -> Op | None:
    """Return the call that ended first, or None if there are none."""
    return min(ops, key=lambda op: op.end_s, default=None)
