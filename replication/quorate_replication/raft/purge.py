"""Purging: removing from disk every entry and snapshot that holds what the state has forgotten.

The state *forgets* data that must not be kept, such as an erased voter (`state.forgetting`).
The log and older snapshots still hold that data, and ordinary compaction may keep them for long.

The state machine reports this by changing its `purge_mark`, a pair of counters. The member then
starts a new log segment, waits for a snapshot that covers all older segments, and removes them.

Rule 1: each member purges by itself. It waits for no peer, but entries must be committed before a
snapshot can cover them.
Rule 2: no progress is stored. A member that starts, or installs a snapshot, purges once more.
Rule 3: truncated entries stay in their segment and are never applied. So a truncation counts as a
change of the mark.
Rule 4: purges are coalesced. Their snapshots take about a tenth of the time, unless one takes
more than two seconds.
"""

import logging
from typing import Any, NamedTuple

from quorate_replication.engine import PurgeMark, StateMachine
from quorate_replication.raft.compaction import Snapshotter
from quorate_replication.raft.pysyncobj.core import RaftCore

log = logging.getLogger(__name__)

DELAY_S = 1.0
"""The wait before a purge begins, so that it also covers the entries that follow at once."""
PAUSE_FACTOR = 9
"""The pause after a purge, as a multiple of the time that the last snapshot took."""
MAX_PAUSE_S = 20.0
"""The longest pause, so that one stall of the disk does not delay the next purge for long."""


class _Triggers(NamedTuple):
    """The counters that call for a purge when any of them changes."""

    mark: PurgeMark
    rewinds: int
    """The truncations and resets of the log (rule 3)."""
    installs: int
    """The snapshots installed from a leader (rule 2)."""


class _Purge(NamedTuple):
    """A purge in progress."""

    triggers: _Triggers
    """The counters as they were when it began."""
    last_index: int
    """The last entry in the segments that it will remove."""


class Purger:
    """Decides when to purge, and does it. Called in the Raft thread."""

    def __init__(self, raft: RaftCore, machine: StateMachine[Any], snapshots: Snapshotter) -> None:
        self._raft = raft
        self._machine = machine
        self._snapshots = snapshots
        self._installs = 0
        self._purged_for: _Triggers | None = None  # the triggers of the last finished purge
        self._purge: _Purge | None = None
        self._begin_at: float | None = None  # None unless a purge is scheduled
        self._not_before = 0.0  # the end of the pause after the last purge (rule 4)

    @property
    def purged(self) -> int:
        """The value of `PurgeMark.forgotten` up to which the disk is known to be purged."""
        return 0 if self._purged_for is None else self._purged_for.mark.forgotten

    @property
    def is_pending(self) -> bool:
        """Whether the disk may hold something that the state has forgotten."""
        triggers = self._current_triggers()
        has_ever_forgotten = any(triggers.mark)  # both counters are 0 until then
        return has_ever_forgotten and triggers != self._purged_for

    def installed(self) -> None:
        """Note that the leader's snapshot has replaced the state."""
        self._installs += 1

    def tick(self) -> None:
        """Begin, continue or finish a purge. Called at each step."""
        if self._purge is None:
            if self._is_due():
                self._begin()
        elif self._raft.log[-1].index < self._purge.last_index:
            # The log was truncated. If it stays idle, no snapshot would ever reach that index.
            self._begin()
        elif self._snapshots.has_settled_at(self._purge.last_index):
            self._finish(self._purge)

    def _current_triggers(self) -> _Triggers:
        return _Triggers(self._machine.purge_mark, self._raft.wal.rewinds, self._installs)

    def _is_due(self) -> bool:
        """Schedule a pending purge, and return whether its time has come."""
        if not self.is_pending:
            return False
        now = self._raft.now()
        if self._begin_at is None:
            self._begin_at = max(now + DELAY_S, self._not_before)
        return now >= self._begin_at

    def _begin(self) -> None:
        self._raft.wal.rotate()
        self._purge = _Purge(self._current_triggers(), self._raft.log[-1].index)
        self._begin_at = None
        self._snapshots.request(self._purge.last_index)

    def _finish(self, purge: _Purge) -> None:
        self._snapshots.drop_covered()
        self._purged_for = purge.triggers
        self._purge = None
        pause_s = min(PAUSE_FACTOR * self._snapshots.took_s, MAX_PAUSE_S)
        self._not_before = self._raft.now() + pause_s
        log.info("purged the log up to index %d, and older snapshots", purge.last_index)
