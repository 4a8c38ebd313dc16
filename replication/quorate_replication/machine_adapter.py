"""Adapts the election state to Raft's `StateMachine` interface."""

from collections.abc import Callable, Iterable, Iterator, Sequence

from quorate_common.data_format import LATEST_FORMAT
from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.engine import PurgeMark
from quorate_replication.errors import FailStop
from quorate_replication.runtime import Job
from quorate_replication.state import snapshot
from quorate_replication.state.ballot_box.sealed import CastBatch
from quorate_replication.state.clock import ClusterClock
from quorate_replication.state.limits import SnapshotError
from quorate_replication.state.machine import Elections, decode_batch
from quorate_replication.state.outcome import Outcome
from quorate_replication.storage.snapshots import SnapshotDamaged

OnCast = Callable[[CastBatch, int], Sequence[str]]
"""Called in the Raft thread with an entry's sealed ballots, and the number of later entries known
to be committed. Returns the members that sign the ballots' receipts. The leader notifies them of
the commit at once. It may take as long as one Raft step."""


class ElectionMachine:
    """Holds the election state. Only the Raft thread changes it."""

    def __init__(self, state: Elections | None = None, on_cast: OnCast | None = None) -> None:
        self.state = Elections() if state is None else state
        self._on_cast = on_cast
        self._proposer = ""  # the member that proposed the last applied batch

    @property
    def configuration(self) -> ClusterConfig | None:
        """The last applied cluster configuration, if there is one."""
        return self.state.cluster_config

    @property
    def cache_token(self) -> object:
        """A value that is replaced whenever the list of elections changes."""
        return self.state.listing_version

    @property
    def purge_mark(self) -> PurgeMark:
        """A mark that changes when the state forgets something; see `state.forgetting`."""
        forgetting = self.state.forgetting
        return PurgeMark(forgetting.counter, forgetting.residue)

    def apply(self, entry: bytes) -> list[Outcome]:
        """Apply a committed entry.

        An entry that is not a batch changes nothing, on every member alike.

        Raises:
            FailStop: the batch is of a newer format, or applying it raised. Skipping it would make
                this member's state differ from the others'.
        """
        batch = decode_batch(entry)
        if batch is None:
            return []
        if batch.version > LATEST_FORMAT:
            raise FailStop(
                f"the log holds a batch of version {batch.version}, newer than this program's "
                f"{LATEST_FORMAT}; update it"
            )
        self._proposer = batch.proposer
        try:
            return self.state.apply(batch)
        except Exception as error:
            raise FailStop(f"the state machine raised {error!r}") from error

    def after_apply(self, lag: int) -> Sequence[str]:
        """Pass the last entry's sealed ballots to `on_cast`, and return its result."""
        ballots = self.state.cast
        self.state.cast = []
        if not ballots or self._on_cast is None:
            return ()
        return self._on_cast(CastBatch(self._proposer, ballots), lag)

    def apply_config(self, config: ClusterConfig) -> None:
        """Apply a committed cluster configuration."""
        self.state.set_cluster_config(config)

    def dump(self) -> Iterator[bytes]:
        """Return a snapshot of the current state. Any thread may consume the iterator."""
        return snapshot.dump(self.state)

    def load(self, stream: Iterable[bytes]) -> Job[Elections]:
        """Decode a snapshot without changing the current state. Raises SnapshotDamaged."""
        try:
            return (yield from snapshot.load_steps(stream))
        except SnapshotError as error:
            raise SnapshotDamaged(str(error)) from error

    def restore(self, state: Elections) -> Job[None]:
        """Replace the state at once, and return a job that frees the old one."""
        old_state = self.state.freeze()
        self.state = state
        # Free it in steps: freeing it all at once would block every thread.
        return (step for step in old_state.dismantle())

    def leave_cluster(self) -> None:
        """Drop the members, their clock readings and the leases in the officers' store.

        The cluster clock keeps its time, so that no closed election opens again.
        """
        self.state.cluster_config = None
        self.state.office.leave_cluster()
        self.state.clock = ClusterClock(now_us=self.state.clock.now_us)
