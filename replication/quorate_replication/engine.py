"""The interfaces of the consensus engine: to the replica above it, and to the state machine.

The engine owns the log, the state and a thread. Calls return at once; callbacks run in that thread.

Raft treats commands, results and snapshots as opaque. `machine_adapter` implements the interface
for elections.
"""

import enum
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple, Protocol, TypeVar

from quorate_replication.cluster_config import EMPTY_CONFIG, ClusterConfig
from quorate_replication.runtime import Job, run_job

S_co = TypeVar("S_co", covariant=True)


class Role(enum.Enum):
    """A member's role in the current term."""

    LEADER = "leader"
    FOLLOWER = "follower"
    CANDIDATE = "candidate"


class PurgeMark(NamedTuple):
    """Changes when the entries and snapshots so far hold data that must leave the disk.

    Both counters are 0 if there never was such data. `state.forgetting` raises them, and
    `raft.purge` removes the data.
    """

    forgotten: int = 0
    """Rises when the state drops data. It is equal on all members at the same index."""
    residue: int = 0
    """Rises for data that only the log holds, such as a late ballot that was refused.

    It means nothing to another member, or after a restart.
    """


@dataclass(frozen=True, slots=True)
class EngineStatus:
    """A member's own view of the cluster."""

    role: Role = Role.FOLLOWER
    term: int = 0
    leader: str = ""
    """The leader's name, or empty while no leader is known."""
    first_index: int = 1
    """The first index in the log. Earlier entries are in the snapshot."""
    match_indexes: tuple[tuple[str, int], ...] = ()
    """On a leader: each peer with its match index."""
    commit_index: int = 0
    applied_index: int = 0
    caught_up: bool = False
    """Whether it has applied the commit index that it last heard from its current leader."""
    votes: bool = True
    """Whether it counts in elections and commits; see `storage.identity`."""
    standing: str = "voter"
    """One of these words:

    - `voter`: it counts in elections and commits.
    - `asking`: its disk is empty, and it asks its peers whether they know it.
    - `replacing`: it has a new disk, and is catching up.
    - `replaced`: it has caught up and counts, but not every peer has met its new disk.
    - `learner`: it has caught up, and waits for its promotion.
    """
    configuration: ClusterConfig = EMPTY_CONFIG
    """The cluster configuration in effect on this member."""
    cache_token: object = None
    """The state machine's `cache_token` at the applied index."""
    forgotten: int = 0
    """The state machine's `PurgeMark.forgotten` at the applied index."""
    purged: int = 0
    """The value of that counter up to which the disk is purged; see `raft.purge`."""
    purge_pending: bool = False
    """Whether the disk may still hold something that the state has forgotten."""
    slow_sync_s: float = 0.0
    """The shortest of the last few syncs, or the age of one that hangs. 0 if they were quick."""


@dataclass(frozen=True, slots=True)
class Committed:
    """The entry is committed and applied here. `outcomes` has one result for each command."""

    outcomes: Sequence[Any]


@dataclass(frozen=True, slots=True)
class Dropped:
    """Definite: the entry is in no log, or can never be committed."""

    why: str


@dataclass(frozen=True, slots=True)
class Indeterminate:
    """Indefinite: the entry may be committed, now or later."""

    why: str


ProposalResult = Committed | Dropped | Indeterminate


class Engine(Protocol[S_co]):
    """Consensus on one log, and the state that results from applying it."""

    @property
    def status(self) -> EngineStatus:
        """The latest status. It is cheap to read, from any thread."""
        ...

    @property
    def state(self) -> S_co:
        """The live state, which the engine's thread may be changing; see `Replica.peek`."""
        ...

    async def start(self) -> None:
        """Start, and return once peers can connect. Raises EngineStartError."""
        ...

    def submit(self, entry: bytes, done: Callable[[ProposalResult], None]) -> None:
        """Propose an entry; `done` is called at most once, perhaps never."""
        ...

    def propose_config(
        self, config: ClusterConfig, done: Callable[[ProposalResult], None], *, forced: bool
    ) -> None:
        """Propose the next cluster configuration, like `submit`.

        With `forced`, propose it even if it has no live quorum.
        """
        ...

    def read_index(self, ready: Callable[[bool], None]) -> None:
        """Call `ready(True)` once the local state reflects every earlier acknowledged write.

        `ready(False)` means that no leader could confirm this.
        """
        ...

    def hand_over(self) -> None:
        """If this member leads, ask another to take over. It may fail without notice."""
        ...

    def inspect(self, job: Callable[[S_co], None]) -> None:
        """Run `job` on the state, between two entries; it must not change it or raise.

        The engine's own callbacks may call this too.
        """
        ...

    async def stop(self) -> None:
        """Transfer leadership if this member leads, then stop. Takes a few seconds at most."""
        ...


S = TypeVar("S")


class StateMachine(Protocol[S]):
    """A deterministic state machine with a state of type `S`. Only the Raft thread changes it."""

    state: S

    @property
    def configuration(self) -> ClusterConfig | None:
        """The last applied cluster configuration, if there is one."""
        ...

    @property
    def cache_token(self) -> object:
        """A value that changes when the node's caches must be dropped.

        Raft does not look at it, and only publishes it as `EngineStatus.cache_token`.
        """
        ...

    @property
    def purge_mark(self) -> PurgeMark:
        """When it changes, Raft removes all entries so far and all older snapshots from disk."""
        ...

    def apply(self, entry: bytes) -> Sequence[Any]:
        """Apply a committed entry and return its results. Raises FailStop."""
        ...

    def after_apply(self, lag: int) -> Sequence[str]:
        """Run the side effects of the entry just applied, also when it is replayed at start.

        `lag` is the number of later entries known to be committed. Returns the members that the
        leader must notify of this commit at once.
        """
        ...

    def apply_config(self, config: ClusterConfig) -> None:
        """Apply a committed cluster configuration."""
        ...

    def dump(self) -> Iterator[bytes]:
        """Return a snapshot of the current state. Any thread may consume the iterator."""
        ...

    def load(self, stream: Iterable[bytes]) -> Job[S]:
        """Decode a snapshot without changing the current state. Raises SnapshotDamaged."""
        ...

    def restore(self, state: S) -> Job[None]:
        """Replace the state at once, and return a job that frees the old one."""
        ...

    def leave_cluster(self) -> None:
        """Drop everything that ties the state to its cluster, so that it can seed a new one."""
        ...


def load_snapshot(machine: StateMachine[Any], stream: Iterable[bytes]) -> None:
    """Load a snapshot into the state machine in the calling thread. Raises SnapshotDamaged."""
    machine.state = run_job(machine.load(stream))
