"""The record of a run: every call, every fault, and each node's final state.

The workload and the nemesis write these records. The checker and the report read nothing else.
Times are seconds on a monotonic clock, counted from the start of the run.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

CallKind = Literal[
    "register", "create", "extend", "withdraw", "cast", "check", "results", "election"
]
"""The kinds of call. `check` asks if a ballot was counted. `election` reads the state and end."""

CHANGES: frozenset[CallKind] = frozenset({"register", "create", "extend", "withdraw", "cast"})
"""The kinds of call that change the cluster's state."""

NOT_DONE = "NOT_DONE"
"""The outcome of a call that got no answer and definitely had no effect."""
UNKNOWN = "UNKNOWN"
"""The outcome of a call that got no answer and may have had an effect."""

SLOW_S = 5.0
"""A call that takes longer is slow, and its attempts are recorded."""

_ACKNOWLEDGEMENTS = frozenset({"COUNTED", "CREATED", "EXTENDED", "REGISTERED", "REPLACED"})
_WITHDRAWALS = frozenset({"WITHDRAWN", "ANNULLED"})


@dataclass(frozen=True, slots=True, kw_only=True)
class Attempt:
    """One try of a call at one node. Hedged attempts overlap.

    Attributes:
        node: its name, or the endpoint if the profile does not name it.
        result: "answered", or why the client gave it up.
    """

    node: str
    start_s: float
    end_s: float
    result: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Op:
    """One call of a client, including its retries and failover.

    Attributes:
        process: the simulated caller, which makes one call at a time.
        outcome: NOT_DONE, UNKNOWN, or the name in the proto's enum without its prefix, such as
            COUNTED. An `election` call has OPEN, CLOSED, ANNULLED or NOT_FOUND.
        voter: the voter who casts, creates or extends, or who is registered.
        request_id: in hex. A repeated call has the same id, and a cast's id is its ballot's id.
        node: the only node that was asked, or "" if the client chose one.
        end_us: the election's end in microseconds since 1970. `create` and `extend` request it,
            and `election` reports it.
        counts: the ballots for each choice, if results were AVAILABLE.
        by_stream: whether a cast was sent by `cast_ballots`.
        attempts: those of a call that took longer than `SLOW_S`, in the order of their start.
    """

    process: str
    kind: CallKind
    start_s: float
    end_s: float
    outcome: str
    election: str = ""
    voter: str = ""
    request_id: str = ""
    choice: str = ""
    node: str = ""
    end_us: int = 0
    counts: Mapping[str, int] = field(default_factory=dict[str, int])
    by_stream: bool = False
    attempts: tuple[Attempt, ...] = ()

    @property
    def acknowledged(self) -> bool:
        """Whether the cluster answered that the change was made."""
        if self.kind == "withdraw":
            return self.outcome in _WITHDRAWALS
        return self.outcome in _ACKNOWLEDGEMENTS

    @property
    def answered(self) -> bool:
        """Whether the cluster answered at all."""
        return self.outcome not in {NOT_DONE, UNKNOWN}


@dataclass(frozen=True, slots=True, kw_only=True)
class Fault:
    """One fault, from its injection until it was undone.

    Attributes:
        kind: its name. The checker allows for a wrong clock if the name contains `clock`.
        target: the nodes or links that it hit, in words.
        majority: whether a majority of nodes could work throughout, so the service had to go on.
        ready_s: when all healthy nodes were ready again afterwards, or None if that was not seen.
    """

    kind: str
    target: str
    start_s: float
    end_s: float
    majority: bool
    ready_s: float | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeFinal:
    """A node's state after all faults are undone and all elections are closed.

    Attributes:
        digest: the hash of its whole state, in hex.
        results: the ballots for each choice, by election.
    """

    node: str
    applied_index: int
    digest: str
    results: Mapping[str, Mapping[str, int]]

    @property
    def ballots(self) -> int:
        """The number of ballots in all results."""
        return sum(sum(counts.values()) for counts in self.results.values())


@dataclass(frozen=True, slots=True)
class Violation:
    """A broken guarantee: the name of the rule, and one line of evidence."""

    rule: str
    evidence: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Run:
    """The record of a whole run. A subclass can add the records of further workloads.

    Attributes:
        seconds: how long faults were to be injected.
        left_out: the reason for each kind of fault that was impossible here.
        command: the command that replays the schedule.
        stopped: why the run ended early, or "".
        began_us: the wall clock at second 0, in microseconds since 1970, or 0 if it is unknown.
        observed: the violations that were noticed while it ran.
    """

    seed: int
    nodes: tuple[str, ...]
    seconds: float
    machine: str
    faults: tuple[Fault, ...]
    ops: tuple[Op, ...]
    finals: tuple[NodeFinal, ...]
    left_out: Mapping[str, str] = field(default_factory=dict[str, str])
    command: str = ""
    stopped: str = ""
    began_us: int = 0
    observed: tuple[Violation, ...] = ()

    def further_figures(self) -> Mapping[str, object]:
        """Return what further workloads add to the JSON report."""
        return {}

    def further_facts(self) -> Mapping[str, str]:
        """Return the rows that further workloads add to the report's table "Run"."""
        return {}


@dataclass(frozen=True, slots=True, kw_only=True)
class Verdict:
    """The checker's findings.

    Attributes:
        lost: acknowledged ballots that were not counted.
        doubled: ballots that were counted more than once, and second ballots of a voter.
        unresolved: ballots whose outcome stayed unknown.
        histories: histories whose linearizability was decided.
        undecided: histories that were too large to decide.
    """

    lost: int
    doubled: int
    unresolved: int
    histories: int
    undecided: int
    violations: tuple[Violation, ...]

    @property
    def passed(self) -> bool:
        """Whether every guarantee held."""
        return not self.violations
