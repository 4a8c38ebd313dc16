"""The forgetting counter: it tells the nodes when their disks hold data that must go.

The state drops some data on purpose, such as an erased name or a deleted election's ballots. The
log, older snapshots and backups still hold it. The log also shows who voted how in an unsealed
election, which must not outlast that election's end.

So the counter rises at each such event. Each node then purges: it writes a new snapshot and deletes
its older log (`raft/purge.py`). The backup scheduler replaces the backups. Only a change of the
counter matters, and not its size.

The counter is the sum of a stored part, which commands raise with `record`, and a part that is
computed from the elections that have ended.

Rule 1: the counter never falls, and is equal on all nodes at the same log index.
Rule 2: an unsealed election raises the counter by its end alone. That part is computed from the
        elections, so no snapshot holds it. An older log therefore gives the same snapshot as ever,
        and elections that ended under an older version count too.
Rule 3: a late ballot, or a request that names an erased voter, is in the log but in no backup. It
        only raises a second counter, `residue`, which makes this node purge and leaves the backups.
"""

from collections.abc import Callable

from quorate_replication.state.clock import NEVER_US
from quorate_replication.state.collections import DeadlineHeap, SortedMap
from quorate_replication.state.election import Election


class Forgetting:
    """Counts what the state has forgotten.

    Args:
        elections: all elections by name.
        now_us: reads the cluster clock.
    """

    def __init__(self, elections: SortedMap[Election], now_us: Callable[[], int]) -> None:
        self._elections = elections
        self._now_us = now_us
        self.recorded = 0
        """The part of the counter that commands raised with `record`. Snapshots hold it."""
        self.residue = 0
        """Rises whenever the log may hold a choice or a name that must go. Not replicated."""
        self._shares: dict[str, int] = {}  # by name, what each closed unsealed election adds
        self._computed = 0  # the sum of `_shares`: the computed part of the counter
        self._ends = DeadlineHeap()  # when `settle` must look at each election again

    @property
    def counter(self) -> int:
        """The forgetting counter. One event may raise it by more than one."""
        self.settle()
        return self.recorded + self._computed

    def record(self, election: Election | None = None) -> None:
        """Raise the counter. Pass the election if the command is about to drop its ballots."""
        self.recorded += 1
        if election is not None:
            # Without its ballots, the election's share may shrink. The counter must not fall
            # (rule 1), so the stored part grows by the whole share first.
            self.recorded += self._shares.get(election.name, 0)
            self.watch(election)

    def reopened(self, name: str) -> None:
        """Move an election's share to the stored part, since an open one has none (rule 1)."""
        self.settle()
        share = self._shares.pop(name, 0)
        self._computed -= share
        self.recorded += share

    def watch(self, election: Election) -> None:
        """Have `settle` compute an unsealed election's share at its end, or now if it is closed.

        Call it for an election that is new, has a new end, or was closed or annulled.
        """
        if not election.box.is_sealed:
            is_closed = election.is_closed(self._now_us())
            # `NEVER_US` is earlier than any clock reading, so a closed election is due at once.
            due_us = NEVER_US if is_closed else election.end_us
            self._ends.add(due_us, election.name)

    def settle(self) -> None:
        """Update the shares of the unsealed elections that have become due since the last call."""
        now_us = self._now_us()
        for name in self._ends.passed(now_us):
            election = self._elections.get(name)
            if election is None or election.box.is_sealed or not election.is_closed(now_us):
                continue
            old_share = self._shares.pop(name, 0)
            new_share = _share_of(election)
            self._computed += new_share - old_share
            if new_share:
                self._shares[name] = new_share
            self.residue += 1


def _share_of(election: Election) -> int:
    """Return what a closed election adds: one for its online ballots, and one for its papers.

    An election without either adds nothing, because an officer can still remove it, and the counter
    would then fall. An annulment discards the ballots, and must raise the counter all the same. So
    an annulled election adds one more than it could have added before.
    """
    if election.annulled_because:
        greatest_share_before = 1 if election.paper is None else 2
        return greatest_share_before + 1
    share = 0
    if election.participation:
        share += 1
    if election.paper is not None and election.box.closed and election.entered > 0:
        share += 1
    return share
