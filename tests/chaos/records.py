"""What a chaos run leaves behind: every call, every fault, every node's last word.

The workload and the nemesis write these records; the checker and the report read them, and nothing
else. Times are seconds on the run's monotonic clock, counted from its beginning.
"""

import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Literal

from support.store_desks import StoreCall, StoreFinal

Kind = Literal["register", "create", "extend", "withdraw", "cast", "check", "results", "election"]
"""What was asked: `check` is "was this ballot counted?", `election` shows its state and end."""

CHANGES: frozenset[Kind] = frozenset({"register", "create", "extend", "withdraw", "cast"})

NOT_DONE, UNKNOWN = "NOT_DONE", "UNKNOWN"
"""The outcomes of a call that the cluster did not answer: definite, and indefinite.

Every other outcome is the name in the proto's enum without its prefix: COUNTED, ELECTION_CLOSED,
...; for an `election`: OPEN, CLOSED, ANNULLED or NOT_FOUND; for `results`: AVAILABLE, ELECTION_OPEN
or ELECTION_NOT_FOUND; for a `check`: COUNTED, NOT_COUNTED, NOT_COUNTED_YET, ELECTION_NOT_FOUND.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Op:
    """One call by one process (which makes one call at a time), retries and failover included."""

    process: str
    kind: Kind
    start_s: float
    end_s: float
    outcome: str
    election: str = ""
    voter: str = ""  # who casts, creates, extends, is registered
    request_id: str = ""  # hex; of a ballot also its id; the same when a call is repeated
    choice: str = ""
    node: str = ""  # the one node that was asked; empty: whichever the client went to
    end_us: int = 0  # wall clock, since 1970: asked for by create and extend, shown by election
    counts: Mapping[str, int] = field(default_factory=dict[str, int])  # results that are AVAILABLE

    @property
    def acknowledged(self) -> bool:
        """Whether the cluster said that a change was made."""
        if self.kind == "withdraw":
            return self.outcome in {"WITHDRAWN", "ANNULLED"}
        return self.outcome in {"COUNTED", "CREATED", "EXTENDED", "REGISTERED", "REPLACED"}

    @property
    def answered(self) -> bool:
        """Whether the cluster said anything at all."""
        return self.outcome not in {NOT_DONE, UNKNOWN}


@dataclass(frozen=True, slots=True, kw_only=True)
class Fault:
    """One fault, from its making to its mending; `kind` is its name in the report.

    A kind that bends a node's clock has `clock` in its name: the checker allows for that.
    `majority`: a majority of nodes could work all the while, so the service had to go on.
    """

    kind: str
    target: str
    start_s: float
    end_s: float
    majority: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeFinal:
    """What one node says when everything is mended and all elections are closed."""

    node: str
    applied_index: int
    digest: str  # hex
    results: Mapping[str, Mapping[str, int]]  # election -> choice -> count


@dataclass(frozen=True, slots=True, kw_only=True)
class Backup:
    """When a backup was made: it holds everything as it was at some moment in between."""

    began_s: float
    ended_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Copy:
    """What a second cluster, restored from a backup, says in the end; `ops` are questions to it."""

    name: str
    backup: Backup
    finals: tuple[NodeFinal, ...]
    ops: tuple[Op, ...]
    store: StoreFinal | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class SealedElection:
    """What is left of a sealed election, for anybody to judge.

    `stage`: how far it came, by its name in `SealedStage`; `ballots`: every voter's files, with the
    receipts that they got; `records`: as they were fetched on the way, by when; `finals`: the
    record as each node has it when everything is mended; empty: it gave none; `marks`: the key
    of each acknowledged mark for a paper ballot, by number.
    """

    name: str
    e: bytes
    stage: str
    ballots: tuple[bytes, ...]
    records: Mapping[str, bytes]
    finals: Mapping[str, bytes]
    marks: Mapping[int, bytes] = field(default_factory=dict[int, bytes])


@dataclass(frozen=True, slots=True, kw_only=True)
class PaperFinal:
    """A node's marked numbers, its result's counts, and what that result states about paper."""

    marks: tuple[int, ...]
    counts: tuple[int, ...]
    stated: Mapping[str, int]


@dataclass(frozen=True, slots=True, kw_only=True)
class PaperElection:
    """A plain election in which phones voted for the first choice, and papers for the second.

    `races`: the outcomes of each number's mark and online ballot; `papers`: how many were
    acknowledged; `finals`: by node, when everything is mended.
    """

    name: str
    races: Mapping[int, tuple[str, str]]
    papers: int
    finals: Mapping[str, PaperFinal] = field(default_factory=dict[str, PaperFinal])


@dataclass(frozen=True, slots=True, kw_only=True)
class Run:
    """A whole chaos run: `left_out` are the kinds of fault that it could not make, and why."""

    seed: int
    nodes: tuple[str, ...]
    seconds: float
    machine: str
    faults: tuple[Fault, ...]
    ops: tuple[Op, ...]
    finals: tuple[NodeFinal, ...]
    left_out: Mapping[str, str] = field(default_factory=dict[str, str])
    command: str = ""  # that replays the schedule
    stopped: str = ""  # why it ended before its time, if it did
    began_us: int = 0  # wall clock at second 0, since 1970; 0: not known
    copies: tuple[Copy, ...] = ()
    sealed: tuple[SealedElection, ...] = ()
    paper: tuple[PaperElection, ...] = ()
    proxy_votes: int = 0  # the meeting's votes that were judged, and had a ballot by proxy
    erased: int = 0  # voters whose election was deleted, and whose name was erased
    rekey_races: int = 0  # codes that an officer tried to replace while their holders voted
    store_calls: tuple[StoreCall, ...] = ()
    stores: Mapping[str, StoreFinal] = field(default_factory=dict[str, StoreFinal])  # by node
    statements: Mapping[str, bytes] = field(default_factory=dict[str, bytes])
    """What each node wrote down about sealed elections before it signed it: its file."""


@dataclass(frozen=True, slots=True)
class Violation:
    """A promise that was broken: the rule's name, and what was seen, in one line."""

    rule: str
    what: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Verdict:
    """What the checker found."""

    lost: int  # acknowledged ballots that were not counted
    doubled: int  # ballots counted more than once, and voters with more than one
    unresolved: int  # ballots whose outcome stayed unknown
    histories: int  # small histories whose linearizability was decided
    undecided: int  # and those given up for their size
    violations: tuple[Violation, ...]

    @property
    def good(self) -> bool:
        """Whether every promise was kept."""
        return not self.violations


def write_ops(path: Path, ops: Iterable[Op]) -> None:
    """Write a history, a call a line."""
    with path.open("w") as stream:
        for op in ops:
            stream.write(json.dumps(asdict(op)) + "\n")


def read_ops(path: Path) -> Iterator[Op]:
    """Read a history that `write_ops` wrote."""
    with path.open() as stream:
        for line in stream:
            yield Op(**json.loads(line))
