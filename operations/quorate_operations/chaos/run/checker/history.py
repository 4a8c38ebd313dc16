"""A run's calls, grouped by election and by request id.

One call precedes another if it ended before the other started. Calls that touch in time overlap.
"""

import math
from collections.abc import Iterator, Mapping
from typing import Self

from quorate_operations.chaos.run.checker.observations import Observation, Phase, observed_phase
from quorate_operations.chaos.run.checker.requests import Ballot, Request, RequestKey
from quorate_operations.chaos.run.records import UNKNOWN, Op, Run

US_PER_S = 1e6

CLOCKS_DIFFER_S = 2.0
"""How far a node's clock may be off. A node further from the median stops serving."""

_NO_ID = "#"
"""The prefix of the id that a call without one is given. Each such call is its own request."""


class ElectionHistory:
    """All calls about the election `name`, in the order of their start."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.creations: dict[RequestKey, Request] = {}
        self.extensions: dict[RequestKey, Request] = {}
        self.ballots: dict[RequestKey, Ballot] = {}
        self.observations: list[Observation] = []
        self.first_seen: Op | None = None
        """The first call to end that shows that the election exists."""
        self.first_seen_closed: Op | None = None
        """The first call to end that shows that the election is closed."""

    def add(self, op: Op, key: RequestKey) -> None:
        """Add a call to the request that it belongs to."""
        self._observe(op)
        match op.kind:
            case "create":
                self.creations.setdefault(key, Request("create", self.name, *key)).calls.append(op)
            case "extend":
                self.extensions.setdefault(key, Request("extend", self.name, *key)).calls.append(op)
            case "cast":
                self._ballot(key).calls.append(op)
            case "check":
                self._ballot(key).checks.append(op)
            case "election" | "results" | "register" | "withdraw":
                pass

    def settle(self) -> None:
        """Decide the fate of each request. Call this after all calls were added."""
        close = self.first_seen_closed
        closed_s = math.inf if close is None else close.end_s
        for request in self.requests():
            request.closed_s = closed_s
        for ballots in self.ballots_by_voter().values():
            for ballot in ballots:
                has_id = not ballot.request_id.startswith(_NO_ID)
                ballot.is_only_ballot = has_id and len(ballots) == 1
                ballot.settle()

    def requests(self) -> Iterator[Request]:
        """Yield the creations, the extensions and the ballots."""
        yield from self.creations.values()
        yield from self.extensions.values()
        yield from self.ballots.values()

    def ballots_by_voter(self) -> Mapping[str, list[Ballot]]:
        """Return each voter's ballots."""
        by_voter: dict[str, list[Ballot]] = {}
        for ballot in self.ballots.values():
            by_voter.setdefault(ballot.voter, []).append(ballot)
        return by_voter

    def attempts_to_set_end(self) -> Iterator[Op]:
        """Yield the calls that may have created or extended the election."""
        for request in (*self.creations.values(), *self.extensions.values()):
            yield from request.attempts

    def acknowledged_extensions(self) -> list[Op]:
        """Return the calls that were told EXTENDED."""
        calls: list[Op] = []
        for extension in self.extensions.values():
            calls += extension.proofs
        return calls

    def _observe(self, op: Op) -> None:
        phase = observed_phase(op)
        if phase is None:
            return
        self.observations.append(Observation(phase, op))
        if phase is not Phase.ABSENT and _ends_sooner(op, self.first_seen):
            self.first_seen = op
        if phase is Phase.CLOSED and _ends_sooner(op, self.first_seen_closed):
            self.first_seen_closed = op

    def _ballot(self, key: RequestKey) -> Ballot:
        return self.ballots.setdefault(key, Ballot("cast", self.name, *key))


class History:
    """The calls of `run`, grouped for the checks. `from_run` fills it."""

    def __init__(self, run: Run) -> None:
        self.run = run
        self.elections: dict[str, ElectionHistory] = {}
        self.registrations: dict[RequestKey, Request] = {}
        self.withdrawn: dict[str, list[Op]] = {}
        """The calls about each election that an officer tried to withdraw. `elections` lacks it."""

    @classmethod
    def from_run(cls, run: Run) -> Self:
        """Group a run's calls, and decide the fate of each request."""
        history = cls(run)
        history.withdrawn = {op.election: [] for op in run.ops if op.kind == "withdraw"}
        # A check may name a ballot without its voter.
        casters = {(op.election, op.request_id): op.voter for op in run.ops if op.kind == "cast"}
        for index, op in enumerate(sorted(run.ops, key=lambda op: op.start_s)):
            voter = op.voter or casters.get((op.election, op.request_id), "")
            request_id = op.request_id or f"{_NO_ID}{index}"
            history._add(op, RequestKey(voter, request_id))
        for election in history.elections.values():
            election.settle()
        return history

    def election_requests(self) -> Iterator[Request]:
        """Yield the creations, extensions and ballots of all elections."""
        for election in self.elections.values():
            yield from election.requests()

    def wall_us(self, run_s: float) -> float:
        """Convert a second of the run to microseconds since 1970."""
        return self.run.began_us + run_s * US_PER_S

    def clock_was_wrong(self, op: Op, since_s: float = math.inf) -> bool:
        """Return whether a call may have taken effect during a clock fault.

        `since_s` is the start of its request, if that is earlier than the call's own start.
        """
        start_s = min(op.start_s, since_s)
        end_s = math.inf if op.outcome == UNKNOWN else op.end_s
        clock_faults = (fault for fault in self.run.faults if "clock" in fault.kind)
        return any(fault.start_s <= end_s and start_s <= fault.end_s for fault in clock_faults)

    def _add(self, op: Op, key: RequestKey) -> None:
        if op.kind == "register":
            registration = self.registrations.setdefault(key, Request("register", "", *key))
            registration.calls.append(op)
        elif op.election in self.withdrawn:
            self.withdrawn[op.election].append(op)
        else:
            election = self.elections.setdefault(op.election, ElectionHistory(op.election))
            election.add(op, key)


def _ends_sooner(op: Op, other: Op | None) -> bool:
    return other is None or op.end_s < other.end_s
