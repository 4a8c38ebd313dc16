"""The forgetting counter: it rises when the state drops data that older copies still hold.

Those copies are the log, older snapshots and backups. Each node purges its own (`raft.compaction`),
and the backup scheduler replaces the backups.

Rule 1: the counter never falls, and is equal on all nodes at the same log index.
Rule 2: an unsealed election raises the counter by its end alone. That part is computed from the
        elections, so no snapshot holds it. An older log therefore gives the same snapshot as ever,
        and elections that ended under an older version count too.
Rule 3: a late ballot, or a request that names an erased voter, is in the log but in no backup. It
        only raises `residue`, which is local to a node.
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
        self._steps: dict[str, int] = {}  # by name, what each closed unsealed election adds
        self._total = 0  # the sum of `_steps`
        self._ends = DeadlineHeap()

    @property
    def counter(self) -> int:
        """The forgetting counter. One event may raise it by more than one."""
        self.settle()
        return self.recorded + self._total

    def record(self, election: Election | None = None) -> None:
        """Raise the counter. Pass the election if the command is about to drop its ballots."""
        self.recorded += 1
        if election is not None:
            # Without ballots the election adds less, and the counter must not fall (rule 1).
            self.recorded += self._steps.get(election.name, 0)
            self.watch(election)

    def watch(self, election: Election) -> None:
        """Follow an election that is new, has a new end, or was closed or annulled."""
        if not election.box.is_sealed:
            is_closed = election.is_closed(self._now_us())
            # `NEVER_US` is earlier than any clock reading, so a closed election is due at once.
            due_us = NEVER_US if is_closed else election.end_us
            self._ends.add(due_us, election.name)

    def settle(self) -> None:
        """Count the unsealed elections that have ended since the last call."""
        now_us = self._now_us()
        for name in self._ends.passed(now_us):
            election = self._elections.get(name)
            if election is None or election.box.is_sealed or not election.is_closed(now_us):
                continue
            steps = _steps_of(election)
            self._total += steps - self._steps.pop(name, 0)
            if steps:
                self._steps[name] = steps
            self.residue += 1


def _steps_of(election: Election) -> int:
    """Return what a closed election adds: one for its online ballots, and one for its papers.

    An election without either adds nothing, because an officer can still remove it, and the counter
    would then fall. An annulled one adds more than it could have added before.
    """
    if election.annulled_because:
        most_steps_before = 1 if election.paper is None else 2
        return most_steps_before + 1
    steps = 0
    if election.participation:
        steps += 1
    if election.paper is not None and election.box.closed and election.entered > 0:
        steps += 1
    return steps
